//! One watch on the hub: the changes after a revision, until it breaks.

use api::hub::{WatchRequest, WatchResponse};
use tonic::Streaming;

use crate::client::{HubClient, rpc};
use crate::error::HubError;
use crate::nodes::Node;
use crate::pages::WatchPages;

/// Where a watch resumes. The default is the beginning.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WatchPosition {
    /// The revision of the last message.
    pub revision: u64,
    /// The history that it belongs to; empty = not known.
    pub history_id: Vec<u8>,
}

/// A running watch. When [`next`](Watch::next) fails, resume from its [`position`](Watch::position): the client
/// begins with another node then, and the hub answers with what was missed, or with a snapshot if that is compacted.
pub struct Watch {
    client: HubClient,
    node: Node,
    stream: Streaming<WatchResponse>,
    pages: WatchPages,
    position: WatchPosition,
}

impl HubClient {
    /// Watches from a revision (0: from the beginning). The caller resumes when the watch ends.
    pub async fn watch(&self, revision: u64) -> Result<Watch, HubError> {
        self.resume(WatchPosition { revision, ..WatchPosition::default() }).await
    }

    /// Watches from where an earlier watch ended. If the hub was restored meanwhile, a snapshot comes first.
    pub async fn resume(&self, position: WatchPosition) -> Result<Watch, HubError> {
        let WatchPosition { revision, history_id } = position.clone();
        let request = WatchRequest { revision, history_id, paged: true, ..WatchRequest::default() };
        let watching = |node: Node, request| async move { rpc(node.channel).watch(request).await };
        let (node, stream) = self.call_with_failover(request, watching).await?;
        Ok(Watch { client: self.clone(), node, stream, pages: WatchPages::default(), position })
    }
}

impl Watch {
    /// The position after the last message that [`next`](Watch::next) returned.
    pub fn position(&self) -> &WatchPosition {
        &self.position
    }

    /// The node that serves this watch.
    pub fn address(&self) -> &str {
        &self.node.address
    }

    /// The next message, with all of its pages. Its addresses are applied before it is returned. Ends when a call finds
    /// the node unresponsive, too. Cancel safe.
    pub async fn next(&mut self) -> Result<WatchResponse, HubError> {
        loop {
            let page = self.next_page().await?;
            if let Some(message) = self.pages.push(page).map_err(|status| HubError::refused(&status))? {
                if let Err(status) = self.client.follow(&message.history_id, message.revision, &message.hub_addresses) {
                    self.client.avoid(&self.node.address);
                    return Err(HubError::WatchEnded { source: Some(Box::new(status)) });
                }

                self.position = WatchPosition { revision: message.revision, history_id: message.history_id.clone() };
                return Ok(message);
            }
        }
    }

    async fn next_page(&mut self) -> Result<WatchResponse, HubError> {
        let message = tokio::select! {
            biased;
            message = self.stream.message() => message,
            () = self.node.replaced.cancelled() => Ok(None),
        };
        match message {
            Ok(Some(message)) => Ok(message),
            Ok(None) => {
                self.client.avoid(&self.node.address);
                Err(HubError::WatchEnded { source: None })
            }
            Err(status) if crate::error::is_retriable(&status) => {
                self.client.avoid(&self.node.address);
                Err(HubError::WatchEnded { source: Some(Box::new(status)) })
            }
            Err(status) => Err(HubError::refused(&status)),
        }
    }
}
