//! The proxy's own requests: to authorization services, to mirrors, for keys.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http::uri::Authority;
use http::{Request, Response, Uri, request};
use http_body_util::BodyExt;
use mesh::model::{ClientTls, Destination, Host, Reason, TrafficPolicy, View};
use mesh::request::{ConnectionFacts, EntryPoint, Failure, RouteDecision, RouteOutcome};

use super::Outbound;
use super::context::IngressKind;

use super::decide::{RouteQuery, facts};
use super::exchange::OutgoingRequest;
use crate::error::{UpstreamError, flag};
use crate::http::body::{self, Body, Replay, TrackedBody};
use crate::http::head_size;
use crate::http::headers;
use crate::http::interim;
use crate::io::stream::BoxFuture;
use crate::transport::pool::origin::DialTarget;
use crate::transport::pool::plain::UpstreamProtocol;

/// Maximum size of a fetched document.
const FETCH_MAX: usize = 1 << 20;

impl Outbound {
    /// Sends one of the proxy's own requests and waits for the head of its response.
    pub fn call<'a>(
        &'a self,
        destination: &'a Destination,
        request: Request<Body>,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Response<Body>, UpstreamError>> {
        let authority = headers::authority(&request);
        let port = authority.as_ref().and_then(Authority::port_u16).unwrap_or(80);
        Box::pin(self.call_with_port(destination, request, port, timeout))
    }

    /// As [`Outbound::call`], for a destination that may name no port: `port` is the requested one, and counts unless the
    /// service has only one.
    pub(super) async fn call_with_port(
        &self,
        destination: &Destination,
        request: Request<Body>,
        port: u16,
        timeout: Duration,
    ) -> Result<Response<Body>, UpstreamError> {
        let called = Box::pin(interim::discard(self.call_untimed(destination, request, port)));
        tokio::time::timeout(timeout, called).await.unwrap_or_else(|_| Err(timeout_error(timeout)))
    }

    async fn call_untimed(
        &self,
        destination: &Destination,
        request: Request<Body>,
        port: u16,
    ) -> Result<Response<Body>, UpstreamError> {
        let authority = headers::authority(&request)
            .ok_or_else(|| UpstreamError::connect("a request sent by the proxy itself has no host"))?;
        let (head, body) = request.into_parts();
        let query = RouteQuery {
            host: destination.host.clone(),
            port: destination.port.unwrap_or(port),
            http: Some(facts(&head, &authority, &IngressKind::ExplicitHost(None))),
            connection: ConnectionFacts::default(),
            claims: None,
            entry: EntryPoint::Workload,
        };
        let mut view = self.0.view();
        let mut decision = self.0.decide_to(&mut view, destination, &query).await;
        // An address without a service is connected to directly: it was configured for the proxy on purpose.
        let unknown = decision.outcome == RouteOutcome::Refuse && decision.service.is_none();
        if unknown && matches!(destination.host, Host::Address(_)) {
            decision.outcome = RouteOutcome::Passthrough;
            decision.port = query.port;
        }
        self.send_by_decision((&view, &decision), &head, body, &authority).await
    }

    /// Sends one of the proxy's own requests by a decision.
    async fn send_by_decision(
        &self,
        (view, decision): (&Arc<View>, &RouteDecision),
        head: &request::Parts,
        body: Body,
        authority: &Authority,
    ) -> Result<Response<Body>, UpstreamError> {
        if !head_size::may_send_request(head, authority.as_str()) {
            return Err(UpstreamError::connect(format!("the headers of the request to {authority} are too large")));
        }
        let body = Replay::new(body);
        let idempotent = super::http::is_idempotent(&head.method);
        let (ingress, attempt, attempted) = (&IngressKind::ExplicitHost(None), AtomicU32::new(1), &Default::default());
        let outgoing =
            OutgoingRequest { view, head, authority, body: &body, idempotent, ingress, attempt, attempted, span: None };
        let answered = self.0.dispatch(decision, &outgoing).await.map_err(|failed| failed.error)?;
        body.mark_response_started();
        let (response, hold) = answered.into_parts();
        Ok(response.map(|body| TrackedBody::wrap(body, move |_| drop(hold))))
    }

    /// The document at a URL, `http` or `https`.
    pub fn fetch<'a>(&'a self, url: &'a str, timeout: Duration) -> BoxFuture<'a, Result<Bytes, UpstreamError>> {
        Box::pin(async move {
            let fetched = interim::discard(self.fetch_untimed(url));
            tokio::time::timeout(timeout, fetched).await.unwrap_or_else(|_| Err(timeout_error(timeout)))
        })
    }

