//! The rules of an AuthorizationPolicy.

use super::condition;
use super::values::{account, block, port};
use crate::error::{FieldErrors, ValidationError};
use crate::istio::authorization_policy::{Operation, PolicyRule, Source};
use crate::validate::rules::ValidationResult;
use crate::validate::target::no_empty;

/// Fields of a source about the client's identity.
const OF_IDENTITY: &[&str] = &[
    "principals",
    "notPrincipals",
    "requestPrincipals",
    "notRequestPrincipals",
    "namespaces",
    "notNamespaces",
    "serviceAccounts",
    "notServiceAccounts",
];

/// Fields of a source that accept any non-empty string.
const TEXTS: &[&str] = &[
    "principals",
    "notPrincipals",
    "requestPrincipals",
    "notRequestPrincipals",
    "namespaces",
    "notNamespaces",
    "trustDomains",
    "notTrustDomains",
];

pub(super) fn check(rule: &PolicyRule, path: &str, errors: &mut FieldErrors) {
    for (index, from) in rule.from.iter().enumerate() {
        let path = format!("{path}.from[{index}].source");
        match &from.source {
            None => errors.add(path, "is required", "add from: [{source: {…}}], or omit `from` to match any client"),
            Some(source) => check_source(source, &path, errors),
        }
    }
    for (index, to) in rule.to.iter().enumerate() {
        let path = format!("{path}.to[{index}].operation");
        match &to.operation {
            None => errors.add(path, "is required", "add to: [{operation: {…}}], or omit `to` to match any request"),
            Some(operation) => check_operation(operation, &path, errors),
        }
    }
    for (index, when) in rule.when.iter().enumerate() {
        condition::check(when, &format!("{path}.when[{index}]"), errors);
    }
}

/// Rejects fields that Istio does not evaluate before it queries an external authorizer.
pub(super) fn check_custom(rule: &PolicyRule, path: &str, errors: &mut FieldErrors) {
    for (index, source) in rule.from.iter().enumerate() {
        let Some(source) = &source.source else { continue };
        for (field, _) in source.fields_of(OF_IDENTITY).filter(|(_, values)| !values.is_empty()) {
            errors.add(
                format!("{path}.from[{index}].source.{field}"),
                "is not supported with the action CUSTOM",
                "use ipBlocks or remoteIpBlocks, or a second policy with action DENY for identities",
            );
        }
    }
    for (index, when) in rule.when.iter().enumerate() {
        let identity = ["source.namespace", "source.serviceAccount", "source.principal"].contains(&when.key.as_str());
        if identity || when.key.starts_with("request.auth.") {
            errors.add(
                format!("{path}.when[{index}].key"),
                format!("{} is not supported with the action CUSTOM", when.key),
                "create a second policy with action DENY or ALLOW for this condition",
            );
        }
    }
}

fn check_source(source: &Source, path: &str, errors: &mut FieldErrors) {
    if *source == Source::default() {
        errors.add(
            path,
            "must not be empty",
            "add a field such as principals or namespaces, or omit `from` to match any client",
        );
    }
    let accounts = !source.service_accounts.is_empty() || !source.not_service_accounts.is_empty();
    let wider = [&source.principals, &source.not_principals, &source.namespaces, &source.not_namespaces];
    if accounts && wider.iter().any(|values| !values.is_empty()) {
        let hint = "put them in two separate entries of from";
        errors.add(format!("{path}.serviceAccounts"), "cannot be set together with principals or namespaces", hint);
    }
    for (field, values) in source.fields_of(TEXTS) {
        no_empty(values, &format!("{path}.{field}"), errors);
    }
    for (field, values) in source.fields_of(&["serviceAccounts", "notServiceAccounts"]) {
        for (index, value) in values.iter().enumerate() {
            errors.check(format!("{path}.{field}[{index}]"), account(value));
        }
    }
    for (field, values) in source.fields_of(&["ipBlocks", "notIpBlocks", "remoteIpBlocks", "notRemoteIpBlocks"]) {
        for (index, value) in values.iter().enumerate() {
            errors.check(format!("{path}.{field}[{index}]"), block(value));
        }
    }
}

fn check_operation(operation: &Operation, path: &str, errors: &mut FieldErrors) {
    if *operation == Operation::default() {
        errors.add(
            path,
            "must not be empty",
            "add a field such as paths or methods, or omit `to` to match any request",
        );
    }
    let texts = [
        ("hosts", &operation.hosts),
        ("notHosts", &operation.not_hosts),
        ("methods", &operation.methods),
        ("notMethods", &operation.not_methods),
    ];
    for (field, values) in texts {
        no_empty(values, &format!("{path}.{field}"), errors);
    }
    for (field, values) in [("ports", &operation.ports), ("notPorts", &operation.not_ports)] {
        for (index, value) in values.iter().enumerate() {
            errors.check(format!("{path}.{field}[{index}]"), port(value));
        }
    }
    for (field, values) in [("paths", &operation.paths), ("notPaths", &operation.not_paths)] {
        no_empty(values, &format!("{path}.{field}"), errors);
        for (index, value) in values.iter().enumerate() {
            errors.check(format!("{path}.{field}[{index}]"), path_pattern(value));
        }
    }
}

/// A path: plain, with a star at an end, or with whole segments `{*}` and, last of them, `{**}`.
fn path_pattern(value: &str) -> ValidationResult {
    let template = value.contains("{*}") || value.contains("{**}");
    if !template {
        return Ok(());
    }
    let mut seen_rest = false;
    for segment in value.trim_matches('/').split('/') {
        match segment {
            "{*}" | "{**}" if seen_rest => {
                let message = format!("{value:?}: {{**}} must be the last wildcard");
                return Err(ValidationError::new(message, "use {*} for each segment before it"));
            }
            "{**}" => seen_rest = true,
            "{*}" => {}
            literal if literal.contains(['{', '}', '*']) => {
                return Err(ValidationError::new(
                    format!(
                        "{value:?}: invalid segment {literal:?}; a wildcard must be an entire segment, {{*}} or {{**}}"
                    ),
                    "spell out the segment, or use {*} to match any segment; a plain * is allowed only at the \
                     start or end of a path without {*}",
                ));
            }
            _ => {}
        }
    }
    Ok(())
}
