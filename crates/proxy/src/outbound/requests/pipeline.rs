//! The steps of one HTTP request: routed, counted, authorized, edited, forwarded, answered.
//!
//! Steps that few requests take are boxed, because the future of every request would otherwise have room for them.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Instant;

use http::uri::Authority;
use http::{Extensions, Method, Request, Response, request};
use mesh::model::View;
use mesh::request::{HeadRefusal, InjectedFault, RouteDecision, is_pod_unreachable};

use super::edits::{self, ResponseEdits};
use super::exchange::Exchange;
use super::external_auth::GuardedRule;
use super::forward::{ForwardError, ForwardedResponse};
use super::gateway_limits::GatewayLimits;
use super::mirror;
use super::outgoing::OutgoingRequest;
use crate::error::{UpstreamError, flag};
use crate::http::body::{self, Body, Replay, TimeoutBody, TrackedBody};
use crate::http::serve::Reset;
use crate::http::{head_size, headers, reply};
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::outbound::flows::connect::{EarlyData, Established};
use crate::outbound::pod_connection::PodConnection;
use crate::outbound::sessions::Tokens;
use crate::overload::Direction;
use crate::records::access::{OpenRecord, host_of};
use crate::records::metrics::MetricEvent;
use crate::upgrade::{self, Switch, Upgrade};

/// The state of a request whose head may be forwarded. Its record is passed separately, because the response takes it.
pub(crate) struct Pipeline {
    pub(crate) engine: Arc<Engine>,
    pub(crate) view: Arc<View>,
    pub(crate) ingress: IngressKind,
    pub(crate) head: request::Parts,
    pub(crate) body: Body,
    pub(crate) authority: Authority,
    pub(crate) switch: Option<Switch>,
}

impl Pipeline {
    pub(crate) async fn run(&mut self, mut record: OpenRecord) -> Response<Body> {
        let decision = self.engine.decide_http(&mut self.view, &self.head, &self.authority, &self.ingress).await;
        record.update(|record| {
            self.ingress.record_decision(record, &decision);
            record.set_downstream_port(Some(self.ingress.host_and_port(&self.authority).1));
        });
        headers::strip_steering(&mut self.head.headers);
        let mut answers = ResponseEdits::of(&self.view, &decision, &self.head, &self.authority, &self.ingress);
        if let Some(limits) = GatewayLimits::of(&decision, &self.ingress, answers.has_preflight()) {
            match Box::pin(limits.admit(&self.engine, &mut self.head, &mut self.body)).await {
                Ok(admission) => {
                    record.update(|record| record.reasons.extend(admission.reasons));
                    answers.of_limits = admission.response_headers;
                }
                Err(mut refusal) => {
                    answers.apply(&mut refusal.response);
                    return refusal.respond(record);
                }
            }
        }
        if let Some(response) = answers.preflight() {
            return local_reply(response, record, flag::NONE);
        }
        if let Some(rule) = GuardedRule::of(&decision, &self.ingress) {
            match Box::pin(rule.authorize(&self.engine, &self.view, &mut self.head, &mut self.body)).await {
                Ok(admission) => {
                    record.update(|record| record.reasons.extend(admission.reasons));
                    answers.of_authorizer = admission.response_headers;
                }
                Err(mut refusal) => {
                    answers.apply(&mut refusal.response);
                    return refusal.respond(record);
                }
            }
        }
        if let Some((mut response, flag)) = self.answer_locally(&decision, &mut record).await {
            answers.apply(&mut response);
            return local_reply(response, record, flag);
        }
        if edits::edit(&decision, &answers, &mut self.head, &mut self.authority, self.ingress.scheme()).is_none() {
            return refuse_edited_head(&self.head, record, HeadRefusal::TargetForm);
        }
        record.update(|record| record.keep_request_headers(&self.head.headers));
        if !head_size::may_send_request(&self.head, self.authority.as_str()) {
            return refuse_edited_head(&self.head, record, HeadRefusal::TooLarge);
        }
        let body = record.watch_upload(std::mem::take(&mut self.body));
        let mut response = match self.switch.take() {
            Some(switch) => Box::pin(self.upgrade(&decision, switch, body, record)).await,
            None => self.send(&decision, body, record).await,
        };
        answers.apply(&mut response);
        response
    }

    /// The response of a fault, a redirect or a direct response, with its flag.
    async fn answer_locally(
        &mut self,
        decision: &RouteDecision,
        record: &mut OpenRecord,
    ) -> Option<(Response<Body>, &'static str)> {
        let grpc = reply::is_grpc(&self.head.headers);
        if decision.fault != InjectedFault::default()
            && let Some(response) = Box::pin(self.inject_faults(decision, record, grpc)).await
        {
            return Some((response, flag::FAULT_INJECTED));
        }
        let response = edits::redirect_or_direct_response(decision, grpc)?;
        // A direct response has no destination, so this one is invalid.
        Some((response, if decision.destination.is_some() { flag::NO_CLUSTER_FOUND } else { flag::NONE }))
    }

