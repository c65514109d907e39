//! Which instance of each cluster holds its name, as its gateways show it (ADR 42).

use std::collections::BTreeMap;
use std::time::Instant;

use api::tunnel::ReverseHello;
use mesh::model::{HolderEpoch, TrustDomain};
use mesh::timers::HOLDER_WAIT;
use mesh::transport::{Greeting, Rivals};
use parking_lot::{Mutex, MutexGuard};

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
    newest_epochs: BTreeMap<TrustDomain, HolderEpoch>,
    rivals: BTreeMap<GatewayName, Rivals>,
}

impl State {
    fn newest_epoch(&self, cluster: &TrustDomain) -> HolderEpoch {
        self.newest_epochs.get(cluster).copied().unwrap_or_default()
    }
}

/// A reverse connection among those of its name, for as long as its heartbeats last.
pub(super) struct Candidate<'a> {
    holders: &'a Holders,
    name: GatewayName,
    process: u64,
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
    pub(super) fn observe(&self, cluster: &TrustDomain, holder_epoch: HolderEpoch) {
        let mut state = self.state();
        let newest = state.newest_epochs.entry(cluster.clone()).or_default();
        *newest = holder_epoch.max(*newest);
    }

    /// Whether a cluster's name has passed from the instance with this holder epoch to a later holder.
    pub(super) fn is_superseded(&self, cluster: &TrustDomain, holder_epoch: HolderEpoch) -> bool {
        !holder_epoch.is_untracked() && holder_epoch < self.state().newest_epoch(cluster)
    }

    /// Forgets the clusters that have left, whose names may be used again.
    pub(super) fn retain(&self, is_member: impl Fn(&TrustDomain) -> bool) {
        self.state().newest_epochs.retain(|cluster, _| is_member(cluster));
    }

    pub(super) fn arrive(&self, cluster: &TrustDomain, hello: &ReverseHello) -> Candidate<'_> {
        let greeting = Greeting { process: hello.instance, holder_epoch: hello.tenure.into(), place: hello.place };
        self.observe(cluster, greeting.holder_epoch);

        let name = (cluster.clone(), hello.gateway.clone());
        self.state().rivals.entry(name.clone()).or_default().arrive(greeting, Instant::now());
        Candidate { holders: self, name, process: greeting.process }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl Candidate<'_> {
    pub(super) fn try_choose(&self) -> bool {
        let mut state = self.holders.state();
        let newest = state.newest_epoch(&self.name.0);
        let settled_at = self.holders.started_at + HOLDER_WAIT;
        state
            .rivals
            .get_mut(&self.name)
            .is_some_and(|it| it.try_choose(self.process, newest, settled_at, Instant::now()))
    }

    /// Notes a heartbeat, and returns whether another process gets the flows.
    pub(super) fn is_passed_over(&self) -> bool {
        let mut state = self.holders.state();
        let Some(rivals) = state.rivals.get_mut(&self.name) else { return false };
        rivals.hear(self.process, Instant::now());
        !rivals.is_chosen(self.process)
    }
}

impl Drop for Candidate<'_> {
    fn drop(&mut self) {
        let mut state = self.holders.state();
        if state.rivals.get_mut(&self.name).is_some_and(|rivals| rivals.leave(self.process)) {
            state.rivals.remove(&self.name);
        }
    }
}
