//! Accepts mutual TLS connections, for the HBONE listener and the TCP listener of tunnels. Both also accept lanes.

use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use identity::{HandshakeLimiter, PeerIdentity, PeerPolicy};
use mesh::timers::HANDSHAKE_TIMEOUT;
use proxy::io::batch::ReadAhead;
use proxy::overload::{Cost, Source};
use proxy::transport::renewal::{Renewing, accept_tls};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::server::TlsStream;

use crate::flows::context::Context;
use crate::flows::quota::HANDSHAKES;

/// An accepted connection, for HTTP/2.
pub(crate) type PeerStream = Renewing<TlsStream<ReadAhead<TcpStream>>>;

/// A listener.
#[derive(Clone, Copy)]
pub(crate) struct ListenerSpec {
    /// The listener's name in metrics and logs.
    pub(crate) name: &'static str,
    /// The accepted peers.
    pub(crate) peers: fn(&Context) -> PeerPolicy,
    /// The ALPN protocols that peers may use.
    pub(crate) alpn: &'static [&'static [u8]],
}

/// Accepts connections until the process drains, and serves each one on its own.
pub(crate) async fn accept<F: Future<Output = ()> + Send>(
    context: Arc<Context>,
    listener: TcpListener,
    spec: ListenerSpec,
    serve: impl Fn(Arc<Context>, PeerStream, PeerIdentity) -> F + Clone + Send + 'static,
) {
    let handshakes = HandshakeLimiter::new(HANDSHAKES);
    // A kernel without these options still serves.
    let _ = dial::bound_buffers(&listener, false);
    let draining = context.shutdown.draining();
    loop {
        let accepted = tokio::select! {
            () = draining.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        let (stream, source): (TcpStream, SocketAddr) = match accepted {
            Ok((stream, source)) => (stream, SocketAddr::new(source.ip().to_canonical(), source.port())),
            Err(error) => {
                // Such as too many open files: it is transient, and until then accepting in a loop would spin.
                telemetry::warn_accept_failed(spec.name, &error);
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let share = context.shares.open(Source::Address(source.ip()), Cost::CONNECTION).map_err(|_| "per-source");
        let (share, pending) = match share.and_then(|share| Ok((share, handshakes.try_acquire(source.ip())?))) {
            Ok(admitted) => admitted,
            Err(reason) => {
                context.metrics.refuse(spec.name, "limit");
                telemetry::record_shed_connection(spec.name, reason);
                continue;
            }
        };
        let context = Arc::clone(&context);
        let serve = serve.clone();
        telemetry::spawn(async move {
            match share.unless_shed(Box::pin(pending.run(handshake(&context, stream, spec)))).await.flatten() {
                None => {}
                Some(Ok((stream, peer))) if stream.tls().get_ref().1.alpn_protocol() == Some(api::LANE_ALPN) => {
                    let accepting = context.lane_offers.accept(stream.into_tls(), &peer.id, &context.shares, share);
                    if let Err(error) = Box::pin(accepting).await {
                        context.metrics.refuse(spec.name, "lane");
                        tracing::info!(listener = spec.name, peer = %peer.id, %error, "lane rejected");
                    }
                }
                Some(Ok((stream, peer))) => {
                    match context.shares.admit(&share, Source::ProxyOf(peer.id.clone()), Cost::PEER_CONNECTION) {
                        Ok(()) => _ = share.unless_shed(Box::pin(serve(context, stream, peer))).await,
                        Err(_) => context.metrics.refuse(spec.name, "limit"),
                    }
                }
                Some(Err(error)) => {
                    context.metrics.refuse(spec.name, "handshake");
                    telemetry::record_shed_connection(spec.name, "handshake");
                    tracing::info!(listener = spec.name, error, "handshake rejected");
                }
            }
        });
    }
}

async fn handshake(
    context: &Context,
    stream: TcpStream,
    spec: ListenerSpec,
) -> Result<(PeerStream, PeerIdentity), String> {
    let config = context.credentials.server_config((spec.peers)(context), spec.alpn);
    let config = config.map_err(|error| error.to_string())?;
    let _ = stream.set_nodelay(true);
    accept_tls(&context.credentials, config, ReadAhead::new(stream), HANDSHAKE_TIMEOUT).await.map_err(|error| {
        match std::error::Error::source(&error) {
            Some(source) => format!("{error}: {source}"),
            None => error.to_string(),
        }
    })
}
