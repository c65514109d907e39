//! What a proxy remembers of one upstream: a pod in any cluster, a group of pods, or a gateway (ADR 40).

use std::time::{Duration, Instant};

use super::outlier::Outcome;
use crate::timers::{
    AFTER_ERROR, AFTER_ERRORS, BACKOFF_FIRST, BACKOFF_LONGEST, DECLINE_MEMORY, EARLY_CLOSE, FAILURE_MEMORY, SERIES_GAP,
    SILENCE_MEMORY, SILENT_MIN,
};

/// The weight of one attempt in the share of errors.
const ERROR_WEIGHT: f32 = 0.25;
/// An upstream is silent when it has answered nothing for this many times the latency of its slowest recent answer.
const SILENT_AFTER_ANSWERS: u32 = 4;
/// The number of unanswered requests from which a silent upstream counts as serving nothing. Fewer may be slow by
/// chance.
const UNANSWERED_MIN: u32 = 3;
/// The share of errors above which an upstream counts as serving nothing. Reaching it takes eight errors in a row.
const ONLY_ERRORS: f32 = 0.89;

/// The load and the recent failures of an upstream.
#[derive(Debug, Clone, Copy, Default)]
pub struct Health {
    /// Requests or connections in flight.
    pub active: u32,
    outage: Option<Outage>,
    failing_until: Option<Instant>,
    /// The share of the upstream's recent attempts that have failed, from 0 to 1.
    error_share: f32,
    unanswered: Option<Unanswered>,
    /// The latency of the upstream's slowest recent answer.
    slowest_answer: Duration,
    refusing_until: Option<Instant>,
    /// How many requests the upstream has declined recently, and the time of the last decline.
    declines: Option<(u16, Instant)>,
}

/// Failures to connect, without a success since.
#[derive(Debug, Clone, Copy)]
struct Outage {
    /// The end of the backoff.
    until: Instant,
    next_backoff: Duration,
    /// The first and the last of the latest failures, between which there was no [`SERIES_GAP`].
    first: Instant,
    last: Instant,
    /// Whether the connection of a client that chose this pod has been reset because of the outage.
    has_reset_client: bool,
}

/// The requests that an upstream has received since its last answer. A request still counts after its client gives up.
#[derive(Debug, Clone, Copy)]
struct Unanswered {
    count: u32,
    first: Instant,
    last: Instant,
}

/// How a TCP connection has ended.
#[derive(Debug, Clone, Copy)]
pub struct FlowEnd {
    /// Whether the server ended it, rather than the client or the proxy.
    pub is_closed_by_server: bool,
    /// When the connection was established.
    pub opened_at: Instant,
    /// When the server's first bytes arrived, if any did.
    pub answered_at: Option<Instant>,
}

impl FlowEnd {
    /// Whether the server has closed the connection right after its first bytes, or before them.
    pub fn has_failed(&self, now: Instant) -> bool {
        self.is_closed_by_server && now < self.answered_at.unwrap_or(self.opened_at) + EARLY_CLOSE
    }
}

/// How an application fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// Its latest attempt has failed.
    Errors,
    /// It has answered nothing for much longer than it usually takes.
    Slow,
    /// The same, with several requests. They may be long polls.
    Hanging,
    /// All its recent attempts have failed.
    OnlyErrors,
    /// It answers nothing, and requests have failed or their clients have given up.
    LosesRequests,
}

impl Health {
    /// Begins a backoff. `jitter` is from 0 to 1. Failures of attempts that began before the backoff do not add up.
    pub fn record_unreachable(&mut self, now: Instant, jitter: f64) {
        self.unanswered = None;
        self.outage.take_if(|it| it.until + FAILURE_MEMORY <= now);
        let new = Outage { until: now, next_backoff: BACKOFF_FIRST, first: now, last: now, has_reset_client: false };
        let outage = self.outage.get_or_insert(new);

        if now.duration_since(std::mem::replace(&mut outage.last, now)) > SERIES_GAP {
            outage.first = now;
        }
        if now >= outage.until {
            outage.until = now + outage.next_backoff.mul_f64(0.8 + 0.4 * jitter);
            outage.next_backoff = BACKOFF_LONGEST.min(outage.next_backoff * 2);
        }
    }

