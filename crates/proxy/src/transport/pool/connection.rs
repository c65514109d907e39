//! What every pool hands out for one HTTP request.

use std::fmt::Display;
use std::mem::take;

use http::uri::{Authority, Scheme};
use http::{Request, Response};

use super::Lease;
use super::http1::Http1Lease;
use super::peer::PeerConnection;
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::{head_size, headers, unpooled};
use crate::io::stream::BoxedIo;

/// The HTTP version for a server without a sidecar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpstreamProtocol {
    /// HTTP/1.1 with keep-alive.
    Http1,
    /// HTTP/2 with prior knowledge.
    Http2,
    /// What the server negotiates in a TLS handshake; without TLS HTTP/1.1.
    Negotiated,
}

/// A connection for one request. Keep it until the response's body has ended.
pub enum Connection {
    /// Returns to the pool on drop.
    Http1(Http1Lease),
    /// Shared between requests. Some servers reset a request whose scheme differs from that of its connection.
    Http2(Lease<PeerConnection>, Scheme),
    /// Ends with the response. `None` once the request is sent.
    Unpooled(Option<BoxedIo>),
}

/// How often a request that [has met a close](Connection::has_met_close) is sent again.
pub(crate) const RESENDS_MAX: u32 = 2;

impl Connection {
    /// Whether the request has failed because the server was closing a connection that it had kept open.
    pub(crate) fn has_met_close(&self) -> bool {
        matches!(self, Self::Http1(lease) if lease.has_met_close)
    }

    /// Takes the request, sends it to a server without a sidecar, and waits for the head of the response. The server sees
    /// `authority` as the host, and errors name it as `upstream`.
    ///
    /// `None`: the server had closed an idle connection. Nothing was sent, and the request is left for another connection.
    pub async fn send(
        &mut self,
        request: &mut Request<Body>,
        authority: &Authority,
        upstream: &(dyn Display + Sync),
    ) -> Result<Option<Response<Body>>, UpstreamError> {
        let response = match self {
            Self::Http1(lease) => {
                headers::to_http1(request, authority);
                lease.send(request, upstream).await?
            }
            Self::Http2(lease, scheme) => {
                headers::to_http2(request, scheme.clone(), authority);
                Some(lease.send(take(request), upstream).await?)
            }
            Self::Unpooled(io) => {
                let Some(io) = io.take() else { return Ok(None) };
                headers::to_http1(request, authority);
                Some(Box::pin(unpooled::send(io, take(request), &upstream.to_string())).await?)
            }
        };
        if response.as_ref().is_some_and(|response| !head_size::may_enter(response.headers())) {
            return Err(UpstreamError::response_head_too_large(upstream));
        }
        Ok(response)
    }
}
