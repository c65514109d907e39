//! Puts the listeners of Gateways on the ports of their pods, beside those of other Gateways.

use std::sync::Arc;

use mesh::model::{
    Derived, HostPattern, Origin, Server, ServerHost, ServerProtocol, ServerTls, ServerTlsMode, TlsMaterial,
    VirtualHost,
};

use super::gateway::Gateway;
use super::listener::{Listener, Protocol};
use super::rules::{Rules, merge};
use super::{hidden, mixed_kinds};
use crate::compile::compiled::Compiled;
use crate::compile::pod_listeners::{Binding, Placeholders, Sharing, add_server, listener_at, prefer_service_port};
use crate::compile::proxy_protocol::expects_proxy_protocol;
use crate::compile::secrets::{gateway_node_id, share_material, share_secret};
use crate::object::reference_of;
use crate::resolve::Resolved;

/// Adds a server for each listener to the pods of its Gateway, and gives them the Secrets.
pub(super) fn add(resolved: &Resolved<'_>, gateways: &[Gateway<'_>], compiled: &mut Compiled) -> Placeholders {
    for gateway in gateways {
        prepare_pods(resolved, gateway, compiled);
        for listener in gateway.open_listeners() {
            let mut hosts = virtual_hosts(gateway, listener);
            listener.unprotected.close(&mut hosts, &mut compiled.findings);
            let server = Arc::new(server(&gateway.served.name, listener, hosts));
            compiled.findings.extend(server.routes.iter().flat_map(|it| hidden::findings(&it.routes, &it.host)));
            for_each_port(resolved, gateway, listener, compiled, |port| {
                prefer_service_port(port, listener.port.number);
                add_server(port, listener.port.number, Arc::clone(&server));
            });
        }
    }
    let mut placeholders = Placeholders::new();
    for gateway in gateways {
        for listener in gateway.closed_listeners().filter(|listener| listener.has_known_host()) {
            let server = Arc::new(placeholder(gateway, listener));
            placeholders.insert(server.origin.clone());
            for_each_port(resolved, gateway, listener, compiled, |port| {
                if port.servers.iter().all(|other| leaves_room(other, &server)) {
                    add_server(port, listener.port.number, Arc::clone(&server));
                }
            });
        }
    }
    placeholders
}

fn prepare_pods(resolved: &Resolved<'_>, gateway: &Gateway<'_>, compiled: &mut Compiled) {
    let object = reference_of(gateway.served.manifest.key());
    for (pod, _) in &gateway.pods {
        let reader = gateway_node_id(pod);
        for listener in gateway.open_listeners() {
            listener.certificates.iter().flatten().for_each(|secret| share_secret(secret, &reader, compiled));
            listener.clients.iter().for_each(|clients| share_material(&clients.roots, &reader, compiled));
        }
        gateway.backend_tls.material().for_each(|secret| share_material(secret, &reader, compiled));
        let proxy_protocol = expects_proxy_protocol(resolved, pod, (&object, "spec"), compiled);
        let config = compiled.workloads.entry((*pod).to_owned()).or_default().gateway.get_or_insert_default();
        config.proxy_protocol |= proxy_protocol;
    }
}

/// Visits the ports of pods that a listener leads to.
fn for_each_port(
    resolved: &Resolved<'_>,
    gateway: &Gateway<'_>,
    listener: &Listener<'_>,
    compiled: &mut Compiled,
    visit: impl Fn(&mut mesh::model::Listener),
) {
    for (pod, workload) in &gateway.pods {
        let Some(config) = compiled.workloads.get_mut(*pod).and_then(|it| it.gateway.as_mut()) else { continue };
        let listeners = if listener.port.is_udp { &mut config.udp_listeners } else { &mut config.listeners };
        for target in resolved.gateway_ports.of_listener(&gateway.served.proxies, workload, listener.port) {
            let binding = Binding { port: listener.port.number, target_port: target.number, address: None };
            visit(listener_at(listeners, binding));
        }
    }
}

/// A server that has no rules and completes no handshake.
fn placeholder(gateway: &Gateway<'_>, listener: &Listener<'_>) -> Server {
    let mut server = server(&gateway.served.name, listener, virtual_hosts(gateway, listener));
    if let Some(tls) = &mut server.tls {
        tls.mode = listener.clients.as_ref().map_or(ServerTlsMode::Simple, |it| it.mode);
        tls.certificates.clear();
    }
    server
}

fn leaves_room(other: &Server, placeholder: &Server) -> bool {
    let has_its_host = other.hosts.iter().any(|it| placeholder.hosts.iter().any(|own| own.host == it.host));
    Sharing::of(other) == Sharing::of(placeholder) && !has_its_host
}

/// A listener that does not serve keeps the hosts without their rules, so that no other namespace takes them meanwhile.
fn virtual_hosts(gateway: &Gateway<'_>, listener: &Listener<'_>) -> Vec<VirtualHost> {
    let object = reference_of(listener.owner.key());
    let serves = gateway.rejection.is_none() && listener.serves();
    let virtual_host = |(host, routes): (&HostPattern, &Vec<Rules>)| {
        let routes = mixed_kinds::comparable(if serves { routes } else { &[] });
        VirtualHost { host: host.clone(), routes: Arc::new(merge(object.clone(), &gateway.served.name, routes.iter())) }
    };
    let mut hosts: Vec<VirtualHost> = listener.hosts.iter().map(virtual_host).collect();
    hosts.sort_by_key(|virtual_host| std::cmp::Reverse(virtual_host.host.specificity()));
    hosts
}

fn server(gateway: &str, listener: &Listener<'_>, routes: Vec<VirtualHost>) -> Server {
    Server {
        origin: Origin {
            object: Arc::new(reference_of(listener.owner.key())),
            path: listener.path.clone(),
            name: Some(listener.spec.name.clone()),
        },
        gateway: gateway.to_owned(),
        protocol: match listener.protocol {
            Protocol::Http | Protocol::Https => ServerProtocol::IsolatedHttp,
            Protocol::Tls | Protocol::Tcp | Protocol::Udp => ServerProtocol::IsolatedOpaque,
        },
        hosts: vec![ServerHost { namespace: None, host: listener.host.clone() }],
        tls: matches!(listener.protocol, Protocol::Https | Protocol::Tls).then(|| tls(listener)),
        excluded_hosts: Vec::new(),
        port: None,
        https_redirect: false,
        grpc_web: false,
        routes,
        derived: Derived::default(),
    }
}

fn tls(listener: &Listener<'_>) -> ServerTls {
    let clients = listener.clients.as_ref();
    let secrets = listener.certificates.iter().flatten();
    ServerTls {
        mode: match listener.passes_tls_through() {
            true => ServerTlsMode::Passthrough,
            false if listener.options.is_mesh() => ServerTlsMode::IstioMutual,
            false => clients.map_or(ServerTlsMode::Simple, |it| it.mode),
        },
        certificates: secrets.map(|secret| TlsMaterial::Secret(secret.key.clone())).collect(),
        client_ca: clients.map(|it| TlsMaterial::Secret(it.roots.name.clone())),
        subject_alt_names: Vec::new(),
        certificate_hashes: Vec::new(),
        spki_hashes: Vec::new(),
        min_version: None,
        max_version: None,
        cipher_suites: listener.options.cipher_suites.clone(),
        ecdh_curves: Vec::new(),
    }
}
