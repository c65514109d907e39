//! Proposes the sweeps that release unused addresses.
//!
//! Every node does, through the leader, so the pace survives elections. A node proposes a sweep only after it has seen
//! none for a whole interval of its monotonic clock, and the state applies each number once.

use hub_state::{Action, SWEEP_INTERVAL, State};

use crate::consensus::HUB_ACTOR;
use crate::node::Node;

/// Runs until it is dropped.
pub(crate) async fn run(node: Node) {
    loop {
        let sweep = next_due(|| node.replica().read(State::next_sweep)).await;
        if node.replica().read(State::needs_sweep)
            && let Err(status) = propose(&node, sweep).await
        {
            tracing::warn!(reason = status.message(), "failed to release unused addresses");
        }
    }
}

/// Returns when this node has applied the sweep, so that the next interval begins with it.
async fn propose(node: &Node, sweep: u64) -> Result<(), tonic::Status> {
    node.propose(HUB_ACTOR.to_owned(), Action::SweepAddresses { sweep }).await?;
    node.barrier().await
}

/// Waits until one sweep has been the next for a whole interval.
async fn next_due(next_sweep: impl Fn() -> u64) -> u64 {
    loop {
        let sweep = next_sweep();
        tokio::time::sleep(SWEEP_INTERVAL).await;
        if next_sweep() == sweep {
            return sweep;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_sweep_by_another_node_postpones_the_next() {
        let start = tokio::time::Instant::now();
        let swept_at = SWEEP_INTERVAL / 2;
        assert_eq!(next_due(|| if start.elapsed() < swept_at { 1 } else { 2 }).await, 2);
        assert!(start.elapsed() >= swept_at + SWEEP_INTERVAL);
    }
}
