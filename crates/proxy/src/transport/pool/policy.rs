//! How pools grow and shrink: by default, and as a destination says.

use std::time::Duration;

use mesh::model::ConnectionPool;
use mesh::transport::INNER_LIFETIME;

use crate::http2::{CONNECTION_WINDOW, WAN_STREAM_WINDOW};

/// How a pool grows and shrinks.
#[derive(Debug, Clone, Copy)]
pub struct Policy {
    /// Each [worker](crate::io::workers) has connections of its own, and the limits are for each.
    pub per_worker: bool,
    /// Connections per destination. There are more when all are at their limit of streams.
    pub max_connections: usize,
    /// Requests in flight on a connection before another one is dialled.
    pub soft_max_streams: usize,
    /// Concurrent dials per destination.
    pub max_dials: usize,
    /// A connection accepts nothing new after this age, shortened by up to a third at random.
    pub lifetime: Option<Duration>,
    /// Whether a busy connection is replaced regularly, so that its load follows gateways and pods.
    pub rotates: bool,
    /// An unused connection is closed after this time.
    pub idle: Duration,
    /// The idle timeout that replaces `idle` for the last connection to a pod.
    pub idle_last: Duration,
    /// A connection accepts nothing new after this many requests; `None` = no limit.
    pub max_requests: Option<u32>,
    /// Maximum of requests in flight on a connection; `None` = a full one is shared when no other may be dialled.
    pub max_streams: Option<usize>,
    /// For other clusters: connections are dialled before they are needed; `None` = when they are.
    pub preconnect: Option<Preconnect>,
}

/// How connections are dialled before they are needed.
#[derive(Debug, Clone, Copy)]
pub struct Preconnect {
    /// What shares a connection.
    pub sharing: Sharing,
    /// How many short requests may share a connection while others are dialled, the first one included.
    pub short_requests_per_connection: usize,
    /// How many dials short requests begin while there is no connection; all wait for the first that succeeds.
    pub initial_dials: usize,
}

/// What shares a connection to another cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sharing {
    /// Short requests, while no other connection is ready.
    ShortRequests,
    /// All requests share, unless the destination has recently sent or received bulk data. In that case only short
    /// requests share, as with `ShortRequests`.
    RequestsWithoutBulk,
    /// All requests.
    Requests,
    /// All flows, once each pod has a connection.
    Flows,
}

/// A connection for fewer requests is not worth dialling ahead.
const PRECONNECTED_REQUESTS_MIN: u32 = 10;
/// Maximum idle timeout, whatever a policy says.
const IDLE_LONGEST: Duration = Duration::from_secs(3600);

impl Policy {
    /// To a sidecar in the local cluster or a gateway: few connections, everything multiplexed.
    pub const SHARED: Self = Self {
        per_worker: true,
        max_connections: 4,
        soft_max_streams: 100,
        max_dials: 1,
        lifetime: None,
        rotates: false,
        idle: Duration::from_secs(300),
        idle_last: Duration::from_secs(300),
        max_requests: None,
        max_streams: None,
        preconnect: None,
    };
    /// The policy for requests to another cluster over a lossy path. A connection serves one request at a time, so that
    /// each request has its own QUIC stream. A new connection costs a round trip, so an unused connection is kept
    /// ready, and short requests share a connection rather than wait for another.
    pub const REMOTE: Self = Self {
        per_worker: false,
        max_connections: 64,
        soft_max_streams: 1,
        // A backlog must not turn into handshakes, which would make an overloaded sidecar slower still.
        max_dials: 4,
        lifetime: None,
        rotates: true,
        idle: Duration::from_secs(30),
        idle_last: Duration::from_secs(15 * 60),
        max_requests: None,
        // Their windows fit into half of the connection's.
        max_streams: Some((CONNECTION_WINDOW / 2 / WAN_STREAM_WINDOW) as usize),
        preconnect: Some(Preconnect::of(Sharing::ShortRequests)),
    };
    /// To another cluster over a near path: requests are multiplexed as within a cluster, on one connection for each pod.
    pub const NEAR: Self = Self {
        soft_max_streams: Self::SHARED.soft_max_streams,
        preconnect: Some(Preconnect::of(Sharing::Requests)),
        ..Self::REMOTE
    };
    /// The policy for requests to another cluster over a long path that loses no packets. Requests are multiplexed as
    /// with [`Policy::NEAR`], except while the destination transfers bulk data, because on such a path a request would
    /// wait a long time behind a download.
    pub const CLEAN: Self = Self { preconnect: Some(Preconnect::of(Sharing::RequestsWithoutBulk)), ..Self::NEAR };
    /// The policy for TCP flows over a path that is not near. Each flow has a connection to itself, which a later flow
    /// can reuse.
    pub(crate) const EXCLUSIVE_FLOWS: Self =
        Self { lifetime: None, idle_last: FLOWS_IDLE_LAST, ..Self::for_remote_flows(1) };
    /// Like [`Policy::NEAR`], but for TCP flows. They may stay for long, so their connections have no limit.
    pub(crate) const NEAR_FLOWS: Self = Self {
        max_connections: usize::MAX,
        idle: FLOWS_IDLE,
        idle_last: FLOWS_IDLE_LAST,
        preconnect: Some(Preconnect::of(Sharing::Flows)),
        ..Self::NEAR
    };

