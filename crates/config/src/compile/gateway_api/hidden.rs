//! Finds the matches that get no request, because a rule with a higher precedence takes them all.

use std::collections::HashMap;
use std::fmt::Display;

use mesh::model::{HostRoutes, HttpRule};

use super::matches::every_request;
use crate::finding::{Finding, codes};
use crate::object;

/// The findings of the merged rules of a host. They are sorted from specific to general, so only an equal match can hide
/// another, and the match for every request, which precedes regular expressions.
pub(super) fn findings(routes: &HostRoutes, host: &dyn Display) -> Vec<Finding> {
    if routes.http.len() < 2 {
        return Vec::new();
    }
    let everything = [every_request().1];
    let mut first_with: HashMap<String, &HttpRule> = HashMap::new();
    let mut for_everything: Option<&HttpRule> = None;
    let mut findings = Vec::new();
    for rule in &routes.http {
        let equal = *first_with.entry(serde_json::to_string(&rule.matches).unwrap_or_default()).or_insert(rule);
        let winner = for_everything.unwrap_or(equal);
        if winner.origin != rule.origin {
            let message = format!("a match gets no requests for {host}, because {} takes them all", winner.origin);
            let finding = object::finding(&rule.origin.object, &rule.origin.path, codes::ROUTE_OVERRIDDEN, message);
            findings.push(finding.hint("make the match more specific, or remove one of the rules"));
        }
        if rule.matches == everything {
            for_everything.get_or_insert(rule);
        }
    }
    findings
}
