//! `PathHealth`: whether the path between two gateways can take new streams.
//!
//! Each gateway judges this from the packets that it receives, because a cluster's lease at the hub does not show
//! whether this gateway can reach that cluster. See docs/concepts/tunnels.md#failure-handling.
//!
//! A path is probed (every 5 s idle, every 500 ms in use, every 2 s when it is busy) and ejected after max(1 s, 4 × smoothed
//! RTT) in which something was sent and nothing was received. It returns when packets arrive again, with a slow start.
//! Packets also arrive from a peer that hears nothing, so a path returns only once without answering a probe.

use std::time::{Duration, Instant};

use serde::Serialize;

use super::Silence;
use crate::timers::{
    EJECT_MIN, HEARTBEAT_INTERVAL, PROBE_BUSY, PROBE_IDLE, PROBE_IDLE_HEARD, PROBE_IN_USE, SLOW_START, TICK,
};

/// What the transport reports about a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Observation {
    /// Packets received since the connection began; any growth is a sign of life.
    pub received: u64,
    /// Smoothed round-trip time.
    pub rtt: Duration,
    /// Open streams.
    pub streams: usize,
}

/// What the shell is to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PathAction {
    /// Send something that must be acknowledged.
    Probe,
    /// Take no new streams; move what was not accepted yet.
    Eject,
    /// Take streams again.
    Return,
}

/// The health of one path.
#[derive(Debug, Clone)]
pub struct PathHealth {
    silence: Silence,
    /// The longest time between probes while no stream is open.
    idle_interval: Duration,
    /// When the path was last alive.
    alive_at: Instant,
    /// When a probe was last requested.
    probed_at: Instant,
    /// Whether the path takes no new streams.
    ejected: bool,
    /// When it last returned.
    returned_at: Option<Instant>,
    /// Whether it has answered a probe since then.
    has_answered: bool,
}

impl PathHealth {
    /// A path whose handshake has just ended.
    pub fn new(now: Instant) -> Self {
        Self {
            silence: Silence::new(now, 0, TICK),
            idle_interval: PROBE_IDLE_HEARD,
            alive_at: now,
            probed_at: now,
            ejected: false,
            returned_at: None,
            has_answered: true,
        }
    }

    /// A reverse connection, at the gateway that has dialled it. The other end cannot replace it.
    pub fn of_reverse_connection(now: Instant) -> Self {
        Self { idle_interval: HEARTBEAT_INTERVAL, ..Self::new(now) }
    }

    /// Takes an observation; called every 100 ms or so. Returns what to do, in order.
    pub fn observe(&mut self, now: Instant, observation: Observation) -> Vec<PathAction> {
        let mut actions = Vec::new();
        if self.silence.observe(now, observation.received) {
            self.alive_at = now;
            if self.ejected && self.has_answered {
                self.ejected = false;
                self.has_answered = false;
                self.returned_at = Some(now);
                actions.push(PathAction::Return);
            }
        }
        if !self.ejected && self.silence(now) >= EJECT_MIN.max(observation.rtt * 4) {
            self.ejected = true;
            actions.push(PathAction::Eject);
        }
        if self.is_probe_due(now, observation.streams) {
            self.probed_at = now;
            self.silence.expect_answer(now);
            actions.push(PathAction::Probe);
        }
        actions
    }

    fn is_probe_due(&self, now: Instant, streams: usize) -> bool {
        // While a probe is unanswered, no new one is sent before the usual interval is over.
        let since_probe = now.duration_since(self.probed_at);
        let unheard = now.duration_since(self.alive_at);
        if streams > 0 || self.ejected {
            since_probe >= PROBE_BUSY || (since_probe >= PROBE_IN_USE && unheard >= PROBE_IN_USE / 2)
        } else {
            since_probe >= self.idle_interval || since_probe.min(unheard) >= PROBE_IDLE
        }
    }

    /// The peer has answered a probe, so packets pass in both directions.
    pub fn record_answer(&mut self) {
        self.has_answered = true;
    }

    /// A stream was opened: its header must be acknowledged, so the timeout starts now.
    pub fn opened_stream(&mut self, now: Instant) {
        self.silence.expect_answer(now);
    }

