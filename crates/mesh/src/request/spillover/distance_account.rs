//! Whether the nearest clusters cope with all calls, as one client sees it for one destination (ADR 55).
//!
//! **Guarantee:** calls move to the nearest clusters only while those fail at most [`TOLERATED_LOSS`] more of them than the
//! farther ones, and answer sooner. Otherwise all clusters share the calls as if they were equally near.

use std::time::{Duration, Instant};

use super::server_load::Answer;
use crate::request::balance::nearest::Distance;

/// The share of calls that the nearest clusters may fail beyond the share of the others.
const TOLERATED_LOSS: f64 = 0.01;
/// Calls stop moving above this many further failures. It is below 1, because a service can have hundreds of clients.
const EXCESS_MAX: f64 = 0.25;
/// No more failures than this are held against the nearest clusters, so that calls return soon after a long incident.
const EXCESS_REMEMBERED: f64 = 3.0;
/// The time constant, in seconds, with which calls are forgotten.
const MEMORY_SECONDS: f64 = 30.0;
/// The number of later calls with which a call is forgotten.
const MEMORY_CALLS: f64 = 200.0;
/// After a strain, the share of calls that move rises over this time. A queue then grows slowly enough to be seen in time.
const RETURN_SECONDS: f64 = 30.0;
/// The share of calls that stay in a farther cluster while its failures excuse those of the nearest. They show its recovery.
const PROBED_SHARE: f64 = 0.02;

/// The least weight of one call in the recent work time of the nearest clusters.
const RECENT_WEIGHT_MIN: f64 = 0.125;
/// After a pause of this many seconds, one call replaces that time. A client with few calls cannot wait for several.
const RECENT_SECONDS: f64 = 3.0;
/// Without any call, it is dropped after this time. If it faded instead, such a client would keep returning to a slow cluster.
const RECENT_WORK_KEPT: Duration = Duration::from_secs(60);
/// The weight of a call to a farther cluster in the usual work time.
const FAR_WEIGHT: f64 = 1.0 / 16.0;
/// The least weight of a call to the nearest clusters there. A queue that grows slowly must not become usual.
const NEAR_WEIGHT_MIN: f64 = 1.0 / 1000.0;

/// The results of recent calls, by the distance of their cluster. Times are in seconds.
#[derive(Debug, Default)]
pub struct DistanceAccount {
    near: Tally,
    far: Tally,
    /// The calls to the nearest clusters that got no answer in time. Nothing excuses those: with less load, more would have.
    timeouts: f64,
    updated_at: Option<Instant>,
    /// The share of calls that stay where they are, because a strain has ended only lately.
    held_back: f64,
    /// How long the applications of the nearest clusters have lately taken, without the round trip.
    recent_work: f64,
    /// When that was last measured.
    timed_at: Option<Instant>,
    /// How long an application takes without a queue, as well as that is known.
    usual_work: f64,
    work_samples: u32,
    /// How much nearer the nearest clusters are than the next.
    lead: f64,
}

#[derive(Debug, Default)]
struct Tally {
    calls: f64,
    failures: f64,
}

/// Why the nearest clusters do not get all calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Strain {
    /// They fail more calls than the others.
    Failing,
    /// Their answers take longer than those of the others would.
    Slow,
}

impl DistanceAccount {
    /// Whether a call that would go to a farther cluster moves to the nearest. `draw` is random, from 0 to 1.
    pub fn moves_call(&mut self, now: Instant, draw: f64) -> bool {
        if self.strain(now).is_some() {
            self.held_back = 1.0;
            return false;
        }

        let is_excused = self.near.failure_share() > TOLERATED_LOSS && self.far.failure_share() > TOLERATED_LOSS;
        draw >= self.held_back.max(if is_excused { PROBED_SHARE } else { 0.0 })
    }

    /// Why no call moves at the moment.
    pub fn strain(&mut self, now: Instant) -> Option<Strain> {
        self.forget(now);
        let excess = (self.near.failures - self.excused_failures()).max(0.0) + self.timeouts;
        if excess > self.near.calls * TOLERATED_LOSS + EXCESS_MAX {
            Some(Strain::Failing)
        } else {
            (self.recent_work > self.tolerated_work()).then_some(Strain::Slow)
        }
    }

