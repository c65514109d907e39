//! DestinationRule: those for one host are merged, then bound to the services and ServiceEntries of their hosts.

mod exports;
mod precedence;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::istio::DestinationRule;
use federation_crds::istio::destination_rule as crd;
use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{DestinationRules, HostPattern, Labels, PortPolicies, ServiceName, Subset, Visibility};

use super::objects::{Notes, Object, in_order};
use super::pool::UpstreamKind;
use super::traffic_policy::{PolicyLevel, SecretResolver, nearest_first, policies};
use crate::compile::compiled::Compiled;
use crate::compile::secrets::share_material;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::hosts::{cluster_host, cluster_service, clusterset_service, covers};
use exports::{ExportIndex, note_replaced};
use precedence::BoundRule;

/// The rules of one host and namespace before compilation: levels are merged uncompiled, so that a subset inherits the
/// effective policy.
#[derive(Clone)]
struct RuleGroup<'a> {
    /// The oldest DestinationRule in the group.
    object: Object,
    host: HostPattern,
    visible_to: Visibility,
    /// As written. Istio does not merge a rule that has `*` with one that has the default.
    export_to: BTreeSet<String>,
    selector: Labels,
    policy: Option<(Object, PolicyLevel<'a>)>,
    subsets: Vec<(Object, String, &'a crd::Subset)>,
}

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

/// Namespace, host, `exportTo` and selector: rules are merged when all of these are equal.
type MergeKey = (String, HostPattern, BTreeSet<String>, Labels);

impl<'a> RuleGroup<'a> {
    fn of(object: Object, host: HostPattern, visible_to: Visibility, rule: &'a DestinationRule) -> Self {
        let spec = &rule.spec;
        let level = spec.traffic_policy.as_ref().map(|it| (it, "spec.trafficPolicy".to_owned()));
        let subset = |(index, it)| (object.clone(), format!("spec.subsets[{index}]"), it);
        let namespace = |name: &String| if name == "." { object.namespace.to_string() } else { name.clone() };
        Self {
            host,
            export_to: spec.export_to.iter().filter(|_| spec.workload_selector.is_none()).map(namespace).collect_tree(),
            visible_to,
            selector: spec.workload_selector.as_ref().map(|it| it.match_labels.clone()).unwrap_or_default(),
            policy: level.map(|level| (object.clone(), level)),
            subsets: spec.subsets.iter().enumerate().map(subset).collect(),
            object,
        }
    }

    fn key(&self) -> MergeKey {
        (self.object.namespace.to_string(), self.host.clone(), self.export_to.clone(), self.selector.clone())
    }

    /// A newer rule that lists more namespaces is merged for the namespaces of this one, and stands alone for the others.
    fn merge_wider(&mut self, newer: &mut Self, notes: &mut Notes<'_>) {
        if !newer.export_to.is_superset(&self.export_to) {
            return;
        }
        self.merge(newer.clone(), notes);
        if let Visibility::Namespaces(others) = &mut newer.visible_to {
            others.retain(|namespace| !self.visible_to.includes(namespace));
        }
    }

    /// A newer rule adds subsets that the older ones do not have, and its policy if they have none.
    fn merge(&mut self, newer: Self, notes: &mut Notes<'_>) {
        let hint = format!("move all settings for the host into {}", self.object.reference);
        if let Some((owner, _)) = &self.policy
            && newer.policy.is_some()
        {
            let message = format!("{} is older and already has a traffic policy for the same host", owner.reference);
            notes.add(codes::OBJECT_WITHOUT_EFFECT, "spec.trafficPolicy", message, hint.clone());
        }
        self.policy = self.policy.take().or(newer.policy);
        for (owner, path, subset) in newer.subsets {
            match self.subsets.iter().find(|(_, _, known)| known.name == subset.name) {
                Some((older, ..)) => {
                    let message = format!("{} is older and already defines subset {:?}", older.reference, subset.name);
                    notes.add(codes::OBJECT_WITHOUT_EFFECT, format!("{path}.name"), message, hint.clone());
                }
                None => self.subsets.push((owner, path, subset)),
            }
        }
    }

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
