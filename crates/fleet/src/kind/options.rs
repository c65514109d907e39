//! What can be chosen on the ground `kind`, and which fleet files it takes.

use std::collections::BTreeMap;

use anyhow::Result;
use hint::Hint;
use serde_json::{Value, json};

use crate::file::{FleetFile, HUB, WorkloadKind};

/// Environment variable with the image of the nodes.
pub const ENV_NODE_IMAGE: &str = "ISTHMUS_KIND_NODE_IMAGE";
/// The image of the programs: the default of `hubctl install`, and that of the samples.
pub(super) const IMAGE: &str = match option_env!("ISTHMUS_DEFAULT_IMAGE") {
    Some(image) => image,
    None => concat!("isthmus:", env!("CARGO_PKG_VERSION")),
};
/// A node is `isthmus-<fleet>-<cluster>-control-plane`, and a host name has 63 characters at most.
const NAMES_LENGTH_MAX: usize = 40;

/// How the clusters are made.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KindOptions {
    /// The image of the nodes; `None` is kind's own.
    pub node_image: Option<String>,
    /// All clusters have the same ranges for pods and Services.
    pub equal_cidrs: bool,
    /// Only the clusters, with the image loaded: no hub, no member, no workload.
    pub no_install: bool,
    /// By the name of a cluster; the others have IPv4.
    pub ip_families: BTreeMap<String, IpFamily>,
    /// Nodes of each cluster besides the first. Emulated links and IPv6 need clusters without them.
    pub workers: usize,
    /// The DNS domain of all clusters; `None` is `cluster.local`.
    pub cluster_domain: Option<String>,
}

impl KindOptions {
    /// The configuration of kind for the cluster with this number.
    pub(super) fn cluster_config(&self, family: IpFamily, number: usize) -> Value {
        let roles = std::iter::once("control-plane").chain(std::iter::repeat_n("worker", self.workers));
        let patch = |domain| format!("kind: ClusterConfiguration\nnetworking: {{dnsDomain: {domain}}}");
        json!({
            "kind": "Cluster",
            "apiVersion": "kind.x-k8s.io/v1alpha4",
            "networking": family.networking(number),
            "nodes": roles.map(|role| json!({"role": role})).collect::<Value>(),
            "kubeadmConfigPatches": self.cluster_domain.iter().map(patch).collect::<Value>(),
        })
    }
}

/// The addresses of a cluster's pods and Services.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum IpFamily {
    /// IPv4 only.
    #[default]
    Ipv4,
    /// IPv6 only.
    Ipv6,
    /// Both, IPv4 first.
    Dual,
}

impl IpFamily {
    /// `networking` of kind's configuration, for the cluster with this number.
    fn networking(self, number: usize) -> Value {
        let pods = [format!("10.{number}.0.0/17"), format!("fd00:{number}::/56")];
        let services = [format!("10.{number}.128.0/17"), format!("fd00:{number}:1::/112")];
        let (name, used) = match self {
            Self::Ipv4 => ("ipv4", 0..1),
            Self::Ipv6 => ("ipv6", 1..2),
            Self::Dual => ("dual", 0..2),
        };
        let (pods, services) = (pods[used.clone()].join(","), services[used].join(","));
        json!({"ipFamily": name, "podSubnet": pods, "serviceSubnet": services})
    }
}

/// Rejects what the ground cannot do, before anything is made.
pub(crate) fn check_file(file: &FleetFile) -> Result<()> {
    let refuse = |what: &str, hint: &str| Err(Hint::error(format!("{what} with `ground: kind`"), hint));
    if file.hub_nodes > 3 {
        return refuse("hub.nodes: at most 3 voters are supported", "use 1 or 3");
    }
    if file.wan.iter().any(|link| link.side(HUB).is_some()) {
        return refuse(
            "wan: the hub has no dedicated network",
            "the hub runs on the first cluster: use that cluster's name",
        );
    }

    for (index, cluster) in file.clusters.iter().enumerate() {
        if !cluster.edges.is_empty() {
            let what = format!("clusters[{index}]: ingress and egress gateways are not supported");
            return refuse(&what, "remove them, and add them with `hubctl install` when the fleet is up");
        }
        if let Some(at) = cluster.workloads.iter().position(|workload| workload.kind == WorkloadKind::Host) {
            let what = format!("clusters[{index}].workloads[{at}].kind: a Host is not supported");
            return refuse(&what, "run it as a Docker container, or use `ground: netns`");
        }
        if file.name.len() + cluster.name.as_str().len() > NAMES_LENGTH_MAX {
            let hint =
                format!("the fleet name and cluster name together may have at most {NAMES_LENGTH_MAX} characters");
            return refuse(&format!("clusters[{index}].name: the name is too long"), &hint);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_ground_cannot_do_is_refused_with_its_field() {
        let check = |fields: &str| check_file(&FleetFile::parse(&format!("{{name: f, {fields}}}")).unwrap());
        check("clusters: [{name: a}, {name: b}], wan: [{between: [a, b]}]").unwrap();
        for (fields, field) in [
            ("hub: {nodes: 5}, clusters: [{name: a}]", "hub.nodes:"),
            ("clusters: [{name: a}], wan: [{between: [a, hub]}]", "wan:"),
            ("clusters: [{name: a}, {name: b, ingress: [{}]}]", "clusters[1]:"),
            (&format!("clusters: [{{name: {}}}]", "a".repeat(40)), "clusters[0].name:"),
        ] {
            let error = check(fields).unwrap_err().to_string();
            assert!(error.starts_with(field), "{error}");
        }
    }
}
