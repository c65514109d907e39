//! Policies of a view as text: requirements for clients, and what the workload may reach.

use std::collections::BTreeMap;
use std::sync::Arc;

use admin_api::view::{View, WorkloadConfig};
use mesh::model::{
    AuthorizationAction, AuthorizationRules, BodyLimit, GatewayConfig, InboundPolicy, JwksSource, MtlsMode, Origin,
    OutboundPolicy, RateLimit, ResponseRules, UnknownHosts,
};
use serde::Serialize;

use crate::commands::explain::report::details::destination;

/// One policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(in crate::commands) struct PolicyRow {
    pub(super) policy: &'static str,
    pub(super) object: String,
    pub(super) says: String,
}

pub(in crate::commands) fn rows(view: &View) -> Vec<PolicyRow> {
    let workload = view.workload.as_ref();
    let WorkloadConfig { inbound, outbound, responses, gateway } =
        workload.and_then(|it| it.config.read().ok()).unwrap_or_default();
    let mut rows = mtls(&inbound, workload.and_then(|it| it.mtls.as_deref()));
    let mut add = |policy, object: String, says: String| rows.push(PolicyRow { policy, object, says });
    for token in &inbound.tokens {
        let keys = match &token.keys {
            JwksSource::Inline(_) => "inline keys".to_owned(),
            JwksSource::Uri(uri) => format!("keys from {uri}"),
            JwksSource::Issuer(url) => format!("keys discovered through {url}"),
        };
        let issuer = if token.issuer.is_empty() { "any issuer".to_owned() } else { format!("issuer {}", token.issuer) };
        add("token", token.origin.to_string(), format!("{issuer}, {keys}"));
    }
    for rules in &inbound.authorization {
        add("authorization", rules.origin.to_string(), authorization(rules));
    }
    for (origin, says) in limits(&inbound.rate_limits, &inbound.body_limits) {
        add("limit", origin.to_string(), says);
    }
    let of_rules = gateway.iter().flat_map(GatewayConfig::route_limits);
    for (route, its) in BTreeMap::from_iter(of_rules.map(|(rule, its)| (&rule.object, its))) {
        for (origin, says) in limits(&its.rates, its.body.as_slice()) {
            add("limit", origin.to_string(), format!("{says}, for {route}"));
        }
    }
    rows.extend(responses.as_ref().map(response_rules));
    rows.push(reach(&outbound));
    rows
}

fn limits<'a>(rates: &'a [Arc<RateLimit>], bodies: &'a [Arc<BodyLimit>]) -> impl Iterator<Item = (&'a Origin, String)> {
    let bodies = bodies.iter().map(|limit| (&limit.origin, format!("bodies of at most {} bytes", limit.max_bytes)));
    rates.iter().map(|limit| (&limit.origin, rate_limit(limit))).chain(bodies)
}

fn rate_limit(limit: &RateLimit) -> String {
    let by: Vec<String> = limit.descriptors.iter().map(|by| format!("{by:?}").to_lowercase()).collect();
    let by = if by.is_empty() { String::new() } else { format!(" by {}", by.join(", ")) };
    let shared = limit.shared.map(|shared| format!(", {shared}")).unwrap_or_default();
    format!("{} requests in {} ms{by}, bursts of {}{shared}", limit.requests, limit.per.as_millis(), limit.burst)
}

fn response_rules(rules: &ResponseRules) -> PolicyRow {
    let mut says: Vec<_> = rules.remove.iter().map(|name| format!("remove {name}")).collect();
    says.extend(rules.set.keys().map(|name| format!("set {name}")));
    says.extend(rules.add.keys().map(|name| format!("add {name}")));
    let encodings: Vec<_> = rules.compression.iter().flat_map(|it| &it.encodings).map(|it| it.as_str()).collect();
    says.push(if encodings.is_empty() {
        "no compression".to_owned()
    } else {
        format!("compress with {}", encodings.join(", "))
    });
    PolicyRow { policy: "response", object: rules.origins.join(", "), says: says.join("; ") }
}

fn mtls(inbound: &InboundPolicy, default: Option<&str>) -> Vec<PolicyRow> {
    let word = |mode: MtlsMode| match mode {
        MtlsMode::Permissive => "PERMISSIVE",
        MtlsMode::Strict => "STRICT",
        MtlsMode::Disable => "DISABLE",
    };
    let row = |object: String, says: String| PolicyRow { policy: "mtls", object, says };
    let mut rows = vec![match &inbound.mtls {
        Some(rule) => row(rule.origin.to_string(), word(rule.mode).to_owned()),
        None => row(String::new(), default.unwrap_or("permissive").to_uppercase()),
    }];
    let ports = inbound.port_mtls.iter();
    rows.extend(ports.map(|(port, rule)| row(rule.origin.to_string(), format!("port {port}: {}", word(rule.mode)))));
    rows
}

fn authorization(rules: &AuthorizationRules) -> String {
    let action = match &rules.action {
        AuthorizationAction::Allow => "ALLOW".to_owned(),
        AuthorizationAction::Deny => "DENY".to_owned(),
        AuthorizationAction::Audit => "AUDIT".to_owned(),
        AuthorizationAction::Custom(authorizer) => format!("CUSTOM, provider {}", authorizer.name),
    };
    let rules_count = match rules.rules.len() {
        0 => "no rule: matches nothing".to_owned(),
        1 => "1 rule".to_owned(),
        several => format!("{several} rules"),
    };
    let dry = if rules.dry_run { ", dry run" } else { "" };
    format!("{action}, {rules_count}{dry}")
}

fn reach(outbound: &OutboundPolicy) -> PolicyRow {
    let unknown = match &outbound.unknown {
        UnknownHosts::Allow => "unknown hosts: passed through (ALLOW_ANY)".to_owned(),
        UnknownHosts::Refuse => "unknown hosts: denied (REGISTRY_ONLY)".to_owned(),
        UnknownHosts::Through(through) => format!("unknown hosts: through {}", destination(through)),
    };
    let hosts = outbound.hosts.as_ref().map(|hosts| {
        let named = hosts.iter().map(|host| {
            let namespace = host.namespace.as_ref().map_or("*", |namespace| namespace.as_str());
            format!("{namespace}/{}", host.host)
        });
        format!("; known hosts: {}", named.collect::<Vec<_>>().join(", "))
    });
    let object = outbound.origin.as_ref().map(ToString::to_string).unwrap_or_default();
    PolicyRow { policy: "outbound", object, says: format!("{unknown}{}", hosts.unwrap_or_default()) }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn policies_are_rendered_with_their_object() {
        let object = |kind: &str| json!({"kind": kind, "namespace": "default", "name": "x"});
        let view = from_value(json!({"workload": {"mtls": "permissive", "config": {
            "inbound": {
                "mtls": {"origin": object("PeerAuthentication"), "mode": "strict"},
                "authorization": [{"origin": object("AuthorizationPolicy"), "action": "deny", "rules": []}],
            },
            "outbound": {"unknown": "refuse"},
        }}}))
        .unwrap();
        let rendered: Vec<String> =
            rows(&view).iter().map(|row| format!("{} {} {}", row.policy, row.object, row.says)).collect();
        assert_eq!(
            rendered,
            [
                "mtls PeerAuthentication default/x STRICT",
                "authorization AuthorizationPolicy default/x DENY, no rule: matches nothing",
                "outbound  unknown hosts: denied (REGISTRY_ONLY)",
            ]
        );
    }
}
