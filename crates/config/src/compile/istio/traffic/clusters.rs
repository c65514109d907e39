//! ClusterTrafficPolicy: the most specific one (service, namespace, mesh) applies as a whole, but inherits `importFrom` and
//! `unmeshedClientsFrom`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::cluster_traffic_policy::{ClusterTrafficPolicy, ClusterTrafficPolicySpec, Tier};
use federation_crds::{Kind, Manifest, OptionalField as _};
use incremental::Table;
use mesh::model::{
    ClusterMode, ClusterName, ClusterTier, ClusterTraffic, ClusterWeight, ObjectRef, ScopeList, ServiceName,
};

use super::host_names;
use crate::finding::{Finding, codes};
use crate::mesh_config::MeshConfig;
use crate::object;
use crate::resolve::Resolved;

/// The scope of a policy. More specific scopes sort first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Scope {
    Service(String, String),
    Namespace(String),
    Mesh,
}

const POLICIES: Table<Scope, Arc<ClusterTraffic>> = Table::declare();

/// Enters the policy of each scope that has one.
pub(crate) fn index(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) {
    let mesh_config = &*resolved.mesh_config;
    let mut policies = read(resolved, mesh_config, findings);
    let MeshConfig { unmeshed_clients, exported_only, .. } = *mesh_config;
    if unmeshed_clients || exported_only {
        let of_mesh = ClusterTraffic { unmeshed_clients, exported_only, ..ClusterTraffic::default() };
        policies.entry(Scope::Mesh).or_insert_with(|| Arc::new(of_mesh));
    }
    inherit_imports(&mut policies, findings);
    inherit_unmeshed_clients(&mut policies);
    for (scope, rules) in policies {
        POLICIES.write(&resolved.graph, &scope, rules);
    }
}

pub(super) fn of_service(resolved: &Resolved<'_>, name: &ServiceName) -> Option<Arc<ClusterTraffic>> {
    let namespace = name.namespace().to_string();
    let nearest = [Scope::Service(namespace.clone(), name.name().to_owned()), Scope::Namespace(namespace), Scope::Mesh];
    nearest.iter().find_map(|scope| POLICIES.get(&resolved.graph, scope)).map(Arc::unwrap_or_clone)
}

/// A policy about something else must not bring back a cluster that a wider policy has excluded.
fn inherit_imports(policies: &mut BTreeMap<Scope, Arc<ClusterTraffic>>, findings: &mut Vec<Finding>) {
    let mut restricting: BTreeMap<Scope, Arc<ClusterTraffic>> = BTreeMap::new();
    let mut reported = BTreeSet::new();
    for (scope, rules) in policies.iter_mut().rev() {
        let of_namespace = match scope {
            Scope::Service(namespace, _) => restricting.get(&Scope::Namespace(namespace.clone())).cloned(),
            Scope::Namespace(_) | Scope::Mesh => None,
        };
        let wider = of_namespace.or_else(|| restricting.get(&Scope::Mesh).cloned());
        if rules.import_from.is_some() {
            reported.extend(wider.and_then(|wider| note_added_imports(rules, &wider)));
            restricting.insert(scope.clone(), Arc::clone(rules));
        } else if let Some(wider) = wider {
            Arc::make_mut(rules).import_from.clone_from(&wider.import_from);
        }
    }
    findings.extend(reported);
}

/// Copies `unmeshedClientsFrom` from the next wider policy that has it to each policy that allows unmeshed clients but
/// has no list. A policy about something else must not open a service to the unmeshed clients that a wider policy has
/// excluded.
fn inherit_unmeshed_clients(policies: &mut BTreeMap<Scope, Arc<ClusterTraffic>>) {
    let mut lists: BTreeMap<Scope, ScopeList> = BTreeMap::new();
    for (scope, rules) in policies.iter_mut().rev() {
        if let Some(own) = &rules.unmeshed_clients_from {
            lists.insert(scope.clone(), own.clone());
            continue;
        }

        let of_namespace = match scope {
            Scope::Service(namespace, _) => lists.get(&Scope::Namespace(namespace.clone())),
            Scope::Namespace(_) | Scope::Mesh => None,
        };
        if let Some(wider) = of_namespace.or(lists.get(&Scope::Mesh)).filter(|_| rules.unmeshed_clients) {
            Arc::make_mut(rules).unmeshed_clients_from = Some(wider.clone());
        }
    }
}

fn note_added_imports(rules: &ClusterTraffic, wider: &ClusterTraffic) -> Option<Finding> {
    let added = rules.import_from.iter().flatten().filter(|cluster| !wider.imports_from(cluster));
    let added = Some(Vec::from_iter(added.map(ClusterName::as_str))).filter(|it| !it.is_empty())?;
    let message = format!("imports from {}, which {} excludes", added.join(", "), wider.origin.as_ref()?);
    let finding = object::finding(rules.origin.as_ref()?, "spec.importFrom", codes::IMPORTS_WIDENED, message);
    Some(finding.hint("remove these clusters, or omit importFrom to inherit the list"))
}

