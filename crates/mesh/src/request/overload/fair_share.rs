//! Fair shares of something scarce: the open flows of a proxy, its memory, or the streams of a link (ADR 26).
//!
//! Sources form a tree, such as namespace, workload and client. At each level one member may use most of what is idle, but
//! never all of it. A source that holds little displaces flows of the largest one, so a group of sources that has used up the
//! rest keeps nobody out either.
//!
//! **Invariant:** what a source says about its clients only divides its own share.

mod memory;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::source_connection_cap::source_network;
use crate::model::{Namespace, SpiffeId, TrustDomain};

pub use memory::{FlowMemory, MemoryLevel, flows_to_shed, memory_for_flows, next_window};

/// A group may hold this many times the room that it leaves to others.
const HELD_PER_ROOM: u64 = 15;
/// A group loses flows only to a group that holds at most this fraction of what it holds.
const DISPLACING_RATIO: u64 = 16;

/// Who a flow counts for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Source {
    /// The sidecar's own workload.
    Own,
    /// An authenticated workload, with the outside client on whose behalf it says that it acts.
    Workload(SpiffeId, Option<IpAddr>),
    /// A connection of a workload's proxy. It carries the flows of many clients, so it is shed only after all of them.
    ProxyOf(SpiffeId),
    /// A client without a mesh identity.
    Address(IpAddr),
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Own => f.write_str("the local application"),
            Self::Workload(id, None) | Self::ProxyOf(id) => id.fmt(f),
            Self::Workload(id, Some(client)) => write!(f, "{client} through {id}"),
            Self::Address(address) => address.fmt(f),
        }
    }
}

/// A node in the tree of sources.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    All,
    Own,
    Namespace(TrustDomain, Namespace),
    Workload(SpiffeId),
    ClientOf(SpiffeId, Option<IpAddr>),
    WithoutIdentity,
    /// A /24, or of IPv6 a /48: one party often has all of its addresses.
    Network(IpAddr),
    Address(IpAddr),
}

impl Source {
    /// The groups of a source, from the root to the source itself.
    fn path(&self) -> Vec<Group> {
        let of_workload = |id: &SpiffeId| {
            let namespace = Group::Namespace(id.trust_domain().clone(), id.namespace().clone());
            [Group::All, namespace, Group::Workload(id.clone())].into_iter()
        };
        match self {
            Self::Own => vec![Group::All, Group::Own],
            Self::ProxyOf(id) => of_workload(id).collect(),
            Self::Workload(id, client) => {
                of_workload(id).chain([Group::ClientOf(id.clone(), client.map(source_network))]).collect()
            }
            Self::Address(address) => {
                let address = source_network(*address);
                let network = match address {
                    IpAddr::V4(address) => Ipv4Addr::from_bits(address.to_bits() >> 8 << 8).into(),
                    IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 80 << 80).into(),
                };
                vec![Group::All, Group::WithoutIdentity, Group::Network(network), Group::Address(address)]
            }
        }
    }
}

/// Names a flow. Of one source's flows, the flow with the highest rank is shed first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RankedFlow {
    /// The order of shedding.
    pub rank: u64,
    /// The caller's number for the flow.
    pub index: usize,
}

/// The decision on a new flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ShareVerdict {
    /// It is within its source's share.
    Admit,
    /// It takes the place of this flow of a much larger source.
    Displace(RankedFlow),
    /// Its source is over its share.
    Refuse,
}

/// What each source holds. Every operation takes logarithmic time.
#[derive(Debug, Default)]
pub struct Holdings {
    held: BTreeMap<Group, u64>,
    /// Each group, after its parent and its amount.
    by_amount: BTreeSet<(Group, u64, Group)>,
    /// Each flow, after its source's own group.
    flows: BTreeSet<(Group, RankedFlow)>,
}

/// Whether every source is within its share while this much is in use, so that nobody needs to keep [`Holdings`].
pub fn is_plentiful(capacity: u64, used: u64) -> bool {
    used <= capacity / 2
}

/// Decides on a flow that needs `cost` of `capacity`. Both must be below 2^59.
pub fn fair_share(holdings: &Holdings, capacity: u64, source: &Source, cost: u64) -> ShareVerdict {
    let path = source.path();
    let with_flow = |group: &Group| holdings.of(group) + cost;
    let left_to_members =
        |room: u64, group: &Group| Some((room * HELD_PER_ROOM).checked_sub(with_flow(group))? / (HELD_PER_ROOM + 1));
    let room = capacity.checked_sub(with_flow(&Group::All));
    if room.and_then(|room| path.iter().skip(1).try_fold(room, left_to_members)).is_some() {
        return ShareVerdict::Admit;
    }
    let much_larger = path.iter().zip(path.iter().skip(1)).find_map(|(parent, own)| {
        holdings.largest_in(parent).filter(|(amount, _)| *amount / DISPLACING_RATIO >= with_flow(own))
    });
    much_larger.and_then(|(_, group)| holdings.next_to_shed(group)).map_or(ShareVerdict::Refuse, ShareVerdict::Displace)
}

impl Holdings {
    /// Counts a flow.
    pub fn add(&mut self, source: &Source, flow: RankedFlow, cost: u64) {
        let own = self.change(source, |amount| amount + cost);
        self.flows.insert((own, flow));
    }

    /// Takes back what [`Holdings::add`] counted with the same arguments.
    pub fn remove(&mut self, source: &Source, flow: RankedFlow, cost: u64) {
        let own = self.change(source, |amount| amount.saturating_sub(cost));
        self.flows.remove(&(own, flow));
    }

    /// Changes the amount of each group of a source, and returns the source's own group.
    fn change(&mut self, source: &Source, change: impl Fn(u64) -> u64) -> Group {
        let mut parent: Option<Group> = None;
        for group in source.path() {
            let before = self.held.remove(&group).unwrap_or(0);
            let after = change(before);
            if let Some(parent) = parent {
                self.by_amount.remove(&(parent.clone(), before, group.clone()));
                self.by_amount.extend((after > 0).then(|| (parent, after, group.clone())));
            }
            self.held.extend((after > 0).then(|| (group.clone(), after)));
            parent = Some(group);
        }
        parent.unwrap_or(Group::All)
    }

    fn of(&self, group: &Group) -> u64 {
        self.held.get(group).copied().unwrap_or(0)
    }

    /// The member of a group that holds the most, with its amount.
    fn largest_in(&self, group: &Group) -> Option<(u64, &Group)> {
        let (parent, amount, member) = self.by_amount.range(..(group.clone(), u64::MAX, Group::All)).next_back()?;
        (parent == group).then_some((*amount, member))
    }

    /// The highest-ranking flow of the largest source in a group.
    fn next_to_shed(&self, group: &Group) -> Option<RankedFlow> {
        let descent = std::iter::successors(Some(group), |group| Some(self.largest_in(group)?.1));
        let source = descent.last()?;
        let last = RankedFlow { rank: u64::MAX, index: usize::MAX };
        self.flows.range(..=(source.clone(), last)).next_back().filter(|(of, _)| of == source).map(|(_, flow)| *flow)
    }
}

#[cfg(test)]
mod tests;
