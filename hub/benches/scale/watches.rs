//! A mesh of many clusters. Each time ends when the last agent holds exactly what is exported to it.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use tokio::task::JoinSet;

use crate::agents::{Agents, Written};
use crate::clusters::{Audience, Change, Clusters, Export, GROUP_SIZE};
use crate::options::{Options, Part};
use crate::processes::NODES;
use crate::store::{Client, Mirror, Scenario, Store};
use crate::table::{Column, quantile};

const FAN_OUT_CHANGES: usize = 10;
const WRITERS: usize = 64;

/// Changes of one cluster.
type Transaction = Vec<Change>;

pub(crate) struct Watches {
    public: usize,
    /// By cluster.
    exports: Vec<Transaction>,
    fan_out: Vec<Change>,
    outages: Vec<Outage>,
}

struct Outage {
    part: Part,
    /// One cluster of every group withdraws an export and adds another, so that every agent misses both.
    missed: Vec<Transaction>,
}

impl Watches {
    pub(crate) fn sign(options: &Options, clusters: &Clusters, public: usize) -> Result<Self> {
        let each = options.exports.get();
        let export = |cluster, number| {
            let audience = if cluster < public { Audience::Everybody } else { Audience::group_of(cluster) };
            Export { cluster, number, audience }
        };
        let all_of = |cluster| (0..each).map(|number| clusters.sign(export(cluster, number), 1)).collect();
        let exports = (0..clusters.count()).map(all_of).collect::<Result<_>>()?;

        let changes = if options.parts.contains(&Part::FanOut) { FAN_OUT_CHANGES + 1 } else { 0 };
        let shared = Export { cluster: 0, number: each, audience: Audience::Everybody };
        let fan_out = (0..changes).map(|change| clusters.sign(shared, change + 2)).collect::<Result<_>>()?;

        let mut outages = Vec::new();
        for part in [Part::Reconnect, Part::Restart].into_iter().filter(|part| options.parts.contains(part)) {
            let number = outages.len();
            let replace = |cluster| {
                let added = clusters.sign(export(cluster, each + 1 + number), changes + 2)?;
                Ok(vec![Change { export: export(cluster, number % each), value: None }, added])
            };
            let missed = (0..clusters.count()).step_by(GROUP_SIZE).map(replace).collect::<Result<_>>()?;
            outages.push(Outage { part, missed });
        }
        Ok(Self { public, exports, fan_out, outages })
    }

    /// A third of them at each node.
    fn clients(&self, store: &dyn Store) -> Result<Vec<Arc<dyn Client>>> {
        (0..self.exports.len()).map(|cluster| store.client(cluster, cluster % NODES)).collect()
    }

    /// The milliseconds that each change took to reach all agents.
    async fn fan_out(&self, agents: &mut Agents, written: &mut Written) -> Result<Vec<f64>> {
        let mut times = Vec::new();
        for change in &self.fan_out {
            let started = Instant::now();
            agents.client(change.export.cluster).write(std::slice::from_ref(change)).await?;
            written.record(change);
            agents.caught_up(written).await?;
            times.push(started.elapsed().as_secs_f64() * 1e3);
        }
        Ok(times)
    }
}

impl Scenario for Watches {
    fn title(&self) -> String {
        let mesh = format!("{} clusters with {} exports each", self.exports.len(), self.exports[0].len());
        match self.public {
            0 => format!("{mesh}, to their group of {GROUP_SIZE}"),
            all if all >= self.exports.len() => format!("{mesh}, to everybody"),
            some => format!("{mesh}: {some} to everybody, the others to their group of {GROUP_SIZE}"),
        }
    }

    async fn run(&self, store: &mut dyn Store, column: &mut Column<'_>) -> Result<()> {
        let mut written = Written::default();
        let mut agents = Agents::connect(self.clients(store)?, std::iter::repeat_with(Mirror::default));
        agents.caught_up(&written).await?;

        let (cpu, started) = (store.processes().cpu()?, Instant::now());
        write_all(&self.exports, |cluster| Ok(agents.client(cluster)), &mut written).await?;
        agents.caught_up(&written).await?;
        column.record("all exports written and delivered, s", started.elapsed().as_secs_f64());
        let processes = store.processes();
        column.record("CPU of three nodes for that, s", (processes.cpu()? - cpu).as_secs_f64());
        column.record("memory of a node then, MiB", processes.resident_kib()? / 1024.0);
        column.record("of which for each cluster, KiB", processes.grown_kib()? / self.exports.len() as f64);

        if let Some((new, changed)) = self.fan_out(&mut agents, &mut written).await?.split_first() {
            column.record("a new export reaches all agents, ms", *new);
            column.record("a change of it reaches all agents, p50, ms", quantile(changed, 0.5));
        }

        for Outage { part, missed } in &self.outages {
            let clients = self.clients(store)?;
            let mirrors = agents.disconnect().await?;
            write_all(missed, |cluster| store.client(cluster, cluster % NODES), &mut written).await?;
            let name = if *part == Part::Restart {
                store.processes().kill();
                store.processes().start()?;
                "all nodes restart, all agents back with nothing missed, s"
            } else {
                "all agents reconnect at once, back with nothing missed, s"
            };
            let started = Instant::now();
            agents = Agents::connect(clients, mirrors);
            agents.caught_up(&written).await?;
            column.record(name, started.elapsed().as_secs_f64());
        }
        Ok(())
    }
}

async fn write_all(
    transactions: &[Transaction],
    client_of: impl Fn(usize) -> Result<Arc<dyn Client>>,
    written: &mut Written,
) -> Result<()> {
    let mut writing = JoinSet::<Result<()>>::new();
    for changes in transactions {
        if writing.len() == WRITERS
            && let Some(done) = writing.join_next().await
        {
            done??;
        }
        changes.iter().for_each(|change| written.record(change));
        let (client, changes) = (client_of(changes[0].export.cluster)?, changes.clone());
        writing.spawn(async move { client.write(&changes).await });
    }
    writing.join_all().await.into_iter().collect()
}
