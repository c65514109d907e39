//! Finds the server of a request or connection that enters at a gateway, and the routes bound to it.

use std::sync::Arc;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::matching::{self, SelectedRule, is_met_by_all};
use super::{destination, opaque, opaque_match, rules};
use crate::model::{
    Destination, Host, HostPattern, HostRoutes, Listener, Namespace, Reason, Server, ServerProtocol, ServerTlsMode,
    VirtualHost,
};
use crate::request::HttpRequest;
use crate::request::facts::lower_case;

/// Routes, with the server that they are bound to.
type GatewayRoutes<'a> = (&'a Server, &'a HostRoutes);

pub(super) fn decide(context: &Context<'_>, port: u16, decision: &mut RouteDecision) {
    decision.service = None;
    let config = context.workload().and_then(|workload| workload.config.gateway.as_ref());
    let is_udp = context.request.connection.udp;
    let listener = config.and_then(|config| if is_udp { config.udp_listener(port) } else { config.listener(port) });
    let Some(listener) = listener else { return decision.no_route(None) };
    match context.request.http {
        Some(http) => request(context, listener, http, decision),
        None => connection(context, listener, decision),
    }
}

fn request(context: &Context<'_>, listener: &Listener, http: &HttpRequest<'_>, decision: &mut RouteDecision) {
    let host = http.host();
    let mut servers = http_servers(context, listener, (http, &host));
    if let Some(server) = isolated_server(&servers, &host)
        && decide_isolated(context, server, (http, &host), decision)
    {
        return;
    }
    servers.retain(|server| server.protocol == ServerProtocol::Http);
    let redirects = |server: &Server| server.https_redirect && http.scheme != "https";
    let hosts = servers.iter().flat_map(|server| {
        let own = redirects(server).then_some(&server.hosts).into_iter().flatten().map(|own| &own.host);
        visible_for(context, server, &host).take(1).map(|virtual_host| &virtual_host.host).chain(own)
    });
    let Some(pattern) = hosts.filter(|pattern| pattern.matches(&host)).max_by_key(|pattern| pattern.specificity())
    else {
        return decision.no_route(None);
    };
    // As in Istio, only `*` serves a name with a final dot. Rules on `:authority` do not expect that spelling.
    if http.authority.as_bytes().get(host.len()) == Some(&b'.') && pattern.as_str() != "*" {
        return decision.no_route(None);
    }
    let has = |server: &Server| {
        server.hosts.iter().any(|own| own.host == *pattern)
            || server.routes_for(&host).any(|routes| routes.host == *pattern)
    };
    if let Some(server) = servers.iter().find(|server| redirects(server) && has(server)) {
        decision.reasons.push(Reason::Rule { origin: server.origin.clone() });
        let location = format!("https://{}{}", http.authority, http.path_and_query);
        decision.outcome = RouteOutcome::Redirect { status: 301, location };
        return;
    }
    let bound: Vec<GatewayRoutes<'_>> = bound_to(context, &servers, (&host, pattern)).collect();
    match select(context, http, &bound) {
        Some((server, selected)) => rules::apply(&context.at(server), &selected, None, decision),
        None => decision.no_route(bound.first().map(|(_, routes)| &routes.origin)),
    }
}

/// The listener of the Gateway API whose host name fits best, even if another one has routes for the host.
fn isolated_server<'a>(servers: &[&'a Server], host: &str) -> Option<&'a Server> {
    let isolated = servers.iter().copied().filter(|server| server.protocol == ServerProtocol::IsolatedHttp);
    let fit = |server: &Server| {
        let hosts = server.hosts.iter().map(|own| &own.host);
        hosts.filter(|own| own.matches(host)).map(HostPattern::specificity).max()
    };
    isolated.filter_map(|server| Some((fit(server)?, server))).max_by_key(|(fit, _)| *fit).map(|(_, server)| server)
}

