//! Requests to the application, as the kubelet makes them.

use std::error::Error;
use std::net::{IpAddr, SocketAddr};

use bytes::Bytes;
use dial::Dialer;
use http::header::{ACCEPT, CONNECTION, HOST, LOCATION, USER_AGENT};
use http::{HeaderMap, HeaderName, HeaderValue, Request, StatusCode, response};
use http_body_util::{BodyExt as _, Empty, LengthLimitError, Limited};
use hyper_util::rt::TokioIo;
use mesh::model::{OriginateTls, View};
use proxy::tls::TlsOriginator;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tonic::transport::Endpoint;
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
}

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
        let stream = self.connect(url.port_or_known_default().unwrap_or(request.port)).await?;
        let get = to_http(url, request, kubelet).map_err(|error| error.to_string())?;
        if url.scheme() != "https" {
            return exchange(stream, get).await.map_err(|error| error.to_string());
        }
        // Like the kubelet, which does not know whom to trust.
        let tls = OriginateTls { insecure_skip_verify: true, ..OriginateTls::default() };
        let host = self.address.to_string();
        let stream = self.tls.connect(stream, &tls, &host, &View::default(), &[]).await;
        exchange(stream.map_err(|error| error.to_string())?, get).await.map_err(|error| error.to_string())
    }

    /// Asks for the health of a service by gRPC's own protocol for it.
    pub(super) async fn check_grpc(&self, request: &GrpcRequest) -> Result<StatusCode, String> {
        let (dialer, address) = (self.dialer, SocketAddr::new(self.address, request.port));
        let connector = tower::service_fn(move |_| async move { dialer.connect(address).await.map(TokioIo::new) });
        let endpoint = Endpoint::from_shared(format!("http://{address}")).map_err(|error| error.to_string())?;
        let channel = endpoint.connect_with_connector(connector).await;
        let channel = channel.map_err(|_| format!("cannot connect to {address}"))?;
        let asked = HealthCheckRequest { service: request.service.clone() };
        let answer = HealthClient::new(channel).check(asked).await;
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
    headers.insert(CONNECTION, HeaderValue::from_static("close"));
    Ok(get)
}

/// Sends a request on a new connection. The head alone does not count: an application that stalls after it has failed.
async fn exchange(
    io: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    request: Request<Empty<Bytes>>,
) -> Result<response::Parts, Box<dyn Error + Send + Sync>> {
    let (head, body) = http1_client::send(io, request).await?.into_parts();
    match Limited::new(body, MAX_BODY).collect().await {
        Err(error) if !error.is::<LengthLimitError>() => Err(error),
        _ => Ok(head),
    }
}

/// Where the kubelet would ask next. It does not follow a redirect to another host, and takes it for success.
fn redirect(from: &Url, head: &response::Parts) -> Option<Url> {
    let to = head.headers.get(LOCATION).filter(|_| head.status.is_redirection())?;
    let to = from.join(str::from_utf8(to.as_bytes()).ok()?).ok()?;
    (to.host() == from.host() && matches!(to.scheme(), "http" | "https")).then_some(to)
}
