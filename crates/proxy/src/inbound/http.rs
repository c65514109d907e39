//! One HTTP request for the application.

use std::borrow::Cow;
use std::future::ready;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use http::uri::Authority;
use http::{HeaderValue, Request, Response, StatusCode, Version};
use http_body::Body as _;
use mesh::model::{ConnectionPool, Denial, InboundPolicy, Protocol, Reason, View};
use mesh::request::{Answer, Blame, Culprit, Decline, Failure, HeadRules, parse_value};

use super::downstream::{add_forwarded_client, add_server_names};
use super::load::{LoadWatch, answer_of, visit_of};
use super::remote_pod::test_when_slow;
use super::{AdmittedPort, Caller, CallerIdentity, Engine};
use crate::error::{POD_RESET, UpstreamError, flag};
use crate::http::body::{self, Body, BodyEnd, Oversize, TrackedBody};
use crate::http::decline::{DeclineToken, Unserved};
use crate::http::headers;
use crate::http::peer_report::PeerReport;
use crate::http::reply;
use crate::http::target;
use crate::io::stream::BoxFuture;
use crate::overload::{Direction, Share, Source};
use crate::policy::circuit_breaker::Permit;
use crate::policy::enforcer::{Admission, DownstreamInfo, FlowContent, Refusal};
use crate::policy::open_flow::TunnelWatch;
use crate::records::access::{OpenRecord, Record, Reporter};
use crate::request::{self, Entry, Sender, StartedRequest};
use crate::transport::pool::connection::UpstreamProtocol;
use crate::upgrade::{self, Switch, Upgrade};

/// Ports whose name begins so belong to a forward proxy.
const FORWARD_PROXY_PORT: &str = "http-proxy";

impl Engine {
    /// Forwards a request to the application. `flow` has the port of the flow that carries it; on the mTLS port, which
    /// serves all ports, the peer's sidecar names the port.
    ///
    /// The part before the first wait is not in the future: its locals would take room there, which is allocated and
    /// copied for every request.
    pub(super) fn serve_request(
        self: &Arc<Self>,
        mut request: Request<Body>,
        (share, source): (Share, Source),
        caller: &Arc<Caller>,
        flow: Option<(u16, &PeerReport)>,
    ) -> BoxFuture<'static, Response<Body>> {
        let view = self.config.directory.view();
        let ends = self.ends(&view, caller);
        let listener_port = flow.map(|(port, _)| port);

        let policy = view.workload.as_ref().map(|workload| &workload.config.inbound);
        // Most workloads have no policy that could read it.
        let policy = policy.filter(|policy| !policy.authorization.is_empty() || !policy.rate_limits.is_empty());
        let own_report = policy.filter(|_| flow.is_none()).map(|_| PeerReport::of_request(request.headers()));
        let named = request.headers().get(headers::PORT).and_then(parse_value);
        let decline_token = DeclineToken::take(request.headers_mut()).filter(|_| flow.is_none());
        target::keep_absolute_form(&mut request);

        // A proxy that sends a request itself may assert its client's identity: sidecars never forward such claims of
        // workloads. The bytes of a flow may come from the workload itself.
        let (rules, sender) = match listener_port {
            Some(_) => (HeadRules::for_clients(view.paths()), Sender::Workload),
            None if ends.is_same_trust_domain => (HeadRules::for_proxies(view.paths()), Sender::TrustedProxy),
            None => (HeadRules::for_proxies(view.paths()), Sender::Workload),
        };
        let entry = Entry { reporter: Reporter::Destination, rules: HeadRules { connect: true, ..rules }, sender };
        let dialled = || Some(SocketAddr::new(caller.destination_ip?, listener_port?).to_string());
        let describe = |record: &mut Record| self.record_ends(record, &ends, &view, caller);
        let StartedRequest { mut request, authority, mut record } =
            match request::start(request, entry, &self.config.recorder, dialled, describe) {
                Ok(started) => started,
                Err(rejection) => return Box::pin(ready(*rejection)),
            };
        record.join_trace(&view, request.headers_mut(), "http");

        let Some(port) = listener_port.or(named).or_else(|| authority.port_u16()) else {
            return Box::pin(ready(
                record.local_reply(reply::text(StatusCode::BAD_REQUEST, "the request does not specify a port")),
            ));
        };
        let (decision, admitted) = self.authorize_request_port(&view, caller, port);
        record.update(|record| Self::apply_decision(record, &view, port, &decision));

