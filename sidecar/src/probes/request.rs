//! Requests to the application, as the kubelet makes them.

use std::error::Error;
use std::net::{IpAddr, SocketAddr};

use bytes::Bytes;
use dial::Dialer;
use http::header::{ACCEPT, CONNECTION, HOST, LOCATION, USER_AGENT};
use http::{HeaderMap, HeaderName, HeaderValue, Request, StatusCode, response};
use http_body_util::{BodyExt as _, Empty, LengthLimitError, Limited};
use hyper::body::Body;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use mesh::model::{OriginateTls, View};
use proxy::tls::TlsOriginator;
use serde::Deserialize;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;
use url::{Position, Url};

/// How many redirects the kubelet follows.
const MAX_REDIRECTS: usize = 10;
/// How much of a response the kubelet reads, in bytes.
const MAX_BODY: usize = 10 * 1024;

/// The application of this pod.
#[derive(Debug, Clone)]
pub(super) struct Application {
    address: IpAddr,
    dialer: Dialer,
    tls: TlsOriginator,
}

/// `httpGet` of a probe or hook.
#[derive(Debug)]
pub(super) struct HttpRequest {
    pub(super) tls: bool,
    pub(super) protocol: HttpProtocol,
    pub(super) port: u16,
    /// The request path, including the query.
    pub(super) path: String,
    pub(super) headers: Vec<(HeaderName, HeaderValue)>,
}

/// `grpc` of a probe.
#[derive(Debug)]
pub(super) struct GrpcRequest {
    pub(super) port: u16,
    pub(super) service: String,
    pub(super) mode: GrpcMode,
}

/// The HTTP version of a probe, from its field `httpGet.protocol`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(super) enum HttpProtocol {
    #[default]
    Http1,
    /// HTTP/2 with prior knowledge, not by an upgrade.
    Http2,
}

/// Whether a gRPC probe uses TLS, from its field `grpc.mode`.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
pub(super) enum GrpcMode {
    #[default]
    Plaintext,
    #[serde(rename = "TLS")]
    Tls,
}

/// A connection to the application, with or without TLS.
trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

impl Application {
    pub(super) fn new(address: IpAddr, dialer: Dialer) -> Self {
        Self { address, dialer, tls: TlsOriginator::new() }
    }

    /// Connects to a port: to the pod's own address, where the kubelet would connect too. The kernel does not capture that.
    pub(super) async fn connect(&self, port: u16) -> Result<TcpStream, String> {
        let address = SocketAddr::new(self.address, port);
        self.dialer.connect(address).await.map_err(|error| format!("cannot connect to {address}: {error}"))
    }

    /// Sends a request, follows redirects to the same host, and returns the last status. Names and agent are those of the
    /// `kubelet` unless the probe sets them.
    pub(super) async fn get(&self, request: &HttpRequest, kubelet: &HeaderMap) -> Result<StatusCode, String> {
        let scheme = if request.tls { "https" } else { "http" };
        let slash = if request.path.starts_with('/') { "" } else { "/" };
        let text = format!("{scheme}://{}{slash}{}", SocketAddr::new(self.address, request.port), request.path);
        let mut url = Url::parse(&text).map_err(|error| format!("invalid URL {text}: {error}"))?;
        for _ in 0..=MAX_REDIRECTS {
            let head = self.get_once(&url, request, kubelet).await?;
            match redirect(&url, &head) {
                Some(next) => url = next,
                None => return Ok(head.status),
            }
        }
        Err(format!("more than {MAX_REDIRECTS} redirects"))
    }

    async fn get_once(&self, url: &Url, request: &HttpRequest, kubelet: &HeaderMap) -> Result<response::Parts, String> {
        let port = url.port_or_known_default().unwrap_or(request.port);
        let stream: Box<dyn Stream> = match (url.scheme(), request.protocol) {
            ("https", HttpProtocol::Http1) => self.connect_tls(port, &[]).await?,
            ("https", HttpProtocol::Http2) => self.connect_tls(port, &[b"h2"]).await?,
            _ => Box::new(self.connect(port).await?),
        };

        let get = to_http(url, request, kubelet).map_err(|error| error.to_string())?;
        exchange(stream, get, request.protocol).await.map_err(|error| error.to_string())
    }

