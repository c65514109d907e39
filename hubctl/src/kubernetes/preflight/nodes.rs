//! Whether a workload finds a node. Its affinity is not considered.

use k8s_openapi::api::core::v1::{Node, Taint, Toleration};
use kube::ResourceExt as _;

use super::obstacle::{Obstacle, Severity};
use crate::kubernetes::profile::PodOptions;

/// A warning only, because an autoscaler may add a node that fits.
pub(super) fn placement(nodes: &[Node], workload: &str, pods: &PodOptions) -> Option<Obstacle> {
    let is_selected = |node: &&Node| {
        let mut wanted = pods.node_selector.iter().flatten();
        node.labels().get("kubernetes.io/os").is_none_or(|os| os == "linux")
            && wanted.all(|(key, value)| node.labels().get(key) == Some(value))
    };
    let taints: Option<Vec<&Taint>> = nodes.iter().filter(is_selected).map(|node| untolerated(node, pods)).collect();
    let (what, key) = match taints?.first() {
        _ if nodes.is_empty() => return None,
        Some(taint) => (
            format!("every node has a taint that the {workload} does not tolerate, such as {}", taint.key),
            "tolerations",
        ),
        None => (format!("no Linux node matches the node selector of the {workload}"), "nodeSelector"),
    };
    Some(Severity::Warning.of(what, format!("set pods.{key} in a file, and pass it with --values")))
}

fn untolerated<'a>(node: &'a Node, pods: &PodOptions) -> Option<&'a Taint> {
    let taints = node.spec.as_ref()?.taints.iter().flatten();
    // Kubernetes' own taints, such as that of a node that is not ready, pass.
    let mut lasting = taints.filter(|it| it.effect != "PreferNoSchedule" && !it.key.starts_with("node.kubernetes.io/"));
    lasting.find(|taint| !pods.tolerations.iter().flatten().any(|toleration| tolerates(toleration, taint)))
}

fn tolerates(toleration: &Toleration, taint: &Taint) -> bool {
    let matches = |own: &Option<String>, wanted: &str| own.as_deref().is_none_or(|own| own.is_empty() || own == wanted);
    let has_value = toleration.value.as_deref().unwrap_or_default() == taint.value.as_deref().unwrap_or_default();
    matches(&toleration.key, &taint.key)
        && matches(&toleration.effect, &taint.effect)
        && (toleration.operator.as_deref() == Some("Exists") || has_value)
}
