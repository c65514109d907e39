//! ClusterTrafficPolicy: which policies cover a service (its own, its namespace's, the mesh's), and their findings.

mod inheritance;
mod policy;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use federation_crds::cluster_traffic_policy::{ClusterTrafficPolicy, ClusterTrafficPolicySpec};
use federation_crds::{Kind, Manifest};
use incremental::Table;
use mesh::model::{ClusterMode, ClusterName, ClusterTraffic, ObjectRef, ServiceName};

use self::policy::Policy;
use super::host_names;
use crate::finding::{Finding, codes};
use crate::mesh_config::MeshConfig;
use crate::object;
use crate::resolve::Resolved;

/// The services that a policy covers.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Scope {
    Service(String, String),
    Namespace(String),
    Mesh,
}

impl Scope {
    /// This scope, and then those that contain it.
    fn and_wider(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |scope| match scope {
            Self::Service(namespace, _) => Some(Self::Namespace(namespace.clone())),
            Self::Namespace(_) => Some(Self::Mesh),
            Self::Mesh => None,
        })
    }
}

const POLICIES: Table<Scope, Arc<ClusterTraffic>> = Table::declare();

/// Enters the rules of each scope that has a policy, and those that MeshConfig gives all other services.
pub(crate) fn index(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) {
    let mut policies = read(resolved, findings);
    policies.entry(Scope::Mesh).or_default();

    // A policy has one scope for each of its services, but each finding only once.
    let mut notes = BTreeSet::new();
    for scope in policies.keys() {
        let covering = scope.clone().and_wider().filter_map(|scope| policies.get(&scope)).flatten();
        let covering: Vec<&Policy> = covering.map(Rc::as_ref).collect();
        let rules = inheritance::merge(&covering, &resolved.mesh_config);

        notes.extend(covering.first().map(|own| note_inherited(own, &rules)).unwrap_or_default());
        notes.extend(note_added_imports(&covering, policies[scope].len()));
        if rules != ClusterTraffic::default() {
            POLICIES.write(&resolved.graph, scope, Arc::new(rules));
        }
    }
    findings.extend(notes);
}

pub(super) fn of_service(resolved: &Resolved<'_>, name: &ServiceName) -> Option<Arc<ClusterTraffic>> {
    let mut scopes = Scope::Service(name.namespace().to_string(), name.name().to_owned()).and_wider();
    scopes.find_map(|scope| POLICIES.get(&resolved.graph, &scope)).map(Arc::unwrap_or_clone)
}

/// Reports the fields that a policy inherits, and its own fields that an inherited `local-only` leaves without effect.
fn note_inherited(own: &Policy, rules: &ClusterTraffic) -> Vec<Finding> {
    let Some(inheritance) = rules.inheritance() else { return Vec::new() };
    let hint = "to use another value, set the field in this policy, such as mode: local-first or tiers: []";
    let message = format!("inherits {inheritance}");
    let mut notes = vec![object::finding(&own.origin, "spec", codes::FIELDS_INHERITED, message).hint(hint)];

    if let Some(wider) = rules.inherited.get(ClusterTraffic::MODE).filter(|_| rules.mode == ClusterMode::LocalOnly) {
        let message = format!("has no effect: the policy inherits mode local-only from {wider}");
        let hint = "to use other clusters, set mode: local-first in this policy";
        let note = |path| object::finding(&own.origin, path, codes::WITHOUT_EFFECT, &message).hint(hint);
        notes.extend(own.fields_for_other_clusters().map(note));
    }
    notes
}

/// Reports clusters that a scope imports from although a wider scope excludes them. The first `own` policies are the
/// scope's own.
fn note_added_imports(covering: &[&Policy], own: usize) -> Option<Finding> {
    let (own, wider) = covering.split_at(own);
    let [own, wider] = [own, wider].map(|all| all.iter().find_map(|it| Some((&it.origin, it.import_from.as_ref()?))));
    let ((origin, imported), (wider, allowed)) = own.zip(wider)?;

    let added =
        Some(Vec::from_iter(imported.difference(allowed).map(ClusterName::as_str))).filter(|it| !it.is_empty())?;
    let message = format!("imports from {}, which {wider} excludes", added.join(", "));
    let finding = object::finding(origin, "spec.importFrom", codes::IMPORTS_WIDENED, message);
    Some(finding.hint("remove these clusters, or omit importFrom to inherit the list"))
}

/// Reads the policies of each scope, oldest first.
fn read(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) -> BTreeMap<Scope, Vec<Rc<Policy>>> {
    let objects = resolved.objects(&[Kind::ClusterTrafficPolicy]).into_iter().filter_map(|manifest| match manifest {
        Manifest::ClusterTrafficPolicy(policy) => Some(policy.as_ref()),
        _ => None,
    });
    let mut objects: Vec<&ClusterTrafficPolicy> = objects.collect();
    objects.sort_by_key(|policy| object::age(&policy.metadata));
    host_names::report(resolved, &objects, findings);
    objects.retain(|policy| !host_names::is_only_content(&policy.spec));

    let mut policies: BTreeMap<Scope, Vec<Rc<Policy>>> = BTreeMap::new();
    for written in objects {
        let origin = object::reference(Kind::ClusterTrafficPolicy, &written.metadata);
        let policy = match Policy::read(&origin, &written.spec) {
            Ok(policy) => Rc::new(policy),
            Err(why) => {
                findings.push(object::finding(&origin, "spec", codes::NOT_COMPILED, why));
                continue;
            }
        };

        for (path, scope) in scopes(&origin, &written.spec, &resolved.mesh_config) {
            note_missing(resolved, &origin, &path, &scope, findings);
            let of_scope = policies.entry(scope).or_default();
            if let Some(older) = of_scope.first() {
                let message = format!("{} is older and applies to the same services", older.origin);
                let hint = "merge the policies: this one sets only the fields that the older one omits";
                findings.push(object::finding(&origin, path, codes::OBJECT_WITHOUT_EFFECT, message).hint(hint));
            }
            of_scope.push(Rc::clone(&policy));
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
