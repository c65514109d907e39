//! How the controller serves transfers that last only a few round trips, such as most responses.
//!
//! **Guarantee:** a transfer starts with the newest estimate of its path. If the path delivers it as fast as it was sent, the next
//! one may be sent twice as fast; if it fills a queue, the estimate falls within that round trip.

use std::time::Instant;

use super::path_memory::{Capacity, PathEstimate};
use super::phase::Phase;
use super::train::{Train, Verdict};
use super::{CRUISE_GAIN, DRAIN_GAIN, PACING_GAIN, SLOWER_FACTOR, UNREPORTED_PACKETS, WanCongestion};

/// The window after a train has passed, as a multiple of what the train's pace delivers in a round trip. It makes the
/// next train twice as fast.
const PASSED_GAIN: f64 = 2.0 / PACING_GAIN;
/// The thresholds at which a train shows that a known rate is too low: it must last the round trip divided by
/// `CONCLUSIVE_DIVISOR`, and be `CONCLUSIVE_GROWTH` times as fast as that rate.
const CONCLUSIVE_DIVISOR: u32 = 4;
const CONCLUSIVE_GROWTH: f64 = 1.2;

impl WanCongestion {
    /// Begins or extends a train with bytes that are being sent.
    pub(super) fn send_in_train(&mut self, now: Instant, bytes: u64) {
        let round_trip = self.rtt.min_rtt();
        let before = self.train.as_ref().map_or(0, Train::bytes);
        if let Some(train) = &mut self.train {
            train.handle_sent(now, bytes);
        }

        let has_replaced = self.train.take_if(|train| train.is_too_short(round_trip)).is_some();
        // A train that was too short has ended in a pause, although its packets may still be in flight.
        let has_paused = has_replaced || self.app_limited_at >= self.delivered.at || self.in_flight == 0;
        let is_quiet = has_paused && self.in_flight * 2 < self.window;
        if self.train.is_none() && is_quiet && !round_trip.is_zero() {
            self.begin_train(now, bytes);
        }

        // A transfer smaller than half a burst does not need the path's estimate.
        let least = UNREPORTED_PACKETS * self.packet / 2;
        let was_smaller = has_replaced || before < least;
        if was_smaller && self.train.as_ref().is_some_and(|train| train.bytes() >= least) {
            let window = self.window;
            self.adopt_estimate(now);
            // The pace follows from the window, so a changed window begins a new train.
            if self.window != window {
                self.begin_train(now, bytes);
            }
        }
    }

    fn begin_train(&mut self, now: Instant, bytes: u64) {
        let pace = PACING_GAIN * self.window as f64 / self.rtt.base_rtt().as_secs_f64();
        self.train = Some(Train::begin(now, bytes, pace, self.packet));
    }

    /// Updates the rate and the window from the acknowledgements of the current train. `app_limited` is true if there
    /// is nothing more to send.
    pub(super) fn judge_train(&mut self, now: Instant, app_limited: bool) {
        let round_trip = self.rtt.min_rtt();
        let Some(train) = &self.train else { return };
        let verdict = train.verdict(round_trip, self.packet);
        if verdict.is_some() || train.is_complete() {
            self.train = None;
        }
        let Some(verdict) = verdict else { return };

        let known = self.rate.get();
        tracing::trace!(?verdict, known, window = self.window, "a packet train");
        let is_startup = matches!(self.phase, Phase::Startup { .. });

        match verdict {
            Verdict::Passed { rate, pace, span } => {
                self.rate.take(rate);
                self.losses.raise_ceiling(self.target());
                let is_faster = span >= round_trip / CONCLUSIVE_DIVISOR && rate >= known * CONCLUSIVE_GROWTH;
                if !is_startup && is_faster {
                    self.resume_startup(now, self.window);
                }
                if is_startup || is_faster {
                    self.window = self.window.max(self.window_at(pace, PASSED_GAIN));
                }
            }
            Verdict::Slowed { least, most } => {
                self.rate.take(least);
                if is_startup && app_limited {
                    let window =
                        self.window.min(self.window_at(most.max(known), PACING_GAIN)).max(self.initial_window());
                    self.window = window.max(self.window_at(least, CRUISE_GAIN));
                }
            }
            Verdict::Congested { rate } if is_startup || rate < known * SLOWER_FACTOR => {
                self.rate.reset(rate);
                self.last_rate = 0.0;
                self.enter_drain(now, DRAIN_GAIN);
            }
            Verdict::Congested { .. } => {}
        }

        self.publish_estimate(now);
    }

    /// Tells the other connections of the path what this one has just measured.
    pub(super) fn publish_estimate(&mut self, now: Instant) {
        self.has_published_busy = self.is_busy();
        let capacity = match self.phase {
            Phase::Startup { .. } => Capacity::Unknown { window: self.window },
            Phase::Drain(_) | Phase::Cruise { .. } | Phase::ProbeUp { .. } => Capacity::Known { rate: self.rate.get() },
        };
        self.path.publish(PathEstimate {
            capacity,
            round_trip: self.rtt.min_rtt(),
            measured_at: now,
            is_busy: self.has_published_busy,
            author: self.seed,
        });
    }

    /// Tells them when its transfer has ended. Responses that take turns on the connections would otherwise each begin
    /// with half of the last one's window.
    pub(super) fn publish_rest(&mut self) {
        if self.has_published_busy && !self.is_busy() {
            self.has_published_busy = false;
            self.path.note_rest(self.seed);
        }
    }

    fn is_busy(&self) -> bool {
        self.in_flight * 2 >= self.window
    }

    fn adopt_estimate(&mut self, now: Instant) {
        let Some(estimate) = self.path.newest() else { return };
        match estimate.capacity_for(self.seed, self.rtt.min_rtt(), now) {
            None => return,
            Some(Capacity::Unknown { window }) => self.resume_startup(now, window.max(self.initial_window())),
            Some(Capacity::Known { rate }) => {
                self.losses.leave_drained(now);
                self.rate.reset(rate);
                self.last_rate = 0.0;
                self.enter_cruise(true);
            }
        }

        self.set_window();
    }

    /// Returns to startup with this window, which then doubles again, because the link is not known to be full.
    fn resume_startup(&mut self, now: Instant, window: u64) {
        self.losses.leave_drained(now);
        self.losses.forget_ceiling();
        self.phase = Phase::Startup { best: 0.0, flat: 0 };
        self.window = window;
    }

    fn window_at(&self, rate: f64, gain: f64) -> u64 {
        (self.bdp_at(rate) * gain) as u64
    }
}
