//! Failed attempts as clients and access logs see them: the status, the response flag and the message.

use http::{HeaderMap, HeaderName, StatusCode};
use mesh::model::Denial;
use mesh::request::{Blame, Failure, FailureFacts, HEAD_MAX, HEADERS_MAX, UploadFailure};
use telemetry::with_causes as chain;

use crate::hbone::{RequestError, ResponseError};

/// Istio's and Envoy's response flags, the ones that can happen here.
pub mod flag {
    /// The connection to the upstream failed.
    pub const UPSTREAM_CONNECTION_FAILURE: &str = "UF";
    /// No healthy upstream.
    pub const NO_HEALTHY_UPSTREAM: &str = "UH";
    /// No route matches the request, or the service or port is not available to the client.
    pub const NO_ROUTE: &str = "NR";
    /// The proxy has no configuration for the destination: its agent is unavailable, or the backend of a route is invalid.
    pub const NO_CLUSTER_FOUND: &str = "NC";
    /// The upstream did not respond within the timeout.
    pub const UPSTREAM_REQUEST_TIMEOUT: &str = "UT";
    /// The upstream closed the connection before the response was complete.
    pub const UPSTREAM_CONNECTION_TERMINATION: &str = "UC";
    /// The upstream reset the stream.
    pub const UPSTREAM_REMOTE_RESET: &str = "UR";
    /// All retries failed.
    pub const UPSTREAM_RETRY_LIMIT_EXCEEDED: &str = "URX";
    /// The client closed the connection or cancelled the request.
    pub const DOWNSTREAM_CONNECTION_TERMINATION: &str = "DC";
    /// The client sent a malformed request, or one that must not be forwarded.
    pub const DOWNSTREAM_PROTOCOL_ERROR: &str = "DPE";
    /// No flag applies.
    pub const NONE: &str = "-";
    /// The external authorizer denied the request or was unreachable.
    pub const UNAUTHORIZED_EXTERNAL_SERVICE: &str = "UAEX";
    /// The request exceeds a rate limit.
    pub const RATE_LIMITED: &str = "RL";
    /// A circuit-breaking limit of the destination was reached, or the client is over its share of a proxy.
    pub const UPSTREAM_OVERFLOW: &str = "UO";
    /// A delay was injected.
    pub const DELAY_INJECTED: &str = "DI";
    /// An abort was injected.
    pub const FAULT_INJECTED: &str = "FI";

    /// Envoy's `response_code_details` for a flag, where nothing more is known; `local_reply`: this proxy made the response.
    pub fn response_code_details(flags: &str, local_reply: bool) -> &'static str {
        match flags.split(',').next_back().unwrap_or_default() {
            NO_HEALTHY_UPSTREAM => "no_healthy_upstream",
            NO_ROUTE => "route_not_found",
            NO_CLUSTER_FOUND => "cluster_not_found",
            UPSTREAM_REQUEST_TIMEOUT => "response_timeout",
            UPSTREAM_OVERFLOW => "overflow",
            FAULT_INJECTED => "fault_filter_abort",
            DOWNSTREAM_CONNECTION_TERMINATION => "downstream_remote_disconnect",
            DOWNSTREAM_PROTOCOL_ERROR => "malformed-request",
            UNAUTHORIZED_EXTERNAL_SERVICE => "ext_authz_denied",
            RATE_LIMITED => "local_rate_limited",
            UPSTREAM_CONNECTION_FAILURE | UPSTREAM_CONNECTION_TERMINATION | UPSTREAM_REMOTE_RESET if local_reply => {
                "upstream_reset_before_response_started"
            }
            _ if local_reply => "direct_response",
            _ => "via_upstream",
        }
    }

    /// A flag together with [`DELAY_INJECTED`], in Envoy's order.
    pub fn with_delay(flag: &'static str) -> &'static str {
        match flag {
            FAULT_INJECTED => "DI,FI",
            DOWNSTREAM_CONNECTION_TERMINATION => "DI,DC",
            DOWNSTREAM_PROTOCOL_ERROR => "DI,DPE",
            UPSTREAM_RETRY_LIMIT_EXCEEDED => "DI,URX",
            UNAUTHORIZED_EXTERNAL_SERVICE => "DI,UAEX",
            RATE_LIMITED => "DI,RL",
            NO_HEALTHY_UPSTREAM => "UH,DI",
            UPSTREAM_REQUEST_TIMEOUT => "UT,DI",
            UPSTREAM_REMOTE_RESET => "UR,DI",
            UPSTREAM_CONNECTION_FAILURE => "UF,DI",
            UPSTREAM_CONNECTION_TERMINATION => "UC,DI",
            UPSTREAM_OVERFLOW => "UO,DI",
            NO_ROUTE => "NR,DI",
            NO_CLUSTER_FOUND => "DI,NC",
            _ => DELAY_INJECTED,
        }
    }
}

