//! Stops and starts processes of an existing fleet.

use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use tokio::time::{Instant, sleep};

use crate::handle::Fleet;
use crate::plan::ProcessKind;
use crate::process::PidRecord;
use crate::wait::{POLL_INTERVAL, until_all_ready, until_ready};
use crate::{converge, netns_setup};

/// How long processes may take to exit, or to be ready again with the mesh converged.
const TIMEOUT: Duration = Duration::from_secs(60);

impl Fleet {
    /// Starts a process and waits until it is ready. Reconnects its network namespace if it holds one.
    pub async fn start(&self, name: &str, within: Duration) -> Result<PidRecord> {
        let process = self.process(name)?;
        self.check_claim()?;
        if let (ProcessKind::Pause, Some(namespace)) = (process.kind, &process.namespace) {
            netns_setup::disconnect(self, namespace).await?;
        }
        let record = self.spawn(&process)?;
        let deadline = Instant::now() + within;
        until_ready(&self.layout, &process, deadline).await?;
        if let (ProcessKind::Pause, Some(namespace)) = (process.kind, &process.namespace) {
            netns_setup::reconnect(self, namespace).await?;
        }
        Ok(record)
    }

    /// The process names of the east-west gateways.
    pub fn gateway_names(&self) -> Vec<String> {
        let clusters = self.plan().clusters.iter();
        clusters.flat_map(|cluster| cluster.gateways.iter().map(|it| format!("{}/{}", cluster.name, it.name))).collect()
    }

    /// Sends SIGTERM to all at once, and returns how long they took to exit.
    pub async fn terminate(&self, processes: &[impl AsRef<str>]) -> Result<Duration> {
        let began = Instant::now();
        let mut records = Vec::new();
        for name in processes {
            records.push(self.signal(name.as_ref(), Signal::TERM).await?);
        }
        while records.iter().any(PidRecord::is_alive) {
            ensure!(began.elapsed() < TIMEOUT, "a process did not exit after SIGTERM");
            sleep(POLL_INTERVAL / 2).await;
        }
        Ok(began.elapsed())
    }

    /// Starts all at once (hub nodes are ready only together), then waits for each and for the mesh.
    pub async fn start_again(&self, processes: &[impl AsRef<str>]) -> Result<()> {
        let mut started = Vec::new();
        for name in processes {
            let process = self.process(name.as_ref())?;
            self.spawn(&process)?;
            started.push(process);
        }
        let deadline = Instant::now() + TIMEOUT;
        until_all_ready(&self.layout, &started, deadline).await?;
        converge::wait_converged(self, deadline).await
    }
}
