//! Experimental fields that are not implemented. They restrict access, so nothing is served without them.

use super::{Cluster, PLAIN};
use crate::finding::codes;

const ROUTE: &str = "HTTPRoute infra/r {rules: [{backendRefs: [{name: a, port: 80}]}]}";

#[test]
fn a_listener_with_filters_keeps_its_host_and_serves_nothing() {
    let gateway = "Gateway infra/edge {gatewayClassName: isthmus, listeners: [\
        {name: open, port: 80, protocol: HTTP, filters: {requests: []}}, \
        {name: login, port: 80, protocol: HTTP, hostname: admin.test, filters: {requests: [{type: ExternalAuth}]}}]}";
    let cluster = Cluster::with(&[gateway, ROUTE]);
    assert_eq!(cluster.listeners(), ["", "Accepted=UnsupportedValue Programmed=Invalid"]);
    assert_eq!(["http://www.test/", "http://admin.test/"].map(|url| cluster.answer(url)), ["a", "404"]);
}

#[test]
fn a_gateway_with_a_routability_is_not_accepted() {
    for (scope, reason, answer) in [("Cluster", "UnsupportedAddress", "404"), ("", "Accepted", "a")] {
        let gateway = PLAIN.replace("listeners:", &format!("addresses: [{{routability: '{scope}'}}], listeners:"));
        let cluster = Cluster::with(&[&gateway, ROUTE]);
        assert_eq!((cluster.gateway().accepted.reason, cluster.answer("http://x/").as_str()), (reason, answer));
    }
}

#[test]
fn a_backend_whose_roots_are_in_a_cluster_trust_bundle_gets_no_requests() {
    let policy = "BackendTLSPolicy infra/tls {targetRefs: [{group: '', kind: Service, name: a}], validation: \
        {hostname: a.test, caCertificateRefs: [{group: certificates.k8s.io, kind: ClusterTrustBundle, name: roots}]}}";
    let cluster = Cluster::with(&[PLAIN, ROUTE, policy]);
    assert_eq!(cluster.answer("http://x/"), "500");
    assert!(cluster.with_finding(codes::NOT_ACCEPTED).contains(&"tls"));
}
