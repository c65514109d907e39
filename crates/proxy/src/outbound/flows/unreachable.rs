//! New connections of the workload to servers that cannot be reached (ADR 45).

use mesh::request::RouteDecision;

use super::connect::EarlyData;
use super::inspect::peek;
use crate::io::detect::{DetectedProtocol, Rewind};
use crate::io::stream::BoxedStream;
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::overload::Source;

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
