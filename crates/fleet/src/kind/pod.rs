//! Access to the pod of a workload or component, through `kubectl`.

use std::net::SocketAddr;
use std::process::Stdio;

use anyhow::{Context, Result};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

use super::containers::find;
use crate::handle::Fleet;
use crate::network_mode::NetworkMode;
use crate::plan::ProcessPlan;

/// The port that the injector gives the explicit proxy.
const EXPLICIT_PORT: u16 = 15004;

/// The explicit proxy of a sidecar, which this machine reaches until the value is dropped.
#[derive(Debug)]
pub struct ExplicitProxy {
    /// Where to connect.
    pub address: SocketAddr,
    _port_forward: Option<Child>,
}

impl ExplicitProxy {
    /// The explicit proxy of `<cluster>/<workload>` or `<cluster>/<pod>`, in any network mode.
    pub async fn of(fleet: &Fleet, workload: &str) -> Result<Self> {
        let (_, pod) = fleet.meshed_pod(workload)?;
        if fleet.plan().ground != NetworkMode::Kind {
            return Ok(Self { address: pod.proxy(), _port_forward: None });
        }
        let (cluster, found) = find(fleet, &application(fleet, workload)?).await?;
        let mut command = cluster.kubectl();
        command.args(["port-forward", "--address=127.0.0.1", "-n", &found[0].namespace, &found[0].pod]);
        command.arg(format!(":{EXPLICIT_PORT}")).stdin(Stdio::null()).stdout(Stdio::piped());
        let mut child = command.kill_on_drop(true).spawn().context("cannot run kubectl")?;
        let mut lines = BufReader::new(child.stdout.take().context("kubectl has no output")?).lines();
        let first = lines.next_line().await?.unwrap_or_default();
        let address =
            first.split(' ').find_map(|word| word.parse().ok()).context("kubectl did not report a forwarded port")?;
        // It writes a line for each connection, and would end if nobody read it.
        tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
        Ok(Self { address, _port_forward: Some(child) })
    }
}

/// A command that runs its further arguments in the application's container of a workload.
pub async fn exec_command(fleet: &Fleet, workload: &str) -> Result<Command> {
    let (cluster, found) = find(fleet, &application(fleet, workload)?).await?;
    let mut command = cluster.kubectl();
    command.args(["exec", "--stdin", "-n", &found[0].namespace, &found[0].pod, "-c", found[0].name, "--"]);
    Ok(command)
}

/// A command that prints what a process wrote; the lines of replicas begin with their pod.
pub async fn logs_command(fleet: &Fleet, process: &ProcessPlan) -> Result<Command> {
    let (cluster, found) = find(fleet, process).await?;
    let mut command = cluster.kubectl();
    command.args(["logs", "--tail=-1", "-n", &found[0].namespace, "-c", found[0].name]);
    match found.as_slice() {
        [only] => command.arg(&only.pod),
        _ => command.args(["--prefix", &format!("--selector=app.kubernetes.io/name={}", found[0].name)]),
    };
    Ok(command)
}

fn application(fleet: &Fleet, workload: &str) -> Result<ProcessPlan> {
    let (cluster, pod) = fleet.pod(workload)?;
    fleet.process(&format!("{}/{}/app", cluster.name, pod.name))
}
