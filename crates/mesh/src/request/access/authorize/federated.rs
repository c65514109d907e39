//! Peers of federated trust domains get in only by an ALLOW rule that names their trust domain.
//!
//! Namespaces and accounts mean the same in all members, but a foreign CA may issue any of them. A rule such as
//! `namespaces: [shop]`, or the absence of any policy, must not begin to admit untrusted clients when their bundle is imported.

use std::borrow::Cow;
use std::sync::Arc;

use crate::model::{
    AuthorizationAction, AuthorizationRule, AuthorizationRules, ConditionValue, InboundPolicy, ObjectRef, SourceMatch,
    SpiffeId, StringMatch, View,
};

/// The policies as they apply to a peer: unchanged, unless it is of a federated trust domain.
pub fn policy_for_peer<'a>(view: &View, policy: &'a InboundPolicy, peer: Option<&SpiffeId>) -> Cow<'a, InboundPolicy> {
    let Some(peer) = peer.filter(|peer| view.is_federated(peer)) else { return Cow::Borrowed(policy) };
    let trust_domain = peer.trust_domain().as_str();
    let mut policy = policy.clone();
    for rules in &mut policy.authorization {
        if rules.rules.iter().any(names_every_member) {
            Arc::make_mut(rules).rules.iter_mut().for_each(forget_members);
        }
    }

    for allow in policy.authorization.iter_mut().filter(|rules| rules.action == AuthorizationAction::Allow) {
        Arc::make_mut(allow).rules.retain_mut(|rule| {
            rule.from.retain_mut(|source| narrow(source, trust_domain));
            !rule.from.is_empty()
        });
    }
    policy.authorization.push(Arc::new(allow_nothing(trust_domain)));
    Cow::Owned(policy)
}

fn names_every_member(rule: &AuthorizationRule) -> bool {
    let lists = rule.from.iter().flat_map(|source| [&source.principals, &source.trust_domains]);
    let mut conditions = rule.when.iter().flat_map(|it| it.values.any.iter().chain(&it.values.not));
    lists.flat_map(|list| list.any.iter().chain(&list.not)).any(StringMatch::is_for_members_only)
        || conditions.any(|value| matches!(value, ConditionValue::Text(text) if text.is_for_members_only()))
}

/// Replaces the values that stand for every member with a value that no identity has. Removing them could leave an empty
/// list, which matches every client.
fn forget_members(rule: &mut AuthorizationRule) {
    let lists = rule.from.iter_mut().flat_map(|source| [&mut source.principals, &mut source.trust_domains]);
    let conditions = rule.when.iter_mut().flat_map(|it| it.values.any.iter_mut().chain(&mut it.values.not));
    let texts = conditions.filter_map(|value| if let ConditionValue::Text(text) = value { Some(text) } else { None });

    for value in lists.flat_map(|list| list.any.iter_mut().chain(&mut list.not)).chain(texts) {
        if value.is_for_members_only() {
            *value = StringMatch::Exact(String::new());
        }
    }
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
