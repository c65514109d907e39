//! `PathHealth`: whether a connection between two gateways can take new streams (ADR 54).
//!
//! **Guarantee:** a connection is doubted when a write and then a probe are both [overdue](overdue_after), and ejected after
//! max(1 s, 4 round trips) without an answer. Only an answer undoes either: the packets of a peer that hears nothing do not.

use std::time::{Duration, Instant};

use super::silence::{Silence, overdue_after};
use crate::timers::{
    DOUBT_WITHIN, EJECT_MIN, HEARTBEAT_INTERVAL, PROBE_BUSY, PROBE_IDLE, PROBE_IDLE_HEARD, PROBE_UNANSWERED, SLOW_START,
};

/// A connection that has carried this many bytes since its last probe is busy. The answer has the peer's loss.
const BUSY_BYTES: u64 = 16 << 10;

/// What the transport reports about a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Observation {
    /// When the peer last showed that it hears this end. Over QUIC, that takes an acknowledgement.
    pub answered_at: Option<Instant>,
    /// When a heartbeat of the peer last arrived. It is no answer, but the peer reports a silence, so idle probes can wait.
    pub heartbeat_at: Option<Instant>,
    /// When a flow last sent something.
    pub written_at: Option<Instant>,
    /// The bytes of both directions so far.
    pub bytes: u64,
    /// Smoothed round-trip time.
    pub rtt: Duration,
}

/// What the shell is to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PathAction {
    /// Send something that must be answered.
    Probe,
    /// An answer is late. The other connections to the cluster may share the cause.
    Overdue,
    /// Prefer other connections.
    Doubt,
    /// Take no new streams; move what was not accepted yet.
    Eject,
    /// Take streams again.
    Return,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// No answer is overdue.
    Answering,
    /// A probe went out at this time, because an answer was overdue here or on another connection.
    Asked(Instant),
    Doubted,
    Ejected,
}

/// Why a probe is wanted before its time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProbeReason {
    /// Its answer has something of use, such as the peer's loss.
    Report,
    /// An answer on another connection to the cluster is overdue.
    Alarm,
}

/// The health of one connection.
#[derive(Debug, Clone)]
pub struct PathHealth {
    state: State,
    silence: Silence,
    rtt: Duration,
    /// The longest time between probes.
    probe_interval: Duration,
    answered_at: Instant,
    heartbeat_at: Instant,
    probed_at: Instant,
    bytes_at_probe: u64,
    requested: Option<ProbeReason>,
    /// When it last returned from an ejection.
    returned_at: Option<Instant>,
}

impl PathHealth {
    /// A connection whose handshake has just ended.
    pub fn new(now: Instant) -> Self {
        Self {
            state: State::Answering,
            silence: Silence::default(),
            rtt: Duration::ZERO,
            probe_interval: PROBE_IDLE_HEARD,
            answered_at: now,
            heartbeat_at: now,
            probed_at: now,
            bytes_at_probe: 0,
            requested: None,
            returned_at: None,
        }
    }

    /// A reverse connection, at the gateway that has dialled it. The other end cannot replace it.
    pub fn of_reverse_connection(now: Instant) -> Self {
        Self { probe_interval: HEARTBEAT_INTERVAL, ..Self::new(now) }
    }

    /// Takes an observation, and returns what to do. Call it at [`Self::deadline`], and without one after the next write.
    pub fn observe(&mut self, now: Instant, observation: Observation) -> Vec<PathAction> {
        let mut actions = Vec::new();
        self.rtt = observation.rtt;
        self.heartbeat_at = observation.heartbeat_at.unwrap_or(self.heartbeat_at);
        self.silence.observe(now);

        if let Some(answered_at) = observation.answered_at.filter(|at| *at > self.answered_at) {
            self.answered_at = answered_at;
            self.silence.record_answer();
            if std::mem::replace(&mut self.state, State::Answering) == State::Ejected {
                self.returned_at = Some(now);
                actions.push(PathAction::Return);
            }
        }
        if let Some(written_at) = observation.written_at.filter(|at| *at > self.answered_at) {
            self.silence.expect_answer(written_at);
        }

        let requested = self.requested.take();
        let was_answering = self.state == State::Answering;
        actions.extend(self.escalate(now));
        if self.state == State::Answering && requested == Some(ProbeReason::Alarm) {
            self.state = State::Asked(now);
        }

        let has_question = was_answering && self.state != State::Answering;
        if has_question || requested.is_some() || self.is_probe_due(now, observation.bytes) {
            self.probed_at = now;
            self.bytes_at_probe = observation.bytes;
            self.silence.expect_answer(now);
            actions.push(PathAction::Probe);
        }

        if let Some(deadline) = self.deadline(now) {
            self.silence.plan(deadline);
        }
        actions
    }