    /// Notes the end of a call. A timeout counts as abandoned.
    pub fn record_outcome(&mut self, distance: Distance, answer: Answer, now: Instant) {
        self.forget(now);
        let kept = 1.0 - 1.0 / MEMORY_CALLS;
        let tally = if distance.is_nearest { &mut self.near } else { &mut self.far };
        tally.scale(kept);
        tally.calls += 1.0;
        tally.failures += f64::from(answer == Answer::Failed);

        if distance.is_nearest {
            let remembered = self.near.calls * TOLERATED_LOSS + EXCESS_REMEMBERED;
            self.timeouts = (self.timeouts * kept + f64::from(answer == Answer::Abandoned)).min(remembered);
            self.near.failures = self.near.failures.min(self.excused_failures() + remembered);
        }
    }

    /// Notes how long a successful request has waited for its response.
    pub fn record_latency(&mut self, distance: Distance, took: Duration, now: Instant) {
        let mut work = took.saturating_sub(distance.round_trip).as_secs_f64();
        self.lead = distance.lead.as_secs_f64();
        if self.work_samples == 0 {
            self.usual_work = work;
            self.recent_work = work;
        }
        self.work_samples = self.work_samples.saturating_add(1);

        // One long poll or report must not look like a queue.
        work = work.min(2.0 * self.tolerated_work());
        let weight = if distance.is_nearest { NEAR_WEIGHT_MIN } else { FAR_WEIGHT };
        self.usual_work += (work - self.usual_work) * weight.max(1.0 / f64::from(self.work_samples).powi(2));
        if distance.is_nearest {
            let pause = now.saturating_duration_since(self.timed_at.replace(now).unwrap_or(now));
            let weight = (pause.as_secs_f64() / RECENT_SECONDS).clamp(RECENT_WEIGHT_MIN, 1.0);
            self.recent_work += (work - self.recent_work) * weight;
        }
    }

    /// How many of their calls the nearest clusters would have failed if they were like the others.
    fn excused_failures(&self) -> f64 {
        self.near.calls * self.far.failure_share()
    }

    fn tolerated_work(&self) -> f64 {
        self.usual_work + self.lead
    }

    fn forget(&mut self, now: Instant) {
        let pause = now.saturating_duration_since(self.updated_at.replace(now).unwrap_or(now));
        let kept = (-pause.as_secs_f64() / MEMORY_SECONDS).exp();
        self.near.scale(kept);
        self.far.scale(kept);
        self.timeouts *= kept;
        self.held_back = (self.held_back - pause.as_secs_f64() / RETURN_SECONDS).max(0.0);

        if self.timed_at.is_some_and(|at| now.saturating_duration_since(at) > RECENT_WORK_KEPT) {
            self.recent_work = self.usual_work;
        }
    }
}

impl Tally {
    fn scale(&mut self, factor: f64) {
        self.calls *= factor;
        self.failures *= factor;
    }

    fn failure_share(&self) -> f64 {
        if self.calls > 0.0 { self.failures / self.calls } else { 0.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_that_returns_after_a_pause_holds_nothing_against_the_nearest_cluster() {
        let near = Distance { is_nearest: true, round_trip: Duration::ZERO, lead: Duration::from_millis(50) };
        let start = Instant::now();

        for (answer, millis, expected) in [(Answer::Served, 900, Strain::Slow), (Answer::Failed, 100, Strain::Failing)]
        {
            let mut account = DistanceAccount::default();
            (0..100).for_each(|_| account.record_latency(near, Duration::from_millis(100), start));
            for _ in 0..20 {
                account.record_outcome(near, answer, start);
                account.record_latency(near, Duration::from_millis(millis), start);
            }

            assert_eq!((account.strain(start), account.moves_call(start, 0.5)), (Some(expected), false));
            assert!(account.moves_call(start + Duration::from_secs(120), 0.0));
        }
    }
}
