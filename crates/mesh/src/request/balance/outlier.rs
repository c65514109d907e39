//! `Outliers`: which endpoints of a destination are ejected because they fail (`outlierDetection`).
//!
//! The rules are Envoy's: an endpoint that fails so many times in a row is ejected for the base time × the number of
//! ejections so far, unless too many are ejected already; one that has worked since loses an ejection per interval. The
//! clock is an argument. An ejection ends when its time is over, not only at the next interval.
//!
//! **Invariant:** the number of remembered endpoints is bounded.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::model::OutlierDetection;

/// The longest ejection, unless the base time is longer (Envoy's default).
pub const EJECTION_MAX: Duration = Duration::from_secs(300);

/// Maximum of endpoints with remembered failures; healthy ones are soon forgotten.
const REMEMBERED_MAX: usize = 4096;

/// The outcome of one attempt at an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// A connection was established, and nothing else is known (a TCP flow).
    Connected,
    /// The endpoint responded with this status; gRPC statuses count as the HTTP statuses that they map to.
    Answered(u16),
    /// No connection, or it broke: a failure that the proxy saw itself.
    Failed,
    /// The endpoint took too long.
    TimedOut,
}

/// Which detector ejected an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Detector {
    /// Consecutive errors.
    Consecutive5xx,
    /// Consecutive 502, 503 or 504.
    ConsecutiveGateway,
    /// Consecutive connection failures.
    ConsecutiveLocalOrigin,
}

impl Detector {
    /// Its name in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Consecutive5xx => "consecutive_5xx",
            Self::ConsecutiveGateway => "consecutive_gateway_failure",
            Self::ConsecutiveLocalOrigin => "consecutive_local_origin_failure",
        }
    }
}

/// The endpoints of one destination.
#[derive(Debug, Clone)]
pub struct Outliers<K> {
    endpoints: BTreeMap<K, EndpointHistory>,
}

/// What is remembered of one endpoint.
#[derive(Debug, Clone, Default)]
struct EndpointHistory {
    errors: u32,
    gateway: u32,
    local: u32,
    /// Ejected until then.
    ejected_until: Option<Instant>,
    /// Number of ejections.
    ejections: u32,
    /// The multiple of the base time that the last ejection took.
    ejection_multiplier: u32,
    /// When the last ejection ended, or the multiple was last lowered.
    multiplier_lowered_at: Option<Instant>,
}

impl<K> Default for Outliers<K> {
    fn default() -> Self {
        Self { endpoints: BTreeMap::new() }
    }
}

impl<K: Ord + Clone> Outliers<K> {
    /// Records the outcome of an attempt. `total` is the number of endpoints that the destination has. Returns the
    /// detector when the endpoint is ejected by it.
    pub fn observe(
        &mut self,
        rules: &OutlierDetection,
        key: &K,
        outcome: Outcome,
        total: usize,
        now: Instant,
    ) -> Option<Detector> {
        self.advance(rules, now);

        if self.endpoints.len() >= REMEMBERED_MAX && !self.endpoints.contains_key(key) {
            // Make room by forgetting the endpoints without a recent ejection: a pod whose last answer was an error
            // stays here after it is deleted. The records of ejections expire by themselves.
            self.endpoints.retain(|_, endpoint| endpoint.ejection_multiplier > 0);
            if self.endpoints.len() >= REMEMBERED_MAX {
                return None;
            }
        }

        let endpoint = self.endpoints.entry(key.clone()).or_default();
        endpoint.count(rules, outcome);
        let detector = endpoint.exceeded(rules).filter(|_| endpoint.ejected_until.is_none());
        if endpoint.is_clean() {
            self.endpoints.remove(key);
            return None;
        }

        let detector = detector?;
        if !self.may_eject(rules, total) {
            return None;
        }

        let endpoint = self.endpoints.get_mut(key)?;
        endpoint.eject(rules, now);
        Some(detector)
    }

    /// Whether an endpoint is ejected.
    pub fn is_ejected(&self, key: &K, now: Instant) -> bool {
        self.endpoints.get(key).is_some_and(|endpoint| endpoint.ejected_until.is_some_and(|until| now < until))
    }

    /// How often an endpoint was ejected, as far as it is remembered.
    pub fn ejections(&self, key: &K) -> u32 {
        self.endpoints.get(key).map_or(0, |endpoint| endpoint.ejections)
    }

    /// Ends ejections whose time is over, and forgets old ones; also called by [`Self::observe`].
    pub fn advance(&mut self, rules: &OutlierDetection, now: Instant) {
        self.endpoints.retain(|_, endpoint| {
            endpoint.advance(rules, now);
            !endpoint.is_clean()
        });
    }

    /// Every endpoint with an ejection history, for the debug pages.
    pub fn iter(&self, now: Instant) -> impl Iterator<Item = (&K, bool, u32)> {
        let state = move |(key, endpoint): (_, &EndpointHistory)| {
            (key, endpoint.ejected_until.is_some_and(|until| now < until), endpoint.ejections)
        };
        self.endpoints.iter().map(state)
    }

