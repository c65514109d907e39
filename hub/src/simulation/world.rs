//! A simulated hub: its nodes, their hosts and the network between them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hub_state::{FeatureLevel, State};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, sleep, timeout};

use super::dice::Dice;
use super::disk::Process;
use super::invariants::Invariants;
use super::network::{Listener, Network, Socket};
use super::runtime;
use crate::consensus::{Consensus, Settings};
use crate::metrics::Metrics;
use crate::raft_types::{HubNode, NodeId};
use crate::storage::{self, Replica};
use crate::timing::TimingConfig;

pub(super) const LEASE_TTL: Duration = Duration::from_secs(4);
/// Without faults, whatever is awaited comes within this simulated time.
pub(super) const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The hub that a simulation begins with.
#[derive(Debug, Clone, Copy)]
pub(super) struct Setup {
    pub(super) voters: u64,
    pub(super) snapshot_every: u64,
    pub(super) level: FeatureLevel,
    pub(super) rtt_ms: u64,
}

pub(super) struct World {
    pub(super) setup: Setup,
    pub(super) dice: Dice,
    pub(super) network: Network,
    slots: Mutex<BTreeMap<NodeId, Slot>>,
    invariants: Mutex<Invariants>,
    began: Instant,
}

struct Slot {
    settings: Settings,
    process: Process,
    /// Only a node that lost its disk may end by itself.
    wiped: bool,
    exit: Option<String>,
}

/// Runs a story on a new hub. A panic of any task fails it.
pub(super) fn simulate<T>(seed: u64, setup: Setup, story: impl AsyncFnOnce(&Arc<World>) -> T) -> T {
    runtime::block_on(seed, async {
        let dice = Dice::new(seed);
        let network = Network::new(dice.fork());
        network.links().delay_ms = setup.rtt_ms / 2;
        let (slots, invariants) = Default::default();
        let world = Arc::new(World { setup, dice, network, slots, invariants, began: Instant::now() });
        let ids: Vec<NodeId> = (1..=setup.voters).collect();
        ids.iter().for_each(|id| world.provision(*id, &ids));
        let result = Box::pin(story(&world)).await;
        world.ids().into_iter().for_each(|id| world.retire(id));
        result
    })
}

pub(super) fn addresses_of(id: NodeId) -> HubNode {
    HubNode { api: id.to_string(), join: id.to_string(), advertised: None, location: None }
}

