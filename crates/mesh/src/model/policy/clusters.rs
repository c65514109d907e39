//! How requests for a service are divided between clusters: ClusterTrafficPolicy (ours: Istio has no such kind).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::ObjectRef;
use super::limit::millis;
use crate::model::{ClusterName, ScopeList};

/// The cluster traffic rules of one service. The default applies without any policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterTraffic {
    /// The nearest ClusterTrafficPolicy; `None` = the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Arc<ObjectRef>>,
    /// The other policies that have changed a field which the nearest policy omits, by the field's name in manifests.
    /// It only explains the rules. The two lists that restrict, `importFrom` and `unmeshedClientsFrom`, are not recorded.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub inherited: BTreeMap<String, Arc<ObjectRef>>,
    /// How the local cluster ranks among the others.
    pub mode: ClusterMode,
    /// The order of clusters; those that no tier names come last, together.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tiers: Vec<ClusterTier>,
    /// Clusters whose exports are used; `None` = all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub import_from: Option<BTreeSet<ClusterName>>,
    /// Below this share of healthy local endpoints, in percent, requests spill over in proportion; 0 = only without any.
    pub overflow_percent: u32,
    /// Whether requests that overloaded or failing pods decline go to other clusters.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub on_load: bool,
    /// From this share of healthy local endpoints on, in percent, all requests return; at least `overflow_percent`.
    pub return_percent: u32,
    /// For how long the local endpoints must have been that healthy before requests return.
    #[serde(with = "millis")]
    pub return_after: Duration,
    /// At most this share of the requests spills over, in percent, as long as any local endpoint is healthy.
    pub max_share_percent: u32,
    /// Maximum of requests and connections of one proxy in flight to remote clusters; `None` = no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_requests: Option<u32>,
    /// Whether the local cluster's gateways accept connections of unmeshed clients to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unmeshed_clients: bool,
    /// The allowlist of unmeshed clients that the gateways accept. `None` accepts all clients, including those that the
    /// gateways cannot identify.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmeshed_clients_from: Option<ScopeList>,
    /// Whether the clusterset name leads to local endpoints only if the local cluster exports the service (KEP-1645).
    /// No policy has this field: the compiler sets it for a Service that is both local and imported.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exported_only: bool,
}

impl Default for ClusterTraffic {
    fn default() -> Self {
        Self {
            origin: None,
            inherited: BTreeMap::new(),
            mode: ClusterMode::LocalFirst,
            tiers: Vec::new(),
            import_from: None,
            overflow_percent: 50,
            on_load: false,
            return_percent: 80,
            return_after: Duration::from_secs(5),
            max_share_percent: 100,
            max_requests: None,
            unmeshed_clients: false,
            unmeshed_clients_from: None,
            exported_only: false,
        }
    }
}

impl ClusterTraffic {
    /// The name of [`Self::mode`] in manifests.
    pub const MODE: &str = "mode";
    /// The name of [`Self::max_requests`] in manifests.
    pub const MAX_REQUESTS: &str = "cap.maxRequests";

    /// The policy that decides a field.
    pub fn origin_of(&self, field: &str) -> Option<&Arc<ObjectRef>> {
        self.inherited.get(field).or(self.origin.as_ref())
    }

    /// Describes the inherited fields, as in `mode, tiers from <policy>`. Returns `None` if there are none.
    pub fn inheritance(&self) -> Option<String> {
        let mut by_policy: BTreeMap<&ObjectRef, Vec<&str>> = BTreeMap::new();
        for (field, policy) in &self.inherited {
            by_policy.entry(policy).or_default().push(field);
        }

        let parts = by_policy.iter().map(|(policy, fields)| format!("{} from {policy}", fields.join(", ")));
        Some(Vec::from_iter(parts).join(" and ")).filter(|text| !text.is_empty())
    }

    /// Whether a tier names the cluster.
    pub fn lists(&self, cluster: &ClusterName) -> bool {
        self.tiers.iter().flat_map(|tier| &tier.clusters).any(|it| it.cluster == *cluster)
    }

    /// Whether a cluster's exports are imported.
    pub fn imports_from(&self, cluster: &ClusterName) -> bool {
        self.import_from.as_ref().is_none_or(|from| from.contains(cluster))
    }
}

/// How the local cluster ranks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterMode {
    /// First; remote clusters get the requests that it cannot serve.
    #[default]
    LocalFirst,
    /// Ranked by the tiers, like any other cluster.
    Weighted,
    /// No other cluster is used.
    LocalOnly,
}

impl ClusterMode {
    /// The name in manifests and output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::LocalFirst => "local-first",
            Self::Weighted => "weighted",
            Self::LocalOnly => "local-only",
        }
    }
}

/// Clusters of equal preference.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterTier {
    /// At least one.
    pub clusters: Vec<ClusterWeight>,
}

/// A cluster of a tier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterWeight {
    /// Cluster name.
    pub cluster: ClusterName,
    /// Its share of the tier; `None` for all of a tier = in proportion to their healthy endpoints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weight: Option<u32>,
}
