//! `blame()`: whether the client, the path or the server caused a failure, and whether the application can have seen the
//! request.
//!
//! A proxy notices most failures on the connection to the server, whoever caused them: when a client aborts its upload,
//! the proxy resets the server's stream, and the attempt ends with that reset.
//!
//! **Invariant:** only failures of the server count in outlier detection. Otherwise one client could eject a server for all.

use std::time::Duration;

use super::failure::{Failure, is_unreachable};
use super::stale_target::propagation_time;
use crate::model::Denial;
use crate::request::balance::outlier::Outcome;
use crate::request::spillover::server_load::Answer;

/// A server that fails after it has waited this long for its client, in all pauses together, may only have stopped waiting.
const STALLED_AFTER: Duration = Duration::from_secs(1);

/// Who caused a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Culprit {
    /// The sender of the request.
    Client,
    /// This proxy, a gateway, or the network between clusters.
    Path,
    /// The application or its sidecar.
    Server,
}

/// The state of a request's body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Upload {
    /// The proxy does not wait for the client: the body is absent or complete, or the server has yet to take more of it.
    #[default]
    NotAwaited,
    /// The proxy waits for the client's next bytes, and has waited this long in total.
    Awaited(Duration),
    /// Like `NotAwaited`, but the proxy has waited this long for earlier bytes.
    Delayed(Duration),
    /// The body will never be complete.
    Failed(UploadFailure),
}

/// Why a request's body is incomplete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UploadFailure {
    /// The client closed its connection or reset its stream.
    Aborted,
    /// The framing, the encoding or the trailers are invalid.
    Malformed,
    /// The body is larger than a policy allows.
    TooLarge,
}

/// What a proxy knows when an attempt fails.
#[derive(Debug, Clone, Copy)]
pub struct FailureFacts {
    /// What the proxy observed.
    pub failure: Failure,
    /// Why a proxy rejected the request.
    pub denial: Option<Denial>,
    /// The state of the request's body.
    pub upload: Upload,
    /// The [deadline that the client chose](crate::request::RouteDecision::client_deadline) has passed.
    pub is_past_deadline: bool,
    /// The head of the response has arrived. The client's reading sets the pace from then on.
    pub has_response: bool,
    /// The target is in another cluster, behind gateways.
    pub is_remote: bool,
}

impl From<Failure> for FailureFacts {
    /// A failure at a local target, with a client that has done nothing wrong.
    fn from(failure: Failure) -> Self {
        Self {
            failure,
            denial: None,
            upload: Upload::NotAwaited,
            is_past_deadline: false,
            has_response: false,
            is_remote: false,
        }
    }
}

/// The verdict on a failure. Retries, outlier detection, response flags and metrics follow it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Blame {
    /// What the proxy observed.
    pub failure: Failure,
    /// Who caused it.
    pub culprit: Culprit,
    /// Set if the observed failure is only a consequence of the client's upload, which is reported in its place.
    pub upload: Option<UploadFailure>,
    /// The application can have seen the request, or a part of it.
    pub may_be_processed: bool,
    /// The target could not be reached, so other targets are preferred for a while.
    pub is_unreachable: bool,
    /// Set if the target contradicts the client's view: how long a change may take to reach both.
    pub propagation: Option<Duration>,
    /// What outlier detection counts; `None` if the failure says nothing about the server.
    pub outcome: Option<Outcome>,
}

impl Blame {
    /// Whether the application may have received the whole request and left it unanswered.
    pub fn may_be_silence(&self) -> bool {
        self.may_be_processed && self.upload.is_none() && self.culprit != Culprit::Path
    }

    /// What the failure says about how the application copes with its load.
    pub fn answer(&self) -> Answer {
        match self.outcome {
            _ if !self.may_be_silence() => Answer::Void,
            Some(Outcome::TimedOut) | None => Answer::Abandoned,
            Some(_) => Answer::Failed,
        }
    }
}

/// Attributes a failure.
pub fn blame(facts: &FailureFacts) -> Blame {
    let FailureFacts { failure, denial, .. } = *facts;
    let upload = match facts.upload {
        Upload::Failed(why) => Some(why),
        Upload::Awaited(_) if failure == Failure::Cancelled => Some(UploadFailure::Aborted),
        _ => None,
    };
    let may_be_processed =
        upload.is_some() || !matches!(failure, Failure::Connect | Failure::Refused | Failure::Rejected);
    // The server enforces the client's deadline too, with an error or a reset.
    let is_clients = upload.is_some() || (facts.is_past_deadline && may_be_processed);
    let culprit = if is_clients { Culprit::Client } else { culprit(facts) };
    let is_stalled = may_be_processed
        && matches!(facts.upload, Upload::Awaited(time) | Upload::Delayed(time) if time >= STALLED_AFTER);
    let propagation = denial.filter(|_| !may_be_processed).and_then(|denial| propagation_time(denial, facts.is_remote));
    let may_be_slow_reader = facts.has_response && failure == Failure::Timeout;
    // A sidecar rejects the client that is over its share, and keeps serving the others.
    let says_nothing = is_stalled || may_be_slow_reader || propagation.is_some() || denial == Some(Denial::Overloaded);
    Blame {
        failure,
        propagation,
        culprit,
        upload,
        may_be_processed,
        is_unreachable: culprit != Culprit::Client && is_unreachable(failure, denial),
        outcome: (culprit == Culprit::Server && !says_nothing).then(|| outcome(failure)),
    }
}

