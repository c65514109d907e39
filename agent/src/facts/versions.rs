//! Which facts are in effect while the newest ones are not stored yet. Pure.

use std::sync::Arc;
use std::time::{Duration, Instant};

use discovery::write_delay;

use super::RemoteFacts;
use super::last_read::LastRead;
use super::unstored::{rebase, with_new_counts, without_additions};
use crate::imports::AcceptedFacts;

/// How long changes wait to be stored, so that all agents of a cluster normally serve the same.
const GRACE: Duration = Duration::from_secs(1);
/// Longer than it takes to elect another leader.
const OVERDUE_AFTER: Duration = Duration::from_secs(20);
/// How long a change waits at most for the main files. An agent of 0.6.0 reports it after [`OVERDUE_AFTER`].
const DELAY_MAX: Duration = Duration::from_secs(15);

pub(crate) struct Versions {
    stored: Arc<RemoteFacts>,
    newest: Arc<RemoteFacts>,
    /// The stored signed facts with the latest counts of pods, which may be of a version between the two.
    counted: AcceptedFacts,
    /// Since when their signed facts differ.
    behind_since: Option<Instant>,
    stored_at: Instant,
    /// The last revision of the hub that was in effect as a whole.
    revision: u64,
}

impl Versions {
    pub(crate) fn new(stored: Arc<RemoteFacts>, now: Instant) -> Self {
        let counted = stored.accepted.clone();
        Self { newest: Arc::clone(&stored), stored, counted, behind_since: None, stored_at: now, revision: 0 }
    }

    fn stored(&self) -> Arc<RemoteFacts> {
        Arc::clone(&self.stored)
    }

    pub(crate) fn newest(&self) -> Arc<RemoteFacts> {
        Arc::clone(&self.newest)
    }

    fn is_stored(&self) -> bool {
        Arc::ptr_eq(&self.stored, &self.newest)
    }

    /// How long the main files may lack a change.
    pub(crate) fn write_delay(&self) -> Duration {
        write_delay(self.newest.count()).min(DELAY_MAX)
    }

    /// Whether there are changes that cannot wait for the main files.
    pub(crate) fn has_urgent_changes(&self) -> bool {
        let Self { stored, newest, .. } = self;
        let differ_in_counts_only = stored.accepted != newest.accepted
            && self.counted == newest.accepted
            && stored.hub_facts == newest.hub_facts
            && stored.history == newest.history
            && stored.unused_addresses == newest.unused_addresses
            && stored.own_scope == newest.own_scope;
        !self.is_stored() && !differ_in_counts_only
    }

    pub(crate) fn handle_import(&mut self, newest: RemoteFacts) {
        self.counted = with_new_counts(&self.counted, &newest.accepted);
        self.newest = Arc::new(newest);
    }

    pub(crate) fn handle_save(&mut self, saved: Arc<RemoteFacts>, now: Instant) {
        self.stored_at = now;
        self.revision = saved.hub_revision;
        self.set_stored(saved);
    }

    /// What another agent has stored replaces what this one has allocated. Either agent may be behind the hub.
    pub(crate) fn handle_reload(&mut self, loaded: RemoteFacts, now: Instant) {
        if loaded.accepted != self.stored.accepted {
            self.stored_at = now;
        }
        let accepted = rebase(&self.newest.accepted, &self.stored.accepted, &loaded.accepted);
        self.newest = self.combine(accepted, self.newest.hub_revision, &loaded);
        self.set_stored(Arc::new(loaded));
    }

    fn set_stored(&mut self, stored: Arc<RemoteFacts>) {
        self.counted = with_new_counts(&with_new_counts(&stored.accepted, &self.counted), &self.newest.accepted);
        self.stored = stored;
    }

    pub(crate) fn in_effect(&mut self, now: Instant) -> Arc<RemoteFacts> {
        if self.is_stored() {
            self.behind_since = None;
            return self.stored();
        }

        let usable = self.combine(self.counted.clone(), self.revision, &self.stored);
        if self.newest.configures_like(&usable) {
            self.revision = self.newest.hub_revision;
        }

        let stored = &usable.accepted;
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
    pub(crate) fn is_behind(&self) -> bool {
        self.behind_since.is_some()
    }

    /// Whether no agent seems to store the changes.
    pub(crate) fn is_overdue(&self, now: Instant) -> bool {
        self.behind_since.is_some_and(|since| now >= since.max(self.stored_at) + OVERDUE_AFTER)
    }

    fn combine(&self, accepted: AcceptedFacts, hub_revision: u64, rest: &RemoteFacts) -> Arc<RemoteFacts> {
        let refused = self.newest.refused.clone();
        Arc::new(RemoteFacts { accepted, refused, hub_revision, last_read: LastRead::default(), ..rest.clone() })
    }
}

#[cfg(test)]
mod tests {
    use api::hub::{Kind, Resource};
    use proptest::prelude::*;
    use prost::Message as _;

    use super::*;
    use crate::exports::signed_exports::sign;
    use crate::facts::import;
    use crate::facts::tests::{mirror, resource};
    use crate::imports::FactKind;
    use crate::imports::tests::{Signer, policy};

    /// Whether the cluster is trusted, and the serial of its export.
    fn access(facts: &RemoteFacts) -> (bool, Option<u64>) {
        let member = facts.accepted.members.values().find(|it| it.bundle.present);
        let export = member.and_then(|it| it.exports.values().find(|export| export.present));
        (member.is_some(), export.map(|it| it.value.serial))
    }

    fn export(signer: &Signer, serial: u64, healthy: u32, audience: &[&str]) -> Resource {
        let export = api::trust::Export {
            cluster: "west".into(),
            namespace: "default".into(),
            name: "reviews".into(),
            serial,
            to_clusters: audience.iter().map(ToString::to_string).collect(),
            groups: vec![api::trust::Group { service_account: "a".into(), healthy, ..Default::default() }],
            ..Default::default()
        };
        let signed = sign(signer.ca(), FactKind::Export, export.encode_to_vec()).unwrap();
        resource(Kind::Export, "west", "default/reviews", &signed)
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
    fn only_new_counts_apply_before_they_are_stored_and_may_wait_for_that() {
        let west = Signer::new("west");
        let bundle = west.bundle(1);
        let hub = |serial, healthy, audience: &[&str]| {
            mirror(serial, vec![bundle.clone(), export(&west, serial, healthy, audience)])
        };
        let now = Instant::now();
        let stored = Arc::new(import(&RemoteFacts::default(), &policy(), &hub(1, 2, &[]), 0));

        for (next, is_of_counts) in [(hub(2, 3, &[]), true), (hub(2, 0, &[]), false), (hub(2, 3, &["north"]), false)] {
            let mut versions = Versions::new(Arc::clone(&stored), now);
            versions.handle_import(import(&stored, &policy(), &next, 0));

            let in_effect = versions.in_effect(now);
            assert_eq!(access(&in_effect).1 == Some(2) && in_effect.hub_revision == 2, is_of_counts);
            assert_eq!(versions.has_urgent_changes(), !is_of_counts);
            assert_eq!(versions.is_overdue(now + OVERDUE_AFTER), !is_of_counts);
        }

        let mut versions = Versions::new(stored, now);
        for next in [hub(2, 1, &[]), hub(3, 0, &[])] {
            versions.handle_import(import(&versions.newest(), &policy(), &next, 0));
            assert_eq!(access(&versions.in_effect(now)).1, Some(2), "the stored counts do not return");
        }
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
                let version = export(&west, serial, 1, &["east", &format!("site-{serial}")]);
                let put = [is_member.then(|| bundle.clone()), (is_member && exports).then_some(version)];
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
