//! The class and the priority of a flow, by the bytes that it forwards.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Recent bytes from which on a flow is bulk.
pub const BULK_BYTES: u64 = 1 << 20;
/// Recent bytes up to which a flow is as urgent as a new one.
const NEW_FLOW_BYTES: u64 = 128 << 10;
/// Forwarded bytes count half after this time, so that a stream of rare messages does not stay bulk.
const HALF_LIFE: Duration = Duration::from_secs(1);
/// Maximum of remembered services.
const HINTS_MAX: usize = 1024;

/// What kind of flow it is, for the choice of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FlowClass {
    /// Requests and messages: latency counts.
    Small,
    /// Throughput counts.
    Bulk,
}

/// Recently forwarded bytes of a flow; old ones decay.
#[derive(Debug, Clone)]
pub struct DecayingByteCount {
    /// Decayed bytes at `at`.
    bytes: f64,
    at: Instant,
}

impl DecayingByteCount {
    /// A new flow.
    pub fn new(now: Instant) -> Self {
        Self { bytes: 0.0, at: now }
    }

    /// Adds bytes that are forwarded now.
    pub fn add(&mut self, now: Instant, bytes: usize) {
        self.bytes = self.faded(now) + f64::from(u32::try_from(bytes).unwrap_or(u32::MAX));
        self.at = now;
    }

    /// When bytes were last added.
    pub fn added_at(&self) -> Instant {
        self.at
    }

    /// The current class.
    pub fn class(&self, now: Instant) -> FlowClass {
        // 2^20 is exact in f64.
        if self.faded(now) < BULK_BYTES as f64 { FlowClass::Small } else { FlowClass::Bulk }
    }

    /// The priority of the flow's stream, higher first: flows with few recent bytes go before those with many (least
    /// attained service first), so that bulk never delays a small request.
    pub fn priority(&self, now: Instant) -> i32 {
        match self.faded(now) {
            bytes if bytes < NEW_FLOW_BYTES as f64 => 2,
            bytes if bytes < BULK_BYTES as f64 => 1,
            _ => 0,
        }
    }

    /// The bytes as they count now.
    pub fn faded(&self, now: Instant) -> f64 {
        let halves = now.saturating_duration_since(self.at).as_secs_f64() / HALF_LIFE.as_secs_f64();
        self.bytes * (-halves).exp2()
    }
}

/// Predicts the class of the next flow to a service from those before, since a new flow does not show it. Bounded: the
/// least recently used service is forgotten.
#[derive(Debug, Clone)]
pub struct ClassHints<K> {
    known: BTreeMap<K, Hint>,
    /// Counts updates, to find the oldest.
    turn: u64,
}

#[derive(Debug, Clone)]
struct Hint {
    /// Moving average of the bytes of a flow.
    bytes: u64,
    turn: u64,
}

impl<K> Default for ClassHints<K> {
    fn default() -> Self {
        Self { known: BTreeMap::new(), turn: 0 }
    }
}

impl<K: Ord + Clone> ClassHints<K> {
    /// Records the total bytes of a flow, both directions.
    pub fn record(&mut self, key: &K, bytes: u64) {
        self.turn += 1;
        let turn = self.turn;
        if let Some(hint) = self.known.get_mut(key) {
            *hint = Hint { bytes: hint.bytes / 4 * 3 + bytes / 4, turn };
            return;
        }
        if self.known.len() >= HINTS_MAX
            && let Some(oldest) = self.known.iter().min_by_key(|(_, hint)| hint.turn).map(|(key, _)| key.clone())
        {
            self.known.remove(&oldest);
        }
        self.known.insert(key.clone(), Hint { bytes, turn });
    }

    /// The likely class of the next flow; of an unknown service: small.
    pub fn expected_class(&self, key: &K) -> FlowClass {
        match self.known.get(key) {
            Some(hint) if hint.bytes >= BULK_BYTES => FlowClass::Bulk,
            Some(_) | None => FlowClass::Small,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flow_becomes_bulk_by_its_bytes_and_small_again_by_waiting() {
        // Milliseconds, bytes, and then: class and priority.
        let cases: &[(u64, usize, FlowClass, i32)] = &[
            (0, 0, FlowClass::Small, 2),
            (0, 100_000, FlowClass::Small, 2),
            (10, 100_000, FlowClass::Small, 1),
            (20, 1 << 20, FlowClass::Bulk, 0),
            (1_020, 0, FlowClass::Small, 1),
            (5_000, 0, FlowClass::Small, 2),
        ];
        let start = Instant::now();
        let mut byte_count = DecayingByteCount::new(start);
        for (ms, bytes, class, priority) in cases {
            let now = start + Duration::from_millis(*ms);
            byte_count.add(now, *bytes);
            assert_eq!((byte_count.class(now), byte_count.priority(now)), (*class, *priority), "at {ms} ms");
        }
    }

    #[test]
    fn a_stream_of_rare_messages_never_becomes_bulk() {
        let start = Instant::now();
        let mut byte_count = DecayingByteCount::new(start);
        for second in 0..3600 {
            let now = start + Duration::from_secs(second);
            byte_count.add(now, 50_000);
            assert_eq!((byte_count.class(now), byte_count.priority(now)), (FlowClass::Small, 2), "after {second} s");
        }
    }

    #[test]
    fn services_are_expected_to_go_on_as_before() {
        let mut hints = ClassHints::default();
        assert_eq!(hints.expected_class(&"backup"), FlowClass::Small);
        hints.record(&"backup", 1 << 30);
        hints.record(&"web", 2_000);
        assert_eq!(
            (hints.expected_class(&"backup"), hints.expected_class(&"web")),
            (FlowClass::Bulk, FlowClass::Small)
        );
        // One large answer does not make a service bulk, many do.
        hints.record(&"web", 3 << 20);
        assert_eq!(hints.expected_class(&"web"), FlowClass::Small);
        for _ in 0..3 {
            hints.record(&"web", 3 << 20);
        }
        assert_eq!(hints.expected_class(&"web"), FlowClass::Bulk);
    }

    #[test]
    fn memory_for_hints_is_bounded() {
        let mut hints = ClassHints::default();
        hints.record(&0_u32, 1 << 30);
        for key in 1..10_000_u32 {
            hints.record(&0, 1 << 30);
            hints.record(&key, 1);
        }
        assert_eq!(hints.known.len(), HINTS_MAX);
        assert_eq!(hints.expected_class(&0), FlowClass::Bulk);
    }
}
