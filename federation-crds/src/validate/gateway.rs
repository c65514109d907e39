//! Gateway.

mod host;
mod tls;

use std::collections::BTreeSet;

use super::metadata::check_labels;
use super::rules;
use crate::error::FieldErrors;
use crate::istio::Gateway;
use crate::istio::gateway::{Port, Server, TlsMode};

/// The protocols of a port (Istio's names; case does not matter).
const PROTOCOLS: [&str; 10] = ["HTTP", "HTTP2", "HTTPS", "GRPC", "GRPC-WEB", "TLS", "TCP", "MONGO", "MYSQL", "REDIS"];

pub(super) fn check(object: &Gateway, errors: &mut FieldErrors) {
    if let Some(name) = object.metadata.name.as_deref() {
        errors.check("metadata.name", rules::label(name));
    }
    check_labels(&object.spec.selector, "spec.selector", errors);
    if object.spec.servers.is_empty() {
        errors.add(
            "spec.servers",
            "at least one server is required",
            "add servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [\"*\"]}]",
        );
    }
    let mut names = BTreeSet::new();
    for (index, server) in object.spec.servers.iter().enumerate() {
        let path = format!("spec.servers[{index}]");
        check_server(server, &path, errors);
        if !server.port.name.is_empty() {
            errors.check(format!("{path}.port.name"), rules::unique(&server.port.name, &mut names));
        }
    }
}

fn check_server(server: &Server, path: &str, errors: &mut FieldErrors) {
    if server.hosts.is_empty() {
        errors.add(
            format!("{path}.hosts"),
            "at least one host is required",
            "add hosts: [\"*\"], or list the host names to serve",
        );
    }
    errors.check_each(&format!("{path}.hosts"), &server.hosts, host::namespaced);
    check_port(&server.port, &format!("{path}.port"), errors);
    if server.default_endpoint.as_deref().is_some_and(|endpoint| !endpoint.is_empty()) {
        let hint = "bind a VirtualService to the Gateway";
        errors.add(format!("{path}.defaultEndpoint"), "has no effect", hint);
    }
    match server.bind.as_deref() {
        Some(bind) if bind.starts_with("unix://") => {
            errors.add(
                format!("{path}.bind"),
                "gateways cannot listen on Unix sockets",
                "use an IP address, or omit bind to listen on all addresses",
            );
        }
        Some(bind) if !bind.is_empty() => errors.check(format!("{path}.bind"), rules::ip(bind)),
        _ => {}
    }
    check_tls(server, path, errors);
}

fn check_port(port: &Port, path: &str, errors: &mut FieldErrors) {
    errors.check(format!("{path}.number"), rules::port(port.number));
    let protocol = port.protocol.to_ascii_uppercase();
    if !PROTOCOLS.contains(&protocol.as_str()) {
        errors.check(format!("{path}.protocol"), rules::one_of(&port.protocol, &PROTOCOLS));
    }
    if port.name.is_empty() {
        errors.add(format!("{path}.name"), "is required", "use a name such as http or https-web");
    }
    if port.target_port.is_some_and(|target| target != 0) {
        let hint = "remove the field: the gateway's Service maps ports to target ports";
        errors.add(format!("{path}.targetPort"), "has no effect on a Gateway", hint);
    }
}

/// HTTPS and TLS need settings; plain HTTP may only redirect; other protocols have none.
fn check_tls(server: &Server, path: &str, errors: &mut FieldErrors) {
    let protocol = server.port.protocol.to_ascii_uppercase();
    let encrypted = matches!(protocol.as_str(), "HTTPS" | "TLS");
    let http = matches!(protocol.as_str(), "HTTP" | "HTTP2" | "GRPC" | "GRPC-WEB");
    let path = format!("{path}.tls");
    let Some(settings) = &server.tls else {
        if encrypted {
            errors.add(
                path,
                format!("is required when the protocol is {protocol}"),
                "add tls: {mode: SIMPLE, credentialName: …}, or mode: PASSTHROUGH",
            );
        }
        return;
    };
    let passes = matches!(settings.mode, TlsMode::Passthrough | TlsMode::AutoPassthrough);
    if encrypted {
        tls::check(settings, &path, errors);
    } else if http {
        let files = settings.ca_certificates.is_some()
            || settings.private_key.is_some()
            || settings.server_certificate.is_some();
        if !passes || files {
            let hint = "only httpsRedirect is allowed on this port; to use TLS, set protocol: HTTPS";
            errors.add(path, "TLS settings do not apply to a plain HTTP port", hint);
        }
    } else {
        let hint = "to use TLS, set protocol: TLS";
        errors.add(path, format!("TLS settings do not apply to a {protocol} port"), hint);
    }
}