    /// Records that the connection of a client that chose this pod has been reset because of the pod's outage.
    pub fn record_client_reset(&mut self) {
        self.outage.iter_mut().for_each(|outage| outage.has_reset_client = true);
    }

    /// Whether a client's connection has been reset because of the current outage. The client's next connection then
    /// checks whether the pod is back.
    pub fn has_reset_client(&self, now: Instant) -> bool {
        self.has_outage(now) && self.outage.is_some_and(|it| it.has_reset_client)
    }

    /// It has accepted a connection, or responded.
    pub fn record_reached(&mut self) {
        self.outage = None;
    }

    /// Notes a request or a TCP connection to which an answer is expected.
    pub fn record_request(&mut self, now: Instant) {
        let unanswered = self.unanswered.get_or_insert(Unanswered { count: 0, first: now, last: now });
        unanswered.count = unanswered.count.saturating_add(1);
        unanswered.last = now;
    }

    /// Undoes [`Self::record_request`] for a request that the application has not received, or has received only in
    /// part.
    pub fn withdraw_request(&mut self) {
        self.unanswered = self.unanswered.filter(|it| it.count > 1).map(|it| Unanswered { count: it.count - 1, ..it });
    }

    /// Notes the head of a response, whatever its status, or the first bytes of a TCP server. `took` is the wait for
    /// it.
    pub fn record_answer(&mut self, took: Duration) {
        self.unanswered = None;
        self.slowest_answer = took.max(self.slowest_answer - self.slowest_answer / 8);

        // Only halve the declines: one accepted request does not show that the next will be accepted too.
        if let Some((count, _)) = &mut self.declines {
            *count /= 2;
        }
    }

    /// Notes that a sidecar has declined a request, which the application therefore need not answer.
    pub fn record_decline(&mut self, now: Instant) {
        self.outage = None;
        self.withdraw_request();
        self.declines = Some((self.recent_declines(now).saturating_add(1), now));
    }

    fn recent_declines(&self, now: Instant) -> u16 {
        self.declines.filter(|(_, at)| now < *at + DECLINE_MEMORY).map_or(0, |(count, _)| count)
    }

    /// Whether a request that spills over should try it. `draw` is random, from 0 to 1. Asking a full cluster costs a round
    /// trip, but one that is avoided for a fixed time falls idle.
    pub fn may_have_room(&self, now: Instant, draw: f64) -> bool {
        const ALWAYS_ASKED: f64 = 0.1;
        const DECLINES_BY_CHANCE: f64 = 4.0;
        draw < ALWAYS_ASKED || draw * f64::from(self.recent_declines(now)) < DECLINES_BY_CHANCE
    }

    /// An attempt has ended. Only a failure needs the time.
    pub fn record_outcome(&mut self, outcome: Outcome, now: impl FnOnce() -> Instant) {
        match outcome {
            // A database that has no room accepts a connection too. Only the end shows more.
            Outcome::Connected => {}
            Outcome::Failed | Outcome::TimedOut | Outcome::Answered(429 | 500..) => self.set_failing(true, now),
            Outcome::Answered(_) => self.set_failing(false, now),
        }
    }

    /// Notes the end of a TCP connection.
    ///
    /// A close by the server right after its first bytes counts as a failure, because the server may be a database that
    /// has no room. If such a close is normal for the protocol, all pods count as failing, slow ones too, and the
    /// number of connections in flight decides between them.
    pub fn record_flow_end(&mut self, end: FlowEnd, now: Instant) {
        let has_failed = end.has_failed(now);

        // A connection without an answer does not count as a success.
        if has_failed || end.answered_at.is_some() {
            self.set_failing(has_failed, || now);
        }
    }

