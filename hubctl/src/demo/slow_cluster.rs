//! East's pod of a service becomes slow but stays ready, first without and then with `overflow.onLoad`.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fleet::Fleet;
use fleet::load::{RequestRecord, summarize};
use probe::call::Call;
use tokio::io::AsyncWriteExt as _;

use super::clock::Clock;
use super::report::SlowClusterReport;
use super::requests::FROM;

const POLICY: &str = "{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {name: ratings}, \
    spec: {services: [ratings], overflow: {onLoad: true}}}";
/// Requests a second, twice as many as the slow pod can serve.
const RATE: u32 = 40;
const SLOW_MS: u32 = 2000 / RATE;
/// The sidecar learns the usual latency in this time.
const CALM_TIME: Duration = Duration::from_secs(1);
const SLOW_TIME: Duration = Duration::from_secs(3);

pub(super) async fn run(fleet: &Fleet, clock: Clock) -> Result<Vec<SlowClusterReport>> {
    load(fleet, CALM_TIME).await?;
    clock
        .print(&format!("east's ratings becomes slow: it gets {RATE} requests per second, and can serve {}", RATE / 2));
    slow_down(fleet, SLOW_MS).await?;
    let before = measure(fleet, false, clock).await?;
    change_policy(fleet, "apply").await?;
    let after = measure(fleet, true, clock).await?;
    change_policy(fleet, "delete").await?;
    slow_down(fleet, 0).await?;
    Ok(vec![before, after])
}

async fn load(fleet: &Fleet, time: Duration) -> Result<Vec<RequestRecord>> {
    let running = fleet.start_load(FROM, "http://ratings.default.svc.clusterset.local:9080/", RATE).await?;
    tokio::time::sleep(time).await;
    running.stop().await
}

async fn measure(fleet: &Fleet, on_load: bool, clock: Clock) -> Result<SlowClusterReport> {
    let records = load(fleet, SLOW_TIME).await?;
    let summary = summarize(&records);
    let spilled = records.iter().filter(|record| record.cluster == "west").count();
    let policy = if on_load { "with overflow.onLoad" } else { "by default" };
    clock.print(&format!(
        "{policy}: west served {spilled} of {} requests, {} failed, longest wait {:.0} ms",
        summary.requests, summary.failed, summary.longest_ms
    ));
    Ok(SlowClusterReport {
        on_load,
        requests: summary.requests,
        failed: summary.failed,
        spilled,
        longest_wait_ms: summary.longest_ms,
    })
}

async fn slow_down(fleet: &Fleet, milliseconds: u32) -> Result<()> {
    let url = format!("http://ratings.default.svc.cluster.local:9080/control/slow/{milliseconds}");
    let reply = Box::pin(Call::get(fleet.meshed_pod(FROM)?.1.proxy(), &url)?.send()).await?;
    ensure!(reply.status.is_some_and(|status| status.is_success()), "{url} answered {:?}", reply.status);
    Ok(())
}

/// `fleet apply` and `fleet delete` wait until the sidecars have the change.
async fn change_policy(fleet: &Fleet, verb: &str) -> Result<()> {
    let mut command = tokio::process::Command::new(fleet::executable::own_path()?);
    command.arg("--fleet").arg(fleet.layout.root()).args(["fleet", verb, "east", "-f", "-"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    child.stdin.take().context("the command has no input")?.write_all(POLICY.as_bytes()).await?;
    let output = child.wait_with_output().await?;
    ensure!(output.status.success(), "cannot {verb} the policy: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}
