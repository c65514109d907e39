//! The subsets that DestinationRules define.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::Manifest;
use mesh::model::{HostPattern, Namespace};

use crate::resolve::Resolved;

/// Names of subsets, by the full name of their host.
pub(super) struct Subsets<'a>(BTreeMap<String, BTreeSet<&'a str>>);

impl<'a> Subsets<'a> {
    pub(super) fn of(resolved: &Resolved<'a>) -> Self {
        let mut subsets: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
        for manifest in resolved.manifests.iter().copied() {
            let (Manifest::DestinationRule(rule), Ok(own)) = (manifest, manifest.namespace().parse()) else { continue };
            let names = rule.spec.subsets.iter().map(|subset| subset.name.as_str());
            subsets.entry(resolved.hosts.full_name(&rule.spec.host, &own)).or_default().extend(names);
        }
        Self(subsets)
    }

    /// Whether a host has a subset. The clusterset name and the `cluster.local` name of a service share their subsets.
    pub(super) fn has(&self, resolved: &Resolved<'_>, host: &str, namespace: &Namespace, subset: &str) -> bool {
        let alias = resolved.hosts.alias_target(host, namespace.as_str()).filter(|alias| alias.in_mesh);
        let host = alias.map_or_else(|| resolved.hosts.full_name(host, namespace), |alias| alias.host);
        let local = host.strip_suffix(".clusterset.local").map(|service| format!("{service}.cluster.local"));
        let exact = [Some(&host), local.as_ref()].into_iter().flatten().filter_map(|host| self.0.get(host));
        let wildcards = self.0.range("*".to_owned().."+".to_owned());
        let wildcards = wildcards.filter(|(pattern, _)| pattern.parse().is_ok_and(|it: HostPattern| it.matches(&host)));
        exact.chain(wildcards.map(|(_, names)| names)).any(|names| names.contains(subset))
    }
}