    /// Forwards a request and its mirrored copies, and returns the response.
    async fn send(&mut self, decision: &RouteDecision, body: Body, mut record: OpenRecord) -> Response<Body> {
        let Self { engine, view, ingress, head, authority, .. } = self;
        let body = Replay::new(record.count_request_messages(body));
        if let Some(counter) = body.counter() {
            record.count_received(counter);
        }
        mirror::send_copies(engine, decision, (head, authority), ingress, &body);

        OutgoingRequest::prepare(head, ingress);
        if decision.spills_on_load() {
            OutgoingRequest::reserve_port_header(head);
        }

        let idempotent = is_idempotent(&head.method);
        let attempt = AtomicU32::new(1);
        let attempted = record.attempted();
        let span = record.span();
        let outgoing = OutgoingRequest {
            view,
            head,
            authority,
            body: &body,
            upload: record.upload(),
            share: record.admitted_share(),
            idempotent,
            resends: 0.into(),
            ingress,
            attempt,
            attempted,
            span,
        };

        let sent = Instant::now();
        let expired = decision.timeout.map(|timeout| body.timeout(Some(timeout)));
        let outcome = engine.dispatch(decision, &outgoing).await;
        body.mark_response_started();

        match outcome {
            Ok(mut answered) => {
                if let Some(expired) = expired {
                    let rest = answered.exchange.response.body_mut();
                    *rest = TimeoutBody::wrap(std::mem::take(rest), expired);
                }
                forward_response(answered, record, sent)
            }
            Err(ForwardError { error, attempts, why, may_be_processed }) => {
                record.blame_attempted_server();
                record.update(|record| {
                    record.attempts = attempts;
                    record.error = why.map(|why| format!("{error}; not retried: {why}"));
                });

                if let Some(pod) = unreachable_pod(&head.extensions, decision, &error, &record) {
                    let reset = if may_be_processed { Reset::MayBeProcessed } else { Reset::Unprocessed };
                    return reset_reply(pod, reset, &error, record);
                }
                let response = error_reply(&error, record, ingress, reply::is_grpc(&head.headers));
                without_session((view, decision), ingress, &error, response)
            }
        }
    }

    /// Injects the faults of a decision: the delay first, then the abort.
    async fn inject_faults(
        &mut self,
        decision: &RouteDecision,
        record: &mut OpenRecord,
        grpc: bool,
    ) -> Option<Response<Body>> {
        let service = || decision.service.as_ref().map(host_of).unwrap_or_default();
        let metrics = &self.engine.config.recorder.metrics;
        if let Some(delay) = decision.fault.delay {
            metrics.policy_event(MetricEvent::Delay, &service());
            record.update(|record| record.flags = flag::DELAY_INJECTED);
            tokio::time::sleep(delay).await;
        }
        let with = decision.fault.abort?;
        metrics.policy_event(MetricEvent::Abort, &service());
        Some(edits::abort(with, grpc))
    }

    /// Forwards an upgrade request, on an opaque flow of its own.
    async fn upgrade(
        &mut self,
        decision: &RouteDecision,
        switch: Switch,
        body: Body,
        record: OpenRecord,
    ) -> Response<Body> {
        let Self { engine, view, ingress, head, authority, .. } = self;
        let routed = (&**view, decision);
        // The request goes over an opaque flow, on which this header would not be trusted.
        head.headers.remove(headers::XFCC);
        let request = Request::from_parts(std::mem::replace(head, Request::new(()).into_parts().0), body);
        let mut upgrade = Upgrade { request, switch, authority: authority.clone(), record, hold: Box::new(()) };

        let host = ingress.server_name(&upgrade.authority).to_owned();
        let early = &mut EarlyData::default();
        let attempted = upgrade.record.attempted();
        let Established { connected, chosen, permit, attempts } =
            match engine.establish(routed, &host, ingress, early, attempted).await {
                Ok(established) => established,
                Err(error) => {
                    upgrade.record.blame_attempted_server();
                    if let Some(pod) = unreachable_pod(upgrade.request.extensions(), decision, &error, &upgrade.record)
                    {
                        return reset_reply(pod, Reset::Unprocessed, &error, upgrade.record);
                    }
                    let response = error_reply(&error, upgrade.record, ingress, false);
                    return without_session(routed, ingress, &error, response);
                }
            };

        connected.adjust(&upgrade.record.share());
        upgrade.record.update(|record| {
            record.attempts = attempts;
            record.set_server(&connected.server);
        });
        let token = Tokens::of(routed.0, routed.1).and_then(|tokens| {
            tokens.header(&chosen.as_ref()?.target, &connected.server.party.workload, ingress.scheme())
        });
        upgrade.hold = Box::new((connected.hold, chosen.map(|chosen| chosen.load), permit));

        let carried = upgrade::forward_upgrade(connected.upstream, upgrade).await;
        let mut response = carried.unwrap_or_else(|(error, record)| error_reply(&error, record, ingress, false));
        if let Some(token) = token {
            token.add_to(response.headers_mut());
        }
        response
    }
}

