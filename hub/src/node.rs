//! One node as the rest of the hub uses it.

use std::sync::Arc;
use std::time::Duration;

use hub_state::{Action, FeatureLevel, Outcome, State};
use identity::Credentials;
use mesh::model::MeshId;
use tonic::Status;

use crate::consensus::Consensus;
use crate::metrics::Metrics;
use crate::raft_types::{HubNode, NodeId, Raft};
use crate::storage::Replica;

/// How long a restored hub holds a call for the confirmation. A client gives up on a node after 4 seconds.
const HOLD_MAX: Duration = Duration::from_secs(3);

/// A node; clones are the same node.
#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) mesh: MeshId,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) credentials: Credentials,
    pub(crate) metrics: Metrics,
}

impl Node {
    pub(crate) fn consensus(&self) -> &Arc<Consensus> {
        &self.inner.consensus
    }

    pub(crate) fn id(&self) -> NodeId {
        self.consensus().id()
    }

    pub(crate) fn raft(&self) -> &Raft {
        &self.consensus().raft
    }

    pub(crate) fn replica(&self) -> &Replica {
        &self.consensus().replica
    }

    /// See [`Consensus::propose`].
    pub(crate) async fn propose(&self, actor: String, action: Action) -> Result<Outcome, Status> {
        if matches!(action, Action::JoinUnattended { .. }) {
            self.until_restore_is_confirmed().await?;
        }
        self.consensus().propose(actor, action).await
    }

    /// Holds back what a revoked credential or a removed member could do to a restored hub, until a member has reported
    /// the later decisions (ADR 56).
    pub(crate) async fn until_restore_is_confirmed(&self) -> Result<(), Status> {
        let is_waiting = || self.replica().read(State::awaits_confirmation);
        if !is_waiting() {
            return Ok(());
        }

        let mut position = self.replica().position();
        let confirmed = async { while is_waiting() && position.changed().await.is_ok() {} };
        tokio::time::timeout(HOLD_MAX, confirmed).await.map_err(|_| {
            Status::failed_precondition(
                "the hub was restored, and no member has reported the later removals and revocations yet\nhint: start a \
                 member without a scope, or pass the hub directory to --operator; see `hubctl hub decisions`",
            )
        })
    }

    /// The feature level that this node has applied. The hub's level is at least as high.
    pub(crate) fn feature_level(&self) -> FeatureLevel {
        self.replica().read(State::feature_level)
    }

    /// See [`Consensus::barrier`].
    pub(crate) async fn barrier(&self) -> Result<(), Status> {
        self.consensus().barrier().await
    }

    /// See [`Consensus::quorum_lost`].
    pub(crate) async fn quorum_lost(&self) {
        self.consensus().quorum_lost().await;
    }

    /// Where agents and operators reach the members, in the order of their ids.
    pub(crate) fn api_addresses(&self) -> Vec<String> {
        hub_client::distinct(self.replica().nodes().values().map(HubNode::api_for_clients))
    }

    /// Where clusters that join reach the members.
    pub(crate) fn join_addresses(&self) -> Vec<String> {
        hub_client::distinct(self.replica().nodes().values().map(HubNode::join_for_clients))
    }
}
