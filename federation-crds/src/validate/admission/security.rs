//! Admission rules of AuthorizationPolicy and RequestAuthentication.

use super::restricting_principal;
use crate::descriptor::ApiOwner;
use crate::error::FieldErrors;
use crate::istio::authorization_policy::{Action, AuthorizationPolicySpec, DRY_RUN_ANNOTATION, PolicyRule};
use crate::istio::request_authentication::RequestAuthenticationSpec;
use crate::manifest::Manifest;
use crate::parsed::texts;
use crate::validate::rules::{ValidationResult, ensure};
use crate::validate::traffic;

/// The most service accounts in one list, as in Istio.
const ACCOUNTS_MAX: usize = 16;

pub(super) fn dry_run(manifest: &Manifest, errors: &mut FieldErrors) {
    let possible = match manifest {
        Manifest::AuthorizationPolicy(policy) => matches!(policy.spec.action, Action::Allow | Action::Deny),
        other => other.kind().descriptor().api.owner != ApiOwner::Istio,
    };
    if !possible && manifest.metadata().annotations.as_ref().is_some_and(|all| all.contains_key(DRY_RUN_ANNOTATION)) {
        errors.add(
            format!("metadata.annotations[{DRY_RUN_ANNOTATION:?}]"),
            "applies only to AuthorizationPolicies with action ALLOW or DENY",
            "remove the annotation",
        );
    }
}

pub(super) fn authorization(spec: &AuthorizationPolicySpec, errors: &mut FieldErrors) {
    for value in spec.identity_values() {
        errors.check(&value.path, restricting_principal(&value));
    }

    for (index, rule) in spec.rules.iter().enumerate() {
        let path = format!("spec.rules[{index}]");
        for (field, values) in lists(rule, &["serviceAccounts", "notServiceAccounts"], "source.serviceAccount") {
            if values.len() > ACCOUNTS_MAX {
                errors.add(
                    format!("{path}.{field}"),
                    format!("has more than {ACCOUNTS_MAX} accounts"),
                    "use principals for longer lists",
                );
            }
        }
        for (field, values) in lists(rule, &["trustDomains", "notTrustDomains"], "source.trustDomain") {
            if spec.action == Action::Custom && !values.is_empty() {
                errors.add(
                    format!("{path}.{field}"),
                    "is not supported with the action CUSTOM",
                    "to match identities, create a second policy with action DENY",
                );
            }
            errors.check_each(&format!("{path}.{field}"), &values, trust_domain);
        }
        for (index, to) in rule.to.iter().enumerate() {
            let Some(operation) = &to.operation else { continue };
            errors.check_each(&format!("{path}.to[{index}].operation.paths"), &texts(&operation.paths), request_path);
            errors.check_each(
                &format!("{path}.to[{index}].operation.notPaths"),
                &texts(&operation.not_paths),
                request_path,
            );
        }
    }
}

pub(super) fn tokens(spec: &RequestAuthenticationSpec, errors: &mut FieldErrors) {
    for (index, rule) in spec.jwt_rules.iter().enumerate() {
        let path = format!("spec.jwtRules[{index}]");
        errors.check_some(&format!("{path}.timeout"), &rule.timeout, traffic::duration);
        for (index, pair) in rule.output_claim_to_headers.iter().enumerate() {
            if !pair.header.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte)) {
                errors.add(
                    format!("{path}.outputClaimToHeaders[{index}].header"),
                    "must consist of letters, digits, '-' and '_'",
                    "use a name such as x-user",
                );
            }
        }
    }
}

/// The lists of a rule about one attribute, with their paths: these fields of its sources, and conditions with this key.
fn lists<'a>(rule: &'a PolicyRule, fields: &'static [&'static str], key: &str) -> Vec<(String, Vec<&'a str>)> {
    let mut lists = Vec::new();
    for (index, from) in rule.from.iter().enumerate() {
        for (field, values) in from.source.iter().flat_map(|source| source.fields_of(fields)) {
            lists.push((format!("from[{index}].source.{field}"), values));
        }
    }
    for (index, when) in rule.when.iter().enumerate().filter(|(_, when)| &*when.key == key) {
        lists.push((format!("when[{index}].values"), texts(&when.values)));
        lists.push((format!("when[{index}].notValues"), texts(&when.not_values)));
    }
    lists
}

fn trust_domain(value: &str) -> ValidationResult {
    let literal = value.strip_prefix('*').or(value.strip_suffix('*')).unwrap_or(value);
    ensure(
        !literal.contains(['*', '/']),
        format!("invalid trust domain {value:?}"),
        "use a trust domain such as east.demo, with at most one * at the start or end",
    )
}

fn request_path(value: &str) -> ValidationResult {
    let hint = "use {*} to match any one segment, and percent-encode special characters";
    if !value.contains("{*}") && !value.contains("{**}") {
        return ensure(
            !value.contains(['{', '}']),
            format!("{value:?} has braces that are not part of a wildcard"),
            hint,
        );
    }
    // `pchar` of RFC 3986, and the wildcards, whose places were checked before.
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"/{*}%:@-._~!$&'()+,;=".contains(&byte);
    let holds = value.bytes().all(allowed) && !value.trim_matches('/').contains("//");
    ensure(holds, format!("{value:?} has a segment that is not allowed in a path template"), hint)
}
