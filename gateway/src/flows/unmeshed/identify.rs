//! Finds the pod behind each connection of an unmeshed client, and decides how long the connection waits for that (ADR 48).

use std::net::IpAddr;
use std::time::Duration;

use discovery::ClientPods;
use mesh::model::{ClientLookup, Unidentified};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::foreign_addresses::ForeignAddresses;
use crate::flows::quota::Quota;

/// How long a connection is held if its access depends on its pod. A new pod can call before the API server lists its address.
const HOLD_MAX: Duration = Duration::from_secs(5);
/// The longest hold while the agent knows of new pods without an address. A busy kubelet reports addresses late.
const EXTENDED_HOLD_MAX: Duration = Duration::from_secs(30);
/// The delay between two lookups for a held connection.
const RETRY: Duration = Duration::from_millis(100);
/// How long the agent may be silent before a connection whose access does not depend on its pod continues unidentified.
const SILENCE_TIMEOUT: Duration = Duration::from_millis(100);
/// The maximum number of held connections for one address, and for all addresses together. A connection above these
/// limits gets one lookup and is not held.
const HELD_PER_ADDRESS: usize = 256;
const HELD_MAX: usize = 8192;

/// Identifies the clients of one gateway.
pub(crate) struct Identifier {
    pods: ClientPods,
    held_by_address: Quota<IpAddr>,
    held: Quota<()>,
    foreign: Mutex<ForeignAddresses>,
}

impl Identifier {
    pub(crate) fn new(pods: ClientPods) -> Self {
        Self {
            pods,
            held_by_address: Quota::new(HELD_PER_ADDRESS),
            held: Quota::new(HELD_MAX),
            foreign: Mutex::default(),
        }
    }

    /// Looks up the pod of a connection whose access does not depend on the pod. The wait is short, so that a silent
    /// agent cannot hold up the connection.
    pub(crate) async fn if_known(&self, address: IpAddr) -> ClientLookup {
        self.pods.look_up_briefly(address, SILENCE_TIMEOUT).await
    }

    /// Looks up the pod of a connection whose access depends on the pod. Retries until the answer is final, for up to
    /// [`HOLD_MAX`]. That time begins again while the last answer is that pods are starting, up to [`EXTENDED_HOLD_MAX`] in all.
    pub(crate) async fn wait_for(&self, address: IpAddr) -> ClientLookup {
        let start = Instant::now();
        let mut deadline = start + HOLD_MAX;
        let may_change = |lookup: &ClientLookup| lookup.as_ref().is_err_and(|why| why.is_temporary());

        let mut lookup = self.pods.look_up(address, deadline).await;
        let is_foreign = self.foreign.lock().handle_new_connection(address, &lookup, Instant::now());
        if is_foreign || !may_change(&lookup) {
            return lookup;
        }

        let Some(_held) = self.held_by_address.try_acquire(&address).zip(self.held.try_acquire(&())) else {
            return lookup;
        };

        let mut are_pods_starting = false;
        while may_change(&lookup) {
            // A node that starts many pods can also stall the agent or this gateway, so silence keeps the last answer.
            if lookup != Err(Unidentified::NoAgent) {
                are_pods_starting = lookup == Err(Unidentified::StartingPods);
            }
            if are_pods_starting {
                deadline = (Instant::now() + HOLD_MAX).min(start + EXTENDED_HOLD_MAX);
            }
            // Leave time for the answer to the last lookup, or its timeout would be reported as a failure of the agent.
            if Instant::now() + 2 * RETRY > deadline {
                break;
            }

            sleep(RETRY).await;
            lookup = self.pods.look_up(address, deadline).await;
        }

        self.foreign.lock().handle_end_of_hold(address, &lookup, Instant::now());
        lookup
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;
    use std::sync::Arc;

    use mesh::model::{ClientPod, Labels};
    use tokio::task::JoinSet;

    use super::*;

    const ADDRESS: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 1, 0, 7));

    /// Builds an identifier whose agent gives the reason `why` until it learns the pod after `delay`.
    fn identifier(why: Unidentified, delay: Duration) -> Identifier {
        let known_at = Instant::now() + delay;
        let identity = "spiffe://east.demo/ns/shop/sa/job".parse().unwrap();
        let pod = ClientPod { name: "job-1".to_owned(), identity, labels: Labels::new() };
        Identifier::new(ClientPods::start(move |addresses| {
            let lookup = if Instant::now() < known_at { Err(why) } else { Ok(pod.clone()) };
            ready(vec![lookup; addresses.len()])
        }))
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_is_held_only_while_the_answer_can_change_and_matters() {
        let second = Duration::from_secs(1);
        let never = Duration::from_secs(3600);
        for (why, delay, expected, waited) in [
            (Unidentified::UnknownAddress, second, Ok(()), second),
            (Unidentified::NoAgent, second, Ok(()), second),
            (Unidentified::UnknownAddress, never, Err(Unidentified::UnknownAddress), HOLD_MAX - RETRY),
            (Unidentified::StartingPods, 11 * second, Ok(()), 11 * second),
            (Unidentified::StartingPods, never, Err(Unidentified::StartingPods), EXTENDED_HOLD_MAX - RETRY),
            (Unidentified::NodeAddress, second, Err(Unidentified::NodeAddress), Duration::ZERO),
        ] {
            let identifier = identifier(why, delay);
            let start = Instant::now();

            assert_eq!((identifier.if_known(ADDRESS).await, start.elapsed()), (Err(why), Duration::ZERO));
            assert_eq!((identifier.wait_for(ADDRESS).await.map(drop), start.elapsed()), (expected, waited), "{why}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_agent_that_stalls_while_pods_start_does_not_shorten_the_hold() {
        let start = Instant::now();
        let identifier = Identifier::new(ClientPods::start(move |_| async move {
            if start.elapsed().is_zero() {
                return vec![Err(Unidentified::StartingPods)];
            }
            tokio::time::sleep_until(start + 2 * HOLD_MAX).await;
            vec![Err(Unidentified::NodeAddress)]
        }));

        assert_eq!(identifier.wait_for(ADDRESS).await, Err(Unidentified::NodeAddress));
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_first_connection_from_an_address_without_a_pod_is_held() {
        let identifier = identifier(Unidentified::UnknownAddress, Duration::from_secs(3600));
        let start = Instant::now();

        for _ in 0..3 {
            assert_eq!(identifier.wait_for(ADDRESS).await, Err(Unidentified::UnknownAddress));
            assert_eq!(start.elapsed(), HOLD_MAX - RETRY);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn one_address_cannot_use_up_the_room_for_held_connections() {
        let identifier = Arc::new(identifier(Unidentified::UnknownAddress, Duration::from_secs(1)));
        let connect = |address| {
            let identifier = Arc::clone(&identifier);
            async move { identifier.wait_for(address).await.is_ok().then_some(address) }
        };
        let other = IpAddr::from([10, 1, 0, 8]);

        let connections = JoinSet::from_iter(std::iter::repeat_n(ADDRESS, 10_000).chain([other]).map(connect));
        let identified = Vec::from_iter(connections.join_all().await.into_iter().flatten());

        assert_eq!((identified.len(), identified.contains(&other)), (HELD_PER_ADDRESS + 1, true));
    }
}
