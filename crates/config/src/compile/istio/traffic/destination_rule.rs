//! DestinationRule: those for one host are merged, then bound to the services and ServiceEntries of their hosts.

mod exports;
mod group;
mod precedence;

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::model::{
    DestinationRules, HostPattern, HostPatternError, Labels, PortPolicies, Service, ServiceName, Subset, Visibility,
};

use super::objects::{Notes, in_order};
use super::pool::UpstreamKind;
use super::traffic_policy::{PolicyLevel, SecretResolver, nearest_first, policies};
use super::wildcard_budget::{WildcardBudget, smallest_first};
use crate::compile::compiled::Compiled;
use crate::compile::configured::output_secrets_and_findings;
use crate::compile::secrets::share_material;
use crate::finding::Finding;
use crate::object::reference_of;
use crate::resolve::Resolved;
use crate::resolve::hosts::cluster_host;
use crate::resolve::stage::Stage;
use exports::{ExportIndex, note_replaced};
use group::{MergeKey, RuleGroup};
use precedence::BoundRule;

pub(super) fn index(resolved: &Resolved<'_>, key: &ManifestKey, findings: &mut Vec<Finding>) {
    match host_of(resolved, key) {
        Some(Ok(host)) => resolved.index_host(host.as_str(), key),
        Some(Err(error)) => {
            Notes { object: Arc::new(reference_of(key.clone())), findings }.not_compiled("spec.host", error)
        }
        None => {}
    }
}

/// Compiles the rules for an object's host, for their findings and Secrets.
pub(super) fn report(resolved: &Resolved<'_>, key: &ManifestKey) {
    if let Some(Ok(host)) = host_of(resolved, key) {
        resolved.memo(Stage::Merges, &host, compile);
    }
}

pub(super) fn of_service(resolved: &Resolved<'_>, name: &ServiceName) -> Vec<Arc<DestinationRules>> {
    let hosts = [cluster_host(name), name.clusterset_host()];
    precedence::of_service(resolved, name, &hosts.map(|host| covering(resolved, &host)))
}

/// The rule for the name of a host that the Service `name` exports, as a client in that Service's namespace would have it.
pub(super) fn of_exported_host(
    resolved: &Resolved<'_>,
    name: &ServiceName,
    host: &str,
) -> Option<Arc<DestinationRules>> {
    let all = precedence::of_service(resolved, name, &[covering(resolved, host), Vec::new()]);
    let rules = all.iter().find(|it| !it.is_default() && it.applies_to(name.namespace(), &Labels::new()))?;
    Some(Arc::new(DestinationRules { subsets: BTreeMap::new(), ..DestinationRules::clone(rules) }))
}

/// Whether any rule for a host originates TLS at any port.
pub(super) fn originates_tls(resolved: &Resolved<'_>, host: &str) -> bool {
    covering(resolved, host).iter().any(|bound| {
        let PortPolicies { any, ports } = &bound.rules.policy;
        ports.values().chain([any]).any(|policy| policy.originates_tls())
    })
}

pub(super) fn bind_entries(
    resolved: &Resolved<'_>,
    entries: &mut BTreeMap<ServiceName, Service>,
    findings: &mut Vec<Finding>,
) {
    let mut budget = WildcardBudget::default();
    for entry in smallest_first(resolved, entries, Kind::DestinationRule) {
        let rules =
            precedence::of_entry(&resolved.mesh_config, entry, &covering(resolved, entry.name.name()), &mut budget);
        Arc::make_mut(&mut entry.config).destinations = rules;
    }
    findings.extend(budget.findings("spec.host"));
}

fn host_of(resolved: &Resolved<'_>, key: &ManifestKey) -> Option<Result<HostPattern, HostPatternError>> {
    let Manifest::DestinationRule(rule) = resolved.object(key)? else { return None };
    Some(resolved.hosts.full_name(&rule.spec.host, &key.namespace.parse().ok()?).parse())
}

/// The rules for a host and for the wildcards that cover it, oldest first.
fn covering(resolved: &Resolved<'_>, host: &str) -> Vec<Arc<BoundRule>> {
    let names = resolved.names_covering(Kind::DestinationRule, host).into_iter().filter_map(|it| it.parse().ok());
    let mut rules = Vec::from_iter(names.flat_map(|name| resolved.memo(Stage::Merges, &name, compile).to_vec()));
    rules.sort_by(|a, b| a.object.age().cmp(&b.object.age()));
    rules
}

/// The rules that have exactly this host or wildcard.
fn compile(resolved: &Resolved<'_>, host: &HostPattern, findings: &mut Vec<Finding>) -> Vec<Arc<BoundRule>> {
    let all = in_order(&resolved.objects_for(Kind::DestinationRule, host.as_str()), |manifest| match manifest {
        Manifest::DestinationRule(object) => Some(object.as_ref()),
        _ => None,
    });
    let mut groups: Vec<RuleGroup<'_>> = Vec::new();
    let mut index: BTreeMap<MergeKey, usize> = BTreeMap::new();
    let mut by_exports = ExportIndex::default();
    for (object, rule) in all {
        let mut notes = Notes { object: Arc::clone(&object.reference), findings };
        let mut visible_to =
            resolved.scoping.visibility(Kind::DestinationRule, &rule.spec.export_to, &object.namespace);
        // Only the rule itself can exclude its own namespace. MeshConfig's default cannot.
        if let (Visibility::Namespaces(some), []) = (&mut visible_to, &rule.spec.export_to[..]) {
            some.insert(object.namespace.clone());
        }
        let mut group = RuleGroup::of(object, host.clone(), visible_to, rule);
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
    let mut compiled = Compiled::default();
    note_replaced(&groups, &mut compiled);
    let needs_nearest =
        host.is_wildcard() || resolved.hosts.services_covered_by(host).iter().any(|it| resolved.nearest_first(it));
    let bound =
        groups.into_iter().map(|group| Arc::new(group.compile(resolved, needs_nearest, &mut compiled))).collect();
    output_secrets_and_findings(resolved, compiled);
    bound
}

impl RuleGroup<'_> {
    /// `needs_nearest`: a service may have a `trafficDistribution`, so the rules are compiled for such services too.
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
                share_material(named, &reader, compiled);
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
    let shared = *resolved.memo(Stage::Objects, host, |resolved, host, _| {
        resolved.hosts.services_covered_by(host).iter().any(|name| {
            resolved.imported().contains_key(name) || resolved.services().get(name).is_some_and(|it| it.has_sidecars)
        })
    });
    if shared { UpstreamKind::Meshed } else { UpstreamKind::Unmeshed }
}
