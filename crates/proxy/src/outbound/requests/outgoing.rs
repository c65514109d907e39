//! The request that all attempts share.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use http::uri::Authority;
use http::{HeaderName, HeaderValue, Request, request};
use mesh::model::View;
use mesh::request::{Failure, RouteDecision, RouteOutcome};

use crate::error::UpstreamError;
use crate::http::body::{Body, Replay, UploadWatch};
use crate::http::headers;
use crate::outbound::context::IngressKind;
use crate::overload::Share;
use crate::records::access::AttemptedServer;
use crate::records::trace::OpenSpan;
use crate::transport::pool::connection::RESENDS_MAX;

/// Which attempt at a request this is, the first being 1.
const ATTEMPT_COUNT: HeaderName = HeaderName::from_static("x-envoy-attempt-count");
/// A body that takes longer to arrive is taken for a stream. Nothing else tells a unary gRPC call from a streaming one.
const BUFFER_TIMEOUT: Duration = Duration::from_millis(20);

/// One request that may be sent more than once.
pub(crate) struct OutgoingRequest<'a> {
    /// What it was decided on.
    pub(crate) view: &'a Arc<View>,
    pub(crate) head: &'a request::Parts,
    pub(crate) authority: &'a Authority,
    pub(crate) body: &'a Replay,
    pub(crate) upload: &'a UploadWatch,
    /// The request's share of the proxy's capacity; `None` for a call that the proxy itself makes.
    pub(crate) share: Option<&'a Share>,
    pub(crate) idempotent: bool,
    /// How it entered.
    pub(crate) ingress: &'a IngressKind,
    /// The number of the attempt.
    pub(crate) attempt: AtomicU32,
    /// How often it has met the close of a kept connection.
    pub(crate) resends: AtomicU32,
    pub(crate) attempted: &'a AttemptedServer,
    /// Its span, if it is sampled.
    pub(crate) span: Option<&'a OpenSpan>,
}

impl OutgoingRequest<'_> {
    /// Makes the edits that all attempts have in common. Call it before the head is lent to them.
    pub(crate) fn prepare(head: &mut request::Parts, ingress: &IngressKind) {
        head.headers.insert(ATTEMPT_COUNT, HeaderValue::from_static("1"));
        // Operators' header rules must not set the client's identity either.
        if !matches!(ingress, IngressKind::Gateway(_)) {
            head.headers.remove(headers::XFCC);
        }
    }

    /// A copy of the head has no spare room, so adding a decline token to it would move all its headers. This keeps a place.
    pub(crate) fn reserve_port_header(head: &mut request::Parts) {
        head.headers.insert(headers::PORT, HeaderValue::from_static(""));
    }

    /// Whether to send it again within an attempt that has met the close of a kept connection. A retry does that if it can.
    pub(crate) fn may_resend(&self, decision: &RouteDecision) -> bool {
        let policy = &decision.retry;
        let is_retried = decision.outcome != RouteOutcome::Passthrough
            && policy.attempts > 0
            && (!policy.configured || policy.retries_on(&Failure::Broken));
        !is_retried
            && self.idempotent
            && self.body.is_replayable()
            && self.resends.fetch_add(1, Ordering::Relaxed) < RESENDS_MAX
    }

    /// Returns whether the whole body is buffered, so that a decline cannot lose it.
    pub(crate) async fn buffer_body(&self) -> bool {
        !self.head.headers.contains_key(http::header::EXPECT) && self.body.buffer_whole(BUFFER_TIMEOUT).await
    }

    /// The copy for one attempt.
    pub(crate) fn request(&self) -> Result<Request<Body>, UpstreamError> {
        let body =
            self.body.attempt().ok_or_else(|| UpstreamError::connect("the request body cannot be sent again"))?;
        let mut request = Request::from_parts(self.head.clone(), body);
        if let later @ 2.. = self.attempt.load(Ordering::Relaxed) {
            request.headers_mut().insert(ATTEMPT_COUNT, later.into());
        }
        Ok(request)
    }
}
