//! VirtualService.

mod headers;
mod host_patterns;
mod http;
mod matches;
mod opaque;

use super::traffic::{self, ExportToKind};
use crate::error::FieldErrors;
use crate::istio::VirtualService;
use crate::istio::virtual_service::VirtualServiceSpec;
use host_patterns::overlap;

/// The name that stands for all sidecars in `gateways`.
const MESH: &str = "mesh";

pub(super) fn check(object: &VirtualService, errors: &mut FieldErrors) {
    let spec = &object.spec;
    if spec.hosts.is_empty() {
        check_delegate(spec, errors);
    }
    traffic::gateways("spec.gateways", &spec.gateways, errors);
    check_hosts(spec, errors);
    if spec.http.is_empty() && spec.tls.is_empty() && spec.tcp.is_empty() {
        errors.add("spec", "http, tls or tcp is required", "add http: [{route: [{destination: {host: …}}]}]");
    }
    let for_mesh = spec.gateways.is_empty() || spec.gateways.iter().any(|name| name == MESH);
    for (index, route) in spec.http.iter().enumerate() {
        let rule =
            http::HttpRouteValidator { path: format!("spec.http[{index}]"), delegate: spec.hosts.is_empty(), for_mesh };
        rule.check(route, errors);
    }
    for (index, route) in spec.tls.iter().enumerate() {
        opaque::check_tls(&format!("spec.tls[{index}]"), route, &spec.hosts, errors);
    }
    for (index, route) in spec.tcp.iter().enumerate() {
        opaque::check_tcp(&format!("spec.tcp[{index}]"), route, errors);
    }
    let namespace = object.metadata.namespace.as_deref().unwrap_or("default");
    traffic::export_to(namespace, &spec.export_to, ExportToKind::Other, errors);
}

/// A VirtualService without hosts is a delegate: it may only have HTTP rules.
fn check_delegate(spec: &VirtualServiceSpec, errors: &mut FieldErrors) {
    let hint = "a VirtualService without hosts is a delegate; add spec.hosts if this is not a delegate";
    let given = [("gateways", !spec.gateways.is_empty()), ("tls", !spec.tls.is_empty()), ("tcp", !spec.tcp.is_empty())];
    errors.add_where("spec", &given, "must not be set in a delegate", hint);
}

fn check_hosts(spec: &VirtualServiceSpec, errors: &mut FieldErrors) {
    let for_mesh = spec.gateways.is_empty() || spec.gateways.iter().any(|name| name == MESH);
    let before = errors.0.len();
    for (index, host) in spec.hosts.iter().enumerate() {
        let path = format!("spec.hosts[{index}]");
        if host == "*" && for_mesh {
            let hint = "list specific hosts, or bind the VirtualService to gateways in spec.gateways";
            errors.add(path, "\"*\" is not allowed for sidecars (gateway mesh)", hint);
        } else if host.parse::<std::net::IpAddr>().is_err() {
            let rule = if for_mesh || spec.tls.is_empty() { traffic::wildcard_domain } else { traffic::server_name };
            errors.check(path, rule(host));
        }
    }
    if errors.0.len() > before {
        return;
    }
    for (index, host) in spec.hosts.iter().enumerate() {
        if let Some(first) = spec.hosts[..index].iter().find(|first| overlap(first, host)) {
            errors.add(
                format!("spec.hosts[{index}]"),
                format!("host {host:?} overlaps {first:?}"),
                "remove the host that the other one already covers",
            );
        }
    }
}
