//! Puts the listeners of Gateways on the ports of their pods, beside those of other Gateways.

use std::sync::Arc;

use mesh::model::{
    Derived, HostPattern, Origin, Server, ServerHost, ServerProtocol, ServerTls, ServerTlsMode, TlsMaterial,
    VirtualHost,
};

use super::conflicts::target_port;
use super::gateway::Gateway;
use super::listener::{HostRules, Listener, Protocol};
use super::rules::merge;
use crate::compiled::Compiled;
use crate::gateways::{expects_proxy_protocol, gateway_node_id, share_material, share_secret};
use crate::object::reference_of;
use crate::resolve::Resolved;

/// Adds a server for each open listener to the Gateway's pods, and gives them its Secrets.
pub(super) fn add(resolved: &Resolved<'_>, gateway: &Gateway<'_>, compiled: &mut Compiled) {
    let servers: Vec<_> = gateway.open_listeners().map(|it| (it, Arc::new(server(&gateway.served.name, it)))).collect();
    let object = reference_of(gateway.served.manifest.key());
    for (pod, workload) in &gateway.pods {
        let reader = gateway_node_id(pod);
        for (listener, _) in &servers {
            listener.certificates.iter().flatten().for_each(|secret| share_secret(secret, &reader, compiled));
            listener.clients.iter().for_each(|clients| share_material(&clients.roots, &reader, compiled));
        }
        gateway.backend_tls.material().for_each(|secret| share_material(secret, &reader, compiled));
        let proxy_protocol = expects_proxy_protocol(resolved, pod, (&object, "spec"), compiled);
        let config = compiled.workloads.entry((*pod).to_owned()).or_default().gateway.get_or_insert_default();
        config.proxy_protocol |= proxy_protocol;
        for (listener, server) in &servers {
            let (port, target_port) = (listener.port.number, target_port(workload, listener.port).number);
            let listeners = if listener.port.is_udp { &mut config.udp_listeners } else { &mut config.listeners };
            match listeners.iter_mut().find(|known| known.target_port == target_port) {
                Some(shared) => shared.servers.push(Arc::clone(server)),
                None => {
                    listeners.push(mesh::model::Listener {
                        port,
                        target_port,
                        bind: None,
                        servers: vec![Arc::clone(server)],
                        derived: Derived::default(),
                    });
                }
            }
        }
        config.listeners.sort_by_key(|listener| listener.port);
        config.udp_listeners.sort_by_key(|listener| listener.port);
    }
}

fn server(gateway: &str, listener: &Listener<'_>) -> Server {
    let object = reference_of(listener.owner.key());
    let virtual_host = |(host, HostRules { routes, .. }): (&HostPattern, &HostRules)| VirtualHost {
        host: host.clone(),
        routes: Arc::new(merge(object.clone(), gateway, routes.iter())),
    };
    let mut routes: Vec<VirtualHost> = listener.hosts.iter().filter(|_| listener.serves()).map(virtual_host).collect();
    routes.sort_by_key(|virtual_host| std::cmp::Reverse(virtual_host.host.specificity()));
    Server {
        origin: Origin {
            object: Arc::new(object),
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
        https_redirect: false,
        grpc_web: false,
        routes,
        derived: Derived::default(),
    }
}

fn tls(listener: &Listener<'_>) -> ServerTls {
    let (clients, secrets) = (listener.clients.as_ref(), listener.certificates.iter().flatten());
    ServerTls {
        mode: match listener.passes_tls_through() {
            true => ServerTlsMode::Passthrough,
            false => clients.map_or(ServerTlsMode::Simple, |it| it.mode),
        },
        certificates: secrets.map(|secret| TlsMaterial::Secret(secret.key.clone())).collect(),
        client_ca: clients.map(|it| TlsMaterial::Secret(it.roots.name.clone())),
        subject_alt_names: Vec::new(),
        certificate_hashes: Vec::new(),
        spki_hashes: Vec::new(),
        min_version: None,
        max_version: None,
        cipher_suites: Vec::new(),
        ecdh_curves: Vec::new(),
    }
}
