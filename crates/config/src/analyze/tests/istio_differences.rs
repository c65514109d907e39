//! Findings for the differences from Istio that are kept on purpose.

use super::{check, rule, virtual_service};

#[test]
fn names_that_istio_reads_differently_are_reported() {
    let route = |host: &str, to: &str| {
        virtual_service(&format!("{{hosts: [{host}], http: [{{route: [{{destination: {{host: {to}}}}}]}}]}}"))
    };
    check(&route("reviews", "reviews.default.svc.cluster.local"), &[]);
    for host in ["reviews.default", "www.example.org"] {
        check(&route(host, "reviews"), &["ISM0026 VirtualService default/vs spec.hosts[0]"]);
    }
    let destination = "ISM0026 VirtualService default/vs spec.http[0].route[0].destination.host";
    check(&route("reviews", "reviews.default.svc"), &[destination]);
    check(&rule("{host: reviews.default}"), &["ISM0026 DestinationRule default/dr spec.host"]);
}

#[test]
fn a_tcp_port_without_addresses_is_reported() {
    let entry = |port: &str, more: &str| {
        format!(
            "apiVersion: networking.istio.io/v1\nkind: ServiceEntry\nmetadata: {{name: db, namespace: default}}\n\
             spec: {{hosts: [db.example.org], ports: [{{number: 5432, {port}}}], {more}}}"
        )
    };
    let differs = "ISM0026 ServiceEntry default/db spec.ports[0]";
    check(&entry("name: a, protocol: TCP", ""), &["IST0134 ServiceEntry default/db spec.ports[0]"]);
    check(&entry("name: a, protocol: TCP", "resolution: DNS"), &[differs]);
    check(&entry("name: tls", ""), &[differs]);
    check(&entry("name: a, protocol: TCP", "addresses: [192.0.2.1]"), &[]);
    check(&entry("name: a, protocol: TLS", ""), &[]);
}

const API: &str = "apiVersion: networking.istio.io/v1\nkind: ServiceEntry\nmetadata: {name: api, namespace: default}\n\
    spec: {hosts: [api.example.org], ports: [{number: 81, name: a, protocol: HTTP}], resolution: DNS}\n---\n";

#[test]
fn a_destination_that_lacks_the_requested_port_is_reported() {
    let route = |port: &str| {
        format!(
            "{API}apiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata: {{name: vs, namespace: default}}\n\
             spec: {{hosts: [reviews], http: [{{route: [{{destination: {{host: api.example.org, {port}}}}}]}}]}}"
        )
    };
    check(&route(""), &["ISM0026 VirtualService default/vs spec.http[0].route[0].destination"]);
    check(&route("port: {number: 81}"), &[]);
}

#[test]
fn mesh_tls_to_a_dns_name_is_reported() {
    let with = |mode| {
        format!("{API}{}", rule(&format!("{{host: api.example.org, trafficPolicy: {{tls: {{mode: {mode}}}}}}}")))
    };
    check(&with("ISTIO_MUTUAL"), &["IST0113 DestinationRule default/dr spec.trafficPolicy.tls"]);
    check(&with("SIMPLE"), &[]);
}

#[test]
fn a_wildcard_whose_http_rules_istio_can_hide_is_reported() {
    let route = |kind: &str| {
        virtual_service(&format!("{{hosts: ['*.local'], {kind}: [{{route: [{{destination: {{host: reviews}}}}]}}]}}"))
    };
    check(&route("http"), &[]);
    let older = route("tcp").replace("name: vs", "name: older");
    check(&format!("{}\n---\n{older}", route("http")), &["ISM0026 VirtualService default/vs spec.hosts[0]"]);
}
