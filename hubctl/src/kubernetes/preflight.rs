//! What stands in the way of an installation, found before anything is changed. Only `facts` asks the cluster.

mod facts;
mod network;
mod nodes;
mod obstacle;
#[cfg(test)]
mod tests;

use anyhow::Result;
use hint::Hint;
use kube::ResourceExt as _;
use mesh::model::{CLUSTERSET_ZONE, SYSTEM_NAMESPACE};

use super::cluster_dns::{CorefileError, MANUAL_HINT};
use super::home::HubInstallation;
use super::manifests::{Gateways, HUB_NAMESPACE, Member, ServiceType, hub_pod_name, node_port};
use super::platform::Distribution;
use super::settings::Workloads;
use crate::output::note;

pub(crate) use facts::Facts;
pub(crate) use obstacle::{Obstacle, Severity};

/// The oldest Kubernetes that is supported.
const VERSION_MIN: [u32; 3] = [1, 29, 0];

/// The obstacles for a member cluster.
pub(crate) fn of_member(facts: &Facts, member: &Member) -> Vec<Obstacle> {
    let settings = member.effective_settings();
    let all = &settings.workloads;
    let mut found = Vec::from_iter(version(facts));
    if !facts.forbidden.is_empty() {
        let what = format!("you may not create {}", facts.forbidden.join(", "));
        found.push(Severity::Error.of(what, "use a context with cluster administrator rights"));
    }
    let pods =
        [("agent", &member.profile.agent), ("gateway", &settings.gateway_pods), ("DNS shim", &settings.dns_pods)];
    found.extend(pods.into_iter().find_map(|(name, own)| nodes::placement(&facts.nodes, name, &own.over(&all.pods))));
    found.extend(pull_secrets(facts, all, SYSTEM_NAMESPACE));
    match member.gateways.service_type {
        _ if member.gateways.outbound_only => {}
        ServiceType::NodePort => {
            let port = |ordinal| (Gateways::name(ordinal), Gateways::outside_port(ServiceType::NodePort, ordinal));
            found.extend(network::node_ports(facts, SYSTEM_NAMESPACE, (0..member.gateways.replicas).map(port)));
        }
        ServiceType::LoadBalancer => found.extend(network::load_balancers(facts, member, &settings)),
    }
    found.extend(network::connect_time_balancing(facts));
    found.extend((!member.no_dns).then(|| dns(facts)).flatten());
    found.extend(capture(facts, member));
    found
}

/// The obstacles for a hub with so many voters. One that exists has its volumes already.
pub(crate) fn of_hub(facts: &Facts, hub: &HubInstallation, voters: u64, is_new: bool) -> Vec<Obstacle> {
    let all = &hub.settings.workloads;
    let mut found = Vec::from_iter(version(facts));
    found.extend(nodes::placement(&facts.nodes, "hub", &all.pods));
    found.extend(pull_secrets(facts, all, HUB_NAMESPACE));
    found.extend(is_new.then(|| storage(facts, hub.storage_class.as_deref())).flatten());
    if hub.service_type == ServiceType::NodePort {
        let ports = |voter| [0, 1].map(|offset| (hub_pod_name(voter), node_port(voter) + offset));
        found.extend(network::node_ports(facts, HUB_NAMESPACE, (1..=voters).flat_map(ports)));
    }
    found
}

/// Prints the platform and the warnings, and fails with the errors. With `is_skipped` errors are warnings too.
pub(crate) fn report(facts: &Facts, obstacles: Vec<Obstacle>, is_skipped: bool) -> Result<()> {
    note(&format!("the cluster is {}", facts.platform));
    let (errors, warnings): (Vec<_>, Vec<_>) =
        obstacles.into_iter().partition(|obstacle| obstacle.severity == Severity::Error && !is_skipped);
    warnings.iter().for_each(|it| note(&format!("warning: {}\nhint: {}", it.what, it.hint)));
    if errors.is_empty() {
        return Ok(());
    }
    let listed: String = errors.iter().map(|it| format!("\n  {}\n    hint: {}", it.what, it.hint)).collect();
    Err(Hint::error(
        format!("the preflight check failed, and nothing was changed:{listed}"),
        "fix this, or pass --skip-preflight",
    ))
}