    /// Returns the policy for flows to another cluster, where up to `flows` flows share a connection. A connection gets
    /// new flows only for a short time, so that later flows reach new pods.
    pub(crate) const fn for_remote_flows(flows: usize) -> Self {
        Self {
            max_connections: usize::MAX,
            soft_max_streams: flows,
            max_streams: Some(flows),
            max_dials: 16,
            lifetime: Some(INNER_LIFETIME),
            idle: FLOWS_IDLE,
            idle_last: FLOWS_IDLE,
            preconnect: None,
            ..Self::REMOTE
        }
    }
}

/// How long a connection for flows is kept without any.
const FLOWS_IDLE: Duration = Duration::from_secs(5);
/// How long the last connection to a pod is kept without any flow. After a pause, reusing the connection saves a flow
/// only CPU time, and no round trip.
const FLOWS_IDLE_LAST: Duration = Duration::from_secs(30);

impl Preconnect {
    const fn of(sharing: Sharing) -> Self {
        // Few short requests share, because a lost packet delays all of them.
        Self { sharing, short_requests_per_connection: 11, initial_dials: 2 }
    }
}

impl Policy {
    /// Returns this policy with a separate connection for each request, as long as there are enough connections.
    pub(super) fn unshared(self) -> Self {
        let preconnect = self.preconnect.map(|it| Preconnect { sharing: Sharing::ShortRequests, ..it });
        Self { soft_max_streams: Self::REMOTE.soft_max_streams, preconnect, ..self }
    }

    /// The same within a destination's `connectionPool`: the idle timeout and maximum age of connections, and their requests,
    /// at once (`maxConcurrentStreams`) and in total (`maxRequestsPerConnection`).
    pub fn within(self, pool: &ConnectionPool) -> Self {
        let mut policy = self;
        // Connections to other clusters occupy streams of the gateways, so only the last connection to a pod may stay
        // idle for longer than the default.
        policy.idle = idle_of(pool, self.idle).min(if self.rotates { self.idle } else { IDLE_LONGEST });
        policy.idle_last = idle_of(pool, policy.idle_last);

        if let Some(most) = pool.max_connection_duration {
            policy.lifetime = Some(policy.lifetime.map_or(most, |lifetime| lifetime.min(most)));
        }
        if let Some(most) = pool.max_requests_per_connection {
            // Connections end often then, so several may be dialled at once.
            policy.max_requests = pool.max_requests_per_connection;
            policy.preconnect.take_if(|_| most < PRECONNECTED_REQUESTS_MIN);
            policy.max_dials = policy.max_dials.max(16);
            policy.max_connections = policy.max_connections.max(64);
        }

        // When the limit of streams is reached, further connections are dialled, as in Envoy.
        if let Some(most) = pool.max_concurrent_streams.and_then(|most| usize::try_from(most).ok()) {
            policy.max_streams = Some(most.clamp(1, policy.max_streams.unwrap_or(usize::MAX)));
            policy.soft_max_streams = policy.soft_max_streams.min(most.max(1));
            policy.max_dials = policy.max_dials.max(16);
            policy.preconnect = policy.preconnect.map(|ahead| Preconnect {
                short_requests_per_connection: ahead.short_requests_per_connection.min(most.max(1)),
                ..ahead
            });
        }
        policy
    }
}

/// The idle timeout of a connection; zero means no limit, as in Envoy.
pub(super) fn idle_of(pool: &ConnectionPool, default: Duration) -> Duration {
    match pool.http_idle_timeout {
        None => default,
        Some(Duration::ZERO) => IDLE_LONGEST,
        Some(idle) => idle.min(IDLE_LONGEST),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_idle_timeout_keeps_only_one_connection_to_each_remote_pod() {
        let pool = ConnectionPool { http_idle_timeout: Some(IDLE_LONGEST), ..ConnectionPool::default() };
        let seconds = |policy: Policy| [policy.idle, policy.idle_last].map(|it| it.as_secs());
        assert_eq!(seconds(Policy::REMOTE.within(&pool)), [30, 3600]);
        assert_eq!(seconds(Policy::SHARED.within(&pool)), [3600, 3600]);
    }

    #[test]
    fn lifetimes_are_the_shorter_of_both() {
        let limits = |millis| ConnectionPool {
            max_connection_duration: Some(Duration::from_millis(millis)),
            ..ConnectionPool::default()
        };
        let lifetime = |policy: Policy, millis| policy.within(&limits(millis)).lifetime.map(|it| it.as_millis());
        assert_eq!(lifetime(Policy::SHARED, 5), Some(5));
        assert_eq!(lifetime(Policy::REMOTE, 5), Some(5));
        assert_eq!(lifetime(Policy::for_remote_flows(2), 60_000), Some(30_000));
    }
}
