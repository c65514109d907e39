//! Routes of a view as text: of a sidecar by host, of a gateway by listener and host.

use admin_api::view::View;
use mesh::model::{
    AttachedRoutes, GatewayConfig, HostRoutes, HttpAction, HttpMatch, HttpRule, MESH_GATEWAY, Namespace, StringMatch,
    TcpMatch, TlsMatch, WeightedDestination,
};
use serde::Serialize;

use crate::commands::explain::report::details::{destinations, faults, tcp_destinations};

/// One rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(in crate::commands) struct RouteRow {
    pub(in crate::commands) host: String,
    pub(super) rule: String,
    pub(super) matches: String,
    pub(super) action: String,
    /// The services that it sends traffic to, as `<namespace>/<name>`.
    #[serde(skip)]
    pub(in crate::commands) backends: Vec<String>,
}

impl RouteRow {
    /// Whether it is a sidecar's rule for any port of a service.
    pub(in crate::commands) fn is_for(&self, service: &str) -> bool {
        self.host.strip_prefix(service).is_some_and(|rest| rest.is_empty() || rest.starts_with([':', ' ']))
    }
}

/// All rules that the proxy would evaluate, in its order.
pub(in crate::commands) fn rows(view: &View) -> Vec<RouteRow> {
    let workload = view.workload.as_ref();
    if let Some(gateway) = workload.and_then(|workload| workload.config.read().ok()?.gateway) {
        return gateway_rows(&gateway);
    }
    let namespace = workload.and_then(|workload| Namespace::new(&workload.namespace).ok());
    let mut rows = Vec::new();
    for (name, service) in view.destinations() {
        rows.extend(attached_rows(name, &service.config.attached, namespace.as_ref()));
        host_rows(name, &service.config.routes, namespace.as_ref(), &mut rows);
        if let Some(routes) = &service.config.clusterset_routes {
            host_rows(&format!("{name} (clusterset)"), routes, namespace.as_ref(), &mut rows);
        }
    }
    rows
}

/// The routes of the Gateway API, at the ports where no earlier ones apply to the client.
fn attached_rows(name: &str, all: &[AttachedRoutes], namespace: Option<&Namespace>) -> Vec<RouteRow> {
    let mut taken = std::collections::BTreeSet::new();
    let mut rows = Vec::new();
    for attached in all.iter().filter(|it| it.consumer.is_none() || it.consumer.as_ref() == namespace) {
        let free = attached.ports.iter().filter(|port| taken.insert((attached.clusterset, **port)));
        let ports: Vec<String> = free.map(u16::to_string).collect();
        if !ports.is_empty() {
            let scope = if attached.clusterset { " (clusterset)" } else { "" };
            rows.extend(object_rows(&format!("{name}:{}{scope}", ports.join(",")), &attached.routes));
        }
    }
    rows
}

/// Only the first object that is visible in the client's namespace applies.
fn host_rows(
    host: &str,
    routes: &[std::sync::Arc<HostRoutes>],
    namespace: Option<&Namespace>,
    rows: &mut Vec<RouteRow>,
) {
    let visible = routes.iter().find(|routes| {
        routes.gateways.contains(MESH_GATEWAY) && namespace.is_none_or(|own| routes.visible_to.includes(own))
    });
    match visible {
        Some(routes) => rows.extend(object_rows(host, routes)),
        None => rows.push(RouteRow {
            host: host.to_owned(),
            rule: "(default)".to_owned(),
            matches: "everything".to_owned(),
            action: "to the host itself".to_owned(),
            backends: Vec::new(),
        }),
    }
}

fn object_rows(host: &str, routes: &HostRoutes) -> Vec<RouteRow> {
    let row = |rule: String, matches: Vec<String>, action: String, to: &[WeightedDestination]| {
        let matches = if matches.is_empty() { "everything".to_owned() } else { matches.join(" or ") };
        let backends = to.iter().filter_map(|it| it.destination.host.service()).map(ToString::to_string).collect();
        RouteRow { host: host.to_owned(), rule, matches, action, backends }
    };
    let http = routes.http.iter().map(|rule| {
        let to = if let HttpAction::Route(to) = &rule.action { &to[..] } else { &[] };
        row(rule.origin.to_string(), rule.matches.iter().map(http_match).collect(), action(rule), to)
    });
    let tls = routes.tls.iter().map(|rule| {
        row(
            rule.origin.to_string(),
            rule.matches.iter().map(tls_match).collect(),
            tcp_destinations(&rule.destinations),
            &rule.destinations,
        )
    });
    let tcp = routes.tcp.iter().map(|rule| {
        let action = tcp_destinations(&rule.destinations);
        row(rule.origin.to_string(), rule.matches.iter().map(tcp_match).collect(), action, &rule.destinations)
    });
    http.chain(tls).chain(tcp).collect()
}

