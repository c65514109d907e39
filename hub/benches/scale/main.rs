//! The hub beside etcd: three nodes of each on one disk, mutual TLS, the same values from the same load generator.
//!
//! `cargo bench -p isthmus-hub --bench scale -- --help` lists parts and sizes. Every round starts new nodes, and only one
//! of the two stores runs at a time. Progress goes to stderr, a Markdown table to stdout.

mod agents;
mod clusters;
mod etcd;
mod etcd_api;
mod etcd_client;
mod etcd_tls;
mod hub;
mod options;
mod processes;
mod store;
mod table;
mod watches;
mod writes;

use std::time::Instant;

use anyhow::{Context as _, Result};
use clap::Parser as _;

use crate::clusters::Clusters;
use crate::options::{Options, Part, System};
use crate::store::{Scenario, Store};
use crate::table::Table;

fn main() -> Result<()> {
    let options = Options::parse();
    telemetry::raise_descriptor_limit();
    identity::install_crypto();
    std::fs::create_dir_all(&options.dir).context("--dir")?;
    let started = Instant::now();
    let mut table = Table::default();
    let result = tokio::runtime::Runtime::new()?.block_on(run(&options, &mut table));
    println!("{table}\nMedian (lowest – highest) of {} rounds; {:.0?} in all.", options.rounds, started.elapsed());
    result
}

async fn run(options: &Options, table: &mut Table) -> Result<()> {
    if options.parts.contains(&Part::Writes) {
        for &clients in &options.clients {
            let clusters = Clusters::create(clients.get())?;
            compare(options, &clusters, &writes::Writes::sign(options, &clusters)?, table).await?;
        }
    }
    if options.parts.iter().any(|part| *part != Part::Writes) {
        let clusters = Clusters::create(options.clusters.get())?;
        for &public in &options.public {
            compare(options, &clusters, &watches::Watches::sign(options, &clusters, public)?, table).await?;
        }
    }
    Ok(())
}

/// The systems take turns at going first, so that a machine that drifts favours neither.
async fn compare(options: &Options, clusters: &Clusters, scenario: &impl Scenario, table: &mut Table) -> Result<()> {
    let mut systems = options.systems.clone();
    table.begin_section(scenario.title());
    for round in 1..=options.rounds.get() {
        for &system in &systems {
            eprintln!("{}: {system:?}, round {round}", scenario.title());
            let directory = tempfile::tempdir_in(&options.dir)?;
            let measured = async {
                let mut store: Box<dyn Store> = match system {
                    System::Hub => Box::new(hub::Hub::start(&options.hub, directory.path(), clusters).await?),
                    System::Etcd => Box::new(etcd::Etcd::start(&options.etcd, directory.path()).await?),
                };
                scenario.run(store.as_mut(), &mut table.column(system)).await
            };
            let measured = measured.await;
            measured.with_context(|| format!("{system:?} failed; its logs are in {}", directory.keep().display()))?;
        }
        systems.reverse();
    }
    Ok(())
}
