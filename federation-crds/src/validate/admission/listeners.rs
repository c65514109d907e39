//! Admission rules of hosts, sockets and listeners: Gateway, Sidecar, ServiceEntry.

use std::net::IpAddr;

use super::destination_rule::pool;
use crate::error::FieldErrors;
use crate::istio::gateway::{GatewaySpec, ServerTlsSettings, TlsMode};
use crate::istio::service_entry::{Resolution, ServiceEntrySpec};
use crate::istio::sidecar::{IngressListener, ListenerTlsMode, SidecarSpec};
use crate::validate::rules::{ValidationResult, ensure};
use crate::validate::sidecar::only_for_gateways;
use crate::validate::traffic;

pub(super) fn gateway(spec: &GatewaySpec, errors: &mut FieldErrors) {
    for (index, server) in spec.servers.iter().enumerate() {
        hosts(&format!("spec.servers[{index}]"), &server.hosts, errors);
        let asks = |tls: &&ServerTlsSettings| matches!(tls.mode, TlsMode::Mutual | TlsMode::OptionalMutual);
        let Some(tls) = server.tls.as_ref().filter(asks) else { continue };
        let roots = tls.ca_certificates.iter().chain(&tls.ca_cert_credential_name);
        if roots.chain(&tls.credential_name).chain(&tls.credential_names).all(String::is_empty) {
            errors.add(
                format!("spec.servers[{index}].tls.caCertificates"),
                "must not be empty",
                "specify a file with the CA certificates for clients",
            );
        }
    }
}

pub(super) fn sidecar(spec: &SidecarSpec, errors: &mut FieldErrors) {
    pool("spec.inboundConnectionPool", &spec.inbound_connection_pool, errors);
    for (index, listener) in spec.ingress.iter().enumerate() {
        ingress(&format!("spec.ingress[{index}]"), listener, errors);
    }
    for (index, listener) in spec.egress.iter().enumerate() {
        hosts(&format!("spec.egress[{index}]"), &listener.hosts, errors);
        errors.check(format!("spec.egress[{index}].bind"), socket(&listener.bind));
    }
}

pub(super) fn service_entry(spec: &ServiceEntrySpec, errors: &mut FieldErrors) {
    for (index, endpoint) in spec.endpoints.iter().enumerate() {
        let path = format!("spec.endpoints[{index}].address");
        errors.check(&path, socket(&endpoint.address));
        if spec.resolution != Resolution::Static
            && (endpoint.address.is_empty() || endpoint.address.starts_with("unix://"))
        {
            errors.add(path, "cannot be resolved by DNS", "use a host name, or resolution: STATIC");
        }
    }
}

/// An address that begins with `unix://` names a file or an abstract socket.
pub(super) fn socket(address: &str) -> ValidationResult {
    let Some(path) = address.strip_prefix("unix://") else { return Ok(()) };
    let holds = path.starts_with('@') || (path.starts_with('/') && !path.ends_with('/'));
    ensure(holds, format!("{path:?} is not an absolute file path"), "use unix:///<directory>/<file>")
}

fn hosts(path: &str, hosts: &[String], errors: &mut FieldErrors) {
    for (index, text) in hosts.iter().enumerate() {
        let host = text.split_once('/').map_or(text.as_str(), |(_, host)| host);
        if host != "*" && host.parse::<IpAddr>().is_err() {
            errors.check(format!("{path}.hosts[{index}]"), full_name(host));
        }
    }
}

fn full_name(host: &str) -> ValidationResult {
    ensure(
        host.contains('.'),
        format!("{host:?} is a short name"),
        "use the fully qualified host name, such as reviews.shop.svc.cluster.local",
    )?;
    let name = host.strip_prefix("*.").unwrap_or(host);
    ensure(
        !name.contains('*'),
        format!("{host:?}: a wildcard must be the entire first label"),
        "use a host such as *.example.com",
    )?;
    traffic::fqdn(name)
}

fn ingress(path: &str, listener: &IngressListener, errors: &mut FieldErrors) {
    pool(&format!("{path}.connectionPool"), &listener.connection_pool, errors);
    let endpoint = &listener.default_endpoint;
    errors.check(format!("{path}.defaultEndpoint"), socket(endpoint));
    let host = endpoint.rsplit_once(':').map_or("", |(host, _)| host);
    if !endpoint.starts_with("unix://") && !["", "127.0.0.1", "0.0.0.0", "[::1]", "[::]"].contains(&host) {
        errors.add(
            format!("{path}.defaultEndpoint"),
            format!("{host} is not an address of the workload"),
            "use 127.0.0.1, 0.0.0.0, [::1] or [::] before the port",
        );
    }
    let (Some(tls), Some(port)) = (&listener.tls, &listener.port) else { return };
    if !matches!(port.protocol.to_ascii_uppercase().as_str(), "HTTPS" | "TLS") {
        errors.add(format!("{path}.tls"), "the protocol of this port does not use TLS", "set protocol: HTTPS or TLS");
    }
    let lists =
        [("credentialNames", !tls.credential_names.is_empty()), ("tlsCertificates", !tls.tls_certificates.is_empty())];
    only_for_gateways(&format!("{path}.tls"), &lists, errors);
    if matches!(tls.mode, ListenerTlsMode::Mutual | ListenerTlsMode::OptionalMutual) && tls.ca_certificates.is_empty() {
        errors.add(
            format!("{path}.tls.caCertificates"),
            "is required to verify client certificates",
            "specify a file with the CA certificates for clients",
        );
    }
    if tls.mode == ListenerTlsMode::Simple && !tls.ca_crl.is_empty() {
        errors.add(
            format!("{path}.tls.caCrl"),
            "applies to client certificates, which mode SIMPLE does not request",
            "remove it, or set mode: MUTUAL",
        );
    }
}