    fn set_failing(&mut self, has_failed: bool, now: impl FnOnce() -> Instant) {
        self.error_share += (f32::from(has_failed) - self.error_share) * ERROR_WEIGHT;
        self.failing_until = has_failed.then(now).map(|now| {
            let is_repeated = self.failing_until.is_some_and(|until| now < until + FAILURE_MEMORY);
            now + if is_repeated { AFTER_ERRORS } else { AFTER_ERROR }
        });
    }

    /// It takes no flows for a port. A success does not end this, because a UDP flow opens all the same.
    pub fn record_refusal(&mut self, until: Instant) {
        self.refusing_until = Some(until);
    }

    /// Ends the backoff, because something has changed. The outage lasts until a success.
    pub fn retry_now(&mut self, now: Instant) {
        if let Some(outage) = &mut self.outage {
            outage.until = now.min(outage.until);
            self.unanswered = None;
        }
    }

    /// Whether others are preferred, because it could not be reached.
    pub(super) fn is_backing_off(&self, now: Instant) -> bool {
        self.outage.is_some_and(|it| now < it.until)
    }

    /// Whether it could not be reached, and has not succeeded since.
    pub(super) fn has_outage(&self, now: Instant) -> bool {
        self.outage.is_some_and(|it| now < it.until + FAILURE_MEMORY)
    }

    /// How long an upstream that has just failed has been unreachable without a pause.
    pub fn unreachable_for(&self, now: Instant) -> Duration {
        self.outage.map(|it| now.duration_since(it.first)).unwrap_or_default()
    }

    /// When it last could not be reached, unless it has succeeded since.
    pub fn last_unreachable(&self) -> Option<Instant> {
        self.outage.map(|it| it.last)
    }

    /// Whether its latest attempt has failed recently.
    fn is_failing(&self, now: Instant) -> bool {
        self.failing_until.is_some_and(|until| now < until)
    }

    /// Whether the upstream has answered nothing for much longer than it usually takes, or for [`SILENT_MIN`] if it has
    /// never answered.
    fn is_silent(&self, now: Instant) -> bool {
        self.unanswered.is_some_and(|it| {
            let expected = SILENT_MIN.max(self.slowest_answer * SILENT_AFTER_ANSWERS);
            now >= it.first + expected && now < it.last + expected + SILENCE_MEMORY
        })
    }

    /// How its application fails, if it does. That expires, so that a recovery is noticed.
    pub(super) fn fault(&self, now: Instant) -> Option<Fault> {
        let is_failing = self.is_failing(now);
        let has_only_errors = is_failing && self.error_share > ONLY_ERRORS;
        let Some(unanswered) = self.unanswered.filter(|_| self.is_silent(now)) else {
            return is_failing.then_some(if has_only_errors { Fault::OnlyErrors } else { Fault::Errors });
        };

        let is_hanging = unanswered.count >= UNANSWERED_MIN;
        let have_clients_left = unanswered.count > self.active;
        Some(match is_hanging {
            _ if has_only_errors => Fault::LosesRequests,
            true if is_failing || have_clients_left => Fault::LosesRequests,
            true => Fault::Hanging,
            false => Fault::Slow,
        })
    }

    /// The share of its recent attempts that have failed, while it is failing.
    pub(super) fn error_share(&self, now: Instant) -> f32 {
        if self.is_failing(now) { self.error_share } else { 0.0 }
    }

    /// See [`Self::record_refusal`].
    pub(crate) fn is_refusing(&self, now: Instant) -> bool {
        self.refusing_until.is_some_and(|until| now < until)
    }

