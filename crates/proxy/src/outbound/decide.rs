//! Route decisions, which wait for the services that they need.
//!
//! A request or a flow takes the view once, and everything about it is of that revision. Only a decision that had to wait replaces it.

use std::sync::Arc;

use http::request::Parts;
use http::uri::Authority;
use mesh::model::{Host, ServiceName, View};
use mesh::request::{Claims, ConnectionFacts, EntryPoint, HttpRequest, RouteDecision, RouteRequest};

use super::Engine;
use super::context::IngressKind;
use crate::directory::Lookup;
use crate::http::target::AbsoluteForm;

/// A decision may need one service after another (host, destination, mirrors), but not for ever.
const ROUNDS_MAX: usize = 6;

/// The input of a route decision.
pub(crate) struct RouteQuery<'a> {
    pub(crate) host: Host,
    pub(crate) port: u16,
    pub(crate) http: Option<HttpRequest<'a>>,
    pub(crate) connection: ConnectionFacts<'a>,
    pub(crate) claims: Option<&'a Claims>,
    pub(crate) entry: EntryPoint,
}

impl Engine {
    /// A host as the workload names it: short names are in its namespace.
    pub(crate) fn host(&self, view: &View, host: &str) -> Host {
        match &view.workload {
            Some(workload) => workload.parse_host(host),
            None => Host::parse(host, &self.config.namespace),
        }
    }

    /// The decision for a connection of which only host and port are known.
    pub(crate) async fn decide_connection(
        &self,
        view: &mut Arc<View>,
        host: &str,
        port: u16,
        ingress: &IngressKind,
    ) -> RouteDecision {
        let (connection, entry) = (ingress.facts(), ingress.entry());
        let host = self.host(view, host);
        self.decide(view, &RouteQuery { host, port, http: None, connection, claims: None, entry }).await
    }

    /// The decision for a request.
    pub(crate) async fn decide_http(
        &self,
        view: &mut Arc<View>,
        head: &Parts,
        authority: &Authority,
        ingress: &IngressKind,
    ) -> RouteDecision {
        // A request for a forward proxy names the server behind it.
        let for_proxy = head.method == http::Method::CONNECT || head.extensions.get::<AbsoluteForm>().is_some();
        let (host, port) = match ingress.original_destination().filter(|_| for_proxy) {
            Some(proxy) => (proxy.host.as_str(), proxy.port),
            None => ingress.host_and_port(authority),
        };
        let query = RouteQuery {
            host: if matches!(ingress, IngressKind::Gateway(_)) {
                Host::at_gateway(host)
            } else {
                self.host(view, host)
            },
            port,
            http: Some(facts(head, authority, ingress)),
            connection: ingress.facts(),
            claims: ingress.claims(),
            entry: ingress.entry(),
        };
        // A whole URL may also be sent to its own server (RFC 9112 §3.2.2), which the mesh may know only by name.
        let maybe_own_server =
            for_proxy && head.method != http::Method::CONNECT && authority.port_u16().unwrap_or(80) == port;
        let decision = self.decide(view, &query).await;
        let IngressKind::CapturedByHost(original_dst) = ingress else { return decision };
        if decision.is_for_known_host() {
            return decision;
        }
        drop(decision);
        let others = async {
            if maybe_own_server {
                let host = self.host(view, authority.host());
                return self.decide_by_host(view, RouteQuery { host, ..query }, &original_dst.host).await;
            }
            let host = self.host(view, &original_dst.host);
            self.decide(view, &RouteQuery { host, ..query }).await
        };
        Box::pin(others).await
    }

    /// For the host of the query if the mesh knows it, else for the one that was dialled.
    pub(super) async fn decide_by_host(
        &self,
        view: &mut Arc<View>,
        query: RouteQuery<'_>,
        dialled: &str,
    ) -> RouteDecision {
        let decision = self.decide(view, &query).await;
        if decision.is_for_known_host() {
            return decision;
        }
        let host = self.host(view, dialled);
        self.decide(view, &RouteQuery { host, ..query }).await
    }

    pub(crate) async fn decide(&self, view: &mut Arc<View>, query: &RouteQuery<'_>) -> RouteDecision {
        self.decide_with(view, query, super::sessions::route).await
    }

    /// The decision of `route`, after demanding the services that it needs.
    pub(crate) async fn decide_with(
        &self,
        view: &mut Arc<View>,
        query: &RouteQuery<'_>,
        route: impl Fn(&View, &RouteRequest<'_>) -> RouteDecision,
    ) -> RouteDecision {
        let RouteQuery { host, port, http, connection, claims, entry } = query;
        let directory = &self.config.directory;
        let mut last_demanded = None;
        if let (Some(service), EntryPoint::Workload) = (host.service(), entry)
            && !self.keep(view, service)
        {
            last_demanded = Some((service.clone(), directory.demand(service).await));
            *view = self.view();
        }
        let mut unanswered_address = None;
        if let (Host::Address(address), EntryPoint::Workload) = (host, entry)
            && !mesh::request::has_address(view, *address, *port)
        {
            unanswered_address = (directory.demand_address(*address).await == Lookup::Unanswered).then_some(*address);
            *view = self.view();
        }
        // The same random choice in every round, so that all rounds need the same services.
        let entropy = rand::random();
        let (http, connection, claims) = (http.as_ref(), *connection, *claims);
        let request =
            RouteRequest { host, port: *port, http, connection, claims, session: None, entry_point: *entry, entropy };
        let mut rounds = 0..ROUNDS_MAX;
        loop {
            let missing = match route(view, &request) {
                RouteDecision { missing_service: Some(service), .. }
                    if last_demanded.as_ref().is_none_or(|(last, _)| *last != service) && rounds.next().is_some() =>
                {
                    service
                }
                mut decision => {
                    // The service was used, even if the request named another host.
                    if let Some(service) = decision.service.as_ref().filter(|service| host.service() != Some(*service))
                    {
                        self.keep(view, service);
                    }
                    if let Some((service, Lookup::Unanswered)) = &last_demanded
                        && decision.missing_service.as_ref() == Some(service)
                    {
                        decision.reject_unanswered_service(service);
                    }
                    if let Some(address) = unanswered_address {
                        decision.reject_unanswered_address(view, address);
                    }
                    return decision;
                }
            };
            let lookup = directory.demand(&missing).await;
            (*view, last_demanded) = (self.view(), Some((missing, lookup)));
        }
    }

    /// Whether the view has a service; if so, later views keep it.
    fn keep(&self, view: &View, service: &ServiceName) -> bool {
        let is_there = view.services.contains_key(service);
        if is_there {
            self.config.directory.keep(service);
        }
        is_there
    }
}

/// A request as route decisions see it.
pub(crate) fn facts<'a>(head: &'a Parts, authority: &'a Authority, ingress: &IngressKind) -> HttpRequest<'a> {
    HttpRequest {
        method: head.method.as_str(),
        scheme: ingress.scheme(),
        authority: authority.as_str(),
        path_and_query: head.uri.path_and_query().map_or("/", http::uri::PathAndQuery::as_str),
        headers: &head.headers,
    }
}
