//! What keeps a component in service while its pods are replaced or its nodes are drained.

use anyhow::{Result, anyhow};
use k8s_openapi::DeepMerge as _;
use k8s_openapi::api::apps::v1::{DeploymentStrategy, RollingUpdateDeployment};
use k8s_openapi::api::core::v1::{
    Affinity, ExecAction, Lifecycle, LifecycleHandler, LocalObjectReference, Namespace, PodAffinityTerm,
    PodAntiAffinity, PodTemplateSpec, ResourceRequirements, Service, TopologySpreadConstraint, WeightedPodAffinityTerm,
};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt as _;
use mesh::CollectTree as _;

use super::parts::{metadata, selector};
use crate::kubernetes::profile::PodOptions;
use crate::kubernetes::settings::Workloads;

/// The time in which kube-proxy, sidecars and other clusters learn that a pod has come or is going.
pub(super) const PROPAGATION_SECONDS: i32 = 5;
/// The annotation of a pod that lists the local volumes whose content may be lost.
const EVICTABLE_VOLUMES: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

/// The pods of a component on different nodes and in different zones where there are several. The scheduler ignores the
/// constraints on nodes without a zone, so there the anti-affinity keeps the pods apart.
pub(super) fn spread(component: &str, mut template: PodTemplateSpec) -> PodTemplateSpec {
    const NODE: &str = "kubernetes.io/hostname";
    let constraint = |topology_key: &str| TopologySpreadConstraint {
        label_selector: Some(selector(component)),
        max_skew: 1,
        topology_key: topology_key.to_owned(),
        when_unsatisfiable: "ScheduleAnyway".to_owned(),
        ..TopologySpreadConstraint::default()
    };
    let pod_affinity_term = PodAffinityTerm {
        label_selector: Some(selector(component)),
        topology_key: NODE.to_owned(),
        ..Default::default()
    };
    let apart = PodAntiAffinity {
        preferred_during_scheduling_ignored_during_execution: Some(vec![WeightedPodAffinityTerm {
            pod_affinity_term,
            weight: 100,
        }]),
        ..PodAntiAffinity::default()
    };
    let pod = template.spec.get_or_insert_default();
    pod.topology_spread_constraints = Some([NODE, "topology.kubernetes.io/zone"].map(constraint).into());
    pod.affinity = Some(Affinity { pod_anti_affinity: Some(apart), ..Affinity::default() });
    template
}

/// The same, and each serves until its clients know that it goes.
pub(super) fn replaceable(component: &str, template: PodTemplateSpec) -> PodTemplateSpec {
    replaceable_after(PROPAGATION_SECONDS, component, template)
}

/// Spreads the pods of a component, and keeps each terminating pod serving for `seconds`, until its clients know that
/// it is stopping.
pub(super) fn replaceable_after(seconds: i32, component: &str, template: PodTemplateSpec) -> PodTemplateSpec {
    let mut template = spread(component, template);
    let pod = template.spec.get_or_insert_default();
    *pod.termination_grace_period_seconds.get_or_insert_default() += i64::from(seconds);
    for container in &mut pod.containers {
        // The action `sleep` needs Kubernetes 1.30.
        let sleep = ExecAction { command: Some(vec!["sleep".to_owned(), seconds.to_string()]) };
        let pre_stop = Some(LifecycleHandler { exec: Some(sleep), ..LifecycleHandler::default() });
        container.lifecycle = Some(Lifecycle { pre_stop, ..Lifecycle::default() });
    }
    template
}

