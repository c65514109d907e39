//! Load balancing.

use crate::error::FieldErrors;
use crate::istio::destination_rule::{ConsistentHash, Failover, LoadBalancer, LocalitySetting};
use crate::validate::traffic::{self, header_name};

/// The exclusive upper bound of a Maglev table (Envoy).
const MAGLEV_END: i64 = 5_000_011;
/// The maximum size of a hash ring (Envoy).
const RING_MAX: i64 = 8_388_608;
pub(in crate::validate) const TOPOLOGY: [&str; 3] =
    ["topology.kubernetes.io/region", "topology.kubernetes.io/zone", "topology.istio.io/subzone"];

pub(super) fn check(path: &str, balancer: &Option<LoadBalancer>, errors: &mut FieldErrors) {
    let Some(balancer) = balancer else { return };
    if balancer.simple.is_some() && balancer.consistent_hash.is_some() {
        errors.add_conflict(path, "simple", "consistentHash");
    }
    if let Some(hash) = &balancer.consistent_hash {
        check_hash(&format!("{path}.consistentHash"), hash, errors);
    }
    if let Some(locality) = &balancer.locality_lb_setting {
        check_locality(&format!("{path}.localityLbSetting"), locality, errors);
    }
    errors.check_some(&format!("{path}.warmupDurationSecs"), &balancer.warmup_duration_secs, traffic::duration);
    let Some(warmup) = &balancer.warmup else { return };
    if warmup.duration.is_none() {
        errors.add(format!("{path}.warmup.duration"), "is required", "add duration, such as 60s, or remove warmup");
    }
    errors.check_some(&format!("{path}.warmup.duration"), &warmup.duration, traffic::duration);
    errors.check_some(&format!("{path}.warmup.minimumPercent"), &warmup.minimum_percent, traffic::percent);
    if let Some(aggression) = warmup.aggression.filter(|aggression| !(*aggression > 0.0 && aggression.is_finite())) {
        errors.add(
            format!("{path}.warmup.aggression"),
            format!("{aggression} must be greater than 0"),
            "use 1 to increase traffic linearly, or a higher value to increase it faster at the start",
        );
    }
}

fn check_hash(path: &str, hash: &ConsistentHash, errors: &mut FieldErrors) {
    let keys = [
        hash.http_header_name.is_some(),
        hash.http_cookie.is_some(),
        hash.use_source_ip.is_some(),
        hash.http_query_parameter_name.is_some(),
    ];
    match keys.into_iter().filter(|given| *given).count() {
        0 | 1 => {}
        _ => errors.add(
            path,
            "only one of httpHeaderName, httpCookie, useSourceIp and httpQueryParameterName may be set",
            "keep the field that best distinguishes clients",
        ),
    }
    errors.check_some(&format!("{path}.httpHeaderName"), &hash.http_header_name, header_name);
    if let Some(cookie) = &hash.http_cookie {
        if cookie.name.is_empty() {
            errors.add(
                format!("{path}.httpCookie.name"),
                "is required",
                "add name: …; the proxy creates a cookie with that name for clients that have none",
            );
        }
        // A TTL of zero means a session cookie.
        errors.check_some(&format!("{path}.httpCookie.ttl"), &cookie.ttl, traffic::duration_or_zero);
    }
    check_table(path, hash, errors);
}

fn check_table(path: &str, hash: &ConsistentHash, errors: &mut FieldErrors) {
    let sizes = [hash.minimum_ring_size, hash.ring_hash.as_ref().map_or(0, |ring| ring.minimum_ring_size)];
    if let Some(size) = sizes.into_iter().find(|size| !(0..=RING_MAX).contains(size)) {
        errors.add(
            format!("{path}.ringHash.minimumRingSize"),
            format!("{size} must be 0 to {RING_MAX}"),
            "use 1024, or omit the field",
        );
    }
    if hash.minimum_ring_size != 0 && (hash.ring_hash.is_some() || hash.maglev.is_some()) {
        errors.add(
            format!("{path}.minimumRingSize"),
            "cannot be set together with ringHash or maglev",
            "move it into ringHash, or remove it",
        );
    }
    if hash.ring_hash.is_some() && hash.maglev.is_some() {
        errors.add_conflict(path, "ringHash", "maglev");
    }
    let Some(maglev) = &hash.maglev else { return };
    let size = maglev.table_size;
    if !(2..MAGLEV_END).contains(&size) || !is_prime(size) {
        let message = format!("{size} must be a prime number below {MAGLEV_END}");
        errors.add(format!("{path}.maglev.tableSize"), message, "65537 is a common choice");
    }
}

fn is_prime(number: i64) -> bool {
    number >= 2 && (2..).take_while(|factor| factor * factor <= number).all(|factor| number % factor != 0)
}

fn check_locality(path: &str, setting: &LocalitySetting, errors: &mut FieldErrors) {
    if !setting.distribute.is_empty() && !setting.failover.is_empty() {
        errors.add_conflict(path, "distribute", "failover");
    }
    if !setting.failover.is_empty()
        && let Some(index) = setting.failover_priority.iter().position(|label| TOPOLOGY.contains(&label.as_str()))
    {
        errors.add(
            format!("{path}.failoverPriority[{index}]"),
            "contains a topology label, which conflicts with failover",
            "remove the topology label from failoverPriority, or remove the failover rules",
        );
    }
    for (index, rule) in setting.distribute.iter().enumerate() {
        let path = format!("{path}.distribute[{index}]");
        check_pattern(&format!("{path}.from"), &rule.from, errors);
        for (locality, share) in &rule.to {
            check_pattern(&format!("{path}.to[{locality:?}]"), locality, errors);
            if !(1..=100).contains(share) {
                errors.add(
                    format!("{path}.to[{locality:?}]"),
                    format!("{share} must be 1 to 100"),
                    "use an integer percentage, and omit localities that should get no traffic",
                );
            }
        }
        let sum = rule.to.values().fold(0_i64, |sum, share| sum.saturating_add(*share));
        if sum != 100 {
            errors.add(
                format!("{path}.to"),
                format!("the sum is {sum} and must be 100"),
                "change the percentages so that they add up to 100",
            );
        }
    }
    check_failover(path, &setting.failover, errors);
}

pub(in crate::validate) fn check_failover(path: &str, rules: &[Failover], errors: &mut FieldErrors) {
    for (index, failover) in rules.iter().enumerate() {
        let path = format!("{path}.failover[{index}]");
        if failover.from == failover.to {
            errors.add(
                format!("{path}.to"),
                "must be a different region than `from`",
                "specify the region to fail over to, or remove the rule",
            );
        }
        if [&failover.from, &failover.to].into_iter().any(|region| region.contains(['/', '*'])) {
            errors.add(path, "must specify regions", "a region is the part before the first '/'");
        }
    }
}

/// `region/zone/subzone`; only the last part may be `*`.
fn check_pattern(path: &str, locality: &str, errors: &mut FieldErrors) {
    let parts: Vec<&str> = locality.split('/').collect();
    let star = parts.iter().position(|part| part.contains('*'));
    let holds = parts.len() <= 3
        && parts.iter().all(|part| !part.is_empty())
        && star.is_none_or(|at| at + 1 == parts.len() && parts[at] == "*");
    if !holds {
        let hint = "use region/zone/subzone, with * only as the last part";
        errors.add(path, format!("invalid locality {locality:?}"), hint);
    }
}
