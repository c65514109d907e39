//! Combines the signed facts that are stored with those that an agent has only in its memory. Pure.

use std::sync::Arc;

use mesh::model::changed_shared_keys;

use super::updates::has_only_new_counts;
use crate::imports::{AcceptedFact, AcceptedFacts, AcceptedMember};

/// The stored facts, with the newest versions of the exports that differ only in their counts of pods. Those grant and
/// remove no access, so they apply before they are stored.
pub(super) fn with_new_counts(stored: &AcceptedFacts, newest: &AcceptedFacts) -> AcceptedFacts {
    let mut facts = stored.clone();
    for (cluster, member) in &mut facts.members {
        let Some((stored, newest)) = stored.members.get(cluster).zip(newest.members.get(cluster)) else { continue };
        for name in changed_shared_keys(&stored.exports, &newest.exports) {
            if let Some((old, new)) = stored.exports.get(name).zip(newest.exports.get(name))
                && has_only_new_counts(old, new)
            {
                Arc::make_mut(member).exports.insert(name.clone(), Arc::clone(new));
            }
        }

        // Later comparisons then need only the pointers.
        if member == newest {
            *member = Arc::clone(newest);
        }
    }
    facts
}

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

    let newest = member.exports.clone();
    for name in changed_shared_keys(&stored.exports, &newest) {
        match (stored.exports.get(name), newest.get(name)) {
            (None, _) => drop(member.exports.remove(name)),
            (Some(known), Some(export)) if export.present && !known.present => {
                member.exports.insert(name.clone(), Arc::new(AcceptedFact { present: false, ..(**export).clone() }));
            }
            _ => {}
        }
    }
}

/// The facts that are stored now, with those changes since `before` that they lack.
pub(super) fn rebase(own: &AcceptedFacts, before: &AcceptedFacts, now: &AcceptedFacts) -> AcceptedFacts {
    let mut facts = now.clone();
    for (name, own) in &own.members {
        let before = before.members.get(name);
        let member = facts.members.entry(name.clone()).or_insert_with(|| Arc::clone(own));
        if own == member {
            continue;
        }
        if Some(&*member) == before {
            *member = Arc::clone(own);
        } else if Some(own) != before && own.trust.roots().iter().any(|it| member.trust.roots().contains(it)) {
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
        let [earlier, stored] = [before, Some(&*now)].map(|member| member?.exports.get(name).map(Arc::as_ref));
        if is_ahead(export, earlier, stored, |it| it.serial) {
            now.exports.insert(name.clone(), Arc::clone(export));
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
