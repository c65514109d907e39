//! One HTTP request, from the workload or at a gateway: routed, edited, forwarded, answered.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Instant;

use http::uri::Authority;
use http::{Method, Request, Response, request};
use mesh::model::View;
use mesh::request::{HeadRefusal, HeadRules, InjectedFault, RouteDecision};

use super::Outbound;
use super::connect::{EarlyData, Established};
use super::context::{IngressKind, RequestContext};
use super::edits::{self, ResponseEdits};
use super::exchange::{Exchange, OutgoingRequest};
use super::external_auth::GuardedRule;
use super::forward::{ForwardError, ForwardedResponse};
use super::sessions::Tokens;
use super::stream::authority_of;
use crate::error::{UpstreamError, flag};
use crate::http::body::{self, Body, Replay, TimeoutBody, TrackedBody};
use crate::http::head_size;
use crate::http::headers;
use crate::http::reply;
use crate::http::target;
use crate::http::upgrade::{self, Switch, Upgrade};
use crate::io::stream::BoxFuture;
use crate::overload::{Direction, Share, Source};
use crate::records::access::{OpenRecord, Record, Reporter, host_of};
use crate::records::metrics::MetricEvent;
use crate::request::{Entry, Sender, StartedRequest};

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
    pub fn request(
        &self,
        request: Request<Body>,
        share: Share,
        source: SocketAddr,
    ) -> BoxFuture<'static, Response<Body>> {
        self.proxy_request(request, share, IngressKind::ExplicitHost(Some(source)))
    }

    /// Proxies one request that a gateway has started and its policies have allowed. Failures become responses.
    pub fn gateway_request(
        &self,
        mut started: StartedRequest,
        context: RequestContext,
    ) -> BoxFuture<'static, Response<Body>> {
        let (view, ingress) = (self.0.view(), IngressKind::Gateway(Arc::new(context)));
        let StartedRequest { request, record, .. } = &mut started;
        // Authorizers and token rules may have edited the head, the host included.
        let authority = match headers::admit(request, HeadRules::for_proxies(view.paths())) {
            Ok(authority) => authority,
            Err(refusal) => {
                let (version, grpc) = (request.version(), reply::is_grpc(request.headers()));
                return Box::pin(ready(started.record.refuse_head(refusal, version, grpc)));
            }
        };
        headers::strip_internal(request.headers_mut());
        record.update(|record| {
            authority.as_str().clone_into(&mut record.authority);
            headers::ensure_request_id(request.headers_mut()).clone_into(&mut record.request_id);
            self.0.set_source(record, &view, ingress.peer());
            // From here on it describes the connection to the server.
            record.mutual_tls = false;
        });
        self.forward_started(StartedRequest { authority, ..started }, view, ingress)
    }

    /// Proxies one request of the workload.
    pub(super) fn proxy_request(
        &self,
        request: Request<Body>,
        share: Share,
        ingress: IngressKind,
    ) -> BoxFuture<'static, Response<Body>> {
        let (view, original) = (self.0.view(), ingress.original_destination());
        let rules = HeadRules { connect: original.is_some(), ..HeadRules::for_clients(view.paths()) };
        let entry = Entry { reporter: Reporter::Source, rules, sender: Sender::Workload };
        let dialled = || original.map(|original| authority_of(&original.host, original.port));
        let describe = |record: &mut Record| {
            self.0.set_source(record, &view, ingress.peer());
            record.set_downstream_address(ingress.source(), None);
            record.set_telemetry(&view, || ingress.downstream());
        };
        match crate::request::start(request, entry, &self.0.config.recorder, dialled, describe) {
            Ok(mut started) => {
                started.record.join_trace(&view, started.request.headers_mut(), ingress.scheme());
                if let Err(error) = started.record.admit(&self.0.config.life.shares, share, Source::Own) {
                    let grpc = reply::is_grpc(started.request.headers());
                    return Box::pin(ready(started.record.refuse_overload(&error, grpc)));
                }
                self.forward_started(started, view, ingress)
            }
            Err(rejection) => Box::pin(ready(*rejection)),
        }
    }

    /// The synchronous part, up to the first wait, is not in the future: its locals would take room there, which is
    /// allocated and copied for every request.
    fn forward_started(
        &self,
        StartedRequest { mut request, authority, record }: StartedRequest,
        view: Arc<View>,
        ingress: IngressKind,
    ) -> BoxFuture<'static, Response<Body>> {
        // Whether a tunnel may be opened is for the server's side to check.
        let switch = Switch::of(&request, true);
        if ingress.original_destination().is_some() {
            target::keep_absolute_form(&mut request);
        } else if ingress.peer().is_none() {
            // The client has chosen this proxy, so the credentials are for no other.
            request.headers_mut().remove(http::header::PROXY_AUTHORIZATION);
        }
        headers::strip_hop_by_hop(request.headers_mut());
        headers::set_forwarded_scheme(request.headers_mut(), ingress.scheme());
        let (head, body) = request.into_parts();
        Box::pin(self.clone().route_request(AdmittedRequest { view, ingress, head, body, authority, switch, record }))
    }

    async fn route_request(self, request: AdmittedRequest) -> Response<Body> {
        let AdmittedRequest { mut view, ref ingress, mut head, mut body, authority, switch, mut record } = request;
        let decision = self.0.decide_http(&mut view, &head, &authority, ingress).await;
        record.update(|record| {
            ingress.record_decision(record, &decision);
            record.set_downstream_port(Some(ingress.host_and_port(&authority).1));
        });
        headers::strip_steering(&mut head.headers);
        let mut answers = ResponseEdits::of(&decision, &head, &authority, ingress);
        if let Some(response) = answers.preflight() {
            return local_reply(response, record, flag::NONE);
        }
        if let IngressKind::Gateway(context) = ingress
            && let Some(rule) = &decision.rule
            && let Some(auth) = &rule.external_auth
        {
            match Box::pin(self.authorize(&view, GuardedRule { rule, auth, context }, &mut head, &mut body)).await {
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
        if decision.fault != InjectedFault::default()
            && let Some(mut response) =
                Box::pin(self.inject_faults(&decision, &mut record, reply::is_grpc(&head.headers))).await
        {
            answers.apply(&mut response);
            return local_reply(response, record, flag::FAULT_INJECTED);
        }
        if let Some(mut response) = edits::redirect_or_direct_response(&decision, reply::is_grpc(&head.headers)) {
            answers.apply(&mut response);
            // A direct response has no destination, so this one is invalid.
            let flag = if decision.destination.is_some() { flag::NO_CLUSTER_FOUND } else { flag::NONE };
            return local_reply(response, record, flag);
        }
        let authority = edits::edit(&decision, &answers, &mut head, authority, ingress.scheme());
        record.update(|record| record.keep_request_headers(&head.headers));
        if !head_size::may_send_request(&head, authority.as_str()) {
            return refuse_edited_head(&head, record);
        }
        let body = record.watch_upload(body);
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
        self.mirror(decision, (head, authority), ingress, &body);
        let idempotent = is_idempotent(&head.method);
        let (attempt, attempted, span) = (AtomicU32::new(1), record.attempted(), record.span());
        let outgoing = OutgoingRequest {
            view,
            head,
            authority,
            body: &body,
            upload: record.upload(),
            idempotent,
            ingress,
            attempt,
            attempted,
            span,
        };
        let sent = Instant::now();
        let expired = decision.timeout.map(|timeout| body.timeout(Some(timeout)));
        let outcome = self.0.dispatch(decision, &outgoing).await;
        body.mark_response_started();
        match outcome {
            Ok(mut answered) => {
                if let Some(expired) = expired {
                    let rest = answered.exchange.response.body_mut();
                    *rest = TimeoutBody::wrap(std::mem::take(rest), expired);
                }
                forward_response(answered, record, sent)
            }
            Err(ForwardError { error, attempts, why }) => {
                record.blame_attempted_server();
                record.update(|record| {
                    record.attempts = attempts;
                    record.error = why.map(|why| format!("{error}; not retried: {why}"));
                });
                let response = error_reply(&error, record, ingress, reply::is_grpc(&head.headers));
                without_session((view, decision), ingress, &error, response)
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
        let host = ingress.server_name(&upgrade.authority).to_owned();
        let (early, attempted) = (&mut EarlyData::default(), upgrade.record.attempted());
        let Established { connected, chosen, permit, attempts } =
            match self.0.establish(routed, &host, ingress, early, attempted).await {
                Ok(established) => established,
                Err(error) => {
                    upgrade.record.blame_attempted_server();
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
    let (flag, attempts, server) = (*flag, *attempts, server.clone());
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
    record.update(|record| {
        record.error.get_or_insert_with(|| error.message.clone());
        if error.flag != flag::NONE {
            record.set_response_flag(error.flag);
        }
    });
    record.failure_reply(response, &blame)
}

/// The local reply to a request whose head was within the limit until rules edited it.
fn refuse_edited_head(head: &request::Parts, mut record: OpenRecord) -> Response<Body> {
    let error = "the edited request headers are too large; hint: check the header rules of the route";
    record.update(|record| record.error = Some(error.into()));
    record.refuse_head(HeadRefusal::TooLarge, head.version, reply::is_grpc(&head.headers))
}

/// Records a local reply with its flag.
fn local_reply(response: Response<Body>, mut record: OpenRecord, flag: &'static str) -> Response<Body> {
    if flag != flag::NONE {
        record.update(|record| record.set_response_flag(flag));
    }
    record.local_reply(response)
}

/// RFC 9110 §9.2.2.
pub(super) fn is_idempotent(method: &Method) -> bool {
    [Method::GET, Method::HEAD, Method::OPTIONS, Method::TRACE, Method::PUT, Method::DELETE].contains(method)
}
