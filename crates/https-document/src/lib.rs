//! Gets a small public document over HTTPS: a trust bundle for the agent, or an issuer's keys for the hub.

mod freshness;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use bytes::Bytes;
use http::header::{CONNECTION, HOST, LOCATION};
use http::{Request, Response, StatusCode, Uri};
use http_body_util::{BodyExt as _, Empty, Limited};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

/// Timeout for a complete fetch.
const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_REDIRECTS: usize = 3;

/// A document that was fetched.
#[derive(Debug)]
pub struct Document {
    /// The body of the response.
    pub text: String,
    /// How long the server lets clients use the document without asking again; zero if it does not say.
    pub fresh_for: Duration,
}

/// The cause of an error of [`get`], if the server answered with a status other than 200.
#[derive(Debug, thiserror::Error)]
#[error("the endpoint returned {status}")]
pub struct ErrorResponse {
    /// The status of the response.
    pub status: StatusCode,
    /// The delay in the header `Retry-After`.
    pub retry_after: Option<Duration>,
}

impl ErrorResponse {
    /// Whether the server asks for fewer requests.
    pub fn is_throttling(&self) -> bool {
        self.status == StatusCode::TOO_MANY_REQUESTS || self.retry_after.is_some()
    }
}

/// Fetches the text at an HTTPS URL, following a few redirects. `tls` authenticates every server on the way.
pub async fn get(url: &str, tls: Arc<ClientConfig>, max_bytes: usize) -> Result<Document> {
    let url: Uri = url.parse()?;
    ensure!(url.scheme_str() == Some("https"), "the URL is not https");

    let fetched = tokio::time::timeout(TIMEOUT, follow_redirects(url, tls, max_bytes)).await;
    fetched.unwrap_or_else(|_| bail!("no response within {TIMEOUT:?}"))
}

async fn follow_redirects(mut url: Uri, tls: Arc<ClientConfig>, max_bytes: usize) -> Result<Document> {
    for _ in 0..=MAX_REDIRECTS {
        let response = Box::pin(request(&url, Arc::clone(&tls), max_bytes)).await?;
        match response.headers().get(LOCATION).filter(|_| response.status().is_redirection()) {
            Some(location) => url = redirected(&url, str::from_utf8(location.as_bytes())?)?,
            None => return document(response),
        }
    }
    bail!("the endpoint redirected more than {MAX_REDIRECTS} times")
}

fn document(response: Response<Bytes>) -> Result<Document> {
    let (head, body) = response.into_parts();
    if head.status != StatusCode::OK {
        let retry_after = backoff::retry_after(&head.headers, SystemTime::now());
        bail!(ErrorResponse { status: head.status, retry_after });
    }

    Ok(Document { text: String::from_utf8(body.into())?, fresh_for: freshness::fresh_for(&head.headers) })
}

fn redirected(from: &Uri, location: &str) -> Result<Uri> {
    let to: Uri = match from.authority().filter(|_| location.starts_with('/')) {
        Some(authority) => format!("https://{authority}{location}").parse()?,
        None => location.parse()?,
    };
    ensure!(to.scheme_str() == Some("https"), "the endpoint redirected to a URL that is not https");
    Ok(to)
}

async fn request(url: &Uri, tls: Arc<ClientConfig>, max_bytes: usize) -> Result<Response<Bytes>> {
    let authority = url.authority().context("the URL has no host")?;
    let host = authority.host().trim_matches(['[', ']']);
    let stream = TcpStream::connect((host, authority.port_u16().unwrap_or(443))).await?;
    let stream = TlsConnector::from(tls).connect(ServerName::try_from(host.to_owned())?, stream).await?;

    let request = Request::get(url.path_and_query().map_or("/", |target| target.as_str()));
    let request = request.header(HOST, authority.as_str()).header(CONNECTION, "close").body(Empty::<Bytes>::new())?;
    let (head, body) = http1_client::send(stream, request).await?.into_parts();

    let body = Limited::new(body, max_bytes).collect().await;
    let body = body.map_err(|error| anyhow!("cannot read the response (limit {max_bytes} bytes): {error}"))?;
    Ok(Response::from_parts(head, body.to_bytes()))
}
