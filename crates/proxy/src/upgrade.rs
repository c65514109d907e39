//! HTTP/1.1 upgrades, such as WebSocket, and CONNECT: the request and its response are HTTP, what follows is relayed unchanged.
//!
//! Between sidecars an upgrade has an opaque flow of its own; the server's sidecar reads the request from it again, so that
//! authorisation and `x-forwarded-client-cert` are those of any request.

use std::any::Any;

use http::header::{CONNECTION, HeaderValue, UPGRADE};
use http::uri::Authority;
use http::{Method, Request, Response, StatusCode, Version};
use hyper_util::rt::TokioIo;
use mesh::request::{Failure, HeadRefusal, is_tunnel_response, list_contains};
use tokio_util::sync::CancellationToken;

use crate::error::UpstreamError;
use crate::http::body::{self, Body, BodyEnd, BodyOutcome, TrackedBody, chain};
use crate::http::extended_connect::ClientTunnel;
use crate::http::headers;
use crate::http::serve::upgraded_stream;
use crate::http::unpooled;
use crate::io::abort::abortable;
use crate::io::copy::{Side, copy_reporting};
use crate::io::stream::{BoxFuture, BoxedStream};
use crate::policy::open_flow::{TunnelWatch, UntilDenied};
use crate::records::access::OpenRecord;

/// What a request wants its connection to become.
pub(crate) enum Switch {
    /// Another protocol.
    Protocol(HeaderValue),
    /// A tunnel through a forward proxy. Unless `any_success`, the response must show that the server is one.
    Tunnel { any_success: bool },
}

impl Switch {
    /// The upgrade that an admitted request asks for, if any.
    pub(crate) fn of<B>(request: &Request<B>, any_success: bool) -> Option<Self> {
        if request.method() == Method::CONNECT {
            return Some(Self::Tunnel { any_success });
        }
        requested_protocol(request).map(Self::Protocol)
    }
}

/// The protocol that a request asks to upgrade to. HTTP itself is not supported: on an `h2c` connection the application would
/// read requests that nobody authorised, with whatever `x-forwarded-client-cert` the client wrote. As RFC 9110 §7.8 allows,
/// such an upgrade is ignored.
fn requested_protocol<B>(request: &Request<B>) -> Option<HeaderValue> {
    let mut protocols = request.headers().get_all(UPGRADE).iter();
    let (Some(protocol), None) = (protocols.next(), protocols.next()) else { return None };
    let named = list_contains(request.headers(), CONNECTION, "upgrade");
    let can_switch = request.version() == Version::HTTP_11 || request.extensions().get::<ClientTunnel>().is_some();
    (named && can_switch && !may_be_http(protocol)).then(|| protocol.clone())
}

fn may_be_http(protocol: &HeaderValue) -> bool {
    let protocols = String::from_utf8_lossy(protocol.as_bytes());
    if !protocols.is_ascii() {
        return true;
    }
    protocols.split(',').map(|name| name.trim().to_ascii_lowercase()).any(|name| {
        // `TLS/1.0` (RFC 2817) hides requests all the same.
        name.starts_with("h2") || name.starts_with("h3") || name.starts_with("http") || name.starts_with("tls")
    })
}

/// What an upgrade needs besides its stream.
pub(crate) struct Upgrade {
    /// The request, without hop-by-hop headers.
    pub(crate) request: Request<Body>,
    /// What it asks for.
    pub(crate) switch: Switch,
    /// The host that the server sees.
    pub(crate) authority: Authority,
    /// The request's record, finished when the upgraded connection ends.
    pub(crate) record: OpenRecord,
    /// Kept as long as the connection.
    pub(crate) hold: Box<dyn Any + Send>,
}