/// Tries the routes of each matching host, the most specific first. Returns false if no rule matches, so that the Istio
/// servers of a shared port keep the requests that have not been moved to the Gateway API.
fn decide_isolated(
    context: &Context<'_>,
    server: &Server,
    (http, host): (&HttpRequest<'_>, &str),
    decision: &mut RouteDecision,
) -> bool {
    let selected =
        server.routes_for(host).find_map(|it| matching::select(context, &server.gateway, http, &it.routes.http));
    match &selected {
        Some(selected) => rules::apply(&context.at(server), selected, None, decision),
        None => decision.reasons.push(Reason::Note { text: format!("no route of {} matches", server.origin) }),
    }
    selected.is_some()
}

/// The servers that may have routes for the host. Plain-text servers share one table of hosts; TLS servers have one each,
/// found by SNI.
fn http_servers<'a>(
    context: &Context<'_>,
    listener: &'a Listener,
    (http, host): (&HttpRequest<'_>, &str),
) -> Vec<&'a Server> {
    let sni = context.request.connection.sni;
    if sni.is_some() || context.request.connection.scheme.unwrap_or(http.scheme) == "https" {
        let encrypted = most_specific(listener, sni, |server| server.protocol.is_http() && server.tls.is_some());
        if !encrypted.is_empty() {
            return encrypted;
        }
    }
    let is_plain = |server: &Server| server.protocol.is_http() && server.tls.is_none();
    let has_plain = listener.servers.iter().any(|server| is_plain(server));
    // The SNI of mesh mTLS names no server.
    let is_mesh = |server: &Server| server.protocol.is_http() && has_mode(server, ServerTlsMode::IstioMutual);
    let matching = listener.servers_for(host);
    let mut found: Vec<_> =
        matching.filter(|it| if has_plain { is_plain(it.server) } else { is_mesh(it.server) }).collect();
    found.sort_by_key(|it| it.position);
    found.dedup_by_key(|it| it.position);
    found.iter().map(|it| it.server.as_ref()).collect()
}

/// Of the servers that are wanted, those with the most specific host that matches the SNI; without an SNI those for any
/// host.
fn most_specific<'a>(
    listener: &'a Listener,
    sni: Option<&str>,
    is_wanted: impl Fn(&Server) -> bool,
) -> Vec<&'a Server> {
    let name = lower_case(sni.filter(|name| !name.is_empty()).unwrap_or("*"));
    let mut matching = listener.servers_for(&name).filter(|it| is_wanted(it.server)).peekable();
    let best = matching.peek().map(|it| it.pattern);
    let mut servers: Vec<&Server> =
        matching.take_while(|it| Some(it.pattern) == best).map(|it| it.server.as_ref()).collect();
    servers.dedup_by(|one, other| std::ptr::eq(*one, *other));
    servers
}

fn visible<'a>(context: &Context<'_>, server: &'a Server) -> impl Iterator<Item = &'a VirtualHost> {
    server.routes.iter().filter(|virtual_host| context.sees(&virtual_host.routes.visible_to))
}

fn visible_for<'a>(context: &Context<'_>, server: &'a Server, host: &str) -> impl Iterator<Item = &'a VirtualHost> {
    server.routes_for(host).filter(|virtual_host| context.sees(&virtual_host.routes.visible_to))
}

fn bound_to<'a>(
    context: &Context<'_>,
    servers: &[&'a Server],
    (host, pattern): (&str, &HostPattern),
) -> impl Iterator<Item = GatewayRoutes<'a>> {
    servers.iter().flat_map(move |server| {
        let of_host = visible_for(context, server, host).filter(move |virtual_host| virtual_host.host == *pattern);
        of_host.map(|virtual_host| (*server, virtual_host.routes.as_ref()))
    })
}

/// The rules of several objects for one host are joined, in order; rules that match every request come last.
fn select<'a>(
    context: &Context<'_>,
    http: &HttpRequest<'_>,
    bound: &[GatewayRoutes<'a>],
) -> Option<(&'a Server, SelectedRule<'a>)> {
    let mut last = None;
    for (server, routes) in bound.iter().copied() {
        let Some(selected) = matching::select(context, &server.gateway, http, &routes.http) else { continue };
        let condition = selected.matched.and_then(|index| selected.rule.matches.get(index));
        if condition.is_some_and(|condition| !is_met_by_all(condition)) {
            return Some((server, selected));
        }
        last = last.or(Some((server, selected)));
    }
    last
}

