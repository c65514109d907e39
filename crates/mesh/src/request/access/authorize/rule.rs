//! Whether a rule matches: one of its sources, one of its operations and all of its conditions.
//!
//! A field cannot be decided if it needs HTTP on a connection without HTTP, if the client's address or SNI is unknown, or if the
//! fields of a repeated header disagree. It then matches only in a rule that restricts.

use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::Value;

use crate::model::{
    AnyNot, AuthorizationRule, AuthorizationRules, Condition, ConditionKey, ConditionValue, Effect, OperationMatch,
    Origin, PathMatch, SourceMatch, StringMatch,
};
use crate::request::http::forwarded::UNKNOWN_CLIENT;

use super::attributes::{Http, Readings, RequestAttributes};
use super::identity::Part;
use super::path::template_matches;
use super::principal::request_principal_matches;

/// The first rule of a DENY, CUSTOM or AUDIT policy that matches any reading of the request.
pub(super) fn restricting_rule<'a>(policy: &'a AuthorizationRules, readings: &Readings<'_>) -> Option<&'a Origin> {
    let is_met = |rule: &&AuthorizationRule| readings.iter().any(|reading| matches(rule, reading, Effect::Restricts));
    policy.rules.iter().find(is_met).map(|rule| &rule.origin)
}

/// A rule of these ALLOW policies that matches the request, if every reading of the request matches some rule.
pub(super) fn granting_rule<'a>(
    policies: impl Iterator<Item = &'a AuthorizationRules> + Clone,
    readings: &Readings<'_>,
) -> Option<&'a Origin> {
    let rules = policies.flat_map(|policy| &policy.rules);
    let mut found = readings.iter().map(|reading| rules.clone().find(|rule| matches(rule, reading, Effect::Grants)));
    let first = found.next()??;
    found.all(|other| other.is_some()).then_some(&first.origin)
}

pub(super) fn matches(rule: &AuthorizationRule, attributes: &RequestAttributes<'_>, effect: Effect) -> bool {
    if attributes.http.is_none() && effect == Effect::Grants && needs_http(rule) {
        return false;
    }
    (rule.from.is_empty() || rule.from.iter().any(|source| source_matches(source, attributes, effect)))
        && (rule.to.is_empty() || rule.to.iter().any(|operation| operation_matches(operation, attributes, effect)))
        && rule.when.iter().all(|condition| condition_matches(condition, attributes, effect))
}

