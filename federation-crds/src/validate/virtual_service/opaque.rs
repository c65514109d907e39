//! TLS and TCP rules.

use super::host_patterns::within;
use super::http::check_weights;
use crate::error::FieldErrors;
use crate::istio::virtual_service::{L4MatchAttributes, RouteDestination, TcpRoute, TlsMatchAttributes, TlsRoute};
use crate::validate::{rules, traffic};

pub(super) fn check_tls(path: &str, route: &TlsRoute, hosts: &[String], errors: &mut FieldErrors) {
    if route.matches.is_empty() {
        let hint = "add match: [{sniHosts: […]}]";
        errors.add(format!("{path}.match"), "at least one match is required", hint);
    }
    for (index, found) in route.matches.iter().enumerate() {
        check_tls_match(&format!("{path}.match[{index}]"), found, hosts, errors);
    }
    check_routes(path, &route.route, errors);
}

fn check_tls_match(path: &str, found: &TlsMatchAttributes, hosts: &[String], errors: &mut FieldErrors) {
    if found.sni_hosts.is_empty() {
        errors.add(
            format!("{path}.sniHosts"),
            "at least one host is required",
            "add sniHosts: […] with names from spec.hosts",
        );
    }
    for (index, sni) in found.sni_hosts.iter().enumerate() {
        let path = format!("{path}.sniHosts[{index}]");
        if sni.parse::<std::net::IpAddr>().is_ok() {
            continue;
        }
        match traffic::server_name(sni) {
            Err(mistake) => errors.note(path, mistake),
            Ok(()) if !hosts.iter().any(|host| within(sni, host)) => {
                let hint = format!("add it to spec.hosts, which currently lists {}", hosts.join(", "));
                errors.add(path, format!("{sni:?} does not match any of spec.hosts"), hint);
            }
            Ok(()) => {}
        }
    }
    check_tcp_match(path, &found.without_names(), errors);
}

pub(super) fn check_tcp(path: &str, route: &TcpRoute, errors: &mut FieldErrors) {
    for (index, found) in route.matches.iter().enumerate() {
        check_tcp_match(&format!("{path}.match[{index}]"), found, errors);
    }
    check_routes(path, &route.route, errors);
}

fn check_tcp_match(path: &str, found: &L4MatchAttributes, errors: &mut FieldErrors) {
    if !found.source_subnet.is_empty() {
        errors.check(format!("{path}.sourceSubnet"), traffic::subnet(&found.source_subnet));
    }
    errors.check_each(&format!("{path}.destinationSubnets"), &found.destination_subnets, traffic::subnet);
    if found.port != 0 {
        errors.check(format!("{path}.port"), rules::port(found.port));
    }
    traffic::labels(&format!("{path}.sourceLabels"), &found.source_labels, errors);
    traffic::gateways(&format!("{path}.gateways"), &found.gateways, errors);
    if !found.source_namespace.is_empty() {
        errors.check(format!("{path}.sourceNamespace"), rules::label(&found.source_namespace));
    }
}

fn check_routes(path: &str, routes: &[RouteDestination], errors: &mut FieldErrors) {
    if routes.is_empty() {
        errors.add(format!("{path}.route"), "is required", "add route: [{destination: {host: …}}]");
    }
    for (index, route) in routes.iter().enumerate() {
        traffic::required_destination(&format!("{path}.route[{index}]"), &route.destination, errors);
    }
    check_weights(path, routes.iter().map(|route| route.weight), errors);
}
