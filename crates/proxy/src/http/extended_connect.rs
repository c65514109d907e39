//! WebSockets over HTTP/2 (RFC 8441).
//!
//! The listener translates the extended CONNECT into the upgrade request of HTTP/1.1, as Envoy does. Routes, policies and
//! servers therefore see one form of WebSocket request, whichever version the client uses.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use h2::server::SendResponse;
use http::header::{CONNECTION, CONTENT_LENGTH, HeaderValue, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_KEY, UPGRADE};
use http::{Method, Request, Response, StatusCode, request};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::hbone::H2Io;
use crate::http::body::Body;
use crate::http::{head_size, headers, reply};
use crate::http2::Receiver;

/// Whether the head of an HTTP/2 request opens a WebSocket.
pub(crate) fn is_websocket(head: &request::Parts) -> bool {
    let protocol = head.extensions.get::<h2::ext::Protocol>();
    head.method == Method::CONNECT && protocol.is_some_and(|it| it.as_str().eq_ignore_ascii_case("websocket"))
}

/// In the extensions of a translated request: yields the client's stream once the response is sent.
#[derive(Clone)]
pub(crate) struct ClientTunnel(Arc<Mutex<Option<oneshot::Receiver<H2Io>>>>);

impl ClientTunnel {
    pub(crate) fn detach<B>(request: &mut Request<B>) -> Option<oneshot::Receiver<H2Io>> {
        let Self(slot) = request.extensions_mut().remove()?;
        slot.lock().take()
    }
}

/// A WebSocket that the server has not accepted yet.
pub(crate) struct PendingWebSocket {
    received: Receiver,
    tunnel: oneshot::Sender<H2Io>,
}

impl PendingWebSocket {
    /// Turns the head into an upgrade request. What the client sends on the stream waits for the server's agreement.
    pub(crate) fn translate(head: &mut request::Parts, received: Receiver) -> Self {
        head.method = Method::GET;
        head.extensions.remove::<h2::ext::Protocol>();
        head.headers.remove(CONTENT_LENGTH);
        head.headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
        head.headers.insert(UPGRADE, HeaderValue::from_static("websocket"));
        // HTTP/2 has no key, and servers of HTTP/1.1 require one.
        if let Ok(key) = HeaderValue::try_from(STANDARD.encode(rand::random::<[u8; 16]>())) {
            head.headers.insert(SEC_WEBSOCKET_KEY, key);
        }
        let (tunnel, client) = oneshot::channel();
        head.extensions.insert(ClientTunnel(Arc::new(Mutex::new(Some(client)))));
        Self { received, tunnel }
    }

    /// Opens the tunnel if the server has switched protocols. Otherwise returns the response to send.
    pub(crate) fn complete(
        self,
        respond: &mut SendResponse<Bytes>,
        response: Response<Body>,
    ) -> Option<Response<Body>> {
        let has_switched = response.status() == StatusCode::SWITCHING_PROTOCOLS;
        if !has_switched && !response.status().is_success() {
            return Some(response);
        }
        if !has_switched || self.tunnel.is_closed() || !head_size::may_send_response(response.headers()) {
            // Any 2xx would tell the client that the tunnel is open.
            return Some(reply::text(StatusCode::BAD_GATEWAY, "the server did not accept the WebSocket"));
        }
        let mut accepted = response.map(drop);
        *accepted.status_mut() = StatusCode::OK;
        headers::strip_hop_by_hop(accepted.headers_mut());
        for name in [SEC_WEBSOCKET_ACCEPT, CONTENT_LENGTH] {
            accepted.headers_mut().remove(name);
        }
        // If either end is gone, dropping the stream resets it.
        let sent = respond.send_response(accepted, false).ok()?;
        drop(self.tunnel.send(H2Io::of_stream(self.received, sent)));
        None
    }
}
