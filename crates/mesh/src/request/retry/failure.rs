//! How an attempt at a request or connection can fail, as a proxy observes it.

use serde::Serialize;

use crate::model::Denial;

/// The head of a response, as far as it matters to a retry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ResponseStatus {
    /// The HTTP status.
    pub status: u16,
    /// `grpc-status`, if the response has one.
    pub grpc: Option<u8>,
    /// Whether the response has the `x-envoy-ratelimited` header.
    pub rate_limited: bool,
}

/// How an attempt failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Failure {
    /// No connection: nothing was sent.
    Connect,
    /// The peer reported that it has not processed the request (HTTP/2 REFUSED_STREAM, GOAWAY, a retriable denial).
    Refused,
    /// The connection broke after request bytes were sent.
    Broken,
    /// The peer reset the request's stream, on a connection that still works.
    Reset,
    /// The path to the peer was declared dead before the response arrived.
    PathDown,
    /// The per-try timeout expired.
    #[serde(rename = "tried-too-long")]
    PerTryTimeout,
    /// The server responded with an error.
    #[serde(rename = "answer")]
    ErrorResponse(ResponseStatus),
    /// The timeout of the whole request expired.
    Timeout,
    /// A proxy rejected the request for a reason that holds for all targets.
    Rejected,
    /// The client went away before the response was complete.
    Cancelled,
}

/// Whether an attempt, or an intermediate proxy, could not connect to the target: nothing reached an application, and
/// another target may succeed.
pub(super) fn is_unreachable(failure: Failure, denial: Option<Denial>) -> bool {
    failure == Failure::Connect || denial.is_some_and(Denial::is_retriable)
}

impl ResponseStatus {
    /// The HTTP status, or the one that the gRPC status maps to.
    pub fn effective(self) -> u16 {
        self.grpc.map_or(self.status, |code| http_of_grpc(code.into()))
    }
}

/// The HTTP status of a gRPC status, as Envoy maps it.
pub fn http_of_grpc(code: u32) -> u16 {
    match code {
        0 => 200,
        1 => 499,
        3 | 9 | 11 => 400,
        4 => 504,
        5 => 404,
        6 | 10 => 409,
        7 => 403,
        8 => 429,
        12 => 501,
        14 => 503,
        16 => 401,
        _ => 500,
    }
}
