//! External authorizers, which CUSTOM policies and the `ExternalAuth` filters of routes query.
//!
//! One request and one response, by gRPC (`envoy.service.auth.v3`) or HTTP. An authorizer that cannot be reached, times
//! out or responds with invalid data has failed; the provider's `failOpen` decides what follows.

mod body_prefix;
mod grpc;
mod grpc_attributes;
mod http_check;
mod http_request;

use std::future::Future;

use bytes::Bytes;
use http::{HeaderMap, Request, Response, StatusCode};
use mesh::model::{ExternalAuthorizer, ExternalAuthorizerProtocol};

use super::downstream::DownstreamInfo;
use super::edits::RequestEdits;
use crate::calls::CallClient;
use crate::error::UpstreamError;
use crate::http::body::Body;

pub(super) use body_prefix::{BodyPrefix, BodyPrefixError};

/// The verdict of an authorizer.
#[derive(Debug)]
pub(super) enum Verdict {
    /// The request is forwarded with these changes.
    Allowed(Box<RequestEdits>),
    /// The client gets this response.
    Denied(Box<DeniedResponse>),
    /// There is no verdict.
    Failed(String),
    /// The check cannot be built, or its changes cannot be made. A client may be able to cause this, so `failOpen` does not
    /// apply.
    Invalid(String),
}

/// The response of an authorizer that denies.
#[derive(Debug)]
pub(super) struct DeniedResponse {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

/// Queries about a request; its head stays as it is.
pub(super) async fn check_request(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
    request: &Request<()>,
    body_prefix: &BodyPrefix,
) -> Verdict {
    let check = async {
        match &authorizer.protocol {
            ExternalAuthorizerProtocol::Grpc => {
                grpc::check(calls, authorizer, downstream, Some((request, body_prefix))).await
            }
            ExternalAuthorizerProtocol::Http { .. } => {
                http_check::check(calls, authorizer, downstream, request, body_prefix).await
            }
        }
    };
    with_timeout(authorizer, check).await
}

/// Queries about a connection whose bytes are opaque; there is nothing to change.
pub(super) async fn check_connection(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    downstream: &DownstreamInfo,
) -> Verdict {
    with_timeout(authorizer, grpc::check(calls, authorizer, downstream, None)).await
}

async fn with_timeout(authorizer: &ExternalAuthorizer, check: impl Future<Output = Verdict>) -> Verdict {
    let late = || Verdict::Failed(format!("no response within {} ms", authorizer.timeout.as_millis()));
    tokio::time::timeout(authorizer.timeout, Box::pin(check)).await.unwrap_or_else(|_| late())
}

async fn call(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    request: Request<Body>,
) -> Result<Response<Body>, UpstreamError> {
    calls.call(&authorizer.destination, request, authorizer.timeout).await
}

/// Reads a short response completely.
async fn read(body: Body) -> Result<(Bytes, Option<HeaderMap>), String> {
    use http_body_util::{BodyExt, Limited};
    /// The maximum size of a response.
    const ANSWER_MAX: usize = 1 << 20;
    let collected = Limited::new(body, ANSWER_MAX).collect().await.map_err(|error| error.to_string())?;
    let trailers = collected.trailers().cloned();
    Ok((collected.to_bytes(), trailers))
}
