//! Events of traffic policies, by service: retries, timeouts, overflows, ejections, faults, mirrors.

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// Maximum number of services with their own label value. Additional services are counted as `other`.
const SERVICES_MAX: usize = 500;

/// An event of a traffic policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MetricEvent {
    /// An attempt after the first.
    Retry,
    /// A retry beyond a limit of retries.
    RetryOverflow,
    /// A request that took too long.
    Timeout,
    /// An attempt that took too long.
    TryTimeout,
    /// A request or connection beyond a limit.
    Overflow,
    /// An endpoint was ejected by this detector.
    Ejected(&'static str),
    /// A pod declined a request for this reason.
    Declined(&'static str),
    /// An injected delay.
    Delay,
    /// An injected response.
    Abort,
    /// A copy was sent.
    Mirrored,
    /// A copy was not sent: its body is too large, or too many are in flight.
    NotMirrored,
}

impl MetricEvent {
    fn labels(self) -> (&'static str, &'static str) {
        match self {
            Self::Retry => ("retry", ""),
            Self::RetryOverflow => ("retry_overflow", ""),
            Self::Timeout => ("timeout", ""),
            Self::TryTimeout => ("per_try_timeout", ""),
            Self::Overflow => ("overflow", ""),
            Self::Ejected(detector) => ("ejection", detector),
            Self::Declined(why) => ("decline", why),
            Self::Delay => ("fault_delay", ""),
            Self::Abort => ("fault_abort", ""),
            Self::Mirrored => ("mirror", ""),
            Self::NotMirrored => ("mirror_skipped", ""),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    /// Host of the service; `other` for services after the first 500.
    destination_service: String,
    /// `retry`: a retry. `retry_overflow`: a retry exceeded a limit. `timeout`: a request timed out. `per_try_timeout`:
    /// an attempt timed out. `overflow`: a request or connection exceeded a limit. `ejection`: an endpoint was ejected.
    /// `fault_delay`, `fault_abort`: a fault was injected. `mirror`: a request was mirrored. `mirror_skipped`: a
    /// request was not mirrored because its body is too large or too many mirrored requests are in flight. `decline`: a pod
    /// declined a request under `overflow.onLoad`.
    event: &'static str,
    /// For an `ejection`, the `outlierDetection` rule that caused it. For a `decline`, `overloaded` or `failing`.
    detector: &'static str,
}

/// Counters of policy events; clones share them.
#[derive(Debug, Clone, Default)]
pub struct PolicyMetrics {
    events: Family<Labels, Counter>,
    services: Arc<Mutex<HashSet<String>>>,
}

impl PolicyMetrics {
    pub(super) fn register(&self, registry: &telemetry::Registry) {
        registry.register(
            "isthmus_policy_events",
            "Traffic policy events, such as retries, timeouts and ejections",
            self.events.clone(),
        );
    }

    pub(super) fn count(&self, metric_event: MetricEvent, service: &str) {
        let (event, detector) = metric_event.labels();
        let destination_service = if self.admits(service) { service } else { "other" }.to_owned();
        self.events.get_or_create(&Labels { destination_service, event, detector }).inc();
    }

    fn admits(&self, service: &str) -> bool {
        let mut services = self.services.lock();
        services.contains(service) || (services.len() < SERVICES_MAX && services.insert(service.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn services_are_bounded() {
        let metrics = PolicyMetrics::default();
        for number in 0..2 * SERVICES_MAX {
            metrics.count(MetricEvent::Retry, &format!("service-{number}"));
        }
        let other = Labels { destination_service: "other".into(), event: "retry", detector: "" };
        assert_eq!(metrics.events.get_or_create(&other).get(), SERVICES_MAX as u64);
    }
}
