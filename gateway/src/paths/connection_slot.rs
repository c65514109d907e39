//! The place of one connection in a path, which outlives the connection.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use admin_api::gateway::{Carried, ConnectionRow};
use mesh::model::Reach;
use mesh::transport::{Grade, Transport};
use parking_lot::{Mutex, MutexGuard};

use super::Connection;
use super::arrivals::ArrivalKey;
use super::context::Target;

/// One connection of a path, across reconnects.
#[derive(Debug)]
pub(super) struct ConnectionSlot {
    /// The id of its connections.
    pub(super) id: String,
    pub(super) transport: Transport,
    /// Its number among those of the same transport, from 0.
    pub(super) index: usize,
    /// Set if the remote gateway dials.
    pub(super) arrival_key: Option<ArrivalKey>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The current connection; it may be ejected.
    current: Option<Arc<Connection>>,
    /// The last attempt to connect failed.
    failed: bool,
    last_error: Option<String>,
}

impl ConnectionSlot {
    pub(super) fn new(path: &str, target: &Target, transport: Transport, index: usize) -> Arc<Self> {
        let id = format!("{path}#{}-{}", transport.as_str(), index + 1);
        let arrival_key = (target.reach == Reach::Reverse)
            .then(|| (target.trust_domain.clone(), target.gateway.name.clone(), transport));
        Arc::new(Self { id, transport, index, arrival_key, state: Mutex::default() })
    }

    /// The current connection.
    pub(super) fn current(&self) -> Option<Arc<Connection>> {
        self.state().current.clone()
    }

    pub(super) fn is_usable(&self) -> bool {
        self.current().is_some_and(|connection| connection.is_usable())
    }

    /// There is no connection, and the last attempt to make one failed.
    pub(super) fn has_failed(&self) -> bool {
        let state = self.state();
        state.current.is_none() && state.failed
    }

    /// Forgets the last failure.
    pub(super) fn clear_failure(&self) {
        self.state().failed = false;
    }

    pub(super) fn last_error(&self) -> Option<String> {
        self.state().last_error.clone()
    }

    pub(super) fn row(&self, now: Instant) -> ConnectionRow {
        let state = self.state();
        let current = state.current.as_ref();
        let stats = current.and_then(|it| it.quic_stats());
        ConnectionRow {
            id: self.id.clone(),
            transport: self.transport.into(),
            usable: current.is_some_and(|it| it.is_usable()),
            near: current.is_some_and(|it| it.grade(now) == Grade::Near),
            clean: current.is_some_and(|it| it.grade(now) <= Grade::Clean),
            splicing: current.is_some_and(|it| it.is_splicing()),
            lanes: current.map_or(0, |it| it.lanes().open.load(Ordering::Relaxed)),
            rtt_ms: current.map(|it| it.rtt().as_secs_f64() * 1000.0),
            streams: current.map_or(0, |it| it.streams()),
            bulk: current.map_or(0, |it| it.flows().bulk()),
            silent_ms: current.map_or(0, |it| u64::try_from(it.silence(now).as_millis()).unwrap_or(u64::MAX)),
            congestion_window: stats.map(|stats| stats.path.cwnd),
            lost_packets: stats.map(|stats| stats.path.lost_packets),
            carried: current.zip(stats).map(|(it, stats)| it.with_lanes((&stats).into())).map(|totals| Carried {
                sent_packets: totals.sent_packets,
                sent_bytes: totals.sent_bytes,
                received_bytes: totals.received_bytes,
            }),
            blocked: stats.map(|stats| stats.frame_tx.data_blocked),
            mtu: stats.map(|stats| stats.path.current_mtu),
            last_error: state.last_error.clone(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    pub(super) fn record_failure(&self, error: &str) {
        let mut state = self.state();
        // Sites may be switched off for days.
        if self.arrival_key.is_none() || state.last_error.as_deref() != Some(error) {
            tracing::info!(connection = self.id, error, "connection failed");
        }
        state.failed = true;
        state.last_error = Some(error.to_owned());
    }

    pub(super) fn install(&self, connection: Arc<Connection>) {
        *self.state() = State { current: Some(connection), failed: false, last_error: None };
    }

    pub(super) fn remove_current(&self) {
        self.state().current = None;
    }

    pub(super) fn record_ejection(&self) {
        self.state().last_error = Some("nothing came back".to_owned());
    }
}
