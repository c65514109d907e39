//! Keeps the addresses of this node in the membership equal to those in its file: a load balancer or a node
//! of a Kubernetes cluster may get another address long after the hub was initialised.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tonic::Status;

use super::handle::Consensus;
use crate::peer::NodeRequest;
use crate::raft_types::{HubNode, NodeId};

/// Delay between attempts while there is no quorum.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Ends when the membership has them.
pub(super) async fn advertise(node: Arc<Consensus>) {
    // A node that is added to a running hub is not a member at first.
    if node.replica.position().wait_for(|_| node.replica.nodes().contains_key(&node.id())).await.is_err() {
        return;
    }

    while correction(node.id(), &node.settings.members, &node.replica.nodes()).is_some() {
        let Err(status) = announce(&node).await else { return };
        tracing::warn!(why = status.message(), "failed to register this node's addresses with the hub; retrying");
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn announce(node: &Consensus) -> Result<(), Status> {
    // A node that was removed while it was down does not know, and would add itself again. It passes no barrier.
    node.barrier().await?;
    let id = node.id();
    let Some(changed) = correction(id, &node.settings.members, &node.replica.nodes()) else { return Ok(()) };

    let api = changed.api_for_clients().clone();
    let request = match node.is_voter(id) {
        true => NodeRequest::AddMember { id, node: changed },
        false => NodeRequest::AddLearner { id, node: changed },
    };
    node.execute(request).await?;

    tracing::info!(api, "changed the addresses of this node");
    Ok(())
}

/// Returns this node's entry corrected from its configuration file, or `None` if the membership needs no correction.
///
/// Other nodes rely on the node's `api` and `join` addresses, so these change only while it is the only node.
/// Advertised addresses that the file does not mention were set through the API, and are kept.
fn correction(id: NodeId, file: &BTreeMap<NodeId, HubNode>, members: &BTreeMap<NodeId, HubNode>) -> Option<HubNode> {
    let own = file.get(&id)?;
    let known = members.get(&id)?;

    let reached = if members.len() == 1 { own } else { known };
    let corrected = HubNode {
        api: reached.api.clone(),
        join: reached.join.clone(),
        advertised: own.advertised.clone().or_else(|| known.advertised.clone()),
        location: known.location.clone(),
    };
    Some(corrected).filter(|it| it != known)
}
