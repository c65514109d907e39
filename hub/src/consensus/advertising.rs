//! Keeps the advertised addresses of this node in the membership equal to those in its file: a load balancer or a node
//! of a Kubernetes cluster may get another address long after the hub was initialised.

use std::sync::Arc;
use std::time::Duration;

use hub_client::Advertised;
use tonic::Status;

use super::handle::Consensus;
use crate::peer::NodeRequest;
use crate::raft_types::HubNode;

/// While there is no quorum, or a leader of an earlier build rejects.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Ends when the membership has them.
pub(super) async fn advertise(node: Arc<Consensus>) {
    let Some(advertised) = node.settings.members.get(&node.id()).and_then(|own| own.advertised.clone()) else { return };
    let own = || node.replica.nodes().remove(&node.id());
    // A node that is added to a running hub is not a member at first.
    if node.replica.position().wait_for(|_| own().is_some()).await.is_err() {
        return;
    }
    while own().is_some_and(|known| known.advertised.as_ref() != Some(&advertised)) {
        match announce(&node, &advertised).await {
            Ok(()) => {
                tracing::info!(api = advertised.api, join = advertised.join, "changed the advertised addresses");
                return;
            }
            Err(status) => {
                let why = status.message();
                tracing::warn!(why, "failed to register this node's advertised addresses with the hub; retrying");
            }
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn announce(node: &Consensus, advertised: &Advertised) -> Result<(), Status> {
    // A node that was removed while it was down does not know, and would add itself again. It passes no barrier.
    node.barrier().await?;
    let id = node.id();
    let known = node.replica.nodes().remove(&id).ok_or_else(|| Status::not_found("this node was removed"))?;
    let changed = HubNode { advertised: Some(advertised.clone()), ..known };
    let request = match node.is_voter(id) {
        true => NodeRequest::AddMember { id, node: changed },
        false => NodeRequest::AddLearner { id, node: changed },
    };
    node.execute(request).await.map(drop)
}
