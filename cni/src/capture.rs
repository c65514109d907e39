//! Applies the ruleset in the network namespace of a pod.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write as _;
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use injection::VALIDATION_CONTAINER;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

/// Where the node agent keeps the configuration that all sidecars have.
pub(crate) const CONFIG_FILE: &str = "/var/lib/isthmus/sidecar.yaml";

/// The place among the pod's init containers from which on it needs the capture; `None` if it leaves it to nobody.
pub(crate) fn validation_index(pod: &Pod) -> Option<usize> {
    let spec = pod.spec.as_ref().filter(|spec| spec.host_network != Some(true))?;
    spec.init_containers.as_ref()?.iter().position(|container| container.name == VALIDATION_CONTAINER)
}

/// Does in `network` what the pod's own init container would.
pub(crate) async fn apply(pod: &Pod, network: File) -> Result<()> {
    let of_istio = pod.annotations().iter().filter(|(name, _)| name.contains("istio.io/"));
    let annotations = serde_json::to_vec(&of_istio.collect::<BTreeMap<_, _>>())?;
    let (done, outcome) = tokio::sync::oneshot::channel();
    // A thread of its own, for it stays in that namespace.
    std::thread::Builder::new().spawn(move || done.send(apply_in(&network, &annotations)))?;
    outcome.await?
}

fn apply_in(network: &File, annotations: &[u8]) -> Result<()> {
    let of_node = std::fs::metadata("/proc/1/ns/net").context("the node's network namespace is not known")?;
    ensure!(network.metadata()?.ino() != of_node.ino(), "the pod is in the node's network namespace");
    move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network))?;
    let mut command = Command::new("isthmus-sidecar");
    command.args(["capture", "apply", "--validation"]).args(injection::capture_arguments(CONFIG_FILE, "/dev/stdin"));
    let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().context("isthmus-sidecar")?;
    let written = child.stdin.take().map_or(Ok(()), |mut stdin| stdin.write_all(annotations));
    let output = child.wait_with_output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(written?)
}
