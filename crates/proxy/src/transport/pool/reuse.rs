//! Connections that carry one flow at a time, and then another. That saves the handshake, and no flow waits behind another's bytes.

use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use mesh::transport::{Turnover, are_flows_brief};

use super::{DialGuard, Lease, PodChoice, Policy, Pool, Pooled, preconnect, spread};
use crate::error::UpstreamError;

/// A connection that a flow has to itself.
pub(crate) enum Exclusive<C: Pooled> {
    /// A new connection, whose peer has just answered the handshake.
    Dialled(Lease<C>),
    /// A pooled connection that has carried other flows, and may have died since.
    Reused(Lease<C>),
}

impl<K: Eq + Hash + Clone, C: Pooled> Pool<K, C> {
    /// Whether the recent flows to a destination have been too brief and too small to delay each other.
    pub(crate) fn has_brief_flows(&self, key: &K) -> bool {
        let slot = self.slot(key);
        let now = Instant::now();
        let mut state = slot.state.lock();
        state.note_bulk();

        let turnovers = state.connections.iter().map(|member| Turnover {
            ended: member.total_requests.load(Ordering::Relaxed).saturating_sub(member.active()),
            age: now.saturating_duration_since(member.opened_at),
        });
        !state.expects_bulk(now) && are_flows_brief(turnovers)
    }

    /// Leases an unused connection to one of the least busy pods, or else dials a new connection. `dial` gets the pods
    /// that it should avoid.
    ///
    /// While the group has pods without a connection, one flow at a time dials to reach those pods instead of reusing a
    /// connection.
    pub(crate) async fn get_exclusive<F>(
        &self,
        key: &K,
        pods: &PodChoice<'_>,
        dial: impl FnOnce(Vec<String>) -> F,
    ) -> Result<Exclusive<C>, UpstreamError>
    where
        F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
    {
        let slot = self.slot(key);
        let now = Instant::now();
        let avoided = {
            let mut state = slot.state.lock();
            state.refresh(|member| member.is_usable(now));

            let searches = state.dialling == 0 && spread::missing_pods(&state, pods, now) > 0;
            if let Some(unused) = pods.least_busy_unused(&state).filter(|_| !searches) {
                return Ok(Exclusive::Reused(slot.lease(unused)));
            }

            state.dialling += 1;
            if searches { pods.avoided(&state, now) } else { pods.shunned.avoided.clone() }
        };

        let _guard = DialGuard { slot: slot.clone() };
        let dialling = dial(avoided.clone());
        let of_dial = Arc::clone(&slot);
        let leasing = slot.orphans.adopt(async move {
            let connection = dialling.await?;
            preconnect::note_pick(&of_dial, &avoided, &connection);
            Ok(Exclusive::Dialled(of_dial.admit_leased(&Policy::EXCLUSIVE_FLOWS, connection)))
        });
        leasing.await
    }

    /// Waits for a connection that stays out of the pool. Its dial may [outlive](super::outliving) the caller.
    pub(crate) async fn dial_unpooled(
        &self,
        key: &K,
        dial: impl Future<Output = Result<C, UpstreamError>> + Send + 'static,
    ) -> Result<C, UpstreamError> {
        let slot = self.slot(key);
        slot.orphans.adopt(dial).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;

    use mesh::request::ShunnedPods;

    use super::*;

    struct ToPod(String);

    impl Pooled for ToPod {
        fn is_usable(&self) -> bool {
            true
        }

        fn pod(&self) -> &str {
            &self.0
        }
    }

    #[tokio::test]
    async fn flows_in_a_row_take_turns_on_one_connection_to_each_pod_and_open_flows_never_share() {
        let pool = Pool::new(Policy::EXCLUSIVE_FLOWS);
        let dials = AtomicUsize::new(0);
        let pods = PodChoice { count: 3, shunned: &ShunnedPods::default(), pick: None };
        let dial = |_| std::future::ready(Ok(ToPod((dials.fetch_add(1, Ordering::Relaxed) % 3).to_string())));
        let get = async || match pool.get_exclusive(&1, &pods, dial).await.unwrap() {
            Exclusive::Dialled(lease) | Exclusive::Reused(lease) => lease,
        };

        let mut order = String::new();
        for _ in 0..9 {
            order += get().await.pod();
        }
        assert_eq!((order.as_str(), dials.load(Ordering::Relaxed)), ("012012012", 3));

        let mut open = Vec::new();
        for _ in 0..9 {
            open.push(get().await);
        }
        pool.for_each(|_, _, flows| assert_eq!(flows, 1));
        assert_eq!(dials.load(Ordering::Relaxed), open.len());
    }

    #[tokio::test]
    async fn a_new_pod_gets_its_share_although_the_old_one_has_unused_connections() {
        let pool = Pool::new(Policy::EXCLUSIVE_FLOWS);
        let newest_pod = AtomicUsize::new(0);
        // The gateway picks the pod with the fewest connections.
        let dial = |_| std::future::ready(Ok(ToPod(newest_pod.load(Ordering::Relaxed).to_string())));
        let mut open = std::collections::VecDeque::new();

        for count in [1, 2] {
            newest_pod.store(count, Ordering::Relaxed);
            let pods = PodChoice { count, shunned: &ShunnedPods::default(), pick: None };
            for _ in 0..40 {
                let (Exclusive::Dialled(lease) | Exclusive::Reused(lease)) =
                    pool.get_exclusive(&1, &pods, dial).await.unwrap();
                open.push_back(lease);
                open.drain(..open.len().saturating_sub(40));
            }
        }
        let of_new_pod = open.iter().filter(|lease| lease.pod() == "2").count();
        assert!(of_new_pod >= 19, "{of_new_pod} of 40");
    }
}
