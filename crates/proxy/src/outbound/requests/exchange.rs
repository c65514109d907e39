//! One exchange with one target: a request is sent, the head of a response comes back.

use std::sync::Arc;

use http::uri::Scheme;
use http::{HeaderMap, HeaderValue, Response, StatusCode};
use mesh::model::{Denial, ServiceName, View};
use mesh::request::{Failure, HomeReport, RouteDecision, propagation_time};
use mesh::timers::AVOIDED_FOR_TCP;

use super::outgoing::OutgoingRequest;
use super::upstream::{Unmeshed, Upstream};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::headers;
use crate::http::headers::GLOBAL_NUMBER;
use crate::http::peer_report::home_value;
use crate::http::timing::TimingRequest;
use crate::outbound::Engine;
use crate::outbound::targets::attempt::{Attempts, SelectedTarget};
use crate::records::access::{INTRODUCTION, Server};
use crate::transport::pool::connection::Connection;
use crate::transport::pool::peer::PeerConnection;

/// The head of a response, and everything that must outlive its body.
pub(crate) struct Exchange {
    pub(crate) response: Response<Body>,
    pub(crate) server: Arc<Server>,
    pub(crate) connection: Connection,
}

/// Whether the server's sidecar said that its application is gone, or that it takes no more requests for this port.
pub(crate) fn is_pod_ending(error: &UpstreamError) -> bool {
    error.denial.map_or(error.failure == Failure::Refused, |denial| {
        matches!(denial, Denial::EndpointUnreachable | Denial::NotExported | Denial::UnknownPort | Denial::Draining)
    })
}

/// The value of [`headers::SNI`].
pub(crate) fn reported_sni(view: &View, decision: &RouteDecision) -> Option<HeaderValue> {
    HeaderValue::try_from(mesh::request::reported_server_name(view, decision)?.into_owned()).ok()
}

/// The value of [`headers::HOME`], if the connection leads to another cluster and the local cluster has the Service too.
pub(crate) fn reported_home(view: &View, decision: &RouteDecision, connection: &PeerConnection) -> Option<HeaderValue> {
    connection.via.as_ref()?;
    HomeReport::of_call(view, decision, connection.own_address).map(home_value)
}

