//! Spaces out the attempts with a password that the proxy rejects, because directories lock accounts after repeated failures.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// The latest rejection and the pause after it, by proxy and server. A proxy may accept a user for some servers only.
pub(crate) struct Rejections(BTreeMap<String, (Instant, Duration)>);

impl Rejections {
    pub(crate) const fn new() -> Self {
        Self(BTreeMap::new())
    }

    pub(crate) fn is_paused(&self, route: &str, now: Instant) -> bool {
        self.0.get(route).is_some_and(|(at, pause)| now < *at + *pause)
    }

    pub(crate) fn record(&mut self, route: &str, is_rejected: bool, now: Instant) {
        self.0.retain(|known, (at, _)| (is_rejected || known != route) && now < *at + LONGEST_PAUSE * 2);
        // Attempts that ran at the same time count once.
        if is_rejected && !self.is_paused(route, now) {
            let pause = self.0.get(route).map_or(FIRST_PAUSE, |(_, pause)| LONGEST_PAUSE.min(*pause * 2));
            self.0.insert(route.to_owned(), (now, pause));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_until_the_password_is_accepted() {
        let mut rejections = Rejections::new();
        let start = Instant::now();
        let mut attempts = Vec::new();
        for second in 0..200 {
            let now = start + Duration::from_secs(second);
            if !rejections.is_paused("a", now) {
                attempts.push(second);
                rejections.record("a", true, now);
                rejections.record("a", true, now);
            }
        }
        assert_eq!(attempts, [0, 2, 6, 14, 30, 62, 122, 182]);
        assert!(!rejections.is_paused("b", start));
        rejections.record("a", false, start);
        assert!(!rejections.is_paused("a", start));
    }
}