        let is_proxy = admitted.as_ref().is_ok_and(|admitted| admitted.port.name.starts_with(FORWARD_PROXY_PORT));
        let switch = Switch::of(&request, is_proxy);
        headers::strip_hop_by_hop(request.headers_mut());
        headers::set_forwarded_proto(request.headers_mut());
        if let Some(element) = &ends.xfcc {
            headers::append_xfcc(request.headers_mut(), element);
        }
        let grpc = reply::is_grpc(request.headers());

        let admitted = match admitted {
            Ok(admitted) => admitted,
            Err(denial) => return Box::pin(ready(denied_response(denial, record, grpc))),
        };
        let load = LoadWatch::new(&admitted.load, &source, visit_of(ends.is_remote(), decline_token.as_ref()));
        if let Err(error) = record.admit(&self.config.life.shares, share, source) {
            return Box::pin(ready(record.refuse_overload(&error, grpc)));
        }

        if ends.is_remote() {
            record.set_across_clusters(Direction::ToServer);
        }
        if let Some(span) = record.span() {
            span.set_port(admitted.port.number);
        }

        let protocol = select_upstream_protocol(&admitted, &request, &caller.peer);
        if !request.body().is_end_stream() {
            let received = Arc::new(AtomicU64::new(0));
            let counted = Arc::clone(&received);
            let count = move |ending: BodyEnd| counted.store(ending.bytes, Ordering::Relaxed);
            request = request.map(|body| record.count_request_messages(TrackedBody::wrap(body, count)));
            record.count_received(move || received.load(Ordering::Relaxed));
        }

        let mut downstream = caller.downstream_info(&ends, &admitted);
        if let Some(report) = flow.map(|(_, report)| report).or(own_report.as_ref()) {
            add_forwarded_client(&mut downstream, &view, request.headers(), report);
            downstream.doubts.home = report.home.map(|home| Arc::new(home.into()));
            // A tunnel is also subject to later policies.
            if switch.is_some() || policy.is_some_and(InboundPolicy::reads_sni) {
                add_server_names(&mut downstream, &view, &admitted, authority.as_str(), report);
            }
        }

