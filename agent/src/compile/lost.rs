//! While an object is lost, proxies keep what they have of all that may depend on it. A proxy that has nothing gets what
//! can be compiled, and denies everything if the object may have kept somebody out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::LostObject;
use config::resolve::lost::{Losses, Names};
use discovery::Kind;
use mesh::model::{AuthorizationAction, AuthorizationRule, AuthorizationRules, ObjectRef, Origin};

/// The resources that proxies keep. Trust and gateways are never among them: a cluster can be cut off meanwhile.
pub(super) fn held(losses: &Losses<'_>) -> BTreeMap<Kind, BTreeSet<String>> {
    let mut held: BTreeMap<Kind, BTreeSet<String>> = BTreeMap::new();
    for (_, reach) in &losses.all {
        let parts: [(&[Kind], &Names); 4] = [
            (&[Kind::Workload, Kind::UnmeshedWorkload], &reach.workloads),
            (&[Kind::Service, Kind::Address], &reach.services),
            (&[Kind::Entry, Kind::HostEntry], &reach.entries),
            (&[Kind::Secret], &reach.secrets),
        ];
        for (kinds, Names(names)) in parts.into_iter().filter(|(_, names)| !names.0.is_empty()) {
            kinds.iter().for_each(|kind| held.entry(*kind).or_default().extend(names.iter().cloned()));
        }
    }
    held
}

/// The policy that denies everything, if a lost object may have guarded a workload (`<namespace>/<name>`).
pub(super) fn guard(key: &str, losses: &Losses<'_>) -> Option<Arc<AuthorizationRules>> {
    let (lost, _) = losses.all.iter().find(|(_, reach)| reach.guarded.contains(key))?;
    Some(Arc::new(deny_all(lost, key.split('/').next().unwrap_or_default())))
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
