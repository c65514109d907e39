//! Forwards a request to the targets of its decision: attempts within limits and deadlines.
//!
//! The large futures are pinned before `select!`, which would copy them.

use std::pin::pin;
use std::sync::atomic::Ordering;

use http::Response;
use mesh::model::Protocol;
use mesh::request::{Failure, RouteDecision, RouteOutcome};

use super::exchange::Exchange;
use super::outgoing::OutgoingRequest;
use super::upstream::{Origin, upstream_protocol};
use crate::error::{UpstreamError, flag};
use crate::http::body::{Body, Oversize, TimeoutBody};
use crate::outbound::Engine;
use crate::outbound::sessions::Tokens;
use crate::outbound::targets::attempt::{Attempts, RetrySafety, SelectedTarget, refusal_error};
use crate::outbound::targets::outcome::{DeferredOutcome, status_of};
use crate::outbound::targets::servers::unreached_server;
use crate::policy::circuit_breaker::Permit;
use crate::records::access::{Party, Server};
use crate::records::metrics::MetricEvent;
use crate::transport::pool::connection::UpstreamProtocol;

/// A response and what is known about it.
pub(crate) struct ForwardedResponse {
    pub(crate) exchange: Exchange,
    /// Keeps the target counted as busy.
    chosen: Option<SelectedTarget>,
    permit: Option<Permit>,
    pub(crate) flag: Option<&'static str>,
    pub(crate) attempts: u32,
    /// Why a failed response that is passed on was not retried.
    pub(crate) why: Option<&'static str>,
    /// Takes the gRPC status of the trailers.
    pub(crate) deferred_outcome: Option<DeferredOutcome>,
}

impl From<Exchange> for ForwardedResponse {
    fn from(exchange: Exchange) -> Self {
        Self { exchange, chosen: None, permit: None, flag: None, attempts: 1, why: None, deferred_outcome: None }
    }
}

impl ForwardedResponse {
    /// The response, and what must outlive its body.
    pub(crate) fn into_parts(self) -> (Response<Body>, impl Send + 'static) {
        let Exchange { response, connection, .. } = self.exchange;
        (response, (connection, self.chosen.map(|chosen| chosen.load), self.permit))
    }
}

/// There is no response to pass on.
pub(crate) struct ForwardError {
    pub(crate) error: UpstreamError,
    pub(crate) attempts: u32,
    pub(crate) why: Option<&'static str>,
    /// Whether an application may have seen the request in any attempt.
    pub(crate) may_be_processed: bool,
}

impl From<UpstreamError> for ForwardError {
    fn from(error: UpstreamError) -> Self {
        Self { error, attempts: 0, why: None, may_be_processed: false }
    }
}

