//! Which facts are in effect while the newest ones are not stored yet. Pure.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::RemoteFacts;
use super::unstored::{rebase, without_additions};
use crate::imports::AcceptedFacts;

/// How long changes wait to be stored, so that all agents of a cluster normally serve the same.
const GRACE: Duration = Duration::from_secs(1);
/// Longer than it takes to elect another leader.
const OVERDUE_AFTER: Duration = Duration::from_secs(20);

pub(super) struct Versions {
    stored: Arc<RemoteFacts>,
    newest: Arc<RemoteFacts>,
    /// Since when their signed facts differ.
    behind_since: Option<Instant>,
    stored_at: Instant,
    /// The last revision of the hub that was in effect as a whole.
    revision: u64,
}

impl Versions {
    pub(super) fn new(stored: Arc<RemoteFacts>, now: Instant) -> Self {
        Self { newest: Arc::clone(&stored), stored, behind_since: None, stored_at: now, revision: 0 }
    }

    pub(super) fn stored(&self) -> Arc<RemoteFacts> {
        Arc::clone(&self.stored)
    }

    pub(super) fn newest(&self) -> Arc<RemoteFacts> {
        Arc::clone(&self.newest)
    }

    pub(super) fn is_stored(&self) -> bool {
        Arc::ptr_eq(&self.stored, &self.newest)
    }

    pub(super) fn handle_import(&mut self, newest: RemoteFacts) {
        self.newest = Arc::new(newest);
    }

    pub(super) fn handle_save(&mut self, saved: Arc<RemoteFacts>, now: Instant) {
        self.stored_at = now;
        self.revision = saved.hub_revision;
        self.stored = saved;
    }

    /// What another agent has stored replaces what this one has allocated. Either agent may be behind the hub.
    pub(super) fn handle_reload(&mut self, loaded: RemoteFacts, now: Instant) {
        if loaded.accepted != self.stored.accepted {
            self.stored_at = now;
        }
        let accepted = rebase(&self.newest.accepted, &self.stored.accepted, &loaded.accepted);
        self.newest = self.combine(accepted, self.newest.hub_revision, &loaded);
        self.stored = Arc::new(loaded);
    }

    pub(super) fn in_effect(&mut self, now: Instant) -> Arc<RemoteFacts> {
        if self.is_stored() {
            self.behind_since = None;
            return self.stored();
        }
        if self.newest.configures_like(&self.stored) {
            self.revision = self.newest.hub_revision;
        }
        let stored = &self.stored.accepted;
        let changed = Some(without_additions(stored, &self.newest.accepted)).filter(|it| it != stored);
        self.behind_since = changed.as_ref().and(self.behind_since.or(Some(now)));
        let is_due = self.behind_since.is_some_and(|since| now >= since + GRACE);
        let mut facts =
            self.combine(changed.filter(|_| is_due).unwrap_or_else(|| stored.clone()), self.revision, &self.stored);
        // A cluster whose store is broken is a likely one to be evacuated.
        Arc::make_mut(&mut facts).hub_facts.draining.clone_from(&self.newest.hub_facts.draining);
        facts
    }

    /// Whether time alone can change the result of [`Self::in_effect`].
    pub(super) fn is_behind(&self) -> bool {
        self.behind_since.is_some()
    }

    /// Whether no agent seems to store the changes.
    pub(super) fn is_overdue(&self, now: Instant) -> bool {
        self.behind_since.is_some_and(|since| now >= since.max(self.stored_at) + OVERDUE_AFTER)
    }

