//! The details of a decision: subset, traffic policy, timeouts, retries, faults, mirrors, changes of the request.

use mesh::model::{
    AbortStatus, Balancer, ClientTls, Destination, FaultInjection, FractionalPercent, HashKey, HeaderEdits, HttpAction,
    HttpRule, TrafficPolicy, WeightedDestination,
};
use serde_json::{Map, Value};

/// One line for each detail that is present.
pub(super) fn render(decision: &Map<String, Value>, forwarded: bool) -> String {
    let mut text = String::new();
    let mut line = |label: &str, value: Option<String>| {
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            text.push_str(&format!("{label:<9} {value}\n"));
        }
    };
    let of = |name: &str| decision.get(name).unwrap_or(&Value::Null);
    line("subset", of("subset").as_str().map(str::to_owned));
    let policy = serde_json::from_value::<TrafficPolicy>(of("policy").clone()).ok();
    line("policy", policy.and_then(|policy| self::policy(&policy, of("policy_origin"))));
    let rule = serde_json::from_value::<HttpRule>(of("rule").clone()).ok();
    line("shares", rule.as_ref().and_then(shares));
    line("changes", rule.as_ref().map(changes));
    line("timeout", of("timeout").as_u64().map(|ms| format!("{ms} ms")));
    line("faults", rule.as_ref().and_then(|rule| faults(rule.fault.as_ref()?)));
    line("drawn", rule.as_ref().and_then(|rule| injected_faults(of("fault"), rule.fault.as_ref())));
    line("mirrors", mirrors(of("mirrors")));
    line(
        "affinity",
        of("affinity")["hash"]
            .as_u64()
            .map(|hash| format!("hash {hash:016x}: requests with the same hash go to the same endpoint")),
    );
    line("limits", Some(timeouts_and_retries(decision, forwarded)));
    text
}

fn timeouts_and_retries(decision: &Map<String, Value>, forwarded: bool) -> String {
    let number = |value: Option<&Value>| value.and_then(Value::as_u64).unwrap_or_default();
    let connect = format!("connect timeout {} ms", number(decision.get("connect_timeout")));
    let retry = decision.get("retry");
    let attempts = number(retry.and_then(|retry| retry.get("attempts")));
    if !forwarded || attempts == 0 {
        return connect;
    }
    let (on, per_try) = (retry.and_then(|retry| retry.get("on")), retry.and_then(|retry| retry.get("per_try_timeout")));
    let on: Vec<&str> = on.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str).collect();
    let what = match retry.and_then(|retry| retry.get("configured")).and_then(Value::as_bool) {
        Some(true) if !on.is_empty() => format!("a request that fails with {}", on.join(", ")),
        _ => "a request that is safe to repeat".to_owned(),
    };
    let each = per_try.and_then(Value::as_u64).map(|ms| format!(", {ms} ms each")).unwrap_or_default();
    let from = number(retry.and_then(|retry| retry.get("backoff")));
    format!("{connect}; {what} is retried up to {attempts} times{each}, from {from} ms")
}

/// The settings of the DestinationRule that are not the default.
fn policy(policy: &TrafficPolicy, origin: &Value) -> Option<String> {
    let text = |name: &str| origin[name].as_str();
    let object = format!("{} {}/{}", text("kind")?, text("namespace")?, text("name")?);
    let mut parts = vec![balancer(&policy.balancer)];
    match &policy.tls {
        ClientTls::Auto => {}
        ClientTls::Disable => parts.push("plain text".to_owned()),
        ClientTls::Mutual => parts.push("mTLS of the mesh".to_owned()),
        ClientTls::Originate(tls) if tls.mutual => parts.push("TLS with a client certificate".to_owned()),
        ClientTls::Originate(_) => parts.push("TLS".to_owned()),
    }
    let pool = &policy.pool;
    let limits = [
        ("connections", pool.max_connections),
        ("waiting requests", pool.max_pending_requests),
        ("requests", pool.max_requests),
        ("requests per connection", pool.max_requests_per_connection),
        ("retries", pool.max_retries),
    ];
    parts.extend(limits.iter().filter_map(|(what, limit)| Some(format!("at most {} {what}", (*limit)?))));
    if let Some(outlier) = &policy.outlier {
        let after = outlier.consecutive_5xx.map_or(String::new(), |count| format!(" after {count} errors"));
        parts.push(format!("ejection{after} for {} s", outlier.base_ejection_time.as_secs()));
    }
    Some(format!("{object}: {}", parts.join(", ")))
}

