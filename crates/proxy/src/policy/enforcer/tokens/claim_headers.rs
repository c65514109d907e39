//! The headers in which the application gets the contents of a verified token.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderMap, HeaderName, HeaderValue};
use mesh::model::TokenRule;
use serde_json::{Map, Value};

/// Removes the headers that the rules set. Only the proxy may set them, whether there is a token or not.
pub(in crate::policy::enforcer) fn remove_claim_headers(rules: &[Arc<TokenRule>], headers: &mut HeaderMap) {
    for rule in rules {
        for name in rule.claims_to_headers.iter().map(|(header, _)| header).chain(&rule.payload_to_header) {
            headers.remove(name);
        }
    }
}

/// Adds the headers of a rule. A claim that a header cannot contain, such as one with a line break, is omitted.
pub(super) fn add(rule: &TokenRule, payload: &Map<String, Value>, encoded_payload: &str, headers: &mut HeaderMap) {
    let whole = rule.payload_to_header.iter().map(|name| (name, encoded_payload.to_owned()));
    let claims = rule.claims_to_headers.iter().filter_map(|(name, claim)| Some((name, text(find(payload, claim)?)?)));
    for (name, value) in whole.chain(claims) {
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), HeaderValue::from_bytes(value.as_bytes())) {
            headers.append(name, value);
        }
    }
}

/// Nested by `.`, unless a claim has that very name.
fn find<'a>(payload: &'a Map<String, Value>, name: &str) -> Option<&'a Value> {
    payload.get(name).or_else(|| {
        let mut parts = name.split('.');
        let first = payload.get(parts.next()?)?;
        parts.try_fold(first, |value, part| value.get(part))
    })
}

/// A list or an object is JSON in base64, as in Envoy.
fn text(claim: &Value) -> Option<String> {
    match claim {
        Value::Null => None,
        Value::String(text) => Some(text.clone()).filter(|text| !text.is_empty()),
        Value::Number(number) if number.is_f64() => number.as_f64().map(|number| number.to_string()),
        Value::Number(_) | Value::Bool(_) => Some(claim.to_string()),
        Value::Array(_) | Value::Object(_) => Some(STANDARD.encode(claim.to_string())),
    }
}