impl Engine {
    /// Sends a request to one target and waits for the head of the response.
    pub(crate) async fn exchange(
        &self,
        attempts: &Attempts<'_>,
        chosen: &SelectedTarget,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Exchange, UpstreamError> {
        loop {
            match self.upstream(attempts, chosen, outgoing).await? {
                Upstream::Sidecar { lease, port, server } => {
                    let response = Self::send_to_sidecar(attempts, &lease, port, outgoing, &server).await;
                    let response =
                        response.inspect_err(|error| self.avoid_if_ending(chosen, &lease.endpoint, error))?;
                    return Ok(Exchange { response, server, connection: Connection::Http2(lease, Scheme::HTTP) });
                }
                Upstream::Unmeshed(server) => {
                    if let Some(exchange) = self.send_to_unmeshed(attempts.decision, server, outgoing).await? {
                        return Ok(exchange);
                    }
                }
            }
        }
    }

    fn avoid_if_ending(&self, chosen: &SelectedTarget, pod: &str, error: &UpstreamError) {
        let Some(key) = chosen.key.remote() else { return };
        if is_pod_ending(error) {
            // The other gateway picks a pod only for a new connection, so a retry on a pooled one would fail alike.
            self.remote.evict(|known| known == key, |connection| connection.endpoint == pod);
            chosen.record_refusal(AVOIDED_FOR_TCP);
        }
    }

    async fn send_to_sidecar(
        attempts: &Attempts<'_>,
        lease: &PeerConnection,
        port: u16,
        outgoing: &OutgoingRequest<'_>,
        server: &Arc<Server>,
    ) -> Result<Response<Body>, UpstreamError> {
        outgoing.attempted.set(server);
        let upstream = &server.upstream;
        let mut introduces = false;
        let (sent, timing) = {
            let mut request = outgoing.request()?;
            headers::to_http2(&mut request, Scheme::HTTP, outgoing.authority);
            request.headers_mut().insert(headers::PORT, HeaderValue::from(port));
            if let Some(client) = outgoing.ingress.outside_client() {
                request.headers_mut().insert(headers::CLIENT, client);
            } else if let Some(kind) = outgoing.ingress.gateway_kind(attempts.decision) {
                request.headers_mut().insert(headers::GATEWAY, kind);
            }
            if let Some(name) = reported_sni(outgoing.view, attempts.decision) {
                request.headers_mut().insert(headers::SNI, name);
            }
            if let Some(home) = reported_home(outgoing.view, attempts.decision, lease) {
                request.headers_mut().insert(headers::HOME, home);
            }
            if let Some(decline_token) = attempts.decline_token() {
                decline_token.add_to(request.headers_mut());
            }
            crate::http::target::write_headers(&mut request);
            if !lease.is_introduced() {
                introduces = Self::introduce(outgoing.view, request.headers_mut());
            }
            let timing = outgoing.span.map(|span| (span, TimingRequest::add(request.headers_mut())));
            (lease.send(request, upstream), timing)
        };

        let mut response = tokio::select! {
            biased;
            response = sent => response?,
            error = path_down(attempts, lease, outgoing) => return Err(error),
        };

        // HTTP/2 answers with 431 by itself, before the sidecar has seen the request.
        if introduces && response.status() != StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE {
            lease.set_introduced();
        }
        if let Some((span, timing)) = timing
            && let Some((waited, at_server)) = timing.take_answer(response.headers_mut())
        {
            span.server_timed(waited, at_server);
        }

        // A rejection that is not retriable is the response: its text is from the server's sidecar.
        let refusal = UpstreamError::from_response(response.status(), response.headers(), upstream);
        // An ingress or egress gateway answers with 403 for a port that no Gateway gives it.
        let is_stale = |denial| {
            response.status() != StatusCode::FORBIDDEN && propagation_time(denial, lease.via.is_some()).is_some()
        };
        if let Some(error) =
            refusal.filter(|error| error.denial.is_none_or(|denial| denial.is_retriable() || is_stale(denial)))
        {
            return Err(error);
        }
        Ok(response)
    }

    /// Adds the workload's introduction, in place of any that a header rule has set. Returns whether there is one.
    fn introduce(view: &View, headers: &mut HeaderMap) -> bool {
        headers.remove(INTRODUCTION);
        headers.remove(GLOBAL_NUMBER);
        headers.extend(Self::global_number(view).map(|number| (GLOBAL_NUMBER, number)));
        Self::introduction(view).map(|value| headers.insert(INTRODUCTION, value)).is_some()
    }

    /// `None`: the connection had closed, and the request needs another.
    pub(crate) async fn send_to_unmeshed(
        &self,
        decision: &RouteDecision,
        mut upstream: Unmeshed,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Option<Exchange>, UpstreamError> {
        let mut request = outgoing.request()?;
        request.headers_mut().remove(headers::PORT);
        if is_outside(decision) {
            request.headers_mut().remove(headers::XFCC);
        }
        let response = upstream.connection.send(&mut request, outgoing.authority, &upstream.server.upstream).await;
        let Unmeshed { connection, server, negotiation } = upstream;
        if connection.has_met_close() && outgoing.may_resend(decision) {
            return Ok(None);
        }
        let response = response.inspect_err(|_| self.direct.forget(negotiation))?;
        Ok(response.map(|response| Exchange { response, server, connection }))
    }
}

/// Resolves when the path below a connection goes down, or its peer is silent, while its request can be repeated elsewhere.
async fn path_down(
    attempts: &Attempts<'_>,
    connection: &PeerConnection,
    outgoing: &OutgoingRequest<'_>,
) -> UpstreamError {
    if outgoing.idempotent {
        connection.lost().await;
        let error = UpstreamError::path_down(connection.via.as_ref().map_or(&connection.endpoint, |via| &via.path));
        // A stall may be a short pause of the server, which must not fail the request.
        if outgoing.body.is_replayable() && (!connection.has_stalled() || attempts.would_retry(&error)) {
            return error;
        }
    }
    std::future::pending().await
}

/// Whether the server is a host outside the mesh, which must learn nothing about the workloads inside.
fn is_outside(decision: &RouteDecision) -> bool {
    decision.service.as_ref().is_none_or(ServiceName::is_service_entry)
}
