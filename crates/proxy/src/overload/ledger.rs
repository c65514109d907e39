//! The open flows that share one capacity.

use mesh::request::{Holdings, RankedFlow, ShareVerdict, Source, fair_share, is_plentiful};
use slab::Slab;

/// The capacity. Costs are parts of it.
pub(super) const WHOLE: u64 = 1 << 52;

/// Flows by index, each with a value of the caller.
pub(super) struct Ledger<T> {
    used: u64,
    sequence: u64,
    entries: Slab<Entry<T>>,
    /// Kept only while the capacity is not plentiful, so that an ordinary request pays for no tree.
    holdings: Option<Holdings>,
}

pub(super) struct Entry<T> {
    pub(super) source: Source,
    /// Higher for newer flows.
    pub(super) sequence: u64,
    /// `None` for a flow that was refused or shed, until it is removed.
    cost: Option<u64>,
    pub(super) value: T,
}

impl<T> Default for Ledger<T> {
    fn default() -> Self {
        Self { used: 0, sequence: 0, entries: Slab::new(), holdings: None }
    }
}

impl<T> Ledger<T> {
    /// Adds a flow that is not charged yet, and returns its index.
    pub(super) fn insert(&mut self, source: Source, value: T) -> usize {
        self.sequence += 1;
        self.entries.insert(Entry { source, sequence: self.sequence, cost: None, value })
    }

    pub(super) fn remove(&mut self, index: usize) {
        self.release(index);
        self.entries.try_remove(index);
    }

    /// Charges a flow, unless its source is over its share. `displace` gets each flow that must end to make room.
    pub(super) fn admit(&mut self, index: usize, cost: u64, mut displace: impl FnMut(&Entry<T>)) -> bool {
        let used_before = self.used;
        while !is_plentiful(WHOLE, self.used + cost) && self.used + cost > used_before {
            let holdings = self.holdings.get_or_insert_with(|| holdings_of(&self.entries));
            let Some(entry) = self.entries.get(index) else { return false };
            match fair_share(holdings, WHOLE, &entry.source, cost) {
                ShareVerdict::Admit => break,
                ShareVerdict::Refuse => return false,
                ShareVerdict::Displace(flow) => displace(match self.release(flow.index) {
                    Some(displaced) => displaced,
                    None => return false,
                }),
            }
        }
        self.charge(index, cost);
        true
    }

    /// Charges a flow whatever its source holds. The flow must have no charge.
    pub(super) fn charge(&mut self, index: usize, cost: u64) {
        let Some(entry) = self.entries.get_mut(index) else { return };
        (entry.cost, self.used) = (Some(cost), self.used + cost);
        if let Some(holdings) = &mut self.holdings {
            holdings.add(&entry.source, RankedFlow { rank: entry.sequence, index }, cost);
        }
    }

    /// Takes back the charge of a flow; `None` if it had none.
    pub(super) fn release(&mut self, index: usize) -> Option<&mut Entry<T>> {
        let entry = self.entries.get_mut(index)?;
        let cost = entry.cost.take()?;
        self.used -= cost;
        // Well below the level at which they are built, so that this is rare.
        self.holdings.take_if(|_| is_plentiful(WHOLE, self.used * 2));
        if let Some(holdings) = &mut self.holdings {
            holdings.remove(&entry.source, RankedFlow { rank: entry.sequence, index }, cost);
        }
        Some(entry)
    }

    /// The flows that have a charge.
    pub(super) fn charged(&self) -> impl Iterator<Item = &Entry<T>> {
        self.entries.iter().map(|(_, entry)| entry).filter(|entry| entry.cost.is_some())
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The part of the capacity that is in use, from 0 to 1.
    pub(super) fn utilization(&self) -> f64 {
        self.used as f64 / WHOLE as f64
    }
}

fn holdings_of<T>(entries: &Slab<Entry<T>>) -> Holdings {
    let mut holdings = Holdings::default();
    for (index, entry) in entries {
        entry.cost.inspect(|cost| holdings.add(&entry.source, RankedFlow { rank: entry.sequence, index }, *cost));
    }
    holdings
}
