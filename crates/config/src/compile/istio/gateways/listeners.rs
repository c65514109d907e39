//! Adds the servers of Istio's Gateways to the listeners of a pod, merged by target port as Istio merges them.

use std::cmp::Reverse;
use std::net::IpAddr;
use std::sync::Arc;

use mesh::model::{HostPattern, Listener, Origin, Server, ServerTls, ServerTlsMode};

use super::context::{Context, SelectedGateway};
use super::{guests, servers};
use crate::compile::compiled::Compiled;
use crate::compile::pod_listeners::{Binding, Sharing, add_server, listener_at, prefer_service_port};
use crate::finding::{Code, Finding, codes};
use crate::object;
use crate::resolve::gateway_ports::{NO_TRANSLATION_LABEL, RESERVED_PORTS};

/// `gateways` must come oldest first. A server that conflicts with an earlier one is left out and reported as a finding.
pub(super) fn add(
    context: &Context<'_>,
    gateways: &[SelectedGateway<'_>],
    listeners: &mut Vec<Listener>,
    compiled: &mut Compiled,
) {
    for own in gateways {
        for (index, spec) in own.gateway.spec.servers.iter().enumerate() {
            let Some(port) = u16::try_from(spec.port.number).ok().filter(|port| *port > 0) else { continue };
            let server = servers::compile(context, own, index, compiled);
            let Some(target_port) = target_port(context, &server.origin, port, &mut compiled.findings) else {
                continue;
            };
            let binding = Binding { port, target_port, address: spec.bind.as_deref().and_then(|it| it.parse().ok()) };
            place(context, listener_at(listeners, binding), binding, server, &mut compiled.findings);
        }
    }
    for listener in listeners {
        let rank = |it: &Arc<Server>| (is_guest(context, it), it.protocol.is_isolated(), Reverse(specificity(it)));
        listener.servers.sort_by_key(rank);
    }
}

fn place(
    context: &Context<'_>,
    listener: &mut Listener,
    binding: Binding,
    mut server: Server,
    findings: &mut Vec<Finding>,
) {
    // The servers of the pod's owners were added first.
    let count =
        if is_guest(context, &server) { listener.servers.partition_point(|it| !is_guest(context, it)) } else { 0 };
    let owners = &listener.servers[..count];
    let ignored = |message| {
        object::finding(&server.origin.object, &server.origin.path, codes::CONFLICTING_GATEWAYS, message)
            .hint("this server is ignored; give it a different port or different hosts")
    };
    if let Some(message) =
        port_conflict(listener, binding.address, &server).or_else(|| guests::conflict(owners, &server))
    {
        return findings.push(ignored(message));
    }
    if let Some(message) = host_conflict(listener, &server) {
        findings.push(ignored(message));
        let Some(closed) = closed_remainder(listener, &server) else { return };
        server = closed;
    }
    if owners.is_empty() {
        prefer_service_port(listener, binding.port);
    } else {
        findings.extend(context.claims.exclude(owners, &mut server));
    }
    add_server(listener, binding.port, Arc::new(server));
}

/// The port that the process binds for a server's port: the target port of the workload's Service, or the port itself.
fn target_port(context: &Context<'_>, server: &Origin, port: u16, findings: &mut Vec<Finding>) -> Option<u16> {
    let finding = |code: Code, message: String| {
        object::finding(&server.object, format!("{}.port.number", server.path), code, message)
    };
    let targets = context.resolved.gateway_ports.of_server(context.workload, port);
    let target = targets.first().copied().unwrap_or(port);
    if RESERVED_PORTS.contains(&target) {
        let message = format!("the gateway uses port {target} itself");
        findings.push(finding(codes::CONFLICTING_GATEWAYS, message).hint("this server is ignored; use another port"));
        return None;
    }
    if targets.len() > 1 {
        let message =
            format!("the gateway's Services map port {port} to the ports {targets:?}, and the server uses {target}");
        let hint = format!("name the target port, or give the other Services the label {NO_TRANSLATION_LABEL}");
        findings.push(finding(codes::SCHEMA_WARNING, message).hint(hint));
    }
    let tcp = context.workload.ports.iter().filter(|own| !own.protocol.is_udp());
    let mut exposed = tcp.filter(|own| !own.service_ports.is_empty()).peekable();
    if exposed.peek().is_some() && exposed.all(|own| own.number != target) {
        let message = format!(
            "no Service of the gateway exposes port {port}, so the port is reachable only at the pod's address"
        );
        findings.push(finding(codes::GATEWAY_PORT_NOT_ON_SERVICE, message));
    }
    Some(target)
}

/// Why a server cannot share a listener: plain HTTP shares with plain HTTP, and TLS with TLS.
fn port_conflict(listener: &Listener, bind: Option<IpAddr>, server: &Server) -> Option<String> {
    let other = listener.servers.first()?;
    if listener.bind != bind {
        return Some(format!("{} binds a different address on this port", other.origin));
    }
    let can_share = Sharing::of(other) == Sharing::of(server) && Sharing::of(server) != Sharing::Never;
    (!can_share).then(|| format!("{} uses a different protocol on this port", other.origin))
}

fn host_conflict(listener: &Listener, server: &Server) -> Option<String> {
    server.tls.as_ref()?;
    let mut hosts = server.hosts.iter().map(|own| &own.host);
    hosts.find_map(|host| Some(format!("{} serves {host} on this port", server_of(listener, host)?.origin)))
}

fn server_of<'a>(listener: &'a Listener, host: &HostPattern) -> Option<&'a Arc<Server>> {
    listener.servers.iter().find(|other| other.hosts.iter().any(|own| own.host == *host))
}

/// The other hosts of an ignored server that asks for client certificates must not fall to a wildcard that does not.
fn closed_remainder(listener: &Listener, server: &Server) -> Option<Server> {
    let tls = server.tls.as_ref().filter(|tls| tls.mode == ServerTlsMode::Mutual)?;
    let mut closed = server.with_routes(Vec::new());
    closed.tls = Some(ServerTls { certificates: Vec::new(), ..tls.clone() });
    closed.hosts.retain(|own| server_of(listener, &own.host).is_none());
    (!closed.hosts.is_empty()).then_some(closed)
}

fn is_guest(context: &Context<'_>, server: &Server) -> bool {
    !server.protocol.is_isolated() && !context.resolved.owns_pod(&server.origin.object.namespace, context.key)
}

fn specificity(server: &Server) -> Option<(bool, usize)> {
    server.hosts.iter().map(|host| HostPattern::specificity(&host.host)).max()
}
