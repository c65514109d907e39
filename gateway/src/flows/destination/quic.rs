//! Connections over QUIC.

use std::sync::Arc;

use identity::{PeerIdentity, Renewal};
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::Transport;
use proxy::io::when_woken::when_woken;
use quinn::{Connection, Endpoint, Incoming};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::{FirstStream, UNTRUSTED, admit_peer, hold_reverse, on_stream, reset_slow_readers};
use crate::flows::context::Context;
use crate::flows::quota::QUIC_HANDSHAKES;
use crate::tunnel::acceptor;
use crate::tunnel::opener::Opener;
use crate::tunnel::quic::is_reverse;
use crate::tunnel::quic::renewal::QuicRenewals;

/// Accepts connections until the process ends.
pub(crate) async fn listen(context: Arc<Context>, endpoint: Endpoint) {
    let handshakes = Arc::new(Semaphore::new(QUIC_HANDSHAKES));
    while let Some(incoming) = endpoint.accept().await {
        if context.is_draining() {
            incoming.refuse();
            continue;
        }
        // Under load clients must first validate their address (Retry), which costs us nothing: a flood from spoofed
        // addresses never takes the second half of the permits.
        let busy = handshakes.available_permits() < QUIC_HANDSHAKES / 2;
        if busy && incoming.may_retry() {
            context.metrics.refuse("quic", "retry");
            let _ = incoming.retry();
            continue;
        }
        let Ok(permit) = Arc::clone(&handshakes).try_acquire_owned() else {
            context.metrics.refuse("quic", "limit");
            telemetry::record_shed_connection("quic", "connections");
            incoming.refuse();
            continue;
        };
        let context = Arc::clone(&context);
        telemetry::spawn(async move {
            let accepted = handshake(&context, incoming).await;
            drop(permit);
            match accepted {
                Ok((connection, peer, renewals)) if is_reverse(&connection) => tokio::select! {
                    () = hold_reverse(&context, Opener::Quic(connection), peer) => {}
                    never = when_woken(renewals.exchange()) => match never {},
                },
                Ok(connected) => serve(context, connected, None).await,
                Err(error) => {
                    context.metrics.refuse("quic", "handshake");
                    telemetry::record_shed_connection("quic", "handshake");
                    tracing::info!(%error, "QUIC handshake rejected");
                }
            }
        });
    }
}

/// Never `into_0rtt`: nothing is read before the client's certificate is verified.
async fn handshake(context: &Context, incoming: Incoming) -> Result<(Connection, PeerIdentity, QuicRenewals), String> {
    let renewal = Renewal::prepare(&context.credentials);
    let connecting = incoming.accept().map_err(|error| error.to_string())?;
    let connected = timeout(HANDSHAKE_TIMEOUT, connecting).await.map_err(|_| "timed out".to_owned())?;
    let connection = connected.map_err(|error| error.to_string())?;
    match identity::quic_peer(&connection) {
        Ok(mut peer) => {
            let renewals = QuicRenewals::bind(renewal, &connection, &mut peer)?;
            Ok((connection, peer, renewals))
        }
        Err(error) => {
            connection.close(UNTRUSTED, b"no identity");
            Err(error.to_string())
        }
    }
}

pub(super) async fn serve(
    context: Arc<Context>,
    (connection, peer, renewals): (Connection, PeerIdentity, QuicRenewals),
    first: FirstStream,
) {
    let admission = match admit_peer(&context, peer, "quic") {
        Ok(admission) => admission,
        Err((code, reason)) => return connection.close(code, reason.as_bytes()),
    };
    let peer = &admission.peer;
    tracing::info!(peer = %peer.id, address = %connection.remote_address(), "QUIC connection accepted");
    let flows = context.paths.context().flows_over_quic(&connection, peer);
    let accept = acceptor::over_quic(&connection, &flows, on_stream(&context, peer, first));
    tokio::select! {
        error = accept => tracing::info!(peer = %peer.id, %error, "QUIC connection ended"),
        never = when_woken(renewals.exchange()) => match never {},
        () = reset_slow_readers(&context, &flows, Transport::Quic) => {}
        reason = context.until_untrusted(peer) => {
            tracing::info!(peer = %peer.id, reason, "QUIC connection closed");
            connection.close(UNTRUSTED, reason.as_bytes());
        }
    }
}
