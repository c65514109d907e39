//! Creates and connects the namespaces of a fleet with `ground: netns`, as planned by [`crate::network`].

use anyhow::{Context, Result};
use hint::Hint;
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;

use crate::handle::Fleet;
use crate::network::{self, Namespace, NamespaceRole};
use crate::plan::ProcessKind;
use crate::process::write_atomic;
use crate::wait::until_all_ready;

/// Creates all namespaces and links. Returns when every namespace is set up.
pub async fn create_namespaces(fleet: &Fleet, deadline: Instant) -> Result<()> {
    let all = network::namespaces(fleet.plan());
    all.iter().try_for_each(|namespace| write(fleet, namespace))?;
    // Each namespace needs its parent's process, so they start in rank order.
    for rank in 0..3 {
        let same_rank: Vec<_> = all.iter().filter(|namespace| self::rank(namespace) == rank).collect();
        let mut processes = Vec::new();
        for namespace in same_rank {
            let process = fleet.process(&namespace.pause_process())?;
            fleet.spawn(&process).with_context(|| format!("{} cannot be created", namespace.name))?;
            processes.push(process);
        }
        until_all_ready(&fleet.layout, &processes, deadline).await?;
    }
    for step in [link, connect] {
        for namespace in &all {
            batch(fleet, namespace, &step(fleet, namespace, &all)?).await?;
        }
    }
    let planned = fleet.plan().processes();
    let links: Vec<_> = planned.into_iter().filter(|process| process.kind == ProcessKind::Wan).collect();
    for link in &links {
        fleet.spawn(link).with_context(|| format!("{} cannot be created", link.name))?;
    }
    until_all_ready(&fleet.layout, &links, deadline).await
}

/// Removes the link of a namespace without a pause process from its parent; processes may still run in the namespace.
pub async fn disconnect(fleet: &Fleet, name: &str) -> Result<()> {
    let namespace = fleet.namespace(name)?;
    match (namespace.role, namespace.parent(fleet.plan())) {
        (NamespaceRole::Member(_), Some(parent)) => {
            let parent = fleet.namespace(&parent)?;
            // Usually it disappeared with the namespace. If it remains for another reason, the setup reports it.
            let _gone = batch(fleet, &parent, &network::disconnect(&namespace)).await;
            Ok(())
        }
        (NamespaceRole::Member(_), None) => Ok(()),
        _ => {
            let message = format!("{name} cannot be created again: the other namespaces depend on it");
            Err(Hint::error(message, "take the fleet down and up again"))
        }
    }
}

/// Connects a namespace that was created again.
pub async fn reconnect(fleet: &Fleet, name: &str) -> Result<()> {
    let namespace = fleet.namespace(name)?;
    let all = network::namespaces(fleet.plan());
    let Some(parent) = namespace.parent(fleet.plan()) else { return Ok(()) };
    let parent = fleet.namespace(&parent)?;
    batch(fleet, &parent, &connect(fleet, &parent, &all)?).await
}

fn rank(namespace: &Namespace) -> u8 {
    match namespace.role {
        NamespaceRole::Node => 0,
        NamespaceRole::Fabric(_) => 1,
        NamespaceRole::Member(_) => 2,
    }
}

/// Writes the files from which a namespace is set up.
pub(crate) fn write(fleet: &Fleet, namespace: &Namespace) -> Result<()> {
    let (plan, directory) = (fleet.plan(), fleet.layout.namespace(&namespace.name));
    if let NamespaceRole::Member(address) = namespace.role {
        write_atomic(&directory.join("resolv.conf"), network::resolv_conf(plan, address).as_bytes())?;
        write_atomic(&directory.join("hosts"), network::hosts(namespace, address).as_bytes())?;
    }
    write_atomic(&directory.join("setup.sh"), network::setup(plan, namespace, &directory).as_bytes())
}

fn link(fleet: &Fleet, namespace: &Namespace, _: &[Namespace]) -> Result<String> {
    let holder = |name: &str| fleet.holder(name).map(|record| record.pid);
    network::link(fleet.plan(), namespace, &holder)
}

fn connect(fleet: &Fleet, namespace: &Namespace, all: &[Namespace]) -> Result<String> {
    Ok(network::connect(fleet.plan(), namespace, all))
}

/// Runs lines of `ip -batch` in a namespace.
async fn batch(fleet: &Fleet, namespace: &Namespace, lines: &str) -> Result<()> {
    if lines.is_empty() {
        return Ok(());
    }
    let words = fleet.enter(&namespace.name)?;
    let mut command = tokio::process::Command::new(&words[0]);
    command.env("PATH", crate::process::path_with_sbin());
    command.args(&words[1..]).args(["ip", "-batch", "-"]).stdin(std::process::Stdio::piped());
    command.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn().context("cannot run nsenter")?;
    let mut input = child.stdin.take().context("ip has no standard input")?;
    input.write_all(lines.as_bytes()).await?;
    drop(input);
    let output = child.wait_with_output().await?;
    if output.status.success() {
        return Ok(());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let message =
        format!("cannot configure the network of namespace {}: {}", namespace.name, stderr.trim().replace('\n', "; "));
    Err(Hint::error(
        message,
        "check whether another program changes the fleet's namespaces, then take the fleet down and up again",
    ))
}