    /// Another connection to the same gateway is unresponsive: checks now whether this one is too.
    pub fn request_probe(&mut self, now: Instant) {
        let recent =
            now.duration_since(self.probed_at) < PROBE_IN_USE || now.duration_since(self.alive_at) < PROBE_IN_USE / 2;
        if self.silence.length(now).is_none() && !recent {
            // The next observation finds the probe overdue.
            self.probed_at = now.checked_sub(self.idle_interval).unwrap_or(self.probed_at);
        }
    }

    /// Whether new streams may use the path.
    pub fn is_usable(&self) -> bool {
        !self.ejected
    }

    /// Time since data was sent without any response.
    pub fn silence(&self, now: Instant) -> Duration {
        self.silence.length(now).unwrap_or_default()
    }

    /// The share of streams, 0.1 to 1: a returned path starts slowly.
    pub fn share(&self, now: Instant) -> f64 {
        let Some(returned) = self.returned_at else { return 1.0 };
        (now.duration_since(returned).as_secs_f64() / SLOW_START.as_secs_f64()).clamp(0.1, 1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs ticks until `end` with packets arriving while `alive(ms)`, and returns the actions with their milliseconds.
    fn run(streams: usize, rtt_ms: u64, end_ms: u64, alive: impl Fn(u64) -> bool) -> Vec<(u64, PathAction)> {
        let start = Instant::now();
        let mut health = PathHealth::new(start);
        let (mut received, mut answered, mut log) = (0, false, Vec::new());
        for ms in (0..=end_ms).step_by(TICK.as_millis() as usize) {
            // A live path answers what was sent in the tick before.
            if alive(ms) && (streams > 0 || answered) {
                received += 1;
            }
            let observation = Observation { received, rtt: Duration::from_millis(rtt_ms), streams };
            let actions = health.observe(start + Duration::from_millis(ms), observation);
            answered = actions.contains(&PathAction::Probe);
            log.extend(actions.into_iter().map(|action| (ms, action)));
        }
        log
    }

    fn first(log: &[(u64, PathAction)], wanted: PathAction) -> Option<u64> {
        log.iter().find(|(_, action)| *action == wanted).map(|(ms, _)| *ms)
    }

    #[test]
    fn a_busy_path_is_probed_now_and_then_for_a_drain_of_its_gateway() {
        let log = run(3, 1, 10_000, |_| true);
        let probes: Vec<u64> = log.iter().map(|(ms, _)| *ms).collect();
        assert_eq!(probes, [2_000, 4_000, 6_000, 8_000, 10_000], "{log:?}");
    }

    #[test]
    fn a_path_in_use_that_dies_is_ejected_within_two_seconds_and_returns() {
        let log = run(3, 1, 10_000, |ms| !(2_000..6_000).contains(&ms));
        let ejected = first(&log, PathAction::Eject).expect("ejected");
        assert!((3_000..=4_000).contains(&ejected), "ejected at {ejected} ms");
        assert_eq!(first(&log, PathAction::Return), Some(6_000));
    }

    #[test]
    fn the_packets_of_a_peer_that_hears_nothing_bring_a_path_back_only_once() {
        let start = Instant::now();
        let mut health = PathHealth::new(start);
        let mut returns = Vec::new();
        for ms in (0..62_000).step_by(100) {
            if ms == 60_000 {
                health.record_answer();
            }
            let observation = Observation { received: ms / 3_000, rtt: Duration::from_millis(1), streams: 1 };
            if health.observe(start + Duration::from_millis(ms), observation).contains(&PathAction::Return) {
                returns.push(ms);
            }
        }
        assert_eq!(returns, [3_000, 60_000]);
    }

    #[test]
    fn a_long_round_trip_is_no_silence() {
        let log = run(3, 400, 10_000, |ms| !(2_000..3_400).contains(&ms));
        assert_eq!(first(&log, PathAction::Eject), None);
    }

    #[test]
    fn an_idle_path_is_probed_every_five_seconds_and_never_ejected_while_it_answers() {
        let log = run(0, 1, 30_000, |_| true);
        assert_eq!(first(&log, PathAction::Eject), None);
        assert!((5..=6).contains(&log.len()), "{log:?}");
    }

    #[test]
    fn an_idle_path_that_died_is_found_out_by_its_next_probe() {
        let log = run(0, 1, 12_000, |ms| ms < 1_000);
        let ejected = first(&log, PathAction::Eject).expect("ejected");
        assert!(ejected <= 7_000, "ejected at {ejected} ms");
    }

    /// A path on which a heartbeat arrives every two seconds, and which answers probes, until it dies.
    fn run_with_heartbeats(dies_ms: u64, first_stream_ms: u64, end_ms: u64) -> Vec<(u64, PathAction)> {
        let start = Instant::now();
        let mut health = PathHealth::new(start);
        let mut received = 0;
        let mut log = Vec::new();
        for ms in (100..=end_ms).step_by(100) {
            let is_answer = log.last() == Some(&(ms - 100, PathAction::Probe));
            received += u64::from(ms <= dies_ms && (ms % 2_000 == 0 || is_answer));
            let observation = Observation { received, rtt: TICK, streams: (ms >= first_stream_ms).into() };
            let actions = health.observe(start + Duration::from_millis(ms), observation);
            log.extend(actions.into_iter().map(|action| (ms, action)));
        }
        log
    }

    #[test]
    fn heartbeats_replace_most_probes_of_an_idle_path() {
        let log = run_with_heartbeats(u64::MAX, u64::MAX, 300_000);
        assert_eq!(log, [(120_000, PathAction::Probe), (240_000, PathAction::Probe)]);
    }

    #[test]
    fn a_path_whose_heartbeats_end_is_ejected_after_six_seconds_or_a_second_after_its_first_stream() {
        for (first_stream_ms, ejected_ms) in [(u64::MAX, 36_000), (30_500, 31_500)] {
            let log = run_with_heartbeats(30_000, first_stream_ms, 40_000);
            assert_eq!(first(&log, PathAction::Eject), Some(ejected_ms), "{log:?}");
        }
    }

    #[test]
    fn a_suspected_path_is_probed_at_once_and_not_again_and_again() {
        let start = Instant::now();
        let mut health = PathHealth::new(start);
        let observation = Observation { received: 0, rtt: TICK, streams: 0 };
        let mut probes = Vec::new();
        for ms in (0..2_000).step_by(100) {
            let now = start + Duration::from_millis(ms);
            if ms >= 1_000 {
                health.request_probe(now);
            }
            if health.observe(now, observation).contains(&PathAction::Probe) {
                probes.push(ms);
            }
        }
        assert_eq!(probes, [1_000]);
        assert!(health.observe(start + EJECT_MIN * 2, observation).contains(&PathAction::Eject));
    }

    #[test]
    fn a_process_that_was_stopped_itself_ejects_no_path_that_answers_as_soon_as_it_runs_again() {
        // Stopped once, and with so little CPU that it observes only now and then.
        for gaps in [&[5_000, 100, 100, 100][..], &[900, 900, 900, 900, 900]] {
            let start = Instant::now();
            let (mut health, mut now) = (PathHealth::new(start), start);
            for (turn, gap) in gaps.iter().enumerate() {
                health.opened_stream(now);
                now += Duration::from_millis(*gap);
                // Packets that arrived meanwhile are read only after the first observation.
                let observation = Observation { received: u64::try_from(turn).unwrap(), rtt: TICK, streams: 1 };
                let actions = health.observe(now, observation);
                assert!(!actions.contains(&PathAction::Eject), "{gaps:?}, turn {turn}");
            }
        }
    }

    #[test]
    fn a_path_that_is_dead_is_ejected_however_seldom_the_process_runs() {
        let start = Instant::now();
        let (mut health, observation) = (PathHealth::new(start), Observation { received: 0, rtt: TICK, streams: 1 });
        health.opened_stream(start);
        let looks =
            (1..).find(|look| health.observe(start + EJECT_MIN * 2 * *look, observation).contains(&PathAction::Eject));
        assert_eq!(looks, Some(4), "300 ms of silence each");
    }

    #[test]
    fn a_returned_path_starts_slowly() {
        let start = Instant::now();
        let mut health = PathHealth::new(start);
        health.opened_stream(start);
        let observation = |received| Observation { received, rtt: TICK, streams: 1 };
        let look = |n: u32| health.observe(start + TICK * n, observation(0));
        assert!((1..=10).flat_map(look).any(|action| action == PathAction::Eject));
        assert!(!health.is_usable());
        assert!(health.observe(start + EJECT_MIN * 2, observation(1)).contains(&PathAction::Return));
        assert!(health.share(start + EJECT_MIN * 2) < 0.2);
        assert!((health.share(start + EJECT_MIN * 2 + SLOW_START) - 1.0).abs() < f64::EPSILON);
    }
}
