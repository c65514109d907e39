//! The end of a connection that accepts streams.

use http::{Method, StatusCode};
use identity::Side;
use mesh::transport::stream_limit;
use proxy::hbone::{self, HandshakeError, Incoming};
use proxy::transport::renewal::Renewing;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_util::sync::CancellationToken;

use super::quic::FIRST_STREAM_LIMIT;
use super::settings::TunnelSettings;
use super::stream::{ConnectionFlows, TunnelIo};
use super::tcp::http2_settings;

/// Passes on each stream until the connection ends, and returns the reason.
pub(crate) async fn over_quic(
    connection: &quinn::Connection,
    flows: &ConnectionFlows,
    on_stream: impl Fn(TunnelIo),
) -> quinn::ConnectionError {
    let mut limit = FIRST_STREAM_LIMIT;
    loop {
        let wanted = stream_limit(flows.streams());
        if wanted > limit {
            limit = wanted;
            connection.set_max_concurrent_bi_streams(limit.into());
        }
        match connection.accept_bi().await {
            Ok((send, recv)) => on_stream(TunnelIo::quic(send, recv, flows)),
            Err(error) => return error,
        }
    }
}

/// Passes on each stream until the connection ends. After `drain`, it ends with its last stream.
pub(crate) async fn over_tcp<T: AsyncRead + AsyncWrite + Unpin + Send + 'static>(
    stream: Renewing<T>,
    settings: &TunnelSettings,
    flows: ConnectionFlows,
    drain: CancellationToken,
    on_stream: impl Fn(TunnelIo) + Send + Sync + 'static,
) -> Result<(), HandshakeError> {
    let handler = move |incoming: Incoming| {
        if *incoming.request.method() != Method::CONNECT {
            incoming.refuse(StatusCode::METHOD_NOT_ALLOWED, Vec::new());
        } else if let Ok(io) = incoming.accept(Vec::new()) {
            on_stream(TunnelIo::tcp(io, &flows));
        }
        std::future::ready(())
    };
    hbone::serve(stream.with_http2_side(Side::Server), &http2_settings(settings), drain, handler).await
}
