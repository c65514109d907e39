//! Whether a rule matches: one of its sources, one of its operations and all of its conditions.

use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::Value;

use crate::model::{
    AnyNot, AuthorizationRule, AuthorizationRules, Condition, ConditionKey, ConditionValue, OperationMatch, Origin,
    PathMatch, SourceMatch, StringMatch,
};
use crate::request::forwarded::UNKNOWN_CLIENT;

use super::attributes::RequestAttributes;
use super::path::template_matches;
use super::principal::request_principal_matches;

/// How to treat a field that cannot be decided, so that nothing is allowed by accident: it needs HTTP on a connection
/// without HTTP, the client's address is unknown, or the fields of a repeated header disagree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum InDoubt {
    /// For ALLOW rules.
    NoMatch,
    /// For all other rules.
    Match,
}

/// The first rule that matches.
pub(super) fn matching_rule<'a>(
    rules: &'a AuthorizationRules,
    attributes: &RequestAttributes<'_>,
    in_doubt: InDoubt,
) -> Option<&'a Origin> {
    rules.rules.iter().find(|rule| matches(rule, attributes, in_doubt)).map(|rule| &rule.origin)
}

fn matches(rule: &AuthorizationRule, attributes: &RequestAttributes<'_>, in_doubt: InDoubt) -> bool {
    if attributes.http.is_none() && in_doubt == InDoubt::NoMatch && needs_http(rule) {
        return false;
    }
    (rule.from.is_empty() || rule.from.iter().any(|source| source_matches(source, attributes, in_doubt)))
        && (rule.to.is_empty() || rule.to.iter().any(|operation| operation_matches(operation, attributes)))
        && rule.when.iter().all(|condition| condition_matches(condition, attributes, in_doubt))
}

/// Whether any alternative of the rule needs HTTP. Istio then drops the whole rule.
fn needs_http(rule: &AuthorizationRule) -> bool {
    rule.from.iter().any(|source| !source.request_principals.is_empty())
        || rule.to.iter().any(|to| !to.hosts.is_empty() || !to.methods.is_empty() || !to.paths.is_empty())
        || rule.when.iter().any(|condition| !condition.values.is_empty() && is_http(&condition.key))
}

fn is_http(key: &ConditionKey) -> bool {
    match key {
        ConditionKey::Header(_)
        | ConditionKey::RequestPrincipal
        | ConditionKey::Audiences
        | ConditionKey::Presenter
        | ConditionKey::Claim(_) => true,
        ConditionKey::SourceIp
        | ConditionKey::RemoteIp
        | ConditionKey::SourceNamespace
        | ConditionKey::SourcePrincipal
        | ConditionKey::SourceServiceAccount
        | ConditionKey::SourceTrustDomain
        | ConditionKey::DestinationIp
        | ConditionKey::DestinationPort
        | ConditionKey::Sni => false,
    }
}

fn source_matches(source: &SourceMatch, attributes: &RequestAttributes<'_>, in_doubt: InDoubt) -> bool {
    let identity = attributes.identity.as_ref();
    text_fits(&source.principals, identity.map(|identity| identity.principal.as_str()))
        && text_fits(&source.namespaces, identity.map(|identity| identity.namespace))
        && text_fits(&source.service_accounts, identity.map(|identity| identity.service_account.as_str()))
        && text_fits(&source.trust_domains, identity.map(|identity| identity.trust_domain))
        && source.ip_blocks.fits(|block| within(*block, attributes.source_ip))
        && client_fits(&source.remote_ip_blocks, attributes, in_doubt, |block, client| within(*block, client))
        && (attributes.http.is_none() || source.request_principals.fits(|wanted| request_principal(wanted, attributes)))
}

fn operation_matches(operation: &OperationMatch, attributes: &RequestAttributes<'_>) -> bool {
    if !operation.ports.fits(|port| *port == attributes.port) {
        return false;
    }
    let Some(http) = &attributes.http else { return true };
    operation.hosts.fits(|wanted| http.hosts.iter().any(|host| wanted.matches_ignoring_case(host)))
        && operation.methods.fits(|wanted| wanted.matches(http.request.method))
        && operation.paths.fits(|wanted| match wanted {
            PathMatch::Text(wanted) => wanted.matches(http.path),
            PathMatch::Template(template) => template_matches(template, http.path),
        })
}

