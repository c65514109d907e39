//! The containers that the names of a fleet's processes stand for.
//!
//! `east/agent` and `east/dns` are all their replicas. A number, as in `hub-2`, `east/gateway-2` or `east/web-2/app`, counts
//! pods in the order of their names.

use std::time::Duration;

use anyhow::{Context, Result};
use hint::Hint;
use rustix::process::Signal;
use serde_json::Value;
use tokio::time::Instant;

use super::cluster::KindCluster;
use super::objects::{APP, WORKLOAD_LABEL};
use super::tool::run;
use crate::handle::{Fleet, Status};
use crate::plan::{ProcessKind, ProcessPlan};
use crate::process::ProcessState;

/// Between two looks at a cluster; each starts a program.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// One container, as the kubelet reported it last.
#[derive(Debug)]
pub(super) struct Container {
    pub(super) namespace: String,
    pub(super) pod: String,
    pub(super) name: &'static str,
    address: String,
    /// Its id in the runtime, while it runs.
    id: Option<String>,
    /// Why it is not ready.
    lacks: Option<String>,
}

/// The containers of a process, at least one, with their cluster.
pub(super) async fn find(fleet: &Fleet, process: &ProcessPlan) -> Result<(KindCluster, Vec<Container>)> {
    let cluster = KindCluster::of(fleet, cluster_of(fleet, process));
    let found = select(process, &pods(&cluster).await?);
    if found.is_empty() {
        let hint = format!("run `kubectl --context {} get events -A` for details", cluster.context);
        return Err(Hint::error(format!("{} has no pod", process.name), hint));
    }
    Ok((cluster, found))
}

/// Every process with its state and readiness.
pub async fn status(fleet: &Fleet) -> Result<Vec<Status>> {
    let (links, processes): (Vec<_>, Vec<_>) =
        fleet.plan().processes().into_iter().partition(|process| process.kind == ProcessKind::Wan);
    let mut rows = Vec::new();
    for name in fleet.plan().clusters.iter().map(|cluster| cluster.name.as_str()) {
        let pods = pods(&KindCluster::of(fleet, name)).await?;
        let here = processes.iter().filter(|process| cluster_of(fleet, process) == name);
        rows.extend(here.map(|process| row(process, &select(process, &pods))));
    }
    for link in links {
        rows.push(fleet.status_of(link).await);
    }
    Ok(rows)
}

/// Sends a signal from the node, as the kernel would when memory is short. The kubelet starts a container again that ends.
pub async fn signal(fleet: &Fleet, process: &ProcessPlan, signal: Signal) -> Result<()> {
    let (cluster, containers) = find(fleet, process).await?;
    if signal_running(&cluster, &containers, signal.as_raw()).await? == 0 {
        let hint = format!("`hubctl fleet start {}` waits until the kubelet has started it", process.name);
        return Err(Hint::error(format!("{} is not running", process.name), hint));
    }
    Ok(())
}

/// Waits until all containers of a process are ready.
pub async fn until_ready(fleet: &Fleet, process: &ProcessPlan, within: Duration) -> Result<()> {
    let cluster = KindCluster::of(fleet, cluster_of(fleet, process));
    let deadline = Instant::now() + within;
    loop {
        let containers = select(process, &pods(&cluster).await?);
        let lacks = match row(process, &containers).lacks {
            // The kubelet reports the end of a container a moment later.
            None if signal_running(&cluster, &containers, 0).await? == containers.len() => return Ok(()),
            None => "it has exited".to_owned(),
            Some(lacks) => lacks,
        };
        if Instant::now() >= deadline {
            let hint = format!("see `hubctl fleet logs {}`", process.name);
            return Err(Hint::error(format!("timed out waiting for {} to become ready: {lacks}", process.name), hint));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Signals the first processes of the containers that still have one, and returns how many do. Signal 0 only counts.
async fn signal_running(cluster: &KindCluster, containers: &[Container], signal: i32) -> Result<usize> {
    let ids: Vec<&str> = containers.iter().filter_map(|container| container.id.as_deref()).collect();
    let inspect = "crictl inspect -o go-template --template '{{.info.pid}}' $id || true";
    let each = format!("pid=$({inspect}); if [ -e /proc/$pid/exe ] && kill -{signal} $pid; then echo $pid; fi");
    Ok(cluster.on_all_nodes(&format!("for id in {}; do {each}; done", ids.join(" "))).await?.lines().count())
}

fn cluster_of<'a>(fleet: &'a Fleet, process: &'a ProcessPlan) -> &'a str {
    let first = fleet.plan().clusters.first().map(|cluster| cluster.name.as_str());
    process.cluster.as_deref().or(first).unwrap_or_default()
}

/// All pods, in the order of their names.
async fn pods(cluster: &KindCluster) -> Result<Vec<Value>> {
    let list = run(cluster.kubectl().args(["get", "--raw", "/api/v1/pods"]), "").await?;
    serde_json::from_value(serde_json::from_str::<Value>(&list)?["items"].take()).context("no list of pods")
}

fn select(process: &ProcessPlan, pods: &[Value]) -> Vec<Container> {
    let own_name = process.name.split('/').nth(1).unwrap_or(&process.name);
    let (workload, number) = own_name.rsplit_once('-').unwrap_or((own_name, ""));
    let program = process.kind.binary();
    let (label, value, name) = match process.kind {
        ProcessKind::App => (WORKLOAD_LABEL, workload, APP),
        ProcessKind::Sidecar => (WORKLOAD_LABEL, workload, program),
        _ => ("app.kubernetes.io/name", program, program),
    };
    let pods = pods.iter().filter(|pod| pod["metadata"]["deletionTimestamp"].is_null());
    let pods = pods.filter(|pod| pod["metadata"]["labels"][label] == value).zip(1_usize..);
    let number = number.parse().ok();
    pods.filter(|(_, n)| number.is_none_or(|number: usize| number == *n)).map(|(pod, _)| container(pod, name)).collect()
}

fn container(pod: &Value, name: &'static str) -> Container {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let lists = ["initContainerStatuses", "containerStatuses"].map(|list| pod["status"][list].as_array());
    let status = lists.into_iter().flatten().flatten().find(|status| status["name"] == name).unwrap_or(&Value::Null);
    let id = status["containerID"].as_str().filter(|_| status["state"]["running"].is_object());
    let reason = ["waiting", "terminated"].iter().find_map(|state| status["state"][state]["reason"].as_str());
    Container {
        namespace: text(&pod["metadata"]["namespace"]),
        pod: text(&pod["metadata"]["name"]),
        name,
        address: text(&pod["status"]["podIP"]),
        id: id.and_then(|id| id.rsplit('/').next()).map(str::to_owned),
        lacks: (status["ready"] != true).then(|| reason.unwrap_or("not ready").to_owned()),
    }
}

fn row(process: &ProcessPlan, containers: &[Container]) -> Status {
    let lacks = match containers {
        [] => Some("no pod".to_owned()),
        _ => containers.iter().find_map(|it| Some(format!("{}: {}", it.pod, it.lacks.as_ref()?))),
    };
    let runs = containers.iter().any(|container| container.id.is_some());
    Status {
        process: process.name.clone(),
        pid: None,
        state: if runs { ProcessState::Running } else { ProcessState::Dead },
        ready: lacks.is_none(),
        lacks,
        address: containers.iter().map(|container| container.address.as_str()).collect::<Vec<_>>().join(", "),
    }
}
