//! A node that leads a hub without other nodes sends no heartbeats, and nobody can outvote it. Its timers rest.

use std::sync::Arc;

use openraft::metrics::RaftServerMetrics;

use super::handle::Consensus;
use super::leadership::leadership_in;
use crate::raft_types::{HubNode, NodeId};

impl Consensus {
    /// Keeps track of whether this node leads alone. Ends with Raft.
    pub(super) async fn follow_solitude(self: Arc<Self>) {
        let mut metrics = self.raft.server_metrics();
        loop {
            let is_alone = leads_alone(&metrics.borrow_and_update());
            self.is_alone.send_if_modified(|known| std::mem::replace(known, is_alone) != is_alone);

            if metrics.changed().await.is_err() {
                return;
            }
        }
    }

    /// Resolves at once, unless this node leads alone.
    pub(super) async fn rest_while_alone(&self) {
        let _ = self.is_alone.subscribe().wait_for(|is_alone| !is_alone).await;
    }
}

/// A learner counts as company, because it needs heartbeats.
fn leads_alone(metrics: &RaftServerMetrics<NodeId, HubNode>) -> bool {
    leadership_in(metrics).is_some() && metrics.membership_config.nodes().map(|(id, _)| *id).eq([metrics.id])
}
