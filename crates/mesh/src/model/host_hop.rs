//! The hop from a gateway to an exported host. It leaves the mesh, so it follows the host's DestinationRule (ADR 49).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::model::{
    ClientTls, DestinationRules, Endpoint, Labels, Namespace, ObjectRef, Protocol, Service, ServiceConfig, ServicePort,
    TcpKeepAlive, TlsMaterial, TrafficPolicy,
};

/// A client's own probes end at its proxy. These find a dead host within a minute, and keep a firewall's state alive.
const DEFAULT_KEEP_ALIVE: TcpKeepAlive =
    TcpKeepAlive { time: Some(Duration::from_secs(30)), interval: Some(Duration::from_secs(10)), probes: Some(3) };

/// How a gateway connects to an exported host, for one port of its Service.
#[derive(Debug, Clone, PartialEq)]
pub struct HostHop {
    /// The host's own name, which its certificate must have unless the policy says otherwise.
    pub host: String,
    /// What clients speak. Another port of the Service may lead to the same port of the host, with the clients' own TLS.
    pub protocol: Protocol,
    /// The policy, or why the gateway cannot apply it. It then does not connect.
    pub policy: Result<Arc<TrafficPolicy>, UnusableRule>,
}

/// A DestinationRule that names certificates.
#[derive(Debug, Clone, PartialEq)]
pub struct UnusableRule(ObjectRef);

impl UnusableRule {
    /// What the rule's owner can do.
    pub const HINT: &str = "remove them from `tls`, or let the clients speak TLS";

    /// What is wrong with the rule.
    pub fn message(&self) -> String {
        format!("{} names certificates, which gateways cannot use for an exported host", self.0)
    }
}

impl HostHop {
    /// Whether the host gets a client's bytes as they are.
    pub fn is_plain_text(&self) -> bool {
        self.policy.as_ref().is_ok_and(|policy| !policy.originates_tls())
    }

    /// The hop for a port of a Service in `namespace`, if that is an alias of a host. The host is its only endpoint.
    pub fn of(
        config: &ServiceConfig,
        namespace: &Namespace,
        port: &ServicePort,
        endpoints: &[Endpoint],
    ) -> Option<Self> {
        let host = config.alias.as_ref()?.text();
        let ports = endpoints.first().map(|it| &it.ports);
        // A number that the Service leads elsewhere means that port of the Service.
        let target_port =
            ports.and_then(|all| all.get(&port.number).filter(|it| all.get(it).is_none_or(|to| to == *it)));

        let all_rules = config.rules_in(namespace).into_iter().chain(config.host_rules.as_deref());
        let numbers = || std::iter::once(port.number).chain(target_port.copied());
        // No rule takes away the TLS of another.
        let chosen = all_rules
            .flat_map(|rules| numbers().map(move |number| (rules, number)))
            .min_by_key(|(rules, number)| (!rules.policy.of_port(*number).originates_tls(), rules.is_default()));

        let mut policy =
            chosen.map(|(rules, number)| TrafficPolicy::clone(rules.policy.of_port(number))).unwrap_or_default();
        policy.pool.keep_alive.get_or_insert(DEFAULT_KEEP_ALIVE);
        let policy = match (chosen, &policy.tls) {
            // Gateways get no Secrets, and a namespace must not choose which of their files they read.
            (Some((rules, _)), ClientTls::Originate(tls)) if tls.material != TlsMaterial::System => {
                Err(UnusableRule(rules.origin.clone()))
            }
            _ => Ok(Arc::new(policy)),
        };
        Some(Self { host, protocol: port.protocol, policy })
    }
}

impl ServiceConfig {
    /// The rules of a client without labels in `namespace`.
    fn rules_in(&self, namespace: &Namespace) -> Option<&DestinationRules> {
        self.destinations.iter().map(Arc::as_ref).find(|it| it.applies_to(namespace, &Labels::new()))
    }
}

impl TrafficPolicy {
    /// Whether the proxy wraps a client's bytes in TLS of its own.
    pub fn originates_tls(&self) -> bool {
        matches!(self.tls, ClientTls::Originate(_))
    }
}

impl Service {
    /// The hops by service port, if this is an alias of a host.
    pub fn host_hops(&self) -> BTreeMap<u16, HostHop> {
        let hop = |port| HostHop::of(&self.config, self.name.namespace(), port, &self.endpoints);
        self.ports.iter().filter_map(|port| Some((port.number, hop(port)?))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Mesh, service};
    use crate::model::{Host, OriginateTls, PortPolicies, Visibility};

    /// A rule that originates TLS at one port, with the rule's name as the SNI.
    fn rule(name: &str, port: u16) -> Arc<DestinationRules> {
        let tls = ClientTls::Originate(Box::new(OriginateTls { sni: Some(name.to_owned()), ..Default::default() }));
        let ports = [(port, Arc::new(TrafficPolicy { tls, ..TrafficPolicy::default() }))].into();
        Arc::new(DestinationRules {
            origin: ObjectRef { kind: "DestinationRule".into(), namespace: "default".into(), name: name.into() },
            visible_to: Visibility::Everywhere,
            of_service: true,
            workload_selector: Labels::new(),
            policy: PortPolicies { any: Arc::default(), ports },
            subsets: BTreeMap::new(),
        })
    }

    #[test]
    fn either_name_and_either_port_of_a_host_turn_tls_on() {
        let view = Mesh::east().local("db", 1).view();
        let mut db = Service::clone(&view.services[&service("db")]);
        db.endpoints[0].ports.insert(9080, 443);

        for (of_service, of_host, expected) in [
            (None, None, None),
            (Some(9080), None, Some("service")),
            (Some(9080), Some(9080), Some("service")),
            (Some(443), None, Some("service")),
            (None, Some(9080), Some("host")),
            (None, Some(443), Some("host")),
            (Some(22), Some(9080), Some("host")),
            (Some(22), Some(22), None),
        ] {
            db.config = Arc::new(ServiceConfig {
                alias: Some(Host::External("db.example.com".to_owned())),
                destinations: Vec::from_iter(of_service.map(|port| rule("service", port))),
                host_rules: of_host.map(|port| rule("host", port)),
                ..ServiceConfig::default()
            });
            let hop = &db.host_hops()[&9080];
            let policy = hop.policy.as_ref().unwrap();

            let sni = if let ClientTls::Originate(tls) = &policy.tls { tls.sni.as_deref() } else { None };
            assert_eq!((sni, hop.is_plain_text()), (expected, expected.is_none()), "{of_service:?} {of_host:?}");
            assert_eq!(policy.pool.keep_alive, Some(DEFAULT_KEEP_ALIVE));
        }
    }
}