fn culprit(facts: &FailureFacts) -> Culprit {
    // In another cluster, a failed application or sidecar is reported by the proxy in front of it. A connection that fails
    // without such a report is more likely to have lost a gateway than all pods of a group.
    let next_hop = if facts.is_remote { Culprit::Path } else { Culprit::Server };
    if let Some(denial) = facts.denial {
        return culprit_of_denial(denial, next_hop);
    }
    match facts.failure {
        Failure::Cancelled => Culprit::Client,
        Failure::Rejected => Culprit::Path,
        Failure::Connect | Failure::Refused | Failure::Broken | Failure::PathDown => next_hop,
        Failure::Reset | Failure::ErrorResponse(_) | Failure::PerTryTimeout | Failure::Timeout => Culprit::Server,
    }
}

fn culprit_of_denial(denial: Denial, next_hop: Culprit) -> Culprit {
    match denial {
        Denial::Policy
        | Denial::Unidentified
        | Denial::SourceMismatch
        | Denial::MtlsRequired
        | Denial::MtlsDisabled
        | Denial::NoRoute
        | Denial::TokenInvalid
        | Denial::RateLimited
        | Denial::PayloadTooLarge
        | Denial::UnknownHost => Culprit::Client,
        Denial::BadHeader
        | Denial::VersionUnsupported
        | Denial::ClusterUnknown
        | Denial::ClusterUnreachable
        | Denial::ConfigUnavailable => Culprit::Path,
        Denial::Draining | Denial::Overloaded => next_hop,
        Denial::NotExported | Denial::UnknownPort | Denial::NoEndpoint | Denial::EndpointUnreachable => Culprit::Server,
    }
}

fn outcome(failure: Failure) -> Outcome {
    match failure {
        Failure::ErrorResponse(response) => Outcome::Answered(response.effective()),
        Failure::Rejected => Outcome::Answered(503),
        Failure::PerTryTimeout | Failure::Timeout => Outcome::TimedOut,
        _ => Outcome::Failed,
    }
}

#[cfg(test)]
mod tests {
    use super::Culprit::{Client, Path, Server};
    use super::Failure::*;
    use super::*;
    use crate::request::ResponseStatus;

    const DEADLINE_EXCEEDED: Failure =
        ErrorResponse(ResponseStatus { status: 200, grpc: Some(4), rate_limited: false });

    #[test]
    fn every_failure_has_a_culprit() {
        let local = FailureFacts::from;
        let remote = |failure| FailureFacts { is_remote: true, ..local(failure) };
        let denied = |failure, denial| FailureFacts { denial: Some(denial), ..remote(failure) };
        let late = |failure| FailureFacts { is_past_deadline: true, ..local(failure) };
        let awaited = |failure, time| FailureFacts { upload: Upload::Awaited(time), ..local(failure) };
        let failed = Some(Outcome::Failed);
        let cases = [
            ("a closed port", local(Connect), (Server, false, failed)),
            ("a crash", local(Broken), (Server, true, failed)),
            ("a silent pod", local(PathDown), (Server, true, failed)),
            ("the route's timeout", remote(Timeout), (Server, true, Some(Outcome::TimedOut))),
            ("a gRPC error", remote(DEADLINE_EXCEEDED), (Server, true, Some(Outcome::Answered(504)))),
            ("a reset by a remote sidecar", remote(Reset), (Server, true, failed)),
            ("a dead remote pod", denied(Refused, Denial::EndpointUnreachable), (Server, false, failed)),
            ("a dead gateway", remote(Connect), (Path, false, None)),
            ("a killed gateway", remote(Broken), (Path, true, None)),
            ("a lost tunnel", remote(PathDown), (Path, true, None)),
            ("a partition", denied(Refused, Denial::ClusterUnreachable), (Path, false, None)),
            ("a circuit breaker", local(Rejected), (Path, false, None)),
            ("a policy", denied(Rejected, Denial::Policy), (Client, false, None)),
            ("a client that left", local(Cancelled), (Client, true, None)),
            ("the client's deadline at the proxy", late(Timeout), (Client, true, None)),
            ("the client's deadline at the server", late(DEADLINE_EXCEEDED), (Client, true, None)),
            ("a closed port, whatever the deadline", late(Connect), (Server, false, failed)),
            ("a crash during an upload", awaited(Broken, Duration::ZERO), (Server, true, failed)),
            ("a server that drops a stalled upload", awaited(Broken, STALLED_AFTER), (Server, true, None)),
            (
                "a failure after a slow upload",
                FailureFacts { upload: Upload::Delayed(STALLED_AFTER), ..local(Broken) },
                (Server, true, None),
            ),
            (
                "a timeout during the response",
                FailureFacts { has_response: true, ..local(Timeout) },
                (Server, true, None),
            ),
            (
                "a client over its share",
                FailureFacts { denial: Some(Denial::Overloaded), ..local(Refused) },
                (Server, false, None),
            ),
            ("a closed port, whatever the upload", awaited(Connect, STALLED_AFTER), (Server, false, failed)),
        ];
        for (name, facts, expected) in cases {
            let blame = blame(&facts);
            assert_eq!((blame.culprit, blame.may_be_processed, blame.outcome), expected, "{name}");
        }
    }

    #[test]
    fn whatever_follows_a_failed_upload_is_the_clients_failure() {
        for why in [UploadFailure::Aborted, UploadFailure::Malformed, UploadFailure::TooLarge] {
            for failure in [Connect, Refused, Broken, Reset, PathDown, Timeout, DEADLINE_EXCEEDED] {
                let blame = blame(&FailureFacts { upload: Upload::Failed(why), ..failure.into() });
                let verdict = (blame.culprit, blame.upload, blame.is_unreachable, blame.outcome);
                assert_eq!(verdict, (Client, Some(why), false, None), "{failure:?}");
            }
        }
    }
}
