//! The share of requests that an application still gets while it answers with errors. Times are in seconds.

/// A success takes away one point, so the score grows while more than one response in nine is an error.
const POINTS_PER_ERROR: f64 = 8.0;
/// Up to this score, errors may be chance.
const TOLERATED: f64 = 20.0;
/// Above it, the accepted share halves with every so many points. A threshold instead would oscillate.
const HALVING: f64 = 4.0;
/// One request in 32 is always accepted, to notice a recovery.
const SCORE_MAX: f64 = TOLERATED + 5.0 * HALVING;
/// For services that have too few requests to recover by successes.
const FORGIVEN_PER_SECOND: f64 = 0.25;
/// After this many errors of other callers, one of them is the suspect.
const LEAD_MAX: u8 = 16;

/// A caller can provoke errors, and must not move the requests of others with them.
#[derive(Debug, Default)]
pub(super) struct Errors {
    of_all: f64,
    without_suspect: f64,
    /// The caller that has most of the recent errors, if any has (Boyer and Moore's majority vote).
    suspect: u64,
    lead: u8,
    updated_at: f64,
}

impl Errors {
    pub(super) fn is_clear(&self) -> bool {
        self.of_all <= 0.0 && self.without_suspect <= 0.0
    }

    pub(super) fn record(&mut self, caller: u64, has_failed: bool, now: f64) {
        let points = if has_failed { POINTS_PER_ERROR } else { -1.0 };
        let of_others = if caller == self.suspect { 0.0 } else { points };
        self.of_all = (self.aged(self.of_all, now) + points).clamp(0.0, SCORE_MAX);
        self.without_suspect = (self.aged(self.without_suspect, now) + of_others).clamp(0.0, SCORE_MAX);
        self.updated_at = now;
        if has_failed {
            self.vote(caller);
        }
    }

    fn vote(&mut self, caller: u64) {
        if self.lead == 0 {
            self.suspect = caller;
        }
        self.lead = if caller == self.suspect { LEAD_MAX.min(self.lead + 1) } else { self.lead - 1 };
    }

    fn aged(&self, score: f64, now: f64) -> f64 {
        (score - (now - self.updated_at) * FORGIVEN_PER_SECOND).max(0.0)
    }

    pub(super) fn accepted_share(&self, caller: u64, now: f64) -> f64 {
        let score = self.aged(if caller == self.suspect { self.of_all } else { self.without_suspect }, now);
        if score <= TOLERATED { 1.0 } else { ((TOLERATED - score) / HALVING).exp2() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_errors_of_one_caller_move_only_its_own_requests() {
        let mut errors = Errors::default();
        for number in 0..1000 {
            errors.record(1, true, 0.0);
            errors.record(2, number % 100 == 50, 0.0);
            assert_eq!(errors.accepted_share(2, 0.0), 1.0);
        }
        assert!(errors.accepted_share(1, 0.0) < 0.05);
        (0..5).for_each(|_| errors.record(2, true, 0.0));
        assert!(errors.accepted_share(3, 0.0) < 0.05);
        assert_eq!(errors.accepted_share(3, 80.0), 1.0);
    }
}
