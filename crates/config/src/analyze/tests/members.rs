//! Findings about the clusters and trust domains that objects name.

use federation_crds::{Purpose, read_manifests};

use super::*;
use crate::Finding;
use crate::analyze::{codes, names_unknown_members};

fn object(group: &str, kind: &str, rest: &str) -> String {
    format!("---\n{{apiVersion: {group}, kind: {kind}, {rest}}}\n")
}

fn access(spec: &str) -> String {
    object("security.istio.io/v1", "AuthorizationPolicy", &format!("metadata: {{name: a}}, spec: {{{spec}}}"))
}

fn deny(principal: &str) -> String {
    access(&format!("action: DENY, rules: [{{from: [{{source: {{principals: ['{principal}']}}}}]}}]"))
}

fn traffic(spec: &str) -> String {
    object("isthmus.dev/v1alpha1", "ClusterTrafficPolicy", &format!("metadata: {{name: a}}, spec: {{{spec}}}"))
}

/// `east` with these stored objects, and `west`. The agent of `east` also knows `lab`, which has a custom trust domain.
fn mesh(objects: &str, is_complete: bool) -> [ClusterManifests; 2] {
    let stored = read_manifests(&format!("{SERVICES}{objects}"), "east", Purpose::Run).into_manifests().unwrap();
    let mut east = ClusterManifests::new(cluster("east", &[]).mesh, stored);
    east.members.trust_domains.insert("lab".parse().unwrap(), "research.example".parse().unwrap());
    east.members.is_complete = is_complete;
    [east, cluster("west", &[])]
}

fn found(objects: &str, is_complete: bool, code: crate::Code) -> Vec<Finding> {
    analyze_mesh(&mesh(objects, is_complete)).into_values().flatten().filter(|it| it.code == code).collect()
}

/// The suggestion of each finding about an unknown name, or `-`.
fn suggestions(objects: &str, is_complete: bool) -> String {
    let suggestion = |it: &Finding| Some(it.hint.strip_prefix("did you mean ")?.split_once('?')?.0.to_owned());
    let all = found(objects, is_complete, codes::UNKNOWN_MEMBER);
    Vec::from_iter(all.iter().map(|it| suggestion(it).unwrap_or("-".to_owned()))).join(" ")
}

#[test]
fn an_unknown_trust_domain_is_reported_with_the_one_that_was_meant() {
    for (principal, expected) in [
        ("west.demo/ns/a/sa/b", ""),
        ("spiffe://cluster.local/ns/a/*", ""),
        ("research.example/*", ""),
        ("*.demo/ns/a/sa/b", ""),
        ("*/ns/a/sa/b", ""),
        ("*shop/sa/b", ""),
        ("we*", ""),
        ("west/ns/a/sa/b", "west.demo"),
        ("west.mesh/ns/a/sa/b", "west.demo"),
        ("wset.demo/ns/a/sa/b", "west.demo"),
        ("wset*", "west.demo"),
        ("lab.demo/ns/a/sa/b", "research.example"),
        ("reserach.example/ns/a/sa/b", "research.example"),
        ("cluster.locl/ns/a/sa/b", "cluster.local"),
        ("north.demo/ns/a/sa/b", "-"),
        ("*.dmeo/ns/a/sa/b", "-"),
    ] {
        assert_eq!(suggestions(&deny(principal), true), expected, "{principal}");
        assert_eq!(suggestions(&deny(principal), false), expected.trim_matches('-'), "{principal}");
        assert_eq!(names_unknown_members(&mesh(&deny(principal), true)), !expected.is_empty(), "{principal}");
    }
}

#[test]
fn the_trust_domains_of_meshconfig_are_known() {
    let settings = "trustDomainAliases: [old.test], \
        caCertificates: [{trustDomains: [partner.example], spiffeBundleUrl: \"https://partner.example/\"}]";
    let rest = format!("metadata: {{name: istio, namespace: istio-system}}, data: {{mesh: '{{{settings}}}'}}");
    for (domain, expected) in [("old.test", ""), ("partner.example", ""), ("partnr.example", "partner.example")] {
        let objects = deny(&format!("{domain}/*")) + &object("v1", "ConfigMap", &rest);
        assert_eq!(suggestions(&objects, true), expected, "{domain}");
    }
}

#[test]
fn every_field_that_names_a_member_is_checked() {
    let export = "metadata: {name: reviews, annotations: {isthmus.dev/export-to: 'lab,wset'}}";
    let labels = "{topology.istio.io/cluster: wset}";
    let route = format!("match: [{{sourceLabels: {labels}}}], route: [{{destination: {{host: reviews}}}}]");
    for (objects, path) in [
        (traffic("tiers: [{clusters: [{name: east}, {name: wset}]}]"), "spec.tiers[0].clusters[1].name"),
        (traffic("importFrom: [wset]"), "spec.importFrom[0]"),
        (object("multicluster.x-k8s.io/v1alpha1", "ServiceExport", export), "export-to\"]"),
        (format!("---\n{}", rule(&format!("{{host: reviews, subsets: [{{name: a, labels: {labels}}}]}}"))), "labels"),
        (format!("---\n{}", virtual_service(&format!("{{hosts: [reviews], http: [{{{route}}}]}}"))), "sourceLabels"),
        (access("rules: [{from: [{source: {notTrustDomains: [wset.demo]}}]}]"), "notTrustDomains[0]"),
        (access("rules: [{when: [{key: source.principal, values: [wset.demo/*]}]}]"), "when[0].values[0]"),
    ] {
        let all = found(&objects, true, codes::UNKNOWN_MEMBER);
        assert!(matches!(&all[..], [it] if it.path.ends_with(path) && it.hint.contains("mean west")), "{all:?}");
    }
}

#[test]
fn a_policy_that_restricts_every_member_is_named() {
    for (action, source, is_named) in [
        ("DENY", "principals: [cluster.local/ns/a/sa/b, cluster.local/ns/c/*]", true),
        ("DENY", "trustDomains: [cluster.local]", true),
        ("ALLOW", "notPrincipals: [cluster.local/ns/a/sa/b]", true),
        ("ALLOW", "principals: [cluster.local/ns/a/sa/b]", false),
        ("DENY", "notPrincipals: [cluster.local/ns/a/sa/b]", false),
        ("DENY", "principals: [east.demo/ns/a/sa/b, '*/ns/a/sa/b', '*'], trustDomains: ['*']", false),
    ] {
        let policy = access(&format!("action: {action}, rules: [{{from: [{{source: {{{source}}}}}]}}]"));
        assert_eq!(found(&policy, true, codes::RESTRICTS_EVERY_MEMBER).len(), usize::from(is_named), "{policy}");
    }
}

#[test]
fn a_stored_principal_that_matches_no_workload_is_reported() {
    for (principal, count) in [("batch", 1), ("cluster.local/a/b", 1), ("west.demo/ns/a/b", 1), ("west.demo/ns/a*", 0)]
    {
        assert_eq!(found(&deny(principal), true, codes::SCHEMA_WARNING).len(), count, "{principal}");
    }
}
