//! The request for the application's metrics.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use bytes::Bytes;
use dial::Dialer;
use http::header::{ACCEPT, ACCEPT_ENCODING, AUTHORIZATION, CONNECTION, CONTENT_TYPE, HOST, LOCATION, USER_AGENT};
use http::{HeaderMap, Request, StatusCode};
use http_body_util::Empty;
use hyper::body::Incoming;
use hyper::client::conn::http1::Builder;
use telemetry::Format;
use tokio::net::TcpStream;
use url::{Position, Url};

/// The header in which Prometheus says how long it waits.
pub(super) const TIMEOUT_HEADER: &str = "x-prometheus-scrape-timeout-seconds";
/// Frameworks commonly redirect `/metrics` to `/metrics/`.
const MAX_REDIRECTS: usize = 3;
/// The most that one scrape buffers of the application's response, in bytes.
const READ_BUFFER: usize = 64 * 1024;
const OPEN_METRICS: &str = "application/openmetrics-text";

/// The application's metrics endpoint.
pub(super) struct Endpoint {
    /// Its host is the pod's IP address.
    pub(super) url: Url,
    pub(super) dialer: Dialer,
}

impl Endpoint {
    /// Returns the format that the application chose, and the unread body.
    pub(super) async fn get(&self, scraper: &HeaderMap, preferred: Format) -> Result<(Format, Incoming), String> {
        let mut url = self.url.clone();
        for _ in 0..=MAX_REDIRECTS {
            let request = request(&url, scraper, preferred).map_err(|error| error.to_string())?;
            let stream = self.connect().await.map_err(|error| format!("cannot connect: {error}"))?;
            let response = http1_client::send_with(Builder::new().max_buf_size(READ_BUFFER), stream, request).await;
            let (head, body) = response.map_err(|error| error.to_string())?.into_parts();
            let header = |name| head.headers.get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok());
            if head.status == StatusCode::OK {
                let is_open = header(CONTENT_TYPE).is_some_and(|it| it.to_ascii_lowercase().starts_with(OPEN_METRICS));
                return Ok((if is_open { Format::OpenMetrics } else { Format::Prometheus }, body));
            }
            let next = header(LOCATION).filter(|_| head.status.is_redirection()).and_then(|to| url.join(to).ok());
            let next = next.filter(|next| next.origin() == self.url.origin());
            url = next.ok_or_else(|| format!("the application responded with {}", head.status))?;
        }
        Err(format!("more than {MAX_REDIRECTS} redirects"))
    }

    /// Connects to the pod's address as Prometheus would, and then to localhost as Istio does.
    async fn connect(&self) -> io::Result<TcpStream> {
        let address = self.url.socket_addrs(|| None)?.pop().ok_or(io::ErrorKind::AddrNotAvailable)?;
        match self.dialer.connect(address).await {
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {
                self.dialer.connect(SocketAddr::new(Ipv4Addr::LOCALHOST.into(), address.port())).await
            }
            connected => connected,
        }
    }
}

fn request(url: &Url, scraper: &HeaderMap, preferred: Format) -> http::Result<Request<Empty<Bytes>>> {
    let accept = match preferred {
        Format::OpenMetrics => "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5",
        Format::Prometheus => "text/plain;version=0.0.4",
    };
    let mut request = Request::get(&url[Position::BeforePath..Position::AfterQuery])
        .header(HOST, &url[Position::BeforeHost..Position::AfterPort])
        .header(ACCEPT, accept)
        .header(ACCEPT_ENCODING, "identity")
        .header(CONNECTION, "close");
    for name in [AUTHORIZATION.as_str(), USER_AGENT.as_str(), TIMEOUT_HEADER] {
        if let Some(value) = scraper.get(name) {
            request = request.header(name, value);
        }
    }
    request.body(Empty::new())
}