fn gateway_rows(gateway: &GatewayConfig) -> Vec<RouteRow> {
    let mut rows = Vec::new();
    let udp = gateway.udp_listeners.iter().map(|listener| (listener, "Udp"));
    for (listener, transport) in gateway.listeners.iter().map(|listener| (listener, "Tcp")).chain(udp) {
        for server in &listener.servers {
            let hosts: Vec<&str> = server.hosts.iter().map(|host| host.host.as_str()).collect();
            let tls = server.tls.as_ref().map(|tls| format!(", TLS {:?}", tls.mode)).unwrap_or_default();
            rows.push(RouteRow {
                host: format!(":{} {}", listener.port, hosts.join(",")),
                rule: server.origin.to_string(),
                matches: format!("{}{tls}", if server.protocol.is_http() { "Http" } else { transport }),
                action: if server.https_redirect { "redirect to https" } else { "" }.to_owned(),
                backends: Vec::new(),
            });
            for host in &server.routes {
                rows.extend(object_rows(&format!(":{} {}", listener.port, host.host), &host.routes));
            }
        }
    }
    rows
}

fn http_match(condition: &HttpMatch) -> String {
    let mut conditions: Vec<String> = Vec::new();
    let single = [
        ("path", &condition.uri),
        ("scheme", &condition.scheme),
        ("method", &condition.method),
        ("authority", &condition.authority),
    ];
    conditions.extend(single.iter().filter_map(|(name, condition)| Some(text(name, condition.as_ref()?))));
    conditions.extend(
        condition
            .headers
            .iter()
            .chain(&condition.literal_headers)
            .map(|(name, condition)| text(&format!("header {name}"), condition)),
    );
    conditions.extend(
        condition
            .without_headers
            .iter()
            .map(|(name, condition)| format!("not {}", text(&format!("header {name}"), condition))),
    );
    conditions.extend(condition.query_params.iter().map(|(name, condition)| text(&format!("query {name}"), condition)));
    conditions.extend(condition.port.map(|port| format!("port {port}")));
    conditions.extend(condition.source_labels.iter().map(|(key, value)| format!("source {key}={value}")));
    conditions.extend((!condition.gateways.is_empty()).then(|| {
        let gateways: Vec<&str> = condition.gateways.iter().map(String::as_str).collect();
        format!("at {}", gateways.join(","))
    }));
    conditions.extend(condition.source_namespace.iter().map(|namespace| format!("source namespace {namespace}")));
    if conditions.is_empty() { "everything".to_owned() } else { conditions.join(" and ") }
}

fn tls_match(condition: &TlsMatch) -> String {
    let hosts: Vec<&str> = condition.sni_hosts.iter().map(mesh::model::HostPattern::as_str).collect();
    let port = condition.port.map(|port| format!(" and port {port}")).unwrap_or_default();
    format!("SNI {}{port}", hosts.join(","))
}

fn tcp_match(condition: &TcpMatch) -> String {
    let mut conditions: Vec<String> = condition.port.iter().map(|port| format!("port {port}")).collect();
    conditions.extend(condition.destination_subnets.iter().map(|subnet| format!("to {subnet}")));
    conditions.extend(condition.source_subnet.iter().map(|subnet| format!("from {subnet}")));
    if conditions.is_empty() { "everything".to_owned() } else { conditions.join(" and ") }
}

