//! Durable writes: each client has a connection to the leader, and sends its next write when the last is acknowledged.

use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, Result};
use tokio::task::JoinSet;

use crate::clusters::{Audience, Change, Clusters, Export};
use crate::options::Options;
use crate::store::{Client, Scenario, Store, TIMEOUT};
use crate::table::{Column, quantile};

const DISK_SAMPLES: usize = 200;

pub(crate) struct Writes {
    /// For each client. The first `keys` create its keys before the clock starts.
    changes: Vec<Vec<Change>>,
    keys: usize,
    dir: PathBuf,
}

impl Writes {
    pub(crate) fn sign(options: &Options, clusters: &Clusters) -> Result<Self> {
        let keys = options.exports.get();
        let each = keys + options.writes.get().div_ceil(clusters.count().isqrt());
        let of_client = |cluster| {
            let export = |write| Export { cluster, number: write % keys, audience: Audience::group_of(cluster) };
            (0..each).map(|write| clusters.sign(export(write), write + 1)).collect()
        };
        let changes = (0..clusters.count()).map(of_client).collect::<Result<_>>()?;
        Ok(Self { changes, keys, dir: options.dir.clone() })
    }

    fn sample_value(&self) -> &[u8] {
        self.changes[0][0].value.as_deref().unwrap_or_default()
    }

    /// Milliseconds to append a value to a file and sync it.
    fn probe_disk(&self) -> Result<Vec<f64>> {
        let mut file = tempfile::tempfile_in(&self.dir)?;
        let sample = |_| {
            let started = Instant::now();
            file.write_all(self.sample_value())?;
            file.sync_data()?;
            Ok(started.elapsed().as_secs_f64() * 1e3)
        };
        (0..DISK_SAMPLES).map(sample).collect()
    }
}

impl Scenario for Writes {
    fn title(&self) -> String {
        format!("durable writes of {} bytes, {} at a time", self.sample_value().len(), self.changes.len())
    }

    async fn run(&self, store: &mut dyn Store, column: &mut Column<'_>) -> Result<()> {
        let leader = store.leader().await?;
        let mut writers = Vec::new();
        for (cluster, changes) in self.changes.iter().enumerate() {
            let client = store.client(cluster, leader)?;
            client.write(&changes[..self.keys]).await?;
            writers.push(write_each(client, changes[self.keys..].to_vec()));
        }
        let disk = self.probe_disk()?;

        let (cpu, started) = (store.processes().cpu()?, Instant::now());
        let all = tokio::time::timeout(TIMEOUT, JoinSet::from_iter(writers).join_all()).await.context("writing")?;
        let (elapsed, cpu) = (started.elapsed(), store.processes().cpu()? - cpu);

        let latencies = all.into_iter().collect::<Result<Vec<_>>>()?.concat();
        let count = latencies.len() as f64;
        column.record("writes a second", count / elapsed.as_secs_f64());
        column.record("p50, ms", quantile(&latencies, 0.5));
        column.record("p99, ms", quantile(&latencies, 0.99));
        column.record("CPU of three nodes for a write, µs", cpu.as_secs_f64() * 1e6 / count);
        column.record("the disk alone: append and `fdatasync`, p50, ms", quantile(&disk, 0.5));
        Ok(())
    }
}

/// The milliseconds that each write took.
async fn write_each(client: Arc<dyn Client>, changes: Vec<Change>) -> Result<Vec<f64>> {
    let mut latencies = Vec::with_capacity(changes.len());
    for change in changes {
        let started = Instant::now();
        client.write(&[change]).await?;
        latencies.push(started.elapsed().as_secs_f64() * 1e3);
    }
    Ok(latencies)
}
