//! Which members an agent remembers after the hub has stopped showing them. Pure.
//!
//! Their roots stay pinned, so that no other CA gets their names. Beyond [`FORMER_MAX`], the agent forgets those that it has
//! seen for the shortest time. A hub that invents members therefore cannot push out one that has been there for longer.

use std::collections::BTreeMap;

use mesh::CollectTree as _;
use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use crate::imports::AcceptedFacts;

/// Maximum number of former members that the agent remembers.
pub(super) const FORMER_MAX: usize = 256;

/// When the agent has seen each member that it remembers.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Memberships(BTreeMap<ClusterName, Membership>);

/// When the agent first saw a member, and since when the member is gone, in Unix milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Membership {
    first_seen_ms: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    gone_since_ms: Option<u64>,
}

impl Memberships {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Records which members have appeared and disappeared, and removes the former members beyond [`FORMER_MAX`] from
    /// `accepted`.
    pub(super) fn follow(&mut self, accepted: &mut AcceptedFacts, now_ms: u64) {
        let memberships = accepted.members.iter().map(|(name, member)| {
            let known = self.0.get(name).copied().unwrap_or(Membership { first_seen_ms: now_ms, gone_since_ms: None });
            let gone_since_ms = (!member.bundle.present).then(|| known.gone_since_ms.unwrap_or(now_ms));
            (name.clone(), Membership { gone_since_ms, ..known })
        });
        self.0 = memberships.collect_tree();

        let seen_for = |it: &Membership| Some(it.gone_since_ms?.saturating_sub(it.first_seen_ms));
        let mut former = Vec::from_iter(self.0.iter().filter_map(|(name, it)| Some((seen_for(it)?, name.clone()))));
        former.sort_unstable();

        for (_, name) in former.iter().take(former.len().saturating_sub(FORMER_MAX)) {
            self.0.remove(name);
            accepted.members.remove(name);
            accepted.retired.remove(name);
        }
    }
}
