//! What the pods of a cluster are for the mesh. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use k8s_openapi::jiff::Timestamp;
use mesh::model::SYSTEM_NAMESPACE;

use crate::installation::forward::{ForwardedPort, Forwarder};
use crate::installation::listener::Listener;
use crate::installation::model::{Cluster, EdgeGateway, Pod as MeshPod, Process, Sidecar};
use crate::kubernetes::manifests::EDGE_ROLE_LABEL;

/// Selects the pods of Isthmus itself, in its namespace.
pub(super) const OF_ISTHMUS: &str = "app.kubernetes.io/part-of=isthmus";
/// Selects the pods with a sidecar.
pub(super) const MESHED: &str = "isthmus.dev/meshed=true";

const NAME: &str = "app.kubernetes.io/name";

/// The ports of every pod of the mesh; see the port table in docs/concepts/architecture.md.
const ADMIN: u16 = 15020;
/// Default port of the sidecar's explicit proxy.
const EXPLICIT: u16 = 15002;
const DNS: u16 = 15053;

/// How long a new sidecar may take to become ready, in seconds.
const START_SECONDS: i64 = 60;

/// The pods that belong to the mesh.
pub(super) struct Pods {
    /// Selected by [`OF_ISTHMUS`].
    pub(super) system: Vec<Pod>,
    /// Selected by [`MESHED`].
    pub(super) meshed: Vec<Pod>,
}

/// The cluster that these pods are. Its name, mesh, trust domain and namespaces are left empty.
pub(super) fn cluster(pods: &Pods, forwarder: &Arc<Forwarder>, now: Timestamp) -> Cluster {
    let listener = |pod: &Pod, port| listener(pod, port, forwarder);
    let system = |component: &str| {
        let is_agent = injection::is_agent_label;
        let of_component = |pod: &&Pod| {
            label(pod, NAME).is_some_and(|name| name == component || (is_agent(name) && is_agent(component)))
        };
        in_use(pods.system.iter().filter(of_component))
    };
    let processes = |role: &str, component: &str| {
        let process = |pod: &&Pod| Process {
            name: name(pod).to_owned(),
            node: format!("{role}~{SYSTEM_NAMESPACE}/{}", name(pod)),
            admin: listener(pod, ADMIN),
        };
        let found: Vec<Process> = system(component).iter().map(process).collect();
        // If an expected proxy is missing, the command that queries it reports that.
        let missing = || Process { name: role.to_owned(), node: String::new(), admin: missing(component) };
        if found.is_empty() { vec![missing()] } else { found }
    };
    let (edges, workloads): (Vec<&Pod>, Vec<&Pod>) =
        in_use(pods.meshed.iter()).into_iter().partition(|pod| label(pod, EDGE_ROLE_LABEL).is_some());
    Cluster {
        name: String::new(),
        mesh_id: String::new(),
        hub_roots: [].into(),
        trust_domain: String::new(),
        agent: system("isthmus-agent").first().map_or_else(|| missing("isthmus-agent"), |pod| listener(pod, ADMIN)),
        agents: processes("agent", "isthmus-agent"),
        gateways: processes("gateway", "isthmus-gateway"),
        edges: edges.into_iter().map(|pod| edge(pod, &listener, now)).collect(),
        dns: processes("dns", "isthmus-dns"),
        resolver: system("isthmus-dns").first().map_or_else(|| missing("isthmus-dns"), |pod| listener(pod, DNS)),
        pods: workloads.into_iter().map(|pod| meshed(pod, &listener, now)).collect(),
        namespaces: BTreeSet::new(),
    }
}

fn meshed(pod: &Pod, listener: &impl Fn(&Pod, u16) -> Listener, now: Timestamp) -> MeshPod {
    let account = pod.spec.as_ref().and_then(|spec| spec.service_account_name.clone());
    let explicit = injection::sidecar_variable(pod, injection::EXPLICIT_PORT_VARIABLE).and_then(|it| it.parse().ok());
    MeshPod {
        name: name(pod).to_owned(),
        workload: workload(pod),
        namespace: pod.metadata.namespace.clone().unwrap_or_default(),
        service_account: account.unwrap_or_else(|| "default".to_owned()),
        labels: pod.metadata.labels.clone().unwrap_or_default(),
        sidecar: Some(Sidecar {
            admin: listener(pod, ADMIN),
            outbound: listener(pod, explicit.unwrap_or(EXPLICIT)),
            is_starting: is_starting(pod, now),
        }),
    }
}

fn edge(pod: &Pod, listener: &impl Fn(&Pod, u16) -> Listener, now: Timestamp) -> EdgeGateway {
    let MeshPod { name, workload, namespace, service_account, .. } = meshed(pod, listener, now);
    let role = if label(pod, EDGE_ROLE_LABEL) == Some("egress") { "egress" } else { "ingress" };
    let process = Process { node: format!("edge~{namespace}/{name}"), name, admin: listener(pod, ADMIN) };
    EdgeGateway { process, workload, role, namespace, service_account }
}