fn connection(context: &Context<'_>, listener: &Listener, decision: &mut RouteDecision) {
    let servers = || listener.servers.iter().map(Arc::as_ref);
    let sni = context.request.connection.sni;
    if let Some(server) = isolated_opaque_server(listener, sni) {
        return decide_isolated_opaque(context, server, decision);
    }
    let encrypted = most_specific(listener, sni, |server| sni.is_some() && server.tls.is_some());
    let auto = encrypted.iter().any(|server| has_mode(server, ServerTlsMode::AutoPassthrough));
    if let Some(destination) = sni.filter(|_| auto).and_then(destination_from_sni) {
        return destination::decide(context, &destination, None, decision);
    }
    let (passed, ended): (Vec<&Server>, Vec<&Server>) =
        encrypted.into_iter().partition(|server| has_mode(server, ServerTlsMode::Passthrough));
    if let Some(rule) = opaque_match::tls_rule(context, all_bound(context, &passed).flat_map(tls_of))
        && let Some(server) = passed.first()
    {
        return opaque::apply_tls(&context.at(server), rule, None, decision);
    }
    let plain = servers().filter(|server| {
        let mesh = sni.is_none() && has_mode(server, ServerTlsMode::IstioMutual);
        server.protocol == ServerProtocol::Tcp && (server.tls.is_none() || mesh)
    });
    let with_rule =
        |server| Some((server, opaque_match::tcp_rule(context, all_bound(context, &[server]).flat_map(tcp_of))?));
    match ended.into_iter().chain(plain).find_map(with_rule) {
        Some((server, rule)) => opaque::apply_tcp(&context.at(server), rule, None, decision),
        None => decision.no_route(None),
    }
}

/// The TLS, TCP or UDP listener of the Gateway API that a connection belongs to.
fn isolated_opaque_server<'a>(listener: &'a Listener, sni: Option<&str>) -> Option<&'a Server> {
    let servers = || listener.servers.iter().map(Arc::as_ref);
    // The SNI of mesh mTLS names no server.
    let may_be_mesh = sni.is_none() && servers().any(|server| has_mode(server, ServerTlsMode::IstioMutual));
    let server = most_specific(listener, sni, |_| true).into_iter().next()?;
    (server.protocol == ServerProtocol::IsolatedOpaque && !may_be_mesh).then_some(server)
}

fn decide_isolated_opaque(context: &Context<'_>, server: &Server, decision: &mut RouteDecision) {
    let host = match context.request.connection.sni {
        Some(sni) => server.routes_for(&sni.to_ascii_lowercase()).next(),
        None => server.routes.last().filter(|it| it.host.as_str() == "*"),
    };
    match host.and_then(|it| it.routes.tcp.first()) {
        Some(rule) => opaque::apply_tcp(&context.at(server), rule, None, decision),
        None => {
            decision.reasons.push(Reason::Note { text: format!("no route of {} matches", server.origin) });
            decision.no_route(None);
        }
    }
}

fn all_bound<'a>(context: &Context<'_>, servers: &[&'a Server]) -> impl Iterator<Item = GatewayRoutes<'a>> {
    servers
        .iter()
        .flat_map(move |server| visible(context, server).map(|virtual_host| (*server, virtual_host.routes.as_ref())))
}

fn tls_of<'a>((server, routes): GatewayRoutes<'a>) -> impl Iterator<Item = (&'a str, &'a Arc<crate::model::TlsRule>)> {
    routes.tls.iter().map(move |rule| (server.gateway.as_str(), rule))
}

fn tcp_of<'a>((server, routes): GatewayRoutes<'a>) -> impl Iterator<Item = (&'a str, &'a Arc<crate::model::TcpRule>)> {
    routes.tcp.iter().map(move |rule| (server.gateway.as_str(), rule))
}

fn has_mode(server: &Server, mode: ServerTlsMode) -> bool {
    server.tls.as_ref().is_some_and(|tls| tls.mode == mode)
}

/// `outbound_.<port>_.<subset>_.<host>`, the SNI of Istio's clients at an AUTO_PASSTHROUGH gateway.
fn destination_from_sni(sni: &str) -> Option<Destination> {
    let (port, rest) = sni.strip_prefix("outbound_.")?.split_once("_.")?;
    let (subset, host) = rest.split_once("_.")?;
    let host = Host::parse(host, &Namespace::new("default").ok()?);
    let subset = Some(subset.to_owned()).filter(|subset| !subset.is_empty());
    Some(Destination { subset, ..Destination::new(host, Some(port.parse().ok()?)) })
}
