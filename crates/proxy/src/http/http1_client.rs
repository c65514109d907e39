//! One HTTP/1.1 connection to a server.

use hyper::client::conn::http1::{Builder, SendRequest};
use hyper_util::rt::TokioIo;
use mesh::request::HEAD_MAX;

use crate::http::body::{Body, chain};
use crate::io::stream::BoxedIo;

/// Starts HTTP/1.1 on a stream, and a task that drives it.
pub(crate) async fn handshake(io: BoxedIo) -> hyper::Result<SendRequest<Body>> {
    let (requests, connection) = Builder::new().max_header_size(HEAD_MAX).handshake(TokioIo::new(io)).await?;
    tokio::spawn(async move {
        if let Err(error) = connection.with_upgrades().await {
            tracing::debug!(error = chain(&error), "a connection to a server failed");
        }
    });
    Ok(requests)
}
