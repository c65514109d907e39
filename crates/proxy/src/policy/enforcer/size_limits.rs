//! Size limits of request bodies.

use http::Request;
use http_body::Body as _;
use mesh::model::{InboundPolicy, Reason};

use super::PolicyEvaluation;
use super::refusal_reason::RefusalReason;
use crate::http::body::{self, Body, LimitedBody};

/// Applies the size limit to a request's body. One whose declared length is too large is rejected before it counts anywhere.
pub(super) fn limit_body(
    policy: &InboundPolicy,
    request: &mut Request<Body>,
    evaluation: &mut PolicyEvaluation,
) -> Result<(), RefusalReason> {
    let Some(limit) = mesh::request::body_limit(policy) else { return Ok(()) };
    if request.body().size_hint().lower() > limit.max_bytes {
        evaluation.reasons.push(Reason::Rule { origin: limit.origin.clone() });
        return Err(RefusalReason::TooLarge);
    }
    let body = std::mem::replace(request.body_mut(), body::empty());
    let (body, oversize) = LimitedBody::wrap(body, limit.max_bytes);
    *request.body_mut() = body;
    request.extensions_mut().insert(oversize);
    Ok(())
}
