//! When a pooled connection is replaced, and when an unused one is closed.
//!
//! **Guarantee:** a connection to another cluster is replaced only if it has served enough requests to pay for a handshake, or its
//! gateway or its group demands it. Its successor is dialled while it still serves, so no request waits for that.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use mesh::model::ConnectionPool;
use mesh::transport::{Demand, INNER_LIFETIME, PodRule, RemoteCall, Sharing, Traffic};

use crate::http2::Pings;

/// Maximum idle timeout, whatever a policy says.
const IDLE_LONGEST: Duration = Duration::from_secs(3600);
/// The fraction of a connection's lifetime after which the connection should be replaced.
const YOUNG: f64 = 0.75;
/// The number of requests from which a connection counts as busy and is rotated. A handshake costs about as much as a
/// few requests, so after this many its cost is negligible.
const ROTATION_REQUESTS: usize = 100;

/// How long the connections of a destination live, and how they are pinged. A change applies to the open ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Upkeep {
    /// An unused connection is closed after this time.
    idle: Duration,
    /// The same for the last connection to a pod.
    idle_last: Duration,
    /// A connection accepts nothing new after this age, shortened by up to a third at random.
    lifetime: Option<Duration>,
    /// Whether a busy connection is replaced regularly, so that its load follows gateways and pods.
    rotates: bool,
    pub(crate) pings: Option<Pings>,
}

impl Upkeep {
    pub(super) const LOCAL: Self = Self::idling(300, 300);
    /// For requests to another cluster, where a new connection costs a round trip.
    pub(crate) const REMOTE_REQUESTS: Self = Self { rotates: true, ..Self::idling(30, 15 * 60) };
    /// After a pause, reusing a connection saves a flow only CPU time, and no round trip.
    const REMOTE_FLOWS: Self = Self { rotates: true, ..Self::idling(5, 30) };
    /// For flows whose pods the gateway picks. Only new connections reach new pods.
    const UNSTEERED_FLOWS: Self = Self { lifetime: Some(INNER_LIFETIME), ..Self::idling(5, 5) };

    const fn idling(seconds: u64, seconds_of_last: u64) -> Self {
        let idle = Duration::from_secs(seconds);
        Self { idle, idle_last: Duration::from_secs(seconds_of_last), lifetime: None, rotates: false, pings: None }
    }

    pub(super) fn of(demand: Demand, sharing: &Sharing, limits: Option<&ConnectionPool>, pings: Option<Pings>) -> Self {
        let usual = match demand {
            Demand::Local => Self::LOCAL,
            Demand::Remote(RemoteCall { traffic: Traffic::Request | Traffic::ShortRequest, .. }) => {
                Self::REMOTE_REQUESTS
            }
            Demand::Remote(_) if sharing.pod == PodRule::Any => Self::UNSTEERED_FLOWS,
            Demand::Remote(_) => Self::REMOTE_FLOWS,
        };
        limits.map_or(Self { pings, ..usual }, |limits| usual.within(limits, pings))
    }

