//! When a pooled connection is replaced, and when an unused one is closed.
//!
//! **Guarantee:** a connection to another cluster is replaced only if it has served enough requests to pay for a handshake, or its
//! gateway or its group demands it. Its successor is dialled while it still serves, so no request waits for that.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use mesh::transport::INNER_LIFETIME;

use super::policy::Policy;

/// The fraction of a connection's lifetime after which the connection should be replaced.
const YOUNG: f64 = 0.75;
/// The number of requests from which a connection counts as busy and is rotated. A handshake costs about as much as a
/// few requests, so after this many its cost is negligible.
const ROTATION_REQUESTS: usize = 100;

/// The limits of one connection's life.
pub(super) struct Life {
    /// The lifetime that the destination's policy or the gateway imposes, if any.
    limit: Option<Span>,
    /// The lifetime after which a busy connection is replaced, so that its load follows changes of gateways and pods.
    /// Does not apply to a quiet connection.
    rotation: Option<Span>,
    /// Whether the connection should be replaced because its group has gained pods that the pool would not otherwise
    /// reach.
    is_outdated: AtomicBool,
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
    /// Computes the limits of a new connection. `until` is the time until which the gateway allows new requests on it.
    /// `jitter`, from 0 to 1, shortens the lifetime by up to a third, so that connections do not end together.
    pub(super) fn new(now: Instant, policy: &Policy, until: Option<Instant>, jitter: f64) -> Self {
        let span = |length: Duration| Span::new(now, length.mul_f64(1.0 - jitter / 3.0));
        let limits = [policy.lifetime, until.map(|until| until.saturating_duration_since(now))];
        Self {
            limit: limits.into_iter().flatten().min().and_then(span),
            rotation: span(INNER_LIFETIME).filter(|_| policy.rotates),
            is_outdated: AtomicBool::new(false),
        }
    }

    /// Whether the connection accepts more requests, given the number of `requests` that it has had.
    pub(super) fn is_usable(&self, now: Instant, requests: usize) -> bool {
        let rotation = self.rotation.filter(|_| requests >= ROTATION_REQUESTS);
        self.limit.into_iter().chain(rotation).all(|span| now < span.usable_until)
    }

    /// Whether the connection needs no successor yet, given the number of `requests` that it has had.
    pub(super) fn is_young(&self, now: Instant, requests: usize) -> bool {
        let rotation = self.rotation.filter(|_| requests as f64 >= ROTATION_REQUESTS as f64 * YOUNG);
        let is_outdated = self.is_outdated.load(Ordering::Relaxed);
        !is_outdated && self.limit.into_iter().chain(rotation).all(|span| now < span.young_until)
    }

    /// Marks the connection as due for replacement. Its successor may lead to another pod.
    pub(super) fn outdate(&self) {
        self.is_outdated.store(true, Ordering::Relaxed);
    }
}

/// How one connection of a destination has been used.
#[derive(Clone, Copy)]
pub(super) struct Usage<'a> {
    pub(super) pod: &'a str,
    /// How long the connection has been unused; `None` while it has requests.
    pub(super) unused_for: Option<Duration>,
    /// The idle timeout of the connection.
    pub(super) idle: Duration,
    /// The idle timeout that replaces `idle` if this is the most recently used connection to its pod. `None` if the
    /// connection is due for replacement.
    pub(super) idle_last: Option<Duration>,
}

/// Returns, for each connection of a destination, whether the connection stays open.
pub(super) fn stay_open(connections: &[Usage<'_>]) -> Vec<bool> {
    let mut last_used: BTreeMap<&str, usize> = BTreeMap::new();
    for (index, usage) in connections.iter().enumerate().filter(|(_, usage)| usage.idle_last.is_some()) {
        let last = last_used.entry(usage.pod).or_insert(index);
        if usage.unused_for < connections[*last].unused_for {
            *last = index;
        }
    }

    let stays = |(index, usage): (usize, &Usage<'_>)| {
        let longest = usage.idle_last.filter(|_| last_used[usage.pod] == index).unwrap_or(usage.idle);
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
        let life = Life::new(now, &Policy::REMOTE, None, 0.0);
        let state = |seconds, requests| {
            let then = now + Duration::from_secs(seconds);
            (life.is_young(then, requests), life.is_usable(then, requests))
        };

        assert_eq!([state(3600, 74), state(3600, 75), state(3600, 100)], [(true, true), (false, true), (false, false)]);
        assert_eq!([state(22, 9999), state(23, 9999), state(30, 9999)], [(true, true), (false, true), (false, false)]);
    }

    #[test]
    fn a_limit_of_the_gateway_or_the_policy_also_ends_a_quiet_connection() {
        let now = Instant::now();
        let limit = Duration::from_secs(20);
        let of_policy = Life::new(now, &Policy { lifetime: Some(limit), ..Policy::REMOTE }, Some(now + limit * 9), 0.0);

        for life in [Life::new(now, &Policy::REMOTE, Some(now + limit), 0.0), of_policy] {
            let almost = now + Duration::from_secs(19);
            assert!(!life.is_young(almost, 0) && life.is_usable(almost, 0) && !life.is_usable(now + limit, 0));
        }
    }

    #[test]
    fn one_connection_to_each_pod_outlasts_ten_idle_minutes() {
        let left = [20_u64, 40, 600, 1000].map(|seconds| {
            let Policy { idle, idle_last, .. } = Policy::REMOTE;
            let unused = |pod, more: u64| Usage {
                pod,
                unused_for: Some(Duration::from_secs(seconds + more)),
                idle,
                idle_last: Some(idle_last),
            };
            let due = Usage { idle_last: None, ..unused("c", 0) };
            let busy = Usage { unused_for: None, ..due };

            let stay = stay_open(&[unused("a", 2), unused("a", 0), unused("a", 1), unused("b", 0), due, busy]);
            String::from_iter(stay.into_iter().map(|stays| if stays { 'o' } else { '-' }))
        });
        assert_eq!(left, ["oooooo", "-o-o-o", "-o-o-o", "-----o"]);
    }
}
