//! Work that is bound to one leadership. openraft never answers a write that a snapshot of a later leader overtook.

use openraft::ServerState;
use openraft::metrics::RaftServerMetrics;

use crate::raft_types::{HubNode, NodeId, Raft, Vote};

/// The vote by which this node leads, as far as it knows.
pub(super) fn leadership(raft: &Raft) -> Option<Vote> {
    leadership_in(&raft.server_metrics().borrow())
}

/// Resolves when [`leadership`] is no longer this, or Raft has stopped.
pub(super) async fn leadership_changed(raft: &Raft, from: Option<Vote>) {
    let _ = raft.server_metrics().wait_for(|metrics| leadership_in(metrics) != from).await;
}

/// The result of the work; `None` if this node does not lead, or ceases to before the work is done.
pub(super) async fn while_leading<T>(raft: &Raft, work: impl Future<Output = T>) -> Option<T> {
    let vote = leadership(raft)?;
    tokio::select! {
        biased;
        () = leadership_changed(raft, Some(vote)) => None,
        result = work => Some(result),
    }
}

pub(super) fn leadership_in(metrics: &RaftServerMetrics<NodeId, HubNode>) -> Option<Vote> {
    (metrics.state == ServerState::Leader && metrics.vote.committed).then_some(metrics.vote)
}