    async fn fetch_untimed(&self, url: &str) -> Result<Bytes, UpstreamError> {
        let uri: Uri = url.parse().map_err(|_| UpstreamError::connect(format!("{url} is not a URL")))?;
        let (Some(scheme), Some(authority)) = (uri.scheme_str(), uri.authority()) else {
            return Err(UpstreamError::connect(format!("{url} has no host")));
        };
        let port = authority.port_u16().unwrap_or(if scheme == "https" { 443 } else { 80 });
        let request = Request::get(uri.clone())
            .header(http::header::ACCEPT, "application/json")
            .body(body::empty())
            .map_err(|_| UpstreamError::connect(format!("{url} cannot be requested")))?;
        let response = match scheme {
            "http" => Box::pin(self.fetch_plain(request, authority, port)).await?,
            "https" => Box::pin(self.fetch_tls(request, authority, port)).await?,
            _ => return Err(UpstreamError::connect(format!("{url}: this scheme is not supported"))),
        };
        if !response.status().is_success() {
            return Err(UpstreamError::connect(format!("{url} responded with {}", response.status().as_u16())));
        }
        collect(response.into_body(), url).await
    }
}

impl Outbound {
    /// One request to a service, or to a host outside the mesh even if workloads may not reach it: the proxy's own requests
    /// are not traffic of the workload.
    async fn fetch_plain(
        &self,
        request: Request<Body>,
        authority: &Authority,
        port: u16,
    ) -> Result<Response<Body>, UpstreamError> {
        let (head, body) = request.into_parts();
        let mut view = self.0.view();
        let query = RouteQuery {
            host: self.0.host(&view, authority.host()),
            port,
            http: Some(facts(&head, authority, &IngressKind::ExplicitHost(None))),
            connection: ConnectionFacts::default(),
            claims: None,
            entry: EntryPoint::Workload,
        };
        let mut decision = self.0.decide(&mut view, &query).await;
        if decision.reasons.contains(&Reason::NotInMesh) {
            decision.outcome = RouteOutcome::Passthrough;
        }
        self.send_by_decision((&view, &decision), &head, body, authority).await
    }

    /// One request to a server outside the mesh whose certificate the system's roots trust.
    async fn fetch_tls(
        &self,
        request: Request<Body>,
        authority: &Authority,
        port: u16,
    ) -> Result<Response<Body>, UpstreamError> {
        let policy = Arc::new(TrafficPolicy { tls: ClientTls::Originate(Box::default()), ..TrafficPolicy::default() });
        let host = authority.host();
        let view = self.0.view();
        let addresses = self.0.dns_cache.addresses(&*self.0.config.resolver, host, port, false).await?;
        let (head, _) = request.into_parts();
        let mut failed = None;
        for address in addresses {
            let timeout = mesh::model::CONNECT_TIMEOUT;
            let target = DialTarget { address, host, policy: &policy, source: None, dialled: None, timeout, alpn: &[] };
            let request = Request::from_parts(head.clone(), body::empty());
            match self.0.direct.send(request, authority, UpstreamProtocol::Negotiated, &target, &view).await {
                Ok((response, lease)) => {
                    return Ok(response.map(|body| TrackedBody::wrap(body, move |_| drop(lease))));
                }
                Err(error) => failed.get_or_insert(error),
            };
        }
        Err(failed.unwrap_or_else(|| UpstreamError::connect(format!("{host} has no address"))))
    }
}

async fn collect(mut body: Body, url: &str) -> Result<Bytes, UpstreamError> {
    let mut document = BytesMut::new();
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| {
            UpstreamError::connect(format!("the response from {url} was interrupted: {}", body::chain(&error)))
        })?;
        if let Some(data) = frame.data_ref() {
            if document.len() + data.len() > FETCH_MAX {
                return Err(UpstreamError::connect(format!("{url} is longer than {FETCH_MAX} bytes")));
            }
            document.extend_from_slice(data);
        }
    }
    Ok(document.freeze())
}

fn timeout_error(timeout: Duration) -> UpstreamError {
    let message = format!("no response within {} ms", timeout.as_millis());
    UpstreamError { failure: Failure::Timeout, flag: flag::UPSTREAM_REQUEST_TIMEOUT, message, denial: None }
}
