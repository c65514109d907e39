//! For how long an inner connection gets requests (ADR 27).

use std::time::Duration;

/// A connection between gateways with more streams than this is crowded, so idle inner connections must not stay on it.
const CROWDED_STREAMS: usize = 512;
/// For how long an inner connection gets new requests if it is busy, or its path has no room for idle ones.
pub const INNER_LIFETIME: Duration = Duration::from_secs(30);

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
