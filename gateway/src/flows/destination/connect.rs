//! Connects to an endpoint for a stream.

use std::time::Instant;

use mesh::model::Denial;
use mesh::timers::{OVERDUE_MIN, POD_DIAL_TIMEOUT};
use mesh::transport::EndpointCandidate;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::flows::context::Context;
use crate::flows::endpoints::{OrderedPods, StreamLoad};
use crate::tunnel::happy_eyeballs::race;

/// How many endpoints are tried for one stream.
const DIAL_ATTEMPTS: usize = 3;

/// An endpoint that accepted the connection.
pub(super) struct ConnectedEndpoint {
    pub(super) candidate: EndpointCandidate,
    pub(super) stream: TcpStream,
    /// The flow consists of capsules.
    pub(super) has_datagrams: bool,
    pub(super) active_stream: StreamLoad,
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

/// Connects to the first endpoint. If that one fails or its answer is overdue, the next is dialled too.
pub(super) async fn dial(context: &Context, pods: &OrderedPods) -> Result<ConnectedEndpoint, (Denial, String)> {
    let attempts = Vec::from_iter(pods.candidates.iter().take(DIAL_ATTEMPTS).map(|it| dial_one(context, pods, it)));
    let connected = race(attempts.into_iter(), OVERDUE_MIN).await.map_err(|mut errors| {
        errors.pop().map_or((Denial::NoEndpoint, String::new()), |last| (Denial::EndpointUnreachable, last))
    })?;

    for overtaken in pods.candidates.iter().take_while(|it| it.address != connected.candidate.address) {
        context.endpoints.record_failure(overtaken.address, Instant::now());
    }
    Ok(connected)
}

async fn dial_one(
    context: &Context,
    pods: &OrderedPods,
    candidate: &EndpointCandidate,
) -> Result<ConnectedEndpoint, String> {
    let active_stream = context.endpoints.begin_stream(pods, candidate.address);
    let why = match timeout(POD_DIAL_TIMEOUT, (context.dial)(candidate.address)).await {
        Ok(Ok(stream)) => {
            let candidate = candidate.clone();
            return Ok(ConnectedEndpoint { candidate, stream, has_datagrams: false, active_stream, sent: 0 });
        }
        Ok(Err(error)) => error.to_string(),
        Err(_) => "timed out".to_owned(),
    };

    context.endpoints.record_failure(candidate.address, Instant::now());
    tracing::info!(endpoint = candidate.endpoint, address = %candidate.address, why, "cannot reach the endpoint");
    Err(format!("{} at {}: {why}", candidate.endpoint, candidate.address))
}
