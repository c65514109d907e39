//! When an agent writes its name into the Lease, and when it gives the Lease up. Pure.
//!
//! As in client-go's leader election, the times in the Lease are not read: clocks of nodes differ. A Lease has expired when
//! the observer has seen no change of it for its duration.

use std::time::Duration;

use tokio::time::Instant;

use super::fitness::Fitness;

/// How long the others wait for a holder that is silent.
pub(super) const LEASE_DURATION: Duration = Duration::from_secs(15);
/// How long a holder writes after it sent its last successful renewal. The rest of the duration is for writes on their way.
pub(super) const RENEW_DEADLINE: Duration = Duration::from_secs(12);
/// Interval between renewals of the Lease.
pub(super) const RENEW_INTERVAL: Duration = Duration::from_secs(5);

/// The Lease as it was seen last.
#[derive(Debug, Clone, Copy)]
pub(super) struct Observation<'a> {
    /// Empty if it was released, or there is no Lease.
    pub(super) holder: &'a str,
    pub(super) duration: Duration,
    /// When it was first seen in this version.
    pub(super) since: Instant,
    /// The holder has said that it gives way to a fit agent.
    pub(super) is_offered: bool,
    /// A fit agent has asked for it.
    pub(super) is_requested: bool,
}

/// A request to the API server about the Lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// Acquire or renew it.
    Claim,
    /// Ask the holder for it. Taking it would leave two agents that write.
    Request,
    Release,
    /// Only find out whether the API server answers.
    Read,
}

/// What the agent `own` does next, and when, unless something changes before.
pub(super) fn next_step(
    own: &str,
    seen: Observation<'_>,
    renewed: Option<Instant>,
    fitness: Fitness,
) -> (Step, Instant) {
    match (seen.holder == own, fitness) {
        (true, Fitness::Unable) => (Step::Release, seen.since),
        (true, Fitness::Impaired) if seen.is_requested => (Step::Release, seen.since),
        (false, Fitness::Unable) => (Step::Read, seen.since + seen.duration),
        (false, Fitness::Fit) if seen.is_offered && !seen.is_requested => (Step::Request, seen.since),
        _ => (Step::Claim, next_claim(own, seen, renewed)),
    }
}

/// When the agent `own` claims the Lease, unless that changes before. `renewed` is when it sent its last successful claim;
/// `None` unless it leads.
fn next_claim(own: &str, seen: Observation<'_>, renewed: Option<Instant>) -> Instant {
    match renewed {
        _ if seen.holder.is_empty() => seen.since,
        _ if seen.holder != own => seen.since + seen.duration,
        Some(renewed) => renewed + RENEW_INTERVAL,
        // The container has restarted, or the API server was away.
        None => seen.since,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_claimed_when_it_is_free_expired_or_due_for_renewal() {
        let since = Instant::now();
        let cases = [("", false, 0), ("", true, 0), ("b", false, 40), ("b", true, 40), ("a", true, 5), ("a", false, 0)];
        for (holder, leads, seconds) in cases {
            let seen = Observation {
                holder,
                duration: Duration::from_secs(40),
                since,
                is_offered: false,
                is_requested: false,
            };
            assert_eq!(
                (next_claim("a", seen, leads.then_some(since)) - since).as_secs(),
                seconds,
                "{holder:?} {leads}"
            );
        }
    }
}
