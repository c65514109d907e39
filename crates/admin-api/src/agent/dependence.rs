//! How the callers in an agent's cluster depend on one cluster.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::route::Route;

/// Asks what the loss of a cluster would mean for the callers in the agent's cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetDependence {
    /// The agent's own cluster if it is empty.
    pub cluster: String,
}

impl Route for GetDependence {
    const PATH: &'static str = "/debug/dependence";
    /// Null before the first snapshot.
    type Document = Option<Dependence>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        Self { cluster: parameter("cluster").unwrap_or_default().to_owned() }
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        vec![("cluster", self.cluster.clone())]
    }
}

/// The answer to [`GetDependence`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Dependence {
    /// The services whose calls can reach that cluster, by `<namespace>/<name>`.
    pub services: BTreeMap<String, ServiceDependence>,
    /// The ready pods of each Service in the agent's own cluster, if it has any.
    pub local_pods: BTreeMap<String, usize>,
    /// The other clusters that are being drained.
    pub drained: Vec<String>,
    /// The AuthorizationPolicies on the pods of each exported or imported Service in the agent's own cluster.
    pub restrictions: BTreeMap<String, Vec<Restriction>>,
    /// The clusters for which the agent's own cluster relays.
    pub relay_for: Vec<String>,
    /// The ingress gateways whose visitors are not known to be served by another cluster. Reported only for the agent's
    /// own cluster.
    pub ingress: Vec<IngressDependence>,
    /// The cluster's callers and compiled policies, as a [`mesh::request::ClusterAccess`]. It stays JSON, so that a
    /// rule of a newer agent cannot make the whole answer unreadable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access: Option<serde_json::Value>,
}

/// An AuthorizationPolicy that keeps some requests from a service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Restriction {
    /// `<namespace>/<name>`.
    pub policy: String,
    /// A digest for comparing policies. It is equal for policies that have the same action, provider and rules, and for
    /// all ALLOW policies, which [`Dependence::access`] tells apart.
    pub digest: String,
    /// Whether every pod of the service is known to have such a policy.
    pub is_on_all_pods: bool,
}

/// One service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServiceDependence {
    /// The ready pods that callers can reach, by cluster.
    pub pods: BTreeMap<String, usize>,
    /// Why some calls have no other cluster.
    pub obstacle: Option<String>,
    /// Whether its `cluster.local` name leads to other clusters too.
    pub global: bool,
    /// Whether callers dial single pods.
    pub headless: bool,
}

/// What the health check of one ingress gateway would answer in an evacuation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IngressDependence {
    /// `<namespace>/<pod>`.
    pub gateway: String,
    /// The reason why the gateway would keep passing the check. `None` if it would fail the check, although no export
    /// shows that another cluster serves its routes.
    pub obstacle: Option<String>,
}
