//! New connections of the workload to servers that cannot be reached (ADR 45).

use std::time::Duration;

use bytes::BytesMut;
use mesh::model::Denial;
use mesh::request::{RouteDecision, needs_silence};
use mesh::timers::CONNECT_WITHOUT_ANSWER;
use tokio::io::AsyncReadExt;
use tokio::time::{Instant, timeout};

use super::connect::EarlyData;
use super::inspect::{first_bytes, peek};
use super::stream::OpaqueFlow;
use crate::io::detect::{DetectedProtocol, PROTOCOL_DETECTION_TIMEOUT, Rewind};
use crate::io::stream::BoxedStream;
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::overload::Source;

/// The pause between attempts for a client that is kept waiting.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

impl Engine {
    /// Returns whether the client speaks HTTP/2 and its pod is still unreachable. Used when a client reconnects after a
    /// reset.
    ///
    /// A gRPC client treats a completed HTTP/2 handshake as proof of a healthy server, so the proxy tries to connect to
    /// the pod before the handshake. An HTTP/1 client learns about the failure from its first request.
    pub(super) async fn is_still_unreachable(
        &self,
        io: &mut Rewind<BoxedStream>,
        ingress: &IngressKind,
        decision: RouteDecision,
    ) -> bool {
        if !peek(io, self.limits.header_timeout).await.is_ok_and(|it| it.protocol == DetectedProtocol::Http2) {
            return false;
        }

        let flow = self.open_flow(self.view(), decision, (ingress, Source::Own), EarlyData::default()).await;
        match flow.established {
            Err(error) if mesh::request::blame(&error.facts()).is_unreachable => {
                self.record_connect_failure(&error, flow.record);
                true
            }
            _ => false,
        }
    }
}

impl OpaqueFlow {
    /// Whether the server has not answered at all, so that a client without a mesh would still be connecting.
    pub(super) fn has_no_answer(&self, accepted_at: Instant) -> bool {
        let Err(error) = &self.established else { return false };

        let waited = accepted_at.elapsed();
        let has_timed_out =
            mesh::request::blame(&error.facts()).is_unreachable && waited >= self.decision.connect_timeout;
        let is_silent = has_timed_out || error.denial == Some(Denial::ClusterUnreachable);
        is_silent && self.record.retriable && waited < CONNECT_WITHOUT_ANSWER
    }
}

/// Delays the failure of a connection if its client would not try its next host after a reset. Returns whether the
/// proxy should try to connect again.
///
/// The client then sees what it would see without a mesh: no answer until its timeout, or until the server is back.
pub(super) async fn keep_waiting(io: &mut Rewind<BoxedStream>) -> bool {
    let _may_be_silent = timeout(PROTOCOL_DETECTION_TIMEOUT, first_bytes(io)).await;
    let first = io.peek_now();
    if !needs_silence(&first) {
        return false;
    }

    // The client sends nothing more until it gets an answer, so the second read ends only when the client leaves.
    let mut read = BytesMut::with_capacity(first.len() + 1);
    let has_left =
        io.read_buf(&mut read).await.is_err() || timeout(RETRY_INTERVAL, io.read_buf(&mut read)).await.is_ok();
    io.unread(read.freeze());
    !has_left
}
