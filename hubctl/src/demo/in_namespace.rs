//! The part of the demo that talks to the fleet, run inside the fleet's network if it cannot be reached from outside.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fleet::Fleet;
use serde::{Deserialize, Serialize};

use super::clock::Clock;
use super::report::DemoReport;
use super::scenario::run_scenario;
use crate::cli::Demo;
use crate::reexec;

/// What the outer process passes to the inner one.
#[derive(Debug, Serialize, Deserialize)]
struct HandoverState {
    /// The directory of the fleet.
    fleet: PathBuf,
    /// Seconds since the start of the demo.
    seconds: f64,
    /// The measurements so far.
    figures: DemoReport,
}

/// Continues the demo in a process inside the fleet's management namespace, and takes over its measurements.
pub(super) async fn run_in_namespace(
    options: &Demo,
    fleet: &Fleet,
    clock: Clock,
    figures: &mut DemoReport,
) -> Result<()> {
    let so_far =
        HandoverState { fleet: fleet.layout.root().to_owned(), seconds: clock.seconds(), figures: figures.clone() };
    let mut arguments = vec!["demo".to_owned(), "--inside".to_owned(), serde_json::to_string(&so_far)?];
    arguments.extend(["--rate".to_owned(), options.rate.to_string()]);
    arguments.extend(options.no_failures.then(|| "--no-failures".to_owned()));
    let mut command = tokio::process::Command::from(reexec::reexec_command(fleet, arguments)?);
    let status = command.kill_on_drop(true).status().await.context("cannot run nsenter")?;
    if !status.success() {
        bail!("the demo failed inside the fleet's network");
    }
    let path = report_path(fleet);
    let text = std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
    *figures = serde_json::from_slice(&text).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(())
}

/// The inner process.
pub(super) async fn resume(options: &Demo, so_far: &str) -> Result<u8> {
    let HandoverState { fleet, seconds, mut figures } =
        serde_json::from_str(so_far).context("--inside is for internal use by hubctl")?;
    let now = Instant::now();
    let clock = Clock(now.checked_sub(Duration::from_secs_f64(seconds)).unwrap_or(now));
    let fleet = Fleet::open(&fleet)?;
    run_scenario(options, &fleet, clock, &mut figures).await?;
    let path = report_path(&fleet);
    std::fs::write(&path, serde_json::to_vec(&figures)?).with_context(|| format!("cannot write {}", path.display()))?;
    Ok(0)
}

fn report_path(fleet: &Fleet) -> PathBuf {
    fleet.layout.root().join("figures.json")
}
