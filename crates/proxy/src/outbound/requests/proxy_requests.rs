//! Requests that no client waits for: the copies of a mirror, and the proxy's own calls.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

use dial::Chooser;
use http::uri::Authority;
use http::{Request, Response, request};
use mesh::model::{Destination, Host, View};
use mesh::request::{ConnectionFacts, EntryPoint, OwnCall, RouteDecision, RouteOutcome, RouteRequest};

use super::outgoing::OutgoingRequest;
use crate::calls::{CallTransport, WithoutSearchDomains, within};
use crate::error::UpstreamError;
use crate::http::body::{Body, Replay, TrackedBody, UploadWatch};
use crate::http::{head_size, headers, interim};
use crate::io::stream::BoxFuture;
use crate::outbound::context::IngressKind;
use crate::outbound::decide::{RouteQuery, facts};
use crate::outbound::{Engine, Outbound, OutboundConfig};

const INGRESS: &IngressKind = &IngressKind::ExplicitHost(None);

impl CallTransport for Outbound {
    fn send<'a>(
        &'a self,
        call: OwnCall<'a>,
        host: Option<&'a Host>,
        port: u16,
        request: Request<Body>,
    ) -> BoxFuture<'a, Result<Response<Body>, UpstreamError>> {
        Box::pin(interim::discard(async move {
            let (authority, head, body) = split(request)?;
            let mut view = self.0.view();
            let host = call.host(host.cloned().unwrap_or_else(|| self.0.host(&view, call.name)));
            let route = |view: &View, request: &RouteRequest<'_>| mesh::request::route_call(view, &call, request);
            let decision = self.0.decide_with(&mut view, &query(host, port, &head, &authority), route).await;
            Box::pin(self.0.send_by_decision((&view, &decision), head, body, &authority)).await
        }))
    }
}

fn split(request: Request<Body>) -> Result<(Authority, request::Parts, Body), UpstreamError> {
    let authority = headers::authority(&request).ok_or_else(|| UpstreamError::connect("the request has no host"))?;
    let (head, body) = request.into_parts();
    Ok((authority, head, body))
}

fn query<'a>(host: Host, port: u16, head: &'a request::Parts, authority: &'a Authority) -> RouteQuery<'a> {
    let (http, connection) = (Some(facts(head, authority, INGRESS)), ConnectionFacts::default());
    RouteQuery { host, port, http, connection, claims: None, entry: EntryPoint::Workload }
}

impl Engine {
    /// Sends a check to the authorizer of a route. Teams choose these servers, so the checks share
    /// nothing with the proxy's own calls either, and cannot reach the proxy's listeners.
    pub(crate) async fn send_check(
        &self,
        backend: &Destination,
        request: Request<Body>,
    ) -> Result<Response<Body>, UpstreamError> {
        let Outbound(engine) = self.route_checks.get_or_init(|| self.separate_engine(Chooser::Route));
        let (authority, head, body) = split(request)?;
        let query = query(backend.host.clone(), backend.port.unwrap_or_default(), &head, &authority);
        let mut view = engine.view();
        let route = |view: &View, request: &RouteRequest<'_>| mesh::request::route_check(view, backend, request);
        let decision = engine.decide_with(&mut view, &query, route).await;
        Box::pin(engine.send_by_decision((&view, &decision), head, body, &authority)).await
    }

    /// Starts another engine, whose DNS answers no ServiceEntry can change.
    pub(super) fn separate_engine(&self, chooser: Chooser) -> Outbound {
        let config = self.config.clone();
        let resolver =
            config.resolver.without_entries().unwrap_or_else(|| Arc::new(WithoutSearchDomains(config.resolver)));
        let dialer = config.dialer.chosen_by(chooser);
        Outbound::start(OutboundConfig { resolver, dialer, ..config })
    }

    /// Sends a request to a destination, whatever routes its host has, and waits for the head of the response. `port`
    /// applies if the destination has none and its service has several.
    pub(super) async fn send_to(
        &self,
        destination: &Destination,
        request: Request<Body>,
        port: u16,
        timeout: Duration,
    ) -> Result<Response<Body>, UpstreamError> {
        let send = async {
            let (authority, head, body) = split(request)?;
            let query = query(destination.host.clone(), destination.port.unwrap_or(port), &head, &authority);
            let mut view = self.view();
            let route = |view: &View, request: &RouteRequest<'_>| mesh::request::route_to(view, destination, request);
            let mut decision = self.decide_with(&mut view, &query, route).await;
            // An address without a service is connected to directly: it was configured on purpose.
            let unknown = decision.outcome == RouteOutcome::Refuse && decision.service.is_none();
            if unknown && matches!(destination.host, Host::Address(_)) {
                decision.outcome = RouteOutcome::Passthrough;
                decision.port = query.port;
            }
            self.send_by_decision((&view, &decision), head, body, &authority).await
        };
        within(timeout, Box::pin(interim::discard(send))).await
    }

    async fn send_by_decision(
        &self,
        (view, decision): (&Arc<View>, &RouteDecision),
        mut head: request::Parts,
        body: Body,
        authority: &Authority,
    ) -> Result<Response<Body>, UpstreamError> {
        if !head_size::may_send_request(&head, authority.as_str()) {
            return Err(UpstreamError::connect(format!("the headers of the request to {authority} are too large")));
        }
        OutgoingRequest::prepare(&mut head, INGRESS);
        let body = Replay::new(body);
        let idempotent = super::pipeline::is_idempotent(&head.method);
        let (ingress, attempt, attempted) = (INGRESS, AtomicU32::new(1), &Default::default());
        let outgoing = OutgoingRequest {
            view,
            head: &head,
            authority,
            body: &body,
            upload: &UploadWatch::default(),
            share: None,
            idempotent,
            resends: 0.into(),
            ingress,
            attempt,
            attempted,
            span: None,
        };
        let answered = self.dispatch(decision, &outgoing).await.map_err(|failed| failed.error)?;
        body.mark_response_started();
        let (response, hold) = answered.into_parts();
        Ok(response.map(|body| TrackedBody::wrap(body, move |_| drop(hold))))
    }
}
