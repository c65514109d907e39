//! Holds back the exports of a namespace that has its share of the cluster's quota. Pure.

use std::collections::BTreeMap;

use api::hub::{ClusterQuota, Kind, Operation, operation};
use mesh::model::{ClusterName, ServiceName};

use super::export_set::{ExportSet, stored_size};
use super::hub_usage::HubUsage;
use super::{ExportChange, name_of};
use crate::facts::HubMirror;

/// Bytes of signed exports that fit the agent's state on Kubernetes, whatever the hub takes.
const STORED_BYTES: u64 = 20 << 20;

/// Why exports are held back.
pub(super) type Reasons = BTreeMap<ServiceName, String>;

/// Whether an operation adds an export.
pub(super) fn adds_export(operation: &Operation, cluster: &ClusterName, mirror: &HubMirror) -> bool {
    written(operation).is_some_and(|(name, _)| mirror.get(Kind::Export, cluster, &name.to_string()).is_none())
}

/// Removes the writes that would take a namespace beyond its share of exports, bytes or addresses.
pub(super) fn hold_back_writes(
    operations: &mut Vec<Operation>,
    cluster: &ClusterName,
    usage: &HubUsage,
    quota: &ClusterQuota,
) -> Reasons {
    let mut reasons = Reasons::new();
    let (Some(limit), Some(used), false) = (quota.limit, quota.used, operations.is_empty()) else { return reasons };
    let mirror = &usage.mirror;

    let mut addresses = usage.addresses.limited_to(limit.addresses);
    let mut exports = usage.exports.limited_to(limit.exports);
    let mut bytes = usage.bytes.limited_to(limit.bytes);
    bytes.raise_total(used.bytes);
    addresses.raise_total(used.addresses);

    operations.retain(|operation| {
        let Some((name, size)) = written(operation) else { return true };
        let (key, namespace) = (name.to_string(), name.namespace().as_str());
        let before = mirror.get(Kind::Export, cluster, &key).map(|resource| resource.value.len());
        let needs = [
            (&mut exports, u64::from(before.is_none()), "exports"),
            (&mut bytes, size.saturating_sub(before.unwrap_or(0)) as u64, "bytes"),
            (&mut addresses, u64::from(mirror.address(&key).is_none()), "addresses"),
        ];
        match needs.iter().find_map(|(shares, more, what)| Some((shares.exceeded(namespace, *more)?, *what))) {
            Some((share, what)) => {
                reasons.insert(name.clone(), reason(namespace, share, what));
                false
            }
            None => {
                needs.into_iter().for_each(|(shares, more, _)| shares.add(namespace, more));
                true
            }
        }
    });
    reasons
}

/// Removes the changes that would take a namespace beyond its share of what the agent can store. All exports are in one
/// file, and none is published before it is written.
pub(super) fn hold_back_signing(
    changes: &mut Vec<ExportChange>,
    signed: &ExportSet,
    quota: Option<&ClusterQuota>,
) -> Reasons {
    let raised = quota.and_then(|quota| quota.limit).map_or(0, |limit| limit.bytes.saturating_add(limit.bytes / 4));
    let mut bytes = signed.stored_bytes().limited_to(STORED_BYTES.max(raised));
    let mut reasons = Reasons::new();
    changes.retain(|change| {
        let ExportChange::Publish { export, .. } = change else { return true };
        let Some(name) = name_of(export) else { return true };
        let more = stored_size(export).saturating_sub(signed.get(&name).map_or(0, stored_size));
        let exceeded = bytes.exceeded(&export.namespace, more);
        match exceeded {
            Some(share) => drop(reasons.insert(name, reason(&export.namespace, share, "stored bytes"))),
            None => bytes.add(&export.namespace, more),
        }
        exceeded.is_none()
    });
    reasons
}

fn reason(namespace: &str, share: u64, what: &str) -> String {
    format!(
        "namespace {namespace} would exceed its share of the cluster's quota, {share} {what}; hint: export fewer \
         services, or check the quota with `hubctl quota list`"
    )
}

/// The export that an operation writes, and its size.
fn written(operation: &Operation) -> Option<(ServiceName, usize)> {
    let Some(operation::Operation::Put(put)) = &operation.operation else { return None };
    let key = put.key.as_ref().filter(|key| key.kind() == Kind::Export)?;
    Some((key.name.parse().ok()?, put.value.len()))
}

#[cfg(test)]
mod tests {
    use api::hub::{Key, Put, QuotaAmounts, Resource, WatchResponse};
    use api::trust::Export;

    use super::*;

    fn key(kind: Kind, cluster: &str, name: String) -> Option<Key> {
        Some(Key { kind: kind.into(), cluster: cluster.to_owned(), name })
    }

    /// How many of `count` new exports of `size` bytes pass, for `greedy` and then for `shop`.
    fn passing(count: usize, size: usize, withdrawn: usize) -> [usize; 2] {
        let address =
            |index| Resource { key: key(Kind::Address, "", format!("greedy/old{index}")), ..Resource::default() };
        let mut mirror = HubMirror::default();
        mirror.handle_message(WatchResponse { put: (0..withdrawn).map(address).collect(), ..WatchResponse::default() });
        let put = |name| Put { key: key(Kind::Export, "east", name), value: vec![0; size] };
        let names = (0..count).map(|index| format!("greedy/s{index}")).chain(["shop/web".to_owned()]);
        let mut operations =
            names.map(|name| Operation { operation: Some(operation::Operation::Put(put(name))) }).collect();
        let limit = Some(QuotaAmounts { exports: 100, bytes: 100_000, addresses: 1_000 });
        let quota = ClusterQuota { limit, used: Some(QuotaAmounts::default()), ..ClusterQuota::default() };
        let east = "east".parse().unwrap();
        let mut usage = HubUsage::default();
        usage.follow(&east, &mirror);
        let reasons = hold_back_writes(&mut operations, &east, &usage, &quota);
        assert_eq!(reasons.len() + operations.len(), count + 1);
        let names: Vec<_> = operations.iter().filter_map(written).collect();
        ["greedy", "shop"].map(|it| names.iter().filter(|(name, _)| name.namespace().as_str() == it).count())
    }

    #[test]
    fn one_namespace_uses_up_neither_exports_nor_bytes_nor_addresses() {
        assert_eq!(passing(50, 10, 0), [50, 1]);
        assert_eq!(passing(500, 10, 0), [90, 1]);
        assert_eq!(passing(50, 5_000, 0), [18, 1]);
        assert_eq!(passing(50, 10, 895), [5, 1]);
    }

    #[test]
    fn one_namespace_does_not_fill_the_agents_state() {
        let export = |namespace: &str, index: usize| {
            let annotations = [("note".to_owned(), "x".repeat(16_000))].into();
            let export =
                Export { namespace: namespace.into(), name: format!("s{index}"), annotations, ..Export::default() };
            ExportChange::Publish { export, only_counts: false }
        };
        let mut changes = (0..3000).map(|index| export("greedy", index)).chain([export("shop", 0)]).collect();
        let reasons = hold_back_signing(&mut changes, &ExportSet::default(), None);
        assert!(changes.len() * 16_000 < 20 << 20 && changes.last() == Some(&export("shop", 0)));
        assert_eq!(reasons.len() + changes.len(), 3001);
    }
}