        let decline = decline_token
            .as_ref()
            .filter(|it| it.permits_decline())
            .and_then(|decline_token| load.decline().map(|why| (decline_token.clone(), why)));
        let context = RequestContext {
            view,
            downstream,
            admitted,
            authority,
            protocol,
            switch,
            grpc,
            record,
            load,
            decline_token,
        };
        match decline {
            Some((decline_token, why)) => {
                Box::pin(Arc::clone(self).decline_request(request, context, decline_token, why))
            }
            None => Box::pin(Arc::clone(self).forward_request(request, context)),
        }
    }

    /// Policies come first: another cluster may lack them, and must not serve what they deny.
    async fn decline_request(
        self: Arc<Self>,
        mut request: Request<Body>,
        context: RequestContext,
        decline_token: DeclineToken,
        why: Decline,
    ) -> Response<Body> {
        let RequestContext { view, downstream, record, load, .. } = context;
        let policy = policy_for(&view, &downstream);
        if let Err(refusal) = self.config.policy_enforcer.admit_uncounted(&policy, &downstream, &mut request).await {
            return refused_response(*refusal, record, Some(&decline_token));
        }
        record.discard();
        decline_token.decline(why, load.usual_latency())
    }

    /// Authorizes a TCP port once for all requests of a connection that see the same view.
    pub(super) fn authorize_request_port(
        &self,
        view: &Arc<View>,
        caller: &Caller,
        port: u16,
    ) -> (Arc<mesh::request::InboundDecision>, Result<Arc<AdmittedPort>, Denial>) {
        caller.port.get(view, &port, || {
            let (decision, admitted) = self.authorize_port(view, caller, port, false);
            (Arc::new(decision), admitted.map(Arc::new))
        })
    }

    async fn forward_request(self: Arc<Self>, mut request: Request<Body>, context: RequestContext) -> Response<Body> {
        let RequestContext {
            ref view,
            ref downstream,
            ref admitted,
            ref authority,
            protocol,
            switch,
            grpc,
            mut record,
            mut load,
            ref decline_token,
        } = context;
        let (response_headers, permit) = match self.authorize_request(view, downstream, &mut request, protocol).await {
            Ok((Admission { response_headers, reasons, audit, claims, .. }, permit)) => {
                if switch.is_some() {
                    let flow = admitted.open_flow(downstream.clone(), FlowContent::tunnel(&request, claims));
                    TunnelWatch::attach(&mut request, self.reauthorizer.until_denied(view, flow));
                }
                record.update(|record| {
                    record.upstream.clone_from(&admitted.upstream);
                    record.reasons.extend(reasons);
                    record.audit = audit;
                    record.keep_request_headers(request.headers());
                });
                (response_headers, permit)
            }
            Err(refusal) => return refused_response(*refusal, record, decline_token.as_ref()),
        };

        request = request.map(|body| record.watch_upload(body));
        if let Some(switch) = switch {
            let upgrade = Upgrade { request, switch, authority: authority.clone(), record, hold: Box::new(permit) };
            let mut response = Box::pin(self.upgrade(admitted, upgrade, grpc)).await;
            response_headers.apply(response.headers_mut());
            return response;
        }

        if grpc {
            // A server may send no headers until its first message, or until the client's last.
            record.list_as_stream();
        } else {
            record.list();
        }

        load.begin();
        let oversize = Oversize::of(request.extensions());
        // `select!` would copy it.
        let sending =
            std::pin::pin!(self.apps.of(admitted.requested).send(&mut request, admitted.app, authority, protocol));
        let answered = tokio::select! {
            biased;
            () = oversize => Err(UpstreamError::too_large()),
            answered = sending => answered,
            never = test_when_slow(self.remote_pod.get(), admitted.app.address) => never,
        };

        match answered {
            Err(error) => {
                self.remote_pod.get().inspect(|pod| pod.test(admitted.app.address));
                let is_of_server = record.blame(error.facts()).culprit == Culprit::Server;
                // Clients avoid a pod that refuses connections anyway, and a decline would hide that from them.
                if is_of_server && error.failure != Failure::Connect {
                    load.finish(Answer::Failed);
                } else {
                    load.end(Answer::Void);
                }

                let is_reset = self.remote_pod.get().is_some()
                    && matches!(error.failure, Failure::Broken | Failure::Reset)
                    && is_of_server;
                let mut response = upstream_error_response(&error, record, grpc);
                if is_reset {
                    response.headers_mut().insert(headers::DENIAL, HeaderValue::from_static(POD_RESET));
                }
                response_headers.apply(response.headers_mut());
                response
            }
            Ok((response, lease)) => {
                let (mut head, body) = response.into_parts();
                headers::strip_hop_by_hop(&mut head.headers);
                headers::strip_trusted_headers(&mut head.headers);
                response_headers.apply(&mut head.headers);

                let grpc_status = body::grpc_status(&head.headers);
                let answer = answer_of(head.status.as_u16(), grpc_status.as_deref());
                load.end(answer);
                record.count_response_head(head.status, &head.headers);
                record.update(|record| {
                    record.status = head.status.as_u16();
                    record.keep_response_headers(&head.headers);
                    record.grpc_status = grpc_status;
                });

                let body = TrackedBody::wrap(record.count_response_messages(body), move |ending| {
                    load.finish(ending.grpc_status.as_deref().map_or(answer, |status| answer_of(200, Some(status))));
                    record.finish(&ending);
                    drop((lease, permit));
                });
                Response::from_parts(head, body)
            }
        }
    }
}

/// What is known about a request to a port that its peer may open.
struct RequestContext {
    view: Arc<View>,
    downstream: DownstreamInfo,
    admitted: Arc<AdmittedPort>,
    authority: Authority,
    protocol: UpstreamProtocol,
    switch: Option<Switch>,
    grpc: bool,
    record: OpenRecord,
    load: LoadWatch,
    decline_token: Option<DeclineToken>,
}

impl Engine {
    /// Applies policies and circuit breaking.
    async fn authorize_request(
        &self,
        view: &View,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
        upstream_protocol: UpstreamProtocol,
    ) -> Result<(Admission, Option<Permit>), Box<Refusal>> {
        let policy = &*policy_for(view, downstream);
        let admission = self.config.policy_enforcer.admit(policy, downstream, request).await?;
        let Some((pool, port)) = policy.pool_of(downstream.port) else { return Ok((admission, None)) };
        let is_exclusive = || upstream_protocol == UpstreamProtocol::Http1;
        match Box::pin(async { self.circuit_breaker(port).admit_request(&inbound_limits(pool), is_exclusive).await })
            .await
        {
            Ok(permit) => Ok((admission, Some(permit))),
            Err(_) => {
                let mut refusal =
                    overflow_refusal(admission.reasons, admission.audit, reply::is_grpc(request.headers()));
                admission.response_headers.apply(refusal.response.headers_mut());
                Err(Box::new(refusal))
            }
        }
    }

