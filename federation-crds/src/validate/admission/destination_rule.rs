//! Admission rules of DestinationRules.

use std::collections::BTreeSet;

use crate::credentials::{Credential, credentials};
use crate::error::FieldErrors;
use crate::istio::destination_rule::{ConnectionPool, DestinationRuleSpec, LoadBalancer};
use crate::manifest::Manifest;
use crate::validate::destination_rule::load_balancer::{TOPOLOGY, check_failover};
use crate::validate::rules;

pub(super) fn check(spec: &DestinationRuleSpec, errors: &mut FieldErrors) {
    for (path, policy) in spec.policies() {
        let ports = policy.port_level_settings.iter().enumerate();
        let ports = ports.map(|(index, port)| {
            (format!("{path}.portLevelSettings[{index}]"), &port.load_balancer, &port.connection_pool)
        });
        for (path, load_balancer, connection_pool) in
            ports.chain([(path.clone(), &policy.load_balancer, &policy.connection_pool)])
        {
            balancer(&format!("{path}.loadBalancer"), load_balancer, errors);
            pool(&format!("{path}.connectionPool"), connection_pool, errors);
        }
    }
}

pub(super) fn secret_names(rule: &Manifest, errors: &mut FieldErrors) {
    for Credential { path, name, .. } in credentials(rule) {
        if let Err(wrong) = rules::subdomain(name) {
            errors.add(path, wrong.message, "specify one Secret; it can hold the certificate, the key and ca.crt");
        }
    }
}

pub(super) fn pool(path: &str, pool: &Option<ConnectionPool>, errors: &mut FieldErrors) {
    let Some(pings) = pool.as_ref().and_then(|pool| pool.http.as_ref()?.http2_keep_alive.as_ref()) else { return };
    let missing = [("interval", pings.interval.is_none()), ("timeout", pings.timeout.is_none())];
    let hint = "set both fields, such as {interval: 30s, timeout: 5s}";
    errors.add_where(&format!("{path}.http.http2KeepAlive"), &missing, "is required", hint);
}

fn balancer(path: &str, balancer: &Option<LoadBalancer>, errors: &mut FieldErrors) {
    let Some(balancer) = balancer else { return };
    let cookie = balancer.consistent_hash.iter().flat_map(|hash| &hash.http_cookie);
    let mut names = BTreeSet::new();
    for (index, attribute) in cookie.flat_map(|cookie| &cookie.attributes).enumerate() {
        if attribute.name.is_empty() || !names.insert(&attribute.name) {
            errors.add(
                format!("{path}.consistentHash.httpCookie.attributes[{index}].name"),
                "is empty or used twice",
                "give each attribute a unique name, such as SameSite",
            );
        }
    }
    if let Some(locality) = &balancer.locality_lb_setting {
        let path = format!("{path}.localityLbSetting.distribute");
        disjoint(&path, locality.distribute.iter().map(|rule| &rule.from), errors);
        for (index, rule) in locality.distribute.iter().enumerate() {
            disjoint(&format!("{path}[{index}].to"), rule.to.keys().rev(), errors);
        }
    }
    let Some(zones) = &balancer.zone_aware_lb_setting else { return };
    let path = format!("{path}.zoneAwareLbSetting");
    if balancer.locality_lb_setting.is_some() {
        errors.add(&path, "cannot be set together with localityLbSetting", "remove it: it has no effect in Isthmus");
    }
    if let Some(index) = zones.failover_priority.iter().position(|label| TOPOLOGY.contains(&label.as_str())) {
        errors.add(
            format!("{path}.failoverPriority[{index}]"),
            "must not be a topology label",
            "use localityLbSetting to fail over by topology",
        );
    }
    check_failover(&path, &zones.failover, errors);
}

/// Rejects a locality that an earlier one contains. A wildcard may follow its exceptions.
fn disjoint<'a>(path: &str, localities: impl Iterator<Item = &'a String>, errors: &mut FieldErrors) {
    let mut earlier: Vec<(Vec<&str>, &String)> = Vec::new();
    for locality in localities {
        let parts: Vec<&str> = locality.split('/').filter(|part| *part != "*").collect();
        let overlaps =
            |other: &[&str]| parts.starts_with(other) || (!locality.ends_with('*') && other.starts_with(&parts));
        if let Some((_, other)) = earlier.iter().find(|(other, _)| overlaps(other)) {
            errors.add(path, format!("{locality:?} overlaps {other:?}"), "list each locality only once");
        }
        earlier.push((parts, locality));
    }
}
