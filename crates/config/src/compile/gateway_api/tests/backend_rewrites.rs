//! The filter `URLRewrite` on a single backend.

use std::collections::BTreeSet;

use super::{Cluster, PLAIN};

const NEW_PREFIX: &str = "path: {type: ReplacePrefixMatch, replacePrefixMatch: /new}";

fn filters(settings: &str) -> String {
    format!("filters: [{{type: URLRewrite, urlRewrite: {{{settings}}}}}]")
}

#[test]
fn the_path_or_host_of_a_backend_replaces_that_of_the_rule() {
    let of_rule = filters("hostname: rule.test, path: {type: ReplaceFullPath, replaceFullPath: /rule}");
    let [path, host] = [NEW_PREFIX, "hostname: own.test"].map(filters);
    let backends = format!("{{name: a, port: 80, {path}}}, {{name: b, port: 80, {host}}}, {{name: c, port: 80}}");
    let rule = format!("{{matches: [{{path: {{value: /old}}}}], {of_rule}, backendRefs: [{backends}]}}");
    let cluster = Cluster::with(&[PLAIN, &format!("HTTPRoute shop/r {{rules: [{rule}]}}")]);
    let answers: BTreeSet<String> = (0..64).map(|entropy| cluster.answer_with("http://x/old/1?q", entropy)).collect();
    assert_eq!(Vec::from_iter(answers), ["a rule.test /new/1?q", "b own.test /rule?q", "c rule.test /rule?q"]);
}

#[test]
fn a_rewrite_that_cannot_apply_closes_the_rule() {
    let backends = format!("backendRefs: [{{name: a, port: 80, {}}}]", filters(NEW_PREFIX));
    for (kind, matches) in [("HTTPRoute", "{path: {type: Exact, value: /a}}"), ("GRPCRoute", "")] {
        let route = format!("{kind} shop/r {{rules: [{{matches: [{matches}], {backends}}}]}}");
        assert_eq!(Cluster::with(&[PLAIN, &route]).answer("http://x/a"), "500", "{kind}");
    }
}
