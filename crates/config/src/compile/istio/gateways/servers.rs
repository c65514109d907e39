//! One server of a Gateway.

use std::sync::Arc;

use federation_crds::istio::gateway::{self, TlsMode};
use mesh::model::{Origin, Server, ServerHost, ServerProtocol};

use super::context::{Context, SelectedGateway};
use super::tls;
use crate::compile::compiled::Compiled;
use crate::finding::codes;
use crate::object;
use crate::resolve::routes::server_host;

/// Compiles the server at this index, with the routes that are bound to it.
pub(super) fn compile(
    context: &Context<'_>,
    own: &SelectedGateway<'_>,
    index: usize,
    compiled: &mut Compiled,
) -> Server {
    let server = &own.gateway.spec.servers[index];
    let path = format!("spec.servers[{index}]");
    let hosts: Vec<ServerHost> =
        server.hosts.iter().filter_map(|host| server_host(host, &own.origin.namespace)).collect();
    let gateway = own.name();
    let encrypted = is_encrypted(&server.port.protocol);
    let settings = server.tls.as_ref().filter(|_| encrypted);
    if !encrypted && server.tls.as_ref().is_some_and(|tls| tls.credential_name.is_some()) {
        let finding = object::finding(
            &own.origin,
            format!("{path}.tls.credentialName"),
            codes::WITHOUT_EFFECT,
            "TLS settings do not apply to a plain HTTP port",
        );
        compiled.findings.push(finding.hint("remove the field, or set protocol: HTTPS and mode: SIMPLE"));
    }
    Server {
        origin: Origin { object: Arc::new(own.origin.clone()), path: path.clone(), name: server.name.clone() },
        protocol: protocol(server),
        grpc_web: server.port.protocol.eq_ignore_ascii_case("GRPC-WEB"),
        routes: context.bindings.routes((&gateway, &context.workload.namespace), &hosts, protocol(server)),
        derived: mesh::model::Derived::default(),
        gateway,
        hosts,
        excluded_hosts: Vec::new(),
        port: None,
        tls: settings.map(|settings| tls::compile(context, own, &format!("{path}.tls"), settings, compiled)),
        https_redirect: !encrypted && server.tls.as_ref().is_some_and(|tls| tls.https_redirect == Some(true)),
    }
}

/// Whether clients use TLS.
fn is_encrypted(protocol: &str) -> bool {
    matches!(protocol.to_ascii_uppercase().as_str(), "HTTPS" | "TLS")
}

/// The protocol after TLS termination; TLS that is passed through counts as TCP.
fn protocol(server: &gateway::Server) -> ServerProtocol {
    let mode = server.tls.as_ref().map(|tls| tls.mode);
    match server.port.protocol.to_ascii_uppercase().as_str() {
        "HTTPS" if matches!(mode, Some(TlsMode::Passthrough | TlsMode::AutoPassthrough)) => ServerProtocol::Tcp,
        "HTTP" | "HTTP2" | "GRPC" | "GRPC-WEB" | "HTTPS" => ServerProtocol::Http,
        _ => ServerProtocol::Tcp,
    }
}
