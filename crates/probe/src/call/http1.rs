//! HTTP/1.1 in absolute form.

use anyhow::{Context, Result, anyhow};
use http::{HeaderMap, HeaderValue, Request, Response, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;

use super::request::{Call, Reply, Stream};
use crate::kept::{KeptConnections, SendError};

const TRUNCATED: &str = "the response was truncated";

pub(super) async fn send(call: &Call, stream: impl Stream) -> Result<Reply> {
    let response = http1_client::send(stream, with_host(call)?).await;
    collect(response.with_context(|| unanswered(call))?).await
}

pub(super) async fn send_kept(call: &Call, kept: &KeptConnections) -> Result<Reply> {
    let response = kept.send(with_host(call)?).await.map_err(|error| match error {
        SendError::Connect(error) => anyhow!(error).context(format!("cannot connect to the sidecar {}", call.proxy)),
        SendError::Unanswered(error) => anyhow!(error).context(unanswered(call)),
        SendError::Truncated(error) => anyhow!(error).context(TRUNCATED),
    });

    let (head, body) = response?.into_parts();
    Ok(Reply { status: Some(head.status), grpc_status: None, headers: head.headers, body, trailers: HeaderMap::new() })
}

fn unanswered(call: &Call) -> String {
    format!("{} did not respond", call.url)
}

fn with_host(call: &Call) -> Result<Request<Full<bytes::Bytes>>> {
    let mut request = request(call)?;
    if !request.headers().contains_key(header::HOST) {
        let authority = call.url.authority().context("the URL has no host")?;
        request.headers_mut().insert(header::HOST, HeaderValue::from_str(authority.as_str())?);
    }
    Ok(request)
}

pub(super) fn request(call: &Call) -> Result<Request<Full<bytes::Bytes>>> {
    let mut request = Request::new(Full::new(call.body.clone()));
    *request.method_mut() = call.method.clone();
    *request.uri_mut() = call.url.clone();
    *request.headers_mut() = call.headers.clone();
    Ok(request)
}

/// Reads the whole response with its trailers.
pub(super) async fn collect(response: Response<Incoming>) -> Result<Reply> {
    let (head, body) = response.into_parts();
    let body = body.collect().await.context(TRUNCATED)?;
    let trailers: HeaderMap = body.trailers().cloned().unwrap_or_default();
    Ok(Reply { status: Some(head.status), grpc_status: None, headers: head.headers, body: body.to_bytes(), trailers })
}
