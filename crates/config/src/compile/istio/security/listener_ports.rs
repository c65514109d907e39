//! The ports in the policies of a gateway. Istio matches the port of the pod, while a Gateway names that of the Service.
//!
//! Both restrict, but only the port of the pod grants access. A proxy compares only the number of the listener, so that
//! number is added wherever the listener is meant.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use mesh::CollectTree as _;
use mesh::model::{
    AnyNot, AuthorizationRules, ConditionKey, ConditionValue, Effect, GatewayConfig, HttpMatch, InboundPolicy,
    Listener, RateLimit, Workload,
};

/// The ports that lead to one listener.
pub(crate) struct PortNames {
    pub(crate) of_pod: u16,
    pub(crate) of_services: BTreeSet<u16>,
}

struct ListenerNames {
    /// A listener for TCP and one for UDP can share a number.
    by_number: BTreeMap<u16, Vec<PortNames>>,
}

pub(crate) fn translate(policy: &mut InboundPolicy, gateway: &GatewayConfig, pod: &Workload) {
    let mut listeners = ListenerNames { by_number: BTreeMap::new() };
    for (all, is_udp) in [(&gateway.listeners, false), (&gateway.udp_listeners, true)] {
        for listener in all {
            listeners.by_number.entry(listener.port).or_default().push(PortNames::of(listener, is_udp, pod));
        }
    }
    policy.authorization.iter_mut().for_each(|rules| listeners.add_to_rules(Arc::make_mut(rules)));
    policy.rate_limits.iter_mut().for_each(|limit| listeners.add_to_limit(Arc::make_mut(limit)));
}

impl PortNames {
    pub(crate) fn of(listener: &Listener, is_udp: bool, pod: &Workload) -> Self {
        let of_pod = listener.target_port;
        let bound = pod.ports.iter().filter(|it| it.number == of_pod && it.protocol.is_udp() == is_udp);
        // The pod may not be in the slices of its Services yet.
        let written = listener.servers.iter().map(|it| it.port.unwrap_or(listener.port)).filter(|port| *port != of_pod);
        Self {
            of_pod,
            of_services: bound.flat_map(|it| it.service_ports.iter().copied()).chain(written).collect_tree(),
        }
    }
}

impl ListenerNames {
    fn add_to_rules(&self, policy: &mut AuthorizationRules) {
        let effects = [policy.action.effect(), policy.action.effect().opposite()];
        for rule in &mut policy.rules {
            for operation in &mut rule.to {
                self.add_to_lists(&mut operation.ports, effects, |port| port);
            }
            for condition in rule.when.iter_mut().filter(|it| it.key == ConditionKey::DestinationPort) {
                self.add_to_lists(&mut condition.values, effects, ConditionValue::Port);
            }
        }
    }

    fn add_to_lists<T: PartialEq>(&self, lists: &mut AnyNot<T>, effects: [Effect; 2], element: fn(u16) -> T) {
        for (list, effect) in [&mut lists.any, &mut lists.not].into_iter().zip(effects) {
            let numbers = self.also_meant(effect, |port| list.contains(&element(port)));
            let grants = effect == Effect::Grants && !list.is_empty();
            let lacks_pod_port = |names: &[PortNames]| names.iter().any(|it| !list.contains(&element(it.of_pod)));
            let unmeant = self.by_number.iter().filter(|(_, names)| grants && lacks_pod_port(names));
            let unmeant: Vec<T> = unmeant.map(|(number, _)| element(*number)).collect();
            list.extend(numbers.into_iter().map(element));
            // An empty list would match every port, and no listener has port 0.
            list.iter_mut().filter(|port| unmeant.contains(port)).for_each(|port| *port = element(0));
        }
    }

    fn add_to_limit(&self, limit: &mut RateLimit) {
        for condition in limit.matches.clone() {
            let numbers = self.also_meant(Effect::Restricts, |port| condition.port == Some(port));
            limit.matches.extend(numbers.into_iter().map(|port| HttpMatch { port: Some(port), ..condition.clone() }));
        }
    }

    /// The numbers of the listeners that a list names in another way. In doubt, a list restricts but does not grant.
    fn also_meant(&self, effect: Effect, is_listed: impl Fn(u16) -> bool) -> Vec<u16> {
        let may_mean = |it: &PortNames| is_listed(it.of_pod) || it.of_services.iter().copied().any(&is_listed);
        let must_mean = |it: &PortNames| {
            let by_services = !it.of_services.is_empty() && it.of_services.iter().copied().all(&is_listed);
            by_services || (is_listed(it.of_pod) && !self.is_service_port_of_another(it.of_pod))
        };
        let meant = self.by_number.iter().filter(|(_, names)| match effect {
            Effect::Restricts => names.iter().any(may_mean),
            Effect::Grants => names.iter().all(must_mean),
        });
        meant.map(|(number, _)| *number).filter(|number| !is_listed(*number)).collect()
    }

    fn is_service_port_of_another(&self, of_pod: u16) -> bool {
        self.by_number.values().flatten().any(|it| it.of_pod != of_pod && it.of_services.contains(&of_pod))
    }
}