impl Engine {
    /// Forwards a request by its decision, as long as its body is not too large.
    pub(crate) async fn dispatch(
        &self,
        decision: &RouteDecision,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<ForwardedResponse, ForwardError> {
        let forwarding = pin!(self.dispatch_whole(decision, outgoing));
        tokio::select! {
            biased;
            () = Oversize::of(&outgoing.head.extensions) => Err(ForwardError::from(UpstreamError::too_large())),
            answered = forwarding => answered,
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
                let expired = outgoing.body.timeout(decision.timeout);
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
        let mut attempts = Attempts::of_request(self, decision, outgoing.upload.clone(), outgoing.share);
        attempts.destination.circuit_breaker.record_request(&decision.policy);
        if (decision.spills_on_load() || decision.is_evacuated())
            && (outgoing.body.is_empty() || Box::pin(outgoing.buffer_body()).await)
        {
            attempts.set_marked();
        }

        let expired = outgoing.body.timeout(decision.timeout);
        tokio::pin!(expired);
        let mut may_be_processed = false;
        loop {
            let Some(chosen) = attempts.next() else {
                return Err(ForwardError {
                    attempts: attempts.made,
                    may_be_processed,
                    ..attempts.no_target_error().into()
                });
            };

            outgoing.attempt.store(attempts.made, Ordering::Relaxed);
            if attempts.made > 1 {
                outgoing.attempted.retry();
            }
            let spill_reason = attempts.spill_reason(&chosen);
            spill_reason.inspect(|why| outgoing.attempted.set_spilled(*why));
            if let Some(span) = outgoing.span {
                span.attempt_started();
            }

            let tried = {
                let attempt = pin!(self.attempt(&attempts, &chosen, decision, outgoing));
                tokio::select! {
                    biased;
                    tried = attempt => tried,
                    () = expired.as_mut() => Err(UpstreamError::timeout(decision.timeout.unwrap_or_default())),
                }
            };

            let (error, blame, failed_response) = match tried {
                Ok((mut exchange, permit)) => {
                    if attempts.take_decline(&chosen, exchange.response.headers_mut()) {
                        outgoing.attempted.forget();
                        continue;
                    }
                    spill_reason.inspect(|why| attempts.destination.spillover.record_spill(*why));
                    add_session_token(decision, outgoing, &chosen, &mut exchange);
                    let deferred_outcome = attempts.record_response(&chosen, &exchange.response);
                    let error = retriable_response_error(decision, &exchange.response);
                    let response =
                        ForwardedResponse { permit: Some(permit), attempts: attempts.made, ..exchange.into() };
                    let Some(error) = error else {
                        return Ok(ForwardedResponse { chosen: Some(chosen), deferred_outcome, ..response });
                    };
                    let blame = attempts.blame(&chosen, &error);
                    (error, blame, Some(Box::new(response)))
                }
                Err(error) if error.is_outdone => {
                    attempts.take_back(&chosen);
                    continue;
                }
                Err(error) => {
                    let blame = attempts.record_failure(&chosen, &error);
                    if error.failure != Failure::Timeout && attempts.survives_on_detour(&chosen, &error, &blame) {
                        outgoing.attempted.forget();
                        continue;
                    }
                    let error = error.cause(&blame);
                    count_failure(&attempts, &error);
                    if error.flag != flag::UPSTREAM_OVERFLOW {
                        outgoing.attempted.set_if_unknown(|| unreached_server(outgoing.view, decision, &chosen.target));
                    }
                    (error, blame, None)
                }
            };

            may_be_processed |= blame.may_be_processed;
            tracing::debug!(%error, attempt = attempts.made, "an attempt failed");
            if let Some(span) = outgoing.span {
                span.attempt_failed(attempts.made, chosen.key.to_string(), error.message.clone());
            }

            let repeatable = RetrySafety { idempotent: outgoing.idempotent, replayable: outgoing.body.is_replayable() };
            let again = tokio::select! {
                biased;
                again = Box::pin(attempts.retry(chosen, &error, blame, repeatable)) => again,
                () = expired.as_mut() => {
                    attempts.count(MetricEvent::Timeout);
                    let error = UpstreamError::timeout(decision.timeout.unwrap_or_default());
                    return Err(ForwardError { error, attempts: attempts.made, why: None, may_be_processed });
                }
            };
            let Err(given_up) = again else { continue };

            let (attempts, why) = (attempts.made, Some(given_up.why));
            let flag = given_up.flag.or((attempts > 1).then_some(flag::UPSTREAM_RETRY_LIMIT_EXCEEDED));
            return match failed_response {
                Some(response) => Ok(ForwardedResponse { flag, why, ..*response }),
                None => Err(ForwardError { error, attempts, why, may_be_processed }),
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
        let body_deadline = decision.retry.per_try_covers_body.then(|| outgoing.body.timeout(timeout));
        let exchanging = pin!(self.exchange(attempts, chosen, outgoing));
        let mut exchange = tokio::select! {
            biased;
            exchange = exchanging => exchange?,
            // The timeout of an attempt does not run while the client is still sending.
            () = outgoing.body.timeout(timeout) => return Err(UpstreamError::per_try_timeout(timeout.unwrap_or_default())),
        };
        if let Some(deadline) = body_deadline {
            let body = exchange.response.body_mut();
            *body = TimeoutBody::wrap(std::mem::take(body), deadline);
        }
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
        let host = outgoing.ingress.server_name(outgoing.authority);
        let addresses = self.passthrough_addresses(decision, host, outgoing.ingress).await?;
        let origin = Origin { host, addresses: &addresses, server: &|address| Server::at(address, Party::default()) };
        loop {
            let upstream = self.unmeshed(decision, &origin, outgoing).await?;
            if let Some(exchange) = self.send_to_unmeshed(decision, upstream, outgoing).await? {
                return Ok(exchange);
            }
        }
    }
}

fn add_session_token(
    decision: &RouteDecision,
    outgoing: &OutgoingRequest<'_>,
    chosen: &SelectedTarget,
    exchange: &mut Exchange,
) {
    if let Some(tokens) = Tokens::of(outgoing.view, decision)
        && let Some(token) = tokens.header(&chosen.target, &exchange.server.party.workload, outgoing.ingress.scheme())
    {
        token.add_to(exchange.response.headers_mut());
    }
}

/// Counts the failures that a limit or a timeout has caused.
fn count_failure(attempts: &Attempts<'_>, error: &UpstreamError) {
    match (error.flag, error.failure) {
        (flag::UPSTREAM_OVERFLOW, _) => attempts.count(MetricEvent::Overflow),
        (_, Failure::PerTryTimeout) => attempts.count(MetricEvent::TryTimeout),
        (flag::UPSTREAM_REQUEST_TIMEOUT, _) => attempts.count(MetricEvent::Timeout),
        _ => {}
    }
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

/// The error of a response that the retry policy names. Without a configured policy these are only gRPC
/// `unavailable` and `cancelled`.
fn retriable_response_error(decision: &RouteDecision, response: &Response<Body>) -> Option<UpstreamError> {
    let response_status = status_of(response);
    let failure = Failure::ErrorResponse(response_status);
    decision.retry.retries_on(&failure).then(|| UpstreamError {
        failure,
        flag: flag::UPSTREAM_RETRY_LIMIT_EXCEEDED,
        message: format!("the server responded with {}", response_status.status),
        denial: None,
        alert: None,
        is_outdone: false,
        is_from_gateway: false,
    })
}