    /// Nothing is remembered.
    pub fn is_empty(&self) -> bool {
        self.endpoints.is_empty()
    }

    /// The maximum holds for the first ejection too, as in Envoy since 1.28.
    fn may_eject(&self, rules: &OutlierDetection, total: usize) -> bool {
        let ejected = self.endpoints.values().filter(|endpoint| endpoint.ejected_until.is_some()).count();
        (ejected + 1) * 100 <= rules.max_ejection_percent.min(100) as usize * total.max(1)
    }
}

impl EndpointHistory {
    fn count(&mut self, rules: &OutlierDetection, outcome: Outcome) {
        // Without a split, a local failure counts as the response that the proxy made of it.
        let (status, local) = match outcome {
            Outcome::Connected => (None, Some(false)),
            Outcome::Answered(status) => (Some(status), Some(false)),
            Outcome::Failed => (Some(503), Some(true)),
            Outcome::TimedOut => (Some(504), Some(true)),
        };
        if rules.split_local_origin {
            match local {
                Some(true) => self.local = self.local.saturating_add(1),
                _ => self.local = 0,
            }
        }
        let of_server = matches!(outcome, Outcome::Answered(_));
        let Some(status) = status.filter(|_| of_server || !rules.split_local_origin) else {
            if !rules.split_local_origin {
                (self.errors, self.gateway) = (0, 0);
            }
            return;
        };
        let error = match rules.error_codes.as_slice() {
            [] => (500..600).contains(&status),
            codes => codes.contains(&status) || !of_server,
        };
        self.errors = if error { self.errors.saturating_add(1) } else { 0 };
        self.gateway = if matches!(status, 502..=504) { self.gateway.saturating_add(1) } else { 0 };
    }

    fn exceeded(&self, rules: &OutlierDetection) -> Option<Detector> {
        let over = |count: u32, limit: Option<u32>| limit.is_some_and(|limit| limit > 0 && count >= limit);
        if over(self.errors, rules.consecutive_5xx) {
            Some(Detector::Consecutive5xx)
        } else if over(self.gateway, rules.consecutive_gateway) {
            Some(Detector::ConsecutiveGateway)
        } else if rules.split_local_origin && over(self.local, rules.consecutive_local_origin) {
            Some(Detector::ConsecutiveLocalOrigin)
        } else {
            None
        }
    }

    fn eject(&mut self, rules: &OutlierDetection, now: Instant) {
        let longest = EJECTION_MAX.max(rules.base_ejection_time);
        if rules.base_ejection_time.saturating_mul(self.ejection_multiplier) < longest {
            self.ejection_multiplier += 1;
        }
        let time = rules.base_ejection_time.saturating_mul(self.ejection_multiplier).min(longest);
        self.ejected_until = Some(now + time);
        self.ejections = self.ejections.saturating_add(1);
        (self.errors, self.gateway, self.local) = (0, 0, 0);
    }

    fn advance(&mut self, rules: &OutlierDetection, now: Instant) {
        if let Some(until) = self.ejected_until {
            if now < until {
                return;
            }
            self.ejected_until = None;
            self.multiplier_lowered_at = Some(until);
            // Responses that came while the endpoint was ejected do not count.
            (self.errors, self.gateway, self.local) = (0, 0, 0);
        }
        let interval = rules.interval.max(Duration::from_millis(1));
        while let Some(relaxed) = self.multiplier_lowered_at.filter(|_| self.ejection_multiplier > 0) {
            if now.saturating_duration_since(relaxed) < interval {
                return;
            }
            self.ejection_multiplier -= 1;
            self.multiplier_lowered_at = Some(relaxed + interval);
        }
        if self.ejection_multiplier == 0 {
            self.multiplier_lowered_at = None;
        }
    }

