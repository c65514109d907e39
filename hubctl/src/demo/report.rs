//! The measurements of the demo.

use fleet::NetworkMode;
use serde::{Deserialize, Serialize};

/// What `--json` writes.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct DemoReport {
    /// The network mode of the fleet.
    pub(super) ground: NetworkMode,
    /// Building, in seconds; 0 when not run by cargo.
    pub(super) build_s: f64,
    /// From nothing to a converged mesh.
    pub(super) up_s: f64,
    /// From the start of the demo to the first cross-cluster response.
    pub(super) first_answer_s: f64,
    /// The requests of the first half.
    pub(super) answers: Vec<RequestTrace>,
    /// A slow pod without and with `overflow.onLoad`.
    pub(super) slow_cluster: Vec<SlowClusterReport>,
    /// One connection through a restart of every gateway.
    pub(super) rollout: Option<RolloutReport>,
    /// The same load with nothing killed.
    pub(super) baseline: Option<FailureReport>,
    /// One entry per kill.
    pub(super) failures: Vec<FailureReport>,
}

/// What the callers of a slow pod saw.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct SlowClusterReport {
    pub(super) on_load: bool,
    pub(super) requests: usize,
    pub(super) failed: usize,
    /// Requests that the other cluster served.
    pub(super) spilled: usize,
    pub(super) longest_wait_ms: f64,
}

/// What one connection saw of the restarts of gateways.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct RolloutReport {
    /// Gateways that were restarted.
    pub(super) restarts: usize,
    /// Messages that were echoed in order.
    pub(super) messages: u64,
    /// The longest that one echo took.
    pub(super) longest_wait_ms: f64,
}

/// The trace of one request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct RequestTrace {
    /// `cluster/pod` that served.
    pub(super) served_by: String,
    /// Source gateway and destination gateway, from the sidecar's access log.
    pub(super) through: String,
    /// The client's identity as the server's sidecar verified it.
    pub(super) client_identity: String,
    /// From the request to the end of the response.
    pub(super) ms: f64,
}

/// The effect of one kill on clients.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct FailureReport {
    /// What was killed.
    pub(super) killed: String,
    /// Requests in all.
    pub(super) requests: usize,
    /// How many of them failed.
    pub(super) failed: usize,
    /// Requests due in the two seconds after the kill.
    pub(super) requests_in_2s: usize,
    /// Failures among them.
    pub(super) failed_in_2s: usize,
    /// Failures among later ones.
    pub(super) failed_later: usize,
    /// The longest that one request waited.
    pub(super) longest_wait_ms: f64,
    /// From the kill until the last disturbed request was over.
    pub(super) recovery_ms: f64,
}