/// Set on local replies: the reason in kebab case.
pub const DENIAL: HeaderName = HeaderName::from_static("x-isthmus-denial");
/// In place of a denial: a gateway reports what a local client of an unmeshed pod would have seen for itself.
pub(crate) const POD_RESET: &str = "pod-reset";

/// One failed attempt.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct UpstreamError {
    /// The kind of failure, which the retry policy matches on.
    pub failure: Failure,
    /// The response flag.
    pub flag: &'static str,
    /// What happened, and with which peer.
    pub message: String,
    /// The denial reason, if a peer rejected the request.
    pub denial: Option<Denial>,
    /// The TLS alert with which the peer refused a flow.
    pub alert: Option<rustls::AlertDescription>,
    /// Nothing has failed: the call has stopped waiting, because another target or connection is better now.
    pub is_outdone: bool,
    /// The denial is an east-west gateway's, so no proxy of a server has seen the call.
    pub is_from_gateway: bool,
}

impl UpstreamError {
    /// Nothing was sent: there is no connection.
    pub fn connect(message: impl Into<String>) -> Self {
        Self {
            failure: Failure::Connect,
            flag: flag::UPSTREAM_CONNECTION_FAILURE,
            message: message.into(),
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// See [`Self::is_outdone`].
    pub(crate) fn outdone() -> Self {
        Self { is_outdone: true, ..Self::connect("an answer is overdue, and another target is better") }
    }

    /// The connection could not be established in time.
    pub fn connect_timeout(peer: &str) -> Self {
        Self::connect(format!("connecting to {peer} timed out"))
    }

    /// A proxy on the path rejected; nothing reached an application.
    pub fn denied(denial: Denial, message: impl Into<String>) -> Self {
        let flag = match denial {
            // Envoy has no flag for what its policies deny.
            Denial::PayloadTooLarge
            | Denial::Policy
            | Denial::Unidentified
            | Denial::SourceMismatch
            | Denial::MtlsRequired
            | Denial::MtlsDisabled => flag::NONE,
            Denial::NoEndpoint | Denial::ClusterUnreachable => flag::NO_HEALTHY_UPSTREAM,
            Denial::NotExported | Denial::UnknownPort | Denial::ClusterUnknown | Denial::NoRoute => flag::NO_ROUTE,
            Denial::ConfigUnavailable => flag::NO_CLUSTER_FOUND,
            Denial::Overloaded => flag::UPSTREAM_OVERFLOW,
            _ => flag::UPSTREAM_CONNECTION_FAILURE,
        };
        let failure = if denial.is_retriable() { Failure::Refused } else { Failure::Rejected };
        Self {
            failure,
            flag,
            message: message.into(),
            denial: Some(denial),
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// The host is not in the registry and nothing else may be reached (Istio: BlackHoleCluster).
    pub fn black_hole(message: String) -> Self {
        Self {
            failure: Failure::Rejected,
            flag: flag::NONE,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// A limit of the destination was reached; as in Envoy that is permanent.
    pub fn overflow(what: impl std::fmt::Display) -> Self {
        let message = format!("upstream overflow: {what}");
        Self {
            failure: Failure::Rejected,
            flag: flag::UPSTREAM_OVERFLOW,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// The request's body is larger than a policy allows.
    pub fn too_large() -> Self {
        let (denial, message) = (Denial::PayloadTooLarge, "the request's body exceeds the size limit");
        Self {
            failure: Failure::Rejected,
            flag: flag::NONE,
            message: message.into(),
            denial: Some(denial),
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// The client did not deliver the request's body.
    pub(crate) fn of_upload(why: UploadFailure) -> Self {
        let (flag, message) = match why {
            UploadFailure::TooLarge => return Self::too_large(),
            UploadFailure::Aborted => {
                (flag::DOWNSTREAM_CONNECTION_TERMINATION, "the client aborted the request's body")
            }
            UploadFailure::Malformed => (
                flag::DOWNSTREAM_PROTOCOL_ERROR,
                "the request's body is malformed; hint: check its chunks, its encoding and the size of its trailers",
            ),
        };
        Self {
            failure: Failure::Cancelled,
            flag,
            message: message.into(),
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// Whether a policy at an east-west gateway denied the call. Only the client's proxy can count such a denial,
    /// because a gateway sees flows and not requests.
    pub(crate) fn is_denied_by_gateway(&self) -> bool {
        self.is_from_gateway && self.denial == Some(Denial::Policy)
    }

    /// What [`mesh::request::blame`] needs to know of this error.
    pub(crate) fn facts(&self) -> FailureFacts {
        FailureFacts { denial: self.denial, ..self.failure.into() }
    }

    /// The error to report: the client's failed upload if that caused this error.
    pub(crate) fn cause(self, blame: &Blame) -> Self {
        blame.upload.map_or(self, Self::of_upload)
    }

    /// The request timed out.
    pub fn timeout(timeout: std::time::Duration) -> Self {
        let message = format!("upstream request timeout: no response within {} ms", timeout.as_millis());
        Self {
            failure: Failure::Timeout,
            flag: flag::UPSTREAM_REQUEST_TIMEOUT,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// One attempt timed out.
    pub fn per_try_timeout(timeout: std::time::Duration) -> Self {
        Self { failure: Failure::PerTryTimeout, ..Self::timeout(timeout) }
    }

    /// Reads the denial from another proxy's local reply.
    pub fn from_response(status: StatusCode, headers: &HeaderMap, peer: &str) -> Option<Self> {
        let reason = String::from_utf8_lossy(headers.get(DENIAL)?.as_bytes());
        let message = format!("{peer} rejected the request with {}: {reason}", status.as_u16());
        if reason == POD_RESET {
            let message = format!("{peer} closed the connection without a response");
            return Some(Self {
                failure: Failure::Reset,
                flag: flag::UPSTREAM_CONNECTION_TERMINATION,
                message,
                denial: None,
                alert: None,
                is_outdone: false,
                is_from_gateway: false,
            });
        }
        let denial = Denial::from_wire(&reason)?;
        Some(Self::denied(denial, message))
    }

    /// The path to the peer went down before the response.
    pub fn path_down(path: &str) -> Self {
        let message = format!("the path {path} between the gateways went down, or the peer behind it is silent");
        Self {
            failure: Failure::PathDown,
            flag: flag::UPSTREAM_CONNECTION_TERMINATION,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// The head of a server's response exceeds the limits.
    pub(crate) fn response_head_too_large(peer: impl std::fmt::Display) -> Self {
        let message = format!(
            "the response headers of {peer} exceed {} KiB or {HEADERS_MAX} fields; hint: send large values in the body",
            HEAD_MAX / 1024
        );
        Self {
            failure: Failure::Broken,
            flag: flag::UPSTREAM_CONNECTION_TERMINATION,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// An error of an HTTP/1 client after it took the request. `unsent` when hyper returned the request.
    pub fn from_hyper(error: &hyper::Error, unsent: bool, peer: impl std::fmt::Display) -> Self {
        if error.is_parse_too_large() {
            return Self::response_head_too_large(peer);
        }
        let failure = if unsent { Failure::Refused } else { Failure::Broken };
        let message = format!("{peer} failed: {}", chain(error));
        Self {
            failure,
            flag: flag::UPSTREAM_CONNECTION_TERMINATION,
            message,
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// An error of an HTTP/2 stream before its response. `unsent` when the stream could not be opened.
    pub fn from_h2(error: &h2::Error, unsent: bool, peer: impl std::fmt::Display) -> Self {
        let after_sending = if error.is_reset() { Failure::Reset } else { Failure::Broken };
        let failure = if unsent || is_unprocessed(error) { Failure::Refused } else { after_sending };
        let flag = if error.is_reset() { flag::UPSTREAM_REMOTE_RESET } else { flag::UPSTREAM_CONNECTION_TERMINATION };
        Self {
            failure,
            flag,
            message: format!("{peer} failed: {}", chain(error)),
            denial: None,
            alert: None,
            is_outdone: false,
            is_from_gateway: false,
        }
    }

    /// A CONNECT without a successful response. Bytes of the flow are sent only after one, so any retry is safe.
    pub fn from_connect(error: &ResponseError, peer: &str) -> Self {
        if let ResponseError::Refused(parts) = error
            && let Some(upstream_error) = Self::from_response(parts.status, &parts.headers, peer)
        {
            return upstream_error;
        }
        let alert = if let ResponseError::Failed(_, alert) = error { *alert } else { None };
        Self { failure: Failure::Refused, alert, ..Self::connect(format!("{peer}: {}", chain(error))) }
    }

    /// A request that could not be sent at all.
    pub fn from_request(error: &RequestError, peer: &str) -> Self {
        let alert = if let RequestError::Connection(_, alert) = error { *alert } else { None };
        Self { alert, ..Self::connect(format!("{peer}: {}", chain(error))) }
    }

    /// The message for anyone but the local workload, in Envoy's words: without objects, addresses, clusters and gateways,
    /// which are in the access log.
    pub fn redacted_message(&self) -> &'static str {
        match self.denial {
            Some(Denial::PayloadTooLarge) => "Payload Too Large",
            _ if self.failure == Failure::Cancelled => "Bad Request",
            _ if self.status() == StatusCode::FORBIDDEN => "RBAC: access denied",
            _ => match self.flag {
                flag::NONE | flag::NO_ROUTE => "",
                flag::NO_HEALTHY_UPSTREAM => "no healthy upstream",
                flag::NO_CLUSTER_FOUND => "the configuration of the upstream is unavailable",
                flag::UPSTREAM_REQUEST_TIMEOUT => "upstream request timeout",
                flag::UPSTREAM_OVERFLOW => {
                    "upstream connect error or disconnect/reset before headers. reset reason: overflow"
                }
                _ => "upstream connect error or disconnect/reset before headers",
            },
        }
    }

    /// The status of the response that the client gets.
    pub fn status(&self) -> StatusCode {
        match self.denial {
            Some(Denial::Policy | Denial::Unidentified | Denial::SourceMismatch | Denial::MtlsRequired) => {
                StatusCode::FORBIDDEN
            }
            Some(Denial::MtlsDisabled) => StatusCode::SERVICE_UNAVAILABLE,
            Some(Denial::NoRoute) => StatusCode::NOT_FOUND,
            Some(Denial::PayloadTooLarge) => StatusCode::PAYLOAD_TOO_LARGE,
            _ if self.failure == Failure::Cancelled => StatusCode::BAD_REQUEST,
            _ if self.flag == flag::NONE => StatusCode::BAD_GATEWAY,
            _ if self.flag == flag::UPSTREAM_REQUEST_TIMEOUT => StatusCode::GATEWAY_TIMEOUT,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}

/// REFUSED_STREAM, and streams above the last one that a graceful GOAWAY admits (RFC 9113 §8.7).
fn is_unprocessed(error: &h2::Error) -> bool {
    error.reason() == Some(h2::Reason::REFUSED_STREAM)
        || (error.is_go_away() && error.is_remote() && error.reason() == Some(h2::Reason::NO_ERROR))
}
