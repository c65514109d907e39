//! The load during a mix. It is light, but all clients call at the same ticks, so that calls overlap with each other
//! and with the start of a fault.

use std::sync::Arc;
use std::time::Duration;

use hub_client::HubClient;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use tokio::sync::RwLock;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::nemesis::client::Client;
use crate::nemesis::history::{Recorder, now};
use crate::nemesis::member::Member;
use crate::nemesis::sandbox::setting;
use crate::nemesis::watcher::Watcher;

/// Shorter than most faults, which so leave indeterminate writes behind.
const PINNED_DEADLINE: Duration = Duration::from_millis(1500);

/// Clients share it during their calls; whoever has it alone pauses them. Each test is a process of its own.
pub(crate) static CALLING: RwLock<()> = RwLock::const_new(());

pub(crate) struct Traffic {
    stop: CancellationToken,
    clients: JoinSet<()>,
    /// Watchers and leases.
    agents: JoinSet<()>,
}

impl Traffic {
    /// One client that stays at each node, and one that fails over as agents do. The first member writes; all watch.
    pub(crate) fn start(members: &[Arc<Member>], hosts: usize, recorder: &Recorder, rng: &mut StdRng) -> Self {
        let mut traffic = Self { stop: CancellationToken::new(), clients: JoinSet::new(), agents: JoinSet::new() };
        let all = Vec::from_iter(0..hosts);
        let pinned = (0..hosts).map(|host| Client::new(&members[0], &[host], recorder).with_deadline(PINNED_DEADLINE));
        for client in pinned.chain([Client::new(&members[0], &all, recorder)]) {
            traffic.clients.spawn(keep_calling(client, StdRng::from_rng(rng), traffic.stop.clone()));
        }
        for member in members {
            traffic.agents.spawn(keep_watching(Watcher::new(member, recorder), hosts, StdRng::from_rng(rng)));
            traffic.agents.spawn(renew_lease_at_times(member.connect(&all), StdRng::from_rng(rng)));
        }
        traffic
    }

    /// Waits for open calls. The watchers continue until this value is dropped.
    pub(crate) async fn stop_clients(&mut self) {
        self.stop.cancel();
        std::mem::take(&mut self.clients).join_all().await;
    }
}

/// Waits until up to 10 ms after the next tick.
pub(crate) async fn next_tick(rng: &mut StdRng) {
    let tick = 1000 * setting::<u64>("ISTHMUS_NEMESIS_TICK_MS").unwrap_or(1000);
    sleep(Duration::from_micros(tick - now() % tick + rng.random_range(0..10_000))).await;
}

async fn keep_calling(mut client: Client, mut rng: StdRng, stop: CancellationToken) {
    while !stop.is_cancelled() {
        next_tick(&mut rng).await;
        let _calling = CALLING.read().await;
        client.random_call(&mut rng).await;
    }
}

async fn keep_watching(mut watcher: Watcher, hosts: usize, mut rng: StdRng) {
    loop {
        let stay = Duration::from_secs(rng.random_range(1..20));
        let _ = timeout(stay, watcher.follow(rng.random_range(0..hosts), u64::MAX)).await;
        sleep(Duration::from_millis(rng.random_range(0..1500))).await;
    }
}

/// Sometimes too late, so that leases expire and return.
async fn renew_lease_at_times(client: HubClient, mut rng: StdRng) {
    loop {
        let _ = client.renew_lease().await;
        sleep(Duration::from_secs(rng.random_range(1..14))).await;
    }
}