/// What a user calls the pod's workload: its Deployment, StatefulSet, …
pub(super) fn workload(pod: &Pod) -> String {
    let owners = pod.metadata.owner_references.iter().flatten();
    let Some(owner) = owners.into_iter().find(|owner| owner.controller == Some(true)) else {
        return name(pod).to_owned();
    };
    // A Deployment's ReplicaSets have the hash of their template behind its name.
    let hash = label(pod, "pod-template-hash").filter(|_| owner.kind == "ReplicaSet");
    let deployment = hash.and_then(|hash| owner.name.strip_suffix(hash)?.strip_suffix('-'));
    deployment.unwrap_or(&owner.name).to_owned()
}

/// A pod for the compiler, with its `<namespace>/<name>`.
pub(super) fn describe(pod: &Pod) -> (String, config::Pod) {
    let described = config::Pod::of_kubernetes(pod, injection::has_sidecar(pod));
    (format!("{}/{}", pod.metadata.namespace.as_deref().unwrap_or_default(), name(pod)), described)
}

/// Pods that have not ended and are not being deleted; those that are ready come first.
pub(super) fn in_use<'a>(pods: impl Iterator<Item = &'a Pod>) -> Vec<&'a Pod> {
    let ended = |pod: &Pod| {
        let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
        pod.metadata.deletion_timestamp.is_some() || matches!(phase, Some("Succeeded" | "Failed"))
    };
    let mut pods: Vec<&Pod> = pods.filter(|pod| !ended(pod)).collect();
    pods.sort_by_key(|pod| (!is_ready(pod), &pod.metadata.namespace, &pod.metadata.name));
    pods
}

fn is_ready(pod: &Pod) -> bool {
    let conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    conditions.into_iter().any(|condition| condition.type_ == "Ready" && condition.status == "True")
}

/// Whether a pod is not ready yet for reasons that are not failures of the mesh: it waits for a node, for an image or an
/// init container of the application, or its sidecar has only just started.
fn is_starting(pod: &Pod, now: Timestamp) -> bool {
    use injection::{CAPTURE_CONTAINER, SIDECAR_CONTAINER, VALIDATION_CONTAINER};
    let Some(status) = &pod.status else { return true };
    let containers = status.init_container_statuses.iter().chain(&status.container_statuses).flatten();
    let mut ours =
        containers.filter(|it| [SIDECAR_CONTAINER, CAPTURE_CONTAINER, VALIDATION_CONTAINER].contains(&&*it.name));
    let has_failed = |container: &ContainerStatus| {
        let state = container.state.clone().unwrap_or_default();
        let reason = state.waiting.and_then(|waiting| waiting.reason);
        let started = state.running.and_then(|running| running.started_at);
        container.restart_count > 0
            || reason.is_some_and(|reason| !matches!(reason.as_str(), "PodInitializing" | "ContainerCreating"))
            || state.terminated.is_some_and(|terminated| terminated.exit_code != 0)
            || started.is_some_and(|at| !container.ready && now.as_second() - at.0.as_second() > START_SECONDS)
    };
    let is_pending = status.phase.as_deref() != Some("Running");
    let is_unready = ours.clone().any(|container| container.name == SIDECAR_CONTAINER && !container.ready);
    (is_pending || is_unready) && !ours.any(has_failed)
}

/// A port of a pod, or why there is none.
fn listener(pod: &Pod, port: u16, forwarder: &Arc<Forwarder>) -> Listener {
    let status = pod.status.as_ref();
    let ip = status.and_then(|status| status.pod_ip.as_deref()?.parse::<IpAddr>().ok());
    let running = status.and_then(|status| status.phase.as_deref()) == Some("Running");
    let namespace = pod.metadata.namespace.clone().unwrap_or_default();
    match ip.filter(|_| running) {
        Some(ip) => Listener::Forwarded(ForwardedPort {
            forwarder: Arc::clone(forwarder),
            namespace,
            pod: name(pod).to_owned(),
            address: (ip, port).into(),
            is_pod_ready: is_ready(pod),
        }),
        None => Listener::Absent(format!("pod {namespace}/{} is not running{}", name(pod), why_not(pod))),
    }
}

/// What a container waits for, or why the pod has no node.
fn why_not(pod: &Pod) -> String {
    let Some(status) = &pod.status else { return String::new() };
    let containers = status.init_container_statuses.iter().chain(&status.container_statuses).flatten();
    let waiting = |container: &ContainerStatus| {
        let waiting = container.state.as_ref()?.waiting.as_ref()?;
        let reason = waiting.reason.as_deref().filter(|reason| *reason != "PodInitializing")?;
        Some(format!(
            ": container {} is waiting: {reason} {}",
            container.name,
            waiting.message.as_deref().unwrap_or_default()
        ))
    };
    let unscheduled = || {
        let mut conditions = status.conditions.iter().flatten();
        let failed = conditions.find(|condition| condition.type_ == "PodScheduled" && condition.status == "False")?;
        Some(format!(": {}", failed.message.as_deref()?))
    };
    let found = containers.into_iter().find_map(waiting).or_else(unscheduled);
    found.map(|why| why.trim_end().to_owned()).unwrap_or_default()
}

