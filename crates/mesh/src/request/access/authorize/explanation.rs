//! Which fields of which rules deny a request. Only explanations ask, so enforcement does not pay for it.

use crate::model::{
    AuthorizationAction, AuthorizationRule, ConditionKey, Effect, InboundPolicy, OperationMatch, SourceMatch,
};

use super::attributes::{Readings, RequestAttributes};
use super::request::AccessRequest;
use super::rule::{
    condition_matches, granting_rule, matches, needs_http, operation_matches, restricting_rule, source_matches,
};
use super::{NAMED_MAX, policies_with_action};

/// One sentence for each rule that causes a denial: the DENY rule that matches, or else the ALLOW rules that do not.
/// Empty if these policies allow the request.
pub fn denying_conditions(policy: &InboundPolicy, request: &AccessRequest<'_>) -> Vec<String> {
    let readings = Readings::of(policy, request);
    let enforced = |action| policies_with_action(policy, action).filter(|rules| !rules.dry_run);

    for rules in enforced(&AuthorizationAction::Deny) {
        let Some(origin) = restricting_rule(rules, &readings) else { continue };
        return rules.rules.iter().filter(|rule| rule.origin == *origin).take(1).map(describe_match).collect();
    }

    let allowing = enforced(&AuthorizationAction::Allow);
    if granting_rule(allowing.clone(), &readings).is_some() {
        return Vec::new();
    }

    let rules = allowing.flat_map(|rules| &rules.rules);
    let is_granted = |reading: &RequestAttributes<'_>| rules.clone().any(|rule| matches(rule, reading, Effect::Grants));
    let Some(denied) = readings.iter().find(|reading| !is_granted(reading)) else { return Vec::new() };
    rules.take(NAMED_MAX).map(|rule| describe_mismatch(rule, denied)).collect()
}

fn describe_match(rule: &AuthorizationRule) -> String {
    let sources = rule.from.iter().flat_map(source_fields).map(|field| field.name.to_owned());
    let operations = rule.to.iter().flat_map(operation_fields).map(|field| field.name.to_owned());
    let conditions = rule.when.iter().map(|condition| condition_name(&condition.key));
    let names = distinct(sources.chain(operations).chain(conditions));

    if names.is_empty() {
        return format!("{} matches every request", rule.origin);
    }
    format!("{} matches the request by {names}", rule.origin)
}

fn describe_mismatch(rule: &AuthorizationRule, request: &RequestAttributes<'_>) -> String {
    if request.http.is_none() && needs_http(rule) {
        return format!("{} needs HTTP, and this connection is not HTTP", rule.origin);
    }

    let sources = failed(&rule.from, source_fields, |source| source_matches(source, request, Effect::Grants));
    let operations = failed(&rule.to, operation_fields, |to| operation_matches(to, request, Effect::Grants));
    let conditions = rule.when.iter().filter(|condition| !condition_matches(condition, request, Effect::Grants));
    let names = sources.into_iter().chain(operations).chain(conditions.map(|it| condition_name(&it.key)));
    format!("{} fails on {}", rule.origin, distinct(names))
}

/// One field of a source or an operation, as a match that has no other field.
struct Field<Match> {
    /// The path in a rule of an AuthorizationPolicy.
    name: &'static str,
    alone: Match,
}

/// The names of the fields that do not match. Empty if one of the alternatives matches.
fn failed<Match>(
    alternatives: &[Match],
    fields: fn(&Match) -> Vec<Field<Match>>,
    is_met: impl Fn(&Match) -> bool,
) -> Vec<String> {
    if alternatives.iter().any(&is_met) {
        return Vec::new();
    }
    let all = alternatives.iter().flat_map(fields);
    all.filter(|field| !is_met(&field.alone)).map(|field| field.name.to_owned()).collect()
}

/// The fields that the source sets. A name also stands for its negation, such as `notPrincipals`.
fn source_fields(source: &SourceMatch) -> Vec<Field<SourceMatch>> {
    let SourceMatch {
        principals,
        request_principals,
        namespaces,
        service_accounts,
        trust_domains,
        ip_blocks,
        remote_ip_blocks,
    } = source.clone();
    let none = SourceMatch::default;

    let fields = [
        Field { name: "from.source.principals", alone: SourceMatch { principals, ..none() } },
        Field { name: "from.source.requestPrincipals", alone: SourceMatch { request_principals, ..none() } },
        Field { name: "from.source.namespaces", alone: SourceMatch { namespaces, ..none() } },
        Field { name: "from.source.serviceAccounts", alone: SourceMatch { service_accounts, ..none() } },
        Field { name: "from.source.trustDomains", alone: SourceMatch { trust_domains, ..none() } },
        Field { name: "from.source.ipBlocks", alone: SourceMatch { ip_blocks, ..none() } },
        Field { name: "from.source.remoteIpBlocks", alone: SourceMatch { remote_ip_blocks, ..none() } },
    ];
    fields.into_iter().filter(|field| field.alone != none()).collect()
}

/// The fields that the operation sets.
fn operation_fields(operation: &OperationMatch) -> Vec<Field<OperationMatch>> {
    let OperationMatch { hosts, ports, methods, paths } = operation.clone();
    let none = OperationMatch::default;

    let fields = [
        Field { name: "to.operation.hosts", alone: OperationMatch { hosts, ..none() } },
        Field { name: "to.operation.ports", alone: OperationMatch { ports, ..none() } },
        Field { name: "to.operation.methods", alone: OperationMatch { methods, ..none() } },
        Field { name: "to.operation.paths", alone: OperationMatch { paths, ..none() } },
    ];
    fields.into_iter().filter(|field| field.alone != none()).collect()
}

fn condition_name(key: &ConditionKey) -> String {
    let key: &str = match key {
        ConditionKey::Header(name) => &format!("request.headers[{name}]"),
        ConditionKey::Claim(path) => &format!("request.auth.claims[{}]", path.join("][")),
        ConditionKey::SourceIp => "source.ip",
        ConditionKey::RemoteIp => "remote.ip",
        ConditionKey::SourceNamespace => "source.namespace",
        ConditionKey::SourcePrincipal => "source.principal",
        ConditionKey::SourceServiceAccount => "source.serviceAccount",
        ConditionKey::SourceTrustDomain => "source.trustDomain",
        ConditionKey::RequestPrincipal => "request.auth.principal",
        ConditionKey::Audiences => "request.auth.audiences",
        ConditionKey::Presenter => "request.auth.presenter",
        ConditionKey::DestinationIp => "destination.ip",
        ConditionKey::DestinationPort => "destination.port",
        ConditionKey::Sni => "connection.sni",
    };
    format!("when {key}")
}

/// Lists the names in order, without duplicates.
fn distinct(names: impl Iterator<Item = String>) -> String {
    let mut kept: Vec<String> = Vec::new();
    for name in names {
        if !kept.contains(&name) {
            kept.push(name);
        }
    }
    kept.join(", ")
}
