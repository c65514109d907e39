//! The steps of the demo that need a running fleet: requests, a slow cluster, a rollout, then failures.

use anyhow::Result;
use fleet::Fleet;

use super::clock::Clock;
use super::report::DemoReport;
use super::{failures, requests, rollout, slow_cluster};
use crate::cli::Demo;

/// Runs the demo on a fleet that is up and can be reached.
pub(super) async fn run_scenario(options: &Demo, fleet: &Fleet, clock: Clock, figures: &mut DemoReport) -> Result<()> {
    requests::run(fleet, clock, figures).await?;
    if !options.no_failures {
        figures.slow_cluster = slow_cluster::run(fleet, clock).await?;
        figures.rollout = Some(rollout::run(fleet, clock).await?);
        failures::run(fleet, options.rate, clock, figures).await?;
    }
    Ok(())
}
