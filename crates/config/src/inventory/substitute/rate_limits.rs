//! The substitute for a RateLimitPolicy.

use federation_crds::{Kind, Rejected};
use serde_json::{Value, json};

use super::draft::{Draft, is_valid};
use super::scope::Scope;

/// Readable limits stay, and the others get the lowest valid value. All limits of a request apply, so none can grant.
pub(super) fn of_policy(rejected: &Rejected) -> Draft {
    let Scope { mut spec, words } = Scope::of_policy(rejected);
    let written = &rejected.object["spec"];

    let body = &written["maxBodyBytes"];
    let is_body_readable = match body {
        Value::Null => rejected.is_complete,
        _ => is_valid(Kind::RateLimitPolicy, json!({"maxBodyBytes": body})),
    };
    let max_body_bytes = if is_body_readable { body.clone() } else { json!(1) };

    let limits = match &written["limits"] {
        Value::Null if rejected.is_complete && !body.is_null() => Some(Vec::new()),
        limits => limits.as_array().map(|all| all.iter().map(readable_or_lowest).collect()),
    };
    let are_valid =
        |all: &Vec<Value>| is_valid(Kind::RateLimitPolicy, json!({"limits": all, "maxBodyBytes": max_body_bytes}));
    spec["limits"] = limits.filter(are_valid).unwrap_or_else(|| vec![lowest()]).into();
    spec["maxBodyBytes"] = max_body_bytes;

    let effect = format!("limits {words}; an unreadable limit admits one request a day, or a body of one byte");
    Draft { kind: Kind::RateLimitPolicy, content: spec, is_oldest: false, effect }
}

fn readable_or_lowest(limit: &Value) -> Value {
    let is_readable = |limit: &Value| is_valid(Kind::RateLimitPolicy, json!({"limits": [limit]}));
    if is_readable(limit) {
        return limit.clone();
    }

    let mut closed = lowest();
    for field in ["name", "match"] {
        closed[field] = limit[field].clone();
        if closed[field].is_null() || !is_readable(&closed) {
            closed.as_object_mut().map(|all| all.remove(field));
        }
    }
    closed
}

fn lowest() -> Value {
    json!({"requests": 1, "per": "24h"})
}
