//! Sidecar.

use std::collections::BTreeSet;
use std::net::IpAddr;

use mesh::model::AppEndpoint;

use super::destination_rule::check_pool;
use super::{rules, traffic};
use crate::error::{FieldErrors, ValidationError};
use crate::istio::Sidecar;
use crate::istio::service_entry::EntryPort;
use crate::istio::sidecar::{
    CaptureMode, EgressListener, IngressListener, ListenerTls, ListenerTlsMode, OutboundMode, OutboundTrafficPolicy,
};
use crate::parsed::Syntax;

pub(super) fn check(object: &Sidecar, errors: &mut FieldErrors) {
    let spec = &object.spec;
    if let Some(selector) = &spec.workload_selector {
        traffic::labels("spec.workloadSelector.labels", &selector.labels, errors);
    }
    let nothing = spec.ingress.is_empty()
        && spec.egress.is_empty()
        && spec.outbound_traffic_policy.is_none()
        && spec.inbound_connection_pool.is_none();
    if nothing {
        errors.add(
            "spec",
            "egress, ingress, outboundTrafficPolicy or inboundConnectionPool is required",
            "add egress: [{hosts: [\"./*\"]}] for the services in the same namespace",
        );
    }
    let mut ports = BTreeSet::new();
    for (index, listener) in spec.ingress.iter().enumerate() {
        check_ingress(&format!("spec.ingress[{index}]"), listener, &mut ports, errors);
    }
    check_pool("spec.inboundConnectionPool", &spec.inbound_connection_pool, errors);
    check_egress(&spec.egress, errors);
    if let Some(policy) = &spec.outbound_traffic_policy {
        check_outbound(policy, errors);
    }
}

fn check_ingress(path: &str, listener: &IngressListener, ports: &mut BTreeSet<i64>, errors: &mut FieldErrors) {
    let Some(port) = &listener.port else {
        return errors.add(format!("{path}.port"), "is required", "add port: {number: …, name: …, protocol: …}");
    };
    check_port(&format!("{path}.port"), port, errors);
    errors.check(format!("{path}.port.number"), rules::port(port.number));
    if !ports.insert(port.number) {
        errors.add(
            format!("{path}.port.number"),
            format!("{} is used twice", port.number),
            "merge the two listeners, or give each a unique port",
        );
    }
    check_bind(path, &listener.bind, errors);
    errors.check(format!("{path}.defaultEndpoint"), listener.default_endpoint.validate());
    if let Some(tls) = &listener.tls {
        check_tls(&format!("{path}.tls"), tls, errors);
    }
    check_pool(&format!("{path}.connectionPool"), &listener.connection_pool, errors);
}

fn check_port(path: &str, port: &EntryPort, errors: &mut FieldErrors) {
    if !port.name.is_empty() {
        errors.check(format!("{path}.name"), rules::label_of_any_case(&port.name));
    }
    traffic::protocol(format!("{path}.protocol"), &port.protocol, errors);
    if port.target_port > 0 {
        errors.add(
            format!("{path}.targetPort"),
            "does not apply to a Sidecar",
            "remove it; the defaultEndpoint of an ingress listener sets where requests go",
        );
    }
}

fn check_bind(path: &str, bind: &str, errors: &mut FieldErrors) {
    if !bind.is_empty() {
        errors.check(format!("{path}.bind"), rules::ip(bind));
    }
}

/// `127.0.0.1:<port>`, `0.0.0.0:<port>`, `[::1]:<port>`, `[::]:<port>`, `:<port>` or a socket.
impl Syntax for Option<AppEndpoint> {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        let (host, port) = text.rsplit_once(':').unwrap_or((text, ""));
        let host = host.trim_start_matches('[').trim_end_matches(']');
        let address = host.parse::<IpAddr>().ok();
        let port = port.parse().ok().filter(|port| *port > 0);
        let is_loopback = address.is_some_and(|it| it.is_loopback());
        let is_own = host.is_empty() || is_loopback || address.is_some_and(|it| it.is_unspecified());
        if text.is_empty() || text.starts_with("unix:///") || text.starts_with("unix://@") || (is_own && port.is_some())
        {
            return Ok(port.map(if is_loopback { AppEndpoint::Loopback } else { AppEndpoint::Instance }));
        }
        let hint = "use 127.0.0.1:<port>, 0.0.0.0:<port>, [::1]:<port>, [::]:<port> or unix://<path>";
        Err(ValidationError::new(format!("{text:?} is not a local endpoint of the workload"), hint))
    }
}