    /// Requests an upgrade from the application, on a connection of its own.
    async fn upgrade(&self, admitted: &AdmittedPort, upgrade: Upgrade, grpc: bool) -> Response<Body> {
        match self.dial(admitted).await {
            Ok(app) => upgrade::forward_upgrade(app, upgrade)
                .await
                .unwrap_or_else(|(error, record)| upstream_error_response(&error, record, grpc)),
            Err(error) => upstream_error_response(&UpstreamError::connect(error.to_string()), upgrade.record, grpc),
        }
    }
}

fn policy_for<'a>(view: &'a View, downstream: &DownstreamInfo) -> Cow<'a, InboundPolicy> {
    static NOTHING: LazyLock<InboundPolicy> = LazyLock::new(InboundPolicy::default);
    let policy = view.workload.as_ref().map_or(&*NOTHING, |workload| &workload.config.inbound);
    mesh::request::policy_for_peer(view, policy, downstream.peer.as_ref().map(|peer| &peer.id))
}

/// A request that has spilled over to this pod can return to the cluster that allows it.
fn refused_response(refusal: Refusal, record: OpenRecord, decline_token: Option<&DeclineToken>) -> Response<Body> {
    let mut response = refusal.respond(record);
    if let Some(decline_token) = decline_token {
        decline_token.answer(Unserved::Refused, response.headers_mut());
    }
    response
}

/// The application's protocol. Between sidecars everything is HTTP/2, so there only gRPC tells the client's version.
fn select_upstream_protocol(
    admitted: &AdmittedPort,
    request: &Request<Body>,
    peer: &CallerIdentity,
) -> UpstreamProtocol {
    match (admitted.protocol, peer) {
        (Protocol::Http2 | Protocol::Grpc, _) => UpstreamProtocol::Http2,
        (Protocol::Http, _) => UpstreamProtocol::Http1,
        _ if reply::is_grpc(request.headers()) => UpstreamProtocol::Http2,
        (_, CallerIdentity::Plain) if request.version() == Version::HTTP_2 => UpstreamProtocol::Http2,
        _ => UpstreamProtocol::Http1,
    }
}

/// Limits of single connections are for clients; those to the application have none.
fn inbound_limits(pool: &ConnectionPool) -> ConnectionPool {
    ConnectionPool { max_concurrent_streams: None, max_requests_per_connection: None, ..pool.clone() }
}

/// A limit of the application is reached.
fn overflow_refusal(reasons: Vec<Reason>, audit: bool, grpc: bool) -> Refusal {
    let denial = Denial::Overloaded;
    let response = reply::denied(StatusCode::SERVICE_UNAVAILABLE, denial, "upstream connect error or overflow", grpc);
    Refusal { response, denial, flag: flag::UPSTREAM_OVERFLOW, details: "overflow".into(), reasons, audit }
}

fn denied_response(denial: Denial, record: OpenRecord, grpc: bool) -> Response<Body> {
    let error = UpstreamError::denied(denial, format!("the server's sidecar denied it: {denial}"));
    error_response(&error, &record.blame(error.facts()), record, grpc)
}

/// The application did not respond. If it cannot have seen the request, the peer is told that it may retry elsewhere.
fn upstream_error_response(error: &UpstreamError, record: OpenRecord, grpc: bool) -> Response<Body> {
    let (blame, error) = (record.blame(error.facts()), error.clone());
    let error = match blame.culprit {
        Culprit::Client => error.cause(&blame),
        _ if blame.may_be_processed => UpstreamError { flag: flag::UPSTREAM_CONNECTION_TERMINATION, ..error },
        _ => UpstreamError::denied(Denial::EndpointUnreachable, error.message),
    };
    error_response(&error, &blame, record, grpc)
}

fn error_response(error: &UpstreamError, blame: &Blame, mut record: OpenRecord, grpc: bool) -> Response<Body> {
    record.update(|record| {
        record.flags = error.flag;
        if let Some(denial) = error.denial {
            record.response_code_details = denial.as_str().into();
        }
        record.error = Some(error.message.clone());
    });
    record.failure_reply(reply::for_error_redacted(error, grpc), blame)
}
