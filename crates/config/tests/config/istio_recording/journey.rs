//! Follows a request through the decisions of the proxies on its way. `None` means that only a fleet can show the answer.

use std::net::SocketAddr;

use mesh::model::{ClientTls, Denial, Host, HttpAction, Protocol, View};
use mesh::request::{
    AccessRequest, ConnectionFacts, EntryPoint, HttpRequest, InboundPeer, PortScope, RouteDecision, RouteOutcome,
    RouteRequest, Target, apply_headers, authorize, authorize_inbound, inspection, route,
};
use serde_json::Value;

use super::cluster::{Cluster, INGRESS, Pod};
use super::files::{Answer, Request};

/// The header that generated routes set, to show which of them applied.
const MARK: &str = "x-mark";

/// A request on its way from one pod to the next.
#[derive(Clone)]
struct Hop<'a> {
    cluster: &'a Cluster,
    from: &'a Pod,
    /// `None` for TLS and TCP.
    http: Option<HttpRequest<'a>>,
    /// The client's server name, which can be empty, if it uses TLS.
    sni: Option<&'a str>,
    /// A proxy reads the request, and responds if the next hop fails.
    is_proxied: bool,
    is_mutual: bool,
    /// The server name of TLS that the proxy originates.
    originated: Option<String>,
}

pub(super) fn answer(cluster: &Cluster, request: &Request) -> Option<Answer> {
    if !request.for_fleet.is_empty() {
        return None;
    }
    let (scheme, rest) = request.url.split_once("://").unwrap();
    let (authority, path_and_query) = rest.split_at(rest.find('/')?);
    let headers = request.headers.iter().filter_map(|line| line.split_once(':'));
    let headers = &headers.map(|(name, value)| (name.parse().unwrap(), value.trim().parse().unwrap())).collect();
    let method = request.method.as_deref().unwrap_or("GET");
    let hop = Hop {
        cluster,
        from: cluster.pods.iter().find(|pod| pod.name == request.by).unwrap(),
        http: (scheme == "http").then_some(HttpRequest { method, scheme, authority, path_and_query, headers }),
        sni: request.sni.as_deref().or(authority.split(':').next()).filter(|_| scheme == "https"),
        is_proxied: false,
        is_mutual: false,
        originated: None,
    };
    match &hop.from.view {
        Some(view) => hop.leave_sidecar(view, request.to),
        None => hop.dial(request.to),
    }
}

