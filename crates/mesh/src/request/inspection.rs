//! What a sidecar must read of a captured stream before it can decide where it goes.

use std::net::IpAddr;

use super::RouteDecision;
use crate::model::{Protocol, Reason, View};

/// Whether a ClientHello may decide where a flow to `host` goes: the host has TLS rules, or it is an unknown address while
/// there are hosts that only names tell apart.
pub fn needs_sni(view: &View, decision: &RouteDecision, host: &str) -> bool {
    let service = decision.service.as_ref();
    let service = service.and_then(|name| view.services.get(name).or_else(|| view.service_entries.get(name)));
    let by_rule = service.is_some_and(|service| {
        let mut routes = service.config.routes.iter().chain(service.config.clusterset_routes.iter().flatten());
        routes.any(|routes| !routes.tls.is_empty())
    });
    by_rule || (is_unknown_address(decision, host) && !view.service_entries.is_empty())
}

/// Whether the `Host` of requests may decide where they go: the address is unknown, and a known service or ServiceEntry
/// may use HTTP on this port. On other ports the server may speak first, so bytes are relayed unchanged.
pub fn needs_host_header(view: &View, decision: &RouteDecision, host: &str, port: u16) -> bool {
    let may_speak = |protocol: Protocol| protocol.is_http() || protocol == Protocol::Auto;
    let mut known = view.services.values().chain(view.service_entries.values());
    is_unknown_address(decision, host)
        && known.any(|service| service.port(port).is_some_and(|port| may_speak(port.protocol)))
}

fn is_unknown_address(decision: &RouteDecision, host: &str) -> bool {
    host.parse::<IpAddr>().is_ok() && decision.reasons.contains(&Reason::NotInMesh)
}
