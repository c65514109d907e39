//! Enforces rate limits and the size limits of request bodies.

use http::Request;
use http::header::CONTENT_LENGTH;
use mesh::model::{BodyLimit, Reason, RouteLimits};
use mesh::request::{ApplicableRateLimit, Claims, parse_value, with_route_limits};
use rate_limit::{Decision, RateLimiter};

use super::downstream::{DownstreamInfo, with_access_request};
use super::outcome::{Admission, PolicyEvaluation, Refusal};
use super::rate_limit_headers::headers;
use super::refusal_reason::RefusalReason;
use crate::http::body::{Body, LimitedBody};
use crate::http::reply::is_grpc;

const FALLBACK: &str = "a shared rate limit was counted locally: the agent was late, or did not have the limit";

/// The rate limits of a gateway for one request. They are counted together with those of its route, so that a request
/// which one of them rejects costs the others nothing.
#[derive(Debug, Clone)]
pub struct PendingLimits {
    pub(super) limiter: RateLimiter,
    pub(super) of_gateway: Vec<ApplicableRateLimit>,
}

impl PendingLimits {
    pub(crate) fn is_empty(&self) -> bool {
        self.of_gateway.is_empty()
    }

    /// Decides on a request whose route is known.
    pub(crate) async fn admit(
        &self,
        route: Option<&RouteLimits>,
        downstream: &DownstreamInfo,
        claims: Option<&Claims>,
        request: &mut Request<Body>,
    ) -> Result<Admission, Box<Refusal>> {
        let mut evaluation = PolicyEvaluation::default();
        let limits = with_access_request(downstream, Some(&*request), claims, |access| {
            with_route_limits(&self.of_gateway, route, access)
        });
        let decided = async {
            limit_body(route.and_then(|route| route.body.as_deref()), request, &mut evaluation)?;
            limit_rate(&self.limiter, &limits, &mut evaluation).await
        };
        match decided.await {
            Ok(()) => Ok(evaluation.admit()),
            Err(reason) => {
                Err(Box::new(reason.into_refusal(evaluation, request, downstream, is_grpc(request.headers()))))
            }
        }
    }
}

/// Applies the size limit to a request's body. One whose declared length is too large is rejected before it counts anywhere.
pub(super) fn limit_body(
    limit: Option<&BodyLimit>,
    request: &mut Request<Body>,
    evaluation: &mut PolicyEvaluation,
) -> Result<(), RefusalReason> {
    let Some(limit) = limit else { return Ok(()) };
    // The size hint of an HTTP/1 body does not have the length.
    let declared: Option<u64> = request.headers().get(CONTENT_LENGTH).and_then(parse_value);
    if declared.is_some_and(|length| length > limit.max_bytes) {
        evaluation.reasons.push(Reason::Rule { origin: limit.origin.clone() });
        return Err(RefusalReason::TooLarge);
    }
    let body = std::mem::take(request.body_mut());
    *request.body_mut() = LimitedBody::wrap(body, limit.max_bytes, request.extensions_mut());
    Ok(())
}

/// Takes a token of every limit, or rejects the request.
pub(super) async fn limit_rate(
    limiter: &RateLimiter,
    limits: &[ApplicableRateLimit],
    evaluation: &mut PolicyEvaluation,
) -> Result<(), RefusalReason> {
    if limits.is_empty() {
        return Ok(());
    }
    let Decision { statuses, is_fallback } = limiter.take(limits).await;
    evaluation.reasons.extend(is_fallback.then(|| Reason::Note { text: FALLBACK.to_owned() }));
    evaluation.response.set_all(headers(limits, &statuses));
    let Some((exceeded, _)) = limits.iter().zip(statuses).find(|(_, status)| !status.allowed) else { return Ok(()) };
    evaluation.reasons.push(Reason::Rule { origin: exceeded.limit.origin.clone() });
    Err(RefusalReason::RateLimited)
}
