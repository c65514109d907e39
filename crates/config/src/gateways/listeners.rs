//! The listeners of a gateway workload: the servers of all its Gateways, merged by target port as Istio merges them.

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::{Derived, HostPattern, Listener, Server, ServerProtocol};

use super::context::{Context, SelectedGateway};
use super::servers;
use crate::analyze::codes;
use crate::compiled::Compiled;
use crate::object;

/// Builds them, by port. A server that conflicts with one of an older Gateway is left out and reported as a finding.
pub(super) fn build(context: &Context<'_>, gateways: &[SelectedGateway<'_>], compiled: &mut Compiled) -> Vec<Listener> {
    let mut listeners: BTreeMap<u16, Listener> = BTreeMap::new();
    for own in gateways {
        for (index, server) in own.gateway.spec.servers.iter().enumerate() {
            let path = format!("spec.servers[{index}]");
            let Ok(port) = u16::try_from(server.port.number) else { continue };
            let Some(target_port) = target_port(context, own, &path, port, compiled) else { continue };
            let bind = server.bind.as_deref().and_then(|bind| bind.parse().ok());
            let mut compiled_server = servers::compile(context, own, index, compiled);
            let listener = listeners.entry(target_port).or_insert_with(|| Listener {
                port,
                target_port,
                bind,
                servers: Vec::new(),
                derived: Derived::default(),
            });
            if let Some(message) = conflict(listener, bind, &compiled_server) {
                let finding = object::finding(&own.origin, path, codes::CONFLICTING_GATEWAYS, message);
                compiled
                    .findings
                    .push(finding.hint("this server is ignored; give it a different port or different hosts"));
                continue;
            }
            // Clients know a listener by the port of the Service.
            if listener.port == target_port {
                listener.servers.iter_mut().for_each(|server| renumber(Arc::make_mut(server), target_port, port));
                listener.port = port;
            }
            renumber(&mut compiled_server, port, listener.port);
            listener.servers.push(Arc::new(compiled_server));
        }
    }
    let mut listeners: Vec<Listener> = listeners.into_values().collect();
    listeners.sort_by_key(|listener| listener.port);
    for listener in &mut listeners {
        listener.servers.sort_by_key(|server| std::cmp::Reverse(specificity(server)));
    }
    listeners
}

/// Rules name the port of their own server, and proxies compare it with that of the listener. Swapping the two numbers
/// keeps the rules for the one in effect, and those for the other out.
fn renumber(server: &mut Server, own: u16, of_listener: u16) {
    if own == of_listener {
        return;
    }
    for host in &mut server.routes {
        let routes = Arc::make_mut(&mut host.routes);
        let http = routes.http.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).matches).map(|it| &mut it.port);
        let tls = routes.tls.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).matches).map(|it| &mut it.port);
        let tcp = routes.tcp.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).matches).map(|it| &mut it.port);
        for port in http.chain(tls).chain(tcp).flatten() {
            if *port == own {
                *port = of_listener;
            } else if *port == of_listener {
                *port = own;
            }
        }
    }
}

/// The port that the process binds for a server's port: the target port of the workload's Service, or the port itself.
fn target_port(
    context: &Context<'_>,
    own: &SelectedGateway<'_>,
    path: &str,
    port: u16,
    compiled: &mut Compiled,
) -> Option<u16> {
    // Servers of a Gateway are TCP servers.
    let ports = || context.workload.ports.iter().filter(|own| !own.protocol.is_udp());
    if let Some(target) = ports().find(|own| own.service_ports.contains(&port)) {
        return Some(target.number);
    }
    let mut of_services = ports().filter(|own| !own.service_ports.is_empty()).peekable();
    if of_services.peek().is_some() && of_services.all(|own| own.number != port) {
        let path = format!("{path}.port.number");
        let message = format!(
            "no Service of the gateway exposes port {port}, so the port is reachable only at the pod's address"
        );
        compiled.findings.push(object::finding(&own.origin, path, codes::GATEWAY_PORT_NOT_ON_SERVICE, message));
    }
    (port > 0).then_some(port)
}

/// Why a server cannot share a listener: plain HTTP shares with plain HTTP, TLS with TLS of other hosts.
fn conflict(listener: &Listener, bind: Option<std::net::IpAddr>, server: &Server) -> Option<String> {
    let other = listener.servers.first()?;
    if listener.bind != bind {
        return Some(format!("{} binds a different address on this port", other.origin));
    }
    match (&other.tls, &server.tls) {
        (None, None) if both_http(other, server) => None,
        (Some(_), Some(_)) => server.hosts.iter().find_map(|host| {
            let owner = listener.servers.iter().find(|other| other.hosts.iter().any(|own| own.host == host.host))?;
            Some(format!("{} serves {} on this port", owner.origin, host.host))
        }),
        _ => Some(format!("{} uses a different protocol on this port", other.origin)),
    }
}

fn both_http(one: &Server, other: &Server) -> bool {
    one.protocol == ServerProtocol::Http && other.protocol == ServerProtocol::Http
}

fn specificity(server: &Server) -> Option<(bool, usize)> {
    server.hosts.iter().map(|host| HostPattern::specificity(&host.host)).max()
}
