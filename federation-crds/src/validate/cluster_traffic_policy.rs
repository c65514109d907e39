//! ClusterTrafficPolicy.

use std::collections::BTreeSet;
use std::time::Duration;

use mesh::model::{ClusterMode, ScopeList};

use super::external_host_name;
use super::rules::{self, ValidationResult};
use crate::cluster_traffic_policy::{Cap, ClusterTrafficPolicy, ClusterTrafficPolicySpec, Tier};
use crate::error::{FieldErrors, ValidationError};
use crate::parsed::{Parsed, Syntax};

/// Policies with more tiers would be too hard to understand.
const TIERS_MAX: usize = 16;

/// Maximum number of `hostNames` in a policy. The list is limited because every proxy of the cluster gets all host
/// names.
const HOST_NAMES_MAX: usize = 256;

const RETURN_MAX: Duration = Duration::from_secs(3600);

const WEIGHT_MAX: i64 = 1_000_000;

pub(super) fn check(object: &ClusterTrafficPolicy, errors: &mut FieldErrors) {
    let spec = &object.spec;
    let mut services = BTreeSet::new();
    for (index, service) in spec.services.iter().enumerate() {
        let path = format!("spec.services[{index}]");
        errors.check(&path, rules::label(service));
        if !services.insert(service) {
            errors.add(path, "is listed twice", "remove one of the two");
        }
    }
    errors.check_some("spec.mode", &spec.mode, Parsed::validate);
    check_unmeshed_clients(spec, errors);
    check_import_from(spec, errors);
    check_host_names(spec, errors);
    check_tiers(spec.tiers.as_deref().unwrap_or_default(), errors);
    check_health(spec, errors);
    if let Some(cap) = &spec.cap {
        check_cap(cap, errors);
    }
    check_consistency(spec, errors);
}

impl Syntax for ClusterMode {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        match text {
            "weighted" => Ok(Self::Weighted),
            "local-only" => Ok(Self::LocalOnly),
            _ => rules::one_of(text, &["local-first", "weighted", "local-only"]).map(|()| Self::LocalFirst),
        }
    }
}

fn check_unmeshed_clients(spec: &ClusterTrafficPolicySpec, errors: &mut FieldErrors) {
    const LIST: &str = "spec.unmeshedClientsFrom";

    if let Some(unmeshed) = &spec.unmeshed_clients {
        errors.check("spec.unmeshedClients", rules::one_of(unmeshed, &["allow", "deny"]));
    }
    let Some(entries) = &spec.unmeshed_clients_from else { return };

    if spec.unmeshed_clients.as_deref() == Some("deny") {
        errors.add(LIST, "has no effect with unmeshedClients: deny", "remove one of the two fields");
    }
    if entries.len() > ScopeList::ENTRIES_MAX {
        let message = format!("at most {} entries are allowed", ScopeList::ENTRIES_MAX);
        return errors.add(LIST, message, "list whole namespaces");
    }
    for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| ScopeList::new([entry.as_str()]).is_err()) {
        let shown: String = entry.chars().take(64).collect();
        let hint = "use a namespace such as shop, or a namespace and a service account such as billing/worker";
        errors.add(format!("{LIST}[{index}]"), format!("invalid entry {shown:?}"), hint);
    }
}

fn check_import_from(spec: &ClusterTrafficPolicySpec, errors: &mut FieldErrors) {
    let mut seen = BTreeSet::new();
    for (index, cluster) in spec.import_from.iter().flatten().enumerate() {
        let path = format!("spec.importFrom[{index}]");
        errors.check(&path, rules::label(cluster));
        if !seen.insert(cluster) {
            errors.add(path, format!("cluster {cluster} is listed twice"), "remove one of the two");
        }
    }
}

fn check_host_names(spec: &ClusterTrafficPolicySpec, errors: &mut FieldErrors) {
    if spec.host_names.len() > HOST_NAMES_MAX {
        let hint = "let clients use the clusterset names of some services";
        errors.add("spec.hostNames", format!("at most {HOST_NAMES_MAX} host names are allowed"), hint);
    }

    let mut seen = BTreeSet::new();
    for (index, host) in spec.host_names.iter().enumerate() {
        let path = format!("spec.hostNames[{index}]");
        errors.check(format!("{path}.name"), external_host_name(&host.name));
        if !seen.insert(&host.name) {
            errors.add(format!("{path}.name"), format!("{} is listed twice", host.name), "remove one of the two");
        }

        if !host
            .service
            .split_once('/')
            .is_some_and(|(namespace, name)| rules::is_label(namespace) && rules::is_label(name))
        {
            let message = format!("invalid value {:?}: expected <namespace>/<name>", host.service);
            errors.add(format!("{path}.service"), message, "name the imported service, such as shop/orders");
        }
    }
}

