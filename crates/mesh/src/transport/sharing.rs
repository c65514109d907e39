//! `sharing()`: the one rule for how calls share the connections of a pool (ADR 27).
//!
//! **Guarantee:** calls to one pod share a connection unless its link loses packets, or is long and has lately carried bulk
//! data for their destination. A call that begins then gets a connection to itself, as long as there are few such calls.

use std::time::Duration;

use super::link::Grade;
use crate::model::ConnectionPool;
use crate::request::PODS_MAX;

/// The calls on a shared connection before another is dialled.
const SHARED_STREAMS: usize = 100;
/// The most requests on a connection to another cluster. Their windows must fit into that of the connection.
pub const REMOTE_STREAMS_MAX: usize = 256;
/// The short requests that share a connection rather than wait for one. They are few, because a lost packet delays all.
const SHORT_STREAMS: usize = 11;
/// How long a call waits for the dials of others, beyond two round trips. Their packets may be dropped silently.
const DIAL_WAIT: Duration = Duration::from_millis(250);
/// A connection for fewer requests is not worth dialling ahead.
const DIALLED_AHEAD_CALLS_MIN: u32 = 10;

/// What a connection is needed for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Demand {
    /// Anything in the local cluster, or to a server without a sidecar.
    Local,
    /// A call to another cluster.
    Remote(RemoteCall),
}

/// A call to a group of pods in another cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RemoteCall {
    /// The kind of call.
    pub traffic: Traffic,
    /// The grade of the worst link to the cluster.
    pub grade: Grade,
    /// The round trip to the cluster; zero if it is unknown.
    pub round_trip: Duration,
    /// The number of pods in the group.
    pub pods: usize,
}

/// The kinds of calls. A request leaves its connection soon, and a flow may stay for days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Traffic {
    /// An HTTP request that is [likely short](crate::request::is_short_request).
    ShortRequest,
    /// Any other HTTP request.
    Request,
    /// A TCP connection or a WebSocket.
    Tcp {
        /// The proxy's flows to the group, this one included.
        open: usize,
    },
    /// A UDP flow.
    Udp {
        /// The proxy's flows to the group, this one included.
        open: usize,
    },
}

/// How much the pod that the load balancer has chosen matters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PodRule {
    /// The pool chooses no pod. If there are several, their gateway picks one for each connection.
    Any,
    /// The call takes a connection to another pod rather than wait.
    Preferred,
    /// The call waits for a connection to its pod, because it will stay there.
    Required,
}

/// How one call may use the connections of its destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sharing {
    /// A connection with fewer calls is open to this one.
    pub streams: usize,
    /// The same if no connection is open by `streams`.
    pub streams_if_none_is_open: usize,
    /// The same if no more connections may be dialled.
    pub streams_max: usize,
    /// The most connections, unless all have `streams_max` calls.
    pub connections_max: usize,
    /// The most dials at once. Calls that have waited too long may begin as many again.
    pub dials_max: usize,
    /// The most calls in the life of a connection.
    pub calls_max: Option<u32>,
    /// Whether the next connection is dialled before a call needs it.
    pub dials_ahead: bool,
    /// Whether a connection that carries bulk data is closed to further calls.
    pub avoids_bulk: bool,
    /// Whether the call waits for its pod.
    pub pod: PodRule,
    /// After this time, the call stops waiting for the dials of others.
    pub patience: Duration,
}

/// Decides how a call shares connections. `expects_bulk` tells whether its destination has lately carried bulk data.
pub fn sharing(demand: Demand, expects_bulk: impl FnOnce() -> bool) -> Sharing {
    let Demand::Remote(RemoteCall { traffic, grade, round_trip, pods }) = demand else { return Sharing::LOCAL };
    let is_shared = grade == Grade::Near || (grade == Grade::Clean && !expects_bulk());
    let remote = Sharing { avoids_bulk: true, patience: DIAL_WAIT + 2 * round_trip, ..Sharing::LOCAL };

    let of_request = |short_streams| Sharing {
        streams: if is_shared { SHARED_STREAMS } else { 1 },
        streams_if_none_is_open: short_streams,
        streams_max: REMOTE_STREAMS_MAX,
        connections_max: 64,
        // A backlog must not turn into handshakes, which would make an overloaded sidecar slower still.
        dials_max: 4,
        dials_ahead: true,
        pod: PodRule::Preferred,
        ..remote
    };
    let of_flow = |streams, pod| Sharing {
        streams,
        streams_max: streams,
        connections_max: usize::MAX,
        dials_max: if streams == 1 { usize::MAX } else { PODS_MAX },
        pod,
        ..remote
    };

    match traffic {
        Traffic::ShortRequest => of_request(SHORT_STREAMS),
        Traffic::Request => of_request(1),
        Traffic::Tcp { .. } if pods <= PODS_MAX && is_shared => {
            Sharing { dials_ahead: true, ..of_flow(SHARED_STREAMS, PodRule::Required) }
        }
        Traffic::Tcp { open } if pods <= PODS_MAX => of_flow(unshared_flows(open), PodRule::Required),
        // A pool would not reach all pods of a large group, and only a connection's first UDP flow gets QUIC datagrams.
        Traffic::Tcp { open } | Traffic::Udp { open } => {
            let streams = unshared_flows(open);
            Sharing { calls_max: (streams == 1).then_some(1), ..of_flow(streams, PodRule::Any) }
        }
    }
}

