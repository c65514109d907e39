//! [`WanCongestion`] as a congestion controller of quinn.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use quinn_proto::RttEstimator;
use quinn_proto::congestion::{Controller, ControllerFactory, ControllerMetrics};

use crate::{CongestionSnapshot, PathMemory, WanCongestion};

/// Makes a controller for each connection, with a seed of its own: for `quinn::TransportConfig::congestion_controller_factory`.
#[derive(Debug, Clone, Copy, Default)]
pub struct WanCongestionConfig;

impl ControllerFactory for WanCongestionConfig {
    fn build(self: Arc<Self>, now: Instant, current_mtu: u16) -> Box<dyn Controller> {
        Box::new(WanController(WanCongestion::new(now, current_mtu, rand::random())))
    }
}

/// Lets a connection share its estimates with others, given its `congestion_state()`. Other kinds of controller are ignored.
pub fn join_path(controller: Box<dyn Controller>, path: PathMemory) {
    if let Ok(controller) = controller.into_any().downcast::<WanController>() {
        controller.0.join(path);
    }
}

#[derive(Clone)]
struct WanController(WanCongestion);

impl WanController {
    /// Applies a change, and logs a new phase: on a path that performs badly it is the first thing to know.
    fn watch(&mut self, change: impl FnOnce(&mut WanCongestion)) {
        let before = self.0.snapshot().phase;
        change(&mut self.0);
        let CongestionSnapshot { phase, rate, round_trip, random_loss } = self.0.snapshot();
        if phase != before {
            let window = self.0.window();
            tracing::trace!(
                phase,
                before,
                bytes_per_second = rate,
                ?round_trip,
                random_loss,
                window,
                "congestion control"
            );
        }
    }
}

impl Controller for WanController {
    fn on_sent(&mut self, now: Instant, bytes: u64, _last_packet_number: u64) {
        self.0.handle_sent(now, bytes);
    }

    fn on_ack(&mut self, now: Instant, sent: Instant, bytes: u64, _app_limited: bool, _rtt: &RttEstimator) {
        self.0.handle_ack(now, sent, bytes);
    }

    fn on_end_acks(&mut self, now: Instant, in_flight: u64, app_limited: bool, _largest: Option<u64>) {
        self.watch(|it| it.handle_acks_end(now, in_flight, app_limited));
    }

    fn on_congestion_event(&mut self, now: Instant, sent: Instant, is_persistent_congestion: bool, lost_bytes: u64) {
        self.watch(|it| it.handle_loss(now, sent, lost_bytes, is_persistent_congestion));
    }

    fn on_mtu_update(&mut self, new_mtu: u16) {
        self.0.handle_mtu(new_mtu);
    }

    fn window(&self) -> u64 {
        self.0.window_for_pacer()
    }

    fn metrics(&self) -> ControllerMetrics {
        let mut metrics = ControllerMetrics::default();
        metrics.congestion_window = self.0.window();
        let CongestionSnapshot { phase, rate, .. } = self.0.snapshot();
        // During startup the path may be much faster.
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a rate is not negative")]
        let bits_per_second = (phase != "startup").then_some((rate * 8.0) as u64);
        metrics.pacing_rate = bits_per_second;
        metrics
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(self.clone())
    }

    fn initial_window(&self) -> u64 {
        self.0.initial_window()
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statistics_have_the_real_window_while_the_pacer_is_shown_a_larger_one() {
        let now = Instant::now();
        let mut controller = WanController(WanCongestion::new(now, 1_200, 1));
        controller.0.handle_ack(now, now, 1 << 20);
        controller.on_end_acks(now, 0, false, None);
        let window = controller.window();
        controller.on_sent(now, window - 20 * 1_200, 0);
        assert!(controller.window() > window);
        assert_eq!(controller.metrics().congestion_window, window);
    }
}