    /// Connects to a port of the application with TLS. Accepts any certificate, like the kubelet, which does not know
    /// whom to trust.
    async fn connect_tls(&self, port: u16, alpn: &[&[u8]]) -> Result<Box<dyn Stream>, String> {
        let tls = OriginateTls { insecure_skip_verify: true, ..OriginateTls::default() };
        let stream = self.connect(port).await?;
        let host = self.address.to_string();
        let stream = self.tls.connect(stream, &tls, &host, &View::default(), alpn).await;
        Ok(Box::new(stream.map_err(|error| error.to_string())?))
    }

    /// Asks for the health of a service by gRPC's own protocol for it.
    pub(super) async fn check_grpc(&self, request: &GrpcRequest) -> Result<StatusCode, String> {
        let (stream, scheme): (Box<dyn Stream>, _) = match request.mode {
            GrpcMode::Plaintext => (Box::new(self.connect(request.port).await?), "http"),
            GrpcMode::Tls => (self.connect_tls(request.port, &[b"h2"]).await?, "https"),
        };
        let address = SocketAddr::new(self.address, request.port);
        let origin = format!("{scheme}://{address}").parse::<http::Uri>().map_err(|error| error.to_string())?;
        let sender = http2(stream).await.map_err(|error| format!("no HTTP/2 at {address}: {error}"))?;
        let channel =
            tower::service_fn(move |request: Request<tonic::body::Body>| sender.clone().send_request(request));

        let asked = HealthCheckRequest { service: request.service.clone() };
        let answer = HealthClient::with_origin(channel, origin).check(asked).await;
        match answer.map_err(|status| status.to_string())?.into_inner().status() {
            ServingStatus::Serving => Ok(StatusCode::OK),
            other => Err(format!("the application is {}", other.as_str_name())),
        }
    }
}

fn to_http(url: &Url, request: &HttpRequest, kubelet: &HeaderMap) -> http::Result<Request<Empty<Bytes>>> {
    let mut get = Request::get(&url[Position::BeforePath..Position::AfterQuery]).body(Empty::new())?;
    let headers = get.headers_mut();
    for (name, value) in &request.headers {
        headers.append(name, value.clone());
    }
    headers.entry(HOST).or_insert(HeaderValue::try_from(url.authority())?);
    for name in [USER_AGENT, ACCEPT] {
        if let Some(value) = kubelet.get(&name) {
            headers.entry(name).or_insert_with(|| value.clone());
        }
    }

    match request.protocol {
        HttpProtocol::Http1 => drop(headers.insert(CONNECTION, HeaderValue::from_static("close"))),
        // `:authority` takes the place of `Host`.
        HttpProtocol::Http2 => {
            let host = headers.remove(HOST).filter(|host| !host.is_empty());
            let authority = host.as_ref().map_or(url.authority().as_bytes(), HeaderValue::as_bytes);
            let uri = http::Uri::builder().scheme(url.scheme()).authority(authority);
            *get.uri_mut() = uri.path_and_query(&url[Position::BeforePath..Position::AfterQuery]).build()?;
        }
    }
    Ok(get)
}

/// Sends a request on a new connection. The head alone does not count: an application that stalls after it has failed.
async fn exchange(
    stream: Box<dyn Stream>,
    request: Request<Empty<Bytes>>,
    protocol: HttpProtocol,
) -> Result<response::Parts, Box<dyn Error + Send + Sync>> {
    let response = match protocol {
        HttpProtocol::Http1 => http1_client::send(stream, request).await?,
        HttpProtocol::Http2 => http2(stream).await?.send_request(request).await?,
    };

    let (head, body) = response.into_parts();
    match Limited::new(body, MAX_BODY).collect().await {
        Err(error) if !error.is::<LengthLimitError>() => Err(error),
        _ => Ok(head),
    }
}

/// Starts HTTP/2. The connection closes when the sender and its requests are dropped.
async fn http2<B>(stream: Box<dyn Stream>) -> hyper::Result<SendRequest<B>>
where
    B: Body<Data: Send, Error: Into<Box<dyn Error + Send + Sync>>> + Unpin + Send + 'static,
{
    let (sender, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
    // Errors of the connection also reach the response.
    telemetry::spawn(connection);
    Ok(sender)
}

/// Where the kubelet would ask next. It does not follow a redirect to another host, and takes it for success.
fn redirect(from: &Url, head: &response::Parts) -> Option<Url> {
    let to = head.headers.get(LOCATION).filter(|_| head.status.is_redirection())?;
    let to = from.join(str::from_utf8(to.as_bytes()).ok()?).ok()?;
    (to.host() == from.host() && matches!(to.scheme(), "http" | "https")).then_some(to)
}
