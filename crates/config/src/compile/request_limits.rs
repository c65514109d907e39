//! The limits of one RateLimitPolicy, for workloads and for routes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use federation_crds::istio::virtual_service::StringMatch as RawMatch;
use federation_crds::rate_limit_policy::{Limit, LimitMatch, RateLimitPolicy};
use federation_crds::{Kind, OptionalField as _};
use mesh::model::{BodyLimit, HttpMatch, ObjectRef, Origin, RateLimit, SharedLimit, StringMatch};

use super::widen::remove_expressions;
use crate::finding::{Finding, codes};
use crate::object;

/// How long a request waits for tokens of a shared limit. An answer within a cluster takes a few milliseconds.
const DEFAULT_TIMEOUT: Duration = Duration::from_millis(20);

/// Each rate limit, or why it has no effect.
pub(super) fn rate_limits(policy: &RateLimitPolicy) -> impl Iterator<Item = Result<Arc<RateLimit>, Box<Finding>>> {
    let origin = reference(policy);
    // Resolution reports the first.
    let costly = policy.spec.costly_limits();
    policy.spec.limits.iter().enumerate().map(move |(index, limit)| {
        let path = format!("spec.limits[{index}]");
        let widened = costly.binary_search(&index).is_ok().then(|| without_expressions(limit.clone()));
        let compiled = rate_limit(&origin, &path, widened.as_ref().unwrap_or(limit)).map(Arc::new);
        compiled.map_err(|why| Box::new(object::finding(&origin, path, codes::NOT_COMPILED, why)))
    })
}

fn without_expressions(mut limit: Limit) -> Limit {
    for LimitMatch { uri, method, authority, headers, without_headers, query_params, .. } in &mut limit.matches {
        remove_expressions(uri, &mut [method, authority], [headers, without_headers, query_params]);
    }
    limit
}

pub(super) fn body_limit(policy: &RateLimitPolicy) -> Option<Arc<BodyLimit>> {
    let max_bytes = u64::try_from(policy.spec.max_body_bytes?).ok()?;
    let origin = Origin { object: reference(policy), path: "spec.maxBodyBytes".to_owned(), name: None };
    Some(Arc::new(BodyLimit { origin, max_bytes }))
}

fn reference(policy: &RateLimitPolicy) -> Arc<ObjectRef> {
    Arc::new(object::reference(Kind::RateLimitPolicy, &policy.metadata))
}

fn rate_limit(origin: &Arc<ObjectRef>, path: &str, limit: &Limit) -> Result<RateLimit, String> {
    let name = limit.name.clone().unwrap_or_else(|| origin.name.clone());
    let count = |number: i64| u32::try_from(number).map_err(|_| format!("invalid number of requests: {number}"));
    let matches = limit.matches.iter().map(http_match).collect::<Result<_, _>>()?;
    let by = limit.by.iter().map(|descriptor| descriptor.read()).collect::<Result<_, _>>()?;
    let timeout = limit.timeout.value().unwrap_or(DEFAULT_TIMEOUT);
    Ok(RateLimit {
        origin: Origin { object: origin.clone(), path: path.to_owned(), name: Some(name) },
        matches,
        descriptors: by,
        requests: count(limit.requests)?,
        per: limit.per.read()?,
        burst: count(limit.burst.unwrap_or(limit.requests))?,
        shared: limit.is_shared().then_some(SharedLimit { timeout }),
    })
}

fn http_match(raw: &LimitMatch) -> Result<HttpMatch, String> {
    let text = |raw: &Option<RawMatch>| raw.as_ref().map(RawMatch::read).transpose();
    Ok(HttpMatch {
        uri: text(&raw.uri)?,
        ignore_uri_case: raw.ignore_uri_case.unwrap_or(false),
        method: text(&raw.method)?,
        authority: text(&raw.authority)?,
        headers: by_name(&raw.headers, |name| name.to_ascii_lowercase())?,
        without_headers: by_name(&raw.without_headers, |name| name.to_ascii_lowercase())?,
        query_params: by_name(&raw.query_params, str::to_owned)?,
        ..HttpMatch::default()
    })
}

fn by_name(
    raw: &BTreeMap<String, RawMatch>,
    written: impl Fn(&str) -> String,
) -> Result<BTreeMap<String, StringMatch>, String> {
    raw.iter().map(|(name, text)| Ok((written(name), text.read()?))).collect()
}
