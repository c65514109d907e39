//! Combines the signed facts that are stored with those that an agent has only in its memory. Pure.

use std::sync::Arc;

use crate::imports::{AcceptedFact, AcceptedFacts, AcceptedMember};

/// The newest versions of the stored facts, because any of them can take access away. A new cluster waits until its root is
/// pinned, and a new export until its address is stored.
pub(super) fn without_additions(stored: &AcceptedFacts, newest: &AcceptedFacts) -> AcceptedFacts {
    let mut facts = newest.clone();
    facts.members.retain(|name, member| {
        let Some(known) = stored.members.get(name) else { return false };
        if !Arc::ptr_eq(known, member) {
            narrow(Arc::make_mut(member), known);
        }
        true
    });
    facts
}

fn narrow(member: &mut AcceptedMember, stored: &AcceptedMember) {
    member.bundle.present &= stored.bundle.present;
    member.exports.retain(|name, export| {
        let known = stored.exports.get(name);
        export.present &= known.is_some_and(|it| it.present);
        known.is_some()
    });
}

/// The facts that are stored now, with those changes since `before` that they lack.
pub(super) fn rebase(own: &AcceptedFacts, before: &AcceptedFacts, now: &AcceptedFacts) -> AcceptedFacts {
    let mut facts = now.clone();
    for (name, own) in &own.members {
        let before = before.members.get(name);
        let member = facts.members.entry(name.clone()).or_insert_with(|| Arc::clone(own));
        if Some(&*member) == before {
            *member = Arc::clone(own);
        } else if Some(own) != before
            && own != member
            && own.trust.roots().iter().any(|it| member.trust.roots().contains(it))
        {
            // Without a common root, the cluster has a new CA, whose serials start again.
            rebase_member(own, before.map(AsRef::as_ref), Arc::make_mut(member));
        }
    }
    for (name, roots) in &own.retired {
        facts.retired.entry(name.clone()).or_default().extend(roots.iter().cloned());
    }
    facts
}

fn rebase_member(own: &AcceptedMember, before: Option<&AcceptedMember>, now: &mut AcceptedMember) {
    if is_ahead(&own.bundle, before.map(|it| &it.bundle), Some(&now.bundle), |it| it.serial) {
        now.bundle = own.bundle.clone();
        now.trust = own.trust.clone();
    }
    let set_at = |member: &AcceptedMember| member.scope.as_ref().map(|it| it.set_at_ms);
    if set_at(own) > set_at(now) {
        now.scope.clone_from(&own.scope);
    }
    let gateways = before.and_then(|it| it.gateways.as_ref());
    if own.gateways.as_ref().is_some_and(|own| is_ahead(own, gateways, now.gateways.as_ref(), |it| it.serial)) {
        now.gateways.clone_from(&own.gateways);
    }
    for (name, export) in &own.exports {
        if is_ahead(export, before.and_then(|it| it.exports.get(name)), now.exports.get(name), |it| it.serial) {
            now.exports.insert(name.clone(), export.clone());
        }
    }
}

/// A withdrawal has the serial of the fact that it follows.
fn is_ahead<T>(
    own: &AcceptedFact<T>,
    before: Option<&AcceptedFact<T>>,
    now: Option<&AcceptedFact<T>>,
    serial: fn(&T) -> u64,
) -> bool {
    let version = |fact: &AcceptedFact<T>| (serial(&fact.value), !fact.present);
    let [own, before, now] = [Some(own), before, now].map(|fact| fact.map(version));
    own != before && (now == before || own > now)
}
