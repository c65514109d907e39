//! What may be retried.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::limit::{millis, optional_millis};

/// Istio's default since 1.24: 2 retries on `connect-failure,refused-stream,unavailable,cancelled`. A server's own 503 is not
/// among them: it may have done half of the work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetryPolicy {
    /// A rule sets it: its conditions are retried whatever the method, as Envoy does. Else only idempotent requests are.
    pub configured: bool,
    /// Retries after the first attempt.
    pub attempts: u32,
    /// Timeout of each attempt; `None` = only the request's.
    #[serde(default, with = "optional_millis")]
    pub per_try_timeout: Option<Duration>,
    /// The timeout of an attempt also covers the body of its response, as the Gateway API's `backendRequest` does.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub per_try_covers_body: bool,
    /// What is retried.
    pub on: BTreeSet<RetryCondition>,
    /// Further statuses to retry.
    #[serde(default)]
    pub statuses: BTreeSet<u16>,
    /// Base of the jittered exponential backoff (Envoy's default).
    #[serde(with = "millis")]
    pub backoff: Duration,
    /// No retry comes sooner than `backoff`, as the Gateway API demands.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub backoff_is_minimum: bool,
    /// Prefer endpoints that were not tried (`retryIgnorePreviousHosts`); for the default see
    /// [`avoids_previous`](Self::avoids_previous).
    #[serde(default)]
    pub avoid_previous: Option<bool>,
    /// Try other localities after the nearest ones (`retryRemoteLocalities`).
    pub remote_localities: bool,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        use RetryCondition::{Cancelled, ConnectFailure, RefusedStream, Unavailable};
        Self {
            configured: false,
            attempts: 2,
            per_try_timeout: None,
            per_try_covers_body: false,
            on: BTreeSet::from([ConnectFailure, RefusedStream, Unavailable, Cancelled]),
            statuses: BTreeSet::new(),
            backoff: Duration::from_millis(25),
            backoff_is_minimum: false,
            avoid_previous: None,
            remote_localities: true,
        }
    }
}

/// `retryOn`, Envoy's names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RetryCondition {
    /// Any 5xx, or no response at all (disconnect, reset, per-try timeout).
    #[serde(rename = "5xx")]
    FiveXx,
    /// 502, 503, 504.
    GatewayError,
    /// No response: disconnect, reset or per-try timeout.
    Reset,
    /// As `reset`, before any byte of the request was sent.
    ResetBeforeRequest,
    /// No connection.
    ConnectFailure,
    /// REFUSED_STREAM.
    RefusedStream,
    /// 409.
    #[serde(rename = "retriable-4xx")]
    Retriable4xx,
    /// The statuses in the list.
    RetriableStatusCodes,
    /// gRPC `cancelled`.
    Cancelled,
    /// gRPC `deadline-exceeded`.
    DeadlineExceeded,
    /// gRPC `internal`.
    Internal,
    /// gRPC `resource-exhausted`.
    ResourceExhausted,
    /// gRPC `unavailable`.
    Unavailable,
    /// HTTP/3 handshake failures; there are none here.
    Http3PostConnectFailure,
    /// `x-envoy-ratelimited` in the response.
    EnvoyRatelimited,
}