pub(super) fn text(name: &str, condition: &StringMatch) -> String {
    match condition {
        StringMatch::Exact(text) => format!("{name} = {text}"),
        StringMatch::Prefix(text) => format!("{name} {text}*"),
        StringMatch::Segments(text) => format!("{name} within {text}/"),
        StringMatch::Suffix(text) => format!("{name} *{text}"),
        StringMatch::Contains(text) => format!("{name} *{text}*"),
        StringMatch::Present => format!("{name} is present"),
        StringMatch::Regex(pattern) => format!("{name} ~ {}", pattern.as_str()),
    }
}

fn action(rule: &HttpRule) -> String {
    let mut summary = match &rule.action {
        HttpAction::Route(places) => destinations(places),
        HttpAction::Redirect(redirect) => format!("redirect {}", redirect.status),
        HttpAction::Direct(direct) => format!("answer {}", direct.status),
    };
    let timeout = rule.timeout.map(|timeout| format!("timeout {} ms", timeout.as_millis()));
    let retries = rule.retry.as_ref().map(|retry| match retry.attempts {
        0 => "no retries".to_owned(),
        attempts => format!("{attempts} retries"),
    });
    let fault = rule.configured_fault().and_then(faults);
    let others = [
        (rule.external_auth.is_some(), "external auth"),
        (!rule.mirrors.is_empty(), "mirror"),
        (rule.has_rewrite(), "rewrite"),
        (rule.cors.is_some(), "cors"),
        (!rule.headers.is_empty(), "headers"),
    ];
    let others = others.iter().filter(|(there, _)| *there).map(|(_, name)| (*name).to_owned());
    let extras: Vec<String> = timeout.into_iter().chain(retries).chain(fault).chain(others).collect();
    if !extras.is_empty() {
        summary.push_str(&format!(" [{}]", extras.join(", ")));
    }
    summary
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn rules_are_rendered_as_their_author_writes_them() {
        let origin = |path: &str| json!({"object": {"kind": "VirtualService", "namespace": "default", "name": "reviews"}, "path": path});
        let to = |subset: &str, weight: u32| json!({"destination": {"host": {"cluster": "default/reviews"}, "subset": subset}, "weight": weight});
        let routes = json!({
            "origin": origin("")["object"], "gateways": ["mesh"],
            "http": [
                {"origin": origin("spec.http[0]"), "matches": [{"headers": {"end-user": {"exact": "jason"}}}],
                 "action": {"route": [to("v2", 0)]}, "timeout": 1000},
                {"origin": origin("spec.http[1]"), "action": {"route": [to("v1", 90), to("v2", 10)]}},
            ],
        });
        let at_a_port = object_rows("default/reviews:9080", &from_value(routes.clone()).unwrap()).remove(0);
        assert!(at_a_port.is_for("default/reviews") && !at_a_port.is_for("default/review"));
        assert_eq!(at_a_port.backends, ["default/reviews"]);
        let view = from_value(json!({"workload": {"namespace": "default", "config": {}}, "services": {
            "default/ratings": {"config": {}}, "default/reviews": {"config": {"routes": [routes]}}}}))
        .unwrap();
        let rendered: Vec<String> =
            rows(&view).iter().map(|row| format!("{}: {} -> {}", row.host, row.matches, row.action)).collect();
        assert_eq!(
            rendered,
            [
                "default/ratings: everything -> to the host itself",
                "default/reviews: header end-user = jason -> reviews.default.svc.cluster.local subset v2 [timeout 1000 ms]",
                "default/reviews: everything -> reviews.default.svc.cluster.local subset v1 (90), reviews.default.svc.cluster.local subset v2 (10)",
            ]
        );
    }

    #[test]
    fn a_tcp_rule_rejects_only_for_its_invalid_backends() {
        let object = json!({"kind": "TCPRoute", "namespace": "default", "name": "db"});
        let destinations = json!([
            {"destination": {"host": {"cluster": "default/db"}, "port": 8500}, "weight": 3},
            {"destination": {"host": {"unresolved": "no port 500 (TCP)"}}, "weight": 1},
        ]);
        let rule = json!({"origin": {"object": object, "path": "spec.rules[0]"}, "destinations": destinations});
        let routes = from_value(json!({"origin": object, "gateways": ["mesh"], "tcp": [rule]})).unwrap();
        let rows = object_rows("default/db", &routes);
        assert_eq!(rows[0].action, "db.default.svc.cluster.local:8500 (3), reject (no port 500 (TCP)) (1)");
    }
}
