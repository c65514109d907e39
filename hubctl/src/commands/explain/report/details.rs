//! The details of a decision: subset, traffic policy, timeouts, retries, faults, mirrors, changes of the request.

use admin_api::proxy::{Decision, InjectedFault, Outcome, Retry};
use mesh::model::{
    AbortStatus, Balancer, ClientTls, Destination, FaultInjection, FractionalPercent, HashKey, HeaderEdits, Host,
    HttpAction, HttpMatch, HttpRule, ObjectRef, Rewrite, StringMatch, TrafficPolicy, WeightedDestination,
};

/// One line for each detail that is present.
pub(super) fn render(decision: &Decision) -> String {
    let mut text = String::new();
    let mut line = |label: &str, value: Option<String>| {
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            text.push_str(&format!("{label:<9} {value}\n"));
        }
    };
    line("subset", decision.subset.clone());
    let configured = decision.policy.as_ref().zip(decision.policy_origin.as_ref());
    line("policy", configured.map(|(settings, origin)| policy(settings, origin)));
    let rule = decision.rule.as_ref();
    line("auth", rule.and_then(external_auth));
    line("shares", rule.and_then(shares));
    line("changes", rule.map(changes));
    line("timeout", decision.timeout.map(|ms| format!("{ms} ms")));
    let fault = rule.and_then(HttpRule::configured_fault);
    line("faults", fault.and_then(faults));
    line("drawn", fault.map(|_| injected_faults(&decision.fault)));
    line("mirrors", Some(decision.mirrors.iter().map(destination).collect::<Vec<_>>().join(", ")));
    let hash = decision.affinity.as_ref().map(|affinity| affinity.hash);
    line("affinity", hash.map(|hash| format!("hash {hash:016x}: requests with the same hash go to the same endpoint")));
    line("limits", Some(timeouts_and_retries(decision)));
    text
}

/// The authorizer is not queried, so the rest of the report assumes that it allows the request.
fn external_auth(rule: &HttpRule) -> Option<String> {
    let auth = rule.external_auth.as_ref()?;
    let protocol = if auth.grpc { "gRPC" } else { "HTTP" };
    let tls = if auth.backend.tls.is_some() { " over TLS" } else { "" };
    let body = auth.body_max.map(|max| format!(", with a body of at most {max} bytes")).unwrap_or_default();
    let authorizer = destination(&auth.backend);
    Some(format!("{authorizer}{} must allow the request first ({protocol}{tls}{body})", auth.path_prefix))
}

fn timeouts_and_retries(decision: &Decision) -> String {
    let connect = format!("connect timeout {} ms", decision.connect_timeout);
    let Retry { configured, attempts, per_try_timeout, on, backoff } = &decision.retry;
    if !matches!(decision.outcome, Outcome::Forward { .. }) || *attempts == 0 {
        return connect;
    }
    let what = match *configured && !on.is_empty() {
        true => format!("a request that fails with {}", on.join(", ")),
        false => "a request that is safe to repeat".to_owned(),
    };
    let each = per_try_timeout.map(|ms| format!(", {ms} ms each")).unwrap_or_default();
    format!("{connect}; {what} is retried up to {attempts} times{each}, from {backoff} ms")
}

/// The settings of the DestinationRule that are not the default.
fn policy(policy: &TrafficPolicy, object: &ObjectRef) -> String {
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
    format!("{object}: {}", parts.join(", "))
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
    with_weights(weighted_destinations, destination)
}

/// Like [`destinations`], for a TCP rule. An invalid backend has no status to answer a connection with.
pub(in crate::commands) fn tcp_destinations(weighted_destinations: &[WeightedDestination]) -> String {
    with_weights(weighted_destinations, |backend| match &backend.host {
        Host::Unresolved(why) => format!("reject ({why})"),
        _ => destination(backend),
    })
}

fn with_weights(weighted_destinations: &[WeightedDestination], describe: fn(&Destination) -> String) -> String {
    let weighted = weighted_destinations.len() > 1;
    let place = |place: &WeightedDestination| match weighted {
        true => format!("{} ({})", describe(&place.destination), place.weight),
        false => describe(&place.destination),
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
    parts.extend(rule.rewrite.iter().flat_map(|rewrite| rewrites(rewrite, rule)));
    if let HttpAction::Route(backends) = &rule.action {
        for backend in backends {
            let own = backend.rewrite.iter().flat_map(|rewrite| rewrites(rewrite, rule));
            parts.extend(own.map(|change| format!("for {}, {change}", destination(&backend.destination))));
        }
    }
    parts.extend(edits("request", &rule.headers.request));
    parts.extend(edits("response", &rule.headers.response));
    if rule.cors.is_some() {
        parts.push("cross-origin rules apply".to_owned());
    }
    parts.join("; ")
}

fn rewrites(rewrite: &Rewrite, rule: &HttpRule) -> Vec<String> {
    let mut parts = Vec::new();
    let is_prefix = |it: &HttpMatch| matches!(it.uri, Some(StringMatch::Prefix(_) | StringMatch::Segments(_)));
    let replaced = if rule.matches.iter().any(is_prefix) { "a matched prefix of the path" } else { "path" };
    parts.extend(rewrite.uri.iter().map(|uri| format!("{replaced} becomes {uri}")));
    parts.extend(rewrite.full_path.iter().map(|path| format!("path becomes {path}")));
    parts.extend(
        rewrite.regex.iter().map(|regex| format!("path: {} becomes {}", regex.pattern.as_str(), regex.substitution)),
    );
    parts.extend(rewrite.authority.iter().map(|authority| format!("host becomes {authority}")));
    parts
}

fn edits(which: &str, edits: &HeaderEdits) -> Option<String> {
    let mut parts: Vec<String> = edits.set.iter().map(|(name, value)| format!("{name}: {value}")).collect();
    parts.extend(edits.add.iter().map(|(name, value)| format!("+{name}: {value}")));
    parts.extend(edits.remove.iter().map(|name| format!("-{name}")));
    (!parts.is_empty()).then(|| format!("{which} headers {}", parts.join(", ")))
}

/// The faults injected by this one decision.
fn injected_faults(fault: &InjectedFault) -> String {
    let hits = [fault.delay.map(|_| "delay"), fault.abort.as_ref().map(|_| "abort")];
    let hits: Vec<&str> = hits.into_iter().flatten().collect();
    if hits.is_empty() { "no fault this time".to_owned() } else { format!("{} this time", hits.join(" and ")) }
}

/// A destination as its author writes it.
pub(in crate::commands) fn destination(destination: &Destination) -> String {
    if let Host::Unresolved(why) = &destination.host {
        return format!("500 ({why})");
    }
    let host = destination.host.text();
    let port = destination.port.map(|port| format!(":{port}")).unwrap_or_default();
    let subset = destination.subset.as_ref().map(|subset| format!(" subset {subset}")).unwrap_or_default();
    format!("{host}{port}{subset}")
}
