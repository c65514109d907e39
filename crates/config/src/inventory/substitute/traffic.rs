//! Substitutes for the kinds that restrict transports and destinations.
//!
//! Only one object of such a kind applies, and the substitute may displace a valid one. It therefore keeps no value of
//! the rejected object, which could grant what the valid object denies.

use federation_crds::{Kind, Rejected};
use serde_json::{Map, Value, json};

use super::draft::{Draft, is_valid};
use super::scope::Scope;
use crate::inventory::lost::Outline;

/// Requires mTLS, unless every mode of the object accepts plain text.
pub(super) fn of_peer_authentication(rejected: &Rejected) -> Option<Draft> {
    let written = &rejected.object["spec"];
    let accepts_plain_text = |mtls: &Value| ["PERMISSIVE", "DISABLE"].iter().any(|it| *mtls == json!({"mode": it}));
    let ports = &written["portLevelMtls"];
    let are_ports_open = ports.as_object().map_or(ports.is_null(), |all| all.values().all(accepts_plain_text));
    if rejected.is_complete && accepts_plain_text(&written["mtls"]) && are_ports_open {
        return None;
    }

    let Scope { mut spec, words } = Scope::of_most_specific(rejected);
    spec["mtls"] = json!({"mode": "STRICT"});
    Some(Draft { kind: rejected.kind, content: spec, is_oldest: true, effect: format!("denies plain text to {words}") })
}

/// Allows no destination, unless the object is only about inbound traffic.
pub(super) fn of_sidecar(rejected: &Rejected) -> Option<Draft> {
    if !may_set(rejected, &["egress", "outboundTrafficPolicy"]) {
        return None;
    }

    let Scope { mut spec, words } = Scope::of_most_specific(rejected);
    spec["egress"] = json!([{"hosts": ["~/*"]}]);
    spec["outboundTrafficPolicy"] = json!({"mode": "REGISTRY_ONLY"});
    let effect = format!("denies all outbound traffic of {words}");
    Some(Draft { kind: rejected.kind, content: spec, is_oldest: true, effect })
}

/// Denies unmeshed clients. If the object may have limited the use of other clusters, it uses none.
pub(super) fn of_cluster_policy(rejected: &Rejected) -> Option<Draft> {
    let written = &rejected.object["spec"];
    if rejected.is_complete && written.as_object().map(Map::len) == Some(1) && written.get("hostNames").is_some() {
        return None;
    }

    let mut services = Outline::of(rejected.kind, written).hosts;
    services.sort();
    services.dedup();
    if !is_valid(rejected.kind, json!({"services": services})) {
        services.clear();
    }
    let words = match services.as_slice() {
        [] => "all services in its namespace (everywhere, if that is the root namespace)".to_owned(),
        names => format!("the services {}", names.join(", ")),
    };

    // Narrower policies inherit the empty lists.
    let mut spec = json!({"services": services, "unmeshedClients": "deny", "unmeshedClientsFrom": []});
    let mut effect = format!("denies clients without a sidecar at {words}");
    let is_mode_open = written.get("mode").is_none_or(|mode| mode == "local-first" || mode == "weighted");
    let is_widened = services.is_empty() && written.get("services").is_some_and(|all| *all != json!([]));
    let restricts_clusters = !is_mode_open || is_widened || may_set(rejected, &["importFrom", "cap"]);
    if restricts_clusters {
        spec["mode"] = json!("local-only");
        spec["importFrom"] = json!([]);
        effect += ", and sends none of their requests to another cluster";
    }
    Some(Draft { kind: rejected.kind, content: spec, is_oldest: restricts_clusters, effect })
}

/// Keeps only the targets. The policy is then invalid, so they get no traffic instead of plain text.
pub(super) fn of_backend_tls(rejected: &Rejected) -> Option<Draft> {
    let spec = &rejected.object["spec"];
    let written = spec.get("targetRefs").or_else(|| spec.get("targetRef"))?;
    let readable = |target: &Value| {
        let kind = Rejected::word(&target["kind"]).unwrap_or("Service");
        let usual_group = if kind == "ServiceEntry" { "networking.istio.io" } else { "" };
        Some(json!({
            "group": target["group"].as_str().unwrap_or(usual_group),
            "kind": kind,
            "name": Rejected::word(&target["name"])?,
            "sectionName": target["sectionName"].as_str(),
        }))
    };
    let all = written.as_array().map_or(std::slice::from_ref(written), Vec::as_slice);
    let targets = Vec::from_iter(all.iter().filter_map(readable));

    let names = Vec::from_iter(targets.iter().filter_map(|target| target["name"].as_str()));
    let effect = format!("denies the requests of Gateways to {}", names.join(", "));
    let content = json!({"targetRefs": targets});
    (!targets.is_empty()).then_some(Draft { kind: Kind::BackendTlsPolicy, content, is_oldest: false, effect })
}

/// Fails the calls to the host if the rule may have originated TLS. No Secret has the name that it asks for.
pub(super) fn of_destination_rule(rejected: &Rejected) -> Option<Draft> {
    let written = &rejected.object["spec"];
    let host = Rejected::word(&written["host"]).filter(|_| may_originate_tls(written))?;

    let mut spec = json!({"host": host});
    for field in ["exportTo", "workloadSelector"] {
        let value = written.get(field).filter(|value| is_valid(rejected.kind, json!({"host": host, field: value})));
        value.into_iter().for_each(|value| spec[field] = value.clone());
    }
    spec["trafficPolicy"] = json!({"tls": {"mode": "MUTUAL", "credentialName": "(the DestinationRule is rejected)"}});

    let effect = format!("fails the calls to {host} instead of sending plain text");
    Some(Draft { kind: rejected.kind, content: spec, is_oldest: false, effect })
}

/// Whether a value has a TLS mode that is, or may be a typo of, `SIMPLE` or `MUTUAL`. Calls within the mesh are encrypted
/// without a rule.
fn may_originate_tls(value: &Value) -> bool {
    let is_harmless = |mode: &str| ["IS", "DI"].iter().any(|start| mode.to_ascii_uppercase().starts_with(start));
    match value {
        Value::String(text) => text == "SIMPLE" || text == "MUTUAL",
        Value::Array(items) => items.iter().any(may_originate_tls),
        Value::Object(members) => {
            Rejected::word(&value["tls"]["mode"]).is_some_and(|mode| !is_harmless(mode))
                || members.values().any(may_originate_tls)
        }
        _ => false,
    }
}

/// Whether the object has one of these fields, or may have been meant to.
fn may_set(rejected: &Rejected, fields: &[&str]) -> bool {
    !rejected.is_complete || fields.iter().any(|field| rejected.object["spec"].get(field).is_some())
}
