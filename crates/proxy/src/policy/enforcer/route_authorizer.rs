//! Applies the `ExternalAuth` filter of a route to one request.
//!
//! The gateway's policies and the choice of the route come first and are not repeated, so an authorizer's changes affect neither.

use std::sync::Arc;
use std::time::Duration;

use http::{Request, StatusCode};
use identity::KeyedSemaphore;
use mesh::model::{ExternalAuth, ExternalAuthorizer, TokenRule};
use mesh::request::{apply_headers, is_reserved_for_proxies, may_authorizer_edit, route_authorizer};

use super::authorizer::{BodyPrefix, BodyPrefixError, Verdict, check_request};
use super::refusal_reason::RefusalReason;
use super::{Admission, DownstreamInfo, PolicyEvaluation, Refusal, clone_head};
use crate::calls::CallClient;
use crate::http::body::Body;
use crate::http::{headers, reply};

/// The most checks in progress for the routes of one namespace.
const PENDING_MAX: usize = 1024;
/// How long a client may take to send a body that the authorizer needs. No backend is involved yet that would end the wait.
const BODY_TIMEOUT: Duration = Duration::from_secs(60);

/// Counts the checks of each namespace, so that the requests behind a stalled authorizer cannot fill a shared gateway.
pub(crate) struct PendingChecks(KeyedSemaphore<String>);

impl Default for PendingChecks {
    fn default() -> Self {
        Self(KeyedSemaphore::new(PENDING_MAX))
    }
}

/// The check of one request.
pub(crate) struct RouteCheck<'a> {
    pub(crate) auth: &'a ExternalAuth,
    /// The namespace of the route.
    pub(crate) owner: &'a str,
    /// The timeout of the rule's requests.
    pub(crate) timeout: Option<Duration>,
    /// The gateway's token rules, whose headers the authorizer cannot change.
    pub(crate) tokens: &'a [Arc<TokenRule>],
    pub(crate) downstream: DownstreamInfo,
    /// Reaches the filter's backend.
    pub(crate) calls: CallClient,
    pub(crate) pending: &'a PendingChecks,
}

impl RouteCheck<'_> {
    /// Queries the authorizer, and makes its changes if it allows the request.
    pub(crate) async fn admit(&self, request: &mut Request<Body>) -> Result<Admission, Box<Refusal>> {
        let grpc = reply::is_grpc(request.headers());
        let mut evaluation = PolicyEvaluation::default();
        match self.decide(request, &mut evaluation).await {
            Ok(()) => Ok(evaluation.admit()),
            Err(reason) => Err(Box::new(reason.into_refusal(evaluation, request, &self.downstream, grpc))),
        }
    }

    async fn decide(
        &self,
        request: &mut Request<Body>,
        evaluation: &mut PolicyEvaluation,
    ) -> Result<(), RefusalReason> {
        let authorizer = route_authorizer(self.auth, self.timeout);
        apply_headers(&self.auth.earlier_edits, request.headers_mut());
        let body = read_body(&authorizer, request).await.map_err(RefusalReason::BodyUnavailable)?;
        let head = self.disclosed_head(request);
        // Counted only now, so that slow clients cannot use up the checks of a namespace.
        let mut verdict = match self.pending.0.for_key(self.owner.to_owned()).try_acquire_owned() {
            Ok(_permit) => check_request(&self.calls, &authorizer, &self.downstream, &head, &body).await,
            Err(_) => Verdict::Failed(format!("the namespace {} has {PENDING_MAX} checks in progress", self.owner)),
        };
        self.restrict(&mut verdict);
        // The backend trusts these headers, so the client's values must go even if the authorizer sets none.
        for name in self.auth.response_headers.iter().filter(|name| self.may_edit(name)) {
            request.headers_mut().remove(name);
        }
        evaluation.follow_verdict(&authorizer, verdict, request)
    }

    /// The head that the check is made from. An HTTP check selects its headers itself.
    fn disclosed_head(&self, request: &Request<Body>) -> Request<()> {
        let mut head = clone_head(request);
        let listed = &self.auth.request_headers;
        if self.auth.grpc && !listed.is_empty() {
            let is_hidden = |name: &str| name != "host" && !listed.iter().any(|it| it == name);
            for name in request.headers().keys().filter(|name| is_hidden(name.as_str())) {
                head.headers_mut().remove(name);
            }
        }
        head
    }

    /// Drops the parts of a verdict that the route's owner has no right to.
    fn restrict(&self, verdict: &mut Verdict) {
        match verdict {
            Verdict::Allowed(edits) => {
                edits.set.retain(|edit| self.may_edit(edit.name.as_str()));
                edits.remove.retain(|name| self.may_edit(name.as_str()));
                edits.response.retain(|edit| !is_reserved_for_proxies(edit.name.as_str()));
            }
            Verdict::Denied(response) => {
                headers::strip_envoy_headers(&mut response.headers);
                // An interim status cannot end a request.
                if response.status.is_informational() {
                    response.status = StatusCode::FORBIDDEN;
                }
            }
            Verdict::Failed(_) | Verdict::Invalid(_) => {}
        }
    }

    fn may_edit(&self, name: &str) -> bool {
        may_authorizer_edit(self.auth, self.tokens, name)
    }
}

/// Reads the body if the authorizer needs it. The request keeps its whole body.
async fn read_body(
    authorizer: &ExternalAuthorizer,
    request: &mut Request<Body>,
) -> Result<BodyPrefix, BodyPrefixError> {
    let reading = BodyPrefix::read(std::mem::take(request.body_mut()), authorizer.body);
    let late = |_| BodyPrefixError::Broken(format!("it did not arrive within {} s", BODY_TIMEOUT.as_secs()));
    let (prefix, whole) = tokio::time::timeout(BODY_TIMEOUT, reading).await.map_err(late)??;
    *request.body_mut() = whole;
    Ok(prefix)
}

#[cfg(test)]
mod tests;