fn check_tls(path: &str, tls: &ListenerTls, errors: &mut FieldErrors) {
    let refused = [
        ("subjectAltNames", !tls.subject_alt_names.is_empty()),
        ("httpsRedirect", tls.https_redirect),
        ("credentialName", !tls.credential_name.is_empty()),
    ];
    only_for_gateways(path, &refused, errors);
    if matches!(tls.mode, ListenerTlsMode::IstioMutual | ListenerTlsMode::AutoPassthrough) {
        errors.add(
            format!("{path}.mode"),
            "is not supported in a Sidecar",
            "use SIMPLE, MUTUAL or OPTIONAL_MUTUAL; mesh mTLS is configured with PeerAuthentication",
        );
    }
    if matches!(tls.mode, ListenerTlsMode::Simple | ListenerTlsMode::Mutual | ListenerTlsMode::OptionalMutual) {
        let missing =
            [("serverCertificate", tls.server_certificate.is_empty()), ("privateKey", tls.private_key.is_empty())];
        errors.add_where(path, &missing, "is required", "specify the path of the file in the sidecar container");
    }
}

/// Rejects those of the TLS fields that are set.
pub(super) fn only_for_gateways(path: &str, fields: &[(&str, bool)], errors: &mut FieldErrors) {
    errors.add_where(path, fields, "is not supported in a Sidecar", "remove it; it applies only to Gateways");
}

fn check_egress(listeners: &[EgressListener], errors: &mut FieldErrors) {
    let (mut ports, mut sockets) = (BTreeSet::new(), BTreeSet::new());
    for (index, listener) in listeners.iter().enumerate() {
        let path = format!("spec.egress[{index}]");
        match &listener.port {
            None if index + 1 < listeners.len() => {
                errors.add(&path, "only the last listener may omit the port", "put it last, or give it a port");
            }
            None => {}
            Some(port) => {
                check_egress_port(&path, listener, port, errors);
                let fresh = if port.number == 0 { sockets.insert(&listener.bind) } else { ports.insert(port.number) };
                if !fresh {
                    errors.add(
                        format!("{path}.port"),
                        "two listeners have the same port",
                        "merge the hosts into one listener, or give each listener a unique port",
                    );
                }
            }
        }
        if listener.hosts.is_empty() {
            errors.add(format!("{path}.hosts"), "at least one host is required", "add a host, or */* for all hosts");
        }
        for (inner, host) in listener.hosts.iter().enumerate() {
            check_host(&format!("{path}.hosts[{inner}]"), host, errors);
        }
    }
}

fn check_egress_port(path: &str, listener: &EgressListener, port: &EntryPort, errors: &mut FieldErrors) {
    check_port(&format!("{path}.port"), port, errors);
    if port.number != 0 {
        errors.check(format!("{path}.port.number"), rules::port(port.number));
        return check_bind(path, &listener.bind, errors);
    }
    if !listener.bind.starts_with("unix://") {
        errors.add(
            format!("{path}.port.number"),
            "port 0 is allowed only when bind is unix://<path>",
            "use a port number, or set bind: unix:///<path>",
        );
    }
    if listener.capture_mode == CaptureMode::Iptables {
        errors.add(format!("{path}.captureMode"), "must be DEFAULT or NONE for a socket", "set captureMode: NONE");
    }
}

/// `<namespace>/<host>`.
fn check_host(path: &str, value: &str, errors: &mut FieldErrors) {
    let Some((namespace, host)) = value.split_once('/') else {
        let hint = format!("use ./{value}, */{value} or <namespace>/{value}");
        return errors.add(path, format!("{value:?} must be <namespace>/<host>"), hint);
    };
    let namespace = namespace.strip_prefix('~').filter(|excluded| !excluded.is_empty()).unwrap_or(namespace);
    if !matches!(namespace, "*" | ".") && !value.starts_with("~/") {
        errors.check(path, rules::label(namespace));
    }
    errors.check(path, traffic::wildcard_domain(host));
}

fn check_outbound(policy: &OutboundTrafficPolicy, errors: &mut FieldErrors) {
    let path = "spec.outboundTrafficPolicy";
    let Some(proxy) = &policy.egress_proxy else { return };
    if policy.mode != OutboundMode::AllowAny {
        let hint = "add mode: ALLOW_ANY";
        return errors.add(format!("{path}.egressProxy"), "is allowed only with mode ALLOW_ANY", hint);
    }
    errors.check(format!("{path}.egressProxy.host"), traffic::fqdn(&proxy.host));
    if proxy.port.is_none() {
        errors.add(format!("{path}.egressProxy.port"), "is required", "add port: {number: …}");
    }
    traffic::destination(&format!("{path}.egressProxy"), proxy, errors);
}
