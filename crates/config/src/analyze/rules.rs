//! Unreachable rules of a VirtualService, and matches that earlier ones cover.

use std::collections::BTreeMap;

use federation_crds::Manifest;
use federation_crds::istio::virtual_service::{HttpMatchRequest, L4MatchAttributes, StringMatch, TlsMatchAttributes};

use super::findings::Findings;
use crate::finding::codes;
use crate::resolve::routes::Route;

pub(super) fn check(Route { manifest, object, .. }: &Route<'_>, findings: &mut Findings) {
    let spec = &object.spec;
    rules(manifest, "http", spec.http.iter().map(|rule| &rule.matches), covers, findings);
    rules(manifest, "tcp", spec.tcp.iter().map(|rule| &rule.matches), tcp_covers, findings);
    rules(manifest, "tls", spec.tls.iter().map(|rule| &rule.matches), tls_covers, findings);
}

/// A match of an earlier rule.
struct EarlierMatch<'a, M> {
    rule: usize,
    conditions: &'a M,
}

/// Checks one list of rules, each given as its matches.
fn rules<'a, M: Default + 'a>(
    manifest: &Manifest,
    list: &str,
    rules: impl Iterator<Item = &'a Vec<M>>,
    covers: fn(&M, &M) -> bool,
    findings: &mut Findings,
) {
    let everything = M::default();
    let mut earlier: Vec<EarlierMatch<'_, M>> = Vec::new();
    for (number, matches) in rules.enumerate() {
        let matches = if matches.is_empty() { std::slice::from_ref(&everything) } else { matches.as_slice() };
        let covered = |later: &M| earlier.iter().find(|earlier| covers(earlier.conditions, later));
        let useless: Vec<(usize, usize)> = matches
            .iter()
            .enumerate()
            .filter_map(|(index, later)| covered(later).map(|earlier| (index, earlier.rule)))
            .collect();
        if useless.len() == matches.len() {
            let by: Vec<String> = useless.iter().map(|(_, rule)| format!("spec.{list}[{rule}]")).collect();
            let message = format!("unreachable: {} matches all requests that this rule matches", unique(by).join(", "));
            let path = &format!("spec.{list}[{number}]");
            let hint = "move the rule up, or remove it";
            findings.add_for(manifest, codes::UNREACHABLE_RULE, path, message, hint);
        } else {
            for (index, rule) in useless {
                let path = format!("spec.{list}[{number}].match[{index}]");
                let message = format!("has no effect: spec.{list}[{rule}] already matches these requests");
                findings.add_for(manifest, codes::INEFFECTIVE_MATCH, &path, message, "remove the match");
            }
        }
        earlier.extend(matches.iter().map(|conditions| EarlierMatch { rule: number, conditions }));
    }
}

fn unique(mut texts: Vec<String>) -> Vec<String> {
    texts.dedup();
    texts
}

/// Whether `wide` matches every request that `narrow` matches. `false` may also mean unknown.
fn covers(wide: &HttpMatchRequest, narrow: &HttpMatchRequest) -> bool {
    uri_covers(wide, narrow)
        && same_or_absent(&wide.scheme, &narrow.scheme)
        && same_or_absent(&wide.method, &narrow.method)
        && same_or_absent(&wide.authority, &narrow.authority)
        && contained(&wide.headers, &narrow.headers)
        && contained(&wide.without_headers, &narrow.without_headers)
        && contained(&wide.query_params, &narrow.query_params)
        && contained(&wide.source_labels, &narrow.source_labels)
        && (wide.port == 0 || wide.port == narrow.port)
        && (wide.source_namespace.is_empty() || wide.source_namespace == narrow.source_namespace)
        && (wide.gateways.is_empty() || wide.gateways == narrow.gateways)
}

fn tcp_covers(wide: &L4MatchAttributes, narrow: &L4MatchAttributes) -> bool {
    listed(&wide.destination_subnets, &narrow.destination_subnets)
        && listed(&wide.gateways, &narrow.gateways)
        && contained(&wide.source_labels, &narrow.source_labels)
        && (wide.port == 0 || wide.port == narrow.port)
        && (wide.source_namespace.is_empty() || wide.source_namespace == narrow.source_namespace)
        && (wide.source_subnet.is_empty() || wide.source_subnet == narrow.source_subnet)
}

/// The most specific name wins wherever it stands, so a wildcard covers no other name.
fn tls_covers(wide: &TlsMatchAttributes, narrow: &TlsMatchAttributes) -> bool {
    listed(&wide.sni_hosts, &narrow.sni_hosts) && tcp_covers(&wide.without_names(), &narrow.without_names())
}

/// Compares two lists of alternatives, where an empty list matches anything.
fn listed<T: PartialEq>(wide: &[T], narrow: &[T]) -> bool {
    wide.is_empty() || (!narrow.is_empty() && narrow.iter().all(|value| wide.contains(value)))
}

fn uri_covers(wide: &HttpMatchRequest, narrow: &HttpMatchRequest) -> bool {
    let (Some(wide_uri), Some(narrow_uri)) = (&wide.uri, &narrow.uri) else { return wide.uri.is_none() };
    let prefix = wide_uri.prefix.as_deref().filter(|_| !wide.ignore_uri_case && !narrow.ignore_uri_case);
    let text = narrow_uri.exact.as_deref().or(narrow_uri.prefix.as_deref());
    match (prefix, text) {
        (Some(prefix), Some(text)) => text.starts_with(prefix),
        _ => wide_uri == narrow_uri && wide.ignore_uri_case == narrow.ignore_uri_case,
    }
}

fn same_or_absent(wide: &Option<StringMatch>, narrow: &Option<StringMatch>) -> bool {
    wide.is_none() || wide == narrow
}

fn contained<V: PartialEq>(wide: &BTreeMap<String, V>, narrow: &BTreeMap<String, V>) -> bool {
    wide.iter().all(|(name, value)| narrow.get(name) == Some(value))
}
