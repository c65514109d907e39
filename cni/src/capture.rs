//! Applies the ruleset in the network namespace of a pod.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write as _;
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use injection::{CAPTURE_DNS_VARIABLE, PROXY_USER, VALIDATION_CONTAINER};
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
    let of_capture = pod.annotations().iter().filter(|(name, _)| injection::is_capture_annotation(name));
    let annotations = serde_json::to_vec(&of_capture.collect::<BTreeMap<_, _>>())?;
    let command = command(pod);
    let (done, outcome) = tokio::sync::oneshot::channel();
    // A thread of its own, for it stays in that namespace.
    std::thread::Builder::new().spawn(move || done.send(apply_in(&network, command, &annotations)))?;
    outcome.await?
}

/// Of the pod's text it passes on nothing: the command runs with the privileges of the node.
fn command(pod: &Pod) -> Command {
    let validation = validation_index(pod).and_then(|index| pod.spec.as_ref()?.init_containers.as_ref()?.get(index));
    // The injector gives that container the sidecar's user.
    let user = validation.and_then(|container| container.security_context.as_ref()?.run_as_user);
    let mut command = Command::new("isthmus-sidecar");
    command.args(["capture", "apply", "--validation"]);
    command.args(injection::capture_arguments(CONFIG_FILE, "/dev/stdin", user.unwrap_or(PROXY_USER)));
    if injection::sidecar_variable(pod, CAPTURE_DNS_VARIABLE).is_some() {
        // The rules do not depend on where the shim is.
        command.env(CAPTURE_DNS_VARIABLE, "shim");
    }
    command
}

fn apply_in(network: &File, mut command: Command, annotations: &[u8]) -> Result<()> {
    let of_node = std::fs::metadata("/proc/1/ns/net").context("the node's network namespace is not known")?;
    ensure!(network.metadata()?.ino() != of_node.ino(), "the pod is in the node's network namespace");
    move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network))?;
    let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().context("isthmus-sidecar")?;
    let written = child.stdin.take().map_or(Ok(()), |mut stdin| stdin.write_all(annotations));
    let output = child.wait_with_output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(written?)
}