fn version(facts: &Facts) -> Option<Obstacle> {
    let what = "Kubernetes is older than 1.29, so Jobs with a sidecar do not complete";
    (facts.platform.version < VERSION_MIN).then(|| Severity::Warning.of(what, "upgrade the cluster"))
}

/// A warning only, because the nodes may have the image or credentials of their own.
fn pull_secrets(facts: &Facts, all: &Workloads, namespace: &str) -> Option<Obstacle> {
    let name = all.image_pull_secrets.iter().find(|name| !facts.secrets.contains(&format!("{namespace}/{name}")))?;
    let hint = format!("create the namespace {namespace} and the Secret in it before you install");
    Some(Severity::Warning.of(format!("the image pull secret {namespace}/{name} does not exist"), hint))
}

fn dns(facts: &Facts) -> Option<Obstacle> {
    if facts.dns.is_empty() {
        let what = format!(
            "hubctl cannot configure this cluster's DNS, so only pods with a sidecar resolve {CLUSTERSET_ZONE}"
        );
        return Some(Severity::Warning.of(what, MANUAL_HINT));
    }

    let error = facts.dns.corefile_error()?;
    let hint = error.hint("the Service isthmus-system/dns");
    Some(match error {
        CorefileError::Unterminated => Severity::Error.of(error.to_string(), hint),
        CorefileError::ZoneTaken { .. } | CorefileError::ZoneImported { .. } => {
            Severity::Warning.of(format!("{error}, so only pods with a sidecar get these names from Isthmus"), hint)
        }
    })
}

fn capture(facts: &Facts, member: &Member) -> Option<Obstacle> {
    let (what, hint) = match (facts.platform.distribution, member.profile.cni.enabled) {
        (Distribution::GkeAutopilot, true) => {
            return Some(Severity::Error.of("GKE Autopilot does not allow CNI plugins", "disable components.cni"));
        }
        (Distribution::GkeAutopilot, false) => (
            "GKE Autopilot rejects pods with a sidecar unless the cluster allows NET_ADMIN",
            "run `gcloud container clusters update <cluster> --workload-policies=allow-net-admin`",
        ),
        (Distribution::OpenShift, _) => (
            "OpenShift's default security context constraint rejects the init container that sets up capture",
            "grant the constraint from docs/platforms/openshift.md to the service accounts of meshed pods",
        ),
        (_, true) if facts.cilium.get("cni-exclusive").is_some_and(|it| it == "true") => {
            ("Cilium removes other CNI plugins from the nodes", "set Cilium's Helm value cni.exclusive=false")
        }
        _ => return None,
    };
    Some(Severity::Warning.of(what, hint))
}

/// A claim needs a class that exists, or a volume that was made for it.
fn storage(facts: &Facts, class: Option<&str>) -> Option<Obstacle> {
    let (classes, volumes) = facts.storage.as_ref()?;
    let has_class = classes.iter().any(|present| match class {
        Some(name) => present.name_any() == name,
        None => present.annotations().iter().any(|(key, value)| key.ends_with("/is-default-class") && value == "true"),
    });
    let mut classes_of_volumes =
        volumes.iter().filter_map(|it| it.spec.as_ref()).map(|it| it.storage_class_name.as_deref());
    if has_class || classes_of_volumes.any(|own| own.unwrap_or_default() == class.unwrap_or_default()) {
        return None;
    }
    let what = class.map_or_else(
        || "the cluster has no default StorageClass".to_owned(),
        |name| format!("the cluster has no StorageClass {name}"),
    );
    let names: Vec<String> = classes.iter().map(|class| class.name_any()).collect();
    let hint = match names.is_empty() {
        true => "install a CSI driver and a StorageClass, and pass its name with --storage-class".to_owned(),
        false => format!("pass --storage-class with one of {}", names.join(", ")),
    };
    Some(Severity::Error.of(format!("{what}, so the hub would get no volumes"), hint))
}
