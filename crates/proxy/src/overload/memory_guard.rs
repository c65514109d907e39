//! The thread that keeps the process below its memory limit.
//!
//! It measures instead of counting, so the buffers of TLS, HTTP and QUIC libraries and the allocator's overhead are included.

use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use std::thread::park_timeout;
use std::time::{Duration, Instant};

use mesh::request::{MemoryLevel, flows_to_shed, memory_for_flows};
use prometheus_client::metrics::gauge::Gauge;
use telemetry::{MemoryLimit, Registry};

use super::pressure::{ReadPause, Rest, UNREAD_PER_FLOW, set_memory_limit, set_tight};
use super::report::{OverloadReport, Resource};
use super::share::{Account, Cost, Shares};

/// Bytes by which the process can grow in a millisecond. The time between measurements follows from it.
const GROWTH_PER_MS: u64 = 4 << 20;
/// The shortest and the longest time between two measurements.
const INTERVAL: (Duration, Duration) = (Duration::from_millis(2), Duration::from_secs(1));
/// The time between two measurements while too little happens to make memory tight.
const QUIET_INTERVAL: Duration = Duration::from_secs(5);
/// How long reading may pause for the flows that were shed to end.
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// How often freed memory is returned to the kernel, and shedding is tried again, while the memory does not grow.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// How often the limit is read again.
const LIMIT_INTERVAL: Duration = Duration::from_secs(2);
/// File descriptors for listeners, the agent, logs and idle pooled connections, besides a 32nd of the limit.
const RESERVED_DESCRIPTORS: u64 = 128;

/// Reads the limits of the process, and starts to guard its memory for as long as the result or a flow exists.
pub fn shares_of_process(registry: &Registry) -> io::Result<Shares> {
    let limit = MemoryLimit::of_process();
    let descriptors = telemetry::raise_descriptor_limit().unwrap_or(u64::MAX);
    tracing::info!(memory_bytes = limit.bytes, memory_from = limit.origin, descriptors, "resource limits");
    let handles = (descriptors - descriptors / 32).saturating_sub(RESERVED_DESCRIPTORS);
    let capacity = Cost { bytes: memory_for_flows(limit.bytes), handles };
    let shares = Shares::new(capacity, Resource::Flows, OverloadReport::register(registry));
    let limit_bytes: Gauge = registry.make("isthmus_memory_limit_bytes", "The memory that the proxy stays below");
    limit_bytes.set(i64::try_from(limit.bytes).unwrap_or(i64::MAX));
    let open: Gauge = registry.make("isthmus_flows_open", "Open connections, requests and flows");
    let help = "The part of the proxy's capacity for flows that is in use, from 0 to 1";
    let utilization: Gauge<f64, AtomicU64> = registry.make("isthmus_flows_utilization_ratio", help);
    let account = shares.0.as_ref().map(Arc::downgrade).unwrap_or_default();
    let guard = MemoryGuard { limit, limit_read_at: Instant::now(), limit_bytes, account, open, utilization };
    std::thread::Builder::new().name("memory-guard".to_owned()).spawn(move || guard.run())?;
    Ok(shares)
}

struct MemoryGuard {
    limit: MemoryLimit,
    limit_read_at: Instant,
    limit_bytes: Gauge,
    account: Weak<Account>,
    open: Gauge,
    utilization: Gauge<f64, AtomicU64>,
}

