//! The calls about the decisions that members keep for a restored hub (ADR 56).

use std::time::Duration;

use api::hub::hub_decisions_client::HubDecisionsClient as Rpc;
use api::hub::join_decisions_client::JoinDecisionsClient;
use api::hub::{
    AcceptDecisionsRequest, DecisionsUpdate, FollowDecisionsRequest, GetRecoveryRequest, Recovery,
    ReturnDecisionsRequest, ReturnDecisionsResponse,
};
use tonic::{Status, Streaming};

use crate::client::HubClient;
use crate::error::HubError;
use crate::nodes::Node;
use crate::pinned::connect_pinned;

/// How many bytes at the start of a sealed decision are its id.
pub const DECISION_ID_BYTES: usize = 16;

/// The timeout of one call on the join listener, with its connection.
const STRANGER_TIMEOUT: Duration = Duration::from_secs(15);

/// The changes of the decisions that one member keeps.
pub struct DecisionStream {
    client: HubClient,
    node: Node,
    stream: Streaming<DecisionsUpdate>,
}

impl HubClient {
    /// Follows the decisions of the calling member, which keeps those with these ids; agents only.
    pub async fn follow_decisions(&self, kept: Vec<Vec<u8>>) -> Result<DecisionStream, HubError> {
        let follow = |node: Node, request| async move { Rpc::new(node.channel).follow_decisions(request).await };
        let (node, stream) = self.call_with_failover(FollowDecisionsRequest { kept }, follow).await?;
        Ok(DecisionStream { client: self.clone(), node, stream })
    }

    /// Hands in decisions of an earlier history; agents only.
    pub async fn return_decisions(&self, request: ReturnDecisionsRequest) -> Result<ReturnDecisionsResponse, HubError> {
        self.call_service(request, |channel, request| async move { Rpc::new(channel).return_decisions(request).await })
            .await
    }

    /// What has come back since the hub's last restore.
    pub async fn recovery(&self) -> Result<Recovery, HubError> {
        let get = |channel, request| async move { Rpc::new(channel).get_recovery(request).await };
        self.call_service(GetRecoveryRequest {}, get).await
    }

    /// Lets waiting joins and wider scopes take effect.
    pub async fn accept_decisions(&self, request: AcceptDecisionsRequest) -> Result<Recovery, HubError> {
        self.call_service(request, |channel, request| async move { Rpc::new(channel).accept_decisions(request).await })
            .await
    }
}

impl DecisionStream {
    /// The next update, with all of its pages. After an error, follow again.
    pub async fn next(&mut self) -> Result<DecisionsUpdate, HubError> {
        let ended = |status: Status| HubError::WatchEnded { source: Some(Box::new(status)) };
        let mut added = Vec::new();

        loop {
            let page = tokio::select! {
                biased;
                page = self.stream.message() => page.map_err(ended)?,
                () = self.node.replaced.cancelled() => None,
            };
            let mut page = page.ok_or(HubError::WatchEnded { source: None })?;
            added.append(&mut page.added);
            if page.more {
                continue;
            }

            if let Err(status) = self.client.follow(&page.history_id, page.revision, &page.hub_addresses) {
                self.client.avoid(&self.node.address);
                return Err(ended(status));
            }
            return Ok(DecisionsUpdate { added, ..page });
        }
    }
}

/// Hands in decisions at a join listener, for a cluster that the hub does not accept. `ca_hash` names the hub's root.
pub async fn return_as_stranger(
    address: &str,
    ca_hash: &str,
    decisions: Vec<Vec<u8>>,
) -> Result<ReturnDecisionsResponse, HubError> {
    let call = async {
        let connection = connect_pinned(address, ca_hash).await.map_err(|it| Status::unavailable(it.to_string()))?;
        let request = ReturnDecisionsRequest { decisions, completes_history_id: None };
        JoinDecisionsClient::new(connection.into_channel(address)?).return_decisions(request).await
    };

    let answer = tokio::time::timeout(STRANGER_TIMEOUT, call).await;
    answer.unwrap_or_else(|_| Err(Status::deadline_exceeded("timed out"))).map(tonic::Response::into_inner).map_err(
        |status| HubError::Unreachable {
            address: address.to_owned(),
            within: STRANGER_TIMEOUT,
            source: Box::new(status),
        },
    )
}
