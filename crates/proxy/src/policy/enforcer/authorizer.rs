//! External authorizers, which CUSTOM policies query.
//!
//! One request and one response, by gRPC (`envoy.service.auth.v3`) or HTTP. An authorizer that cannot be reached, times
//! out or responds with invalid data has failed; the provider's `failOpen` decides what follows.

mod body_prefix;
mod grpc;
mod http_check;

use std::future::Future;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, Request, Response, StatusCode};
use mesh::model::{ExternalAuthorizer, ExternalAuthorizerProtocol};

use super::{DownstreamInfo, ResponseHeaders};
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
}

/// Changes to a request.
#[derive(Debug, Default)]
pub(super) struct RequestEdits {
    pub(super) set: Vec<HeaderEdit>,
    pub(super) remove: Vec<HeaderName>,
    pub(super) query_set: Vec<(String, String)>,
    pub(super) query_remove: Vec<String>,
    pub(super) response: ResponseHeaders,
}

/// One header that an authorizer sets.
#[derive(Debug)]
pub(super) struct HeaderEdit {
    pub(super) name: HeaderName,
    pub(super) value: http::HeaderValue,
    pub(super) action: AppendAction,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AppendAction {
    Append,
    AddIfAbsent,
    Overwrite,
    OverwriteIfPresent,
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

impl RequestEdits {
    /// Applies the changes. An authorizer cannot change headers that frame a message or name its target.
    pub(super) fn apply<B>(&self, request: &mut Request<B>) {
        let headers = request.headers_mut();
        for name in self.remove.iter().filter(|name| !is_framing(name)) {
            headers.remove(name);
        }
        for edit in self.set.iter().filter(|edit| !is_framing(&edit.name)) {
            edit.apply(headers);
        }
        if self.query_set.is_empty() && self.query_remove.is_empty() {
            return;
        }
        let named = |pair: &str, name: &str| pair.split('=').next() == Some(name);
        let replaced = |pair: &&str| {
            self.query_set.iter().any(|(name, _)| named(pair, name))
                || self.query_remove.iter().any(|name| named(pair, name))
        };
        let query = request.uri().query().unwrap_or_default();
        let kept = query.split('&').filter(|pair| !pair.is_empty() && !replaced(pair)).map(str::to_owned);
        let pairs: Vec<String> =
            kept.chain(self.query_set.iter().map(|(name, value)| format!("{name}={value}"))).collect();
        let path = request.uri().path();
        let target = if pairs.is_empty() { path.to_owned() } else { format!("{path}?{}", pairs.join("&")) };
        crate::http::headers::set_path_and_query(request, &target);
    }
}

impl HeaderEdit {
    pub(super) fn apply(&self, headers: &mut HeaderMap) {
        let (name, value) = (self.name.clone(), self.value.clone());
        match self.action {
            AppendAction::Append => {
                headers.append(name, value);
            }
            AppendAction::AddIfAbsent if headers.contains_key(&name) => {}
            AppendAction::OverwriteIfPresent if !headers.contains_key(&name) => {}
            AppendAction::AddIfAbsent | AppendAction::Overwrite | AppendAction::OverwriteIfPresent => {
                headers.insert(name, value);
            }
        }
    }
}

async fn call(
    calls: &CallClient,
    authorizer: &ExternalAuthorizer,
    request: Request<Body>,
) -> Result<Response<Body>, UpstreamError> {
    calls.call(&authorizer.destination, request, authorizer.timeout).await
}

/// Headers that an authorizer cannot change.
fn is_framing(name: &HeaderName) -> bool {
    use http::header::{CONNECTION, CONTENT_LENGTH, HOST, TE, TRANSFER_ENCODING, UPGRADE};
    [HOST, CONTENT_LENGTH, TRANSFER_ENCODING, CONNECTION, TE, UPGRADE].contains(name)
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
