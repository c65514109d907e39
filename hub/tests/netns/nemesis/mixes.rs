//! The mixes: rounds of one to three overlapping faults, each round followed by healing.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use crate::nemesis::client::Client;
use crate::nemesis::faults::Fault;
use crate::nemesis::history::{Recorder, Violation, Watch, now};
use crate::nemesis::hub::{Hub, POLL_INTERVAL, TIMEOUT, eventually};
use crate::nemesis::member::{Member, OWNER};
use crate::nemesis::node::Node;
use crate::nemesis::recovery::Recovery;
use crate::nemesis::sandbox::{sandboxed, setting};
use crate::nemesis::summary::{self, Round};
use crate::nemesis::traffic::{Traffic, next_tick};
use crate::nemesis::{checks, ledger, network};

#[test]
fn processes_and_clocks() {
    Mix::of(Fault::of_processes()).test();
}

#[test]
fn partitions() {
    Mix { nodes: 5, ..Mix::of(Fault::of_network()) }.test();
}

#[test]
fn disks() {
    Mix::of(Fault::of_disks()).test();
}

#[test]
fn everything() {
    Mix::of_everything().test();
}

#[test]
fn quick_every_fault_once() {
    Mix { duration: Duration::ZERO, longest_gap: Duration::from_secs(2), ..Mix::of_everything() }.test();
}

struct Mix {
    nodes: usize,
    faults: Vec<Fault>,
    /// It ends later if some fault has not had its turn.
    duration: Duration,
    /// From a fault to the next one, or to the healing.
    longest_gap: Duration,
}

impl Mix {
    fn of(faults: Vec<Fault>) -> Self {
        let duration = Duration::from_secs(setting("ISTHMUS_NEMESIS_SECONDS").unwrap_or(60));
        Self { nodes: 3, faults, duration, longest_gap: Duration::from_secs(8) }
    }

    fn of_everything() -> Self {
        Self::of([Fault::of_processes(), Fault::of_network(), Fault::of_disks()].concat())
    }

    fn test(&self) {
        sandboxed(async |directory| {
            let name = std::thread::current().name().unwrap().to_owned();
            let seed = setting("ISTHMUS_NEMESIS_SEED").unwrap_or_else(|| u64::from(rand::random::<u32>()));
            let settings = format!("ISTHMUS_NEMESIS_SEED={seed} ISTHMUS_NEMESIS_SECONDS={}", self.duration.as_secs());
            println!("REPRODUCE WITH: {settings} cargo netns {name}");
            match Box::pin(self.run(directory, StdRng::seed_from_u64(seed))).await {
                Ok(summary) => println!("{name}, seed {seed}\n{summary}"),
                Err(all) => panic!(
                    "{}",
                    all.iter().map(|it| format!("{:?}: {}", it.property, it.evidence)).collect::<Vec<_>>().join("\n")
                ),
            }
        });
    }

    async fn run(&self, directory: &Path, mut rng: StdRng) -> Result<String, Vec<Violation>> {
        let mut hub = Hub::start(directory, self.nodes);
        let members = [Member::join(&hub, OWNER).await, Member::join(&hub, "west").await];
        let recorder = Recorder::default();
        let mut recovery = Recovery::new(&hub, &members[0], &recorder);
        recovery.wait(&mut hub, TIMEOUT).await.unwrap();

        let mut traffic = Traffic::start(&members, self.nodes, &recorder, &mut rng);
        let rounds = self.rounds(&mut hub, &mut recovery, &mut rng).await;
        traffic.stop_clients().await;
        if rounds.is_ok() {
            finish(Client::new(&members[0], &[0], &recorder), &recorder).await;
        }

        let history = recorder.lock().clone();
        std::fs::write(directory.join("history.json"), serde_json::to_vec(&history).unwrap()).unwrap();
        let rounds = rounds.map_err(|violation| vec![violation])?;
        let violations = checks::violations(&history, directory);
        if violations.is_empty() { Ok(summary::of(&history, &rounds, &recovery)) } else { Err(violations) }
    }

    async fn rounds(&self, hub: &mut Hub, recovery: &mut Recovery, rng: &mut StdRng) -> Result<Vec<Round>, Violation> {
        let end = Instant::now() + self.duration;
        let (mut rounds, mut deck, mut dealt) = (Vec::new(), Vec::new(), 0);
        while Instant::now() < end || dealt < self.faults.len() {
            if deck.is_empty() {
                deck.clone_from(&self.faults);
                deck.shuffle(rng);
            }
            let faults = deck.split_off(deck.len().saturating_sub(rng.random_range(1..=3)));
            dealt += faults.len();
            for fault in &faults {
                // A generator for each, because how much a fault draws depends on the hub.
                inject(*fault, hub, StdRng::from_rng(rng)).await;
                tokio::time::sleep(self.longest_gap.mul_f64(rng.random_range(0.05..1.0))).await;
            }
            log(hub, "healing");
            network::heal();
            hub.nodes.iter_mut().for_each(Node::heal);
            let took = recovery.wait(hub, TIMEOUT).await?;
            log(hub, &format!("recovered in {took:.1?}"));
            rounds.push(Round { faults: faults.len(), recovery: took });
        }
        Ok(rounds)
    }
}

async fn inject(fault: Fault, hub: &mut Hub, mut rng: StdRng) {
    let leader = hub.leader().await;
    let victim = fault.victim(&hub.nodes, leader, &mut rng);
    next_tick(&mut rng).await;
    log(
        hub,
        &format!("{fault:?} at node {}, leader {:?}", hub.nodes[victim].id, leader.map(|host| hub.nodes[host].id)),
    );
    fault.inject(&mut hub.nodes, victim, &mut rng).await;
}

/// A last write, a last read, and time for the watchers to get all that it saw.
async fn finish(mut client: Client, recorder: &Recorder) {
    eventually("the last write", async || client.put("a").await).await;
    eventually("the last read", async || client.read().await).await;
    let last = ledger::commits(&recorder.lock()).last().unwrap().revision;
    let lags = |watch: &Watch| watch.messages.last().is_none_or(|message| message.revision < last);
    let end = Instant::now() + TIMEOUT;
    while Instant::now() < end && recorder.lock().watches.iter().any(lags) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// With the time of day in UTC, as in the logs of nodes, and the time of the history.
fn log(hub: &Hub, event: &str) {
    let millis = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
    let time = format!(
        "{:02}:{:02}:{:02}.{:03}",
        millis / 3_600_000 % 24,
        millis / 60_000 % 60,
        millis / 1000 % 60,
        millis % 1000
    );
    let mut file = File::options().create(true).append(true).open(hub.directory.join("faults.log")).unwrap();
    writeln!(file, "{time} {} {event}", now()).unwrap();
}
