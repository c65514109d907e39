//! Stops a node whose hub has been replaced by a restored or recovered hub (ADR 47).
//!
//! **Guarantee:** a node stops as soon as it finds one of its members working in a later history, and does not start again.
//! Its clients then move to that member, whose address they know.

use std::path::Path;

use anyhow::{Context as _, Result};
use hub_state::{HistoryId, State};
use identity::files;

use crate::consensus::had_leader;
use crate::peer::NodeStatus;
use crate::raft_types::NodeId;

/// The name of the file in the data directory that marks the node as replaced. It contains the node ID of the
/// successor.
const MARKER: &str = "superseded";

/// Why a node of a replaced hub does not run.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error(
    "this node belongs to a hub that has been replaced: node {successor} runs a restored or recovered hub; hint: run \
     `hubctl check`, which says how to remove or reuse this node"
)]
pub(crate) struct Superseded {
    pub(crate) successor: NodeId,
}

impl Superseded {
    /// Writes the marker file, which keeps the node from starting again even if the successor is unreachable by then.
    pub(crate) fn record(self, data_dir: &Path) {
        if let Err(error) = files::write_private(&data_dir.join(MARKER), self.successor.to_string().as_bytes()) {
            tracing::warn!(%error, "cannot record that this node has been replaced");
        }
    }
}

/// Fails if an earlier run has found a successor.
pub(crate) fn check_not_superseded(data_dir: &Path) -> Result<()> {
    let path = data_dir.join(MARKER);
    match files::read_text(&path) {
        Err(error) if error.is_not_found() => Ok(()),
        text => {
            let successor = text?.trim().parse().with_context(|| format!("{} is malformed", path.display()))?;
            Err(Superseded { successor }.into())
        }
    }
}

/// Whether `member` belongs to a hub that has replaced the hub with this history and revision. A restored hub begins
/// above all earlier revisions.
///
/// The other hub must have had a leader, so that a single node with the wrong restore file stops nobody.
pub(crate) fn supersedes(member: &NodeStatus, history_id: Option<HistoryId>, revision: u64) -> bool {
    let is_other = member.history_id.zip(history_id).is_some_and(|(theirs, own)| theirs != own);
    let is_later = member.revision > revision && State::is_revision_of_restored(member.revision);

    is_other && is_later && had_leader(member.last_log_id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft_types::NO_LEADER;

    const RESTORED: u64 = 1 << 50;

    #[test]
    fn only_a_later_history_that_has_had_a_leader_is_a_successor() {
        let own = Some(HistoryId([1; 16]));
        let successor = NodeStatus {
            history_id: Some(HistoryId([2; 16])),
            revision: RESTORED,
            last_log_id: Some(openraft::testing::log_id(1, 2, 9)),
            ..NodeStatus::default()
        };
        assert!(supersedes(&successor, own, 70));
        assert!(!supersedes(&successor, own, RESTORED + 1), "it is the predecessor");
        assert!(!supersedes(&successor, None, 0), "this node is catching up");

        for other in [
            NodeStatus { history_id: own, ..successor.clone() },
            NodeStatus { revision: 71, ..successor.clone() },
            NodeStatus { last_log_id: Some(openraft::testing::log_id(0, NO_LEADER, 1)), ..successor.clone() },
        ] {
            assert!(!supersedes(&other, own, 70), "{other:?}");
        }
    }
}
