//! The intervals and deadlines of consensus, from the settings and the measured round trips.

use std::time::Duration;

/// An election timeout spans this many heartbeats or round trips, so that a few retransmissions cause no election.
const HEARTBEATS_PER_ELECTION: u32 = 8;
/// Longer round trips are taken for a fault, not for distance.
const RTT_MAX: Duration = Duration::from_secs(1);
/// A message is given the time that it takes at this rate, 2 Mbit/s.
const SLOWEST_BYTES_PER_MS: u64 = 250;

/// What `hub.yaml` says about time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimingConfig {
    /// Interval between the leader's heartbeats.
    pub heartbeat_interval: Duration,
    /// The shortest silence of the leader after which an election begins; `None`: from the measured round trips.
    pub election_timeout: Option<Duration>,
}

impl Default for TimingConfig {
    fn default() -> Self {
        Self { heartbeat_interval: Duration::from_millis(settings::hub::HEARTBEAT_INTERVAL_MS), election_timeout: None }
    }
}

/// The timing values in effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Timing {
    pub(crate) heartbeat_interval: Duration,
    pub(crate) election_timeout: Duration,
}

impl Timing {
    /// Computes the timing for a node whose round-trip time to the farthest voter is `rtt`.
    pub(crate) fn new(config: TimingConfig, rtt: Duration) -> Self {
        let measured = config.heartbeat_interval.max(rtt.min(RTT_MAX)) * HEARTBEATS_PER_ELECTION;
        Self {
            heartbeat_interval: config.heartbeat_interval,
            election_timeout: config.election_timeout.unwrap_or(measured),
        }
    }

    /// For this long after it heard of a leader, a node supports no candidate.
    pub(crate) fn leader_lease(self) -> Duration {
        self.election_timeout * 3 / 4
    }

    /// After this long without a quorum, a node stops confirming leases and ends its watches. An ordinary change of
    /// the leader is shorter.
    pub(crate) fn quorum_timeout(self) -> Duration {
        self.election_timeout * 5 / 2
    }

    /// How long a leader is silent so that another takes over.
    pub(crate) fn yield_time(self) -> Duration {
        self.election_timeout * 3
    }

    /// The deadline of a call to another node.
    pub(crate) fn call_timeout(self, bytes: usize) -> Duration {
        self.election_timeout * 4 + Duration::from_millis(bytes as u64 / SLOWEST_BYTES_PER_MS)
    }

    /// How long a node waits before it stands: one to one and a half election timeouts, chosen by `random`. It doubles
    /// when elections keep failing, since slow disks make one last longer than that.
    pub(crate) fn election_delay(self, elections_without_leader: u64, random: u8) -> Duration {
        let jitter = self.election_timeout * u32::from(random) / 512;
        (self.election_timeout + jitter) * (1 << elections_without_leader.saturating_sub(1).min(3))
    }
}

pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(milliseconds: u64) -> Duration {
        Duration::from_millis(milliseconds)
    }

    #[test]
    fn the_election_timeout_follows_the_round_trip_unless_it_is_set() {
        let timeout = |config, rtt| Timing::new(config, ms(rtt)).election_timeout;
        let default = TimingConfig::default();
        assert_eq!([1, 150, 300, 60_000].map(|rtt| timeout(default, rtt)), [1200, 1200, 2400, 8000].map(ms));
        assert_eq!(timeout(TimingConfig { election_timeout: Some(ms(900)), ..default }, 300), ms(900));
    }

    #[test]
    fn failing_elections_are_given_more_time_up_to_a_limit() {
        let timing = Timing::new(TimingConfig::default(), ms(1));
        assert_eq!(
            [0, 1, 2, 3, 99].map(|count| timing.election_delay(count, 0)),
            [1200, 1200, 2400, 4800, 9600].map(ms)
        );
        assert_eq!(timing.election_delay(0, 128), ms(1500));
    }
}