/// The pods with the resources and on the nodes that the operator chose, for all workloads and for this one.
pub(super) fn placed(mut template: PodTemplateSpec, all: &Workloads, own: &PodOptions) -> PodTemplateSpec {
    let options = own.over(&all.pods);
    let metadata = template.metadata.get_or_insert_default();
    for (present, added) in [(&mut metadata.annotations, options.annotations), (&mut metadata.labels, options.labels)] {
        *present = Some(added.into_iter().chain(present.take().into_iter().flatten()).collect_tree());
    }
    // The operator's annotations may override these.
    for (name, value) in injection::SCRAPE_ANNOTATIONS {
        metadata.annotations.get_or_insert_default().entry(name.to_owned()).or_insert_with(|| value.to_owned());
    }
    allow_scale_down(&mut template);

    let pod = template.spec.get_or_insert_default();
    pod.node_selector.get_or_insert_default().extend(options.node_selector.into_iter().flatten());
    pod.tolerations = options.tolerations;
    pod.affinity.merge_from(options.affinity);
    pod.priority_class_name = options.priority_class_name;
    let secrets = all.image_pull_secrets.iter().map(|name| LocalObjectReference { name: name.clone() });
    pod.image_pull_secrets = Some(secrets.collect::<Vec<_>>()).filter(|secrets| !secrets.is_empty());
    if let Some(security) = pod.security_context.as_mut().filter(|_| all.openshift) {
        (security.run_as_user, security.run_as_group, security.fs_group) = (None, None, None);
    }
    for (container, chosen) in pod.containers.iter_mut().zip(&options.resources) {
        choose_resources(container.resources.get_or_insert_default(), chosen);
    }
    template
}

/// Puts the operator's resources over the defaults. A default limit rises to a higher request, because the API server
/// rejects a request above its limit.
fn choose_resources(resources: &mut ResourceRequirements, chosen: &ResourceRequirements) {
    let requests = resources.requests.get_or_insert_default();
    requests.extend(chosen.requests.clone().into_iter().flatten());

    let amount = |it: &Quantity| quantity::parse(it.0.trim().trim_start_matches('+'));
    let mut limits = resources.limits.take().unwrap_or_default();
    for (name, limit) in &mut limits {
        if let Some(request) = requests.get(name).filter(|request| amount(request) > amount(limit)) {
            limit.clone_from(request);
        }
    }

    limits.extend(chosen.limits.clone().into_iter().flatten());
    resources.limits = Some(limits).filter(|limits| !limits.is_empty());
}

/// Tells the Cluster Autoscaler that the pod's `emptyDir` volumes hold only caches. It would otherwise never remove the
/// node.
fn allow_scale_down(template: &mut PodTemplateSpec) {
    let volumes = template.spec.iter().flat_map(|pod| pod.volumes.iter().flatten());
    let caches: Vec<&str> = volumes.filter(|it| it.empty_dir.is_some()).map(|it| it.name.as_str()).collect();
    if !caches.is_empty() {
        let annotations = template.metadata.get_or_insert_default().annotations.get_or_insert_default();
        annotations.entry(EVICTABLE_VOLUMES.to_owned()).or_insert_with(|| caches.join(","));
    }
}

/// The seconds that the slowest load balancer of these Services needs to register a pod.
pub(super) fn registration_seconds(services: &[Service]) -> Result<i32> {
    let mut longest = 0;
    for service in services {
        let invalid = |why| anyhow!("Service {}: {why}", service.name_any());
        longest = longest.max(injection::registration_seconds(service).map_err(invalid)?);
    }
    Ok(longest.into())
}

/// Asks the platform to keep the pods behind these Services unready until their load balancers have registered them.
pub(super) fn request_readiness_gates(namespace: &mut Namespace, services: &[Service]) {
    let labels = services.iter().filter_map(injection::readiness_gate_label);
    namespace.labels_mut().extend(labels.map(|label| (label.to_owned(), "enabled".to_owned())));
}

/// A rolling update with so many pods more, and so many fewer, at a time.
pub(super) fn strategy(surge: i32, unavailable: i32) -> DeploymentStrategy {
    let (max_surge, max_unavailable) = (Some(IntOrString::Int(surge)), Some(IntOrString::Int(unavailable)));
    let rolling_update = Some(RollingUpdateDeployment { max_surge, max_unavailable });
    DeploymentStrategy { type_: Some("RollingUpdate".to_owned()), rolling_update }
}

/// Returns a PodDisruptionBudget that lets evictions take one ready pod of a component at a time. Pods that are not
/// ready never keep a node from being drained.
pub(super) fn disruption_budget(component: &str) -> PodDisruptionBudget {
    let spec = PodDisruptionBudgetSpec {
        max_unavailable: Some(IntOrString::Int(1)),
        selector: Some(selector(component)),
        unhealthy_pod_eviction_policy: Some("AlwaysAllow".to_owned()),
        ..PodDisruptionBudgetSpec::default()
    };
    PodDisruptionBudget { metadata: metadata(component, component), spec: Some(spec), ..PodDisruptionBudget::default() }
}
