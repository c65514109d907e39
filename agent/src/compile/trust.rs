//! Revocations and federated bundles, as proxies get them.

use std::sync::Arc;

use discovery::Kind;
use discovery::server::Snapshot;
use discovery::types::REVOCATIONS_NAME;
use mesh::model::{
    AnyNot, AuthorizationAction, AuthorizationRule, AuthorizationRules, GroupKey, ObjectRef, Origin, Revocations,
    SYSTEM_NAMESPACE, Service, SourceMatch, SpiffeId, StringMatch,
};

use super::sources::Sources;

/// Replaces the resources of both kinds.
pub(super) fn put(snapshot: &mut Snapshot, sources: &Sources) {
    snapshot.resources.retain(|kind, _| !matches!(kind, Kind::Revocations | Kind::FederatedBundle));
    if sources.revocations != Revocations::default() {
        let message = api::discovery::Revocations::from(&sources.revocations);
        snapshot.insert(Kind::Revocations, REVOCATIONS_NAME.to_owned(), &message);
    }
    for (name, bundle) in sources.trust.federated.iter().filter(|(_, bundle)| !bundle.roots.is_empty()) {
        // A member may have joined a moment before its trust domain was reserved.
        if sources.accepted.members.values().all(|member| member.trust.trust_domain() != name) {
            snapshot.insert(Kind::FederatedBundle, name.to_string(), &api::discovery::FederatedBundle::from(bundle));
        }
    }
}

/// Takes revoked servers out of a service, so that clients go to the others without failing first.
pub(super) fn drop_revoked_servers(service: &mut Service, sources: &Sources) {
    let revoked = &sources.revocations.ids;
    if revoked.is_empty() {
        return;
    }
    service.endpoints.retain(|it| !it.identity.iter().chain(&it.unmeshed_identity).any(|id| revoked.contains(id)));
    for (cluster, import) in &mut service.imports {
        let Some(member) = sources.accepted.members.get(cluster) else { continue };
        let is_revoked = |group: &GroupKey| {
            let (trust_domain, namespace) = (member.trust.trust_domain().clone(), service.name.namespace().clone());
            SpiffeId::new(trust_domain, namespace, group.service_account.as_str()).is_ok_and(|id| revoked.contains(&id))
        };
        import.groups.retain(|group| !is_revoked(&group.key));
    }
}

/// The revoked identities as a DENY policy, so that authorization decisions report them too. It is part of every
/// workload, so it has only this cluster's own list: another member must not decide how large they all are.
pub(super) fn deny_policy(sources: &Sources) -> Option<Arc<AuthorizationRules>> {
    let principal = |id: &SpiffeId| format!("{}/ns/{}/sa/{}", id.trust_domain(), id.namespace(), id.account());
    let any: Vec<_> = sources.trust.revoked.ids().map(principal).map(StringMatch::Exact).collect();
    if any.is_empty() {
        return None;
    }
    let object = ObjectRef { kind: "Revocations".into(), namespace: SYSTEM_NAMESPACE.into(), name: "revoked".into() };
    let rule = AuthorizationRule {
        origin: Origin { object: Arc::new(object.clone()), path: "workloads".into(), name: None },
        from: vec![SourceMatch { principals: AnyNot { any, not: Vec::new() }, ..SourceMatch::default() }],
        to: Vec::new(),
        when: Vec::new(),
    };
    Some(Arc::new(AuthorizationRules {
        origin: object,
        action: AuthorizationAction::Deny,
        rules: vec![rule],
        dry_run: false,
    }))
}
