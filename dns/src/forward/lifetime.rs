//! How long a response may be cached (RFC 2308, RFC 8767). Pure.

use std::time::Duration;

use hickory_proto::op::{Message, ResponseCode};
use hickory_proto::rr::{RData, Record, RecordType};

/// The size and lifetimes of the cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CacheConfig {
    /// Maximum entries; 0 = no cache.
    pub entries: u64,
    /// Maximum bytes of all entries together.
    pub bytes: u64,
    /// Shorter TTLs are raised to this.
    pub min_ttl: Duration,
    /// Longer TTLs are reduced to this.
    pub max_ttl: Duration,
    /// The maximum TTL of negative answers.
    pub max_negative_ttl: Duration,
    /// How long after expiry an answer is still used if upstreams fail; zero = not at all.
    pub stale: Duration,
}

impl Default for CacheConfig {
    /// Suits one cluster: RFC 2308 advises 1 to 3 hours for negative answers, but names in a mesh change often; RFC 8767
    /// advises 1 to 3 days for stale ones.
    fn default() -> Self {
        Self {
            entries: settings::dns::CACHE_ENTRIES,
            bytes: settings::dns::CACHE_BYTES,
            min_ttl: Duration::ZERO,
            max_ttl: Duration::from_secs(settings::dns::MAX_TTL_SECONDS),
            max_negative_ttl: Duration::from_secs(settings::dns::MAX_NEGATIVE_TTL_SECONDS),
            stale: Duration::from_secs(settings::dns::SERVE_STALE_SECONDS),
        }
    }
}

/// How long a response is fresh; `None` = it is not cached.
pub(super) fn lifetime(answer: &Message, query_type: RecordType, limits: &CacheConfig) -> Option<Duration> {
    let code = answer.metadata.response_code;
    if answer.metadata.truncation || !matches!(code, ResponseCode::NoError | ResponseCode::NXDomain) {
        return None;
    }
    let has_data =
        answer.answers.iter().any(|record| query_type == RecordType::ANY || record.record_type() == query_type);
    let sections = answer.answers.iter().chain(&answer.authorities).chain(&answer.additionals);
    let positive = sections.filter(|record| record.record_type() != RecordType::SOA).map(ttl).min();
    if code == ResponseCode::NoError && has_data {
        return positive
            .map(|ttl| ttl.clamp(limits.min_ttl.min(limits.max_ttl), limits.max_ttl))
            .filter(|ttl| !ttl.is_zero());
    }
    // Without an SOA a negative answer has no TTL (RFC 2308, section 5).
    let negative = answer.authorities.iter().find_map(negative_ttl)?;
    let ttl = positive.unwrap_or(Duration::MAX).min(negative);
    let bound = limits.max_negative_ttl.min(limits.max_ttl);
    Some(ttl.clamp(limits.min_ttl.min(bound), bound)).filter(|ttl| !ttl.is_zero())
}

/// A TTL with the top bit set counts as zero (RFC 2181, section 8).
fn ttl(record: &Record) -> Duration {
    Duration::from_secs(if record.ttl > i32::MAX as u32 { 0 } else { record.ttl.into() })
}

fn negative_ttl(record: &Record) -> Option<Duration> {
    let RData::SOA(soa) = &record.data else { return None };
    Some(ttl(record).min(Duration::from_secs(soa.minimum.into())))
}

#[cfg(test)]
mod tests {
    use std::str::FromStr as _;

    use hickory_proto::op::OpCode;
    use hickory_proto::rr::Name;
    use hickory_proto::rr::rdata::{A, CNAME, SOA};

    use super::*;

    fn record(ttl: u32, data: RData) -> Record {
        Record::from_rdata(Name::from_str("a.example.").unwrap(), ttl, data)
    }

    fn soa(ttl: u32, minimum: u32) -> Record {
        let name = Name::from_str("example.").unwrap();
        record(ttl, RData::SOA(SOA::new(name.clone(), name, 1, 1, 1, 1, minimum)))
    }

    #[test]
    fn lifetimes_follow_the_ttls_of_the_records_within_bounds() {
        let a = |ttl| record(ttl, RData::A(A::new(192, 0, 2, 1)));
        let alias = |ttl| record(ttl, RData::CNAME(CNAME(Name::from_str("b.example.").unwrap())));
        let (ok, missing) = (ResponseCode::NoError, ResponseCode::NXDomain);
        let limits = CacheConfig { min_ttl: Duration::from_secs(5), ..CacheConfig::default() };
        type Case = (&'static str, ResponseCode, Vec<Record>, Vec<Record>, Option<u64>);
        let cases: Vec<Case> = vec![
            ("the shortest record", ok, vec![a(60), a(30)], vec![], Some(30)),
            ("an alias may be shorter", ok, vec![alias(20), a(300)], vec![], Some(20)),
            ("the lower bound", ok, vec![a(1)], vec![], Some(5)),
            ("the upper bound", ok, vec![a(100_000)], vec![], Some(3600)),
            ("no time at all", ok, vec![a(u32::MAX)], vec![], Some(5)),
            ("no data", ok, vec![], vec![soa(60, 30)], Some(30)),
            ("no data: the SOA's own time", ok, vec![], vec![soa(20, 30)], Some(20)),
            ("no data behind an alias", ok, vec![alias(10)], vec![soa(60, 30)], Some(10)),
            ("no such name", missing, vec![], vec![soa(9000, 9000)], Some(300)),
            ("no SOA", missing, vec![], vec![], None),
            ("no SOA, no data", ok, vec![], vec![], None),
            ("a failure", ResponseCode::ServFail, vec![a(60)], vec![soa(60, 60)], None),
        ];
        for (name, code, answers, authorities, expected) in cases {
            let mut message = Message::response(1, OpCode::Query);
            message.metadata.response_code = code;
            message.answers = answers;
            message.authorities = authorities;
            let found = lifetime(&message, RecordType::A, &limits);
            assert_eq!(found, expected.map(Duration::from_secs), "{name}");
        }
        let zero = CacheConfig::default();
        let mut message = Message::response(1, OpCode::Query);
        message.answers = vec![a(0)];
        assert_eq!(lifetime(&message, RecordType::A, &zero), None, "a TTL of zero is not cached");
        message.answers = vec![a(60)];
        message.metadata.truncation = true;
        assert_eq!(lifetime(&message, RecordType::A, &zero), None, "a truncated response is not cached");
    }
}