impl MemoryGuard {
    fn run(mut self) {
        // The memory after the last attempt to free some. Trying again at once would only pause the proxy.
        let (mut settled, mut settled_at) = (0, Instant::now());
        while let Some(account) = self.account.upgrade() {
            let rest = Rest::begin();
            self.follow_limit(&account);
            let limit = self.limit.bytes;
            set_memory_limit(limit);
            let mut used = self.limit.used();
            let level = MemoryLevel::of(limit, used);
            let has_grown = level >= MemoryLevel::Scarce && used > settled + limit / 64;
            if has_grown || (level >= MemoryLevel::Tight && settled_at.elapsed() >= RETRY_INTERVAL) {
                used = self.free_memory(&account, has_grown.then(ReadPause::begin));
                (settled, settled_at) = (used, Instant::now());
            }
            settled = settled.min(used);
            set_tight(MemoryLevel::of(limit, used) >= MemoryLevel::Tight);
            let ledger = account.ledger();
            let flows = ledger.len();
            self.open.set(i64::try_from(flows).unwrap_or(i64::MAX));
            self.utilization.set(ledger.utilization());
            drop(ledger);
            drop(account);

            let until_scarce = (limit / 4 * 3).saturating_sub(used).max(limit / 64);
            let interval = Duration::from_millis(until_scarce / GROWTH_PER_MS).clamp(INTERVAL.0, INTERVAL.1);
            let due = Instant::now() + interval;
            if let Some(bytes) = allowance(limit, used, flows) {
                rest.until_spent(bytes, QUIET_INTERVAL);
            }
            if let Some(left) = due.checked_duration_since(Instant::now()) {
                park_timeout(left);
            }
        }
    }

    /// A pod can be resized while it runs, and other processes can take more of a shared limit.
    fn follow_limit(&mut self, account: &Account) {
        if self.limit_read_at.elapsed() < LIMIT_INTERVAL {
            return;
        }
        self.limit_read_at = Instant::now();
        let Some(limit) = self.limit.changed() else { return };
        tracing::info!(memory_bytes = limit.bytes, memory_from = limit.origin, "the memory limit changed");
        account.set_memory(memory_for_flows(limit.bytes));
        self.limit_bytes.set(i64::try_from(limit.bytes).unwrap_or(i64::MAX));
        self.limit = limit;
    }

    /// Sheds flows until memory is no longer scarce or no flow qualifies. Returns the memory that is then in use.
    fn free_memory(&self, account: &Account, mut pause: Option<ReadPause>) -> u64 {
        let began = Instant::now();
        loop {
            telemetry::return_free_memory();
            let used = self.limit.used();
            if MemoryLevel::of(self.limit.bytes, used) < MemoryLevel::Scarce {
                return used;
            }
            let (mut estimates, flows) = account.estimates();
            if self.limit.counts_sockets() {
                for (estimate, flow) in estimates.iter_mut().zip(&flows) {
                    flow.upgrade().inspect(|flow| flow.add_send_queue(estimate));
                }
            }
            let selected = flows_to_shed(self.limit.bytes, used, &estimates);
            if selected.is_empty() {
                return used;
            }
            pause.get_or_insert_with(ReadPause::begin);
            let mut ending: Vec<_> = selected.iter().filter_map(|at| flows.get(*at).zip(estimates.get(*at))).collect();
            ending.iter().for_each(|(flow, estimate)| account.shed(flow, &estimate.source, Resource::Memory));
            while !ending.is_empty() && began.elapsed() < PAUSE_MAX {
                park_timeout(INTERVAL.0);
                ending.retain(|(flow, _)| flow.strong_count() > 0);
            }
            if began.elapsed() >= PAUSE_MAX {
                return used;
            }
        }
    }
}

/// The bytes that reads and new flows can add before memory may be tight; `None` if the open flows alone can make it so.
fn allowance(limit: u64, used: u64, flows: usize) -> Option<u64> {
    let unread = UNREAD_PER_FLOW.saturating_mul(flows.try_into().unwrap_or(u64::MAX));
    (limit / 2).checked_sub(used.saturating_add(unread))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_guard_sleeps_only_while_its_open_flows_cannot_fill_the_memory() {
        let limit = 1000 << 20;
        assert_eq!(allowance(limit, 20 << 20, 4), Some((500 - 20 - 4 * 32) << 20));
        assert_eq!(MemoryLevel::of(limit, allowance(limit, 0, 0).unwrap() - 1), MemoryLevel::Plentiful);
        assert_eq!(allowance(limit, 20 << 20, 100), None);
        assert_eq!(allowance(limit, 900 << 20, 0), None);
    }
}
