//! What a gRPC authorizer is told about a request or a connection.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::{SystemTime, UNIX_EPOCH};

use api::ext_authz::{
    Address, AttributeContext, HttpRequest, Peer, RequestAttributes, SocketAddress, Timestamp, TlsSession,
};
use http::{HeaderMap, Request};
use mesh::model::ExternalAuthorizer;
use mesh::request::parse_value;

use super::body_prefix::{BodyPrefix, PARTIAL_BODY};
use crate::http::headers;
use crate::policy::enforcer::downstream::DownstreamInfo;
use crate::policy::enforcer::edits::join_values;

/// `request` is `None` for opaque connections.
pub(super) fn attributes(
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: Option<(&Request<()>, &BodyPrefix)>,
) -> AttributeContext {
    let principal = downstream.client_certificate().map(|it| it.principal().to_owned()).unwrap_or_default();
    let source = Peer { address: downstream.source.map(socket_address), principal };
    let dialled = downstream.destination_ip.map(|ip| SocketAddr::new(ip, downstream.port));
    let principal = downstream.local_identity.as_ref().map(ToString::to_string).unwrap_or_default();
    let destination = Peer { address: dialled.map(socket_address), principal };
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let time = Timestamp {
        seconds: i64::try_from(since.as_secs()).unwrap_or(i64::MAX),
        nanos: i32::try_from(since.subsec_nanos()).unwrap_or_default(),
    };
    let http = request.map(|(request, body_prefix)| {
        let head = http_request(downstream, request, body_prefix);
        if authorizer.destination.raw_body {
            return HttpRequest { raw_body: body_prefix.bytes.to_vec(), ..head };
        }
        // Envoy sends bytes that are not UTF-8 in the same field, as invalid text; here it is at least valid.
        HttpRequest { body: String::from_utf8_lossy(&body_prefix.bytes).into_owned(), ..head }
    });
    let tls_session = downstream.sni.as_ref().map(|sni| TlsSession { sni: sni.to_string() });
    AttributeContext {
        source: Some(source),
        destination: Some(destination),
        request: Some(RequestAttributes { time: Some(time), http }),
        tls_session,
    }
}

/// The request without its body.
fn http_request(downstream: &DownstreamInfo, request: &Request<()>, body_prefix: &BodyPrefix) -> HttpRequest {
    let authority = headers::authority(request).map(|authority| authority.to_string()).unwrap_or_default();
    let path = request.uri().path_and_query().map(ToString::to_string).unwrap_or_else(|| "/".into());
    let method = request.method().to_string();
    let scheme = downstream.original_scheme(request.headers()).to_owned();
    let mut fields = header_texts(request.headers());
    for (name, value) in [(":authority", &authority), (":path", &path), (":method", &method), (":scheme", &scheme)] {
        fields.insert(name.to_owned(), value.clone());
    }
    fields.remove(PARTIAL_BODY);
    if body_prefix.requested {
        fields.insert(PARTIAL_BODY.into(), body_prefix.partial.to_string());
    }
    let length = request.headers().get(http::header::CONTENT_LENGTH).and_then(parse_value);
    HttpRequest {
        id: fields.get("x-request-id").cloned().unwrap_or_default(),
        method,
        headers: fields,
        path,
        host: authority,
        scheme,
        size: length.unwrap_or(if body_prefix.absent { 0 } else { -1 }),
        protocol: format!("{:?}", request.version()).replace("HTTP/2.0", "HTTP/2"),
        ..HttpRequest::default()
    }
}

fn header_texts(headers: &HeaderMap) -> BTreeMap<String, String> {
    let text = |name| String::from_utf8_lossy(join_values(name, headers.get_all(name)).as_bytes()).into_owned();
    // The host is in `:authority`.
    headers.keys().filter(|name| *name != http::header::HOST).map(|name| (name.to_string(), text(name))).collect()
}

fn socket_address(address: SocketAddr) -> Address {
    let ip: IpAddr = address.ip().to_canonical();
    Address { socket_address: Some(SocketAddress { address: ip.to_string(), port_value: Some(address.port().into()) }) }
}
