//! Which kind of Kubernetes a cluster is, and what Isthmus does differently there. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use k8s_openapi::api::core::v1::Node;
use kube::ResourceExt as _;
use mesh::CollectTree as _;

use super::load_balancers::LoadBalancers;
use super::settings::PlatformDefaults;

/// The first version of GKE with load balancers for UDP and TCP at once.
const GKE_MIXED_PROTOCOLS: [u32; 3] = [1, 34, 1];
const AWS: &str = "service.beta.kubernetes.io/aws-load-balancer-";

/// A distribution, and who provides its load balancers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Platform {
    pub(crate) distribution: Distribution,
    pub(crate) load_balancers: LoadBalancers,
    /// Major, minor and patch version of Kubernetes.
    pub(crate) version: [u32; 3],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Distribution {
    Eks,
    EksAutoMode,
    Gke,
    GkeAutopilot,
    Aks,
    OpenShift,
    Rke2,
    K3s,
    Other,
}

impl Platform {
    /// Recognizes a cluster by the `gitVersion` of its API server, its API groups and its nodes.
    pub(crate) fn detect(git_version: &str, groups: &BTreeSet<String>, nodes: &[Node]) -> Self {
        let has_provider = |name: &str| nodes.iter().filter_map(provider).any(|provider| provider == name);
        let has_label = |label: &str| nodes.iter().any(|node| node.labels().contains_key(label));
        let distribution = match git_version {
            _ if groups.contains("security.openshift.io") => Distribution::OpenShift,
            _ if groups.contains("eks.amazonaws.com") => Distribution::EksAutoMode,
            _ if nodes.iter().any(|node| node.name_any().starts_with("gk3-")) => Distribution::GkeAutopilot,
            _ if has_label("kubernetes.azure.com/cluster") => Distribution::Aks,
            version if version.contains("-eks-") => Distribution::Eks,
            version if version.contains("-gke.") => Distribution::Gke,
            version if version.contains("+rke2") => Distribution::Rke2,
            version if version.contains("+k3s") => Distribution::K3s,
            _ => Distribution::Other,
        };
        let load_balancers = if distribution == Distribution::EksAutoMode {
            LoadBalancers::AwsAutoMode
        } else if has_provider("aws") {
            if groups.contains("elbv2.k8s.aws") { LoadBalancers::AwsController } else { LoadBalancers::AwsLegacy }
        } else if has_provider("gce") {
            LoadBalancers::Google
        } else if has_provider("azure") {
            LoadBalancers::Azure
        } else if has_provider("hcloud") {
            LoadBalancers::Hetzner(
                nodes.iter().find_map(|it| it.labels().get("topology.kubernetes.io/region").cloned()),
            )
        } else {
            LoadBalancers::Other
        };
        let mut numbers = git_version.trim_start_matches('v').split(|c: char| !c.is_ascii_digit());
        let version = [(); 3].map(|()| numbers.next().and_then(|number| number.parse().ok()).unwrap_or(0));
        Self { distribution, load_balancers, version }
    }

