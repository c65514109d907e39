//! The rules that apply to a service or ServiceEntry, in order of precedence.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{
    ClientTls, DestinationRules, HostPattern, Labels, ObjectRef, PortPolicies, Service, ServiceName, TrafficPolicy,
    Visibility,
};

use crate::compile::failing::failing_destination;
use crate::compile::istio::traffic::objects::{Object, union};
use crate::compile::istio::traffic::traffic_policy::{self, of_mesh};
use crate::compile::istio::traffic::wildcard_budget::WildcardBudget;
use crate::mesh_config::MeshConfig;
use crate::resolve::Resolved;

/// `of_hosts` are the rules for the service's `cluster.local` name, and those for its clusterset name.
pub(super) fn of_service(
    resolved: &Resolved<'_>,
    name: &ServiceName,
    of_hosts: &[Vec<Arc<BoundRule>>; 2],
) -> Vec<Arc<DestinationRules>> {
    let mesh_config = &resolved.mesh_config;
    let found = of_hosts.iter().enumerate().flat_map(|(rank, all)| all.iter().map(move |it| (rank, &**it))).collect();
    let nearest_first = resolved.nearest_first(name);
    let mut rules =
        in_precedence(mesh_config, name, found, ServiceRequirements { subject_alt_names: &[], nearest_first });
    match nearest_first {
        true => rules.push(Arc::new(of_distribution(mesh_config, name))),
        false => rules.extend(of_mesh(mesh_config).map(|policy| Arc::new(mesh_wide(mesh_config, policy)))),
    }
    rules
}

pub(super) fn of_entry(
    mesh_config: &MeshConfig,
    entry: &Service,
    of_host: &[Arc<BoundRule>],
    budget: &mut WildcardBudget,
) -> Vec<Arc<DestinationRules>> {
    let name = &entry.name;
    let mut found = Vec::from_iter(of_host.iter().map(|it| (0, &**it)));
    let mut is_copied = |bound: &BoundRule| budget.take(&bound.rules, &bound.rules.origin, name.namespace());
    let mut replacements = BTreeMap::new();
    for (_, lost) in found.extract_if(.., |(_, it)| it.host.as_str() != name.name() && !is_copied(it)) {
        // One for each namespace, or the replacements would be unbounded too.
        let rules = &mut replacements.entry(&lost.object.namespace).or_insert_with(|| failing(lost)).rules;
        rules.visible_to = union(rules.visible_to.clone(), &lost.clients());
    }
    found.extend(replacements.values().map(|it| (0, it)));
    let names = entry.config.entry.as_ref().map(|it| it.subject_alt_names.clone()).unwrap_or_default();
    let requirements = ServiceRequirements { subject_alt_names: &names, nearest_first: false };
    let mut rules = in_precedence(mesh_config, name, found, requirements);
    rules.extend(traffic_policy::of_entries(mesh_config).map(|policy| Arc::new(mesh_wide(mesh_config, policy))));
    rules
}

/// In place of a wildcard, which may ask for TLS.
fn failing(lost: &BoundRule) -> BoundRule {
    let rules = DestinationRules { visible_to: lost.clients(), ..failing_destination(&lost.rules) };
    BoundRule { object: lost.object.clone(), host: lost.host.clone(), rules, nearest_first: None }
}

/// MeshConfig's settings for destinations without a rule.
fn mesh_wide(mesh_config: &MeshConfig, policy: TrafficPolicy) -> DestinationRules {
    let namespace = mesh_config.root_namespace.clone();
    for_all(ObjectRef { kind: Kind::ConfigMap.to_string(), namespace, name: "istio".to_owned() }, policy)
}

/// The effect of a Service's `trafficDistribution` if it has no rule.
fn of_distribution(mesh_config: &MeshConfig, service: &ServiceName) -> DestinationRules {
    let namespace = service.namespace().to_string();
    let name = service.name().to_owned();
    let origin = ObjectRef { kind: Kind::Service.to_string(), namespace, name };
    for_all(origin, traffic_policy::of_service(mesh_config))
}

