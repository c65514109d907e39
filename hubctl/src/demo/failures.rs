//! The second half: kills one component after another under load, and counts what clients observe.

use std::time::Duration;

use anyhow::{Context as _, Result};
use fleet::load::{recovery, summarize};
use fleet::plan::ProcessKind;
use fleet::{Fleet, process};
use hub_client::OperatorCredential;

use super::clock::Clock;
use super::report::{DemoReport, FailureReport};
use super::requests::{FROM, HOST};
use crate::output::{self, Table};

/// Load before the kill, so that pools are warm.
const WARMUP: Duration = Duration::from_millis(1500);
/// Duration of the load after the kill.
const OBSERVATION_TIME: Duration = Duration::from_secs(4);
/// A request that takes longer was disturbed.
const SLOW_REQUEST: Duration = Duration::from_millis(250);

pub(super) async fn run(fleet: &Fleet, rate: u32, clock: Clock, figures: &mut DemoReport) -> Result<()> {
    clock.print(&format!("now under {rate} requests per second from {FROM} to {HOST}"));
    let hub: Vec<String> =
        fleet.plan().processes().into_iter().filter(|p| p.kind == ProcessKind::Hub).map(|p| p.name).collect();
    let leader = leader(fleet).await?;
    let one = |name: &str| vec![name.to_owned()];
    let kills = [
        ("a gateway of east".to_owned(), one("east/gateway-1")),
        ("a gateway of west".to_owned(), one("west/gateway-1")),
        (format!("the hub's leader, {leader}"), one(&leader)),
        ("the whole hub".to_owned(), hub),
    ];
    let baseline = kill(fleet, rate, "nothing", &[], clock).await?;
    for (what, processes) in kills {
        let figure = kill(fleet, rate, &what, &processes, clock).await?;
        figures.failures.push(figure);
    }
    let mut table = Table::new(&["KILLED", "REQUESTS", "FAILED", "LONGEST WAIT", "RECOVERY"]);
    for figure in std::iter::once(&baseline).chain(&figures.failures) {
        let recovery = match figure.recovery_ms {
            _ if figure == &baseline => "-".to_owned(),
            0.0 => format!("none needed: no request over {} ms", SLOW_REQUEST.as_millis()),
            ms => format!("{ms:.0} ms"),
        };
        table.row([
            figure.killed.clone(),
            figure.requests.to_string(),
            figure.failed.to_string(),
            format!("{:.0} ms", figure.longest_wait_ms),
            recovery,
        ]);
    }
    output::text(&table.render())?;
    output::text(&too_busy(&baseline).unwrap_or_default())?;
    figures.baseline = Some(baseline);
    Ok(())
}

/// A warning if requests were disturbed although nothing was killed: then the other rows measure the machine.
fn too_busy(baseline: &FailureReport) -> Option<String> {
    let FailureReport { failed, longest_wait_ms, .. } = baseline;
    (*failed > 0 || baseline.recovery_ms > 0.0).then(|| {
        format!(
            "This machine is too busy to measure the effect of the kills: with nothing killed, {failed} requests \
             failed and one waited {longest_wait_ms:.0} ms. Use a lower --rate, or try again when the machine is \
             idle.\n"
        )
    })
}

/// The process that leads the hub now.
async fn leader(fleet: &Fleet) -> Result<String> {
    let hub = OperatorCredential::load(&fleet.layout.operator())?.client()?;
    let status = hub.status().await.context("the hub's leader is unknown")?;
    Ok(format!("hub-{}", status.leader_id))
}

async fn kill(fleet: &Fleet, rate: u32, what: &str, processes: &[String], clock: Clock) -> Result<FailureReport> {
    let running = fleet.start_load(FROM, &format!("http://{HOST}/load"), rate).await?;
    tokio::time::sleep(WARMUP).await;
    match processes {
        [] => clock.print("measuring a baseline with nothing killed"),
        _ => clock.print(&format!("killing {what} (SIGKILL)")),
    }
    let event = running.elapsed();
    let kill = process::parse_signal("KILL").context("no such signal")?;
    for process in processes {
        fleet.signal(process, kill).await?;
    }
    tokio::time::sleep(OBSERVATION_TIME).await;
    let records = running.stop().await?;
    let summary = summarize(&records);
    let result = recovery(&records, event, SLOW_REQUEST);
    clock.print(&format!(
        "{} requests, {} failed, longest wait {:.0} ms",
        summary.requests, summary.failed, summary.longest_ms
    ));
    for (error, count) in summary.errors.iter().take(3) {
        clock.print(&format!("  {count} × {error}"));
    }
    fleet.start_again(processes).await?;
    Ok(FailureReport {
        killed: what.to_owned(),
        requests: summary.requests,
        failed: summary.failed,
        requests_in_2s: result.requests_in_2s,
        failed_in_2s: result.failed_in_2s,
        failed_later: result.failed_later,
        longest_wait_ms: summary.longest_ms,
        recovery_ms: result.recovery_ms,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_machine_is_too_busy_if_requests_are_disturbed_without_a_kill() {
        let busy =
            |failed, recovery_ms| too_busy(&FailureReport { failed, recovery_ms, ..Default::default() }).is_some();
        assert_eq!([busy(0, 0.0), busy(1, 0.0), busy(0, 900.0)], [false, true, true]);
    }
}
