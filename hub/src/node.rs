//! One node as the rest of the hub uses it.

use std::sync::Arc;

use hub_state::{Action, Outcome};
use identity::Credentials;
use mesh::model::MeshId;
use tonic::Status;

use crate::consensus::Consensus;
use crate::metrics::Metrics;
use crate::raft_types::{HubNode, NodeId, Raft};
use crate::storage::Replica;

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
        self.consensus().propose(actor, action).await
    }

    /// The leader checks the feature level too, but one of an older release could not even read the action.
    pub(crate) async fn propose_if_supported(&self, actor: String, action: Action) -> Result<Outcome, Status> {
        self.barrier().await?;
        let checked = self.replica().read(|state| state.check_before_proposing(&action));
        checked.map_err(|refusal| crate::wire::refusal_status(&refusal))?;
        self.propose(actor, action).await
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
