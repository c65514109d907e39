//! The two steps of a join: find a node that authenticates as the hub, then send the request over such a connection.

use std::time::Duration;

use api::hub::join_client::JoinClient;
use api::hub::{JoinRequest, JoinResponse};
use backoff::Backoff;
use tokio::time::Instant;
use tonic::Status;

use super::config::JoinConfig;
use super::error::JoinError;
use crate::error::{HubError, is_retriable};
use crate::operator::{OperatorClientError, OperatorCredential};
use crate::pinned::{self, HubConnection, PinnedConnectError, PinnedHub};

/// Joining is retried for this long: longer than an election takes.
const DEADLINE: Duration = Duration::from_secs(15);
/// The timeout of one attempt at one node.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
/// Delays after every node was tried once. They do not grow: somebody waits for the join.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(300), Duration::from_millis(300));

/// Why an attempt at one node failed.
enum JoinAttemptError {
    /// Another node, or the same one later, may succeed.
    Transient(String),
    /// No retry helps.
    Permanent(JoinError),
}

/// Finds a hub behind the addresses and returns its identity.
pub(super) async fn find_hub(config: &JoinConfig) -> Result<PinnedHub, JoinError> {
    let mut nodes = Nodes::new(&config.hub);
    loop {
        match connect(config, nodes.address()).await {
            Ok(connection) => return Ok(connection.hub),
            Err(error) => nodes.handle_failure(error).await?,
        }
    }
}

/// Sends the request to some node of *this* hub.
pub(super) async fn join(
    config: &JoinConfig,
    hub: &PinnedHub,
    request: JoinRequest,
) -> Result<JoinResponse, JoinError> {
    let mut nodes = Nodes::new(&config.hub);
    loop {
        match join_at(config, nodes.address(), hub, request.clone()).await {
            Ok(response) => return Ok(response),
            Err(error) => nodes.handle_failure(error).await?,
        }
    }
}

/// Sends a join request to the hub's API, authenticated by a credential for sites.
pub(super) async fn join_with_credential(
    credential: &OperatorCredential,
    request: JoinRequest,
) -> Result<JoinResponse, JoinError> {
    let client = credential.client()?.with_deadline(DEADLINE);

    client.join_with_credential(request).await.map_err(|error| match error {
        // Replace the hub's hint, which is meant for operators of the mesh.
        HubError::Refused { code: code @ tonic::Code::PermissionDenied, message } => {
            let cause = hint::split(&message).message;
            let message = hint::join(cause, "ask the mesh's operator for a credential for sites");
            JoinError::Refused { code, message }
        }
        HubError::Refused { code, message } => JoinError::Refused { code, message },
        HubError::NotAccepted { .. } | HubError::ClocksDiffer { .. } => JoinError::CredentialRejected,
        error => OperatorClientError::from(error).into(),
    })
}

async fn join_at(
    config: &JoinConfig,
    address: &str,
    hub: &PinnedHub,
    request: JoinRequest,
) -> Result<JoinResponse, JoinAttemptError> {
    let connection = connect(config, address).await?;
    if connection.hub != *hub {
        let why = "its identity differs from that of the node contacted earlier".to_owned();
        return Err(JoinAttemptError::Permanent(JoinError::NotTheHub { address: address.to_owned(), why }));
    }
    match tokio::time::timeout(ATTEMPT_TIMEOUT, send(address, connection, request)).await {
        Ok(Ok(response)) => Ok(response),
        Ok(Err(status)) if is_retriable(&status) => Err(JoinAttemptError::Transient(status.to_string())),
        Ok(Err(status)) => {
            let message = status.message().to_owned();
            Err(JoinAttemptError::Permanent(JoinError::Refused { code: status.code(), message }))
        }
        Err(_) => Err(JoinAttemptError::Transient("timed out".to_owned())),
    }
}

/// The nodes in turn, until the deadline.
struct Nodes<'a> {
    addresses: &'a [String],
    turn: usize,
    end: Instant,
    backoff: Backoff,
}

impl<'a> Nodes<'a> {
    fn new(addresses: &'a [String]) -> Self {
        Self { addresses, turn: 0, end: Instant::now() + DEADLINE, backoff: BACKOFF }
    }

    /// The node to try now.
    fn address(&self) -> &'a str {
        &self.addresses[self.turn % self.addresses.len()]
    }

    /// Continues with the next node, after a pause if all were tried. Returns the error if no retry helps or it is too late.
    async fn handle_failure(&mut self, error: JoinAttemptError) -> Result<(), JoinError> {
        let why = match error {
            JoinAttemptError::Permanent(error) => return Err(error),
            JoinAttemptError::Transient(why) => why,
        };
        let address = self.address();
        tracing::debug!(%address, %why, "hub node did not respond");
        let delay = self.backoff.next_delay(&mut rand::rng());
        if Instant::now() + delay >= self.end {
            return Err(JoinError::Unreachable { address: address.to_owned(), within: DEADLINE, why });
        }
        self.turn += 1;
        if self.turn.is_multiple_of(self.addresses.len()) {
            tokio::time::sleep(delay).await;
        }
        Ok(())
    }
}

async fn connect(config: &JoinConfig, address: &str) -> Result<HubConnection, JoinAttemptError> {
    pinned::connect_pinned(address, &config.ca_hash).await.map_err(|error| match error {
        PinnedConnectError::Transient(why) => JoinAttemptError::Transient(why),
        PinnedConnectError::Untimely(why) => JoinAttemptError::Permanent(JoinError::Untimely(why)),
        PinnedConnectError::NotTheHub(why) => {
            JoinAttemptError::Permanent(JoinError::NotTheHub { address: address.to_owned(), why })
        }
    })
}

/// One gRPC call over a connection that exists already.
async fn send(address: &str, connection: HubConnection, request: JoinRequest) -> Result<JoinResponse, Status> {
    JoinClient::new(connection.into_channel(address)?).join(request).await.map(tonic::Response::into_inner)
}