fn check_tiers(tiers: &[Tier], errors: &mut FieldErrors) {
    if tiers.len() > TIERS_MAX {
        errors.add(
            "spec.tiers",
            format!("at most {TIERS_MAX} tiers are allowed"),
            "put clusters with equal priority in one tier",
        );
    }
    let mut seen = BTreeSet::new();
    for (number, tier) in tiers.iter().enumerate() {
        let path = format!("spec.tiers[{number}].clusters");
        if tier.clusters.is_empty() {
            errors.add(&path, "at least one is required", "add clusters: [{name: …}], or remove the tier");
        }
        let weighted = tier.clusters.iter().filter(|cluster| cluster.weight.is_some()).count();
        if weighted != 0 && weighted != tier.clusters.len() {
            errors.add(
                &path,
                "some clusters have a weight and others do not",
                "give every cluster a weight, or omit all weights to distribute traffic by healthy endpoints",
            );
        }
        for (index, cluster) in tier.clusters.iter().enumerate() {
            let path = format!("{path}[{index}]");
            errors.check(format!("{path}.name"), rules::label(&cluster.name));
            if !seen.insert(&cluster.name) {
                errors.add(
                    format!("{path}.name"),
                    format!("cluster {} is already in a tier", cluster.name),
                    "list each cluster in only one tier",
                );
            }
            let hint = "weights are relative, so you can divide them all by the same number";
            errors.check(format!("{path}.weight"), rules::within(cluster.weight, 1..=WEIGHT_MAX, hint));
        }
    }
}

fn check_health(spec: &ClusterTrafficPolicySpec, errors: &mut FieldErrors) {
    let overflow = spec.overflow.as_ref().and_then(|overflow| overflow.healthy_percent);
    percent("spec.overflow.healthyPercent", overflow, errors);
    let Some(hysteresis) = &spec.hysteresis else { return };
    percent("spec.hysteresis.healthyPercent", hysteresis.healthy_percent, errors);
    if hysteresis.healthy_percent.zip(overflow).is_some_and(|(back, overflow)| back < overflow) {
        errors.add(
            "spec.hysteresis.healthyPercent",
            "must not be lower than spec.overflow.healthyPercent",
            "raise the value; otherwise traffic would fail back to the local cluster and immediately spill over again",
        );
    }
    errors.check_some("spec.hysteresis.returnAfter", &hysteresis.return_after, return_after);
}

fn return_after(field: &Parsed<Duration>) -> ValidationResult {
    let hint = "use a duration such as 30s or 5m, or 0s to fail back immediately";
    rules::ensure(*field.get().map_err(Clone::clone)? <= RETURN_MAX, "must be 0s to 1h", hint)
}

fn check_cap(cap: &Cap, errors: &mut FieldErrors) {
    percent("spec.cap.maxSharePercent", cap.max_share_percent, errors);
    let hint = "to send no traffic to other clusters, use mode local-only";
    errors.check("spec.cap.maxRequests", rules::within(cap.max_requests, 1..=i64::from(u32::MAX), hint));
}

/// Rejects fields that would have no effect.
fn check_consistency(spec: &ClusterTrafficPolicySpec, errors: &mut FieldErrors) {
    let share = spec.cap.as_ref().is_some_and(|cap| cap.max_share_percent.is_some());
    let mode = spec.mode.as_deref();
    let is_only_on_load = spec.overflow.as_ref().is_some_and(|it| it.on_load.is_some() && it.healthy_percent.is_none());
    let said = [
        ("spec.overflow", spec.overflow.is_some() && !(is_only_on_load && mode == Some("weighted"))),
        ("spec.hysteresis", spec.hysteresis.is_some()),
        ("spec.cap.maxSharePercent", share),
    ];
    for (path, _) in said.iter().filter(|(_, is_there)| *is_there && matches!(mode, Some("weighted" | "local-only"))) {
        let hint = "the field applies only in mode local-first, where traffic prefers the local cluster and spills \
             over to others; overflow.onLoad also applies in mode weighted";
        errors.add(*path, format!("does not apply in mode {}", mode.unwrap_or_default()), hint);
    }
    let others = [
        ("tiers", spec.tiers.as_ref().is_some_and(|tiers| !tiers.is_empty())),
        ("importFrom", spec.import_from.is_some()),
        ("cap.maxRequests", spec.cap.as_ref().is_some_and(|cap| cap.max_requests.is_some())),
    ];
    if mode == Some("local-only") {
        let message = "does not apply in mode local-only, which uses no other cluster";
        errors.add_where("spec", &others, message, "remove it, or set mode: local-first or weighted");
    }
}

fn percent(path: &str, value: Option<i64>, errors: &mut FieldErrors) {
    errors.check(path, rules::within(value, 0..=100, "specify the percentage of healthy endpoints, such as 70"));
}
