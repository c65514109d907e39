//! The order in which name servers are queried. Pure: callers pass results and times.

use std::time::{Duration, Instant};

/// The maximum timeout of a query.
pub(super) const TIMEOUT_MAX: Duration = Duration::from_millis(1500);
/// The minimum timeout, however short the server's RTT is.
const TIMEOUT_MIN: Duration = Duration::from_millis(400);
/// After this many consecutive failures a server is in backoff and queried last.
const FAILURE_THRESHOLD: u32 = 3;
/// The first backoff; it doubles with every further failure.
const BACKOFF: Duration = Duration::from_secs(2);
/// The maximum backoff.
const BACKOFF_MAX: Duration = Duration::from_secs(30);

/// The health of one server.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Health {
    failures: u32,
    backoff_until: Option<Instant>,
    /// Smoothed time from query to response.
    smoothed_rtt: Option<Duration>,
}

impl Health {
    pub(super) fn handle_answer(&mut self, took: Duration) {
        let usual = self.smoothed_rtt.map_or(took, |usual| (usual * 7 + took) / 8);
        *self = Self { smoothed_rtt: Some(usual), ..Self::default() };
    }

    pub(super) fn handle_failure(&mut self, now: Instant) {
        self.failures = self.failures.saturating_add(1);
        if let Some(beyond) = self.failures.checked_sub(FAILURE_THRESHOLD) {
            let backoff = BACKOFF.saturating_mul(1 << beyond.min(8)).min(BACKOFF_MAX);
            self.backoff_until = Some(now + backoff);
        }
    }

    /// Whether it is not in backoff.
    pub(super) fn is_available(&self, now: Instant) -> bool {
        self.backoff_until.is_none_or(|until| now >= until)
    }

    /// The time after which a query is probably lost: four times the smoothed RTT, within bounds.
    fn timeout(&self) -> Duration {
        self.smoothed_rtt.map_or(TIMEOUT_MAX, |usual| (usual * 4).clamp(TIMEOUT_MIN, TIMEOUT_MAX))
    }
}

/// Server indexes in the order of queries: as configured, servers in backoff last.
pub(super) fn order(servers: &[Health], now: Instant) -> Vec<usize> {
    let mut order: Vec<usize> = (0..servers.len()).collect();
    order.sort_by_key(|index| !servers[*index].is_available(now));
    order
}

/// The timeout of the next query to a server. Only a single server gets a short one, after which it is asked again. A
/// second server may have other answers, so it must not overtake a first one that is slow for an uncached name.
pub(super) fn timeout(servers: &[Health], index: usize) -> Duration {
    if servers.len() == 1 { servers[index].timeout() } else { TIMEOUT_MAX }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_fails_comes_last_until_it_answers_or_time_has_passed() {
        let start = Instant::now();
        let mut servers = [Health::default(), Health::default()];
        assert_eq!(order(&servers, start), [0, 1]);
        servers[0].handle_failure(start);
        servers[0].handle_failure(start);
        assert_eq!(order(&servers, start), [0, 1], "two failures are below the threshold");
        servers[0].handle_failure(start);
        assert_eq!(order(&servers, start), [1, 0]);
        assert_eq!(order(&servers, start + BACKOFF), [0, 1], "the backoff is over");
        servers[0].handle_failure(start + BACKOFF);
        assert_eq!(order(&servers, start + BACKOFF * 2), [1, 0], "the backoff doubles");
        for _ in 0..50 {
            servers[0].handle_failure(start);
        }
        assert_eq!(order(&servers, start + BACKOFF_MAX), [0, 1], "the backoff has a maximum");
        servers[0].handle_answer(Duration::from_millis(10));
        servers[0].handle_failure(start);
        assert_eq!(order(&servers, start), [0, 1]);
    }

    #[test]
    fn a_server_that_is_usually_fast_keeps_its_time_if_another_would_answer_instead() {
        let mut fast = Health::default();
        fast.handle_answer(Duration::from_millis(1));

        assert_eq!(timeout(&[fast], 0), TIMEOUT_MIN);
        assert_eq!(timeout(&[fast, fast], 0), TIMEOUT_MAX);
    }

    #[test]
    fn the_timeout_follows_the_smoothed_rtt() {
        let mut health = Health::default();
        assert_eq!(health.timeout(), TIMEOUT_MAX);
        health.handle_answer(Duration::from_millis(1));
        assert_eq!(health.timeout(), TIMEOUT_MIN);
        for _ in 0..50 {
            health.handle_answer(Duration::from_millis(200));
        }
        assert!((790..=800).contains(&health.timeout().as_millis()), "{:?}", health.timeout());
        health.handle_answer(Duration::from_secs(60));
        assert_eq!(health.timeout(), TIMEOUT_MAX);
    }
}
