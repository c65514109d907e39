//! What keeps a component in service while its pods are replaced or its nodes are drained.

use k8s_openapi::api::apps::v1::{DeploymentStrategy, RollingUpdateDeployment};
use k8s_openapi::api::core::v1::{ExecAction, Lifecycle, LifecycleHandler, PodTemplateSpec, TopologySpreadConstraint};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::parts::{metadata, selector};
use crate::kubernetes::profile::PodOptions;

/// The time in which kube-proxy, sidecars and other clusters learn that a pod has come or is going.
pub(super) const PROPAGATION_SECONDS: i32 = 5;

/// The pods of a component on different nodes where there are several.
pub(super) fn spread(component: &str, mut template: PodTemplateSpec) -> PodTemplateSpec {
    template.spec.get_or_insert_default().topology_spread_constraints = Some(vec![TopologySpreadConstraint {
        label_selector: Some(selector(component)),
        max_skew: 1,
        topology_key: "kubernetes.io/hostname".to_owned(),
        when_unsatisfiable: "ScheduleAnyway".to_owned(),
        ..TopologySpreadConstraint::default()
    }]);
    template
}

/// The same, and each serves until its clients know that it goes.
pub(super) fn replaceable(component: &str, template: PodTemplateSpec) -> PodTemplateSpec {
    let mut template = spread(component, template);
    let pod = template.spec.get_or_insert_default();
    *pod.termination_grace_period_seconds.get_or_insert_default() += i64::from(PROPAGATION_SECONDS);
    for container in &mut pod.containers {
        // The action `sleep` needs Kubernetes 1.30.
        let sleep = ExecAction { command: Some(vec!["sleep".to_owned(), PROPAGATION_SECONDS.to_string()]) };
        let pre_stop = Some(LifecycleHandler { exec: Some(sleep), ..LifecycleHandler::default() });
        container.lifecycle = Some(Lifecycle { pre_stop, ..Lifecycle::default() });
    }
    template
}

/// The pods with the resources and on the nodes that the operator chose.
pub(super) fn placed(mut template: PodTemplateSpec, options: &PodOptions) -> PodTemplateSpec {
    let annotations = template.metadata.get_or_insert_default().annotations.get_or_insert_default();
    *annotations = options.annotations.clone().into_iter().chain(std::mem::take(annotations)).collect();
    let pod = template.spec.get_or_insert_default();
    pod.node_selector.clone_from(&options.node_selector);
    pod.tolerations.clone_from(&options.tolerations);
    pod.affinity.clone_from(&options.affinity);
    pod.priority_class_name.clone_from(&options.priority_class_name);
    for (container, chosen) in pod.containers.iter_mut().zip(&options.resources) {
        let resources = container.resources.get_or_insert_default();
        resources.requests.get_or_insert_default().extend(chosen.requests.clone().into_iter().flatten());
        resources.limits = chosen.limits.clone().filter(|limits| !limits.is_empty());
    }
    template
}

/// A rolling update with so many pods more, and so many fewer, at a time.
pub(super) fn strategy(surge: i32, unavailable: i32) -> DeploymentStrategy {
    let (max_surge, max_unavailable) = (Some(IntOrString::Int(surge)), Some(IntOrString::Int(unavailable)));
    let rolling_update = Some(RollingUpdateDeployment { max_surge, max_unavailable });
    DeploymentStrategy { type_: Some("RollingUpdate".to_owned()), rolling_update }
}

/// Evictions take one pod of a component at a time.
pub(super) fn disruption_budget(component: &str) -> PodDisruptionBudget {
    let spec = PodDisruptionBudgetSpec {
        max_unavailable: Some(IntOrString::Int(1)),
        selector: Some(selector(component)),
        ..PodDisruptionBudgetSpec::default()
    };
    PodDisruptionBudget { metadata: metadata(component, component), spec: Some(spec), ..PodDisruptionBudget::default() }
}
