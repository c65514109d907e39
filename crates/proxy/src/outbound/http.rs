//! One HTTP request, from the workload or at a gateway: routed, edited, forwarded, answered.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Instant;

use http::uri::Authority;
use http::{Method, Request, Response, request};
use mesh::model::{Denial, View};
use mesh::request::{Failure, HeadRefusal, HeadRules, InjectedFault, RouteDecision};

use super::Outbound;
use super::connect::{EarlyData, Established};
use super::context::{IngressKind, RequestContext};
use super::edits::{self, ResponseEdits};
use super::exchange::{Exchange, OutgoingRequest};
use super::forward::{ForwardError, ForwardedResponse, outcome_at_end, route_timeout};
use super::stream::authority_of;
use crate::error::{UpstreamError, flag};
use crate::http::body::{self, Body, Replay, TimeoutBody, TrackedBody};
use crate::http::head_size;
use crate::http::headers;
use crate::http::reply;
use crate::http::target;
use crate::http::upgrade::{self, Switch, Upgrade};
use crate::io::stream::BoxFuture;
use crate::records::access::{ClosedBy, OpenRecord, Record, Reporter, host_of};
use crate::records::metrics::MetricEvent;

/// A request whose head may be forwarded, and its context.
struct AdmittedRequest {
    view: Arc<View>,
    ingress: IngressKind,
    head: request::Parts,
    body: Body,
    authority: Authority,
    switch: Option<Switch>,
    record: OpenRecord,
}

