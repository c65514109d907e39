//! Random routine changes under HTTP, gRPC, TCP and UDP traffic, within and across clusters, beside clients that abort.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod clients;
mod manifests;
mod model;

use std::collections::BTreeSet;
use std::time::Duration;

use crate::application::Dial;
use crate::{Scenario, eventually, step};
use fleet::plan::{at, port};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

pub use clients::Clients;
pub use manifests::fleet;
pub use model::Change;
use model::{Mesh, Phase, SERVING};

const WITHIN: Duration = Duration::from_secs(60);

/// The random numbers and the rounds of a run, from `ISTHMUS_SEED` and `ISTHMUS_ROUNDS`. Prints how to repeat `command`.
pub fn seeded(default_rounds: u64, command: &str) -> (StdRng, u64) {
    let number = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("a number"));
    let seed = number("ISTHMUS_SEED").unwrap_or_else(rand::random);
    let rounds = number("ISTHMUS_ROUNDS").unwrap_or(default_rounds);
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed} ISTHMUS_ROUNDS={rounds} {command} --nocapture");
    (StdRng::seed_from_u64(seed), rounds)
}

/// Changes the objects and pods of a running [`fleet()`].
pub struct Routine<'a> {
    scenario: &'a Scenario,
    mesh: Mesh,
}

impl<'a> Routine<'a> {
    /// Publishes the first state.
    pub async fn begin(scenario: &'a Scenario) -> Self {
        let mesh = Mesh::new();
        manifests::remove_generated(scenario);
        publish(scenario, &mesh).await;
        Self { scenario, mesh }
    }

    /// Restarts a gateway of `east` or `west`. Neither a call nor a connection that is open meanwhile may fail.
    pub async fn restart_gateway(&self, random: &mut StdRng, clients: &Clients) {
        let gateway = format!("{}/gateway-{}", ["east", "west"][random.random_range(0..2)], random.random_range(1..=2));
        let dial = Dial::service(self.scenario, "solo.default.svc.clusterset.local", manifests::port("solo", "tcp"));
        let mut open = futures_util::future::join_all((0..6).map(|_| dial.connect())).await;
        clients.allow_one_reset(false);
        self.scenario.drain_gateways(&[&gateway]).await;
        self.scenario.fleet.start_again(&[&gateway]).await.unwrap();
        for connection in &mut open {
            connection.write_u8(7).await.unwrap();
            assert_eq!(tokio::time::timeout(WITHIN, connection.read_u8()).await.unwrap().unwrap(), 7);
        }
        clients.check_progress().await;
    }

    /// Makes one change. If there are `clients`, all their calls must succeed.
    pub async fn change(&mut self, change: Change, random: &mut StdRng, clients: Option<&Clients>) {
        for next in self.mesh.plan(change, random) {
            step(&format!("{change:?}: {next}"));
            clients.inspect(|it| it.allow_one_reset(next.clusters.iter().any(|cluster| !cluster.is_exported)));
            carry_out(self.scenario, &self.mesh, &next).await;
            if let Some(clients) = clients {
                clients.check_progress().await;
            }
            self.mesh = next;
        }
    }
}

/// Does what an operator, the kubelet and the EndpointSlice controller would do.
async fn carry_out(scenario: &Scenario, before: &Mesh, after: &Mesh) {
    for (name, (before, after)) in SERVING.iter().zip(before.clusters.iter().zip(&after.clusters)) {
        for (number, (before, after)) in (1..).zip(before.pods.iter().zip(&after.pods)) {
            let [sidecar, app] = ["sidecar", "app"].map(|process| format!("{name}/app-{number}/{process}"));
            if before.phase == Phase::Stopped && after.phase != Phase::Stopped {
                scenario.ok(&["fleet", "start", &app]).await;
                scenario.ok(&["fleet", "start", &sidecar]).await;
            } else if before.phase != Phase::Stopped && after.phase == Phase::Stopped {
                scenario.fleet.terminate(&[sidecar]).await.unwrap();
                scenario.fleet.terminate(&[app]).await.unwrap();
            }
        }
        match (before.is_drained, after.is_drained) {
            (false, true) => drop(scenario.ok(&["drain", name, "--over", "1s"]).await),
            (true, false) => drop(scenario.ok(&["undrain", name]).await),
            _ => {}
        }
    }
    publish(scenario, after).await;
}

/// Writes the manifests, and waits until they have reached `east`. The next change may then rely on them.
async fn publish(scenario: &Scenario, mesh: &Mesh) {
    let changed = ["east", "west", "north"].into_iter().filter(|cluster| manifests::write(scenario, cluster, mesh));
    futures_util::future::join_all(changed.map(|cluster| scenario.wait_until_acknowledged(cluster))).await;
    let admin = at(scenario.fleet.cluster("east").unwrap().gateways[0].ip, port::ADMIN);
    eventually("east has the exports", WITHIN, async || {
        let view = fleet::http::get_json(admin, "/debug/view", WITHIN).await.map_err(|error| error.to_string())?;
        let [west, north] = &mesh.clusters;
        let expected = [
            ("solo", "west", west.versions()),
            ("multi", "west", west.exported()),
            ("multi", "north", north.exported()),
        ];
        for (service, cluster, versions) in expected {
            let groups = &view["services"][format!("default/{service}")]["imports"][cluster]["groups"];
            let healthy = groups.as_array().into_iter().flatten().filter(|group| group["healthy"] != 0);
            let seen: BTreeSet<_> = healthy.filter_map(|group| group["key"]["labels"]["version"].as_str()).collect();
            if seen != versions {
                return Err(format!("{service} in {cluster} has {seen:?}, not {versions:?}"));
            }
        }
        Ok(())
    })
    .await;
}
