//! Gathers the evidence for the [`PathHealth`](mesh::transport::PathHealth) of a connection.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use mesh::timers::HOUSEKEEPING;
use mesh::transport::{Observation, PathAction, ProbeReason};
use telemetry::{next_tick, until};

use super::{Connection, ConnectionState, Origin};
use crate::tunnel::heartbeat::Heartbeats;

impl Connection {
    /// For how long an answer has been due.
    pub(crate) fn silence(&self, now: Instant) -> Duration {
        self.health().silence(now)
    }

    /// Whether any connection that answers is better.
    pub(crate) fn is_doubted(&self) -> bool {
        self.health().is_doubted()
    }

    /// Whether it has been silent for too long, also if it drains.
    pub(crate) fn is_ejected(&self) -> bool {
        !self.health().is_usable()
    }

    pub(crate) fn request_probe(&self, reason: ProbeReason, now: Instant) {
        if self.health().request_probe(reason, now) {
            self.wake_monitor();
        }
    }

    pub(crate) fn wake_monitor(&self) {
        self.writes.wake_monitor.notify_one();
    }

    /// Resolves when [`Self::observe`] has something to do.
    pub(crate) async fn until_due(&self) {
        let deadline = self.health().deadline(Instant::now());
        tokio::select! {
            () = self.writes.wake_monitor.notified() => {}
            () = until(deadline) => {}
            () = next_tick(HOUSEKEEPING) => {}
        }
    }

    /// Updates the health from the transport; ejects and returns the connection. Returns the actions.
    pub(crate) fn observe(&self, now: Instant) -> Vec<PathAction> {
        let totals = self.wire.totals();
        self.meter.update(self.with_lanes(totals));
        *self.corrected_rtt.lock() = self.wire.corrected_rtt();

        // Lanes bypass the connection, but their requests are retried elsewhere when it is ejected.
        let sent_on_lanes = self.lanes.sent_bytes.load(Ordering::Relaxed);
        let uses_lanes = self.sent_on_lanes.swap(sent_on_lanes, Ordering::Relaxed) != sent_on_lanes;
        if uses_lanes || self.is_unheard() {
            self.health().request_probe(ProbeReason::Report, now);
        }

        self.writes.set_resting(true);
        let observation = Observation {
            answered_at: self.answered_at(),
            heartbeat_at: self.heartbeats().and_then(Heartbeats::last),
            written_at: self.writes.last(),
            bytes: totals.sent_bytes + totals.received_bytes,
            rtt: self.rtt(),
        };
        let mut health = self.health();
        let actions = health.observe(now, observation);
        if health.deadline(now).is_some() {
            self.writes.set_resting(false);
        }

        self.set_state(if health.is_usable() { ConnectionState::Usable } else { ConnectionState::Ejected });
        actions
    }

    fn heartbeats(&self) -> Option<&Heartbeats> {
        match &self.origin {
            Origin::Reverse(dialler) => Some(&dialler.heartbeats),
            Origin::Dialled | Origin::Relayed(_) => None,
        }
    }

    fn is_unheard(&self) -> bool {
        self.heartbeats().is_some_and(Heartbeats::are_unanswered)
    }

    /// When a round trip that began here was last completed.
    fn answered_at(&self) -> Option<Instant> {
        let of_transport = match &self.origin {
            // A relay passes bytes on although it hears nothing of this gateway.
            Origin::Relayed(flow) => self.wire.answered_at().min(flow.connection().answered_at()),
            Origin::Dialled | Origin::Reverse(_) => self.wire.answered_at().filter(|_| !self.is_unheard()),
        };
        of_transport.max(self.probe_answered_at.get())
    }
}
