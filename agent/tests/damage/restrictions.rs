//! Valid restrictions of every kind.

use std::collections::BTreeMap;

use federation_crds::Kind;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

pub(crate) const ROOT: &str = "istio-system";

const NAMESPACES: [&str; 3] = ["shop", "default", ROOT];

const TEMPLATES: [(Kind, &str); 17] = [
    (Kind::AuthorizationPolicy, "rules: [{from: [{source: {principals: [east.demo/ns/shop/sa/web]}}]}]"),
    (Kind::AuthorizationPolicy, "action: ALLOW, rules: [{to: [{operation: {methods: [GET], notPaths: [/admin]}}]}]"),
    (Kind::AuthorizationPolicy, "action: DENY, rules: [{to: [{operation: {paths: [/admin], ports: ['8080']}}]}]"),
    (
        Kind::AuthorizationPolicy,
        "action: DENY, rules: [{from: [{source: {namespaces: [blog]}}, {source: {notPrincipals: ['*']}}]}, \
         {to: [{operation: {methods: [POST]}}], when: [{key: source.namespace, notValues: [shop]}]}]",
    ),
    (
        Kind::AuthorizationPolicy,
        "action: DENY, rules: [{from: [{source: {principals: [cluster.local/ns/shop/sa/web]}}]}]",
    ),
    (Kind::AuthorizationPolicy, "action: CUSTOM, provider: {name: login}, rules: [{to: [{operation: {paths: [/]}}]}]"),
    (Kind::PeerAuthentication, "mtls: {mode: STRICT}"),
    (
        Kind::RequestAuthentication,
        "jwtRules: [{issuer: login.test, jwksUri: 'https://login.test/keys', presence: REQUIRED}]",
    ),
    (Kind::RateLimitPolicy, "limits: [{requests: 5, per: 1s, match: [{uri: {prefix: /admin}}]}]"),
    (Kind::RateLimitPolicy, "maxBodyBytes: 100, limits: [{name: all, requests: 500, per: 1s, by: [identity]}]"),
    (Kind::Sidecar, "outboundTrafficPolicy: {mode: REGISTRY_ONLY}"),
    (Kind::Sidecar, "outboundTrafficPolicy: {mode: REGISTRY_ONLY}, egress: [{hosts: ['./*']}]"),
    (Kind::ClusterTrafficPolicy, "mode: local-only"),
    (Kind::ClusterTrafficPolicy, "importFrom: [west]"),
    (Kind::ClusterTrafficPolicy, "mode: weighted, importFrom: [north]"),
    (Kind::ConfigMap, "outboundTrafficPolicy: {mode: REGISTRY_ONLY}"),
    (
        Kind::ConfigMap,
        "enableAutoMtls: true, outboundTrafficPolicy: {mode: REGISTRY_ONLY}, trustDomainAliases: [a.test]",
    ),
];

/// Every template, for the whole namespace `shop`.
pub(crate) fn each() -> impl Iterator<Item = Value> {
    TEMPLATES.into_iter().map(|(kind, spec)| object(kind, "shop", None, spec))
}

/// Some restrictions. Only AuthorizationPolicies share a scope, because of the other kinds just one would apply.
pub(crate) fn restrictions() -> impl Strategy<Value = Vec<Value>> {
    let one = (select(TEMPLATES.to_vec()), select(NAMESPACES.to_vec()), select(vec![None, Some("pay")]));
    vec(one, 1..6).prop_map(|choices| {
        let mut by_name = BTreeMap::new();
        for (number, ((kind, spec), namespace, app)) in choices.into_iter().enumerate() {
            let mut object = object(kind, namespace, app, spec);
            if kind == Kind::AuthorizationPolicy {
                object["metadata"]["name"] = json!(format!("access-{number}"));
            }
            by_name.insert((kind, object["metadata"].to_string()), object);
        }
        by_name.into_values().collect()
    })
}

/// A ClusterTrafficPolicy for the Service `web`, which no restriction names, that says nothing about other clusters.
pub(crate) fn narrower_policies() -> impl Strategy<Value = Value> {
    let specs = vec![
        "unmeshedClients: deny",
        "overflow: {healthyPercent: 30}",
        "hysteresis: {returnAfter: 10s}",
        "cap: {maxRequests: 100}",
        "tiers: [{clusters: [{name: north}]}]",
    ];
    (select(vec!["shop", "default"]), select(specs))
        .prop_map(|(namespace, spec)| object(Kind::ClusterTrafficPolicy, namespace, Some("web"), spec))
}

/// MeshConfig has its fields as an object in `data.mesh`, so that mistakes can reach them.
fn object(kind: Kind, namespace: &str, app: Option<&str>, spec: &str) -> Value {
    let mut spec: Value = serde_saphyr::from_str(&format!("{{{spec}}}")).unwrap();
    if kind == Kind::ConfigMap {
        let metadata = json!({"name": "istio", "namespace": ROOT});
        return json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mesh": spec}});
    }

    match (kind, app) {
        (_, None) => {}
        (Kind::ClusterTrafficPolicy, Some(app)) => spec["services"] = json!([app]),
        (Kind::Sidecar, Some(app)) => spec["workloadSelector"] = json!({"labels": {"app": app}}),
        (_, Some(app)) => spec["selector"] = json!({"matchLabels": {"app": app}}),
    }
    let metadata = json!({"name": app.unwrap_or("all"), "namespace": namespace});
    json!({"apiVersion": kind.api_versions()[0], "kind": kind.as_str(), "metadata": metadata, "spec": spec})
}
