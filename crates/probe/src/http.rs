//! Requests to admin listeners, each with its own deadline.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::{Failure, Raw, Route};
use bytes::Bytes;
use http::{Method, Request, StatusCode};
use http_body_util::{BodyExt, Full, Limited};
use tokio::net::TcpStream;

use crate::call::Stream;
use crate::kept::{BODY_MAX, KeptConnections, SendError};

/// Why a request to an admin listener failed.
#[derive(Debug, thiserror::Error)]
pub enum GetError {
    /// It does not accept connections.
    #[error("cannot connect to {address}")]
    Connect {
        /// The address of the HTTP listener.
        address: SocketAddr,
        /// The error from the operating system.
        source: std::io::Error,
    },
    /// There was no response within the deadline.
    #[error("{address} did not respond within {} ms", within.as_millis())]
    Timeout {
        /// The address of the HTTP listener.
        address: SocketAddr,
        /// How long the client waited.
        within: Duration,
    },
    /// The connection broke or did not use HTTP.
    #[error("the connection to {address} broke: {why}")]
    Broken {
        /// The address of the HTTP listener.
        address: SocketAddr,
        /// Why the exchange failed.
        why: String,
    },
    /// The listener does not show the page to this client.
    #[error("{address}: {}; hint: {}", failure.error, failure.hint.as_deref().unwrap_or_default())]
    Denied {
        /// The address of the HTTP listener.
        address: SocketAddr,
        /// The listener's reason, and its hint.
        failure: Failure,
    },
    /// The response is not JSON.
    #[error("{address}{path} returned {status}, not JSON: {body}")]
    NotJson {
        /// The address of the HTTP listener.
        address: SocketAddr,
        /// The path that was requested.
        path: String,
        /// The status of the response.
        status: StatusCode,
        /// The beginning of the body.
        body: String,
    },
    /// The JSON is not the document of the route.
    #[error("{address}{path} returned an unexpected document: {why}")]
    Unexpected {
        /// The address of the HTTP listener.
        address: SocketAddr,
        /// The path of the route.
        path: &'static str,
        /// What does not match.
        why: String,
    },
}

/// `GET http://<address><path>`.
pub async fn get(address: SocketAddr, path: &str, within: Duration) -> Result<(StatusCode, Bytes), GetError> {
    match tokio::time::timeout(within, exchange(address, path)).await {
        Ok(answer) => answer,
        Err(_) => Err(GetError::Timeout { address, within }),
    }
}

/// Like `get`, but over a connection that stays open.
pub async fn get_kept(kept: &KeptConnections, path: &str, within: Duration) -> Result<(StatusCode, Bytes), GetError> {
    let address = kept.address();
    let sent = tokio::time::timeout(within, kept.send(request(address, path)?)).await;

    match sent.map_err(|_| GetError::Timeout { address, within })? {
        Ok(response) => Ok((response.status(), response.into_body())),
        Err(SendError::Connect(source)) => Err(GetError::Connect { address, source }),
        Err(SendError::Unanswered(error)) => Err(GetError::Broken { address, why: error.to_string() }),
        Err(SendError::Truncated(error)) => Err(GetError::Broken { address, why: error.to_string() }),
    }
}

/// Like `get`, but requires a success status and parses the body as JSON.
pub async fn get_json(address: SocketAddr, path: &str, within: Duration) -> Result<serde_json::Value, GetError> {
    parse_json(address, path, get(address, path, within).await?)
}

/// Requests the document of a route.
pub async fn get_document<R: Route>(address: SocketAddr, route: &R, within: Duration) -> Result<R::Document, GetError> {
    parse_document(address, route, get(address, &route.target(), within).await?)
}

/// The document in the response to a route.
pub fn parse_document<R: Route>(
    address: SocketAddr,
    route: &R,
    (status, body): (StatusCode, Bytes),
) -> Result<R::Document, GetError> {
    if status.is_success()
        && let Ok(document) = serde_json::from_slice(&body)
    {
        return Ok(document);
    }

    // Going through untyped JSON is slower, but tells the errors apart.
    read_document::<R>(address, &Raw::from_json(parse_json(address, &route.target(), (status, body))?))
}

/// Parses the response to a route.
pub fn read_document<R: Route>(address: SocketAddr, response: &Raw<R::Document>) -> Result<R::Document, GetError> {
    response.read().map_err(|error| GetError::Unexpected { address, path: R::PATH, why: error.to_string() })
}

/// The JSON of a response with a success status.
pub fn parse_json(
    address: SocketAddr,
    path: &str,
    (status, body): (StatusCode, Bytes),
) -> Result<serde_json::Value, GetError> {
    if status == StatusCode::FORBIDDEN
        && let Ok(failure) = serde_json::from_slice(&body)
    {
        return Err(GetError::Denied { address, failure });
    }

    let parsed = if status.is_success() { serde_json::from_slice(&body).ok() } else { None };
    parsed.ok_or_else(|| {
        let body: String = String::from_utf8_lossy(&body).trim().chars().take(300).collect();
        GetError::NotJson { address, path: path.to_owned(), status, body }
    })
}

async fn exchange(address: SocketAddr, path: &str) -> Result<(StatusCode, Bytes), GetError> {
    let stream = TcpStream::connect(address).await.map_err(|source| GetError::Connect { address, source })?;
    get_over(stream, address, path).await
}

/// Like `exchange`, but over a connection that exists, such as a forwarded port, and without a deadline.
pub async fn get_over(stream: impl Stream, address: SocketAddr, path: &str) -> Result<(StatusCode, Bytes), GetError> {
    let broken = |why: String| GetError::Broken { address, why };
    let request = request(address, path)?;
    let response = http1_client::send(stream, request).await.map_err(|error| broken(error.to_string()))?;
    let status = response.status();
    let body = Limited::new(response.into_body(), BODY_MAX).collect().await;
    let body = body.map_err(|error| broken(error.to_string()))?;
    Ok((status, body.to_bytes()))
}

fn request(address: SocketAddr, path: &str) -> Result<Request<Full<Bytes>>, GetError> {
    let request = Request::builder().method(Method::GET).uri(path).header(http::header::HOST, address.to_string());
    request.body(Full::default()).map_err(|error| GetError::Broken { address, why: error.to_string() })
}
