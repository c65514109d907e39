//! `fleet exec`, `fleet forward` and the echo server.

use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;

use anyhow::{Context as _, Result};
use fleet::forward::Forward;
use fleet::kind::ExplicitProxy;
use fleet::{Fleet, NetworkMode, handle, process};
use probe::parse_target;
use tokio::signal::unix::{SignalKind, signal};

use crate::output::{self, note};
use crate::reexec;

/// Runs a command whose traffic goes through the workload's sidecar, and takes over its exit code.
pub(super) async fn exec(fleet: &Fleet, workload: &str, command: &[String]) -> Result<u8> {
    let words = match fleet.plan().ground {
        NetworkMode::Netns => [fleet.enter_here(&namespace(fleet, workload)?)?, command.to_vec()].concat(),
        _ => command.to_vec(),
    };
    let (program, arguments) = words.split_first().context("the command is empty")?;
    let mut child = tokio::process::Command::new(program);
    child.args(arguments).env("PATH", process::path_with_sbin()).stdin(Stdio::inherit());
    environment(fleet, workload, &mut child)?;
    let status = match child.status().await {
        // The exit code of a shell.
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            note(&format!("error: command {program:?} not found"));
            return Ok(127);
        }
        status => status.with_context(|| format!("cannot run {program}"))?,
    };
    if !status.success()
        && let Some(hint) = super::local_name::hint(fleet, workload, command)
    {
        note(&hint);
    }
    Ok(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1))
}

/// The namespace of a workload's first pod, of a pod, or any other.
fn namespace(fleet: &Fleet, reference: &str) -> Result<String> {
    match fleet.pod(reference) {
        Ok((cluster, pod)) => Ok(format!("{}/{}", cluster.name, pod.name)),
        Err(_) => Ok(fleet.namespace(reference)?.name),
    }
}

/// Sets the variables of the workload's application and, without traffic capture, the proxy variables of its sidecar.
fn environment(fleet: &Fleet, workload: &str, child: &mut tokio::process::Command) -> Result<()> {
    let pod = fleet.pod(workload);
    let (cluster, pod) = match (pod, fleet.plan().ground) {
        (Ok(found), _) => found,
        (Err(_), NetworkMode::Netns) => return Ok(()),
        (Err(error), _) => return Err(error),
    };
    if fleet.plan().ground == NetworkMode::Loopback {
        fleet.meshed_pod(workload)?;
    }
    child.envs(pod.environment(&cluster.name));
    if fleet.plan().ground == NetworkMode::Netns {
        process::PROXY_VARIABLES.iter().for_each(|name| _ = child.env_remove(name));
        return Ok(());
    }
    let proxy = pod.proxy();
    for name in process::PROXY_VARIABLES {
        // Loopback names and addresses go through the sidecar too: here they are the mesh.
        let value = match name.to_lowercase().as_str() {
            "no_proxy" => String::new(),
            // socks5h: the sidecar resolves names, through the cluster's shim.
            "all_proxy" => format!("socks5h://{proxy}"),
            _ => format!("http://{proxy}"),
        };
        child.env(name, value);
    }
    Ok(())
}

/// Forwards until Ctrl-C.
pub(super) async fn forward(fleet: &Fleet, workload: &str, target: &str, local: SocketAddr) -> Result<u8> {
    let proxy = ExplicitProxy::of(fleet, workload).await?;
    let (host, port) = parse_target(target)?;
    let destination = format!("{host}:{port}");
    let warn = |error| note(&format!("warning: {error}"));
    let listener = reexec::listener(local)?;
    let forward = Forward::start(tokio::net::TcpListener::from_std(listener)?, proxy.address, (host, port), warn)?;
    output::text(&format!("{}\n", forward.local))?;
    note(&format!("forwarding {} to {destination} as {workload}; press Ctrl-C to stop", forward.local));
    tokio::signal::ctrl_c().await?;
    Ok(0)
}

/// Updates the rules of unmeshed pods until SIGTERM or Ctrl-C; they stay in effect.
pub(super) async fn kube_proxy(fleet: &Fleet, cluster: &str) -> Result<u8> {
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        _ = terminate.recv() => Ok(0),
        _ = tokio::signal::ctrl_c() => Ok(0),
        ended = fleet::kube_proxy::run(fleet, cluster, note) => ended.map(|()| 0),
    }
}

/// Becomes the echo server.
pub(super) fn echo(ports: &[String]) -> Result<u8> {
    let program = handle::find_binaries()?.join(handle::PLAYGROUND);
    let ports = ports.iter().flat_map(|port| ["--port", port]);
    let error = std::process::Command::new(&program).arg("echo").args(ports).exec();
    Err(error).with_context(|| format!("cannot run {}", program.display()))
}
