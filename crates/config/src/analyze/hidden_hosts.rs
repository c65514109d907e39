//! Routes that get no traffic for a host, because another server of the same port gets it.

use std::collections::BTreeSet;

use mesh::CollectTree as _;
use mesh::model::{GatewayConfig, HttpMatch, Listener, ObjectRef, Origin, Server, StringMatch, VirtualHost};

use super::findings::Findings;
use crate::finding::codes;

pub(super) fn check(gateway: &GatewayConfig, findings: &mut Findings) {
    for listener in &gateway.listeners {
        for server in &listener.servers {
            server.routes.iter().for_each(|host| check_host(listener, server, host, findings));
        }
    }
}

fn check_host(listener: &Listener, server: &Server, host: &VirtualHost, findings: &mut Findings) {
    let name = host.host.as_str();
    let mut servers = listener.servers_for(name).map(|it| it.server);
    let first = servers.find(|it| it.tls.is_some() || it.protocol.is_isolated());
    let Some(winner) = first.filter(|it| it.origin != server.origin) else { return };
    let taker = match server.tls.is_some() || server.protocol.is_isolated() {
        true => Some(&winner.origin),
        // Istio's plain HTTP gets the requests that no route of the Gateway API matches.
        false => rule_for_everything(winner, name),
    };
    let Some(taker) = taker else { return };
    let also_there: BTreeSet<&ObjectRef> = winner.routes_for(name).flat_map(objects_of).collect_tree();
    for route in objects_of(host).difference(&also_there) {
        let path = if server.protocol.is_isolated() { "spec.hostnames" } else { "spec.hosts" };
        let message = format!("{taker} gets all traffic for {name} on port {}", listener.port);
        let hint = "attach the route to that listener, or use another host name";
        findings.add(ObjectRef::clone(route), codes::ROUTE_OVERRIDDEN, path, message, hint);
    }
}

fn objects_of(host: &VirtualHost) -> BTreeSet<&ObjectRef> {
    host.routes.rule_origins().map(|origin| origin.object.as_ref()).collect_tree()
}

fn rule_for_everything<'a>(server: &'a Server, host: &'a str) -> Option<&'a Origin> {
    let everything = [HttpMatch { uri: Some(StringMatch::Segments(String::new())), ..HttpMatch::default() }];
    let mut rules = server.routes_for(host).flat_map(|it| &it.routes.http);
    rules.find(|rule| rule.matches == everything).map(|rule| &rule.origin)
}
