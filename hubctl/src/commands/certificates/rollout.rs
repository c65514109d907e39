//! Sends the roots of a step to the hub, and waits until everybody has them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::Result;
use api::hub::{ListCertificatesRequest, ListCertificatesResponse as Report, SetRootsRequest};
use hint::Hint;
use hub_client::{Code, HubClient};
use tokio::time::Instant;

use super::authority::Authority;
use super::progress::{Party, Step};
use crate::output::note;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// What happens if somebody has not taken a step in time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnTimeout {
    Fail,
    GoOn,
}

pub(super) struct Rollout {
    /// Timeout of each step.
    timeout: Duration,
    pub(super) on_timeout: OnTimeout,
    /// Parties that timed out, which later steps do not wait for.
    given_up: BTreeSet<Party>,
}

impl Rollout {
    pub(super) fn new(timeout: Duration, on_timeout: OnTimeout) -> Self {
        Self { timeout, on_timeout, given_up: BTreeSet::new() }
    }

    /// Returns the report that showed the step as taken.
    pub(super) async fn reach(&mut self, authority: &Authority, step: &Step<'_>) -> Result<Report> {
        let hub = &authority.client().await?;
        let retired = authority.retired_roots()?;
        send(hub, step.request(&observe(hub).await?, &retired)).await?;
        let (began, mut told) = (Instant::now(), Instant::now());
        loop {
            // Before asking: only a report from after the timeout counts against anybody.
            let overdue = began.elapsed() >= self.timeout;
            let report = observe(hub).await?;
            let mut pending = step.pending(&report);
            let has_quorum = step.has_quorum(&report);
            pending.retain(|party, _| !has_quorum || !self.given_up.contains(party));
            if has_quorum && pending.is_empty() {
                return Ok(report);
            }
            if overdue && has_quorum && self.on_timeout == OnTimeout::GoOn {
                note(&format!("continuing without:{}", lines(&pending)));
                self.given_up.extend(pending.into_keys());
                return Ok(report);
            }
            if overdue {
                return Err(Hint::error(format!("still waiting for:{}", lines(&pending)), hint(step, &report)));
            }
            if told.elapsed() >= PROGRESS_INTERVAL {
                note(&format!("waiting for:{}", lines(&pending)));
                told = Instant::now();
            }
            send(hub, step.request(&report, &retired)).await?;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// What the hub has now, confirmed by a quorum.
pub(super) async fn observe(hub: &HubClient) -> Result<Report> {
    Ok(hub.list_certificates(ListCertificatesRequest { stale: false }).await?)
}

async fn send(hub: &HubClient, request: Option<SetRootsRequest>) -> Result<()> {
    let Some(request) = request else { return Ok(()) };
    match hub.set_roots(request).await {
        // The node has a generation that the next report shows.
        Err(error) if error.code() == Some(Code::Aborted) => Ok(()),
        sent => Ok(sent?),
    }
}

fn hint(step: &Step<'_>, report: &Report) -> &'static str {
    match step {
        Step::ShareKey(_) => "these nodes get the key from the other nodes as soon as they are reachable",
        _ if step.has_quorum(report) => {
            "the hub keeps working; run this command again to resume, or add --force to continue without them, \
             which cuts them off"
        }
        _ => "a majority of the voters is required, even with --force; run this command again to resume",
    }
}

fn lines(pending: &BTreeMap<Party, String>) -> String {
    pending.iter().map(|(party, why)| format!("\n  {party}: {why}")).collect()
}