/// Ends the request's persistent session if its whole backend is unavailable.
fn without_session(
    (view, decision): (&View, &RouteDecision),
    ingress: &IngressKind,
    error: &UpstreamError,
    mut response: Response<Body>,
) -> Response<Body> {
    if let Some(tokens) = Tokens::of(view, decision)
        && (mesh::request::blame(&error.facts()).is_unreachable || error.flag == flag::NO_HEALTHY_UPSTREAM)
        && let Some(token) = tokens.header_without_pod(ingress.scheme())
    {
        token.add_to(response.headers_mut());
    }
    response
}

/// Passes a response on; the record is finished when its body has ended.
fn forward_response(mut answered: ForwardedResponse, mut record: OpenRecord, sent: Instant) -> Response<Body> {
    let ForwardedResponse { flag, attempts, why, exchange: Exchange { server, .. }, .. } = &answered;
    let flag = *flag;
    let attempts = *attempts;
    let server = server.clone();
    let error = why.map(|why| format!("the server is not available; not retried: {why}"));
    if server.via.is_some() {
        record.set_across_clusters(Direction::ToClient);
    }
    let deferred_outcome = answered.deferred_outcome.take();
    let (response, hold) = answered.into_parts();
    let (mut head, body) = response.into_parts();
    headers::strip_hop_by_hop(&mut head.headers);
    edits::service_time(&mut head.headers, sent.elapsed());
    record.count_response_head(head.status, &head.headers);
    record.update(|record| {
        record.status = head.status.as_u16();
        record.keep_response_headers(&head.headers);
        record.grpc_status = body::grpc_status(&head.headers);
        record.set_server(&server);
        record.attempts = attempts;
        record.error = error;
        if let Some(flag) = flag {
            record.set_response_flag(flag);
        }
        if let Some(refusal) = UpstreamError::from_response(head.status, &head.headers, &record.upstream) {
            record.set_response_flag(refusal.flag);
            record.error = Some(refusal.message);
        }
    });
    let body = TrackedBody::wrap(record.count_response_messages(body), move |ending| {
        if let Some(deferred_outcome) = deferred_outcome {
            deferred_outcome.observe(&ending);
        }
        record.finish(&ending);
        drop(hold);
    });
    Response::from_parts(head, body)
}

/// The local reply for an upstream error. The local workload gets the full message; clients of a gateway do not.
fn error_reply(error: &UpstreamError, mut record: OpenRecord, ingress: &IngressKind, grpc: bool) -> Response<Body> {
    let blame = record.blame(error.facts());
    let error = &error.clone().cause(&blame);
    let mut response = match ingress {
        IngressKind::Gateway(_) => reply::for_error_redacted(error, grpc),
        _ => reply::for_error(error, grpc),
    };
    if error.flag == flag::UPSTREAM_OVERFLOW {
        response.headers_mut().insert(headers::OVERLOADED, http::HeaderValue::from_static("true"));
    }
    note_error(&mut record, error);
    record.failure_reply(response, &blame)
}

fn note_error(record: &mut OpenRecord, error: &UpstreamError) {
    record.update(|record| {
        record.error.get_or_insert_with(|| error.message.clone());
        record.is_denied_by_gateway = error.is_denied_by_gateway();
        if error.flag != flag::NONE {
            record.set_response_flag(error.flag);
        }
    });
}

/// Returns the connection on which a request arrived, if the client has chosen a pod and `error` shows that this pod is
/// unreachable.
fn unreachable_pod<'a>(
    extensions: &'a Extensions,
    decision: &RouteDecision,
    error: &UpstreamError,
    record: &OpenRecord,
) -> Option<&'a PodConnection> {
    extensions.get().filter(|_| is_pod_unreachable(decision, &record.blame(error.facts()), error.denial))
}

/// Gives the client of an unreachable pod a network error instead of a local reply.
fn reset_reply(pod: &PodConnection, reset: Reset, error: &UpstreamError, mut record: OpenRecord) -> Response<Body> {
    note_error(&mut record, error);
    record.reset();
    pod.reset(reset)
}

/// The local reply to a request whose head was valid until rules edited it.
fn refuse_edited_head(head: &request::Parts, mut record: OpenRecord, refusal: HeadRefusal) -> Response<Body> {
    let error = match refusal {
        HeadRefusal::TooLarge => "the edited request headers are too large; hint: check the header rules of the route",
        _ => "the rewritten path is invalid; hint: make the route's rewrite produce a path that begins with /",
    };
    record.update(|record| record.error = Some(error.into()));
    record.refuse_head(refusal, head.version, reply::is_grpc(&head.headers))
}

/// Records a local reply with its flag.
fn local_reply(response: Response<Body>, mut record: OpenRecord, flag: &'static str) -> Response<Body> {
    if flag != flag::NONE {
        record.update(|record| record.set_response_flag(flag));
    }
    record.local_reply(response)
}

/// RFC 9110 §9.2.2.
pub(crate) fn is_idempotent(method: &Method) -> bool {
    [Method::GET, Method::HEAD, Method::OPTIONS, Method::TRACE, Method::PUT, Method::DELETE].contains(method)
}
