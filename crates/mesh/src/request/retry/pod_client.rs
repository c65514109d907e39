//! How a client that chooses servers itself learns that one cannot be reached (ADR 45).
//!
//! Such a client waits for the network error that it would get without a mesh. A 503 would tell it that the server is
//! alive.

use super::blame::Blame;
use crate::model::Denial;
use crate::request::route::RouteDecision;

/// Whether a request on a connection to one pod has failed because that pod cannot be reached, or is gone.
pub fn is_pod_unreachable(decision: &RouteDecision, blame: &Blame, denial: Option<Denial>) -> bool {
    let is_gone = matches!(denial, Some(Denial::NotExported | Denial::NoEndpoint));
    let is_unreachable = blame.is_unreachable && denial != Some(Denial::Overloaded);
    decision.service_scope().is_none() && !blame.may_be_processed && (is_gone || is_unreachable)
}

/// Whether a client with these first bytes tries its next host only if the server stays silent.
///
/// A sidecar accepts the connection before it has reached the server. libpq treats a reset after that as a fatal error,
/// but tries the next host when its `connect_timeout` has passed.
pub fn needs_silence(first: &[u8]) -> bool {
    match first {
        // An SSLRequest or a GSSENCRequest.
        [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f | 0x30] => true,
        // A StartupMessage of protocol 3, in which libpq names the user first.
        [0, 0, _, _, 0, 3, 0, _, parameters @ ..] => parameters.starts_with(b"user\0"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{decide, three_clusters};
    use crate::request::{ClientChoice, Failure, FailureFacts, blame};

    #[test]
    fn only_a_pod_that_has_not_got_the_request_is_reported_as_a_network_error() {
        let to_service = decide(three_clusters());
        let to_pod =
            RouteDecision { balanced_over: None, client_choice: Some(ClientChoice::Pod), ..to_service.clone() };

        for (failure, denial, expected) in [
            (Failure::Connect, None, true),
            (Failure::Connect, Some(Denial::ClusterUnreachable), true),
            (Failure::Rejected, Some(Denial::NotExported), true),
            (Failure::Rejected, Some(Denial::Policy), false),
            (Failure::Connect, Some(Denial::Overloaded), false),
            (Failure::Reset, None, false),
            (Failure::Timeout, None, false),
        ] {
            let blame = blame(&FailureFacts { denial, ..failure.into() });
            assert_eq!(is_pod_unreachable(&to_pod, &blame, denial), expected, "{failure:?} {denial:?}");
            assert!(!is_pod_unreachable(&to_service, &blame, denial));
        }
    }

    #[test]
    fn postgres_is_told_from_other_protocols() {
        let postgres: [&[u8]; 3] =
            [b"\0\0\0\x08\x04\xd2\x16\x2f", b"\0\0\0\x08\x04\xd2\x16\x30", b"\0\0\0\x17\0\x03\0\0user\0"];
        assert!(postgres.into_iter().all(needs_silence));

        // The last is Kafka's ApiVersions, and the one before it Kafka's Metadata.
        let others: [&[u8]; 5] = [
            b"",
            b"\x16\x03\x01\x02\0\x01",
            b"*1\r\n$4\r\n",
            b"\0\0\0\x20\0\x03\0\0\0\0\0\x01",
            b"\0\0\0\x20\0\x12\0\x03",
        ];
        assert!(!others.into_iter().any(needs_silence));
    }
}