impl Outbound {
    /// Proxies one request with an explicit host, as clients of a forward proxy send them. Failures become responses.
    pub fn request(&self, request: Request<Body>, source: SocketAddr) -> BoxFuture<'static, Response<Body>> {
        self.proxy_request(request, IngressKind::ExplicitHost(Some(source)))
    }

    /// Proxies one request that arrived at a gateway. Failures become responses.
    pub async fn gateway_request(&self, request: Request<Body>, context: RequestContext) -> Response<Body> {
        self.proxy_request(request, IngressKind::Gateway(Arc::new(context))).await
    }

    /// The synchronous part, up to the first wait, is not in the future: its locals would take room there, which is
    /// allocated and copied for every request.
    pub(super) fn proxy_request(
        &self,
        mut request: Request<Body>,
        ingress: IngressKind,
    ) -> BoxFuture<'static, Response<Body>> {
        let view = self.0.view();
        let dialled = ingress.original_destination();
        headers::default_host(&mut request, || dialled.map(|dialled| authority_of(&dialled.host, dialled.port)));
        let rules =
            if matches!(ingress, IngressKind::Gateway(_)) { HeadRules::for_proxies } else { HeadRules::for_clients };
        let rules = HeadRules { connect: dialled.is_some(), ..rules(view.paths()) };
        let admitted = headers::admit(&mut request, rules);
        let mut record = Record::begin_request(Reporter::Source, admitted.as_ref().map_or("", Authority::as_str));
        record.set_request(&request);
        record.source = self.0.source(&view, &ingress);
        record.set_downstream_address(ingress.source(), ingress.remote_ip());
        let authority = match admitted {
            Ok(authority) => authority,
            Err(refusal) => return Box::pin(ready(self.0.config.recorder.refused_head(*record, &request, refusal))),
        };
        // Whether a tunnel may be opened is for the server's side to check.
        let switch = Switch::of(&request, true);
        if dialled.is_some() {
            target::keep_absolute_form(&mut request);
        } else if ingress.peer().is_none() {
            // The client has chosen this proxy, so the credentials are for no other.
            request.headers_mut().remove(http::header::PROXY_AUTHORIZATION);
        }
        headers::strip_hop_by_hop(request.headers_mut());
        match ingress {
            // The gateway has already replaced the client's identity headers by verified ones.
            IngressKind::Gateway(_) => headers::strip_internal(request.headers_mut()),
            _ => headers::strip_trusted_headers(request.headers_mut()),
        }
        headers::set_forwarded_scheme(request.headers_mut(), ingress.scheme());
        record.request_id.push_str(headers::ensure_request_id(request.headers_mut()));
        let (head, body) = request.into_parts();
        let record = self.0.config.recorder.open(record);
        Box::pin(self.clone().route_request(AdmittedRequest { view, ingress, head, body, authority, switch, record }))
    }

    async fn route_request(self, request: AdmittedRequest) -> Response<Body> {
        let AdmittedRequest { mut view, ref ingress, mut head, body, authority, switch, mut record } = request;
        let decision = self.0.decide_http(&mut view, &head, &authority, ingress).await;
        record.update(|record| ingress.record_decision(record, &decision));
        headers::strip_steering(&mut head.headers);
        let mut answers = ResponseEdits::of(&decision, &head, &authority, ingress);
        if let Some(response) = answers.preflight() {
            return local_reply(response, record, flag::NONE);
        }
        if decision.fault != InjectedFault::default()
            && let Some(mut response) =
                Box::pin(self.inject_faults(&decision, &mut record, reply::is_grpc(&head.headers))).await
        {
            answers.apply_cors(response.headers_mut());
            return local_reply(response, record, flag::FAULT_INJECTED);
        }
        if let Some(mut response) = edits::redirect_or_direct_response(&decision, reply::is_grpc(&head.headers)) {
            answers.apply(&mut response);
            return local_reply(response, record, flag::NONE);
        }
        let authority = edits::edit(&decision, &answers, &mut head, authority, ingress.scheme());
        if !head_size::may_send_request(&head, authority.as_str()) {
            return refuse_edited_head(&head, record);
        }
        if let Some(switch) = switch {
            // The request goes over an opaque flow, on which this header would not be trusted.
            head.headers.remove(headers::XFCC);
            let request = Request::from_parts(head, body);
            let upgrade = Upgrade { request, switch, authority, record, hold: Box::new(()) };
            let mut response = Box::pin(self.upgrade((&view, &decision), ingress, upgrade)).await;
            answers.apply(&mut response);
            return response;
        }
        let mut response = self.send((&view, &decision), (&head, body), &authority, ingress, record).await;
        answers.apply(&mut response);
        response
    }

    /// Forwards a request and its mirrored copies, and returns the response.
    async fn send(
        &self,
        (view, decision): (&Arc<View>, &RouteDecision),
        (head, body): (&request::Parts, Body),
        authority: &Authority,
        ingress: &IngressKind,
        mut record: OpenRecord,
    ) -> Response<Body> {
        let body = Replay::new(record.count_request_messages(body));
        record.count_received(body.counter());
        self.mirror(decision, head, authority, &body);
        let idempotent = is_idempotent(&head.method);
        let outgoing =
            OutgoingRequest { view, head, authority, body: &body, idempotent, ingress, attempt: AtomicU32::new(1) };
        let sent = Instant::now();
        let outcome = self.0.dispatch(decision, &outgoing).await;
        body.mark_response_started();
        match outcome {
            Ok(answered) => {
                let mut response = forward_response(answered, record);
                edits::service_time(response.headers_mut(), sent.elapsed());
                match decision.timeout {
                    // The time since the request was sent counts.
                    Some(timeout) => {
                        let left = timeout.saturating_sub(sent.elapsed()).max(std::time::Duration::from_millis(1));
                        response.map(|rest| TimeoutBody::wrap(rest, route_timeout(Some(left), &body)))
                    }
                    None => response,
                }
            }
            Err(ForwardError { error, attempts, why }) => {
                record.update(|record| {
                    record.attempts = attempts;
                    record.error = why.map(|why| format!("{error}; not repeated: {why}"));
                });
                error_reply(&error, record, ingress, reply::is_grpc(&head.headers))
            }
        }
    }

    /// Injects the faults of a decision: the delay first, then the abort.
    async fn inject_faults(
        &self,
        decision: &RouteDecision,
        record: &mut OpenRecord,
        grpc: bool,
    ) -> Option<Response<Body>> {
        let service = || decision.service.as_ref().map(host_of).unwrap_or_default();
        let metrics = &self.0.config.recorder.metrics;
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
        &self,
        routed: (&View, &RouteDecision),
        ingress: &IngressKind,
        mut upgrade: Upgrade,
    ) -> Response<Body> {
        let host = ingress.original_destination().map_or(upgrade.authority.host(), |dialled| &dialled.host).to_owned();
        let Established { connected, chosen, permit, attempts } =
            match self.0.establish(routed, &host, ingress, &mut EarlyData::default()).await {
                Ok(established) => established,
                Err(error) => return error_reply(&error, upgrade.record, ingress, false),
            };
        upgrade.record.update(|record| {
            record.attempts = attempts;
            record.set_server(&connected.server);
        });
        upgrade.hold = Box::new((connected.hold, chosen.map(|chosen| chosen.load), permit));
        let carried = upgrade::forward_upgrade(connected.upstream, upgrade).await;
        carried.unwrap_or_else(|(error, record)| error_reply(&error, record, ingress, false))
    }
}

