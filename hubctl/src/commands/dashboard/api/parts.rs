//! The parts of a document, each of which may fail or stall.

use std::time::Duration;

use admin_api::live::Problem;
use anyhow::{Result, anyhow};

use crate::failure;

/// How long the console waits for one part of a document.
pub(super) const PART_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs one part of a document. `cluster` is empty for the hub.
pub(super) async fn part<T>(cluster: &str, what: &str, work: impl Future<Output = Result<T>>) -> Result<T, Problem> {
    part_within(PART_TIMEOUT, cluster, what, work).await
}

pub(super) async fn part_within<T>(
    timeout: Duration,
    cluster: &str,
    what: &str,
    work: impl Future<Output = Result<T>>,
) -> Result<T, Problem> {
    let outcome = tokio::time::timeout(timeout, Box::pin(work)).await;
    outcome.unwrap_or_else(|_| Err(anyhow!("no response within {} s", timeout.as_secs()))).map_err(|error| Problem {
        cluster: cluster.to_owned(),
        message: format!("cannot read {what}: {}", failure::of(&error).error),
    })
}

/// The parts that succeeded. The others are added to `problems`.
pub(super) fn successes<T>(parts: impl IntoIterator<Item = Result<T, Problem>>, problems: &mut Vec<Problem>) -> Vec<T> {
    parts.into_iter().filter_map(|part| part.map_err(|problem| problems.push(problem)).ok()).collect()
}