pub(in crate::commands) fn balancer(balancer: &Balancer) -> String {
    match balancer {
        Balancer::LeastRequest => "least-request".to_owned(),
        Balancer::RoundRobin => "round-robin".to_owned(),
        Balancer::Random => "random".to_owned(),
        Balancer::Passthrough => "the original destination address".to_owned(),
        Balancer::ConsistentHash { key, .. } => match key {
            HashKey::Header(name) => format!("hash of header {name}"),
            HashKey::Cookie { name, .. } => format!("hash of cookie {name}"),
            HashKey::SourceIp => "hash of the client's address".to_owned(),
            HashKey::QueryParameter(name) => format!("hash of query parameter {name}"),
        },
    }
}

/// The weighted destinations of the rule, if there are several: the decision shows one random choice.
fn shares(rule: &HttpRule) -> Option<String> {
    let HttpAction::Route(route) = &rule.action else { return None };
    (route.len() > 1).then(|| format!("{}; one was chosen at random", destinations(route)))
}

/// Destinations of a rule, with their weights if there are several.
pub(in crate::commands) fn destinations(weighted_destinations: &[WeightedDestination]) -> String {
    let weighted = weighted_destinations.len() > 1;
    let place = |place: &WeightedDestination| match weighted {
        true => format!("{} ({})", destination(&place.destination), place.weight),
        false => destination(&place.destination),
    };
    weighted_destinations.iter().map(place).collect::<Vec<_>>().join(", ")
}

/// The faults that a rule injects, and how often.
pub(in crate::commands) fn faults(fault: &FaultInjection) -> Option<String> {
    let percent = |share: FractionalPercent| match share.percent() {
        100.0 => String::new(),
        percent => format!(" for {percent} %"),
    };
    let delay = fault.delay.map(|delay| format!("delay of {} ms{}", delay.delay.as_millis(), percent(delay.share)));
    let abort = fault.abort.map(|abort| {
        let with = match abort.with {
            AbortStatus::Http(status) => format!("status {status}"),
            AbortStatus::Grpc(status) => format!("gRPC status {status}"),
        };
        format!("abort with {with}{}", percent(abort.share))
    });
    let both: Vec<String> = delay.into_iter().chain(abort).collect();
    (!both.is_empty()).then(|| both.join(", "))
}

fn changes(rule: &HttpRule) -> String {
    let mut parts = Vec::new();
    if let Some(rewrite) = &rule.rewrite {
        parts.extend(rewrite.uri.iter().map(|uri| format!("path becomes {uri}")));
        parts.extend(
            rewrite
                .regex
                .iter()
                .map(|regex| format!("path: {} becomes {}", regex.pattern.as_str(), regex.substitution)),
        );
        parts.extend(rewrite.authority.iter().map(|authority| format!("host becomes {authority}")));
    }
    parts.extend(edits("request", &rule.headers.request));
    parts.extend(edits("response", &rule.headers.response));
    if rule.cors.is_some() {
        parts.push("cross-origin rules apply".to_owned());
    }
    parts.join("; ")
}

fn edits(which: &str, edits: &HeaderEdits) -> Option<String> {
    let mut parts: Vec<String> = edits.set.iter().map(|(name, value)| format!("{name}: {value}")).collect();
    parts.extend(edits.add.iter().map(|(name, value)| format!("+{name}: {value}")));
    parts.extend(edits.remove.iter().map(|name| format!("-{name}")));
    (!parts.is_empty()).then(|| format!("{which} headers {}", parts.join(", ")))
}

/// The faults injected by this one decision.
fn injected_faults(fault: &Value, faults: Option<&FaultInjection>) -> Option<String> {
    faults?;
    let hit = |name: &str| fault.get(name).is_some_and(|hit| !hit.is_null());
    let hits: Vec<&str> = ["delay", "abort"].into_iter().filter(|name| hit(name)).collect();
    Some(if hits.is_empty() { "no fault this time".to_owned() } else { format!("{} this time", hits.join(" and ")) })
}

fn mirrors(mirrors: &Value) -> Option<String> {
    let mirrors = serde_json::from_value::<Vec<Destination>>(mirrors.clone()).ok()?;
    Some(mirrors.iter().map(destination).collect::<Vec<_>>().join(", "))
}

/// A destination as its author writes it.
pub(in crate::commands) fn destination(destination: &Destination) -> String {
    let host = destination.host.text();
    let port = destination.port.map(|port| format!(":{port}")).unwrap_or_default();
    let subset = destination.subset.as_ref().map(|subset| format!(" subset {subset}")).unwrap_or_default();
    format!("{host}{port}{subset}")
}
