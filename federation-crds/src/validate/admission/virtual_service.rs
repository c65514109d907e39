//! Admission rules of VirtualServices.

use crate::error::FieldErrors;
use crate::istio::virtual_service::{Headers, HttpFault, VirtualServiceSpec};

/// The smallest share of a fault, in percent: one in a million.
const PERCENT_MIN: f64 = 0.0001;

pub(super) fn check(spec: &VirtualServiceSpec, errors: &mut FieldErrors) {
    for (index, rule) in spec.http.iter().enumerate() {
        let path = format!("spec.http[{index}]");
        let rewrites_prefix = rule.redirect.as_ref().is_some_and(|redirect| !redirect.prefix_rewrite.is_empty());
        if rewrites_prefix && rule.matches.iter().flat_map(|wanted| &wanted.uri).any(|uri| uri.prefix.is_none()) {
            let hint = "match uri by prefix, or put the entire new path in redirect.uri";
            errors.add(format!("{path}.redirect.prefixRewrite"), "a match of this rule has no prefix to replace", hint);
        }
        headers(&path, &rule.headers, errors);
        for (index, route) in rule.route.iter().enumerate() {
            headers(&format!("{path}.route[{index}]"), &route.headers, errors);
        }
        if let Some(fault) = &rule.fault {
            shares(&path, fault, errors);
        }
    }
}

fn shares(path: &str, fault: &HttpFault, errors: &mut FieldErrors) {
    let delay = fault.delay.as_ref().and_then(|delay| delay.percentage.as_ref());
    let abort = fault.abort.as_ref().and_then(|abort| abort.percentage.as_ref());
    for (field, share) in [("delay", delay), ("abort", abort)] {
        if share.is_some_and(|share| share.value > 0.0 && share.value < PERCENT_MIN) {
            errors.add(
                format!("{path}.fault.{field}.percentage.value"),
                "is less than one request in a million",
                format!("use 0, or {PERCENT_MIN} or more"),
            );
        }
    }
}

fn headers(path: &str, headers: &Option<Headers>, errors: &mut FieldErrors) {
    let Some(headers) = headers else { return };
    for (path, ..) in headers.written(path).into_iter().filter(|(.., value)| has_open_operator(value)) {
        errors.add(path, "a % starts an operator that is not terminated", "use %% for a literal percent sign");
    }
}

/// Operators are `%NAME%` and `%NAME(argument)%`; an argument may contain `%`, as formats of times do.
fn has_open_operator(mut value: &str) -> bool {
    while let Some((_, operator)) = value.split_once('%') {
        let has_argument = operator.matches(['%', '(']).next() == Some("(");
        let tail = if has_argument { operator.split_once(')').map_or("", |(_, tail)| tail) } else { operator };
        let Some((_, rest)) = tail.split_once('%') else { return true };
        value = rest;
    }
    false
}
