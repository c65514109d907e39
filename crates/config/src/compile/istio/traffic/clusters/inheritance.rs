//! The rules that several ClusterTrafficPolicies give one service: each field comes from the nearest policy that sets it.

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::{ClusterMode, ClusterTraffic, ObjectRef};

use super::policy::Policy;
use crate::mesh_config::MeshConfig;

/// Merges the policies that cover a service, of which the nearest comes first. Fields that do not apply in the resulting
/// mode keep their defaults.
pub(super) fn merge(policies: &[&Policy], mesh_config: &MeshConfig) -> ClusterTraffic {
    let mut fields = Fields { policies, inherited: BTreeMap::new() };
    let mut rules = ClusterTraffic {
        origin: policies.first().map(|it| Arc::clone(&it.origin)),
        import_from: policies.iter().find_map(|it| it.import_from.clone()),
        ..ClusterTraffic::default()
    };

    if !stays_local_first(policies) {
        fields.take(ClusterTraffic::MODE, &mut rules.mode, |it| it.mode);
    }
    if rules.mode != ClusterMode::LocalOnly {
        fields.take("tiers", &mut rules.tiers, |it| it.tiers.clone());
        fields.take("overflow.onLoad", &mut rules.on_load, |it| it.on_load);
        fields.take(ClusterTraffic::MAX_REQUESTS, &mut rules.max_requests, |it| it.max_requests.map(Some));
    }
    if rules.mode == ClusterMode::LocalFirst {
        fields.take("overflow.healthyPercent", &mut rules.overflow_percent, |it| it.overflow_percent);
        fields.take("hysteresis.healthyPercent", &mut rules.return_percent, |it| it.return_percent);
        fields.take("hysteresis.returnAfter", &mut rules.return_after, |it| it.return_after);
        rules.return_percent = rules.return_percent.max(rules.overflow_percent);
    }
    // The cap also limits `onLoad`, so the mode `weighted` must not get one without the other.
    if rules.mode == ClusterMode::LocalFirst || rules.on_load {
        fields.take("cap.maxSharePercent", &mut rules.max_share_percent, |it| it.max_share_percent);
    }

    // Only the nearest policy or MeshConfig can open a service. A wider policy can only close what MeshConfig opens.
    rules.unmeshed_clients = mesh_config.unmeshed_clients;
    if rules.unmeshed_clients || policies.first().is_some_and(|it| it.unmeshed_clients.is_some()) {
        fields.take("unmeshedClients", &mut rules.unmeshed_clients, |it| it.unmeshed_clients);
    }
    if rules.unmeshed_clients {
        rules.unmeshed_clients_from = policies.iter().find_map(|it| it.unmeshed_clients_from.clone());
    }

    ClusterTraffic { inherited: fields.inherited, ..rules }
}

/// Whether the inherited mode would be `weighted` although a nearer policy limits spillover. That mode would ignore the
/// limits, and send more requests to other clusters.
fn stays_local_first(policies: &[&Policy]) -> bool {
    policies.iter().find_map(|it| it.mode) == Some(ClusterMode::Weighted)
        && policies.iter().take_while(|it| it.mode.is_none()).any(|it| it.needs_local_first())
}

/// Looks up fields, and records those that another policy than the nearest has changed.
struct Fields<'a> {
    policies: &'a [&'a Policy],
    inherited: BTreeMap<String, Arc<ObjectRef>>,
}

impl Fields<'_> {
    /// Replaces the default in `field` with the value of the nearest policy that has one.
    fn take<T: PartialEq>(&mut self, name: &str, field: &mut T, read: impl Fn(&Policy) -> Option<T>) {
        let nearest = self.policies.iter().enumerate().find_map(|(index, it)| Some((index, read(it)?)));
        let Some((index, value)) = nearest else { return };

        if index > 0 && value != *field {
            self.inherited.insert(name.to_owned(), Arc::clone(&self.policies[index].origin));
        }
        *field = value;
    }
}