/// How many of `open` flows are on one connection although they should not share.
///
/// Each connection takes a stream of the link and ten times the memory of a flow (ADR 26). From 128 flows on, they
/// therefore spread over 64 connections, until each of those has 128.
fn unshared_flows(open: usize) -> usize {
    (open / 64).clamp(1, 128)
}

impl Sharing {
    const LOCAL: Self = Self {
        streams: SHARED_STREAMS,
        streams_if_none_is_open: 1,
        streams_max: usize::MAX,
        connections_max: 4,
        dials_max: 1,
        calls_max: None,
        dials_ahead: false,
        avoids_bulk: false,
        pod: PodRule::Any,
        patience: DIAL_WAIT,
    };

    /// Applies a destination's `maxConcurrentStreams` and `maxRequestsPerConnection`.
    #[must_use]
    pub fn within(mut self, limits: &ConnectionPool) -> Self {
        if let Some(most) = limits.max_requests_per_connection {
            self.calls_max = Some(most);
            self.connections_max = self.connections_max.max(64);
            if most < DIALLED_AHEAD_CALLS_MIN {
                self.dials_ahead = false;
                self.pod = PodRule::Any;
            }
        }

        // Calls beyond either limit get further connections, as in Envoy, so several may be dialled at once.
        for most in [limits.max_concurrent_streams, limits.max_requests_per_connection].into_iter().flatten() {
            let most = usize::try_from(most).unwrap_or(usize::MAX).max(1);
            self.streams = self.streams.min(most);
            self.streams_if_none_is_open = self.streams_if_none_is_open.min(most);
            self.streams_max = self.streams_max.min(most);
            self.dials_max = self.dials_max.max(16);
        }
        self
    }

    /// Whether a connection outlasts its first call.
    pub fn is_reused(&self) -> bool {
        self.calls_max.is_none_or(|most| most > 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TCP: Traffic = Traffic::Tcp { open: 50 };

    fn of(traffic: Traffic, grade: Grade, pods: usize, expects_bulk: bool) -> Sharing {
        sharing(Demand::Remote(RemoteCall { traffic, grade, round_trip: Duration::ZERO, pods }), || expects_bulk)
    }

    #[test]
    fn requests_and_tcp_flows_share_under_the_same_conditions() {
        for (grade, expects_bulk, expected) in [
            (Grade::Near, false, 100),
            (Grade::Near, true, 100),
            (Grade::Clean, false, 100),
            (Grade::Clean, true, 1),
            (Grade::Lossy, false, 1),
            (Grade::Bad, false, 1),
        ] {
            for traffic in [Traffic::ShortRequest, Traffic::Request, TCP] {
                let sharing = of(traffic, grade, PODS_MAX, expects_bulk);
                assert_eq!((sharing.streams, sharing.is_reused()), (expected, true), "{traffic:?} {grade:?}");
            }
        }
    }

    #[test]
    fn udp_flows_and_flows_to_a_large_group_get_new_connections_until_they_are_many() {
        for (open, streams) in [(1, 1), (127, 1), (128, 2), (1000, 15), (50_000, 128)] {
            for (traffic, pods) in [(Traffic::Udp { open }, 1), (Traffic::Tcp { open }, PODS_MAX + 1)] {
                let sharing = of(traffic, Grade::Near, pods, false);
                assert_eq!((sharing.streams_max, sharing.is_reused()), (streams, streams > 1), "{traffic:?}");
            }
        }
    }

    #[test]
    fn the_limits_of_a_destination_bound_every_way_to_share() {
        let concurrent = ConnectionPool { max_concurrent_streams: Some(3), ..ConnectionPool::default() };
        let in_total = ConnectionPool { max_requests_per_connection: Some(3), ..ConnectionPool::default() };

        for limits in [concurrent, in_total] {
            for sharing in [Sharing::LOCAL, of(Traffic::ShortRequest, Grade::Lossy, 1, false)] {
                let Sharing { streams, streams_if_none_is_open, streams_max, .. } = sharing.within(&limits);
                assert_eq!(streams.max(streams_if_none_is_open).max(streams_max), 3);
            }
        }
    }
}