    /// Whether it can be forgotten.
    pub fn is_blank(&self, now: Instant) -> bool {
        self.active == 0
            && !self.has_outage(now)
            && !self.is_refusing(now)
            && self.unanswered.is_none_or(|it| it.last + FAILURE_MEMORY <= now)
            && self.failing_until.is_none_or(|until| until + FAILURE_MEMORY <= now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backoff_doubles_and_its_outage_lasts_until_a_success() {
        let mut health = Health::default();
        let mut now = Instant::now();
        for seconds in [1, 2, 4, 8, 10, 10] {
            health.record_unreachable(now, 0.5);
            health.record_unreachable(now, 0.5);
            assert!(health.is_backing_off(now + Duration::from_millis(seconds * 1000 - 1)));
            now += Duration::from_secs(seconds);
            assert!(!health.is_backing_off(now));
        }
        health.record_unreachable(now, 0.5);
        health.retry_now(now);
        assert!(!health.is_backing_off(now) && health.has_outage(now) && health.is_blank(now + FAILURE_MEMORY));
        health.record_reached();
        assert!(health.is_blank(now));
    }

    #[test]
    fn an_early_close_by_the_server_counts_until_another_connection_ends_well() {
        let now = Instant::now();
        for (is_closed_by_server, end) in [(false, now), (true, now + EARLY_CLOSE)] {
            let mut health = Health::default();
            let answered = FlowEnd { is_closed_by_server: true, opened_at: now, answered_at: Some(now) };
            health.record_flow_end(answered, now);
            health.record_outcome(Outcome::Connected, || now);
            assert!(health.is_failing(now));
            health.record_flow_end(FlowEnd { is_closed_by_server: false, answered_at: None, ..answered }, now);
            assert!(health.is_failing(now), "a client that gives up shows no recovery");
            health.record_flow_end(FlowEnd { is_closed_by_server, ..answered }, end);
            assert!(!health.is_failing(now));
        }
    }

    #[test]
    fn a_slow_server_that_closes_after_its_answer_is_no_better_than_a_quick_one() {
        let opened_at = Instant::now();
        let late = opened_at + 3 * EARLY_CLOSE;
        let mut health = Health::default();
        health.record_flow_end(FlowEnd { is_closed_by_server: true, opened_at, answered_at: Some(late) }, late);
        assert!(health.is_failing(late));
    }

    #[test]
    fn silence_is_measured_by_earlier_answers_and_ends_with_any_answer_or_after_a_while() {
        let start = Instant::now();
        let silent_seconds = |health: &Health| {
            Vec::from_iter((0..60).filter(|second| health.is_silent(start + Duration::from_secs(*second))))
        };

        let mut health = Health::default();
        health.record_request(start);
        assert_eq!(silent_seconds(&health), Vec::from_iter(1..11), "it has never served");
        assert!(!health.condition(start + SILENT_MIN).serves_nothing(), "one request may be slow");
        (0..2).for_each(|_| health.record_request(start));
        assert!(health.condition(start + SILENT_MIN).serves_nothing());

        health.record_answer(Duration::from_secs(5));
        assert!(silent_seconds(&health).is_empty());
        health.record_request(start);
        assert_eq!(silent_seconds(&health), Vec::from_iter(20..30));
    }

    #[test]
    fn an_upstream_that_only_rejects_serves_nothing_until_it_is_tried_again() {
        let now = Instant::now();
        let mut health = Health::default();
        for errors in 1..=8 {
            health.record_outcome(Outcome::Answered(429), || now);
            assert_eq!(health.condition(now).serves_nothing(), errors == 8);
        }
        assert!(!health.condition(now + AFTER_ERRORS).serves_nothing());
    }

    #[test]
    fn one_accepted_request_does_not_erase_many_declines() {
        let now = Instant::now();
        let mut health = Health::default();
        (0..40).for_each(|_| health.record_decline(now));
        health.record_reached();
        health.record_answer(Duration::ZERO);
        assert!(!health.may_have_room(now, 0.5));
    }

    #[test]
    fn errors_in_a_row_count_for_longer_and_a_success_ends_them() {
        let mut health = Health::default();
        let now = Instant::now();
        for (status, expected) in [(500, [true, false]), (429, [true, true]), (404, [false, false])] {
            health.record_outcome(Outcome::Answered(status), || now);
            assert_eq!([now, now + AFTER_ERROR].map(|at| health.is_failing(at)), expected, "{status}");
        }
    }
}
