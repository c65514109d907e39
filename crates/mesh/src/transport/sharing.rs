//! When requests and flows to another cluster may share an inner connection, and for how long a connection gets
//! requests (ADR 27).

use std::time::Duration;

/// A connection between gateways with more streams than this is crowded, so idle inner connections must not stay on it.
const CROWDED_STREAMS: usize = 512;
/// For how long an inner connection gets new requests if it is busy, or its path has no room for idle ones.
pub const INNER_LIFETIME: Duration = Duration::from_secs(30);

/// The number of flows that must end per second for flows to count as brief. From this rate on their CPU cost matters,
/// and so many flows cannot be long-lived.
const BRIEF_FLOWS_PER_SECOND: f64 = 32.0;

/// What one inner connection has carried.
#[derive(Debug, Clone, Copy)]
pub struct Turnover {
    /// The number of flows that have ended on the connection.
    pub ended: usize,
    /// For how long the connection has been open.
    pub age: Duration,
}

/// Whether the flows to a destination come and go so quickly that they may share connections on a clean path.
///
/// A flow cannot leave its connection, so a long-lived flow, as in a database's pool, must not wait there behind
/// another flow's bulk data.
pub fn are_flows_brief(connections: impl IntoIterator<Item = Turnover>) -> bool {
    let per_second = |it: Turnover| it.ended as f64 / it.age.as_secs_f64().max(1.0);
    connections.into_iter().map(per_second).sum::<f64>() >= BRIEF_FLOWS_PER_SECOND
}

/// What the source gateway knows about a new inner connection.
#[derive(Debug, Clone, Copy, Default)]
pub struct NewInnerConnection {
    /// The number of streams on the connection between the gateways that carries the inner connection.
    pub streams: usize,
    /// Whether one of the two clusters is outbound-only.
    pub involves_site: bool,
    /// Whether the server is an unmeshed pod. The inner connection then ends at the other gateway, which looks up the
    /// pod's port only once.
    pub is_unmeshed: bool,
}

/// Returns for how long a new inner connection may get requests, or `None` if no limit is needed.
///
/// An idle inner connection saves its next request a round trip. It also takes a stream and is pinged, which a site
/// that pays for its traffic would notice.
pub fn inner_lifetime_limit(connection: NewInnerConnection) -> Option<Duration> {
    let NewInnerConnection { streams, involves_site, is_unmeshed } = connection;
    (involves_site || is_unmeshed || streams > CROWDED_STREAMS).then_some(INNER_LIFETIME)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_flows_that_end_all_the_time_are_brief() {
        let are_brief =
            |count, ended, millis| are_flows_brief(vec![Turnover { ended, age: Duration::from_millis(millis) }; count]);

        assert!(are_brief(16, 2, 50) && are_brief(1, 1000, 30_000));
        assert!(!are_brief(100, 0, 10), "a pool that has just been filled");
        assert!(!are_brief(1, 10, 10), "a short burst");
        assert!(!are_brief(20, 30, 30_000));
    }

    #[test]
    fn idle_connections_stay_only_where_they_cost_little() {
        let plain = NewInnerConnection { streams: CROWDED_STREAMS, ..NewInnerConnection::default() };
        assert_eq!(inner_lifetime_limit(plain), None);

        for limited in [
            NewInnerConnection { streams: CROWDED_STREAMS + 1, ..plain },
            NewInnerConnection { involves_site: true, ..plain },
            NewInnerConnection { is_unmeshed: true, ..plain },
        ] {
            assert_eq!(inner_lifetime_limit(limited), Some(INNER_LIFETIME));
        }
    }
}