    /// Whether nothing has to be remembered; the number of ejections is forgotten with the rest.
    fn is_clean(&self) -> bool {
        self.errors == 0
            && self.gateway == 0
            && self.local == 0
            && self.ejected_until.is_none()
            && self.ejection_multiplier == 0
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn rules() -> OutlierDetection {
        OutlierDetection { max_ejection_percent: 100, ..OutlierDetection::default() }
    }

    #[test]
    fn pods_that_were_deleted_after_an_error_do_not_keep_another_from_being_ejected() {
        let mut outliers = Outliers::default();
        let now = Instant::now();
        let mut fail = |pod| outliers.observe(&rules(), &pod, Outcome::Answered(503), 3, now);

        assert!((0..REMEMBERED_MAX).all(|pod| fail(pod).is_none()));
        assert!((0..5).any(|_| fail(REMEMBERED_MAX).is_some()));
    }

    /// Feeds outcomes to endpoint 0 of `total` and returns after how many it was ejected.
    fn check(rules: &OutlierDetection, outcomes: &[Outcome]) -> Option<(usize, Detector)> {
        let (mut outliers, now) = (Outliers::default(), Instant::now());
        outcomes
            .iter()
            .enumerate()
            .find_map(|(number, outcome)| Some((number + 1, outliers.observe(rules, &0, *outcome, 1, now)?)))
    }

    #[test]
    fn detectors_count_what_they_are_for() {
        use Outcome::{Answered, Connected, Failed, TimedOut};
        let gateway = OutlierDetection { consecutive_5xx: None, consecutive_gateway: Some(2), ..rules() };
        let split = OutlierDetection { split_local_origin: true, consecutive_local_origin: Some(3), ..rules() };
        let codes = OutlierDetection { consecutive_5xx: Some(2), error_codes: vec![429], ..rules() };
        let five = Some((5, Detector::Consecutive5xx));
        type Case<'a> = (&'a str, &'a OutlierDetection, Vec<Outcome>, Option<(usize, Detector)>);
        let cases: [Case<'_>; 13] = [
            ("five errors in a row", &rules(), vec![Answered(500); 9], five),
            ("failures of the connection count as errors", &rules(), vec![Failed; 9], five),
            ("timeouts count as errors", &rules(), vec![TimedOut; 9], five),
            (
                "a good answer between",
                &rules(),
                [[Answered(500); 4].as_slice(), &[Answered(200)]].concat().repeat(3),
                None,
            ),
            (
                "a connection between failures",
                &rules(),
                [[Failed; 4].as_slice(), &[Connected]].concat().repeat(3),
                None,
            ),
            ("404 is no error", &rules(), vec![Answered(404); 9], None),
            ("500 is none of the gateway's", &gateway, vec![Answered(500); 9], None),
            ("503 is", &gateway, vec![Answered(503); 9], Some((2, Detector::ConsecutiveGateway))),
            (
                "split: failures count on their own",
                &split,
                vec![Failed; 9],
                Some((3, Detector::ConsecutiveLocalOrigin)),
            ),
            ("split: errors of the server still count", &split, vec![Answered(500); 9], five),
            ("split: an answer clears local failures", &split, [Failed, Failed, Answered(500)].repeat(2), None),
            ("codes: those count", &codes, vec![Answered(429); 9], Some((2, Detector::Consecutive5xx))),
            ("codes: others do not", &codes, vec![Answered(500); 9], None),
        ];
        for (name, rules, outcomes, expected) in cases {
            assert_eq!(check(rules, &outcomes), expected, "{name}");
        }
    }

    #[test]
    fn an_ejected_endpoint_returns_after_30_s_and_the_next_time_after_60() {
        let (mut outliers, start) = (Outliers::default(), Instant::now());
        let mut fail = |at: Instant| {
            for _ in 0..5 {
                outliers.observe(&rules(), &"a", Outcome::Answered(503), 1, at);
            }
            let out = |after: u64| outliers.is_ejected(&"a", at + SECOND * after as u32);
            (1..200).find(|after| !out(*after))
        };
        assert_eq!(fail(start), Some(30));
        assert_eq!(fail(start + 31 * SECOND), Some(60));
        // Healthy for two intervals: two ejections are forgotten, so the next is a first one.
        assert_eq!(fail(start + 131 * SECOND), Some(30));
    }

    #[test]
    fn no_more_than_the_share_is_ejected() {
        for (total, percent, expected) in
            [(10, 10, 1), (10, 50, 5), (10, 100, 10), (9, 10, 0), (3, 50, 1), (1, 99, 0), (1, 100, 1), (10, 0, 0)]
        {
            let rules = OutlierDetection { max_ejection_percent: percent, ..rules() };
            let (mut outliers, now) = (Outliers::default(), Instant::now());
            for endpoint in 0..total {
                for _ in 0..5 {
                    outliers.observe(&rules, &endpoint, Outcome::Failed, total, now);
                }
            }
            let ejected = (0..total).filter(|endpoint| outliers.is_ejected(endpoint, now)).count();
            assert_eq!(ejected, expected, "{percent} % of {total}");
        }
    }

    proptest! {
        #[test]
        fn what_works_is_never_ejected_and_forgotten_soon(steps in proptest::collection::vec((0_u8..4, any::<bool>(), 0_u64..20), 0..200)) {
            let (mut outliers, mut now) = (Outliers::default(), Instant::now());
            for (key, fails, seconds) in steps {
                now += SECOND * seconds as u32;
                let outcome = if fails { Outcome::Answered(500) } else { Outcome::Answered(200) };
                let ejected = outliers.observe(&rules(), &key, outcome, 4, now);
                prop_assert!(fails || ejected.is_none());
            }
            outliers.advance(&rules(), now + SECOND * 4000);
            for key in 0..4 {
                prop_assert!(!outliers.is_ejected(&key, now + SECOND * 4000));
            }
        }
    }
}