/// Whether any alternative of the rule needs HTTP. Istio then drops the whole rule.
pub(super) fn needs_http(rule: &AuthorizationRule) -> bool {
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

pub(super) fn source_matches(source: &SourceMatch, attributes: &RequestAttributes<'_>, effect: Effect) -> bool {
    let identity_fits = |list: &AnyNot<StringMatch>, part| {
        list.fits_with(effect, |wanted, effect| attributes.has_identity(part, wanted, effect))
    };
    identity_fits(&source.principals, Part::Principal)
        && identity_fits(&source.namespaces, Part::Namespace)
        && identity_fits(&source.service_accounts, Part::ServiceAccount)
        && identity_fits(&source.trust_domains, Part::TrustDomain)
        && source.ip_blocks.fits(|block| within(*block, attributes.source_ip))
        && client_fits(&source.remote_ip_blocks, attributes, effect, |block, client| within(*block, client))
        && (attributes.http.is_none() || source.request_principals.fits(|wanted| request_principal(wanted, attributes)))
}

pub(super) fn operation_matches(
    operation: &OperationMatch,
    attributes: &RequestAttributes<'_>,
    effect: Effect,
) -> bool {
    if !operation.ports.fits(|port| *port == attributes.port) {
        return false;
    }
    let Some(http) = &attributes.http else { return true };
    operation.hosts.fits_with(effect, |wanted, effect| host_matches(wanted, http, effect))
        && operation.methods.fits(|wanted| wanted.matches(http.request.method))
        && operation.paths.fits_with(effect, |wanted, effect| path_matches(wanted, http, effect))
}

/// Istio compares the whole authority. Routes ignore its port and a final dot, so these must not evade a restriction.
fn host_matches(wanted: &StringMatch, http: &Http<'_>, effect: Effect) -> bool {
    wanted.matches_ignoring_case(http.request.authority)
        || (effect == Effect::Restricts && wanted.matches_ignoring_case(&http.request.host()))
}

fn path_matches(wanted: &PathMatch, http: &Http<'_>, effect: Effect) -> bool {
    let restricts = effect == Effect::Restricts;
    let fits = |path: &str| match wanted {
        PathMatch::Text(wanted) => wanted.matches(path),
        // Envoy's templates match no brackets.
        PathMatch::Template(template) => template_matches(template, path) && (restricts || !path.contains(['[', ']'])),
    };
    fits(&http.escaped_path) || (restricts && http.escaped_path != http.path && fits(http.path))
}

pub(super) fn condition_matches(condition: &Condition, attributes: &RequestAttributes<'_>, effect: Effect) -> bool {
    if attributes.http.is_none() && is_http(&condition.key) {
        return true;
    }
    let values = &condition.values;
    let identity_fits = |part| {
        values.fits_with(effect, |value, effect| {
            matches!(value, ConditionValue::Text(wanted) if attributes.has_identity(part, wanted, effect))
        })
    };
    match &condition.key {
        ConditionKey::Header(name) => header_matches(values, name, attributes, effect),
        ConditionKey::SourceIp => values.fits(|value| address_is(value, attributes.source_ip)),
        ConditionKey::RemoteIp => client_fits(values, attributes, effect, address_is),
        ConditionKey::DestinationIp => values.fits(|value| address_is(value, attributes.destination_ip)),
        ConditionKey::SourceNamespace => identity_fits(Part::Namespace),
        ConditionKey::SourcePrincipal => identity_fits(Part::Principal),
        ConditionKey::SourceServiceAccount => identity_fits(Part::ServiceAccount),
        ConditionKey::SourceTrustDomain => identity_fits(Part::TrustDomain),
        ConditionKey::RequestPrincipal => {
            values.fits(|value| matches!(value, ConditionValue::Text(wanted) if request_principal(wanted, attributes)))
        }
        ConditionKey::Audiences => values.fits(|value| claim_is(value, attributes, &["aud"])),
        ConditionKey::Presenter => values.fits(|value| claim_is(value, attributes, &["azp"])),
        ConditionKey::Claim(path) => values.fits(|value| claim_is(value, attributes, path)),
        ConditionKey::DestinationPort => values.fits(|value| port_is(value, attributes.port)),
        ConditionKey::Sni => sni_matches(values, attributes, effect),
    }
}

fn sni_matches(values: &AnyNot<ConditionValue>, attributes: &RequestAttributes<'_>, effect: Effect) -> bool {
    let fits = |name: Option<&str>| values.fits(|value| text_is(value, name));
    match (attributes.server_names, effect) {
        (None, _) => fits(attributes.sni),
        (Some([]), _) => effect == Effect::Restricts,
        (Some(names), Effect::Grants) => names.iter().all(|name| fits(Some(name))),
        (Some(names), Effect::Restricts) => names.iter().any(|name| fits(Some(name))),
    }
}

fn text_is(value: &ConditionValue, text: Option<&str>) -> bool {
    matches!(value, ConditionValue::Text(pattern) if text.is_some_and(|text| pattern.matches(text)))
}

/// An application may read a repeated header as one list, or read any one of its fields.
fn header_matches(
    values: &AnyNot<ConditionValue>,
    name: &str,
    attributes: &RequestAttributes<'_>,
    effect: Effect,
) -> bool {
    let joined = attributes.header(name);
    let joined_fits = header_fits(values, joined.as_deref());
    let fields = || attributes.http.iter().flat_map(|http| http.request.header_fields(name));
    // A rule that spells out the whole list says how it is to be read.
    let is_whole_list = |value: &ConditionValue| matches!(value, ConditionValue::Text(StringMatch::Exact(text)) if Some(text) == joined.as_ref());
    let is_clear = joined.is_none()
        || fields().nth(1).is_none()
        || values.any.iter().chain(&values.not).any(is_whole_list)
        || fields().all(|field| header_fits(values, Some(&field)) == joined_fits);
    if is_clear { joined_fits } else { effect == Effect::Restricts }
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
    effect: Effect,
    contains: impl Fn(&T, Option<IpAddr>) -> bool,
) -> bool {
    if attributes.remote_ip == Some(UNKNOWN_CLIENT) && !blocks.is_empty() {
        return effect == Effect::Restricts;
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