impl<'a> Hop<'a> {
    fn facts(&self, to: SocketAddr) -> ConnectionFacts<'a> {
        let source_ip = Some(self.from.address);
        ConnectionFacts { source_ip, remote_ip: source_ip, destination_ip: Some(to.ip()), ..Default::default() }
    }

    fn leave_sidecar(&self, view: &View, to: SocketAddr) -> Option<Answer> {
        let address = Host::Address(to.ip());
        let mut request = RouteRequest { connection: self.facts(to), ..RouteRequest::to(&address, to.port()) };
        let found = inspection(view, &request, &route(view, &request));
        let Some(http) = self.read_as(found.protocol)? else {
            request.connection.sni = self.sni.filter(|name| found.needs_sni && !name.is_empty());
            return self.follow(&route(view, &request), to);
        };
        request.http = Some(&http);
        let host = view.workload.as_ref()?.parse_host(&http.host());
        let by_name = Some(route(view, &RouteRequest { host: &host, ..request }));
        let decision = by_name.filter(RouteDecision::is_for_known_host).unwrap_or_else(|| route(view, &request));
        Self { is_proxied: true, ..self.clone() }.follow(&decision, to)
    }

    /// The request, if a proxy reads it at a port with this protocol.
    fn read_as(&self, protocol: Protocol) -> Option<Option<HttpRequest<'a>>> {
        let http = self.http.filter(|_| self.originated.is_none());
        if protocol.is_http() { http.map(Some) } else { Some(http.filter(|_| protocol == Protocol::Auto)) }
    }

    fn follow(&self, decision: &RouteDecision, dialled: SocketAddr) -> Option<Answer> {
        if decision.service.as_ref().is_some_and(|it| it.name() == "istio-egressgateway") {
            return None;
        }
        let mut headers = self.http.map(|http| http.headers.clone()).unwrap_or_default();
        decision.rule.iter().for_each(|rule| apply_headers(&rule.headers.request, &mut headers));
        let originated = match &decision.policy.tls {
            ClientTls::Originate(tls) if tls.insecure_skip_verify && self.sni.is_none() => Some(tls.sni.clone()?),
            ClientTls::Originate(_) => return None,
            _ => None,
        };
        let http = self.http.map(|http| HttpRequest { headers: &headers, ..http });
        let next = Hop { http, originated, is_mutual: false, ..self.clone() };
        match &decision.outcome {
            RouteOutcome::Forward { tiers } => same(tiers[0].targets.iter().map(|target| match target {
                Target::Local { address, expected, .. } => {
                    Hop { is_mutual: expected.is_some(), ..next.clone() }.dial(*address)
                }
                Target::Hostname { host, port, .. } => next.dial((self.cluster.resolve(host)?, *port).into()),
                Target::Remote { .. } => None,
            })),
            RouteOutcome::Passthrough => next.dial((dialled.ip(), decision.passthrough_port()).into()),
            RouteOutcome::Redirect { status, .. } => Some(self.stop(*status)),
            RouteOutcome::Direct => match &decision.rule.as_ref()?.action {
                HttpAction::Direct(response) => Some(self.stop(response.status)),
                _ => None,
            },
            RouteOutcome::Refuse => Some(self.stop(match decision.denial()? {
                Denial::UnknownHost => 502,
                Denial::NoRoute => 404,
                _ => 503,
            })),
        }
    }

    fn dial(&self, to: SocketAddr) -> Option<Answer> {
        same(self.cluster.behind(to).into_iter().map(|to| {
            let pod = self.cluster.pods.iter().find(|pod| pod.address == to.ip())?;
            match &pod.view {
                Some(view) if pod.name == INGRESS => self.enter_gateway(pod, view, to),
                Some(view) => self.enter_sidecar(pod, view, to),
                None if self.is_mutual => Some(self.stop(503)),
                None => Some(self.arrive(pod, to.port(), false)),
            }
        }))
    }

    fn enter_gateway(&self, pod: &'a Pod, view: &View, to: SocketAddr) -> Option<Answer> {
        let http = self.http.filter(|_| self.from.view.is_none())?;
        let config = &view.workload.as_ref()?.config;
        let port = config.gateway.as_ref()?.listeners.iter().find(|it| it.target_port == to.port())?.port;
        let connection = self.facts(to);
        let next = Self { from: pod, is_proxied: true, ..self.clone() };
        let access = AccessRequest { port, http: Some(&http), connection, ..Default::default() };
        if authorize(&config.inbound, &access).outcome.is_err() {
            return Some(next.stop(403));
        }
        let host = Host::at_gateway(&http.host());
        let entry_point = EntryPoint::Gateway(port);
        let request = RouteRequest { http: Some(&http), entry_point, connection, ..RouteRequest::to(&host, port) };
        // A gateway passes a request through by resolving its host.
        next.follow(&Some(route(view, &request)).filter(|it| it.outcome != RouteOutcome::Passthrough)?, to)
    }

    fn enter_sidecar(&self, pod: &Pod, view: &View, to: SocketAddr) -> Option<Answer> {
        let peer = self.is_mutual.then_some(&self.from.identity);
        let transport = peer.map_or(InboundPeer::Plain, InboundPeer::Mutual);
        let Ok(port) = authorize_inbound(view, transport, to.port(), PortScope::All).outcome else {
            return Some(self.stop(503));
        };
        // A Sidecar can send the request to another port.
        let policy = Some(&view.workload.as_ref()?.config.inbound).filter(|it| it.listeners.is_empty())?;
        let http = if self.is_mutual && self.is_proxied { self.http } else { self.read_as(port.protocol)? };
        let connection = self.facts(to);
        let access = AccessRequest { peer, port: port.number, http: http.as_ref(), connection, ..Default::default() };
        Some(match (authorize(policy, &access).outcome, http) {
            (Ok(_), _) => self.arrive(pod, port.number, self.is_mutual && http.is_some()),
            (Err(_), Some(_)) => Self { is_proxied: true, ..self.clone() }.stop(403),
            (Err(_), None) => self.stop(503),
        })
    }

    fn stop(&self, status: u16) -> Answer {
        let status = if self.is_proxied { status.into() } else { "closed".into() };
        [("status".to_owned(), status), ("backends".to_owned(), Value::Null)].into()
    }

    fn arrive(&self, pod: &Pod, port: u16, is_mutual: bool) -> Answer {
        let mark = self.http.and_then(|http| http.header(MARK));
        let mut answer = Answer::from([
            ("status".to_owned(), if self.http.is_some() || self.sni.is_some() { 200.into() } else { "pong".into() }),
            ("backends".to_owned(), format!("{}:{port}", pod.name).into()),
            ("mtls".to_owned(), is_mutual.then_some(true).into()),
            (format!("request.{MARK}"), mark.into()),
        ]);
        if self.sni.is_none() {
            answer.insert("tls".to_owned(), self.originated.clone().into());
        }
        answer
    }
}

/// The answer, if it does not depend on which endpoint is picked.
fn same(mut answers: impl Iterator<Item = Option<Answer>>) -> Option<Answer> {
    let first = answers.next()??;
    answers.all(|other| other.as_ref() == Some(&first)).then_some(first)
}
