//! A congestion controller that sends probes while nothing is acknowledged; see [`wan_congestion::LossProbe`].

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use quinn::congestion::{Controller, ControllerFactory, ControllerMetrics};
use quinn_proto::RttEstimator;
use wan_congestion::LossProbe;

use super::exiting::Exiting;
use super::min_rtt::SharedMinRtt;

/// Adds loss probes to controllers of another kind, and records the minimum RTT if it is needed.
pub(super) struct LossProbing {
    pub(super) inner: Arc<dyn ControllerFactory + Send + Sync>,
    pub(super) min_rtt: Option<SharedMinRtt>,
    pub(super) exiting: Exiting,
}

impl ControllerFactory for LossProbing {
    fn build(self: Arc<Self>, now: Instant, current_mtu: u16) -> Box<dyn Controller> {
        let inner = Arc::clone(&self.inner).build(now, current_mtu);
        let loss_probe = LossProbe::new(now, current_mtu);
        let min_rtt = self.min_rtt.clone();
        Box::new(LossProbingController { inner, loss_probe, min_rtt, exiting: self.exiting.clone() })
    }
}

/// Returns a copy of the congestion controller that a connection's loss-probing controller wraps.
pub(super) fn inner_controller(connection: &quinn::Connection) -> Option<Box<dyn Controller>> {
    Some(connection.congestion_state().into_any().downcast::<LossProbingController>().ok()?.inner)
}

/// Returns a copy of what a connection knows about its acknowledgements.
pub(crate) fn loss_probe(connection: &quinn::Connection) -> Option<LossProbe> {
    Some(connection.congestion_state().into_any().downcast::<LossProbingController>().ok()?.loss_probe)
}

struct LossProbingController {
    inner: Box<dyn Controller>,
    loss_probe: LossProbe,
    min_rtt: Option<SharedMinRtt>,
    exiting: Exiting,
}

impl Controller for LossProbingController {
    fn on_sent(&mut self, now: Instant, bytes: u64, last_packet_number: u64) {
        self.loss_probe.on_sent(now, bytes);
        self.inner.on_sent(now, bytes, last_packet_number);
    }

    fn on_ack(&mut self, now: Instant, sent: Instant, bytes: u64, app_limited: bool, rtt: &RttEstimator) {
        self.loss_probe.on_ack(now, sent, rtt.get());
        if let Some(min_rtt) = &self.min_rtt {
            // Not `rtt.min()`: that is of the whole connection, and never notices that the path became longer.
            min_rtt.record(now, now.saturating_duration_since(sent));
        }
        self.inner.on_ack(now, sent, bytes, app_limited, rtt);
    }

    fn on_end_acks(&mut self, now: Instant, in_flight: u64, app_limited: bool, largest: Option<u64>) {
        self.loss_probe.set_in_flight(in_flight);
        self.inner.on_end_acks(now, in_flight, app_limited, largest);
    }

    fn on_congestion_event(&mut self, now: Instant, sent: Instant, is_persistent_congestion: bool, lost_bytes: u64) {
        self.loss_probe.on_loss(lost_bytes);
        self.inner.on_congestion_event(now, sent, is_persistent_congestion, lost_bytes);
    }

    fn on_mtu_update(&mut self, new_mtu: u16) {
        self.loss_probe.on_mtu_update(new_mtu);
        self.inner.on_mtu_update(new_mtu);
    }

    fn window(&self) -> u64 {
        self.exiting.window().unwrap_or_else(|| self.loss_probe.window(Instant::now(), self.inner.window()))
    }

    fn metrics(&self) -> ControllerMetrics {
        self.inner.metrics()
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(Self {
            inner: self.inner.clone_box(),
            loss_probe: self.loss_probe.clone(),
            min_rtt: self.min_rtt.clone(),
            exiting: self.exiting.clone(),
        })
    }

    fn initial_window(&self) -> u64 {
        self.inner.initial_window()
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}
