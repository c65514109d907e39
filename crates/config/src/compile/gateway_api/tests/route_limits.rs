use super::*;
use crate::finding::codes;

const RULES: &str = "rules: [{backendRefs: [{name: a, port: 80}]}]";

/// A policy that names its route twice.
fn policy(key: &str, kind: &str, route: &str, limits: usize) -> String {
    let target = format!("{{group: gateway.networking.k8s.io, kind: {kind}, name: {route}}}");
    let limits = Vec::from_iter((0..limits).map(|it| format!("{{name: n{it}, requests: 1, per: 1s, scope: cluster}}")));
    format!("RateLimitPolicy {key} {{targetRefs: [{target}, {target}], limits: [{}]}}", limits.join(", "))
}

fn enforced(cluster: &Cluster) -> Vec<String> {
    let mut ids = Vec::from_iter(cluster.view().workload.unwrap().config.shared_limits().map(|limit| limit.id()));
    ids.sort();
    ids
}

#[test]
fn a_policy_reaches_only_the_route_of_its_namespace_and_kind() {
    let cluster = Cluster::with(&[
        PLAIN,
        &format!("HTTPRoute shop/web {{hostnames: [web.test], {RULES}}}"),
        &format!("GRPCRoute shop/rpc {{hostnames: [rpc.test], {RULES}}}"),
        &policy("shop/http", "HTTPRoute", "web", 1),
        &policy("shop/grpc", "GRPCRoute", "rpc", 1),
        &policy("infra/foreign", "HTTPRoute", "web", 1),
        &policy("istio-system/root", "HTTPRoute", "web", 1),
        &policy("shop/wrong-kind", "GRPCRoute", "web", 1),
    ]);
    assert_eq!(enforced(&cluster), ["shop/grpc/n0", "shop/http/n0"]);
    assert_eq!(cluster.with_finding(codes::REFERENCED_RESOURCE_NOT_FOUND), ["foreign", "root", "wrong-kind"]);
}

#[test]
fn a_policy_without_effect_is_reported() {
    let cluster = Cluster::with(&[
        PLAIN,
        &format!("HTTPRoute shop/web {{{RULES}}}"),
        &format!("HTTPRoute shop/mesh {{parentRefs: [{{group: '', kind: Service, name: b}}], {RULES}}}"),
        &format!("HTTPRoute shop/orphan {{parentRefs: [], {RULES}}}"),
        &policy("shop/full", "HTTPRoute", "web", 64),
        &policy("shop/mesh", "HTTPRoute", "mesh", 1),
        &policy("shop/orphan", "HTTPRoute", "orphan", 1),
        &policy("shop/too-many", "HTTPRoute", "web", 1),
    ]);
    assert_eq!(enforced(&cluster).len(), 64);
    assert_eq!(cluster.with_finding(codes::WITHOUT_EFFECT), ["mesh", "orphan", "too-many"]);
}
