//! Connections over TCP, from gateways that cannot reach us over UDP.

use std::sync::Arc;

use identity::{PeerIdentity, PeerPolicy};
use mesh::transport::Transport;
use tokio::net::TcpListener;

use super::{admit_peer, begin_stream, reset_slow_readers};
use crate::flows::accept::{ListenerSpec, PeerStream, accept};
use crate::flows::context::Context;
use crate::tunnel::acceptor;
use crate::tunnel::stream::ConnectionFlows;

/// Accepts connections until the process drains.
pub(crate) async fn listen(context: Arc<Context>, listener: TcpListener) {
    let peers = |_: &Context| PeerPolicy::System { account: "gateway", trust_domain: None };
    let spec = ListenerSpec { name: "tcp", peers, alpn: api::TUNNEL_TCP_ALPN };
    accept(context, listener, spec, |context, stream, peer| async move {
        // Tracked: draining waits until the last stream's end has been sent.
        let _ = context.shutdown.spawn(serve(Arc::clone(&context), stream, peer)).await;
    })
    .await;
}

async fn serve(context: Arc<Context>, stream: PeerStream, peer: PeerIdentity) {
    // The connection ends with the stream; the metric and the log have the reason.
    let Ok(admission) = admit_peer(&context, peer, "tcp") else { return };
    let peer = Arc::clone(&admission.peer);
    tracing::info!(peer = %peer.id, "tunnel connection over TCP accepted");
    let flows = ConnectionFlows::new();
    let on_stream = {
        let context = Arc::clone(&context);
        let peer = Arc::clone(&peer);
        move |io| begin_stream(&context, &peer, io)
    };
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
