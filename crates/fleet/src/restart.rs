//! Starts one process of an existing fleet, and reconnects its network namespace if the process holds one.

use std::time::Duration;

use anyhow::Result;
use tokio::time::Instant;

use crate::handle::Fleet;
use crate::netns_setup;
use crate::plan::ProcessKind;
use crate::process::PidRecord;
use crate::wait::until_ready;

impl Fleet {
    /// Starts a process and waits until it is ready.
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
}