    fn escalate(&mut self, now: Instant) -> Option<PathAction> {
        let overdue = overdue_after(self.rtt);
        let silence = self.silence.length(now);
        let (state, action) = match self.state {
            State::Answering if silence >= overdue => (State::Asked(now), PathAction::Overdue),
            State::Asked(at) if now >= at + overdue => (State::Doubted, PathAction::Doubt),
            State::Doubted if silence >= self.ejected_after() => (State::Ejected, PathAction::Eject),
            _ => return None,
        };
        self.state = state;
        Some(action)
    }

    fn ejected_after(&self) -> Duration {
        EJECT_MIN.max(self.rtt * 4)
    }

    /// What the guarantee leaves beside the last answer and two overdue ones. A look knows only the latest write, so a
    /// silence can have begun this much earlier than it seems.
    fn spare_time(&self) -> Duration {
        DOUBT_WITHIN.max(self.rtt * 4).saturating_sub(self.rtt + overdue_after(self.rtt) * 2)
    }

    fn is_probe_due(&self, now: Instant, bytes: u64) -> bool {
        let is_busy = bytes.saturating_sub(self.bytes_at_probe) >= BUSY_BYTES;
        now >= self.next_probe() || (is_busy && now >= self.probed_at + PROBE_BUSY)
    }

    /// When a connection without traffic is probed.
    pub fn next_probe(&self) -> Instant {
        match self.state {
            State::Doubted | State::Ejected => self.probed_at + PROBE_UNANSWERED,
            State::Answering | State::Asked(_) => {
                let idle_since = self.probed_at.max(self.answered_at).max(self.heartbeat_at);
                (self.probed_at + self.probe_interval).min(idle_since + PROBE_IDLE)
            }
        }
    }

    /// When to look for the answer that is due. `None` if none is.
    pub fn deadline(&self, now: Instant) -> Option<Instant> {
        let since = self.silence.since()?;
        let overdue = overdue_after(self.rtt);
        Some(match self.state {
            State::Answering => (since + overdue).min(now + self.spare_time()),
            State::Asked(at) => at + overdue,
            // An acknowledgement wakes nobody, and should end the doubt soon.
            State::Doubted => (now + overdue).min(since + self.ejected_after()),
            State::Ejected => self.next_probe(),
        })
    }

    /// Makes the next observation send a probe, unless a recent one or a fresh answer says enough. Returns whether it will.
    pub fn request_probe(&mut self, reason: ProbeReason, now: Instant) -> bool {
        let is_needless = self.state != State::Answering
            || now < self.probed_at + PROBE_UNANSWERED
            || now < self.answered_at + overdue_after(self.rtt) / 2;
        if !is_needless {
            self.requested = self.requested.max(Some(reason));
        }
        !is_needless
    }

    /// Whether new streams may use the connection.
    pub fn is_usable(&self) -> bool {
        self.state != State::Ejected
    }

    /// Whether any connection that answers is better.
    pub fn is_doubted(&self) -> bool {
        matches!(self.state, State::Doubted | State::Ejected)
    }

    /// For how long an answer has been due.
    pub fn silence(&self, now: Instant) -> Duration {
        self.silence.length(now)
    }

    /// The share of streams, 0.1 to 1: a returned connection starts slowly.
    pub fn share(&self, now: Instant) -> f64 {
        let Some(returned) = self.returned_at else { return 1.0 };
        (now.duration_since(returned).as_secs_f64() / SLOW_START.as_secs_f64()).clamp(0.1, 1.0)
    }
}

#[cfg(test)]
mod tests;
