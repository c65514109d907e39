//! Peers of federated trust domains get in only by an ALLOW rule that names their trust domain.
//!
//! Namespaces and accounts mean the same in all members, but a foreign CA may issue any of them. A rule such as
//! `namespaces: [shop]`, or the absence of any policy, must not begin to admit untrusted clients when their bundle is imported.

use std::borrow::Cow;
use std::sync::Arc;

use crate::model::{
    AuthorizationAction, AuthorizationRules, InboundPolicy, ObjectRef, SourceMatch, SpiffeId, StringMatch, View,
};

/// The policies as they apply to a peer: unchanged, unless it is of a federated trust domain.
pub fn policy_for_peer<'a>(view: &View, policy: &'a InboundPolicy, peer: Option<&SpiffeId>) -> Cow<'a, InboundPolicy> {
    let Some(peer) = peer.filter(|peer| view.is_federated(peer)) else { return Cow::Borrowed(policy) };
    let trust_domain = peer.trust_domain().as_str();
    let mut policy = policy.clone();
    for allow in policy.authorization.iter_mut().filter(|rules| rules.action == AuthorizationAction::Allow) {
        Arc::make_mut(allow).rules.retain_mut(|rule| {
            rule.from.retain_mut(|source| narrow(source, trust_domain));
            !rule.from.is_empty()
        });
    }
    policy.authorization.push(Arc::new(allow_nothing(trust_domain)));
    Cow::Owned(policy)
}

/// Keeps of a source what names the trust domain; false if nothing does.
fn narrow(source: &mut SourceMatch, trust_domain: &str) -> bool {
    if source.trust_domains.any.iter().any(|named| matches!(named, StringMatch::Exact(name) if name == trust_domain)) {
        return true;
    }
    source.principals.any.retain(|principal| match principal {
        StringMatch::Exact(text) | StringMatch::Prefix(text) => {
            text.split_once('/').is_some_and(|(named, _)| named == trust_domain)
        }
        _ => false,
    });
    !source.principals.any.is_empty()
}

/// With one ALLOW policy nothing is allowed by default.
fn allow_nothing(trust_domain: &str) -> AuthorizationRules {
    let origin = ObjectRef { kind: "TrustDomain".into(), namespace: "federated".into(), name: trust_domain.into() };
    AuthorizationRules { origin, action: AuthorizationAction::Allow, rules: Vec::new(), dry_run: false }
}
