//! RateLimitPolicy.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::istio::parse_duration;
use federation_crds::istio::virtual_service::StringMatch as RawMatch;
use federation_crds::rate_limit_policy::{DescriptorKey, Limit, LimitMatch};
use federation_crds::{Kind, Manifest};
use mesh::model::{BodyLimit, Descriptor, HttpMatch, ObjectRef, Origin, Pattern, RateLimit, StringMatch};

use super::scope::Scoped;
use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::policies::Policy;

/// Rate limits and body size limits.
#[derive(Default)]
pub(super) struct RequestLimits {
    pub(super) rates: Vec<Scoped<RateLimit>>,
    pub(super) bodies: Vec<Scoped<BodyLimit>>,
}

/// Reads all policies, in an order that does not depend on that of the manifests.
pub(super) fn read(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) -> RequestLimits {
    let mut limits = RequestLimits::default();
    for Policy { manifest, selection: scope } in resolved.policies.iter() {
        let Manifest::RateLimitPolicy(policy) = manifest else { continue };
        let origin = Arc::new(object::reference(Kind::RateLimitPolicy, &policy.metadata));
        for (index, limit) in policy.spec.limits.iter().enumerate() {
            let path = format!("spec.limits[{index}]");
            match rate_limit(&origin, &path, limit) {
                Ok(part) => limits.rates.push(Scoped { scope: scope.clone(), part: Arc::new(part) }),
                Err(why) => findings.push(object::finding(&origin, path, codes::NOT_COMPILED, why)),
            }
        }
        if let Some(max_bytes) = policy.spec.max_body_bytes.and_then(|most| u64::try_from(most).ok()) {
            let origin = Origin { object: origin, path: "spec.maxBodyBytes".to_owned(), name: None };
            limits.bodies.push(Scoped { scope: scope.clone(), part: Arc::new(BodyLimit { origin, max_bytes }) });
        }
    }
    limits
}

fn rate_limit(origin: &Arc<ObjectRef>, path: &str, limit: &Limit) -> Result<RateLimit, String> {
    let name = limit.name.clone().unwrap_or_else(|| origin.name.clone());
    let count = |number: i64| u32::try_from(number).map_err(|_| format!("invalid number of requests: {number}"));
    let matches = limit.matches.iter().map(http_match).collect::<Result<_, _>>()?;
    let by = limit.by.iter().map(|descriptor| descriptor.read().map(self::by)).collect::<Result<_, _>>()?;
    Ok(RateLimit {
        origin: Origin { object: origin.clone(), path: path.to_owned(), name: Some(name) },
        matches,
        descriptors: by,
        requests: count(limit.requests)?,
        per: parse_duration(&limit.per)?,
        burst: count(limit.burst.unwrap_or(limit.requests))?,
    })
}

fn by(by: DescriptorKey) -> Descriptor {
    match by {
        DescriptorKey::Path => Descriptor::Path,
        DescriptorKey::Method => Descriptor::Method,
        DescriptorKey::Host => Descriptor::Host,
        DescriptorKey::Identity => Descriptor::Identity,
        DescriptorKey::RemoteIp => Descriptor::RemoteIp,
        DescriptorKey::Header(name) => Descriptor::Header(name),
        DescriptorKey::QueryParameter(name) => Descriptor::QueryParameter(name),
        DescriptorKey::Claim(name) => Descriptor::Claim(name),
    }
}

fn http_match(raw: &LimitMatch) -> Result<HttpMatch, String> {
    let text = |raw: &Option<RawMatch>| raw.as_ref().map(string_match).transpose();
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
    raw.iter().map(|(name, text)| Ok((written(name), string_match(text)?))).collect()
}

/// Without `exact`, `prefix` and `regex` it matches any present value.
fn string_match(raw: &RawMatch) -> Result<StringMatch, String> {
    Ok(match (&raw.exact, &raw.prefix, &raw.regex) {
        (Some(text), ..) => StringMatch::Exact(text.clone()),
        (_, Some(text), _) => StringMatch::Prefix(text.clone()),
        (.., Some(source)) => StringMatch::Regex(Pattern::new(source.as_str()).map_err(|error| error.to_string())?),
        (None, None, None) => StringMatch::Present,
    })
}
