//! The sealed decisions that this member keeps. Pure.

use std::collections::BTreeSet;

use api::hub::DecisionsUpdate;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use hub_client::DECISION_ID_BYTES;
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};

/// The most bytes of decisions in one request. The join listener accepts twice as many.
const PAGE_BYTES: usize = 128 * 1024;

/// The content of `state/decisions.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Kept {
    /// The history that the member has last followed.
    pub(super) history_id: Vec<u8>,
    /// The hub's revision at the last change, or more: it grows with each change, whatever the clock of a restore was.
    pub(super) revision: u64,
    /// Where a restored hub takes decisions from a cluster that it does not know.
    pub(super) join_addresses: Vec<String>,
    /// In base64.
    decisions: BTreeSet<String>,
}

impl Kept {
    pub(super) fn is_empty(&self) -> bool {
        self.decisions.is_empty()
    }

    pub(super) fn ids(&self) -> Vec<Vec<u8>> {
        self.sealed().map(|sealed| id_of(&sealed).to_vec()).collect()
    }

    /// Follows an update. Returns whether anything but the revision has changed.
    pub(super) fn apply(&mut self, update: DecisionsUpdate) -> bool {
        let DecisionsUpdate { history_id, revision, added, dropped, join_addresses, .. } = update;
        let is_same_hub = history_id == self.history_id && join_addresses == self.join_addresses;
        if is_same_hub && added.is_empty() && dropped.is_empty() {
            return false;
        }

        let dropped: BTreeSet<&[u8]> = dropped.iter().map(Vec::as_slice).collect_tree();
        let sealed = self.sealed().filter(|it| !dropped.contains(id_of(it))).chain(added);
        let decisions = sealed.map(|it| BASE64_STANDARD.encode(it)).collect_tree();

        *self = Self { history_id, revision: revision.max(self.revision + 1), join_addresses, decisions };
        true
    }

    /// Notes that a new history has had all decisions since a revision.
    pub(super) fn move_to(&mut self, history_id: &[u8], revision: u64) {
        self.history_id = history_id.to_vec();
        self.revision = revision.max(self.revision + 1);
    }

    /// The decisions with these ids, in as many requests as they need.
    pub(super) fn pages(&self, ids: &[Vec<u8>]) -> Vec<Vec<Vec<u8>>> {
        let ids: BTreeSet<&[u8]> = ids.iter().map(Vec::as_slice).collect_tree();
        let mut pages: Vec<Vec<Vec<u8>>> = Vec::new();
        let mut room = 0;

        for sealed in self.sealed().filter(|it| ids.contains(id_of(it))) {
            if sealed.len() > room {
                pages.push(Vec::new());
                room = PAGE_BYTES;
            }
            room = room.saturating_sub(sealed.len());
            if let Some(page) = pages.last_mut() {
                page.push(sealed);
            }
        }
        pages
    }

    fn sealed(&self) -> impl Iterator<Item = Vec<u8>> {
        self.decisions.iter().filter_map(|text| BASE64_STANDARD.decode(text).ok())
    }
}

fn id_of(sealed: &[u8]) -> &[u8] {
    &sealed[..sealed.len().min(DECISION_ID_BYTES)]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(added: &[u8], dropped: &[u8], revision: u64) -> DecisionsUpdate {
        DecisionsUpdate {
            history_id: vec![1],
            revision,
            added: added.iter().map(|byte| vec![*byte; 50_000]).collect(),
            dropped: dropped.iter().map(|byte| vec![*byte; DECISION_ID_BYTES]).collect(),
            ..DecisionsUpdate::default()
        }
    }

    #[test]
    fn updates_replace_decisions_and_only_a_change_is_stored() {
        let mut kept = Kept::default();

        assert!(kept.apply(update(&[1, 2], &[], 5)));
        assert!(kept.apply(update(&[3], &[1], 6)));
        assert!(!kept.apply(update(&[], &[], 7)));

        assert_eq!(kept.ids(), update(&[], &[2, 3], 0).dropped);
        assert_eq!(kept.revision, 6);
    }

    #[test]
    fn the_wanted_decisions_are_handed_in_within_the_size_of_a_request() {
        let mut kept = Kept::default();
        kept.apply(update(&[1, 2, 3, 4, 5, 6], &[], 5));

        let pages = kept.pages(&update(&[], &[1, 2, 4, 5, 6], 0).dropped);

        let firsts = Vec::from_iter(pages.iter().map(|page| Vec::from_iter(page.iter().map(|it| it[0]))));
        assert_eq!(firsts, [vec![1, 2], vec![4, 5], vec![6]]);
    }
}