/// Passes a response on; the record is finished when its body has ended.
fn forward_response(mut answered: ForwardedResponse, mut record: OpenRecord) -> Response<Body> {
    let ForwardedResponse { flag, attempts, why, exchange: Exchange { server, .. }, .. } = &answered;
    let (flag, attempts, server) = (*flag, *attempts, server.clone());
    let error = why.map(|why| format!("the server is not available; not repeated: {why}"));
    let deferred_outcome = answered.deferred_outcome.take();
    let (response, hold) = answered.into_parts();
    let (mut head, body) = response.into_parts();
    headers::strip_hop_by_hop(&mut head.headers);
    record.update(|record| {
        record.status = head.status.as_u16();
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
        if let (Some(late), Some(outcome)) = (deferred_outcome, outcome_at_end(&ending)) {
            late.observe(outcome);
        }
        record.finish(&ending);
        drop(hold);
    });
    Response::from_parts(head, body)
}

/// The local reply for an upstream error. The local workload gets the full message; clients of a gateway do not.
fn error_reply(error: &UpstreamError, mut record: OpenRecord, ingress: &IngressKind, grpc: bool) -> Response<Body> {
    let mut response = match ingress {
        IngressKind::Gateway(_) => reply::for_error_redacted(error, grpc),
        _ => reply::for_error(error, grpc),
    };
    if error.flag == flag::UPSTREAM_OVERFLOW {
        response.headers_mut().insert("x-envoy-overloaded", http::HeaderValue::from_static("true"));
    }
    record.update(|record| {
        record.error.get_or_insert_with(|| error.message.clone());
        record.retriable = matches!(error.failure, Failure::Connect | Failure::Refused)
            || error.denial.is_some_and(Denial::is_retriable);
    });
    local_reply(response, record, error.flag)
}

/// The local reply to a request whose head was within the limit until rules edited it.
fn refuse_edited_head(head: &request::Parts, mut record: OpenRecord) -> Response<Body> {
    let refusal = HeadRefusal::TooLarge;
    record.update(|record| {
        record.response_code_details = refusal.as_str().into();
        record.error =
            Some("the edited request headers are too large; hint: check the header rules of the route".into());
    });
    let response = reply::for_refused_head(refusal, head.version, reply::is_grpc(&head.headers));
    local_reply(response, record, flag::DOWNSTREAM_PROTOCOL_ERROR)
}

/// Records a local reply.
fn local_reply(response: Response<Body>, mut record: OpenRecord, flag: &'static str) -> Response<Body> {
    record.update(|record| {
        record.status = response.status().as_u16();
        record.grpc_status = body::grpc_status(response.headers());
        if flag != flag::NONE {
            record.set_response_flag(flag);
        }
        record.closed_by = ClosedBy::Us;
    });
    response.map(|body| TrackedBody::wrap(body, move |ending| record.finish(&ending)))
}

/// RFC 9110 §9.2.2.
pub(super) fn is_idempotent(method: &Method) -> bool {
    [Method::GET, Method::HEAD, Method::OPTIONS, Method::TRACE, Method::PUT, Method::DELETE].contains(method)
}
