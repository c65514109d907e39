//! DestinationRule: those for one host are merged, then bound to the services and ServiceEntries of their hosts.

mod exports;
mod group;
mod precedence;

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use mesh::model::{DestinationRules, HostPattern, PortPolicies, ServiceName, Subset, Visibility};

use super::objects::{Notes, in_order};
use super::pool::UpstreamKind;
use super::traffic_policy::{PolicyLevel, SecretResolver, nearest_first, policies};
use crate::compile::compiled::Compiled;
use crate::compile::secrets::share_material;
use crate::resolve::Resolved;
use crate::resolve::hosts::{cluster_host, cluster_service, clusterset_service, covers};
use exports::{ExportIndex, note_replaced};
use group::{MergeKey, RuleGroup};
use precedence::BoundRule;

pub(super) fn compile(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    let all = in_order(&resolved.manifests, |manifest| match manifest {
        Manifest::DestinationRule(object) => Some(object.as_ref()),
        _ => None,
    });
    let mut groups: Vec<RuleGroup<'_>> = Vec::new();
    let mut index: BTreeMap<MergeKey, usize> = BTreeMap::new();
    let mut by_exports = ExportIndex::default();
    for (object, rule) in all {
        let mut notes = Notes { object: Arc::clone(&object.reference), findings: &mut compiled.findings };
        let host = match resolved.hosts.full_name(&rule.spec.host, &object.namespace).parse::<HostPattern>() {
            Ok(host) => host,
            Err(error) => {
                notes.not_compiled("spec.host", error);
                continue;
            }
        };
        let mut visible_to =
            resolved.scoping.visibility(Kind::DestinationRule, &rule.spec.export_to, &object.namespace);
        // Only the rule itself can exclude its own namespace. MeshConfig's default cannot.
        if let (Visibility::Namespaces(some), []) = (&mut visible_to, &rule.spec.export_to[..]) {
            some.insert(object.namespace.clone());
        }
        let mut group = RuleGroup::of(object, host, visible_to, rule);
        for older in by_exports.maybe_narrower(&group) {
            groups[older].merge_wider(&mut group, &mut notes);
        }
        match index.get(&group.key()).and_then(|index| groups.get_mut(*index)) {
            Some(first) => first.merge(group, &mut notes),
            None => {
                index.insert(group.key(), groups.len());
                by_exports.insert(&group, groups.len());
                groups.push(group);
            }
        }
    }
    note_replaced(&groups, compiled);
    let needs_nearest = resolved.local.services.values().any(|service| service.traffic_distribution.is_some())
        || resolved.imported.values().any(|service| service.nearest_first);
    let bound: Vec<BoundRule> =
        groups.into_iter().map(|group| group.compile(resolved, needs_nearest, compiled)).collect();
    precedence::bind(resolved, bound, compiled);
}

impl RuleGroup<'_> {
    /// `needs_nearest`: a service has a `trafficDistribution`, so the rules are compiled for such services too.
    fn compile(self, resolved: &Resolved<'_>, needs_nearest: bool, compiled: &mut Compiled) -> BoundRule {
        let mut secrets = SecretResolver {
            secrets: &resolved.secrets,
            namespace: &self.object.namespace,
            mesh_config: &resolved.mesh_config,
            upstream: upstream_kind(resolved, &self.host),
            named: Default::default(),
        };
        let outer: Vec<PolicyLevel<'_>> = self.policy.iter().map(|(_, level)| level.clone()).collect();
        let owner = self.policy.as_ref().map_or(&self.object, |(owner, _)| owner);
        let mut notes = Notes { object: Arc::clone(&owner.reference), findings: &mut compiled.findings };
        let policy = policies(&outer, &mut secrets, &mut notes);
        let nearest =
            |policy: &PortPolicies, levels: &[PolicyLevel<'_>]| needs_nearest.then(|| nearest_first(policy, levels));
        let mut nearest_subsets = BTreeMap::new();
        let mut subsets = BTreeMap::new();
        for (owner, path, found) in &self.subsets {
            // A subset without a policy inherits the destination's.
            let own = found.traffic_policy.as_ref().map(|own| (own, format!("{path}.trafficPolicy")));
            let inherits = own.is_none();
            let levels: Vec<_> = outer.iter().cloned().chain(own).collect();
            let policy = match inherits {
                true => policy.clone(),
                false => {
                    let mut scratch = Vec::new();
                    let mut notes = Notes { object: Arc::clone(&owner.reference), findings: &mut scratch };
                    let policy = policies(&levels, &mut secrets, &mut notes);
                    // Findings about the outer level were added above.
                    compiled.findings.extend(scratch.into_iter().filter(|finding| finding.path.starts_with(path)));
                    policy
                }
            };
            let labels = &found.labels;
            if let Some(policy) = nearest(&policy, &levels) {
                let subset = Subset { labels: labels.clone(), policy };
                nearest_subsets.entry(found.name.clone()).or_insert(subset);
            }
            subsets.entry(found.name.clone()).or_insert(Subset { labels: labels.clone(), policy });
        }
        let nearest_policy = nearest(&policy, &outer);
        for named in &secrets.named {
            for reader in resolved.readers_for_rule(&named.name, self.object.namespace.as_str(), &self.selector) {
                share_material(named, reader, compiled);
            }
        }
        let rules = DestinationRules {
            origin: self.object.reference.as_ref().clone(),
            visible_to: self.visible_to,
            of_service: false,
            workload_selector: self.selector,
            policy,
            subsets,
        };
        let nearest_first =
            nearest_policy.map(|policy| DestinationRules { policy, subsets: nearest_subsets, ..rules.clone() });
        BoundRule { object: self.object, host: self.host, rules, nearest_first }
    }
}

/// Whether endpoints of a host have sidecars. Remote endpoints count as meshed, because gateways connect to them.
fn upstream_kind(resolved: &Resolved<'_>, host: &HostPattern) -> UpstreamKind {
    let has_sidecars = |name: &ServiceName| {
        let local = resolved.local.services.get(name);
        resolved.imported.contains_key(name)
            || local.is_some_and(|service| service.endpoints.iter().any(|endpoint| endpoint.identity.is_some()))
    };
    let shared = if host.is_wildcard() {
        let mut names = resolved.local.services.keys().chain(resolved.imported.keys());
        names.any(|name| {
            let hosts = [cluster_host(name), name.clusterset_host()];
            hosts.iter().any(|named| covers(host, named)) && has_sidecars(name)
        })
    } else {
        let named = cluster_service(host.as_str()).or_else(|| clusterset_service(host.as_str()));
        named.is_some_and(|name| has_sidecars(&name))
    };
    if shared { UpstreamKind::Meshed } else { UpstreamKind::Unmeshed }
}