impl World {
    pub(super) fn invariants(&self) -> MutexGuard<'_, Invariants> {
        self.invariants.lock()
    }

    fn slots(&self) -> MutexGuard<'_, BTreeMap<NodeId, Slot>> {
        self.slots.lock()
    }

    /// A line of the story, among the nodes' own log.
    pub(super) fn note(&self, what: impl std::fmt::Debug) {
        tracing::info!(at = ?self.began.elapsed(), "{what:?}");
    }

    /// The nodes that have a host, whether they run or not.
    pub(super) fn ids(&self) -> Vec<NodeId> {
        self.slots().keys().copied().collect()
    }

    /// The last process of a node.
    pub(super) fn process(&self, id: NodeId) -> Process {
        self.slots()[&id].process.clone()
    }

    /// A node that runs.
    pub(super) fn node(&self, id: NodeId) -> Option<Arc<Consensus>> {
        self.network.connect(id).ok().map(|listener| listener.node)
    }

    /// Why a node ended by itself.
    pub(super) fn exit(&self, id: NodeId) -> Option<String> {
        self.slots()[&id].exit.clone()
    }

    /// Starts an empty node with these members in its configuration.
    pub(super) fn provision(self: &Arc<Self>, id: NodeId, members: &[NodeId]) {
        let settings = Settings {
            id,
            members: members.iter().map(|id| (*id, addresses_of(*id))).collect(),
            timing: TimingConfig::default(),
            lease_ttl: LEASE_TTL,
            snapshot_every: self.setup.snapshot_every,
            initial_feature_level: self.setup.level,
        };
        let process = Process::new(self.dice.fork());
        process.kill();
        self.slots().insert(id, Slot { settings, process, wiped: false, exit: None });
        self.start(id);
    }

    /// Replaces the disk of a node with an empty one, and starts it again.
    pub(super) fn wipe(self: &Arc<Self>, id: NodeId) {
        self.process(id).kill();
        self.provision(id, &self.ids());
        self.slots().entry(id).and_modify(|slot| slot.wiped = true);
    }

    /// Follows the hint of a new node whose configuration names only nodes that were removed before it reached one.
    pub(super) fn list_present_members(self: &Arc<Self>) {
        let present = self.ids();
        for &id in &present {
            let is_gone = |member: &NodeId| *member == id || !present.contains(member);
            let is_stranded = self.slots()[&id].settings.members.keys().all(is_gone);
            if is_stranded && self.node(id).is_some_and(|node| !node.status().admitted) {
                self.process(id).kill();
                let members = present.iter().map(|id| (*id, addresses_of(*id))).collect();
                self.slots().entry(id).and_modify(|slot| slot.settings.members = members);
                self.start(id);
            }
        }
    }

    /// Takes the host of a node away for good.
    pub(super) fn retire(&self, id: NodeId) {
        self.slots().remove(&id).inspect(|slot| slot.process.ended.cancel());
        let _listener = self.network.links().listeners.remove(&id);
    }

    /// Starts a node unless it runs.
    pub(super) fn start(self: &Arc<Self>, id: NodeId) {
        let mut slots = self.slots();
        let Some(slot) = slots.get_mut(&id).filter(|slot| slot.process.ended.is_cancelled()) else { return };
        slot.process = slot.process.successor();
        let (world, settings, process) = (Arc::clone(self), slot.settings.clone(), slot.process.clone());
        let life = async move {
            let result = world.run(settings, &process).await;
            if let (Err(error), false) = (result, process.ended.is_cancelled()) {
                process.kill();
                assert!(world.slots()[&id].wiped, "node {id} ended: {error:#}");
                world.slots().entry(id).and_modify(|slot| slot.exit = Some(error.to_string()));
            }
        };
        telemetry::spawn(tracing::Instrument::instrument(life, tracing::info_span!("node", id)));
    }

    async fn run(&self, settings: Settings, process: &Process) -> anyhow::Result<()> {
        let (id, ended) = (settings.id, process.ended.clone());
        let socket = Socket { network: self.network.clone(), from: id, ended: ended.clone() };
        let storage = storage::open(process, id)?;
        let node = Consensus::start(settings, storage, socket, Arc::new(process.clone()), Metrics::default()).await?;
        let serve = async {
            self.network.links().listeners.insert(id, Listener { node: Arc::clone(&node), ended: ended.clone() });
            node.run().await
        };
        let result = tokio::select! {
            biased;
            () = ended.cancelled() => Ok(()),
            () = self.observe(&node.replica) => Ok(()),
            error = serve => Err(error),
        };
        telemetry::spawn(async move { node.stop().await });
        result
    }

    async fn observe(&self, replica: &Replica) {
        let mut position = replica.position();
        position.mark_changed();
        while position.changed().await.is_ok() {
            let position = *position.borrow_and_update();
            replica.read(|state| {
                // Otherwise the state is ahead, and its position follows.
                if state.revision() == position.revision {
                    self.invariants().observe(position.index, state);
                }
            });
        }
    }

    /// Cuts the links between these nodes and the others, both ways.
    pub(super) fn partition(&self, side: &[NodeId]) {
        for other in self.ids().into_iter().filter(|id| !side.contains(id)) {
            self.network.links().cut.extend(side.iter().flat_map(|id| [(*id, other), (other, *id)]));
        }
    }

    /// Ends every fault, and starts every node.
    pub(super) fn heal(self: &Arc<Self>) {
        for id in self.ids() {
            let process = self.process(id);
            let mut host = process.host();
            (host.latency_ms, host.snapshot_latency_ms, host.full, host.writes_until_power_cut) = (0, 0, false, None);
            host.nearly_full = false;
            self.start(id);
        }
        let mut links = self.network.links();
        (links.jitter_ms, links.loss_percent) = (0, 0);
        links.cut.clear();
        links.undialable.clear();
    }

    /// The node with the latest leadership that a quorum follows.
    pub(super) fn leader(&self) -> Option<NodeId> {
        let leaderships = self.ids().into_iter().filter_map(|id| self.node(id)?.confirmed_leadership());
        leaderships.map(|vote| vote.leader_id).max().map(|leader| leader.node_id)
    }

    /// Whether all nodes run and have applied the same, with everything that a client was told.
    pub(super) fn has_converged(&self) -> bool {
        let applied = |id| {
            let replica = self.node(id)?.replica.clone();
            (replica.read(State::revision) >= self.invariants().told).then(|| replica.position().borrow().index)
        };
        let expected = self.leader().and_then(applied).filter(|index| *index > 0);
        expected.is_some() && self.ids().into_iter().all(|id| applied(id) == expected)
    }

    /// Lets time pass until the condition holds.
    pub(super) async fn until(&self, what: &str, holds: impl Fn() -> bool) {
        let wait = async {
            while !holds() {
                sleep(Duration::from_millis(20)).await;
            }
        };
        self.in_time(what, wait).await;
    }

    /// Fails if the work takes longer than [`TEST_TIMEOUT`].
    pub(super) async fn in_time<T>(&self, what: &str, work: impl Future<Output = T>) -> T {
        timeout(TEST_TIMEOUT, Box::pin(work)).await.unwrap_or_else(|_| {
            let describe = |node: Arc<Consensus>| format!("{:?}\n{}\n", node.status(), *node.raft.metrics().borrow());
            let nodes: String = self.ids().into_iter().filter_map(|id| self.node(id)).map(describe).collect();
            panic!("waited in vain for {what}\n{nodes}")
        })
    }
}
