//! Finds the pods that wait for their capture: they came before the plugin, or while the node agent was away.

use std::collections::BTreeSet;
use std::fs::File;
use std::time::Duration;

use anyhow::{Context as _, Result};
use injection::{MESHED_LABEL, VALIDATION_CONTAINER};
use k8s_openapi::api::core::v1::Pod;
use kube::runtime::{WatchStreamExt as _, reflector, watcher};
use kube::{Api, Client, ResourceExt as _};
use tokio_stream::StreamExt as _;

use crate::capture;

/// Between two looks at the pods. One that the plugin captured has mostly stopped waiting within this time.
const INTERVAL: Duration = Duration::from_secs(1);

/// Runs until it is dropped.
pub(crate) async fn run(client: Client, node: &str) {
    let meshed = watcher::Config::default().labels(MESHED_LABEL).fields(&format!("spec.nodeName={node}"));
    let (pods, writer) = reflector::store();
    let mut changes = std::pin::pin!(reflector(writer, watcher(Api::<Pod>::all(client), meshed).default_backoff()));
    let mut interval = tokio::time::interval(INTERVAL);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let (mut seen, mut captured) = (BTreeSet::new(), BTreeSet::new());
    loop {
        tokio::select! {
            Some(change) = changes.next() => {
                if let Err(error) = change {
                    tracing::warn!(%error, "the pods of the node cannot be watched");
                }
            }
            _ = interval.tick() => {
                let before = std::mem::take(&mut seen);
                for pod in pods.state() {
                    let Some(container) = waiting_container(&pod).map(str::to_owned) else { continue };
                    if before.contains(&container) && !captured.contains(&container) && repair(&pod, &container).await {
                        captured.insert(container.clone());
                    }
                    seen.insert(container);
                }
                captured.retain(|container| seen.contains(container));
            }
        }
    }
}

/// The runtime's id of the init container that waits for the capture, while it runs.
fn waiting_container(pod: &Pod) -> Option<&str> {
    capture::validation_index(pod)?;
    let mut containers = pod.status.as_ref()?.init_container_statuses.iter().flatten();
    let container = containers.find(|container| container.name == VALIDATION_CONTAINER)?;
    container.state.as_ref()?.running.as_ref()?;
    container.container_id.as_ref()?.split_once("://").map(|(_, id)| id).filter(|id| !id.is_empty())
}

async fn repair(pod: &Pod, container: &str) -> bool {
    let (namespace, name) = (pod.namespace(), pod.name_any());
    let outcome = match network_of(container) {
        // It has ended, and the kubelet has not said so yet.
        Ok(None) => return false,
        Ok(Some(network)) => capture::apply(pod, network).await,
        Err(error) => Err(error),
    };
    match &outcome {
        Ok(()) => tracing::info!(namespace, pod = name, "captured a waiting pod"),
        Err(error) => {
            tracing::warn!(namespace, pod = name, error = format!("{error:#}"), "cannot set up capture for a pod")
        }
    }
    outcome.is_ok()
}

/// The network namespace of a container's process.
fn network_of(container: &str) -> Result<Option<File>> {
    for process in std::fs::read_dir("/proc").context("/proc")?.flatten().map(|entry| entry.path()) {
        let is_wanted = || std::fs::read_to_string(process.join("cgroup")).is_ok_and(|it| is_in(&it, container));
        // Asked again, because the process may have ended and its id been given to another one.
        if is_wanted()
            && let Ok(network) = File::open(process.join("ns/net"))
            && is_wanted()
        {
            return Ok(Some(network));
        }
    }
    Ok(None)
}

/// Runtimes name a container's cgroup after its id. CRI-O does so for its monitor too, which is in the node's network.
fn is_in(cgroups: &str, container: &str) -> bool {
    cgroups.contains(container) && !cgroups.contains("conmon")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn only_a_pod_whose_validation_runs_in_a_network_of_its_own_waits() {
        let waiting = |name: &str, state: &Value, host_network: bool| {
            let status = json!({"name": name, "containerID": "containerd://c0ffee", "state": state, "image": "", "imageID": "",
                "ready": false, "restartCount": 0});
            let spec = json!({"containers": [], "initContainers": [{"name": name}], "hostNetwork": host_network});
            let pod = json!({"spec": spec, "status": {"initContainerStatuses": [status]}});
            waiting_container(&serde_json::from_value(pod).unwrap()).map(str::to_owned)
        };
        let running = json!({"running": {}});
        assert_eq!(waiting(VALIDATION_CONTAINER, &running, false).as_deref(), Some("c0ffee"));
        assert_eq!(waiting(VALIDATION_CONTAINER, &running, true), None);
        assert_eq!(waiting(VALIDATION_CONTAINER, &json!({"terminated": {"exitCode": 0}}), false), None);
        assert_eq!(waiting("isthmus-capture", &running, false), None);
        let scopes = ["cri-containerd-c0ffee", "crio-c0ffee", "crio-conmon-c0ffee", "crio-beef"];
        assert_eq!(scopes.map(|it| is_in(&format!("0::/../{it}.scope\n"), "c0ffee")), [true, true, false, false]);
    }
}
