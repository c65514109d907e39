//! Any node takes any request, and gets it to the leader.

use std::time::Duration;

use hub_state::{Action, Outcome};
use tokio::time::Instant;
use tonic::Status;

use super::handle::Consensus;
use crate::peer::{NodeRequest, NodeResponse};
use crate::raft_types::NodeId;
use crate::wire::refusal_status;

/// How long a request waits for a leader and its answer.
const DEADLINE: Duration = Duration::from_secs(5);
const RETRY_INTERVAL: Duration = Duration::from_millis(30);

impl Consensus {
    /// Executes a command on the leader. Safe to retry, because every command is.
    pub(crate) async fn propose(&self, actor: String, action: Action) -> Result<Outcome, Status> {
        // The leader checks the feature level too, but a leader of the previous release could not even read the action.
        let check_level = || self.replica.read(|state| state.check_feature_level(&action));
        if check_level().is_err() {
            Box::pin(self.barrier()).await?;
            check_level().map_err(|refusal| refusal_status(&refusal))?;
        }

        match self.execute(NodeRequest::Propose { actor, action: Box::new(action) }).await? {
            NodeResponse::Proposed(result) => result.map_err(|refusal| refusal_status(&refusal)),
            other => Err(Status::internal(format!("the leader sent an unexpected response: {other:?}"))),
        }
    }

    /// Returns when this node has applied everything that was acknowledged before the call.
    pub(crate) async fn barrier(&self) -> Result<(), Status> {
        let NodeResponse::ReadIndex(index) = self.execute(NodeRequest::ReadIndex).await? else {
            return Err(Status::internal("the leader did not return a read index"));
        };
        let mut position = self.replica.position();
        let applied = position.wait_for(|position| position.index >= index);
        match tokio::time::timeout(DEADLINE, applied).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(Status::unavailable("this node is lagging behind; hint: try another node")),
        }
    }

    /// Sends the request to the leader, and again to each new one, until the deadline.
    pub(crate) async fn execute(&self, request: NodeRequest) -> Result<NodeResponse, Status> {
        let mut deadline = std::pin::pin!(tokio::time::sleep_until(Instant::now() + DEADLINE));
        let mut why = None;
        let mut metrics = self.raft.server_metrics();
        loop {
            let leader = metrics.borrow_and_update().current_leader;
            let replaced = async { metrics.wait_for(|metrics| metrics.current_leader != leader).await.is_ok() };
            let response = tokio::select! {
                biased;
                () = &mut deadline => break,
                response = self.attempt(leader, &request) => response,
                true = replaced => continue,
            };
            match response {
                NodeResponse::TryAgain(reason) => why = Some(reason),
                NodeResponse::DiskFull(reason) => return Err(Status::resource_exhausted(reason)),
                NodeResponse::Refused(reason) => return Err(Status::failed_precondition(reason)),
                answer => return Ok(answer),
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        let why = why.as_deref().unwrap_or("there is no quorum");
        Err(Status::unavailable(format!("the request did not complete in time: {why}")))
    }

    async fn attempt(&self, leader: Option<NodeId>, request: &NodeRequest) -> NodeResponse {
        if leader == Some(self.id()) {
            return self.handle_request(request.clone()).await;
        }
        let members = self.members();
        let Some((leader, node)) = leader.and_then(|id| Some((id, members.membership().get_node(&id)?))) else {
            return NodeResponse::TryAgain("there is no leader".to_owned());
        };
        match self.peers.forward(leader, node.api_from(self.settings.location()), request).await {
            Ok(answer) => answer,
            Err(status) => NodeResponse::TryAgain(format!("the leader cannot be reached: {}", status.message())),
        }
    }
}
