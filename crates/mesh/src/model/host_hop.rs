//! The hop from a gateway to an exported host. It leaves the mesh, so it follows the host's DestinationRule (ADR 49).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::model::{ClientTls, Labels, Protocol, Service, ServicePort, TcpKeepAlive, TlsMaterial, TrafficPolicy};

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
    pub policy: Result<Arc<TrafficPolicy>, String>,
}

impl Service {
    /// The hops by service port, if this is an alias of a host. The rules are those of a client in its namespace.
    pub fn host_hops(&self) -> BTreeMap<u16, HostHop> {
        let Some(host) = &self.config.alias else { return BTreeMap::new() };
        let rules = self.config.destinations.iter().find(|it| it.applies_to(self.name.namespace(), &Labels::new()));

        let policy_of = |port| {
            let mut policy = rules.map(|it| TrafficPolicy::clone(it.policy.of_port(port))).unwrap_or_default();
            policy.pool.keep_alive.get_or_insert(DEFAULT_KEEP_ALIVE);

            match (rules, &policy.tls) {
                // Gateways get no Secrets, and a namespace must not choose which of their files they read.
                (Some(rules), ClientTls::Originate(tls)) if tls.material != TlsMaterial::System => Err(format!(
                    "{} names certificates, which gateways cannot use for an exported host; \
                     hint: remove them from `tls`, or let the clients speak TLS",
                    rules.origin
                )),
                _ => Ok(Arc::new(policy)),
            }
        };
        let hop =
            |port: &ServicePort| HostHop { host: host.text(), protocol: port.protocol, policy: policy_of(port.number) };
        self.ports.iter().map(|port| (port.number, hop(port))).collect()
    }
}
