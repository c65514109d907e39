//! RateLimitPolicy.

use std::collections::BTreeSet;
use std::time::Duration;

use mesh::model::Descriptor;

use super::traffic::header_name;
use super::{rules, target};
use crate::error::FieldErrors;
use crate::istio::virtual_service::StringMatch;
use crate::rate_limit_policy::{Limit, LimitMatch, ROUTE_TARGETS, RateLimitPolicy};

/// More limits would slow down every request too much.
const LIMITS_MAX: usize = 64;

/// The shortest and the longest window.
const WINDOW: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(24 * 3600));

/// The shortest and the longest wait for the agent.
const TIMEOUT: (Duration, Duration) = (Duration::from_millis(1), Duration::from_secs(10));

/// The largest integer that every JSON parser preserves (RFC 8259 §6).
const BODY_MAX: i64 = 1 << 53;

/// The maximum requests of a window, far above the capacity of a proxy.
const REQUESTS_MAX: i64 = 1_000_000_000;

pub(super) fn check(object: &RateLimitPolicy, errors: &mut FieldErrors) {
    let spec = &object.spec;
    target::check(&ROUTE_TARGETS, spec.selector.as_ref(), None, &spec.target_refs, errors);
    if (spec.limits.is_empty() && spec.max_body_bytes.is_none()) || spec.limits.len() > LIMITS_MAX {
        errors.add(
            "spec.limits",
            format!("1 to {LIMITS_MAX} limits are required, unless maxBodyBytes is set"),
            "add limits: [{requests: 100, per: 1s}], or split a long list across policies for different workloads",
        );
    }
    let hint = "omit the field to allow bodies of any size";
    errors.check("spec.maxBodyBytes", rules::within(spec.max_body_bytes, 1..=BODY_MAX, hint));
    let mut names = BTreeSet::new();
    // A shared limit is identified by its name, which defaults to that of the policy.
    let mut shared_names = BTreeSet::new();
    for (index, limit) in spec.limits.iter().enumerate() {
        let path = format!("spec.limits[{index}]");
        check_limit(limit, &path, errors);
        check_scope(limit, &path, errors);
        let name = limit.name.as_deref();
        if !names.insert(name) || (limit.is_shared() && !shared_names.insert(name.or(object.metadata.name.as_deref())))
        {
            errors.add(
                format!("{path}.name"),
                "duplicates the name of another limit",
                "give each limit a unique name: response headers use it to tell clients which limit they reached",
            );
        }
    }
}

fn check_limit(limit: &Limit, path: &str, errors: &mut FieldErrors) {
    errors.check_some(&format!("{path}.name"), &limit.name, rules::subdomain);
    for (field, number) in [("requests", Some(limit.requests)), ("burst", limit.burst)] {
        let hint = "use an integer, such as 100; to block requests completely, use an AuthorizationPolicy";
        errors.check(format!("{path}.{field}"), rules::within(number, 1..=REQUESTS_MAX, hint));
    }
    match limit.per.get() {
        Ok(window) if (WINDOW.0..=WINDOW.1).contains(window) => {}
        Ok(_) => errors.add(
            format!("{path}.per"),
            "must be 1s to 24h",
            "use seconds, minutes or hours, such as 100 requests per 1s, 1m or 1h",
        ),
        Err(mistake) => errors.note(format!("{path}.per"), mistake.clone()),
    }
    let mut seen = Vec::new();
    for (index, descriptor) in limit.by.iter().enumerate() {
        let path = format!("{path}.by[{index}]");
        match descriptor.read() {
            Ok(Descriptor::Header(name)) if header_name(&name).is_err() => {
                errors.check(format!("{path}.header"), header_name(&name));
            }
            Ok(by) if seen.contains(&by) => errors.add(path, "is listed twice", "remove one of the two"),
            Ok(by) => seen.push(by),
            Err(message) => errors.add(
                path,
                message,
                "use path, method, host, identity, remoteIp, {header: …}, {queryParameter: …} or {claim: …}",
            ),
        }
    }
    for (index, one) in limit.matches.iter().enumerate() {
        check_match(one, &format!("{path}.match[{index}]"), errors);
    }
}

fn check_scope(limit: &Limit, path: &str, errors: &mut FieldErrors) {
    if let Some(scope) = &limit.scope {
        errors.check(format!("{path}.scope"), rules::one_of(scope, &["proxy", "cluster"]));
    }
    let Some(timeout) = &limit.timeout else { return };
    let path = format!("{path}.timeout");
    match timeout.get() {
        Err(mistake) => errors.note(path, mistake.clone()),
        Ok(_) if !limit.is_shared() => {
            errors.add(path, "applies only to a shared limit", "set scope: cluster, or remove timeout");
        }
        Ok(timeout) if (TIMEOUT.0..=TIMEOUT.1).contains(timeout) => {}
        Ok(_) => errors.add(path, "must be 1ms to 10s", "omit the field to wait for 20ms"),
    }
}

fn check_match(one: &LimitMatch, path: &str, errors: &mut FieldErrors) {
    if *one == LimitMatch::default() {
        errors.add(path, "must not be empty", "omit match to apply the limit to every request");
    }
    for (field, text) in [("uri", &one.uri), ("method", &one.method), ("authority", &one.authority)] {
        if let Some(text) = text {
            check_text(text, true, &format!("{path}.{field}"), errors);
        }
    }
    for (field, headers) in [("headers", &one.headers), ("withoutHeaders", &one.without_headers)] {
        for (name, text) in headers {
            let path = format!("{path}.{field}[{name:?}]");
            errors.check(&path, header_name(name));
            check_text(text, false, &path, errors);
        }
    }
    for (name, text) in &one.query_params {
        check_text(text, false, &format!("{path}.queryParams[{name:?}]"), errors);
    }
}

/// Exactly one of `exact`, `prefix` and `regex`; unless `required`, none means that any value matches.
fn check_text(text: &StringMatch, required: bool, path: &str, errors: &mut FieldErrors) {
    let ways = [text.exact.is_some(), text.prefix.is_some(), text.regex.is_some()];
    match ways.iter().filter(|set| **set).count() {
        0 if required => errors.add(
            path,
            "one of exact, prefix and regex is required",
            "use {prefix: …}, or omit the field to match any value",
        ),
        0 | 1 => {}
        _ => errors.add(path, "only one of exact, prefix and regex can be set", "keep one of exact, prefix and regex"),
    }
    errors.check_some(&format!("{path}.regex"), &text.regex, super::traffic::regex);
}