fn for_all(origin: ObjectRef, policy: TrafficPolicy) -> DestinationRules {
    DestinationRules {
        origin,
        visible_to: Visibility::Everywhere,
        of_service: true,
        workload_selector: Labels::new(),
        policy: PortPolicies { any: Arc::new(policy), ports: BTreeMap::new() },
        subsets: BTreeMap::new(),
    }
}

/// What a service or a ServiceEntry requires of the rules.
struct ServiceRequirements<'a> {
    /// Names that a ServiceEntry expects in certificates.
    subject_alt_names: &'a [String],
    /// The nearest locality first, unless rules configure localities.
    nearest_first: bool,
}

/// Rules of the service's namespace, then of the root namespace, then of others (for clients in those namespaces only).
/// Within a namespace the more specific host wins, then the oldest rule with a workload selector, then the newest without
/// one. A rule for the `cluster.local` name of a service comes before one for its clusterset name.
fn in_precedence(
    mesh_config: &MeshConfig,
    service: &ServiceName,
    mut found: Vec<(usize, &BoundRule)>,
    requirements: ServiceRequirements<'_>,
) -> Vec<Arc<DestinationRules>> {
    let own = |bound: &BoundRule| bound.object.namespace == *service.namespace();
    let root = |bound: &BoundRule| bound.object.namespace.as_str() == mesh_config.root_namespace;
    found.sort_by_key(|&(rank, bound)| {
        let namespace = (!own(bound), !root(bound), &bound.object.namespace);
        let is_mesh_default = root(bound) && !bound.rules.is_private();
        let host = (rank, std::cmp::Reverse(bound.host.specificity()));
        let unselective = bound.rules.workload_selector.is_empty().then(|| std::cmp::Reverse(bound.object.age()));
        (namespace, is_mesh_default, host, unselective, bound.object.age())
    });
    let mut seen = BTreeSet::new();
    found.retain(|(_, bound)| seen.insert((bound.object.age(), bound.host.clone())));
    let rules = found.into_iter().map(|(_, bound)| {
        let nearest = bound.nearest_first.as_ref().filter(|_| requirements.nearest_first);
        let mut rules = nearest.unwrap_or(&bound.rules).clone();
        rules.of_service = own(bound) || root(bound);
        with_names(&mut rules, requirements.subject_alt_names);
        Arc::new(rules)
    });
    rules.collect()
}

/// Adds the `subjectAltNames` of a ServiceEntry where the rule has none.
fn with_names(rules: &mut DestinationRules, names: &[String]) {
    if names.is_empty() {
        return;
    }
    let policies =
        std::iter::once(&mut rules.policy).chain(rules.subsets.values_mut().map(|subset| &mut subset.policy));
    for policies in policies {
        for policy in std::iter::once(&mut policies.any).chain(policies.ports.values_mut()) {
            if let ClientTls::Originate(tls) = &mut Arc::make_mut(policy).tls
                && tls.subject_alt_names.is_empty()
            {
                tls.subject_alt_names = names.to_vec();
            }
        }
    }
}

/// Rules of one host in one namespace, with the clients that they apply to.
#[derive(PartialEq)]
pub(super) struct BoundRule {
    pub(super) object: Object,
    pub(super) host: HostPattern,
    pub(super) rules: DestinationRules,
    /// The rules for Services with `trafficDistribution`: they prefer the nearest endpoints unless localities are
    /// configured.
    pub(super) nearest_first: Option<DestinationRules>,
}

impl BoundRule {
    /// A selector reaches only the rule's own namespace.
    fn clients(&self) -> Visibility {
        match self.rules.workload_selector.is_empty() {
            true => self.rules.visible_to.clone(),
            false => Visibility::Namespaces([self.object.namespace.clone()].into()),
        }
    }
}
