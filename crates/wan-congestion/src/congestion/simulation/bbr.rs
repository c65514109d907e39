//! A competing flow that ignores loss.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use super::{Controller, PACKET};

const STARTUP_GAIN: f64 = 2.885;
const CYCLE: [f64; 8] = [1.25, 0.75, 1.0, 1.0, 1.0, 1.0, 1.0, 1.0];
/// Rounds of the bandwidth filter.
const ROUNDS: usize = 10;

/// Version 1 of BBR (draft-cardwell-iccrg-bbr-congestion-control-00), without its packet conservation after a loss.
pub(in super::super) struct Bbr {
    mode: Mode,
    delivered: Delivered,
    /// By the time at which a packet was sent.
    delivered_then: BTreeMap<Instant, Delivered>,
    /// A packet that was sent after so many bytes were delivered ends the round.
    round_ends: u64,
    /// The largest rate of each round, in bytes per second.
    rates: VecDeque<f64>,
    /// And when it was seen.
    min_rtt: (Duration, Instant),
    window: f64,
    has_lost: bool,
}

#[derive(Debug, Clone, Copy)]
enum Mode {
    Startup { best: f64, flat: u32 },
    Drain,
    ProbeBandwidth { phase: usize, since: Instant },
    ProbeRtt { until: Option<Instant> },
}

#[derive(Clone, Copy)]
struct Delivered {
    bytes: u64,
    at: Instant,
    newest_sent: Instant,
}

impl Bbr {
    pub(in super::super) fn new(now: Instant) -> Self {
        Self {
            mode: Mode::Startup { best: 0.0, flat: 0 },
            delivered: Delivered { bytes: 0, at: now, newest_sent: now },
            delivered_then: BTreeMap::new(),
            round_ends: 0,
            rates: VecDeque::new(),
            min_rtt: (Duration::from_secs(1), now),
            window: 10.0 * PACKET as f64,
            has_lost: false,
        }
    }

    fn rate(&self) -> f64 {
        self.rates.iter().copied().fold(0.0, f64::max)
    }

    fn bdp(&self) -> f64 {
        self.rate() * self.min_rtt.0.as_secs_f64()
    }

    fn end_round(&mut self) {
        self.round_ends = self.delivered.bytes;
        let rate = self.rate();
        match &mut self.mode {
            Mode::Startup { best, flat } if rate >= *best * 1.25 => (*best, *flat) = (rate, 0),
            Mode::Startup { flat: 2, .. } => self.mode = Mode::Drain,
            Mode::Startup { flat, .. } => *flat += 1,
            _ => {}
        }
        self.rates.push_front(0.0);
        self.rates.truncate(ROUNDS);
    }
}

impl Controller for Bbr {
    fn sent(&mut self, now: Instant, _bytes: u64) {
        if self.delivered.bytes == 0 {
            (self.delivered.at, self.delivered.newest_sent) = (now, now);
        }
        self.delivered_then.insert(now, self.delivered);
    }

    fn ack(&mut self, now: Instant, sent: Instant, bytes: u64, _app_limited: bool, _rtt: Duration) {
        self.delivered = Delivered { bytes: self.delivered.bytes + bytes, at: now, newest_sent: sent };
        let is_stale = now - self.min_rtt.1 > Duration::from_secs(10);
        if is_stale || now - sent < self.min_rtt.0 {
            self.min_rtt = (now - sent, now);
        }
        if is_stale {
            self.mode = Mode::ProbeRtt { until: None };
        }
        if let Some(then) = self.delivered_then.get(&sent).copied() {
            if then.bytes >= self.round_ends {
                self.end_round();
            }
            let interval = (now - then.at).max(sent - then.newest_sent).max(self.min_rtt.0);
            self.rates[0] = self.rates[0].max((self.delivered.bytes - then.bytes) as f64 / interval.as_secs_f64());
        }
        self.window += bytes as f64;
        if !matches!(self.mode, Mode::Startup { .. }) {
            self.window = self.window.min(2.0 * self.bdp() + 6.0 * PACKET as f64);
        }
    }

    fn acks_end(&mut self, now: Instant, in_flight: u64, _app_limited: bool) {
        let (in_bdps, has_lost) = (in_flight as f64 / self.bdp(), std::mem::take(&mut self.has_lost));
        let cruise = Mode::ProbeBandwidth { phase: 2 + self.delivered_then.len() % 6, since: now };
        self.mode = match self.mode {
            Mode::Drain if in_bdps <= 1.0 => cruise,
            Mode::ProbeBandwidth { phase, since } => {
                let is_due = now - since > self.min_rtt.0;
                let is_over = match phase {
                    0 => is_due && (has_lost || in_bdps >= CYCLE[0]),
                    1 => is_due || in_bdps <= 1.0,
                    _ => is_due,
                };
                if is_over { Mode::ProbeBandwidth { phase: (phase + 1) % CYCLE.len(), since: now } } else { self.mode }
            }
            Mode::ProbeRtt { until: None } if in_flight <= 4 * PACKET => {
                Mode::ProbeRtt { until: Some(now + Duration::from_millis(200)) }
            }
            Mode::ProbeRtt { until: Some(until) } if now >= until => {
                self.min_rtt.1 = now;
                cruise
            }
            mode => mode,
        };
    }

    fn loss(&mut self, _now: Instant, _sent: Instant, _bytes: u64, _persistent: bool) {
        self.has_lost = true;
    }

    fn window(&self) -> u64 {
        if matches!(self.mode, Mode::ProbeRtt { .. }) { 5 * PACKET } else { self.window as u64 }
    }

    fn pacing_rate(&self) -> Option<f64> {
        let gain = match self.mode {
            Mode::Startup { .. } => STARTUP_GAIN,
            Mode::Drain => 1.0 / STARTUP_GAIN,
            Mode::ProbeBandwidth { phase, .. } => CYCLE[phase],
            Mode::ProbeRtt { .. } => 1.0,
        };
        // Linux paces 1 % below the estimate.
        Some(0.99 * gain * self.rate()).filter(|rate| *rate > 0.0)
    }

    fn describe(&self) -> String {
        format!("{:.1} Mbit/s, {:?}", self.rate() * 8e-6, self.min_rtt.0)
    }
}
