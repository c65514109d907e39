//! Which instance of each cluster holds its name, as its gateways show it (ADR 42).

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use api::tunnel::ReverseHello;
use mesh::model::TrustDomain;
use mesh::timers::HOLDER_WAIT;
use mesh::transport::{Greeting, Rivals, Transport};

/// A trust domain from TLS, and the name that a gateway claims.
type GatewayName = (TrustDomain, String);

#[derive(Debug)]
pub(crate) struct Holders {
    started_at: Instant,
    /// See [`Greeting::place`].
    pub(crate) place: u64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    newest_tenures: BTreeMap<TrustDomain, u64>,
    rivals: BTreeMap<GatewayName, Rivals>,
}

/// A reverse connection among those of its name, for as long as its heartbeats last.
pub(super) struct Candidate<'a> {
    holders: &'a Holders,
    name: GatewayName,
    greeting: Greeting,
    greeted_at: Instant,
    /// Set when it is admitted.
    process: OnceLock<u64>,
}

impl Default for Holders {
    fn default() -> Self {
        Self { started_at: Instant::now(), place: own_place(), state: Mutex::default() }
    }
}

fn own_place() -> u64 {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let namespace = std::fs::read_link("/proc/self/ns/net").unwrap_or_default();
    let digest = identity::sha256(format!("{boot}{}", namespace.display()).as_bytes());
    digest.first_chunk().copied().map_or(0, u64::from_be_bytes)
}

impl Holders {
    /// How long this process has run.
    pub(crate) fn uptime(&self) -> Duration {
        self.started_at.elapsed()
    }

    pub(super) fn observe(&self, cluster: &TrustDomain, tenure: Option<u64>) {
        let mut state = self.state();
        let newest = state.newest_tenures.entry(cluster.clone()).or_default();
        *newest = tenure.unwrap_or(0).max(*newest);
    }

    /// Whether the name has gone to another instance than the one with this tenure.
    pub(super) fn is_superseded(&self, cluster: &TrustDomain, tenure: Option<u64>) -> bool {
        tenure.is_some() && tenure < self.state().newest_tenures.get(cluster).copied()
    }

    /// Forgets the clusters that have left, whose names may be used again.
    pub(super) fn retain(&self, is_member: impl Fn(&TrustDomain) -> bool) {
        self.state().newest_tenures.retain(|cluster, _| is_member(cluster));
    }

    pub(super) fn arrive(&self, cluster: &TrustDomain, hello: &ReverseHello, transport: Transport) -> Candidate<'_> {
        self.observe(cluster, hello.tenure);
        let name = (cluster.clone(), hello.gateway.clone());
        let [uptime, machine_uptime] =
            [hello.uptime_ms, hello.machine_uptime_ms].map(|it| it.map(Duration::from_millis));
        let ReverseHello { instance: process, tenure, place, dial, .. } = *hello;
        let is_tcp = transport == Transport::Tcp;
        let greeting = Greeting { process, tenure, uptime, place, machine_uptime, dial, is_tcp };
        Candidate { holders: self, name, greeting, greeted_at: Instant::now(), process: OnceLock::new() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Candidate<'_> {
    pub(super) fn try_choose(&self) -> bool {
        let mut state = self.holders.state();
        let newest = state.newest_tenures.get(&self.name.0).copied().unwrap_or(0);
        let rivals = state.rivals.entry(self.name.clone()).or_default();
        let now = Instant::now();
        let admitted = self.process.get().copied().or_else(|| rivals.try_admit(self.greeting, self.greeted_at, now));
        let Some(admitted) = admitted else { return false };
        rivals.try_choose(*self.process.get_or_init(|| admitted), newest, self.holders.started_at + HOLDER_WAIT, now)
    }

    /// Notes a heartbeat, and returns whether another process gets the flows.
    pub(super) fn is_passed_over(&self, dials: u8) -> bool {
        let mut state = self.holders.state();
        let Some((rivals, &process)) = state.rivals.get_mut(&self.name).zip(self.process.get()) else { return false };
        rivals.hear(process, dials, Instant::now());
        !rivals.is_chosen(process)
    }
}

impl Drop for Candidate<'_> {
    fn drop(&mut self) {
        let Some(&process) = self.process.get() else { return };
        let mut state = self.holders.state();
        if state.rivals.get_mut(&self.name).is_some_and(|rivals| rivals.leave(process)) {
            state.rivals.remove(&self.name);
        }
    }
}
