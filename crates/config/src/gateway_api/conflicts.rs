//! Finds the listeners that cannot share their port with others.

use std::collections::BTreeMap;

use mesh::model::{HostPattern, Server, Workload};

use super::gateway::Gateway;
use super::listener::{Listener, Protocol};
use super::problem::Problem;
use crate::compiled::Compiled;
use crate::gateway_status::Port;
use crate::resolve::gateway_api::api_age;

/// How the listeners of a port are told apart.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sharing {
    ByHostHeader,
    BySni,
    Never,
}

/// What has been taken of a port.
struct Claims {
    sharing: Sharing,
    /// Who came first.
    owner: String,
    /// With their owners. Istio's plain HTTP has none, and gets the requests for which the Gateway API has no routes.
    hosts: BTreeMap<HostPattern, String>,
}

/// A port of a pod as the process binds it, or a port of a Gateway, whose listeners conflict even if it has no pod.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place<'a> {
    Pod(&'a str, Port),
    Gateway(&'a str, Port),
}

/// Listeners of one object that conflict all lose, as the API demands. Otherwise Istio's Gateways win, then the older
/// Gateway, and then the older ListenerSet, so that a new object takes no traffic away.
pub(super) fn find(gateways: &mut [Gateway<'_>], compiled: &Compiled) {
    let mut taken: BTreeMap<Place<'_>, Claims> = BTreeMap::new();
    for (pod, _) in gateways.iter().flat_map(|gateway| &gateway.pods) {
        let config = compiled.workloads.get(*pod).and_then(|config| config.gateway.as_ref());
        for listener in config.iter().flat_map(|config| &config.listeners) {
            let place = Place::Pod(pod, Port { number: listener.target_port, is_udp: false });
            taken.extend(Claims::of_servers(&listener.servers).map(|claims| (place, claims)));
        }
    }
    let mut groups = Vec::new();
    for Gateway { served, groups: own, pods, .. } in gateways.iter_mut().filter(|gateway| gateway.rejection.is_none()) {
        let (name, pods) = (served.name.as_str(), &*pods);
        groups.extend(own.iter_mut().enumerate().map(|(index, group)| (index > 0, name, pods, group)));
    }
    groups.sort_by_key(|(is_set, .., group)| (*is_set, api_age(group.owner)));
    for (_, gateway, pods, group) in groups {
        let places = |port| {
            let of_pods = pods.iter().map(move |(pod, workload)| Place::Pod(pod, target_port(workload, port)));
            of_pods.chain([Place::Gateway(gateway, port)])
        };
        for listener in group.listeners.iter_mut().filter(|listener| listener.is_open()) {
            listener.conflict = places(listener.port).find_map(|place| taken.get(&place)?.conflict_with(listener));
        }
        // A listener that has lost to another object does not take its siblings with it.
        let open = || group.listeners.iter().enumerate().filter(|(_, listener)| listener.is_open());
        let conflict = |(index, listener): (usize, &Listener<'_>)| {
            let mut siblings = open().filter(|(other, it)| *other != index && it.port == listener.port);
            Some((index, siblings.find_map(|(_, it)| Claims::of_listener(it).conflict_with(listener))?))
        };
        for (index, problem) in Vec::from_iter(open().filter_map(conflict)) {
            group.listeners[index].conflict = Some(problem);
        }
        for listener in group.listeners.iter().filter(|listener| listener.is_open()) {
            for place in places(listener.port) {
                let mut claims = Claims::of_listener(listener);
                let hosts = std::mem::take(&mut claims.hosts);
                taken.entry(place).or_insert(claims).hosts.extend(hosts);
            }
        }
    }
}

/// The port that the process binds: the target of its Service's port, or the port itself.
pub(super) fn target_port(workload: &Workload, port: Port) -> Port {
    let mut ports = workload.ports.iter().filter(|own| own.protocol.is_udp() == port.is_udp);
    ports.find(|own| own.service_ports.contains(&port.number)).map_or(port, |own| Port { number: own.number, ..port })
}

fn sharing(listener: &Listener<'_>) -> Sharing {
    match listener.protocol {
        Protocol::Http => Sharing::ByHostHeader,
        Protocol::Https | Protocol::Tls => Sharing::BySni,
        Protocol::Tcp | Protocol::Udp => Sharing::Never,
    }
}

impl Claims {
    fn of_listener(listener: &Listener<'_>) -> Self {
        let key = listener.owner.key();
        let owner = format!("listener {} of {} {}/{}", listener.spec.name, key.kind.as_str(), key.namespace, key.name);
        Self { sharing: sharing(listener), hosts: [(listener.host.clone(), owner.clone())].into(), owner }
    }

    fn of_servers(servers: &[std::sync::Arc<Server>]) -> Option<Self> {
        let first = servers.first()?;
        let sharing = match (&first.tls, first.protocol.is_http()) {
            (Some(_), _) => Sharing::BySni,
            (None, true) => Sharing::ByHostHeader,
            (None, false) => Sharing::Never,
        };
        let encrypted = servers.iter().filter(|server| server.tls.is_some());
        let hosts =
            encrypted.flat_map(|server| server.hosts.iter().map(|it| (it.host.clone(), server.origin.to_string())));
        Some(Self { sharing, owner: first.origin.to_string(), hosts: hosts.collect() })
    }

    fn conflict_with(&self, listener: &Listener<'_>) -> Option<Problem> {
        let path = &listener.path;
        if self.sharing == Sharing::Never || self.sharing != sharing(listener) {
            let message = format!("{} has this port, and the protocols cannot share one", self.owner);
            return Some(Problem::new("ProtocolConflict", format!("{path}.protocol"), message, "use another port"));
        }
        self.hosts.get(&listener.host).map(|owner| {
            let message = format!("{owner} has the same host name on this port");
            Problem::new("HostnameConflict", format!("{path}.hostname"), message, "use another host name or port")
        })
    }
}
