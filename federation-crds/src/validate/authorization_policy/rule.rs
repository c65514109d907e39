//! The rules of an AuthorizationPolicy.

use mesh::model::{PathMatch, StringMatch, TemplateSegment};

use super::condition;
use super::values::account;
use crate::error::{FieldErrors, ValidationError};
use crate::istio::authorization_policy::{Operation, PolicyRule, Source};
use crate::parsed::{Parsed, Syntax};
use crate::validate::target::no_empty;

/// Fields of a source that name the client's identity with any non-empty string.
const NAMES: &[&str] =
    &["principals", "notPrincipals", "requestPrincipals", "notRequestPrincipals", "namespaces", "notNamespaces"];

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
        let of_identity = source.fields_of(NAMES).chain(source.fields_of(&["serviceAccounts", "notServiceAccounts"]));
        for (field, _) in of_identity.filter(|(_, values)| !values.is_empty()) {
            errors.add(
                format!("{path}.from[{index}].source.{field}"),
                "is not supported with the action CUSTOM",
                "use ipBlocks or remoteIpBlocks, or a second policy with action DENY for identities",
            );
        }
    }
    for (index, when) in rule.when.iter().enumerate() {
        let identity = ["source.namespace", "source.serviceAccount", "source.principal"].contains(&&*when.key);
        if identity || when.key.starts_with("request.auth.") {
            errors.add(
                format!("{path}.when[{index}].key"),
                format!("{} is not supported with the action CUSTOM", &*when.key),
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
    for (field, values) in source.fields_of(NAMES).chain(source.fields_of(&["trustDomains", "notTrustDomains"])) {
        no_empty(&values, &format!("{path}.{field}"), errors);
    }
    errors.check_each(&format!("{path}.serviceAccounts"), &source.service_accounts, account);
    errors.check_each(&format!("{path}.notServiceAccounts"), &source.not_service_accounts, account);
    errors.check_each(&format!("{path}.ipBlocks"), &source.ip_blocks, Parsed::validate);
    errors.check_each(&format!("{path}.notIpBlocks"), &source.not_ip_blocks, Parsed::validate);
    errors.check_each(&format!("{path}.remoteIpBlocks"), &source.remote_ip_blocks, Parsed::validate);
    errors.check_each(&format!("{path}.notRemoteIpBlocks"), &source.not_remote_ip_blocks, Parsed::validate);
}

fn check_operation(operation: &Operation, path: &str, errors: &mut FieldErrors) {
    if *operation == Operation::default() {
        errors.add(
            path,
            "must not be empty",
            "add a field such as paths or methods, or omit `to` to match any request",
        );
    }
    no_empty(&operation.hosts, &format!("{path}.hosts"), errors);
    no_empty(&operation.not_hosts, &format!("{path}.notHosts"), errors);
    no_empty(&operation.methods, &format!("{path}.methods"), errors);
    no_empty(&operation.not_methods, &format!("{path}.notMethods"), errors);
    errors.check_each(&format!("{path}.ports"), &operation.ports, Parsed::validate);
    errors.check_each(&format!("{path}.notPorts"), &operation.not_ports, Parsed::validate);
    for (field, values) in [("paths", &operation.paths), ("notPaths", &operation.not_paths)] {
        no_empty(values, &format!("{path}.{field}"), errors);
        errors.check_each(&format!("{path}.{field}"), values, Parsed::validate);
    }
}

/// A path: plain, with a star at an end, or with whole segments `{*}` and, last of them, `{**}`.
impl Syntax for PathMatch {
    type Error = ValidationError;

    fn from_text(value: &str) -> Result<Self, ValidationError> {
        if !value.contains("{*}") && !value.contains("{**}") {
            return Ok(Self::Text(StringMatch::of_policy_value(value)));
        }
        let mut segments = Vec::new();
        let mut seen_rest = false;
        for segment in value.strip_prefix('/').unwrap_or(value).split('/') {
            segments.push(match segment {
"{*}" | "{**}" if seen_rest => {
                let message = format!("{value:?}: {{**}} must be the last wildcard");
                return Err(ValidationError::new(message, "use {*} for each segment before it"));
            }
            "{**}" => TemplateSegment::Many,
"{*}" => TemplateSegment::One,
            literal if literal.contains(['{', '}', '*']) => {
                return Err(ValidationError::new(
                    format!(
                        "{value:?}: invalid segment {literal:?}; a wildcard must be an entire segment, {{*}} or {{**}}"
                    ),
                    "spell out the segment, or use {*} to match any segment; a plain * is allowed only at the \
                     start or end of a path without {*}",
                ));
            }
            literal => TemplateSegment::Literal(literal.to_owned()),});
            seen_rest |= segment == "{**}";
        }
        Ok(Self::Template(segments))
    }
}
