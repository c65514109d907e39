//! What one ClusterTrafficPolicy sets.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use federation_crds::OptionalField as _;
use federation_crds::cluster_traffic_policy::{ClusterTrafficPolicySpec, Tier};
use mesh::model::{ClusterMode, ClusterName, ClusterTier, ClusterWeight, NameError, ObjectRef, ScopeList};

/// The fields of one policy, with the names that they have in [`mesh::model::ClusterTraffic`]. `None` is an omitted field.
pub(super) struct Policy {
    pub(super) origin: Arc<ObjectRef>,
    pub(super) mode: Option<ClusterMode>,
    pub(super) tiers: Option<Vec<ClusterTier>>,
    pub(super) import_from: Option<BTreeSet<ClusterName>>,
    pub(super) overflow_percent: Option<u32>,
    pub(super) on_load: Option<bool>,
    pub(super) return_percent: Option<u32>,
    pub(super) return_after: Option<Duration>,
    pub(super) max_share_percent: Option<u32>,
    pub(super) max_requests: Option<u32>,
    /// `unmeshedClients`, or `allow` if the policy lists clients.
    pub(super) unmeshed_clients: Option<bool>,
    pub(super) unmeshed_clients_from: Option<ScopeList>,
}

impl Policy {
    pub(super) fn read(origin: &ObjectRef, spec: &ClusterTrafficPolicySpec) -> Result<Self, String> {
        let overflow = spec.overflow.as_ref();
        let hysteresis = spec.hysteresis.as_ref();
        let cap = spec.cap.as_ref();

        let tiers = spec.tiers.as_ref().map(|tiers| tiers.iter().map(tier).collect());
        let import_from = spec.import_from.as_ref().map(|names| names.iter().map(|name| cluster(name)).collect());
        let clients = spec.unmeshed_clients_from.as_ref().map(|list| ScopeList::new(list.iter().map(String::as_str)));
        let allows_clients = spec.unmeshed_clients.as_deref().map(|word| word == "allow");

        Ok(Self {
            origin: Arc::new(origin.clone()),
            mode: spec.mode.value(),
            tiers: tiers.transpose()?,
            import_from: import_from.transpose()?,
            overflow_percent: count(overflow.and_then(|it| it.healthy_percent))?,
            on_load: overflow.and_then(|it| it.on_load),
            return_percent: count(hysteresis.and_then(|it| it.healthy_percent))?,
            return_after: hysteresis.and_then(|it| it.return_after.value()),
            max_share_percent: count(cap.and_then(|it| it.max_share_percent))?,
            max_requests: count(cap.and_then(|it| it.max_requests))?,
            unmeshed_clients: allows_clients.or(clients.is_some().then_some(true)),
            unmeshed_clients_from: clients.transpose()?,
        })
    }

    /// Whether the policy has a field that applies only in the mode `local-first`.
    pub(super) fn needs_local_first(&self) -> bool {
        self.overflow_percent.or(self.return_percent).or(self.max_share_percent).is_some()
            || self.return_after.is_some()
    }

    /// The fields of the policy that do nothing in the mode `local-only`.
    pub(super) fn fields_for_other_clusters(&self) -> impl Iterator<Item = &'static str> {
        let fields = [
            ("spec.tiers", self.tiers.as_ref().is_some_and(|tiers| !tiers.is_empty())),
            ("spec.overflow", self.overflow_percent.is_some() || self.on_load == Some(true)),
            ("spec.hysteresis", self.return_percent.is_some() || self.return_after.is_some()),
            ("spec.cap", self.max_share_percent.or(self.max_requests).is_some()),
        ];
        fields.into_iter().filter_map(|(path, is_set)| is_set.then_some(path))
    }
}

fn tier(raw: &Tier) -> Result<ClusterTier, String> {
    let weighted =
        raw.clusters.iter().map(|it| Ok(ClusterWeight { cluster: cluster(&it.name)?, weight: count(it.weight)? }));
    Ok(ClusterTier { clusters: weighted.collect::<Result<_, String>>()? })
}

fn cluster(name: &str) -> Result<ClusterName, String> {
    name.parse().map_err(|error: NameError| error.to_string())
}

fn count(value: Option<i64>) -> Result<Option<u32>, String> {
    value.map(u32::try_from).transpose().map_err(|error| error.to_string())
}