    fn combine(&self, accepted: AcceptedFacts, hub_revision: u64, rest: &RemoteFacts) -> Arc<RemoteFacts> {
        let refused = self.newest.refused.clone();
        Arc::new(RemoteFacts { accepted, refused, hub_revision, ..rest.clone() })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::facts::import;
    use crate::facts::tests::mirror;
    use crate::imports::tests::{Signer, policy};

    /// Whether the cluster is trusted, and the serial of its export.
    fn access(facts: &RemoteFacts) -> (bool, Option<u64>) {
        let member = facts.accepted.members.values().find(|it| it.bundle.present);
        let export = member.and_then(|it| it.exports.values().find(|export| export.present));
        (member.is_some(), export.map(|it| it.value.serial))
    }

    #[test]
    fn a_drain_applies_before_it_is_stored() {
        let drain = api::hub::Drain { cluster: "east".into(), all: true, ..Default::default() };
        let drain = crate::facts::tests::resource(api::hub::Kind::Drain, "east", "", &drain);
        let mut versions = Versions::new(Arc::default(), Instant::now());
        versions.handle_import(import(&RemoteFacts::default(), &policy(), &mirror(1, vec![drain]), 0));
        assert_eq!(versions.in_effect(Instant::now()).hub_facts.draining.len(), 1);
    }

    #[test]
    fn a_replaced_root_loses_its_trust_although_nothing_is_stored() {
        let [old, new] = ["west"; 2].map(Signer::new);
        let now = Instant::now();
        let stored = import(&RemoteFacts::default(), &policy(), &mirror(1, vec![old.bundle(1)]), 0);
        let roots = |facts: &RemoteFacts| facts.accepted.members.values().next().unwrap().bundle.value.roots.clone();
        let mut versions = Versions::new(Arc::new(stored.clone()), now);
        for (bundle, revision) in old.replacement(2, &new).into_iter().zip(2..) {
            versions.handle_import(import(&versions.newest(), &policy(), &mirror(revision, vec![bundle]), 0));
            versions.in_effect(now);
        }
        versions.handle_reload(stored.clone(), now);
        let trusted = roots(&versions.in_effect(now + GRACE));
        assert!(trusted.len() == 1 && trusted != roots(&stored));
    }

    #[test]
    fn a_late_write_undoes_no_removal_and_a_follower_that_is_behind_withdraws_nothing() {
        let west = Signer::new("west");
        let bundle = west.bundle(1);
        let now = Instant::now();
        let first = import(&RemoteFacts::default(), &policy(), &mirror(1, vec![bundle.clone()]), 0);
        let second = import(&first, &policy(), &mirror(2, vec![bundle, west.export(1)]), 0);
        let removed = import(&second, &policy(), &mirror(3, Vec::new()), 0);
        for (own, expected) in [(&first, (true, Some(1))), (&removed, (false, None))] {
            let mut versions = Versions::new(Arc::new(first.clone()), now);
            versions.handle_import(own.clone());
            versions.in_effect(now);
            versions.handle_reload(second.clone(), now);
            assert_eq!(access(&versions.in_effect(now + GRACE)), expected);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(48))]

        #[test]
        fn access_needs_both_the_hub_and_the_store(steps in prop::collection::vec(any::<[bool; 3]>(), 1..8)) {
            let west = Signer::new("west");
            let bundle = west.bundle(1);
            let mut now = Instant::now();
            let mut versions = Versions::new(Arc::default(), now);
            for ([is_member, exports, can_store], serial) in steps.into_iter().zip(1..) {
                let put = [is_member.then(|| bundle.clone()), (is_member && exports).then(|| west.export(serial))];
                let hub = mirror(serial, put.into_iter().flatten().collect());
                versions.handle_import(import(&versions.newest(), &policy(), &hub, 0));
                if can_store {
                    versions.handle_save(versions.newest(), now);
                }
                versions.in_effect(now);
                now += GRACE;
                let (is_pinned, stored_export) = access(&versions.stored());
                let expected = (is_member && is_pinned, stored_export.and((is_member && exports).then_some(serial)));
                prop_assert_eq!(access(&versions.in_effect(now)), expected);
                let differs = versions.in_effect(now).accepted != versions.stored().accepted;
                prop_assert_eq!(versions.is_overdue(now + OVERDUE_AFTER), differs);
            }
        }
    }
}