    /// Applies a destination's idle timeout, maximum age and pings.
    pub(crate) fn within(self, limits: &ConnectionPool, pings: Option<Pings>) -> Self {
        Self {
            // Connections to other clusters occupy streams of the gateways, so only the last connection to a pod may stay
            // idle for longer than the default.
            idle: idle_of(limits, self.idle).min(if self.rotates { self.idle } else { IDLE_LONGEST }),
            idle_last: idle_of(limits, self.idle_last),
            lifetime: limits.max_connection_duration.or(self.lifetime),
            rotates: self.rotates,
            pings,
        }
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

/// The limits of one connection's life.
pub(super) struct Life {
    /// Its calls so far, those in progress included.
    pub(super) calls: usize,
    opened_at: Instant,
    /// For how long the gateway allows new calls on it, if there is a limit.
    allowed_for: Option<Duration>,
    /// The share of each limit that it gets, so that connections do not end together.
    share: f64,
    /// The lifetime that the destination's policy or the gateway imposes, if any.
    limit: Option<Span>,
    /// The lifetime after which it is replaced if it is busy.
    rotation: Option<Span>,
    /// Whether it should be replaced because its group has gained pods that the pool would not otherwise reach.
    is_outdated: bool,
}

#[derive(Clone, Copy)]
struct Span {
    young_until: Instant,
    usable_until: Instant,
}

impl Span {
    fn new(now: Instant, length: Duration) -> Option<Self> {
        Some(Self { young_until: now.checked_add(length.mul_f64(YOUNG))?, usable_until: now.checked_add(length)? })
    }
}

impl Life {
    /// Computes the limits of a new connection. `until` is the time until which the gateway allows new calls on it.
    /// `jitter`, from 0 to 1, shortens the lifetime by up to a third.
    pub(super) fn new(now: Instant, upkeep: &Upkeep, until: Option<Instant>, jitter: f64) -> Self {
        let mut life = Self {
            calls: 0,
            opened_at: now,
            allowed_for: until.map(|until| until.saturating_duration_since(now)),
            share: 1.0 - jitter / 3.0,
            limit: None,
            rotation: None,
            is_outdated: false,
        };
        life.follow(upkeep);
        life
    }

    /// Computes the limits again.
    pub(super) fn follow(&mut self, upkeep: &Upkeep) {
        let span = |length: Duration| Span::new(self.opened_at, length.mul_f64(self.share));
        self.limit = upkeep.lifetime.into_iter().chain(self.allowed_for).min().and_then(span);
        self.rotation = span(INNER_LIFETIME).filter(|_| upkeep.rotates);
    }

    /// Whether the connection is not too old for more calls.
    pub(super) fn is_usable(&self, now: Instant) -> bool {
        let rotation = self.rotation.filter(|_| self.calls >= ROTATION_REQUESTS);
        self.limit.into_iter().chain(rotation).all(|span| now < span.usable_until)
    }

    pub(super) fn has_calls_left(&self, sharing: &Sharing) -> bool {
        sharing.calls_max.is_none_or(|most| self.calls < most as usize)
    }

    /// Whether the connection needs no successor yet.
    pub(super) fn is_young(&self, now: Instant) -> bool {
        let rotation = self.rotation.filter(|_| self.calls as f64 >= ROTATION_REQUESTS as f64 * YOUNG);
        !self.is_outdated && self.limit.into_iter().chain(rotation).all(|span| now < span.young_until)
    }

    /// Marks the connection as due for replacement. Its successor may lead to another pod.
    pub(super) fn outdate(&mut self) {
        self.is_outdated = true;
    }
}

/// How one connection of a destination has been used.
#[derive(Clone, Copy)]
pub(super) struct Usage<'a> {
    pub(super) pod: &'a str,
    /// How long the connection has been unused; `None` while it has requests.
    pub(super) unused_for: Option<Duration>,
    /// One that is due for replacement never counts as the last connection to its pod.
    pub(super) is_young: bool,
}

/// Returns, for each connection of a destination, whether the connection stays open.
pub(super) fn stay_open(connections: &[Usage<'_>], upkeep: &Upkeep) -> Vec<bool> {
    let mut last_used: BTreeMap<&str, usize> = BTreeMap::new();
    for (index, usage) in connections.iter().enumerate().filter(|(_, usage)| usage.is_young) {
        let last = last_used.entry(usage.pod).or_insert(index);
        if usage.unused_for < connections[*last].unused_for {
            *last = index;
        }
    }

    let stays = |(index, usage): (usize, &Usage<'_>)| {
        let longest = if last_used.get(usage.pod) == Some(&index) { upkeep.idle_last } else { upkeep.idle };
        usage.unused_for.is_none_or(|time| time < longest)
    };
    connections.iter().enumerate().map(stays).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_busy_connection_is_replaced_and_its_successor_comes_first() {
        let now = Instant::now();
        let state = |seconds, calls| {
            let life = Life { calls, ..Life::new(now, &Upkeep::REMOTE_REQUESTS, None, 0.0) };
            let then = now + Duration::from_secs(seconds);
            (life.is_young(then), life.is_usable(then))
        };

        assert_eq!([state(3600, 74), state(3600, 75), state(3600, 100)], [(true, true), (false, true), (false, false)]);
        assert_eq!([state(22, 9999), state(23, 9999), state(30, 9999)], [(true, true), (false, true), (false, false)]);
    }

    #[test]
    fn a_limit_of_the_gateway_or_the_policy_also_ends_a_quiet_connection() {
        let now = Instant::now();
        let limit = Duration::from_secs(20);
        let of_policy =
            Life::new(now, &Upkeep { lifetime: Some(limit), ..Upkeep::REMOTE_REQUESTS }, Some(now + limit * 9), 0.0);

        for life in [Life::new(now, &Upkeep::REMOTE_REQUESTS, Some(now + limit), 0.0), of_policy] {
            let almost = now + Duration::from_secs(19);
            assert!(!life.is_young(almost) && life.is_usable(almost) && !life.is_usable(now + limit));
        }
    }

    #[test]
    fn one_connection_to_each_pod_outlasts_ten_idle_minutes() {
        let left = [20_u64, 40, 600, 1000].map(|seconds| {
            let unused =
                |pod, more: u64| Usage { pod, unused_for: Some(Duration::from_secs(seconds + more)), is_young: true };
            let due = Usage { is_young: false, ..unused("c", 0) };
            let busy = Usage { unused_for: None, ..due };

            let all = [unused("a", 2), unused("a", 0), unused("a", 1), unused("b", 0), due, busy];
            let stay = stay_open(&all, &Upkeep::REMOTE_REQUESTS);
            String::from_iter(stay.into_iter().map(|stays| if stays { 'o' } else { '-' }))
        });
        assert_eq!(left, ["oooooo", "-o-o-o", "-o-o-o", "-----o"]);
    }

    #[test]
    fn a_long_idle_timeout_keeps_only_one_connection_to_each_remote_pod() {
        let limits = ConnectionPool { http_idle_timeout: Some(IDLE_LONGEST), ..ConnectionPool::default() };
        let seconds = |upkeep: Upkeep| [upkeep.idle, upkeep.idle_last].map(|it| it.as_secs());
        assert_eq!(seconds(Upkeep::REMOTE_REQUESTS.within(&limits, None)), [30, 3600]);
        assert_eq!(seconds(Upkeep::LOCAL.within(&limits, None)), [3600, 3600]);
    }
}
