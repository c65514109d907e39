//! Gauges and debug state of a node.

use std::future::ready;

use admin_api::hub::{GetRaft, GetState, Raft, State};
use mesh::CollectTree as _;
use telemetry::{Admin, Readiness, Registry};
use tokio_util::sync::CancellationToken;

use crate::node::Node;

/// Updates the gauges from the state and Raft.
pub(super) async fn update_gauges(node: Node, ended: CancellationToken) {
    let mut position = node.replica().position();
    let mut raft = node.raft().server_metrics();
    loop {
        let revision = position.borrow_and_update().revision;
        node.inner.metrics.revision.set(i64::try_from(revision).unwrap_or(i64::MAX));
        node.inner.metrics.feature_level.set(node.replica().read(|state| state.feature_level().get().into()));
        let leads = raft.borrow_and_update().current_leader == Some(node.id());
        node.inner.metrics.is_leader.set(i64::from(leads));
        tokio::select! {
            () = ended.cancelled() => return,
            changed = position.changed() => if changed.is_err() { return },
            changed = raft.changed() => if changed.is_err() { return },
        }
    }
}

/// The admin interface of a node.
pub(super) fn admin(node: &Node, registry: Registry, readiness: Readiness) -> Admin {
    let (of_raft, of_state) = (node.clone(), node.clone());
    Admin::new(registry, readiness)
        .document(move |GetRaft| ready(raft(&of_raft)))
        .document(move |GetState| ready(state(&of_state)))
}

fn raft(node: &Node) -> Raft {
    let metrics = node.raft().metrics().borrow().clone();
    Raft {
        node: node.id(),
        leader: metrics.current_leader,
        term: metrics.current_term,
        state: format!("{:?}", metrics.state),
        last_log_index: metrics.last_log_index,
        applied_index: metrics.last_applied.map(|id| id.index),
        snapshot_index: metrics.snapshot.map(|id| id.index),
        purged_index: metrics.purged.map(|id| id.index),
        members: node.replica().nodes().into_iter().map(|(id, node)| (id.to_string(), node.api)).collect_tree(),
    }
}

fn state(node: &Node) -> State {
    node.replica().read(|state| State {
        revision: state.revision(),
        resources: state.resources().iter().map(|(key, resource)| (key.to_string(), resource.revision)).collect_tree(),
    })
}