fn condition_matches(condition: &Condition, attributes: &RequestAttributes<'_>, in_doubt: InDoubt) -> bool {
    if attributes.http.is_none() && is_http(&condition.key) {
        return true;
    }
    let values = &condition.values;
    let identity = attributes.identity.as_ref();
    match &condition.key {
        ConditionKey::Header(name) => header_matches(values, name, attributes, in_doubt),
        ConditionKey::SourceIp => values.fits(|value| address_is(value, attributes.source_ip)),
        ConditionKey::RemoteIp => client_fits(values, attributes, in_doubt, address_is),
        ConditionKey::DestinationIp => values.fits(|value| address_is(value, attributes.destination_ip)),
        ConditionKey::SourceNamespace => values.fits(|value| text_is(value, identity.map(|it| it.namespace))),
        ConditionKey::SourcePrincipal => values.fits(|value| text_is(value, identity.map(|it| it.principal.as_str()))),
        ConditionKey::SourceServiceAccount => {
            values.fits(|value| text_is(value, identity.map(|it| it.service_account.as_str())))
        }
        ConditionKey::SourceTrustDomain => values.fits(|value| text_is(value, identity.map(|it| it.trust_domain))),
        ConditionKey::RequestPrincipal => {
            values.fits(|value| matches!(value, ConditionValue::Text(wanted) if request_principal(wanted, attributes)))
        }
        ConditionKey::Audiences => values.fits(|value| claim_is(value, attributes, &["aud"])),
        ConditionKey::Presenter => values.fits(|value| claim_is(value, attributes, &["azp"])),
        ConditionKey::Claim(path) => values.fits(|value| claim_is(value, attributes, path)),
        ConditionKey::DestinationPort => values.fits(|value| port_is(value, attributes.port)),
        ConditionKey::Sni => values.fits(|value| text_is(value, attributes.sni)),
    }
}

/// Compares a text that may be absent; what is absent matches no pattern.
fn text_fits(patterns: &AnyNot<StringMatch>, text: Option<&str>) -> bool {
    patterns.fits(|pattern| text.is_some_and(|text| pattern.matches(text)))
}

fn text_is(value: &ConditionValue, text: Option<&str>) -> bool {
    matches!(value, ConditionValue::Text(pattern) if text.is_some_and(|text| pattern.matches(text)))
}

/// An application may read a repeated header as one list, or read any one of its fields.
fn header_matches(
    values: &AnyNot<ConditionValue>,
    name: &str,
    attributes: &RequestAttributes<'_>,
    in_doubt: InDoubt,
) -> bool {
    let joined = attributes.header(name);
    let joined_fits = header_fits(values, joined.as_deref());
    let fields = || attributes.http.iter().flat_map(|http| http.request.header_fields(name));
    // A rule that spells out the whole list says how it is to be read.
    let is_whole_list = |value: &ConditionValue| matches!(value, ConditionValue::Text(StringMatch::Exact(text)) if Some(text) == joined.as_ref());
    let is_clear = fields().nth(1).is_none()
        || values.any.iter().chain(&values.not).any(is_whole_list)
        || fields().all(|field| header_fits(values, Some(&field)) == joined_fits);
    if is_clear { joined_fits } else { in_doubt == InDoubt::Match }
}

/// `*` requires that the header is present; it may be empty.
fn header_fits(values: &AnyNot<ConditionValue>, header: Option<&str>) -> bool {
    values.fits(|value| match value {
        ConditionValue::Text(StringMatch::Present) => header.is_some(),
        value => text_is(value, header),
    })
}

fn client_fits<T>(
    blocks: &AnyNot<T>,
    attributes: &RequestAttributes<'_>,
    in_doubt: InDoubt,
    contains: impl Fn(&T, Option<IpAddr>) -> bool,
) -> bool {
    if attributes.remote_ip == Some(UNKNOWN_CLIENT) && !blocks.is_empty() {
        return in_doubt == InDoubt::Match;
    }
    blocks.fits(|block| contains(block, attributes.remote_ip))
}

fn within(block: IpNet, address: Option<IpAddr>) -> bool {
    address.is_some_and(|address| block.contains(&address))
}

fn address_is(value: &ConditionValue, address: Option<IpAddr>) -> bool {
    matches!(value, ConditionValue::Block(block) if within(*block, address))
}

fn port_is(value: &ConditionValue, port: u16) -> bool {
    match value {
        ConditionValue::Port(wanted) => *wanted == port,
        ConditionValue::Text(pattern) => pattern.matches(&port.to_string()),
        ConditionValue::Block(_) => false,
    }
}

fn request_principal(wanted: &StringMatch, attributes: &RequestAttributes<'_>) -> bool {
    attributes.claims.is_some_and(|claims| request_principal_matches(wanted, claims))
}

/// Claims are texts or lists of texts; numbers and flags match nothing, as in Istio.
fn claim_is(value: &ConditionValue, attributes: &RequestAttributes<'_>, path: &[impl AsRef<str>]) -> bool {
    let ConditionValue::Text(pattern) = value else { return false };
    let Some((first, rest)) = path.split_first() else { return false };
    let top = attributes.claims.and_then(|claims| claims.all.get(first.as_ref()));
    let claim = rest.iter().try_fold(top, |value, name| match value {
        Some(Value::Object(members)) => Some(members.get(name.as_ref())),
        _ => None,
    });
    match claim.flatten() {
        Some(Value::String(text)) => pattern.matches(text),
        Some(Value::Array(items)) => items.iter().filter_map(Value::as_str).any(|text| pattern.matches(text)),
        _ => false,
    }
}
