//! One HTTP rule.

mod resilience;
mod responses;

use super::{headers, matches};
use crate::error::FieldErrors;
use crate::istio::virtual_service::{HttpRewrite, HttpRoute, HttpRouteDestination};
use crate::validate::traffic;

/// Validates a rule in its context.
pub(super) struct HttpRouteValidator {
    pub(super) path: String,
    /// Whether it is in a VirtualService without hosts.
    pub(super) delegate: bool,
    /// Whether sidecars use it.
    pub(super) for_mesh: bool,
}

impl HttpRouteValidator {
    pub(super) fn check(&self, route: &HttpRoute, errors: &mut FieldErrors) {
        let path = &self.path;
        self.check_actions(route, errors);
        for (index, found) in route.matches.iter().enumerate() {
            matches::check(&format!("{path}.match[{index}]"), found, self.for_mesh && !self.delegate, errors);
        }
        headers::check(path, &route.headers, errors);
        headers::check_authority(path, &route.rewrite, &route.headers, errors);
        responses::check_cors(&format!("{path}.corsPolicy"), &route.cors_policy, errors);
        responses::check_redirect(&format!("{path}.redirect"), &route.redirect, errors);
        responses::check_direct(&format!("{path}.directResponse"), &route.direct_response, errors);
        resilience::check_fault(&format!("{path}.fault"), &route.fault, errors);
        resilience::check_mirrors(path, route, errors);
        resilience::check_retries(&format!("{path}.retries"), &route.retries, errors);
        if let Some(rewrite) = &route.rewrite {
            check_rewrite(&format!("{path}.rewrite"), rewrite, errors);
        }
        check_destinations(path, &route.route, errors);
        // A timeout of zero means no timeout.
        errors.check_some(&format!("{path}.timeout"), &route.timeout, traffic::duration_or_zero);
    }

    /// A rule must have exactly one action.
    fn check_actions(&self, route: &HttpRoute, errors: &mut FieldErrors) {
        let path = &self.path;
        if let Some(delegate) = &route.delegate {
            if self.delegate {
                let hint = "a delegate cannot delegate again; define the routes in this VirtualService";
                errors.add(format!("{path}.delegate"), "must not be set in a delegate", hint);
            }
            if delegate.name.is_empty() {
                errors.add(
                    format!("{path}.delegate.name"),
                    "is required",
                    "specify the name of the delegate VirtualService",
                );
            }
            let conflicts = [("route", !route.route.is_empty()), ("redirect", route.redirect.is_some())];
            let hint = "move it into the delegate";
            errors.add_where(path, &conflicts, "must not be set in a rule that delegates", hint);
            return;
        }
        let action = match (&route.redirect, &route.direct_response) {
            (Some(_), _) => "redirect",
            (None, Some(_)) => "directResponse",
            (None, None) => {
                if route.route.is_empty() {
                    let hint = "add route: [{destination: {host: …}}]";
                    errors.add(path, "route, redirect or directResponse is required", hint);
                }
                return;
            }
        };
        let conflicts = [
            ("route", !route.route.is_empty()),
            ("fault", route.fault.is_some()),
            ("rewrite", route.rewrite.is_some()),
            ("directResponse", route.direct_response.is_some() && action == "redirect"),
        ];
        for (field, _) in conflicts.into_iter().filter(|(_, given)| *given) {
            errors.add(
                format!("{path}.{field}"),
                format!("cannot be set together with {action}"),
                format!("keep either {field} or {action}, or use two rules"),
            );
        }
    }
}

fn check_destinations(path: &str, routes: &[HttpRouteDestination], errors: &mut FieldErrors) {
    for (index, route) in routes.iter().enumerate() {
        let path = format!("{path}.route[{index}]");
        traffic::required_destination(&path, &route.destination, errors);
        headers::check(&path, &route.headers, errors);
    }
    check_weights(path, routes.iter().map(|route| route.weight), errors);
}

/// Weights are not negative, and several of them not all zero.
pub(in crate::validate) fn check_weights(
    path: &str,
    weights: impl ExactSizeIterator<Item = i64>,
    errors: &mut FieldErrors,
) {
    let (several, mut total) = (weights.len() > 1, 0_i64);
    for (index, weight) in weights.enumerate() {
        traffic::count(format!("{path}.route[{index}].weight"), weight, errors);
        total = total.saturating_add(weight.max(0));
    }
    if several && total == 0 {
        let hint = "give each destination a weight; the weights do not have to add up to 100";
        errors.add(format!("{path}.route"), "the sum of the weights is 0", hint);
    } else if total > i64::from(u32::MAX) {
        errors.add(
            format!("{path}.route"),
            format!("the sum of the weights is more than {}", u32::MAX),
            "divide all weights by the same number",
        );
    }
}

fn check_rewrite(path: &str, rewrite: &HttpRewrite, errors: &mut FieldErrors) {
    if !rewrite.uri.is_empty() && rewrite.uri_regex_rewrite.is_some() {
        errors.add(path, "only one of uri and uriRegexRewrite may be set", "keep one of them");
    }
    if rewrite.uri.is_empty() && rewrite.authority.is_empty() && rewrite.uri_regex_rewrite.is_none() {
        errors.add(path, "uri, uriRegexRewrite or authority is required", "add one of them, or remove rewrite");
    }
    let Some(regex) = &rewrite.uri_regex_rewrite else { return };
    if regex.rewrite.is_empty() {
        errors.add(
            format!("{path}.uriRegexRewrite.rewrite"),
            "is required",
            "specify the new path; \\1 refers to the first capture group in match",
        );
    }
    errors.check(format!("{path}.uriRegexRewrite.match"), traffic::regex(&regex.pattern));
}