/// Reads all policies; the oldest one of a scope counts.
fn read(
    resolved: &Resolved<'_>,
    mesh_config: &MeshConfig,
    findings: &mut Vec<Finding>,
) -> BTreeMap<Scope, Arc<ClusterTraffic>> {
    let objects = resolved.objects(&[Kind::ClusterTrafficPolicy]).into_iter().filter_map(|manifest| match manifest {
        Manifest::ClusterTrafficPolicy(policy) => Some(policy.as_ref()),
        _ => None,
    });
    let mut objects: Vec<&ClusterTrafficPolicy> = objects.collect();
    objects.sort_by_key(|policy| object::age(&policy.metadata));
    host_names::report(resolved, &objects, findings);
    objects.retain(|policy| !host_names::is_only_content(&policy.spec));

    let mut policies: BTreeMap<Scope, Arc<ClusterTraffic>> = BTreeMap::new();
    for policy in objects {
        let origin = object::reference(Kind::ClusterTrafficPolicy, &policy.metadata);
        let rules = match rules(&origin, &policy.spec, mesh_config) {
            Ok(rules) => Arc::new(rules),
            Err(why) => {
                findings.push(object::finding(&origin, "spec", codes::NOT_COMPILED, why));
                continue;
            }
        };
        for (path, scope) in scopes(&origin, &policy.spec, mesh_config) {
            note_missing(resolved, &origin, &path, &scope, findings);
            if let Some(older) = policies.get(&scope).and_then(|rules| rules.origin.as_ref()) {
                let message = format!("{older} is older and applies to the same services");
                let hint = "merge the policies: only the oldest policy for a service applies";
                findings.push(object::finding(&origin, path, codes::OBJECT_WITHOUT_EFFECT, message).hint(hint));
                // The older policy may be about something else, so the restrictions still count.
                if let Some(older) = policies.get_mut(&scope).filter(|it| it.import_from.is_none()) {
                    Arc::make_mut(older).import_from.clone_from(&rules.import_from);
                }
                if let Some(older) = policies.get_mut(&scope).filter(|it| it.unmeshed_clients_from.is_none()) {
                    Arc::make_mut(older).unmeshed_clients_from.clone_from(&rules.unmeshed_clients_from);
                }
                continue;
            }
            policies.insert(scope, Arc::clone(&rules));
        }
    }
    policies
}

fn scopes(origin: &ObjectRef, spec: &ClusterTrafficPolicySpec, mesh_config: &MeshConfig) -> Vec<(String, Scope)> {
    let namespace = &origin.namespace;
    if spec.services.is_empty() {
        let is_root = *namespace == mesh_config.root_namespace;
        return vec![("spec".to_owned(), if is_root { Scope::Mesh } else { Scope::Namespace(namespace.clone()) })];
    }
    let scope = |(index, service): (usize, &String)| {
        (format!("spec.services[{index}]"), Scope::Service(namespace.clone(), service.clone()))
    };
    spec.services.iter().enumerate().map(scope).collect()
}

fn note_missing(resolved: &Resolved<'_>, origin: &ObjectRef, path: &str, scope: &Scope, findings: &mut Vec<Finding>) {
    let Scope::Service(namespace, service) = scope else { return };
    if !format!("{namespace}/{service}").parse().is_ok_and(|name| resolved.has_service(&name)) {
        let message = format!(
            "{namespace}/{service} is not a service in this cluster, and no cluster exports it to this cluster"
        );
        let hint = "create or export the service; until then, the policy has no effect on it";
        findings.push(object::finding(origin, path, codes::REFERENCED_RESOURCE_NOT_FOUND, message).hint(hint));
    }
}

fn rules(
    origin: &ObjectRef,
    spec: &ClusterTrafficPolicySpec,
    mesh_config: &MeshConfig,
) -> Result<ClusterTraffic, String> {
    let default = ClusterTraffic::default();
    let count =
        |value: Option<i64>, default: u32| value.map_or(Ok(default), u32::try_from).map_err(|error| error.to_string());
    let overflow_percent = count(spec.overflow.as_ref().and_then(|it| it.healthy_percent), default.overflow_percent)?;
    let hysteresis = spec.hysteresis.as_ref();
    let return_percent = count(hysteresis.and_then(|it| it.healthy_percent), default.return_percent)?;
    let return_after = hysteresis.and_then(|it| it.return_after.value());
    let cap = spec.cap.as_ref();
    let max_requests = cap.and_then(|it| it.max_requests).map(u32::try_from).transpose();
    let import_from = spec.import_from.as_ref().map(|names| names.iter().map(|name| cluster(name)).collect());
    let clients_from = spec.unmeshed_clients_from.as_ref().map(|list| ScopeList::new(list.iter().map(String::as_str)));
    let allows_clients = mesh_config.unmeshed_clients || clients_from.is_some();

    Ok(ClusterTraffic {
        origin: Some(origin.clone().into()),
        mode: spec.mode.value().unwrap_or(ClusterMode::LocalFirst),
        tiers: spec.tiers.iter().map(tier).collect::<Result<_, _>>()?,
        import_from: import_from.transpose()?,
        overflow_percent,
        on_load: spec.overflow.as_ref().and_then(|it| it.on_load).unwrap_or_default(),
        return_percent: return_percent.max(overflow_percent),
        return_after: return_after.unwrap_or(default.return_after),
        max_share_percent: count(cap.and_then(|it| it.max_share_percent), default.max_share_percent)?,
        max_requests: max_requests.map_err(|error| error.to_string())?,
        unmeshed_clients: spec.unmeshed_clients.as_deref().map_or(allows_clients, |word| word == "allow"),
        unmeshed_clients_from: clients_from.transpose()?,
        exported_only: mesh_config.exported_only,
    })
}

fn tier(raw: &Tier) -> Result<ClusterTier, String> {
    let weighted = raw.clusters.iter().map(|raw| {
        let weight = raw.weight.map(u32::try_from).transpose().map_err(|error| error.to_string())?;
        Ok(ClusterWeight { cluster: cluster(&raw.name)?, weight })
    });
    Ok(ClusterTier { clusters: weighted.collect::<Result<_, String>>()? })
}

fn cluster(name: &str) -> Result<ClusterName, String> {
    name.parse().map_err(|error: mesh::model::NameError| error.to_string())
}
