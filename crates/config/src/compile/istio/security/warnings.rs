//! Warnings about valid AuthorizationPolicies that are probably unintended.

use federation_crds::istio::AuthorizationPolicy;
use federation_crds::istio::authorization_policy::PolicyRule;
use federation_crds::{Kind, texts};
use mesh::model::ObjectRef;

use crate::finding::{Finding, codes};
use crate::object;

pub(super) fn of_policy(policy: &AuthorizationPolicy, findings: &mut Vec<Finding>) {
    let origin = object::reference(Kind::AuthorizationPolicy, &policy.metadata);
    for (index, rule) in policy.spec.rules.iter().enumerate() {
        let path = format!("spec.rules[{index}]");
        for (field, value) in values(rule, &path).into_iter().filter(|(_, value)| has_literal_star(value)) {
            note_star(&origin, field, value, findings);
        }
    }
}

fn note_star(origin: &ObjectRef, path: String, value: &str, findings: &mut Vec<Finding>) {
    let message = format!("the * inside {value:?} is matched literally");
    let hint = "* is a wildcard only at the start or end of a value; in paths, {*} matches one segment and {**} \
         matches the rest";
    findings.push(object::finding(origin, path, codes::SCHEMA_WARNING, message).hint(hint));
}

/// Fields of a source whose values may have a wildcard only at one end.
const WILDCARD_FIELDS: [&str; 4] = ["principals", "notPrincipals", "requestPrincipals", "notRequestPrincipals"];

/// Values that may contain wildcards, and their paths.
fn values<'a>(rule: &'a PolicyRule, path: &str) -> Vec<(String, &'a str)> {
    let mut all = Vec::new();
    let mut add = |path: &str, fields: Vec<(&'static str, Vec<&'a str>)>| {
        for (field, values) in fields {
            all.extend(values.iter().enumerate().map(|(index, value)| (format!("{path}.{field}[{index}]"), *value)));
        }
    };
    for (index, source) in rule.from.iter().enumerate().filter_map(|(index, from)| Some((index, from.source.as_ref()?)))
    {
        let starred = source.fields().into_iter().filter(|(field, _)| WILDCARD_FIELDS.contains(field)).collect();
        add(&format!("{path}.from[{index}].source"), starred);
    }
    for (index, to) in rule.to.iter().enumerate().filter_map(|(index, to)| Some((index, to.operation.as_ref()?))) {
        let fields = vec![
            ("hosts", texts(&to.hosts)),
            ("notHosts", texts(&to.not_hosts)),
            ("methods", texts(&to.methods)),
            ("notMethods", texts(&to.not_methods)),
            ("paths", texts(&to.paths)),
            ("notPaths", texts(&to.not_paths)),
        ];
        add(&format!("{path}.to[{index}].operation"), fields);
    }
    all
}

/// A star that is neither the first nor the last character, or a second one.
fn has_literal_star(value: &str) -> bool {
    if value.contains("{*}") || value.contains("{**}") {
        return false;
    }
    let inner = value.strip_prefix('*').or_else(|| value.strip_suffix('*')).unwrap_or(value);
    inner.contains('*')
}

#[cfg(test)]
mod tests {
    use federation_crds::Manifest;

    use super::*;

    #[test]
    fn istios_warnings_are_findings() {
        let cases: [(&str, &[&str]); 3] = [
            (
                "{rules: [{to: [{operation: {paths: [/a/*/b, '/a/*', '*', '*/a', '/a/{*}/b']}}]}]}",
                &["spec.rules[0].to[0].operation.paths[0]"],
            ),
            (
                "{rules: [{from: [{source: {principals: ['*/ns/a/*'], namespaces: [a*b]}}]}]}",
                &["spec.rules[0].from[0].source.principals[0]"],
            ),
            ("{action: DENY, rules: [{when: [{key: source.namespace, values: [a]}]}]}", &[]),
        ];
        for (spec, expected) in cases {
            let text = format!(
                "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {{name: a}}\nspec: {spec}\n"
            );
            let manifests = federation_crds::parse_manifests(&text, "test.yaml").unwrap();
            let mut findings = Vec::new();
            for manifest in &manifests {
                if let Manifest::AuthorizationPolicy(policy) = manifest {
                    of_policy(policy, &mut findings);
                }
            }
            let paths: Vec<_> = findings.iter().map(|finding| finding.path.as_str()).collect();
            assert_eq!(paths, expected, "{spec}");
            assert!(findings.iter().all(|finding| finding.code == codes::SCHEMA_WARNING));
        }
    }
}
