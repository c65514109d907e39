//! Connections over TCP, from gateways that cannot reach us over UDP, and tunnels that come through a relay.

use std::sync::Arc;

use identity::{PeerIdentity, PeerPolicy};
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::Transport;
use proxy::io::batch::ReadAhead;
use proxy::io::stream::{BoxFuture, Io};
use proxy::transport::renewal::{Renewing, accept_tls};
use tokio::net::TcpListener;

use super::{FirstStream, admit_peer, hold_reverse, on_stream, reset_slow_readers};
use crate::flows::accept::{ListenerSpec, PeerStream, accept};
use crate::flows::context::Context;
use crate::tunnel::acceptor;
use crate::tunnel::opener::Opener;
use crate::tunnel::stream::{ConnectionFlows, TunnelIo};

const GATEWAYS: PeerPolicy = PeerPolicy::System { account: "gateway", trust_domain: None };

/// Accepts connections until the process drains.
pub(crate) async fn listen(context: Arc<Context>, listener: TcpListener) {
    let alpn = &[api::TUNNEL_TCP_ALPN, api::REVERSE_TCP_ALPN, api::LANE_ALPN];
    accept(context, listener, ListenerSpec { name: "tcp", peers: |_| GATEWAYS, alpn }, serve_accepted).await;
}

async fn serve_accepted(context: Arc<Context>, stream: PeerStream, peer: PeerIdentity) {
    let (socket, tls) = stream.tls().get_ref();
    if tls.alpn_protocol() != Some(api::REVERSE_TCP_ALPN) {
        // Tracked: draining waits until the last stream's end has been sent.
        let _ = context.shutdown.spawn(serve(Arc::clone(&context), stream, peer, None)).await;
    } else if let Ok(remote) = socket.get_ref().peer_addr() {
        match Box::pin(Opener::over_accepted(stream, remote, &context.paths.context().tunnel)).await {
            Ok(wire) => hold_reverse(&context, wire, peer).await,
            Err(error) => tracing::info!(peer = %peer.id, error, "reverse connection over TCP rejected"),
        }
    }
}

/// Serves a relay's stream like a TCP connection: the gateway at its other end authenticates itself.
pub(crate) fn serve_relayed(context: Arc<Context>, io: TunnelIo) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let Ok(config) = context.credentials.server_config(GATEWAYS, &[api::TUNNEL_TCP_ALPN]) else { return };
        match accept_tls(&context.credentials, config, ReadAhead::new(io), HANDSHAKE_TIMEOUT).await {
            Ok((stream, peer)) => Box::pin(serve(context, stream, peer, None)).await,
            Err(error) => {
                context.metrics.refuse("tcp", "handshake");
                tracing::info!(error = &error as &dyn std::error::Error, "handshake through a relay rejected");
            }
        }
    })
}

pub(super) async fn serve(context: Arc<Context>, stream: Renewing<impl Io>, peer: PeerIdentity, first: FirstStream) {
    // The connection ends with the stream; the metric and the log have the reason.
    let Ok(admission) = admit_peer(&context, peer, "tcp") else { return };
    let peer = Arc::clone(&admission.peer);
    tracing::info!(peer = %peer.id, "tunnel connection over TCP accepted");
    let flows = ConnectionFlows::new();
    let on_stream = on_stream(&context, &peer, first);
    let settings = &context.paths.context().tunnel;
    let accept = acceptor::over_tcp(stream, settings, flows.clone(), context.shutdown.draining(), on_stream);
    tokio::select! {
        served = accept => match served {
            Ok(()) => tracing::info!(peer = %peer.id, "tunnel connection over TCP ended"),
            Err(error) => tracing::info!(peer = %peer.id, %error, "tunnel connection over TCP rejected"),
        },
        () = reset_slow_readers(&context, &flows, Transport::Tcp) => {}
        reason = context.until_untrusted(&peer) => {
            tracing::info!(peer = %peer.id, reason, "tunnel connection over TCP closed");
        }
        () = context.shutdown.ended().cancelled_owned() => {}
    }
}
