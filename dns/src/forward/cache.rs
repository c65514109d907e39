//! The cache of upstream responses, by query; bounded by entries and bytes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use hickory_proto::op::{Message, Query, ResponseCode};
use hickory_proto::rr::{DNSClass, LowerName, Record, RecordType};
use moka::sync::Cache as Store;
use parking_lot::Mutex;

use super::lifetime::{CacheConfig, lifetime};
use super::query_options::Flags;

/// The TTL of a stale answer (RFC 8767, section 4).
const STALE_TTL: u32 = 30;
/// After upstreams failed, stale answers are returned at once for this time (RFC 8767, "failure recheck timer").
const RECHECK: Duration = Duration::from_secs(30);
/// How long a failure is remembered, so that the retries of clients do not reach servers in trouble (RFC 9520).
const FAILURE_TTL: Duration = Duration::from_secs(5);
/// The most failures that are remembered. They are kept apart, so that they displace no answer.
const FAILURES_MAX: u64 = 4096;
/// The memory overhead of an entry in addition to its encoded message.
const OVERHEAD: u64 = 512;

/// The cache key.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Key {
    name: LowerName,
    class: DNSClass,
    kind: RecordType,
    flags: Flags,
}

impl Key {
    pub(super) fn of(question: &Query, flags: Flags) -> Self {
        let (class, kind) = (question.query_class(), question.query_type());
        Self { name: LowerName::from(question.name()), class, kind, flags }
    }
}

/// The result of a lookup.
#[derive(Debug, Clone)]
pub(super) enum CacheLookup {
    Miss,
    /// No answer, and upstreams have just failed with this code.
    Failed(ResponseCode),
    /// With TTLs reduced by the entry's age.
    Fresh(Message),
    /// Expired; `upstreams_failed`: they failed within [`RECHECK`], so the caller need not wait for them.
    Stale {
        message: Message,
        upstreams_failed: bool,
    },
}

#[derive(Debug)]
struct Entry {
    message: Message,
    stored: Instant,
    fresh: Duration,
    weight: u32,
    failed: Mutex<Option<Instant>>,
}

/// A cache of DNS answers.
#[derive(Debug)]
pub(super) struct Cache {
    store: Option<Store<Key, Arc<Entry>>>,
    failures: Option<Store<Key, (Instant, ResponseCode)>>,
    limits: CacheConfig,
}

impl Cache {
    pub(super) fn new(limits: CacheConfig) -> Self {
        let keep = limits.max_ttl.saturating_add(limits.stale);
        let store = (limits.entries > 0 && limits.bytes > 0).then(|| {
            Store::builder()
                .max_capacity(limits.bytes)
                .weigher(|_: &Key, entry: &Arc<Entry>| entry.weight)
                .time_to_live(keep.min(Duration::from_secs(30 * 86_400)))
                .build()
        });
        let failures =
            store.is_some().then(|| Store::builder().max_capacity(FAILURES_MAX).time_to_live(RECHECK).build());
        Self { store, failures, limits }
    }

    pub(super) fn get(&self, key: &Key, now: Instant) -> CacheLookup {
        let Some(entry) = self.store.as_ref().and_then(|store| store.get(key)) else {
            return self.without_answer(key, now);
        };
        let age = now.saturating_duration_since(entry.stored);
        if age < entry.fresh {
            let past = u32::try_from(age.as_secs()).unwrap_or(u32::MAX);
            return CacheLookup::Fresh(with_ttls(&entry.message, |ttl| ttl.saturating_sub(past)));
        }
        if age - entry.fresh >= self.limits.stale {
            return self.without_answer(key, now);
        }
        let failed = *entry.failed.lock();
        let recently = failed.is_some_and(|at| now.saturating_duration_since(at) < RECHECK);
        CacheLookup::Stale { message: with_ttls(&entry.message, |_| STALE_TTL), upstreams_failed: recently }
    }

    fn without_answer(&self, key: &Key, now: Instant) -> CacheLookup {
        match self.failures.as_ref().and_then(|failures| failures.get(key)) {
            Some((at, code)) if now.saturating_duration_since(at) < FAILURE_TTL => CacheLookup::Failed(code),
            _ => CacheLookup::Miss,
        }
    }

    pub(super) fn put(&self, key: Key, message: &Message, now: Instant) {
        let (Some(store), Some(fresh)) = (&self.store, lifetime(message, key.kind, &self.limits)) else { return };
        let bytes = message.to_vec().map_or(u64::from(u16::MAX), |bytes| bytes.len() as u64) + OVERHEAD;
        // The minimum weight is one entry's share of the bytes, which bounds the number of entries.
        let share = self.limits.bytes / self.limits.entries.max(1);
        let weight = u32::try_from(bytes.max(share)).unwrap_or(u32::MAX);
        let ttl = u32::try_from(fresh.as_secs()).unwrap_or(u32::MAX);
        // No TTL exceeds the lifetime of the entry.
        let least = u32::try_from(self.limits.min_ttl.as_secs()).unwrap_or(u32::MAX);
        let message = with_ttls(message, |own| own.max(least).min(ttl));
        let entry = Entry { message, stored: now, fresh, weight, failed: Mutex::new(None) };
        store.insert(key, Arc::new(entry));
    }

