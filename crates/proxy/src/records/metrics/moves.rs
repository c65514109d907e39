//! Counts the moves of inner connections between gateways.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct MoveLabels {
    /// `moved`: a connection continues through other gateways. `retried`: no gateway took it, and it tries again. `parked`: it
    /// left its gateway to wait for a replacement. `failed`: it ended while it was parked, after its move was refused, or
    /// before its old gateways had delivered its data.
    outcome: &'static str,
}

/// Clones share the counters.
#[derive(Debug, Clone, Default)]
pub(crate) struct MoveMetrics {
    outcomes: Family<MoveLabels, Counter>,
}

impl MoveMetrics {
    pub(super) fn register(&self, registry: &telemetry::Registry) {
        let help = "Moves of connections away from a draining east-west gateway, reported by the client's proxy";
        registry.register("isthmus_connection_moves", help, self.outcomes.clone());
    }

    pub(crate) fn count(&self, outcome: &'static str) {
        self.outcomes.get_or_create(&MoveLabels { outcome }).inc();
    }
}
