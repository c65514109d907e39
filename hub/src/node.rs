//! One node as the rest of the hub uses it: sends requests to the leader and identifies callers.

use std::sync::Arc;

use grpc_listener::ClientIdentity;
use hub_state::{Action, Outcome, Role};
use identity::Credentials;
use mesh::model::{MeshId, SpiffeId};
use tonic::Status;

use crate::consensus::Consensus;
use crate::metrics::Metrics;
use crate::raft_types::{HubNode, NodeId, Raft};
use crate::storage::Replica;

/// The authenticated caller and its role.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    pub(crate) id: SpiffeId,
    pub(crate) role: Role,
}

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

    /// The authenticated caller of a request.
    pub(crate) fn caller<T>(&self, request: &tonic::Request<T>) -> Result<Caller, Status> {
        let peer = request.extensions().get::<ClientIdentity>().and_then(|peer| peer.0.clone());
        let peer = peer.ok_or_else(|| Status::unauthenticated("a client certificate is required"))?;
        let cluster_of = |trust_domain: &_| self.replica().read(|state| state.cluster_of(trust_domain).cloned());
        let role = Role::of(&peer.id, &self.inner.mesh, cluster_of)
            .ok_or_else(|| Status::permission_denied(format!("{} has no role at the hub", peer.id)))?;
        Ok(Caller { id: peer.id.clone(), role })
    }

    /// See [`Consensus::propose`].
    pub(crate) async fn propose(&self, actor: String, action: Action) -> Result<Outcome, Status> {
        self.consensus().propose(actor, action).await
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