fn missing(component: &str) -> Listener {
    Listener::Absent(format!("no pod in {SYSTEM_NAMESPACE} has the label {NAME}: {component}"))
}

fn name(pod: &Pod) -> &str {
    pod.metadata.name.as_deref().unwrap_or_default()
}

fn label<'a>(pod: &'a Pod, key: &str) -> Option<&'a str> {
    pod.metadata.labels.as_ref().and_then(|labels: &BTreeMap<String, String>| labels.get(key)).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn pod(name: &str, metadata: Value, status: Value) -> Pod {
        let mut pod = json!({"metadata": metadata, "spec": {"containers": []}, "status": status});
        pod["metadata"]["name"] = name.into();
        serde_json::from_value(pod).expect("a pod")
    }

    #[test]
    fn a_pod_is_called_as_what_its_user_made() {
        let owned = |kind: &str, owner: &str| {
            let owner = json!({"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": "1", "controller": true});
            let metadata = json!({"labels": {"pod-template-hash": "6b7f"}, "ownerReferences": [owner]});
            workload(&pod("web-6b7f-x2x", metadata, json!({})))
        };
        assert_eq!(owned("ReplicaSet", "web-6b7f"), "web");
        assert_eq!(owned("ReplicaSet", "by-hand"), "by-hand");
        assert_eq!(owned("StatefulSet", "db"), "db");
        assert_eq!(workload(&pod("alone", json!({}), json!({}))), "alone");
    }

    #[test]
    fn pods_that_are_ready_come_first_and_those_that_ended_do_not_count() {
        let ready = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
        let pods = [
            pod("a", json!({}), json!({"phase": "Pending"})),
            pod("b", json!({}), json!({"phase": "Succeeded"})),
            pod("c", json!({"deletionTimestamp": "2026-01-01T00:00:00Z"}), ready.clone()),
            pod("d", json!({}), ready),
        ];
        assert_eq!(in_use(pods.iter()).into_iter().map(name).collect::<Vec<_>>(), ["d", "a"]);
    }

    #[test]
    fn a_pod_is_starting_unless_a_container_of_the_mesh_has_failed() {
        let container = |name: &str, state: Value, ready: bool, restarts: u32| json!({"name": name, "image": "x", "imageID": "", "ready": ready, "restartCount": restarts, "state": state});
        let since = |time: &str| json!({"running": {"startedAt": format!("2026-01-01T{time}Z")}});
        let sidecar = |state, ready, restarts| container(injection::SIDECAR_CONTAINER, state, ready, restarts);
        let no_image = || json!({"waiting": {"reason": "ErrImagePull"}});
        let cases = [
            ("not scheduled", "Pending", json!([]), true),
            ("no image of the application", "Pending", json!([container("app", no_image(), false, 0)]), true),
            ("a long init container", "Pending", json!([sidecar(since("11:00:00"), true, 0)]), true),
            ("a new sidecar", "Running", json!([sidecar(since("11:59:50"), false, 0)]), true),
            ("a sidecar that stays unready", "Pending", json!([sidecar(since("11:50:00"), false, 0)]), false),
            ("a sidecar that restarts", "Running", json!([sidecar(since("11:59:50"), false, 2)]), false),
            ("no image of the sidecar", "Pending", json!([sidecar(no_image(), false, 0)]), false),
            ("started", "Running", json!([sidecar(since("11:59:50"), true, 0)]), false),
        ];
        for (name, phase, containers, expected) in cases {
            let pod = pod("web-1", json!({}), json!({"phase": phase, "initContainerStatuses": containers}));
            assert_eq!(is_starting(&pod, "2026-01-01T12:00:00Z".parse().expect("a time")), expected, "{name}");
        }
    }

    #[test]
    fn a_pod_that_does_not_run_says_why() {
        let container = |waiting: Value| json!([{"name": "dns", "image": "x", "imageID": "", "ready": false, "restartCount": 0, "state": {"waiting": waiting}}]);
        let conditions = json!([{"type": "PodScheduled", "status": "False", "message": "0/1 nodes are available"}]);
        let cases = [
            (
                json!({"containerStatuses": container(json!({"reason": "ErrImagePull"}))}),
                ": container dns is waiting: ErrImagePull",
            ),
            (json!({"containerStatuses": container(json!({"reason": "PodInitializing"}))}), ""),
            (json!({"conditions": conditions}), ": 0/1 nodes are available"),
        ];
        for (status, expected) in cases {
            assert_eq!(why_not(&pod("dns-1", json!({}), status.clone())), expected, "{status}");
        }
    }
}
