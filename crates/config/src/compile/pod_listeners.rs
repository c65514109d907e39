//! The listeners of a gateway pod, which Istio's Gateways and those of the Gateway API share (ADR 31).
//!
//! A listener is one port of the pod. Its number is the name by which proxies, rules and policies know it.

use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::Arc;

use mesh::CollectTree as _;
use mesh::model::{Derived, GatewayConfig, HostRoutes, Listener, Origin, Server};

/// How the servers of a port are told apart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sharing {
    ByHostHeader,
    BySni,
    Never,
}

/// Where a server listens.
#[derive(Clone, Copy)]
pub(crate) struct Binding {
    /// The port in its Gateway.
    pub(crate) port: u16,
    pub(crate) target_port: u16,
    pub(crate) address: Option<IpAddr>,
}

/// The servers that only keep their hosts from falling to another server. They open no port.
pub(crate) type Placeholders = BTreeSet<Origin>;

impl Sharing {
    pub(crate) fn of(server: &Server) -> Self {
        match (&server.tls, server.protocol.is_http()) {
            (Some(_), _) => Self::BySni,
            (None, true) => Self::ByHostHeader,
            (None, false) => Self::Never,
        }
    }
}

/// The listener of a binding. A new one has no servers.
pub(crate) fn listener_at(listeners: &mut Vec<Listener>, binding: Binding) -> &mut Listener {
    let Binding { port, target_port, address: bind } = binding;
    let position = listeners.iter().position(|it| it.target_port == target_port).unwrap_or_else(|| {
        listeners.push(Listener { port, target_port, bind, servers: Vec::new(), derived: Derived::default() });
        listeners.len() - 1
    });
    &mut listeners[position]
}

/// Adds a server whose Gateway names `port`.
pub(crate) fn add_server(listener: &mut Listener, port: u16, mut server: Arc<Server>) {
    if port != listener.port {
        Arc::make_mut(&mut server).port = Some(port);
    }
    listener.servers.push(server);
}

/// Clients know a listener by the port of the Service, rather than by that of the pod.
pub(crate) fn prefer_service_port(listener: &mut Listener, port: u16) {
    if listener.port == listener.target_port {
        set_number(listener, port);
    }
}

/// Completes a pod's listeners, which must be in the order in which they were added.
pub(crate) fn finish(config: &mut GatewayConfig, placeholders: &Placeholders) {
    for listeners in [&mut config.listeners, &mut config.udp_listeners] {
        listeners.retain(|it| it.servers.iter().any(|server| !placeholders.contains(&server.origin)));
        make_numbers_unique(listeners);
        listeners.iter_mut().for_each(renumber_rules);
        listeners.sort_by_key(|listener| listener.port);
    }
}

/// A proxy finds the listener of a connection by its number, and two Services can have the same port. The first listener
/// keeps the number and the others go by their target ports, which are unique.
fn make_numbers_unique(listeners: &mut [Listener]) {
    let is_translated = |it: &Listener| it.port != it.target_port;
    loop {
        let mut taken: BTreeSet<u16> =
            listeners.iter().filter(|it| !is_translated(it)).map(|it| it.port).collect_tree();
        let Some(loser) = listeners.iter_mut().find(|it| is_translated(it) && !taken.insert(it.port)) else { return };
        set_number(loser, loser.target_port);
    }
}

fn set_number(listener: &mut Listener, number: u16) {
    let previous = std::mem::replace(&mut listener.port, number);
    for server in listener.servers.iter_mut().filter(|_| previous != number) {
        let own = server.port.unwrap_or(previous);
        Arc::make_mut(server).port = Some(own).filter(|own| *own != number);
    }
}

/// Rules name the port of their own server, and proxies compare it with that of the listener. Swapping the two numbers
/// keeps the rules for the one in effect, and those for the other out.
fn renumber_rules(listener: &mut Listener) {
    // A VirtualService can have thousands of hosts, which must share one copy. The original keeps its address in use.
    let mut copies = HashMap::new();
    for server in listener.servers.iter_mut().filter(|server| !server.protocol.is_isolated()) {
        let Some(own) = server.port else { continue };
        for host in &mut Arc::make_mut(server).routes {
            let copy = || (Arc::clone(&host.routes), with_swapped_ports(&host.routes, own, listener.port));
            host.routes = Arc::clone(&copies.entry((Arc::as_ptr(&host.routes), own)).or_insert_with(copy).1);
        }
    }
}

fn with_swapped_ports(routes: &HostRoutes, one: u16, other: u16) -> Arc<HostRoutes> {
    let mut routes = routes.clone();
    let http = routes.http.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).matches).map(|it| &mut it.port);
    let tls = routes.tls.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).matches).map(|it| &mut it.port);
    let tcp = routes.tcp.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).matches).map(|it| &mut it.port);
    for port in http.chain(tls).chain(tcp).flatten() {
        if *port == one {
            *port = other;
        } else if *port == other {
            *port = one;
        }
    }
    Arc::new(routes)
}