    /// Records that upstreams failed.
    pub(super) fn failed(&self, key: &Key, code: ResponseCode, now: Instant) {
        if let Some(failures) = &self.failures {
            failures.insert(key.clone(), (now, code));
        }
        if let Some(entry) = self.store.as_ref().and_then(|store| store.get(key)) {
            *entry.failed.lock() = Some(now);
        }
    }

    /// Entries and bytes.
    pub(super) fn size(&self) -> (u64, u64) {
        self.store.as_ref().map_or((0, 0), |store| {
            store.run_pending_tasks();
            (store.entry_count(), store.weighted_size())
        })
    }
}

fn with_ttls(message: &Message, change: impl Fn(u32) -> u32) -> Message {
    let mut message = message.clone();
    let change = |records: &mut Vec<Record>| records.iter_mut().for_each(|record| record.ttl = change(record.ttl));
    change(&mut message.answers);
    change(&mut message.authorities);
    change(&mut message.additionals);
    message
}

#[cfg(test)]
mod tests {
    use std::str::FromStr as _;

    use hickory_proto::op::OpCode;
    use hickory_proto::rr::rdata::A;
    use hickory_proto::rr::{Name, RData};

    use super::*;

    fn question(name: &str) -> Query {
        Query::query(Name::from_str(name).unwrap(), RecordType::A)
    }

    fn answer(name: &str, ttl: u32) -> Message {
        let mut message = Message::response(1, OpCode::Query);
        let data = RData::A(A::new(192, 0, 2, 1));
        message.answers.push(Record::from_rdata(Name::from_str(name).unwrap(), ttl, data));
        message
    }

    fn ttl(lookup: &CacheLookup) -> Option<u32> {
        match lookup {
            CacheLookup::Miss | CacheLookup::Failed(_) => None,
            CacheLookup::Fresh(message) | CacheLookup::Stale { message, .. } => Some(message.answers[0].ttl),
        }
    }

    #[test]
    fn an_answer_ages_becomes_stale_and_expires() {
        let cache = Cache::new(CacheConfig { stale: Duration::from_secs(100), ..CacheConfig::default() });
        let start = Instant::now();
        let key = Key::of(&question("a.example."), Flags::default());
        cache.put(key.clone(), &answer("a.example.", 60), start);
        let at = |seconds| cache.get(&key, start + Duration::from_secs(seconds));
        assert!(matches!(at(0), CacheLookup::Fresh(_)));
        assert_eq!(ttl(&at(20)), Some(40));
        assert!(matches!(at(60), CacheLookup::Stale { upstreams_failed: false, .. }));
        assert_eq!(ttl(&at(60)), Some(STALE_TTL));
        cache.failed(&key, ResponseCode::ServFail, start + Duration::from_secs(61));
        assert!(matches!(at(62), CacheLookup::Stale { upstreams_failed: true, .. }));
        assert!(matches!(at(95), CacheLookup::Stale { upstreams_failed: false, .. }));
        assert!(matches!(at(160), CacheLookup::Miss));
    }

    #[test]
    fn keys_ignore_the_case_of_names_and_distinguish_flags() {
        let cache = Cache::new(CacheConfig::default());
        let now = Instant::now();
        cache.put(Key::of(&question("a.example."), Flags::default()), &answer("a.example.", 60), now);
        assert!(matches!(cache.get(&Key::of(&question("A.Example."), Flags::default()), now), CacheLookup::Fresh(_)));
        let signed = Flags { dnssec_ok: true, ..Flags::default() };
        assert!(matches!(cache.get(&Key::of(&question("a.example."), signed), now), CacheLookup::Miss));
    }

    #[test]
    fn number_and_bytes_are_bounded() {
        let now = Instant::now();
        for limits in [
            CacheConfig { entries: 10, ..CacheConfig::default() },
            CacheConfig { bytes: 10 * (OVERHEAD + 100), ..CacheConfig::default() },
        ] {
            let cache = Cache::new(limits);
            for number in 0..1000 {
                let name = format!("host-{number}.example.");
                cache.put(Key::of(&question(&name), Flags::default()), &answer(&name, 60), now);
            }
            let (entries, bytes) = cache.size();
            assert!((1..=11).contains(&entries) && bytes <= limits.bytes, "{entries} entries, {bytes} bytes");
        }
        let off = Cache::new(CacheConfig { entries: 0, ..CacheConfig::default() });
        let key = Key::of(&question("a.example."), Flags::default());
        off.put(key.clone(), &answer("a.example.", 60), now);
        assert!(matches!(off.get(&key, now), CacheLookup::Miss));
    }

    #[test]
    fn a_failure_is_remembered_for_seconds() {
        let (cache, start) = (Cache::new(CacheConfig::default()), Instant::now());
        let key = Key::of(&question("a.example."), Flags::default());
        cache.failed(&key, ResponseCode::Refused, start);
        assert!(matches!(cache.get(&key, start + FAILURE_TTL / 2), CacheLookup::Failed(ResponseCode::Refused)));
        assert!(matches!(cache.get(&key, start + FAILURE_TTL), CacheLookup::Miss));
        assert!(matches!(cache.get(&Key::of(&question("b.example."), Flags::default()), start), CacheLookup::Miss));
    }
}
