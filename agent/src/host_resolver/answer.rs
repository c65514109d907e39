//! What the responses to a host's queries mean for its addresses, and when to ask again. Pure.

use std::net::IpAddr;
use std::time::Duration;

use config::local::HostAnswer;

/// The shortest time between two queries for a host, whatever its TTL.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// The longest time between two queries, which bounds how long a changed address goes unnoticed.
const INTERVAL_MAX: Duration = Duration::from_secs(30);
/// The time until the next query after a failure, or for a name without addresses.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// The outcome of the query for one IP family.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Response {
    /// The name has at least one address. `ttl` is the lowest TTL of the records that lead to the addresses.
    Addresses { addresses: Vec<IpAddr>, ttl: Duration },
    /// The name does not exist, or has no address of this family.
    NoAddress,
    /// No name server gave a usable response.
    Failed(String),
}

/// The outcomes of the queries for A and AAAA records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Responses {
    pub(super) ipv4: Response,
    pub(super) ipv6: Response,
}

/// A host's answer, and the time until its next query.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct NextAnswer {
    pub(super) answer: HostAnswer,
    pub(super) valid_for: Duration,
}

/// Computes a host's next answer from the `known` answer and new responses. A response replaces the addresses of its IP
/// family, and a failure keeps them.
pub(super) fn next(known: &HostAnswer, responses: Responses) -> NextAnswer {
    let mut answer = HostAnswer::default();
    let mut lowest_ttl: Option<Duration> = None;
    let mut failure_without_addresses = None;

    for (is_ipv4, response) in [(true, responses.ipv4), (false, responses.ipv6)] {
        match response {
            Response::Addresses { addresses, ttl } => {
                answer.addresses.extend(addresses.iter().map(IpAddr::to_canonical));
                lowest_ttl = Some(lowest_ttl.map_or(ttl, |lowest| lowest.min(ttl)));
            }
            Response::NoAddress => {}
            Response::Failed(error) => {
                let kept = Vec::from_iter(known.addresses.iter().copied().filter(|it| it.is_ipv4() == is_ipv4));
                let failure = if kept.is_empty() { &mut failure_without_addresses } else { &mut answer.failure };
                failure.get_or_insert(error);
                answer.addresses.extend(kept);
            }
        }
    }

    // Some name servers fail every query for a family that the host does not have.
    if answer.addresses.is_empty() {
        answer.failure = failure_without_addresses;
    }

    let ttl = lowest_ttl.filter(|_| answer.failure.is_none());
    NextAnswer { answer, valid_for: ttl.map_or(RETRY_INTERVAL, |ttl| ttl.clamp(INTERVAL_MIN, INTERVAL_MAX)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(address: &str, ttl: u64) -> Response {
        Response::Addresses { addresses: vec![address.parse().unwrap()], ttl: Duration::from_secs(ttl) }
    }

    fn failed() -> Response {
        Response::Failed("timeout".to_owned())
    }

    /// The addresses, the failure and the seconds until the next query, for a host that had the address 10.0.0.1.
    fn after(ipv4: Response, ipv6: Response) -> String {
        let known = HostAnswer { addresses: ["10.0.0.1".parse().unwrap()].into(), failure: None };
        let NextAnswer { answer, valid_for } = next(&known, Responses { ipv4, ipv6 });
        format!("{:?} {} {}", answer.addresses, answer.failure.as_deref().unwrap_or("ok"), valid_for.as_secs())
    }

    #[test]
    fn a_response_replaces_the_addresses_until_its_bounded_ttl() {
        assert_eq!(after(found("10.0.0.2", 5), Response::NoAddress), "{10.0.0.2} ok 5");
        assert_eq!(after(found("10.0.0.2", 0), Response::NoAddress), "{10.0.0.2} ok 1");
        assert_eq!(after(found("10.0.0.2", 3600), Response::NoAddress), "{10.0.0.2} ok 30");
        assert_eq!(after(found("10.0.0.2", 20), found("fd00::2", 7)), "{10.0.0.2, fd00::2} ok 7");
        assert_eq!(after(Response::NoAddress, Response::NoAddress), "{} ok 2");
    }

    #[test]
    fn a_failure_keeps_the_addresses_of_its_family() {
        assert_eq!(after(failed(), failed()), "{10.0.0.1} timeout 2");
        assert_eq!(after(failed(), found("fd00::2", 20)), "{10.0.0.1, fd00::2} timeout 2");
    }

    #[test]
    fn a_failure_for_a_family_without_addresses_counts_only_if_the_host_has_none() {
        assert_eq!(after(found("10.0.0.2", 5), failed()), "{10.0.0.2} ok 5");
        assert_eq!(after(Response::NoAddress, failed()), "{} timeout 2");
    }

    #[test]
    fn an_ipv4_address_in_an_aaaa_record_is_checked_as_ipv4() {
        assert_eq!(after(Response::NoAddress, found("::ffff:127.0.0.1", 5)), "{127.0.0.1} ok 5");
    }
}
