//! Takes a fleet down: removes all its processes, files and claims, also after a crash of the fleet or its starter.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hint::Hint;
use rustix::process::Signal;
use tokio::time::Instant;

use crate::block::{self, Claim};
use crate::handle::Fleet;
use crate::kind::KindCluster;
use crate::plan::ProcessKind;
use crate::process::{PidRecord, processes_of_instance};
use crate::wait::POLL_INTERVAL;

/// How long processes may drain before they are killed.
pub const GRACE: Duration = Duration::from_secs(3);

/// What was taken down.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct DownSummary {
    /// The removed directory.
    pub directory: PathBuf,
    /// Processes that were ended.
    pub ended: usize,
    /// How many of the processes had to be killed.
    pub killed: usize,
    /// Clusters of kind that were deleted.
    pub clusters: usize,
}

/// Ends every process of the fleet in `directory`, then removes the directory and the claim on its addresses.
pub async fn down(directory: &Path, registry: &Path, grace: Duration) -> Result<DownSummary> {
    let directory = std::path::absolute(directory)?;
    let claim = block::claims(registry).into_iter().find(|claim| claim.directory == directory);
    let (instance, block) = identify(&directory, claim)?;
    let (ended, killed) = end_all(&directory, &instance, grace).await?;
    let mut clusters = 0;
    if let Some(fleet) = Fleet::open(&directory).ok().filter(|fleet| fleet.layout.kubeconfig().exists()) {
        for cluster in KindCluster::all(&fleet) {
            cluster.delete().await?;
            clusters += 1;
        }
    }
    block::release(registry, block, &instance)?;
    if directory.exists() {
        std::fs::remove_dir_all(&directory).with_context(|| format!("cannot remove {}", directory.display()))?;
    }
    Ok(DownSummary { directory, ended, killed, clusters })
}

/// The instance and its block, from `fleet.json` or, if the starter crashed before it was written, from the claim.
/// Fails without either: the directory belongs to no fleet and must not be touched.
fn identify(directory: &Path, claim: Option<Claim>) -> Result<(String, u8)> {
    match (Fleet::open(directory), claim) {
        (Ok(fleet), _) => Ok((fleet.state.instance, fleet.state.plan.block)),
        (Err(_), Some(claim)) => Ok((claim.instance, claim.block)),
        (Err(_), None) => {
            let message = format!("{} is not the directory of a fleet", directory.display());
            Err(Hint::error(message, "`hubctl fleet list` shows the fleets"))
        }
    }
}

async fn end_all(directory: &Path, instance: &str, grace: Duration) -> Result<(usize, usize)> {
    let mut processes: BTreeMap<(i32, u64), PidRecord> = BTreeMap::new();
    let mut alive = alive(directory, instance);
    // Pause processes last: draining processes still need their links. They are killed below.
    let holders = holders(directory);
    alive.retain(|record| !holders.contains(record));
    processes.extend(holders.iter().map(|record| ((record.pid, record.start_time), *record)));
    for record in &alive {
        record.signal(Signal::TERM)?;
        // A stopped process sees TERM only once it continues.
        record.signal(Signal::CONT)?;
    }
    processes.extend(alive.iter().map(|record| ((record.pid, record.start_time), *record)));
    let deadline = Instant::now() + grace;
    while !alive.is_empty() && Instant::now() < deadline {
        tokio::time::sleep(POLL_INTERVAL / 2).await;
        alive.retain(PidRecord::is_alive);
    }
    let mut killed = 0;
    let deadline = Instant::now() + Duration::from_secs(10);
    // Looked up again every time: a shell may have started a process between the two signals.
    loop {
        let left = self::alive(directory, instance);
        if left.is_empty() {
            return Ok((processes.len(), killed));
        }
        if Instant::now() >= deadline {
            let pids: Vec<_> = left.iter().map(|record| record.pid.to_string()).collect();
            let message = format!("processes {} did not exit", pids.join(", "));
            return Err(Hint::error(message, "inspect them with `ps`; then run `hubctl fleet down` again"));
        }
        for record in &left {
            processes.insert((record.pid, record.start_time), *record);
            let killed_now = record.signal(Signal::KILL)? && !holders.contains(record);
            killed += usize::from(killed_now);
        }
        let batch = Instant::now() + Duration::from_secs(2);
        while left.iter().any(PidRecord::is_alive) && Instant::now() < batch {
            tokio::time::sleep(POLL_INTERVAL / 8).await;
        }
    }
}

/// The pause processes of a fleet.
fn holders(directory: &Path) -> Vec<PidRecord> {
    let Ok(fleet) = Fleet::open(directory) else { return Vec::new() };
    let processes = fleet.plan().processes();
    let pauses = processes.iter().filter(|process| process.kind == ProcessKind::Pause);
    pauses.filter_map(|process| fleet.record(&process.name)).filter(PidRecord::is_alive).collect()
}

/// Recorded processes, and unrecorded ones with the instance id.
fn alive(directory: &Path, instance: &str) -> Vec<PidRecord> {
    let mut records: Vec<PidRecord> = Vec::new();
    let mut open = vec![directory.join("run")];
    while let Some(next) = open.pop() {
        for entry in std::fs::read_dir(&next).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() {
                open.push(path);
            } else {
                records.extend(PidRecord::load(&path).filter(PidRecord::is_alive));
            }
        }
    }
    for record in processes_of_instance(instance) {
        if !records.contains(&record) {
            records.push(record);
        }
    }
    records
}
