//! What happens to the calls of `east` when they move to `west`. Both clusters have the Service `reviews`.

use mesh::request::{CallerNames, Move};

use super::*;
use crate::analyze::analyzer::Analyzer;
use crate::analyze::moved_calls::SharedServices;
use crate::analyze::{codes, imports};
use crate::resolve::input::Input;

const EXPORT: &str = "{apiVersion: multicluster.x-k8s.io/v1alpha1, kind: ServiceExport, metadata: {name: reviews}}";
const LOCAL_WEB: &str = "rules: [{from: [{source: {principals: [cluster.local/ns/default/sa/web]}}]}]";

/// Returns the manifests of one AuthorizationPolicy for each spec in `specs`, which are separated by `;`.
fn policies(specs: &str) -> String {
    let policy = |(index, spec)| {
        format!(
            "---\n{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: p{index}}}, spec: {{{spec}}}}}\n"
        )
    };
    specs.split_terminator(';').enumerate().map(policy).collect()
}

fn east(objects: &str) -> ClusterManifests {
    cluster("east", &[SERVICES, objects])
}

fn west(objects: &str) -> ClusterManifests {
    cluster("west", &[&SERVICES.replace("10.0.0.1", "10.2.0.1"), EXPORT, objects])
}

/// Returns the callers that only `west` denies, and the callers that only `west` admits, compared with `east`.
fn changes(in_east: &str, in_west: &str) -> [String; 2] {
    let clusters = [east(&policies(in_east)), west(&policies(in_west))];
    let [east, west] = clusters.each_ref().map(|ClusterManifests { manifests, local, mesh, gaps, .. }| {
        let input = Input { manifests, local, mesh, imported: &imports(&clusters, &mesh.cluster) };
        SharedServices::of(&input, Analyzer::of(&input, gaps).configured()).access
    });

    let effects = Move { service: "default/reviews", callers: &east, from: &east, to: &west }.effects();
    [effects.denied, effects.lifted].map(|all| CallerNames(all.into_values().flat_map(|it| it.0).collect()).to_string())
}

fn messages(clusters: &[ClusterManifests]) -> Vec<String> {
    let found =
        analyze_mesh(clusters).into_iter().flat_map(|(name, all)| all.into_iter().map(move |it| (name.clone(), it)));
    let found = found.filter(|(_, it)| it.code == codes::MOVED_CALLS_DENIED);
    found.map(|(cluster, it)| format!("{cluster}: {} {}", it.object, it.message)).collect()
}

#[test]
fn equal_policies_lift_nothing_and_deny_the_callers_that_only_their_own_cluster_knows() {
    for (spec, denied) in [
        (LOCAL_WEB, "default/web"),
        ("rules: [{from: [{source: {principals: [cluster.local/ns/default/*]}}]}]", "default/reviews, default/*"),
        ("action: DENY, rules: [{from: [{source: {notTrustDomains: [cluster.local]}}]}]", "default/reviews, */*"),
        ("rules: [{from: [{source: {ipBlocks: [10.0.0.0/16]}}]}]", "default/reviews, */*"),
        (
            "rules: [{from: [{source: {principals: [cluster.local/ns/a/sa/job], requestPrincipals: ['*']}}], \
             to: [{operation: {methods: [PUT], paths: ['/a/{*}/b'], ports: ['9080']}}], \
             when: [{key: 'request.auth.claims[a][b]', values: [c]}, {key: 'request.headers[x-a]', values: ['b*']}]}]",
            "a/job",
        ),
        ("rules: [{from: [{source: {principals: [cluster.local/*]}}], to: [{operation: {ports: ['1']}}]}]", ""),
        ("rules: [{from: [{source: {principals: ['*/ns/default/sa/web']}}]}]", ""),
        ("rules: [{from: [{source: {serviceAccounts: [web]}}]}]", ""),
        ("rules: [{from: [{source: {ipBlocks: [10.0.0.0/8]}}]}]", ""),
        ("rules: [{from: [{source: {notPrincipals: [cluster.local/ns/default/sa/batch]}}]}]", ""),
        ("action: DENY, rules: [{from: [{source: {principals: [cluster.local/ns/default/sa/batch]}}]}]", ""),
        ("action: DENY, rules: [{from: [{source: {ipBlocks: [10.0.0.0/16]}}]}]", ""),
    ] {
        assert_eq!(changes(spec, spec), [denied, ""], "{spec}");
    }
}

#[test]
fn different_policies_are_compared_by_their_decisions() {
    let web = |to: &str| {
        format!("rules: [{{from: [{{source: {{serviceAccounts: [web]}}}}], to: [{{operation: {{{to}}}}}]}}]")
    };
    let any_web = "rules: [{from: [{source: {serviceAccounts: [web]}}]}]";
    for (in_east, in_west, expected) in [
        (LOCAL_WEB, "rules: [{from: [{source: {principals: [east.demo/ns/default/sa/web]}}]}]", ["", ""]),
        (any_web, "rules: [{from: [{source: {serviceAccounts: [web, batch]}}]}]", ["", "default/batch"]),
        (any_web, "", ["", "default/reviews, */*"]),
        ("", " ", ["default/reviews, */*", ""]),
        (&web("methods: [GET]"), any_web, ["", "default/web"]),
        (&web("paths: [/a/*]"), &web("paths: [/a/b/*]"), ["default/web", ""]),
        (&web("notPaths: [/admin]"), &web("methods: [POST]"), ["default/web", "default/web"]),
        (&web("methods: [GET, PUT]"), &format!("{};{}", web("methods: [PUT]"), web("methods: [GET]")), ["", ""]),
    ] {
        assert_eq!(changes(in_east, in_west), expected, "{in_east} / {in_west}");
    }
}

#[test]
fn the_finding_names_the_callers_and_the_policy_that_allows_them_at_home() {
    let both = policies(&format!(" ;{LOCAL_WEB}"));
    let expected = "west: AuthorizationPolicy default/p1 denies calls to default/reviews that east allows, once they move \
                    from there to west; the callers are default/web";
    assert_eq!(messages(&[east(&both), west(&both)]), [expected]);
}

#[test]
fn calls_that_cannot_move_cause_no_finding() {
    let both = policies(LOCAL_WEB);
    let with = |spec: &str| {
        let kind = "apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy";
        east(&format!("{both}---\n{{{kind}, metadata: {{name: reviews}}, spec: {{{spec}}}}}"))
    };
    for clusters in [
        [east(&both), cluster("west", &[SERVICES, &both])],
        [cluster("east", &[&both]), west(&both)],
        [cluster("east", &[&SERVICES.replace("spec: {ports", "spec: {clusterIP: None, ports"), &both]), west(&both)],
        [with("mode: local-only"), west(&both)],
        [with("importFrom: [north]"), west(&both)],
    ] {
        assert_eq!(messages(&clusters), [""; 0]);
    }
}
