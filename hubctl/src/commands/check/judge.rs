//! What a sidecar's route and a probe's response say about the hop to a service in another cluster. Pure.

use admin_api::proxy::{Decision, Explanation};
use hyper::HeaderMap;
use mesh::model::Denial;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::probe::Verdict;

/// The header in which a proxy gives its reason for rejecting a request.
const DENIAL: &str = "x-isthmus-denial";

/// Whether the response of `/debug/explain` has a target, in which case [`probe_route`] accepts it. It skips all other fields,
/// which takes a fraction of the time.
pub(super) fn has_target(body: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct Explanation {
        decision: Decision,
    }
    #[derive(Deserialize)]
    struct Decision {
        outcome: Outcome,
    }
    #[derive(Deserialize)]
    struct Outcome {
        tiers: Vec<Tier>,
    }
    #[derive(Deserialize)]
    struct Tier {
        targets: Vec<IgnoredAny>,
    }

    let explained = serde_json::from_slice::<Explanation>(body);
    explained.is_ok_and(|it| it.decision.outcome.tiers.iter().any(|tier| !tier.targets.is_empty()))
}

/// Judges `/debug/explain` of the host that probes `cluster`. If no probe can be sent, the error is the result of the row.
pub(super) fn probe_route(explained: &Explanation, cluster: &str) -> Result<(), (Verdict, String)> {
    let decision = decision(explained);
    let has = |reason: &str| decision.reasons.iter().any(|found| found.name == reason);
    let is_hidden = decision.reasons.iter().any(|found| found.denial() == Some(Denial::UnknownHost.as_str()));
    if decision.targets().next().is_some() {
        Ok(())
    } else if has("unknown-service") {
        Err((Verdict::Fail, format!("the sidecar has no route to {cluster}: {}", because(explained))))
    } else if is_hidden || (has("no-endpoint") && !has("unknown-port")) {
        // Pods that are starting or scaled to zero, or configuration that keeps traffic away.
        Err((Verdict::Warn, format!("not tested: {}", because(explained))))
    } else {
        Err((Verdict::Fail, because(explained)))
    }
}

/// A decision that cannot be read has no targets.
fn decision(explained: &Explanation) -> Decision {
    explained.decision.read().unwrap_or_default()
}

fn because(explained: &Explanation) -> String {
    explained.because.join("; ")
}

/// Judges the response to `GET /`. A 404 of the application proves the hop; a denial shows only that the probe is not allowed.
pub(super) fn response(status: u16, headers: &HeaderMap, body: &str) -> (Verdict, String) {
    let denial = headers.get(DENIAL).and_then(|value| str::from_utf8(value.as_bytes()).ok());
    let is_policy = |denial| matches!(denial, Denial::Policy | Denial::TokenInvalid | Denial::RateLimited);
    let is_broken = denial.is_some_and(|denial| !Denial::from_wire(denial).is_some_and(is_policy));
    let seen = format!("HTTP {status}: {}", body.lines().next().or(denial).unwrap_or_default().trim());
    match status {
        _ if is_broken => (Verdict::Fail, seen),
        500.. => (Verdict::Fail, seen),
        401 | 403 | 407 | 429 => (Verdict::Warn, denied(&seen)),
        _ if denial.is_some() => (Verdict::Warn, denied(&seen)),
        _ => (Verdict::Ok, format!("HTTP {status}")),
    }
}

/// Judges the response head, its lines joined by `; `, with which a sidecar rejected a CONNECT.
pub(super) fn refused_connection(head: &str) -> (Verdict, String) {
    match head.split("; ").find_map(|line| line.strip_prefix(DENIAL)?.strip_prefix(": ")) {
        Some(denial) if denial == Denial::Policy.as_str() => (Verdict::Warn, denied("the connection was rejected")),
        denial => (Verdict::Fail, format!("no connection: {}", denial.or(head.split("; ").next()).unwrap_or_default())),
    }
}

fn denied(seen: &str) -> String {
    format!("denied, so the application was not tested: {seen}; hint: `hubctl explain` shows the policy")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    fn verdict(decision: Value) -> Verdict {
        let answer = json!({"decision": decision});
        let judged = probe_route(&from_value(answer.clone()).unwrap(), "west");

        assert_eq!(has_target(answer.to_string().as_bytes()), judged.is_ok());
        judged.map_or_else(|(verdict, _)| verdict, |()| Verdict::Ok)
    }

    #[test]
    fn a_probe_is_sent_if_it_has_a_target() {
        let targets = json!([{"target": "remote", "cluster": "west"}]);
        assert_eq!(verdict(json!({"outcome": {"outcome": "forward", "tiers": [{"targets": targets}]}})), Verdict::Ok);
        assert_eq!(verdict(json!({"outcome": {"outcome": "forward", "tiers": [{"targets": []}]}})), Verdict::Fail);
    }

    #[test]
    fn a_service_without_ready_endpoints_is_a_warning_and_a_missing_gateway_a_failure() {
        for (reason, expected) in [
            (json!({"reason": "no-endpoint"}), Verdict::Warn),
            (json!({"reason": "denied", "denial": "unknown-host"}), Verdict::Warn),
            (json!({"reason": "denied", "denial": "cluster-unreachable"}), Verdict::Fail),
            (json!({"reason": "denied", "denial": "config-unavailable"}), Verdict::Fail),
            (json!({"reason": "unknown-service"}), Verdict::Fail),
        ] {
            assert_eq!(verdict(json!({"reasons": [reason]})), expected, "{reason}");
        }
    }

    #[test]
    fn only_a_response_of_the_application_is_ok() {
        for (status, denial, expected) in [
            (200, None, Verdict::Ok),
            (404, None, Verdict::Ok),
            (403, None, Verdict::Warn),
            (403, Some("policy"), Verdict::Warn),
            (401, Some("token-invalid"), Verdict::Warn),
            (302, Some("policy"), Verdict::Warn),
            (403, Some("source-mismatch"), Verdict::Fail),
            (404, Some("no-route"), Verdict::Fail),
            (503, None, Verdict::Fail),
        ] {
            let headers = denial.map(|denial| ("x-isthmus-denial".parse().unwrap(), denial.parse().unwrap()));
            assert_eq!(response(status, &headers.into_iter().collect(), "").0, expected, "{status} {denial:?}");
        }
    }
}
