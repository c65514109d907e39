//! Finds the listeners that cannot share their port with others.

use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;
use mesh::model::{HostPattern, Server, ServerTlsMode};

use super::gateway::Gateway;
use super::listener::{Listener, Protocol};
use super::problem::Problem;
use crate::compile::compiled::Compiled;
use crate::compile::pod_listeners::Sharing;
use crate::gateway_status::Port;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::api_age;

/// What has been taken of a port.
struct Claims {
    sharing: Sharing,
    /// Whether it has mesh mTLS, which gets all connections of sidecars, because those name no server.
    is_mesh: bool,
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

/// Listeners of one object that conflict all lose, as the API demands. Otherwise the Istio Gateways of the pod's owners
/// win, then the older Gateway, and then the older ListenerSet, so that a new object takes no traffic away.
pub(super) fn find(resolved: &Resolved<'_>, gateways: &mut [Gateway<'_>], compiled: &Compiled) {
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
        let served = *served;
        let pods = &*pods;
        groups.extend(own.iter_mut().enumerate().map(|(index, group)| (index > 0, served, pods, group)));
    }
    groups.sort_by_key(|(is_set, .., group)| (*is_set, api_age(group.owner)));
    for (_, gateway, pods, group) in groups {
        let places = |port| {
            let of_pods = pods.iter().flat_map(move |(pod, workload)| {
                let targets = resolved.gateway_ports.of_listener(&gateway.proxies, workload, port);
                targets.into_iter().map(move |target| Place::Pod(pod, target))
            });
            of_pods.chain([Place::Gateway(&gateway.name, port)])
        };
        for listener in group.listeners.iter_mut().filter(|listener| listener.holds_its_place()) {
            listener.conflict = places(listener.port).find_map(|place| taken.get(&place)?.conflict_with(listener));
        }
        let own_places: Vec<BTreeSet<Place<'_>>> =
            group.listeners.iter().map(|it| places(it.port).collect_tree()).collect();
        // A listener that has lost to another object does not take its siblings with it.
        let open = || group.listeners.iter().enumerate().filter(|(_, listener)| listener.holds_its_place());
        let conflict = |(index, listener): (usize, &Listener<'_>)| {
            // Two ports of a Service can lead to one port of a pod.
            let shares_a_place = |other: usize| other != index && !own_places[other].is_disjoint(&own_places[index]);
            let mut siblings = open().filter(|(other, _)| shares_a_place(*other));
            Some((index, siblings.find_map(|(_, it)| conflict_of_siblings(it, listener))?))
        };
        for (index, problem) in Vec::from_iter(open().filter_map(conflict)) {
            group.listeners[index].conflict = Some(problem);
        }
        for listener in group.listeners.iter().filter(|listener| listener.holds_its_place()) {
            for place in places(listener.port) {
                let mut claims = Claims::of_listener(listener);
                let hosts = std::mem::take(&mut claims.hosts);
                taken.entry(place).or_insert(claims).hosts.extend(hosts);
            }
        }
    }
}

/// Behind a load balancer that ends TLS, the ports 80 and 443 are often one HTTP port of the pod, with the same hosts.
fn conflict_of_siblings(one: &Listener<'_>, other: &Listener<'_>) -> Option<Problem> {
    let is_alias = one.port != other.port && [one.protocol, other.protocol] == [Protocol::Http; 2];
    Claims::of_listener(one).conflict_with(other).filter(|_| !is_alias)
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
        Self {
            sharing: sharing(listener),
            is_mesh: listener.options.is_mesh(),
            hosts: [(listener.host.clone(), owner.clone())].into(),
            owner,
        }
    }

    fn of_servers(servers: &[std::sync::Arc<Server>]) -> Option<Self> {
        let first = servers.first()?;
        let sharing = Sharing::of(first);
        let encrypted = servers.iter().filter(|server| server.tls.is_some());
        let hosts =
            encrypted.flat_map(|server| server.hosts.iter().map(|it| (it.host.clone(), server.origin.to_string())));
        let is_mesh = servers.iter().flat_map(|it| &it.tls).any(|tls| tls.mode == ServerTlsMode::IstioMutual);
        Some(Self { sharing, is_mesh, owner: first.origin.to_string(), hosts: hosts.collect_tree() })
    }

    fn conflict_with(&self, listener: &Listener<'_>) -> Option<Problem> {
        let path = &listener.path;
        if self.sharing == Sharing::Never
            || self.sharing != sharing(listener)
            || (listener.options.is_mesh() && !self.is_mesh)
        {
            let message = format!("{} has this port, and the protocols cannot share one", self.owner);
            return Some(Problem::new("ProtocolConflict", format!("{path}.protocol"), message, "use another port"));
        }
        self.hosts.get(&listener.host).map(|owner| {
            let message = format!("{owner} has the same host name on this port");
            Problem::new("HostnameConflict", format!("{path}.hostname"), message, "use another host name or port")
        })
    }
}
