//! Forwards a request to the targets of its decision: attempts within limits and deadlines.

use std::sync::atomic::Ordering;
use std::time::Duration;

use http::{HeaderName, Response};
use mesh::model::Protocol;
use mesh::request::{Failure, Outcome, ResponseStatus, RouteDecision, RouteOutcome};

use super::Engine;
use super::attempt::{Attempts, DeferredOutcome, RetrySafety, SelectedTarget, refusal_error};
use super::exchange::{Exchange, Origin, OutgoingRequest, unreached_server, upstream_protocol};
use crate::error::{UpstreamError, flag};
use crate::http::body::{self, Body, BodyEnd, BodyOutcome, Oversize, Replay};
use crate::http::reply;
use crate::policy::circuit_breaker::Permit;
use crate::records::access::Party;
use crate::records::metrics::MetricEvent;
use crate::transport::pool::plain::UpstreamProtocol;

static RATE_LIMITED: HeaderName = HeaderName::from_static("x-envoy-ratelimited");

/// A response and what is known about it.
pub(super) struct ForwardedResponse {
    pub(super) exchange: Exchange,
    /// Keeps the target counted as busy.
    chosen: Option<SelectedTarget>,
    permit: Option<Permit>,
    pub(super) flag: Option<&'static str>,
    pub(super) attempts: u32,
    /// Why a failed response that is passed on was not retried.
    pub(super) why: Option<&'static str>,
    /// Takes the gRPC status of the trailers.
    pub(super) deferred_outcome: Option<DeferredOutcome>,
}

impl From<Exchange> for ForwardedResponse {
    fn from(exchange: Exchange) -> Self {
        Self { exchange, chosen: None, permit: None, flag: None, attempts: 1, why: None, deferred_outcome: None }
    }
}

impl ForwardedResponse {
    /// The response, and what must outlive its body.
    pub(super) fn into_parts(self) -> (Response<Body>, impl Send + 'static) {
        let Exchange { response, lease, .. } = self.exchange;
        (response, (lease, self.chosen.map(|chosen| chosen.load), self.permit))
    }
}

/// There is no response to pass on.
pub(super) struct ForwardError {
    pub(super) error: UpstreamError,
    pub(super) attempts: u32,
    pub(super) why: Option<&'static str>,
}

impl From<UpstreamError> for ForwardError {
    fn from(error: UpstreamError) -> Self {
        Self { error, attempts: 0, why: None }
    }
}

/// Resolves when the route timeout expires, counted from when the whole request was read (as in Envoy); never without a
/// timeout.
pub(super) fn route_timeout(timeout: Option<Duration>, body: &Replay) -> impl Future<Output = ()> + Send + use<> {
    // Boxed: most routes have none.
    let expiry = timeout.filter(|timeout| !timeout.is_zero()).map(|timeout| {
        let fully_read = body.fully_read();
        Box::pin(async move {
            fully_read.cancelled().await;
            tokio::time::sleep(timeout).await;
        })
    });
    async move {
        match expiry {
            Some(expiry) => expiry.await,
            None => std::future::pending().await,
        }
    }
}

