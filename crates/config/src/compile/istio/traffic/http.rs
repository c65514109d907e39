//! One HTTP rule of a VirtualService.

mod faults;
mod responses;

use federation_crds::OptionalField as _;
use federation_crds::istio::virtual_service as crd;
use mesh::CollectTree as _;
use mesh::model::{
    HeaderEdits, HeaderOperations, HttpAction, HttpRule, Origin, RegexRewrite, Rewrite, WeightedDestination,
};

use super::destination::{RuleContext, destination, take_unweighted};
use super::http_match::http_match;
use super::objects::Notes;
use super::retries::retries;
use crate::finding::codes;
use crate::mesh_config::MeshConfig;

/// Proxies trust the headers with this prefix, so no rule may set them.
const INTERNAL_PREFIX: &str = "x-isthmus-";

/// Compiles a rule; `None` if none of its actions, or none of its conditions, compiles.
pub(super) fn rule(
    route: &crd::HttpRoute,
    origin: Origin,
    mesh_config: &MeshConfig,
    scope: &mut RuleContext<'_, '_>,
) -> Option<HttpRule> {
    let path = origin.path.clone();
    let mut matches = Vec::new();
    for (index, found) in route.matches.iter().enumerate() {
        let path = format!("{path}.match[{index}]");
        if !found.stat_prefix.is_empty() {
            let hint = "metrics are labelled by service and route; remove the field";
            scope.notes.add(codes::WITHOUT_EFFECT, format!("{path}.statPrefix"), "has no effect in Isthmus", hint);
        }
        matches.extend(http_match(found, &path, scope.notes));
    }
    if matches.is_empty() && !route.matches.is_empty() {
        return None;
    }
    let mut action = action(route, &path, scope)?;
    let unweighted = if let HttpAction::Route(all) = &mut action { take_unweighted(all) } else { Vec::new() };
    let mut mirrors = faults::mirrors(route, &path, scope);
    for mirror in &mut mirrors {
        mirror.keeps_authority = mesh_config.mirrors_keep_host;
    }
    Some(HttpRule {
        matches,
        action,
        rewrite: route.rewrite.as_ref().and_then(|found| rewrite(found, &path, scope)),
        timeout: route.timeout.value().filter(|timeout| !timeout.is_zero()),
        retry: route.retries.as_ref().map(|found| retries(found, &format!("{path}.retries"), scope.notes).into()),
        fault: route.fault.as_ref().map(|found| faults::fault(found, &format!("{path}.fault"), scope.notes)),
        mirrors,
        external_auth: None,
        limits: None,
        sessions: None,
        unweighted,
        cors: route
            .cors_policy
            .as_ref()
            .map(|found| responses::cors(found, &format!("{path}.corsPolicy"), scope.notes)),
        headers: headers(&route.headers, &path, scope.notes),
        origin,
    })
}

fn action(route: &crd::HttpRoute, path: &str, scope: &mut RuleContext<'_, '_>) -> Option<HttpAction> {
    if let Some(found) = &route.redirect {
        return Some(HttpAction::Redirect(responses::redirect(found)));
    }
    if let Some(found) = &route.direct_response {
        return Some(HttpAction::Direct(responses::direct(found, path, scope.notes)));
    }
    let mut destinations = Vec::new();
    for (index, found) in route.route.iter().enumerate() {
        let path = format!("{path}.route[{index}]");
        let Some(destination) = found.destination.as_ref().and_then(|it| destination(it, &path, scope)) else {
            continue;
        };
        let weight = u32::try_from(found.weight).unwrap_or(0);
        destinations.push(WeightedDestination {
            rewrite: None,
            destination,
            weight,
            headers: headers(&found.headers, &path, scope.notes),
        });
    }
    if destinations.is_empty() {
        scope.notes.not_compiled(format!("{path}.route"), "has no destination");
        return None;
    }
    Some(HttpAction::Route(destinations))
}

fn headers(found: &Option<crd::Headers>, path: &str, notes: &mut Notes<'_>) -> HeaderOperations {
    let Some(found) = found else { return HeaderOperations::default() };
    for (path, name, value) in found.written(path) {
        if name.to_ascii_lowercase().starts_with(INTERNAL_PREFIX) {
            notes.add(codes::WITHOUT_EFFECT, &path, "only proxies can set this header", "use another name");
        }
        let unknown = mesh::request::unsupported_operators(value);
        if !unknown.is_empty() {
            let message = format!("{} is sent literally", unknown.join(", "));
            let hint = "see docs/config/virtual-service.md for the supported operators, or use a literal value";
            notes.add(codes::WITHOUT_EFFECT, path, message, hint);
        }
    }
    HeaderOperations { request: edits(&found.request), response: edits(&found.response) }
}

fn edits(found: &Option<crd::HeaderOperations>) -> HeaderEdits {
    let Some(found) = found else { return HeaderEdits::default() };
    let lower = |(name, value): (&String, &String)| (name.to_ascii_lowercase(), value.clone());
    let is_allowed = |(name, _): &(String, String)| !name.starts_with(INTERNAL_PREFIX);
    HeaderEdits {
        set: found.set.iter().map(lower).filter(is_allowed).collect_tree(),
        add: found.add.iter().map(lower).filter(is_allowed).collect_tree(),
        remove: found.remove.iter().map(|name| name.to_ascii_lowercase()).collect(),
        ..HeaderEdits::default()
    }
}

fn rewrite(spec: &crd::HttpRewrite, path: &str, scope: &mut RuleContext<'_, '_>) -> Option<Rewrite> {
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let mut regex = None;
    if let Some(found) = &spec.uri_regex_rewrite {
        match found.pattern.read() {
            Ok(pattern) => regex = Some(RegexRewrite { pattern, substitution: found.rewrite.clone() }),
            Err(error) => scope.notes.not_compiled(format!("{path}.rewrite.uriRegexRewrite.match"), error),
        }
    }
    let rewrite = Rewrite { uri: text(&spec.uri), full_path: None, authority: text(&spec.authority), regex };
    (rewrite != Rewrite::default()).then_some(rewrite)
}
