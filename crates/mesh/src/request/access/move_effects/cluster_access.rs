//! The callers of a cluster, and the policies in front of its shared services.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::model::{
    AuthorizationAction, AuthorizationRules, Endpoint, InboundPolicy, Protocol, ServiceName, ServicePort, TrustDomain,
};

/// The callers and policies of one cluster, from which the decisions on calls from and to it are predicted.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterAccess {
    pub(super) trust_domain: TrustDomain,
    /// The source address of calls from other clusters. If it is unknown, the address of the server's pod is used
    /// instead.
    pub(super) gateway_address: Option<IpAddr>,
    /// The known addresses of the pods of each service account, by `<namespace>/<account>`.
    pub(super) callers: BTreeMap<String, BTreeSet<IpAddr>>,
    /// The Services that the cluster has and shares, by `<namespace>/<name>`, each with one pod for each set of
    /// policies.
    pub(super) services: BTreeMap<String, Vec<PodAccess>>,
}

/// The policies of a pod.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PodAccess {
    pub(super) address: IpAddr,
    /// Whether the pod has a sidecar. Without one, a gateway applies the policies, and only to calls from other
    /// clusters.
    pub(super) has_sidecar: bool,
    pub(super) ports: Vec<PodPort>,
    /// The enforced ALLOW and DENY policies.
    pub(super) policy: InboundPolicy,
}

/// A port of the Service at one pod.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PodPort {
    /// The port of the Service.
    pub(super) number: u16,
    /// The port of the pod.
    pub(super) target: u16,
    /// Whether the port can carry HTTP.
    pub(super) is_http: bool,
}

impl ClusterAccess {
    /// A cluster without callers and services.
    pub fn new(trust_domain: TrustDomain, gateway_address: Option<IpAddr>) -> Self {
        Self { trust_domain, gateway_address, callers: BTreeMap::new(), services: BTreeMap::new() }
    }

    /// Adds a workload that can call services.
    pub fn add_caller(&mut self, namespace: &str, account: &str, address: Option<IpAddr>) {
        self.callers.entry(format!("{namespace}/{account}")).or_default().extend(address);
    }

    /// Adds a Service that the cluster has, with or without pods. `policy_of` returns the policy of a pod, if that is
    /// known.
    pub fn add_service(
        &mut self,
        name: &ServiceName,
        ports: &[ServicePort],
        endpoints: &[Endpoint],
        policy_of: impl Fn(&Endpoint) -> Option<InboundPolicy>,
    ) {
        let pods = self.services.entry(name.to_string()).or_default();
        for pod in endpoints.iter().filter_map(|it| Some(PodAccess::of(it, ports, policy_of(it)?))) {
            if !pods.iter().any(|known| known.decides_like(&pod)) {
                pods.push(pod);
            }
        }
    }
}

impl PodAccess {
    fn of(endpoint: &Endpoint, ports: &[ServicePort], policy: InboundPolicy) -> Self {
        let at_pod = |port: &ServicePort| {
            let is_http = port.protocol.is_http() || port.protocol == Protocol::Auto;
            Some(PodPort { number: port.number, target: *endpoint.ports.get(&port.number)?, is_http })
        };
        let authorization = policy.authorization.into_iter().filter(|rules| is_predictable(rules)).collect();

        Self {
            address: endpoint.address,
            has_sidecar: endpoint.identity.is_some(),
            ports: ports.iter().filter_map(at_pod).collect(),
            policy: InboundPolicy { authorization, ..InboundPolicy::default() },
        }
    }

    fn decides_like(&self, other: &Self) -> bool {
        self.has_sidecar == other.has_sidecar && self.ports == other.ports && self.policy == other.policy
    }
}

/// Whether the rules are a user's policy that decides without an external authorizer.
fn is_predictable(rules: &AuthorizationRules) -> bool {
    matches!(rules.action, AuthorizationAction::Allow | AuthorizationAction::Deny)
        && !rules.dry_run
        && rules.origin.kind != "Revocations"
}
