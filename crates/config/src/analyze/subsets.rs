//! The subsets that DestinationRules define.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::Namespace;

use crate::resolve::Resolved;
use crate::resolve::stage::Stage;
use crate::resolve::store::Store;

/// Whether a host has a subset. The clusterset name and the `cluster.local` name of a service share their subsets.
pub(super) fn has(resolved: &Resolved<'_>, host: &str, namespace: &Namespace, subset: &str) -> bool {
    let alias = resolved.hosts.alias_target(host, namespace.as_str()).filter(|alias| alias.in_mesh);
    let host = alias.map_or_else(|| resolved.hosts.full_name(host, namespace), |alias| alias.host);
    let local = host.strip_suffix(".clusterset.local").map(|service| format!("{service}.cluster.local"));
    let mut hosts = resolved.names_covering(Kind::DestinationRule, &host).into_iter().chain(local);
    hosts.any(|host| names(resolved, &host).contains(subset))
}

/// The subsets of the rules that have exactly this host or wildcard.
fn names(store: &Store, host: &String) -> Arc<BTreeSet<String>> {
    store.memo(Stage::Reports, host, |store, host| {
        let subsets = store.objects_for(Kind::DestinationRule, host).into_iter().flat_map(|it| match it {
            Manifest::DestinationRule(rule) => rule.spec.subsets.as_slice(),
            _ => &[],
        });
        subsets.map(|subset| subset.name.clone()).collect_tree()
    })
}
