//! While an object is lost, proxies keep what they have of all that may depend on it. A proxy that has nothing gets what
//! can be compiled, and denies everything if the object may have kept somebody out.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::{Inventory, LostObject, Scope};
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::model::{AuthorizationAction, AuthorizationRule, AuthorizationRules, ObjectRef, Origin, WorkloadConfig};

const WORKLOADS: [Kind; 2] = [Kind::Workload, Kind::UnmeshedWorkload];
/// Trust and gateways are never held: a cluster can be cut off meanwhile.
const ROUTING: [Kind; 5] = [Kind::Service, Kind::Address, Kind::Entry, Kind::HostEntry, Kind::Secret];

/// Marks the resources that proxies keep.
pub(super) fn hold(snapshot: &mut Snapshot, inventory: &Inventory) {
    let mut hold = |kinds: &[Kind], scope: Scope<'_>| {
        let prefix = match scope {
            Scope::Cluster => String::new(),
            Scope::Namespace(namespace) => format!("{namespace}/"),
        };
        for kind in kinds {
            snapshot.held.entry(*kind).or_default().insert(prefix.clone());
        }
    };
    for (_, scope) in inventory.scopes_of_lost(LostObject::guarded) {
        hold(&WORKLOADS, scope);
    }
    for (_, scope) in inventory.scopes_of_lost(LostObject::routed) {
        hold(&WORKLOADS, scope);
        hold(&ROUTING, scope);
    }
}

/// Makes those of the workloads (`<namespace>/<name>`) deny everything that a lost object may have guarded.
pub(super) fn close<'a>(
    configs: &mut BTreeMap<String, WorkloadConfig>,
    keys: impl Iterator<Item = &'a String>,
    inventory: &Inventory,
) {
    let guards = inventory.scopes_of_lost(LostObject::guarded);
    for key in keys {
        let namespace = key.split('/').next().unwrap_or_default();
        if let Some((lost, _)) = guards.iter().find(|(_, scope)| scope.contains(namespace)) {
            configs.entry(key.clone()).or_default().inbound.authorization.push(Arc::new(deny_all(lost, namespace)));
        }
    }
}

/// It bears the name of the object, which access logs and `hubctl explain` then show.
fn deny_all(lost: &LostObject, namespace: &str) -> AuthorizationRules {
    let unknown = || ObjectRef { kind: "Manifest".into(), namespace: namespace.into(), name: "unknown".into() };
    let object = lost.object.clone().unwrap_or_else(unknown);
    let name = Some("the agent cannot read it any more".to_owned());
    let origin = Origin { object: Arc::new(object.clone()), path: "spec".into(), name };
    let rule = AuthorizationRule { origin, from: Vec::new(), to: Vec::new(), when: Vec::new() };
    AuthorizationRules { origin: object, action: AuthorizationAction::Deny, rules: vec![rule], dry_run: false }
}