    /// What a new installation gets here.
    pub(crate) fn defaults(&self) -> PlatformDefaults {
        let aws = |pairs: &[(&str, &str)]| -> BTreeMap<String, String> {
            pairs.iter().map(|(key, value)| (format!("{AWS}{key}"), (*value).to_owned())).collect_tree()
        };
        let mut defaults =
            PlatformDefaults { openshift: self.distribution == Distribution::OpenShift, ..Default::default() };
        match &self.load_balancers {
            LoadBalancers::AwsLegacy => {
                (defaults.annotations, defaults.separate_tcp_service) = (aws(&[("type", "nlb")]), true)
            }
            LoadBalancers::AwsController => {
                defaults.annotations =
                    aws(&[("type", "external"), ("nlb-target-type", "ip"), ("scheme", "internet-facing")]);
                // Without it the controller silently makes a listener for the first port only.
                defaults.mixed_annotations = aws(&[("enable-tcp-udp-listener", "true")]);
            }
            LoadBalancers::AwsAutoMode => {
                defaults.annotations = aws(&[("nlb-target-type", "ip"), ("scheme", "internet-facing")]);
                defaults.load_balancer_class = Some("eks.amazonaws.com/nlb".to_owned());
                defaults.separate_tcp_service = true;
            }
            LoadBalancers::Google => {
                let is_gke = matches!(self.distribution, Distribution::Gke | Distribution::GkeAutopilot);
                let has_mixed = is_gke && self.version >= GKE_MIXED_PROTOCOLS;
                defaults.public_mixed_class = has_mixed.then(|| "networking.gke.io/l4-regional-external".to_owned());
                defaults.separate_tcp_service = !has_mixed;
            }
            LoadBalancers::Hetzner(location) => {
                let key = "load-balancer.hetzner.cloud/location";
                defaults.annotations.extend(location.clone().map(|location| (key.to_owned(), location)));
            }
            LoadBalancers::Azure | LoadBalancers::Other => {}
        }
        defaults
    }
}

/// The scheme of a node's `providerID`.
pub(crate) fn provider(node: &Node) -> Option<&str> {
    Some(node.spec.as_ref()?.provider_id.as_ref()?.split_once("://")?.0)
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.distribution {
            Distribution::Eks => "EKS",
            Distribution::EksAutoMode => "EKS Auto Mode",
            Distribution::Gke => "GKE",
            Distribution::GkeAutopilot => "GKE Autopilot",
            Distribution::Aks => "AKS",
            Distribution::OpenShift => "OpenShift",
            Distribution::Rke2 => "RKE2",
            Distribution::K3s => "k3s",
            Distribution::Other => return write!(f, "Kubernetes {}.{}", self.version[0], self.version[1]),
        };
        write!(f, "{name} with Kubernetes {}.{}", self.version[0], self.version[1])
    }
}

#[cfg(test)]
pub(super) mod tests {
    use serde_json::json;

    use super::*;

    /// A cluster with one node of this provider.
    pub(in crate::kubernetes) fn detect(version: &str, groups: &[&str], provider: &str) -> Platform {
        let labels = json!({"topology.kubernetes.io/region": "one"});
        let node = json!({"metadata": {"labels": labels}, "spec": {"providerID": format!("{provider}:///a")}});
        let groups = groups.iter().map(|group| (*group).to_owned()).collect();
        Platform::detect(version, &groups, &[serde_json::from_value(node).unwrap()])
    }

    #[test]
    fn a_platform_is_known_by_its_version_groups_and_nodes() {
        for (version, groups, provider, expected) in [
            ("v1.33.4-eks-e386d34", [].as_slice(), "aws", "EKS with Kubernetes 1.33"),
            ("v1.34.0-eks-e386d34", &["eks.amazonaws.com"], "aws", "EKS Auto Mode with Kubernetes 1.34"),
            ("v1.34.1-gke.100", &[], "gce", "GKE with Kubernetes 1.34"),
            ("v1.32.2", &["security.openshift.io"], "aws", "OpenShift with Kubernetes 1.32"),
            ("v1.31.1+rke2r1", &[], "rke2", "RKE2 with Kubernetes 1.31"),
            ("v1.33.2+k3s1", &[], "k3s", "k3s with Kubernetes 1.33"),
            ("", &[], "kind", "Kubernetes 0.0"),
        ] {
            assert_eq!(detect(version, groups, provider).to_string(), expected);
        }
        for (metadata, expected) in [
            (json!({"labels": {"kubernetes.azure.com/cluster": "one"}}), Distribution::Aks),
            (json!({"name": "gk3-one-pool-1"}), Distribution::GkeAutopilot),
        ] {
            let node = serde_json::from_value(json!({"metadata": metadata})).unwrap();
            assert_eq!(Platform::detect("v1.34.1", &BTreeSet::new(), &[node]).distribution, expected);
        }
    }
}
