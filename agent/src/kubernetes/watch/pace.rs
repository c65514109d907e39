//! When changes are handed on: soon after a quiet time, at a bounded rate during a burst.

use std::time::Duration;

use tokio::time::Instant;

/// Changes that arrive within this time are handed on together.
const SETTLE: Duration = Duration::from_millis(40);
/// The least time between two updates: a rollout changes EndpointSlices many times a second.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long an urgent change waits, so that it is published together with the changes that follow it.
const URGENT_SETTLE: Duration = Duration::from_millis(10);

/// Whether something waits to be handed on, and until when.
#[derive(Debug, Default)]
pub(super) struct Pace {
    due: Option<Instant>,
    last: Option<Instant>,
}

impl Pace {
    /// Records that a change happened at `now`.
    pub(super) fn handle_change(&mut self, now: Instant) {
        let earliest = self.last.map_or(now, |last| last + INTERVAL);
        self.due.get_or_insert((now + SETTLE).max(earliest));
    }

    /// Records a change that a user is waiting for, such as a change of a route, which is cheap to compile. All other
    /// pending changes are published with it, because it may depend on them.
    pub(super) fn handle_urgent_change(&mut self, now: Instant) {
        self.due = self.due.into_iter().chain([now + URGENT_SETTLE]).min();
    }

    /// Everything was handed on.
    pub(super) fn handle_update(&mut self, now: Instant) {
        *self = Self { due: None, last: Some(now) };
    }

    /// When to hand on what changed; for ever if nothing did.
    pub(super) async fn due(&self) {
        match self.due {
            Some(due) => tokio::time::sleep_until(due).await,
            None => std::future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_change_after_quiet_is_handed_on_at_once_and_a_burst_together() {
        let mut pace = Pace::default();
        let start = Instant::now();
        let mut updates = Vec::new();
        for _ in 0..3 {
            pace.handle_change(Instant::now());
            tokio::time::advance(Duration::from_millis(10)).await;
            pace.handle_change(Instant::now());
            pace.due().await;
            pace.handle_update(Instant::now());
            updates.push(start.elapsed().as_millis() / 10);
        }
        assert_eq!(updates, [4, 29, 54]);
        assert!(tokio::time::timeout(Duration::from_secs(3600), pace.due()).await.is_err(), "nothing changed");
    }

    #[tokio::test(start_paused = true)]
    async fn a_route_does_not_wait_for_the_pace_of_endpoints() {
        let (mut pace, start) = (Pace::default(), Instant::now());
        pace.handle_update(start);
        pace.handle_change(start);
        pace.handle_urgent_change(start);
        pace.handle_change(start);
        pace.due().await;
        assert_eq!(start.elapsed(), URGENT_SETTLE);
    }
}
