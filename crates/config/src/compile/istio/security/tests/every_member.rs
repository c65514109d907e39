//! Whom a restriction of `cluster.local` applies to.

use std::sync::Arc;

use mesh::model::{FederatedBundle, InboundPolicy, View};
use mesh::request::{AccessRequest, ClientCertificate, authorize, policy_for_peer};

use super::as_in_istio::settings;
use super::*;

const FEDERATED: &str = "example.org";

fn inbound(mesh_config: &str, spec: &str) -> InboundPolicy {
    let compiled = compile(&(policy("default", "", spec) + &settings(mesh_config)));
    workload(&compiled, "default/backend-0").inbound.clone()
}

/// Whether a service account of `shop` in a trust domain is admitted.
fn admits(policy: &InboundPolicy, domain: &str, account: &str) -> bool {
    let trust_domain = TrustDomain::new(FEDERATED).unwrap();
    let bundle = Arc::new(FederatedBundle { trust_domain: trust_domain.clone(), roots: Vec::new() });
    let view = View { federated: [(trust_domain, bundle)].into(), ..View::default() };

    let peer = format!("spiffe://{domain}/ns/shop/sa/{account}").parse().unwrap();
    let request = AccessRequest { peer: Some(&peer), port: 8080, ..AccessRequest::default() };
    authorize(&policy_for_peer(&view, policy, Some(&peer)), &request).outcome.is_ok()
}

/// The four ways to restrict a value of `principals` or `trustDomains`.
fn restrictions(field: &str, value: &str) -> [String; 4] {
    let (negated, key) = match field {
        "principals" => ("notPrincipals", "source.principal"),
        _ => ("notTrustDomains", "source.trustDomain"),
    };
    [
        format!("{{action: DENY, rules: [{{from: [{{source: {{{field}: ['{value}']}}}}]}}]}}"),
        format!("{{action: DENY, rules: [{{when: [{{key: {key}, values: ['{value}']}}]}}]}}"),
        format!("{{action: ALLOW, rules: [{{from: [{{source: {{{negated}: ['{value}']}}}}]}}]}}"),
        format!("{{action: ALLOW, rules: [{{when: [{{key: {key}, notValues: ['{value}']}}]}}]}}"),
    ]
}

#[test]
fn a_shared_trust_domain_restricts_every_member_and_a_members_own_restricts_one() {
    let everywhere = ["east.demo", "west.demo", "custom.example"];
    for (mesh_config, field, value, denied) in [
        ("", "principals", "cluster.local/ns/shop/sa/web", &everywhere[..]),
        ("", "principals", "spiffe://cluster.local/ns/shop/sa/web", &everywhere),
        ("", "principals", "cluster.local/ns/shop/*", &everywhere),
        ("", "principals", "cluster.local/*", &everywhere),
        ("", "principals", "cluster*", &everywhere),
        ("", "principals", "*.local/ns/shop/sa/web", &everywhere),
        ("", "trustDomains", "cluster.local", &everywhere),
        ("trustDomain: old.test", "principals", "old.test/ns/shop/sa/web", &everywhere),
        ("trustDomain: old.test", "principals", "cluster.local/ns/shop/sa/web", &everywhere),
        ("trustDomainAliases: [old.test]", "trustDomains", "old.test", &everywhere),
        ("", "principals", "cluster.local/ns/shop/sa/we", &[]),
        ("", "principals", "cluster.local/ns/bank/*", &[]),
        ("", "principals", "east.demo/ns/shop/sa/web", &["east.demo"]),
        ("", "principals", "*.demo/ns/shop/sa/web", &["east.demo", "west.demo"]),
        ("trustDomainAliases: [west.demo]", "principals", "west.demo/ns/shop/sa/web", &["east.demo", "west.demo"]),
    ] {
        for spec in restrictions(field, value) {
            let policy = inbound(mesh_config, &spec);
            let found = Vec::from_iter(everywhere.into_iter().filter(|domain| !admits(&policy, domain, "web")));
            assert_eq!(found, denied, "{spec} {mesh_config}");
        }
    }
}

#[test]
fn an_exception_of_a_deny_rule_stays_local() {
    let source = "principals: [cluster.local/ns/shop/*], notPrincipals: [cluster.local/ns/shop/sa/web]";
    let policy = inbound("", &format!("{{action: DENY, rules: [{{from: [{{source: {{{source}}}}}]}}]}}"));
    let callers = [("east.demo", "web"), ("east.demo", "batch"), ("west.demo", "web")];
    assert_eq!(callers.map(|(domain, account)| admits(&policy, domain, account)), [true, false, false]);
}

#[test]
fn clients_from_outside_the_mesh_are_not_members() {
    let allowed = inbound("", &format!("{{rules: [{{from: [{{source: {{principals: [{FEDERATED}/*]}}}}]}}]}}"));
    let uris = vec![format!("spiffe://{FEDERATED}/ns/shop/sa/web")];
    let certificate = ClientCertificate { uris, ..ClientCertificate::default() };
    let partner = AccessRequest { certificate: Some(&certificate), port: 8080, ..AccessRequest::default() };

    for (field, value) in [("principals", "cluster.local/ns/shop/sa/web"), ("trustDomains", "cluster.local")] {
        for spec in restrictions(field, value) {
            let mut policy = inbound("", &spec);
            assert!(authorize(&policy, &partner).outcome.is_ok(), "{spec}");

            policy.authorization.extend(allowed.authorization.clone());
            assert!(admits(&policy, FEDERATED, "web"), "{spec}");
        }
    }
}
