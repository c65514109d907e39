//! Which callers the compiled policies admit.

use mesh::request::{AccessRequest, authorize};

use super::*;

pub(super) fn settings(text: &str) -> String {
    format!(
        "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: istio, namespace: istio-system}}\ndata: {{mesh: '{{{text}}}'}}\n"
    )
}

/// Whether `shop/web` of a cluster may open the port 8080 of the backend.
fn admits(compiled: &Compiled, cluster: &str) -> bool {
    let peer = format!("spiffe://{cluster}.demo/ns/shop/sa/web").parse().unwrap();
    let request = AccessRequest { peer: Some(&peer), port: 8080, ..AccessRequest::default() };
    authorize(&workload(compiled, "default/backend-0").inbound, &request).outcome.is_ok()
}

#[test]
fn an_identity_grants_no_more_and_restricts_no_less_than_in_istio() {
    let (alias, renamed) = ("trustDomainAliases: [old.test]", "trustDomain: old.test");
    let adopted = &*format!("{alias}, {renamed}");
    // MeshConfig, key, value and cluster of the caller → whether the value grants, and whether it restricts.
    for (mesh, key, value, cluster, grants, restricts) in [
        ("", "principal", "cluster.local*", "east", true, true),
        ("", "principal", "cluster.local*", "west", false, true),
        ("", "principal", "*.local/ns/shop/sa/web", "east", true, true),
        ("", "principal", "*.local/ns/shop/sa/web", "west", false, true),
        ("", "principal", "*.local/ns/shop/*", "east", false, true),
        ("", "principal", "*.local", "east", false, false),
        ("", "principal", "spiffe://cluster.local/ns/shop/sa/web", "east", false, true),
        (alias, "principal", "old.test/ns/shop/sa/*", "east", true, true),
        (alias, "principal", "old.test/ns/shop/*", "east", false, true),
        (renamed, "principal", "old.test/ns/shop/sa/web", "east", false, true),
        (adopted, "principal", "old.test/ns/shop/*", "east", true, true),
        ("", "trustDomain", "cluster*", "east", true, true),
        ("", "trustDomain", "*.local", "west", false, true),
        ("", "namespace", "s*p", "west", true, true),
        ("", "namespace", "*h*o*", "east", true, true),
        ("", "namespace", "s*o", "east", false, false),
    ] {
        for (action, list, expected) in [
            ("ALLOW", "values", grants),
            ("DENY", "notValues", grants),
            ("DENY", "values", !restricts),
            ("ALLOW", "notValues", !restricts),
        ] {
            let spec = format!("{{action: {action}, rules: [{{when: [{{key: source.{key}, {list}: ['{value}']}}]}}]}}");
            let compiled = compile(&(policy("default", "", &spec) + &settings(mesh)));
            assert_eq!(admits(&compiled, cluster), expected, "{spec} {mesh} {cluster}");
        }
    }
}

#[test]
fn a_policy_for_a_service_does_not_open_what_another_policy_closes() {
    let open = policy("default", "", "{targetRefs: [{kind: Service, name: backend}], rules: [{}]}");
    assert!(admits(&compile(&open), "east"));
    let both = compile(&(open + &policy("istio-system", "", "{}")));
    assert!(!admits(&both, "east"));
    assert_eq!(codes(&both), [("ISM0002", "spec.targetRefs")]);
}

#[test]
fn a_selector_finds_the_label_that_istio_injects() {
    let spec = "{selector: {matchLabels: {security.istio.io/tlsMode: istio}}}";
    assert!(!admits(&compile(&policy("default", "", spec)), "east"));
}

#[test]
fn an_unknown_authorizer_denies_only_what_its_rules_match() {
    let spec = "{action: CUSTOM, provider: {name: x}, rules: [{to: [{operation: {ports: ['PORT']}}]}]}";
    let admitted =
        ["8080", "9090"].map(|port| admits(&compile(&policy("default", "", &spec.replace("PORT", port))), "east"));
    assert_eq!(admitted, [false, true]);
}

#[test]
fn no_name_of_the_mesh_is_a_partner() {
    let gateway = "apiVersion: networking.istio.io/v1\nkind: Gateway\nmetadata: {name: g}\nspec: \
                   {selector: {app: backend}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]}\n";
    let spec =
        "{rules: [{from: [{source: {principals: [cluster.local/*, west.demo/*, old.test/*, partner.test/*]}}]}]}";
    let compiled =
        compile(&[gateway, &policy("default", "", spec), &settings("trustDomainAliases: [old.test]")].concat());
    assert_eq!(Vec::from_iter(&workload(&compiled, "default/backend-0").inbound.partner_domains), ["partner.test"]);
}

#[test]
fn the_default_retries_of_the_mesh_apply_only_if_they_are_valid() {
    let valid = compile(&settings("defaultHttpRetryPolicy: {attempts: 3, retryOn: 5xx}"));
    assert_eq!(workload(&valid, "shop/cart-0").default_retry.as_ref().unwrap().attempts, 3);
    for field in ["attempts: -1", "retryOn: often", "backoff: soon", "tries: 1"] {
        let invalid = compile(&settings(&format!("defaultHttpRetryPolicy: {{{field}}}")));
        assert_eq!((codes(&invalid)[0].0, invalid.workloads.len()), ("ISM0007", 0), "{field}");
    }
}