/// Sends the request over `io` and returns the response; if the server agrees, both streams are joined.
#[expect(clippy::result_large_err, reason = "the error returns the record, which the caller completes")]
pub(crate) async fn forward_upgrade(
    io: BoxedStream,
    upgrade: Upgrade,
) -> Result<Response<Body>, (UpstreamError, OpenRecord)> {
    let Upgrade { mut request, switch, authority, mut record, hold } = upgrade;
    let (client, denied) = (client_stream(&mut request), TunnelWatch::detach(&mut request));
    headers::to_http1(&mut request, &authority);
    if let Switch::Protocol(protocol) = &switch {
        set_upgrade_headers(request.headers_mut(), protocol.clone());
    }

    let abort_server = CancellationToken::new();
    let io = abortable(io, abort_server.clone());
    let mut response = match Box::pin(unpooled::send(io, request, authority.as_str())).await {
        Ok(response) => response,
        Err(error) => return Err((error, record)),
    };

    let status = response.status();
    record.count_response_head(status, response.headers());
    record.update(|record| {
        record.status = status.as_u16();
        record.keep_response_headers(response.headers());
    });

    let agreed = response.headers().get(UPGRADE).cloned().filter(|_| status == StatusCode::SWITCHING_PROTOCOLS);
    let reason = response.extensions().get().map_or(&[][..], hyper::ext::ReasonPhrase::as_bytes);
    let switched = match switch {
        Switch::Protocol(_) => agreed.is_some(),
        Switch::Tunnel { .. } if !status.is_success() => false,
        Switch::Tunnel { any_success } if any_success || is_tunnel_response(status, reason, response.headers()) => {
            response.headers_mut().remove(http::header::CONTENT_LENGTH);
            true
        }
        Switch::Tunnel { .. } => return Ok(refuse_tunnel(record)),
    };

    headers::strip_hop_by_hop(response.headers_mut());
    if !switched {
        return Ok(response.map(|body| {
            TrackedBody::wrap(body, move |ending| {
                record.finish(&ending);
                drop(hold);
            })
        }));
    }

    record.list_as_stream();
    let server = hyper::upgrade::on(&mut response);
    telemetry::spawn(async move {
        join(client, (server, abort_server), record, denied).await;
        drop(hold);
    });

    if let Some(agreed) = agreed {
        set_upgrade_headers(response.headers_mut(), agreed);
    }
    Ok(response.map(|_| body::empty()))
}

fn refuse_tunnel(mut record: OpenRecord) -> Response<Body> {
    let hint = "the response does not come from a forward proxy; hint: if the server is a forward proxy, name its port \
         http-proxy";
    record.update(|record| record.error = Some(hint.into()));
    record.refuse_head(HeadRefusal::Connect, Version::HTTP_11, false)
}

fn set_upgrade_headers(headers: &mut http::HeaderMap, protocol: HeaderValue) {
    headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
    headers.insert(UPGRADE, protocol);
}

/// The client's stream once the response has been sent, or why there is none.
type ClientStream = BoxFuture<'static, Result<BoxedStream, String>>;

fn client_stream(request: &mut Request<Body>) -> ClientStream {
    let (http2, http1) = (ClientTunnel::detach(request), hyper::upgrade::on(request));
    Box::pin(async move {
        let stream: BoxedStream = match http2 {
            Some(tunnel) => {
                Box::new(tunnel.await.map_err(|_| "the client disconnected before the WebSocket was open")?)
            }
            None => upgraded_stream(http1.await.map_err(|error| chain(&error))?)
                .ok_or("the upgraded client connection is not available")?,
        };
        Ok(stream)
    })
}

async fn join(
    client: ClientStream,
    (server, abort_server): (hyper::upgrade::OnUpgrade, CancellationToken),
    mut record: OpenRecord,
    denied: UntilDenied,
) {
    let client = async { client.await.map_err(|error| BodyOutcome::Broken(Failure::Cancelled, error)) };
    let server = async { server.await.map_err(|error| BodyOutcome::Broken(Failure::Broken, chain(&error))) };
    let (mut client, server) = match tokio::try_join!(client, server) {
        Ok(both) => both,
        Err(outcome) => return record.finish(&BodyEnd { bytes: 0, outcome, grpc_status: None }),
    };

    // As in Istio it may be quiet for any time. Keep-alive probes and pings find a client that is gone.
    let mut server = TokioIo::new(server);
    let share = record.share();
    let activity = record.list_as_stream().clone();
    let report = |_| activity.note();
    let (copied, denied) = copy_reporting(&mut *client, &mut server, &share, None, report.into(), denied).await;

    if copied.error.is_some() {
        client.abort();
        abort_server.cancel();
    }
    drop((client, server));

    record.count_received(move || copied.a_to_b);
    let error = copied.error.filter(|_| denied.is_none());
    if let Some(denied) = denied {
        record.update(|record| denied.record(record));
    }
    let failure = if copied.closed_by == Side::A { Failure::Cancelled } else { Failure::Broken };
    let outcome = error.map_or(BodyOutcome::Complete, |error| BodyOutcome::Broken(failure, error.to_string()));
    record.finish(&BodyEnd { bytes: copied.b_to_a, outcome, grpc_status: None });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_upgrades_to_everything_but_http() {
        let cases: [(&[&str], bool); 7] = [
            (&["websocket"], true),
            (&["SPDY/3.1"], true),
            (&["h2c"], false),
            (&["websocket, H2C"], false),
            (&["websocket", "h2c"], false),
            (&["HTTP/2.0"], false),
            (&["TLS/1.2"], false),
        ];
        for (protocols, expected) in cases {
            let mut request = Request::get("/").header(CONNECTION, "upgrade").body(()).unwrap();
            for protocol in protocols {
                request.headers_mut().append(UPGRADE, HeaderValue::from_static(protocol));
            }
            assert_eq!(requested_protocol(&request).is_some(), expected, "{protocols:?}");
        }
    }
}
