//! The decisions of a gateway that only dials, and of its relay (ADR 36).

use std::time::{Duration, Instant};

use super::health::{EJECT_MIN, PROBE_IN_USE};
use crate::model::{ClusterName, RemoteCluster, View};

/// A NAT that has forgotten a connection lets nothing in until the next heartbeat.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);

/// Whether local gateways keep reverse connections to a cluster.
pub fn needs_reverse_connections(view: &View, cluster: &RemoteCluster) -> bool {
    let mut exports = view.services.values().filter_map(|service| service.export.as_ref());
    cluster.peering.awaits_reverse && (cluster.peering.is_relay || exports.any(|export| export.allows(&cluster.name)))
}

/// Whether the local cluster relays a tunnel. `from` is the cluster that TLS has authenticated.
pub fn may_relay(view: &View, from: &ClusterName, to: &ClusterName) -> bool {
    let is_client = |name| view.clusters.get(name).is_some_and(|cluster| cluster.peering.is_relay_client);
    from != to && is_client(from) && is_client(to)
}

/// Whether a cluster may bring the tunnels of other clusters here.
pub fn accepts_relayed(view: &View, relay: &ClusterName) -> bool {
    view.clusters.get(relay).is_some_and(|cluster| cluster.peering.is_relay)
}

/// Tells the gateway that has dialled a reverse connection whether it works. The other end cannot replace it.
#[derive(Debug, Clone)]
pub struct Heartbeat {
    sent_at: Instant,
    unanswered: usize,
    /// The first unanswered heartbeat, or the last sign of life after it.
    waiting_since: Instant,
    rtt: Duration,
    /// The other end was told of a silence, and must learn of its end.
    has_reported_silence: bool,
}

impl Heartbeat {
    /// For a connection whose round trip is at most `rtt`.
    pub fn new(now: Instant, rtt: Duration) -> Self {
        Self { sent_at: now, unanswered: 0, waiting_since: now, rtt, has_reported_silence: false }
    }

    /// Whether to send a heartbeat now. If so, it counts as sent.
    pub fn take_due(&mut self, now: Instant) -> bool {
        let is_silent = self.is_silent(now);
        let interval = if is_silent { PROBE_IN_USE } else { HEARTBEAT_INTERVAL };
        if now < self.sent_at + interval && is_silent == self.has_reported_silence {
            return false;
        }
        if self.unanswered == 0 {
            self.waiting_since = now;
        }
        self.sent_at = now;
        self.unanswered += 1;
        self.has_reported_silence = is_silent;
        true
    }

    /// The oldest heartbeat was answered.
    pub fn on_echo(&mut self, now: Instant) {
        if self.unanswered == 1 {
            self.rtt = (self.rtt + now.saturating_duration_since(self.sent_at)) / 2;
        }
        self.unanswered = self.unanswered.saturating_sub(1);
        self.on_progress(now);
    }

    /// Something else proves that both directions work.
    pub fn on_progress(&mut self, now: Instant) {
        self.waiting_since = now;
    }

    /// Whether another connection should be dialled.
    pub fn is_silent(&self, now: Instant) -> bool {
        self.unanswered > 0 && now >= self.waiting_since + EJECT_MIN.max(self.rtt * 4)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;

    /// The milliseconds at which a silence begins or ends.
    fn changes(rtt: u64, outages: &[(u64, u64)]) -> Vec<u64> {
        let start = Instant::now();
        let mut heartbeat = Heartbeat::new(start, Duration::from_millis(rtt));
        let mut echoes = VecDeque::new();
        let mut changes = Vec::new();
        for ms in (0..200_000).step_by(100) {
            let now = start + Duration::from_millis(ms);
            let is_up = outages.iter().all(|(from, to)| !(*from..*to).contains(&ms));
            while echoes.pop_front_if(|due| is_up && *due <= ms).is_some() {
                heartbeat.on_echo(now);
            }
            echoes.extend(heartbeat.take_due(now).then_some(ms + rtt));
            if heartbeat.is_silent(now) == (changes.len() % 2 == 0) {
                changes.push(ms);
            }
        }
        changes
    }

    #[test]
    fn an_outage_is_noticed_within_three_seconds_also_after_a_long_one() {
        assert_eq!(changes(100, &[(10_200, 70_000), (76_200, 90_000)]), [13_000, 70_000, 79_000, 90_000]);
    }

    #[test]
    fn a_long_round_trip_is_no_outage() {
        assert!(changes(1_000, &[]).is_empty() && changes(3_000, &[]).is_empty());
    }
}
