//! The faults. Each lasts until the hub is healed.

use std::time::Duration;

use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rustix::process::Signal;

use crate::nemesis::disk::MIB;
use crate::nemesis::network::{self, Host, Loss};
use crate::nemesis::node::Node;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    Process(ProcessFault),
    Network(NetworkFault),
    Disk(DiskFault),
    Damage(Damage),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProcessFault {
    Kill,
    /// Killed several times while it starts and catches up.
    CrashLoop,
    KillAll,
    Pause,
    /// All clocks, within the ten minutes that they may differ.
    SkewClocks,
    /// One clock, so far that the node may take certificates for invalid.
    JumpClock,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NetworkFault {
    Isolate,
    Split,
    /// Two halves that reach each other not at all, and both reach one node.
    Bridge,
    NoCallsOut,
    NoCallsIn,
    NoPacketsIn,
    Lossy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DiskFault {
    Slow,
    NearlyFull,
    AllNearlyFull,
    Full,
    PowerCut,
    PowerCutAll,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Damage {
    Log,
    Sled,
    Snapshots,
    Wipe,
}

impl Fault {
    pub(crate) fn of_processes() -> Vec<Self> {
        use ProcessFault::{CrashLoop, JumpClock, Kill, KillAll, Pause, SkewClocks};
        [Kill, CrashLoop, KillAll, Pause, SkewClocks, JumpClock].map(Self::Process).into()
    }

    pub(crate) fn of_network() -> Vec<Self> {
        use NetworkFault::{Bridge, Isolate, Lossy, NoCallsIn, NoCallsOut, NoPacketsIn, Split};
        [Isolate, Split, Bridge, NoCallsOut, NoCallsIn, NoPacketsIn, Lossy].map(Self::Network).into()
    }

    pub(crate) fn of_disks() -> Vec<Self> {
        use DiskFault::{AllNearlyFull, Full, NearlyFull, PowerCut, PowerCutAll, Slow};
        let faults = [Slow, NearlyFull, AllNearlyFull, Full, PowerCut, PowerCutAll].map(Self::Disk);
        faults
            .into_iter()
            .chain([Damage::Log, Damage::Sled, Damage::Snapshots, Damage::Wipe].map(Self::Damage))
            .collect()
    }

    /// The leader at least every second time. Damage stays with one node until that is replaced: it may be noticed
    /// much later, and no hub survives the loss of a majority.
    pub(crate) fn victim(self, nodes: &[Node], leader: Option<Host>, rng: &mut StdRng) -> Host {
        let damaged = nodes.iter().position(|node| node.is_damaged && matches!(self, Self::Damage(_)));
        damaged.or(leader.filter(|_| rng.random())).unwrap_or(rng.random_range(0..nodes.len()))
    }

    pub(crate) async fn inject(self, nodes: &mut [Node], victim: Host, rng: &mut StdRng) {
        match self {
            Self::Process(fault) => fault.inject(nodes, victim, rng).await,
            Self::Network(fault) => fault.inject(nodes.len(), victim, rng),
            Self::Disk(fault) => fault.inject(nodes, victim, rng),
            Self::Damage(damage) => damage.inject(&mut nodes[victim], rng),
        }
    }
}

impl ProcessFault {
    async fn inject(self, nodes: &mut [Node], victim: Host, rng: &mut StdRng) {
        let node = &mut nodes[victim];
        match self {
            Self::Kill => node.kill(),
            Self::CrashLoop => {
                for _ in 0..4 {
                    node.kill();
                    node.start();
                    tokio::time::sleep(Duration::from_millis(rng.random_range(0..800))).await;
                }
            }
            Self::KillAll => restart(nodes, |_| ()),
            Self::Pause => node.signal(Signal::STOP),
            Self::SkewClocks => nodes.iter().for_each(|node| node.set_clock(rng.random_range(-300..300))),
            Self::JumpClock => node.set_clock(3600 * [-48, -1, 1, 48].choose(rng).unwrap()),
        }
    }
}

impl NetworkFault {
    fn inject(self, hosts: usize, victim: Host, rng: &mut StdRng) {
        let mut all = Vec::from_iter(0..hosts);
        all.swap(0, victim);
        all[1..].shuffle(rng);
        let (victim, others) = all.split_at(1);
        let (minority, majority) = all.split_at(hosts / 2);
        match self {
            Self::Isolate => network::partition(victim, others),
            Self::Split => network::partition(minority, majority),
            Self::Bridge => network::partition(minority, &majority[1..]),
            Self::NoCallsOut => network::lose(Loss::Calls, victim, others),
            Self::NoCallsIn => network::lose(Loss::Calls, others, victim),
            Self::NoPacketsIn => network::lose(Loss::Packets, others, victim),
            Self::Lossy => network::lose(Loss::Percent(rng.random_range(5..40)), &all, &all),
        }
    }
}

impl DiskFault {
    fn inject(self, nodes: &mut [Node], victim: Host, rng: &mut StdRng) {
        let node = &mut nodes[victim];
        match self {
            Self::Slow => node.delay_syncs(Duration::from_millis(50 << rng.random_range(0..7))),
            Self::NearlyFull => node.disk.fill(6 * MIB),
            Self::AllNearlyFull => nodes.iter().for_each(|node| node.disk.fill(6 * MIB)),
            Self::Full => {
                node.may_crash = true;
                node.disk.fill(0);
            }
            Self::PowerCut => restart(std::slice::from_mut(node), |node| node.disk.cut_power()),
            Self::PowerCutAll => restart(nodes, |node| node.disk.cut_power()),
        }
    }
}

impl Damage {
    fn inject(self, node: &mut Node, rng: &mut StdRng) {
        node.kill();
        match self {
            Self::Log => node.disk.corrupt("raft.redb", rng),
            Self::Sled => node.disk.corrupt("sled", rng),
            Self::Snapshots => node.disk.corrupt("snapshots", rng),
            Self::Wipe => node.disk.wipe(),
        }
        // sled can be rebuilt from the other two.
        node.is_damaged |= self != Self::Sled;
        node.start();
    }
}

/// Kills the nodes in the same moment, and starts them after a change.
pub(crate) fn restart(nodes: &mut [Node], change: impl Fn(&Node)) {
    nodes.iter_mut().for_each(|node| node.signal(Signal::STOP));
    nodes.iter_mut().for_each(Node::kill);
    nodes.iter().for_each(change);
    nodes.iter_mut().for_each(Node::start);
}
