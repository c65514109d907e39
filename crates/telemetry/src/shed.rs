//! Connections that listeners closed to protect the process (load shedding).

use std::sync::OnceLock;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// The listener and the reason for shedding a connection. Both are constants, so the number of series is bounded.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct ShedLabels {
    /// Hub: `api`, `join`. Agent: `discovery`, `ca`. Sidecars: `outbound`, `inbound`, `hbone`. East-west gateways: `hbone`,
    /// `quic`, `tcp`, `tunnel`, `unmeshed` for unmeshed clients, `stand-in` for unmeshed servers. Ingress and egress gateways:
    /// `edge`. All: `admin`.
    listener: &'static str,
    /// `connections`, `per-source`: too many connections in total, or from one source. `handshake`: TLS failed or timed
    /// out. `slow-head`, `head-too-large`, `malformed-request`: the request headers were too slow, too large or
    /// malformed. `resets`: too many cancelled requests. `protocol`: an HTTP/2 protocol violation. The `edge` listener
    /// also reports `proxy-protocol` (a missing or invalid PROXY header) and the reasons of
    /// `isthmus_gateway_tls_refused_total`.
    reason: &'static str,
}

/// One family for the whole process, so that code that accepts connections needs no registry.
pub(crate) fn family() -> &'static Family<ShedLabels, Counter> {
    static FAMILY: OnceLock<Family<ShedLabels, Counter>> = OnceLock::new();
    FAMILY.get_or_init(Family::default)
}

/// Counts a connection that a listener closed, or did not take, to protect the process: `isthmus_listener_shed_total`.
/// `reason` is one of `connections`, `per-source`, `handshake`, `slow-head`, `malformed-request`, `head-too-large`, `resets`,
/// `protocol`, `proxy-protocol`.
pub fn record_shed_connection(listener: &'static str, reason: &'static str) {
    family().get_or_create(&ShedLabels { listener, reason }).inc();
}
