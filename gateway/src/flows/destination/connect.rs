//! Connects to an endpoint for a stream.

use std::time::Instant;

use mesh::model::Denial;
use mesh::timers::POD_DIAL_TIMEOUT;
use mesh::transport::EndpointCandidate;
use proxy::transport::health::LoadGuard;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::flows::context::Context;

/// How many endpoints are tried for one stream.
const DIAL_ATTEMPTS: usize = 3;

/// An endpoint that accepted the connection.
pub(super) struct ConnectedEndpoint {
    pub(super) candidate: EndpointCandidate,
    pub(super) stream: TcpStream,
    /// The flow consists of capsules.
    pub(super) has_datagrams: bool,
    pub(super) active_stream: LoadGuard,
    /// Bytes of the flow that it got before the flow was accepted.
    pub(super) sent: usize,
}

impl ConnectedEndpoint {
    pub(super) async fn send_first(&mut self, bytes: &[u8]) -> Result<(), (Denial, String)> {
        self.sent += bytes.len();
        let written = self.stream.write_all(bytes).await;
        written.map_err(|error| (Denial::EndpointUnreachable, format!("{}: {error}", self.candidate.endpoint)))
    }
}

/// Connects to the first endpoint, or the next if that one fails.
pub(super) async fn dial(
    context: &Context,
    candidates: Vec<EndpointCandidate>,
) -> Result<ConnectedEndpoint, (Denial, String)> {
    let mut last = (Denial::NoEndpoint, String::new());
    for candidate in candidates.into_iter().take(DIAL_ATTEMPTS) {
        let active_stream = context.endpoints.begin_stream(candidate.address);
        let why = match timeout(POD_DIAL_TIMEOUT, (context.dial)(candidate.address)).await {
            Ok(Ok(stream)) => {
                return Ok(ConnectedEndpoint { candidate, stream, has_datagrams: false, active_stream, sent: 0 });
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => "timed out".to_owned(),
        };
        context.endpoints.record_failure(candidate.address, Instant::now());
        tracing::info!(endpoint = candidate.endpoint, address = %candidate.address, why, "cannot reach the endpoint");
        last = (Denial::EndpointUnreachable, format!("{} at {}: {why}", candidate.endpoint, candidate.address));
    }
    Err(last)
}