impl Engine {
    /// Forwards a request by its decision, as long as its body is not too large.
    pub(super) async fn dispatch(
        &self,
        decision: &RouteDecision,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<ForwardedResponse, ForwardError> {
        tokio::select! {
            biased;
            () = Oversize::of(&outgoing.head.extensions) => Err(ForwardError::from(UpstreamError::too_large())),
            answered = self.dispatch_whole(decision, outgoing) => answered,
        }
    }

    async fn dispatch_whole(
        &self,
        decision: &RouteDecision,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<ForwardedResponse, ForwardError> {
        match &decision.outcome {
            RouteOutcome::Refuse | RouteOutcome::Redirect { .. } | RouteOutcome::Direct => {
                Err(ForwardError::from(refusal_error(decision)))
            }
            RouteOutcome::Passthrough => {
                let expired = route_timeout(decision.timeout, outgoing.body);
                tokio::select! {
                    exchanged = Box::pin(self.pass_through(decision, outgoing)) => Ok(ForwardedResponse::from(exchanged?)),
                    () = expired => Err(ForwardError::from(UpstreamError::timeout(decision.timeout.unwrap_or_default()))),
                }
            }
            RouteOutcome::Forward { .. } => self.forward(decision, outgoing).await,
        }
    }

    /// Makes attempts until one gets a response or no other is allowed.
    async fn forward(
        &self,
        decision: &RouteDecision,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<ForwardedResponse, ForwardError> {
        let mut attempts = Attempts::new(self, decision);
        attempts.destination.circuit_breaker.record_request(&decision.policy);
        let expired = route_timeout(decision.timeout, outgoing.body);
        tokio::pin!(expired);
        loop {
            let Some(chosen) = attempts.next() else {
                return Err(ForwardError { attempts: attempts.made, ..ForwardError::from(attempts.no_target_error()) });
            };
            outgoing.attempt.store(attempts.made, Ordering::Relaxed);
            if attempts.made > 1 {
                outgoing.attempted.take();
            }
            if let Some(span) = outgoing.span {
                span.attempt_started();
            }
            let tried = tokio::select! {
                biased;
                tried = self.attempt(&attempts, &chosen, decision, outgoing) => tried,
                () = expired.as_mut() => Err(UpstreamError::timeout(decision.timeout.unwrap_or_default())),
            };
            let (error, failed_response) = match tried {
                Ok((exchange, permit)) => {
                    let deferred_outcome = attempts
                        .deferred_outcome(&chosen, decision)
                        .filter(|_| awaits_grpc_trailers(&exchange.response));
                    match &deferred_outcome {
                        Some(_) => attempts.mark_reachable(&chosen),
                        None => attempts.record_success(&chosen, outcome_of(&exchange.response)),
                    }
                    match retriable_response_error(decision, &exchange.response) {
                        None => {
                            let (chosen, permit, attempts) = (Some(chosen), Some(permit), attempts.made);
                            return Ok(ForwardedResponse {
                                exchange,
                                chosen,
                                permit,
                                flag: None,
                                attempts,
                                why: None,
                                deferred_outcome,
                            });
                        }
                        Some(error) => (error, Some((exchange, permit))),
                    }
                }
                Err(error) => {
                    count_failure(&attempts, &chosen, &error);
                    if error.flag != flag::UPSTREAM_OVERFLOW {
                        outgoing.attempted.set_if_unknown(|| unreached_server(outgoing.view, decision, &chosen.target));
                    }
                    (error, None)
                }
            };
            tracing::debug!(%error, attempt = attempts.made, "an attempt failed");
            if let Some(span) = outgoing.span {
                span.attempt_failed(attempts.made, chosen.key.to_string(), error.message.clone());
            }
            let repeatable = RetrySafety { idempotent: outgoing.idempotent, replayable: outgoing.body.is_replayable() };
            let again = tokio::select! {
                biased;
                again = Box::pin(attempts.retry(chosen, &error, repeatable)) => again,
                () = expired.as_mut() => {
                    attempts.count(MetricEvent::Timeout);
                    return Err(ForwardError { error: UpstreamError::timeout(decision.timeout.unwrap_or_default()), attempts: attempts.made, why: None });
                }
            };
            let Err(given_up) = again else { continue };
            let (attempts, why) = (attempts.made, Some(given_up.why));
            let flag = given_up.flag.or((attempts > 1).then_some(flag::UPSTREAM_RETRY_LIMIT_EXCEEDED));
            return match failed_response {
                Some((exchange, permit)) => Ok(ForwardedResponse {
                    exchange,
                    chosen: None,
                    permit: Some(permit),
                    flag,
                    attempts,
                    why,
                    deferred_outcome: None,
                }),
                None => Err(ForwardError { error, attempts, why }),
            };
        }
    }

    /// One attempt, once the circuit breaker admits it.
    async fn attempt(
        &self,
        attempts: &Attempts<'_>,
        chosen: &SelectedTarget,
        decision: &RouteDecision,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<(Exchange, Permit), UpstreamError> {
        let pool = &decision.policy.pool;
        let protocol = upstream_protocol(decision, outgoing);
        let destination = &attempts.destination;
        let exclusive = || is_exclusive(decision, protocol, destination.negotiated_http2());
        let mut permit =
            destination.circuit_breaker.admit_request(pool, exclusive).await.map_err(UpstreamError::overflow)?;
        let timeout = decision.retry.per_try_timeout;
        let exchange = tokio::select! {
            biased;
            exchange = self.exchange(attempts, chosen, outgoing) => exchange?,
            // The timeout of an attempt does not run while the client is still sending.
            () = route_timeout(timeout, outgoing.body) => return Err(UpstreamError::per_try_timeout(timeout.unwrap_or_default())),
        };
        if protocol == UpstreamProtocol::Negotiated {
            let http2 = exchange.response.version() == http::Version::HTTP_2;
            destination.set_negotiated_http2(http2);
            if http2 {
                permit.release_connection();
            }
        }
        Ok((exchange, permit))
    }

    /// Forwards to a host outside the mesh, as the client named it.
    async fn pass_through(
        &self,
        decision: &RouteDecision,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Exchange, UpstreamError> {
        let host = outgoing
            .ingress
            .original_destination()
            .map_or(outgoing.authority.host(), |original_dst| &original_dst.host);
        let addresses = self.dns_cache.addresses(&*self.config.resolver, host, decision.port, false).await?;
        self.exchange_with_origin(decision, Origin { host, addresses, party: Party::default() }, outgoing).await
    }
}

/// Counts a failure, for metrics and outlier detection. An overflow is not the endpoint's fault.
fn count_failure(attempts: &Attempts<'_>, chosen: &SelectedTarget, error: &UpstreamError) {
    match (error.flag, error.failure) {
        (flag::UPSTREAM_OVERFLOW, _) => return attempts.count(MetricEvent::Overflow),
        (_, Failure::PerTryTimeout) => attempts.count(MetricEvent::TryTimeout),
        (flag::UPSTREAM_REQUEST_TIMEOUT, _) => attempts.count(MetricEvent::Timeout),
        _ => {}
    }
    attempts.record_failure(chosen, error);
}

/// Whether a request takes a connection for itself, as with HTTP/1. Where the server negotiates, it counts as HTTP/1 until
/// HTTP/2 was negotiated.
fn is_exclusive(decision: &RouteDecision, protocol: UpstreamProtocol, negotiated_http2: bool) -> bool {
    match protocol {
        UpstreamProtocol::Http1 => !matches!(decision.protocol, Protocol::Http2 | Protocol::Grpc),
        UpstreamProtocol::Http2 => false,
        UpstreamProtocol::Negotiated => !negotiated_http2,
    }
}

/// The error of a response that the retry policy names. Without a configured policy these are only 503, and gRPC
/// `unavailable` and `cancelled`.
fn retriable_response_error(decision: &RouteDecision, response: &Response<Body>) -> Option<UpstreamError> {
    let response_status = ResponseStatus {
        status: response.status().as_u16(),
        grpc: body::grpc_status(response.headers()).and_then(|status| status.parse().ok()),
        rate_limited: response.headers().contains_key(&RATE_LIMITED),
    };
    let failure = Failure::ErrorResponse(response_status);
    decision.retry.retries_on(&failure).then(|| UpstreamError {
        failure,
        flag: flag::UPSTREAM_RETRY_LIMIT_EXCEEDED,
        message: format!("the server responded with {}", response_status.status),
        denial: None,
    })
}

/// Whether a gRPC response is successful so far: its status follows in the trailers. (Envoy checks the head only.)
fn awaits_grpc_trailers(response: &Response<Body>) -> bool {
    response.status() == http::StatusCode::OK
        && reply::is_grpc(response.headers())
        && body::grpc_status(response.headers()).is_none()
}

/// The outcome of a response for outlier detection. gRPC errors count as the HTTP statuses that they map to (Envoy,
/// `Grpc::Utility::grpcToHttpStatus`).
fn outcome_of(response: &Response<Body>) -> Outcome {
    let code: Option<u32> = body::grpc_status(response.headers()).and_then(|status| status.parse().ok());
    Outcome::Answered(code.map_or(response.status().as_u16(), http_of_grpc))
}

/// The same for a response whose gRPC status is in its trailers; a client that went away says nothing about the server.
pub(super) fn outcome_at_end(ending: &BodyEnd) -> Option<Outcome> {
    let status = ending.grpc_status.as_ref().and_then(|status| status.parse().ok());
    match (&ending.outcome, status) {
        (_, Some(code)) => Some(Outcome::Answered(http_of_grpc(code))),
        (BodyOutcome::Complete, None) => Some(Outcome::Answered(200)),
        (BodyOutcome::Broken(_), None) => Some(Outcome::Failed),
        (BodyOutcome::Abandoned, None) => None,
    }
}

/// The HTTP status of a gRPC status.
pub(super) fn http_of_grpc(code: u32) -> u16 {
    match code {
        0 => 200,
        1 => 499,
        3 | 9 | 11 => 400,
        4 => 504,
        5 => 404,
        6 | 10 => 409,
        7 => 403,
        8 => 429,
        12 => 501,
        14 => 503,
        16 => 401,
        _ => 500,
    }
}
