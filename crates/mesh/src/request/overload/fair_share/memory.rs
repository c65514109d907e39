//! What a proxy does as its measured memory approaches the limit.

use std::time::Duration;

use super::{Group, Holdings, RankedFlow, Source};

/// The smallest flow-control window, in bytes.
const SMALL_WINDOW: u32 = 64 << 10;
/// Bytes of open flows that a namespace keeps even when memory is critical. If the limit is too low for the proxy's
/// configuration alone, shedding every flow would only turn that into an outage.
const ALWAYS_KEPT: u64 = 1 << 20;

/// How much of its memory limit a proxy uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MemoryLevel {
    /// Less than 50 %.
    Plentiful,
    /// From 50 %, connections get windows only for what their readers take.
    Tight,
    /// From 75 %, flows with unread data are shed.
    Scarce,
    /// From 85 %, any flow of the largest source can be shed.
    Critical,
}

impl MemoryLevel {
    /// Both arguments are in bytes.
    pub fn of(limit: u64, used: u64) -> Self {
        [(85, Self::Critical), (75, Self::Scarce), (50, Self::Tight)]
            .into_iter()
            .find(|(from, _)| used >= percent(limit, *from))
            .map_or(Self::Plentiful, |(_, level)| level)
    }
}

fn percent(bytes: u64, percent: u64) -> u64 {
    bytes / 100 * percent
}

/// The bytes that the fixed costs of all open flows may add up to. The rest is for buffers and the configuration.
pub fn memory_for_flows(limit: u64) -> u64 {
    percent(limit, 65)
}

/// The estimated memory of one open flow.
#[derive(Debug, Clone)]
pub struct FlowMemory {
    /// Who it counts for.
    pub source: Source,
    /// Bytes that it takes while it is idle.
    pub fixed: u64,
    /// Bytes that may wait for a reader; 0 while its readers keep up.
    pub buffered: u64,
    /// How long a reader has taken nothing.
    pub blocked_for: Duration,
    /// Higher for newer flows.
    pub sequence: u64,
}

/// The indices of the flows to shed when `used` of `limit` bytes are measured. The caller measures again afterwards.
///
/// Unread data goes first, from the source that has the most of it, beginning with the flow that has waited longest. Flows
/// without unread data are shed only if that finds nothing and memory is critical.
pub fn flows_to_shed(limit: u64, used: u64, flows: &[FlowMemory]) -> Vec<usize> {
    let level = MemoryLevel::of(limit, used);
    if level < MemoryLevel::Scarce {
        return Vec::new();
    }
    let waited = |flow: &FlowMemory| u64::try_from(flow.blocked_for.as_millis()).unwrap_or(u64::MAX);
    let unread = shed_largest(flows, |flow| (flow.buffered, waited(flow)), used - percent(limit, 65), limit / 16);
    if !unread.is_empty() || level < MemoryLevel::Critical {
        return unread;
    }
    shed_largest(flows, |flow| (flow.fixed + flow.buffered, flow.sequence), used - percent(limit, 80), ALWAYS_KEPT)
}

/// Selects flows of `excess` bytes, and leaves `kept` bytes to each namespace. `weigh` returns bytes and rank.
fn shed_largest(flows: &[FlowMemory], weigh: impl Fn(&FlowMemory) -> (u64, u64), excess: u64, kept: u64) -> Vec<usize> {
    let mut holdings = Holdings::default();
    for (index, flow) in flows.iter().enumerate() {
        if let (bytes @ 1.., rank) = weigh(flow) {
            holdings.add(&flow.source, RankedFlow { rank, index }, bytes);
        }
    }
    // An estimate that is too low must not make one round reach the flows of everyone else.
    let before = holdings.of(&Group::All);
    let (goal, mut shed) = (before - excess.min(before.div_ceil(2)), Vec::new());
    while holdings.of(&Group::All) > goal
        && let Some((_, group)) = holdings.largest_in(&Group::All).filter(|(amount, _)| *amount > kept)
        && let Some(next) = holdings.next_to_shed(group)
        && let Some(flow) = flows.get(next.index)
    {
        holdings.remove(&flow.source, next, weigh(flow).0);
        shed.push(next.index);
    }
    shed
}

/// The stream window of a connection while memory is tight, after its readers took `read` bytes in the last half second.
///
/// A flow that only its window limits reads two thirds of the window in each round trip, so its window grows on paths of up
/// to a second. A window at most halves, because a reader may pause. `full` is the window without a shortage.
pub fn next_window(full: u32, current: u32, read: u64) -> u32 {
    let needed = u32::try_from(read.saturating_mul(4)).unwrap_or(u32::MAX);
    // Powers of two keep a steady reader from causing a change every time.
    needed.checked_next_power_of_two().unwrap_or(u32::MAX).max(current / 2).max(SMALL_WINDOW).min(full)
}
