//! The buckets of a proxy for all its threads, with the clock and the waiting.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use mesh::request::ApplicableRateLimit;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::metrics::counter::Counter;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout_at};

use crate::messages::{BucketId, Grant, TokenRequest};
use crate::proxy_buckets::{Charge, Decision, ProxyBuckets, Step};

/// A request wakes when all its waiters are dropped, so it also wakes if its bucket is evicted.
type Waiter = oneshot::Sender<()>;

/// Counts the requests of a process; clones share it.
#[derive(Debug, Clone, Default)]
pub struct RateLimiter {
    shared: Arc<Shared>,
    pod: Option<Arc<str>>,
}

#[derive(Debug, Default)]
struct Shared {
    buckets: Mutex<ProxyBuckets<Waiter>>,
    has_call: Notify,
    fallbacks: Counter,
    evictions: Counter,
}

impl RateLimiter {
    /// A limiter with its metrics.
    pub fn new(registry: &telemetry::Registry) -> Self {
        let help = "Requests under a shared rate limit that a local bucket decided in place of the agent";
        let fallbacks: Counter = registry.make("isthmus_rate_limit_fallbacks", help);
        let help = "Rate limit buckets that the proxy dropped for lack of room";
        let evictions: Counter = registry.make("isthmus_rate_limit_evictions", help);
        Self { shared: Arc::new(Shared { fallbacks, evictions, ..Shared::default() }), pod: None }
    }

    /// The limiter for an unmeshed pod at a gateway. Its local buckets are its own, as in a sidecar.
    #[must_use]
    pub fn for_pod(&self, pod: &str) -> Self {
        Self { shared: Arc::clone(&self.shared), pod: Some(pod.into()) }
    }

    /// Takes a token of every limit, or of none if one is exceeded.
    pub async fn take(&self, limits: &[ApplicableRateLimit]) -> Decision {
        let mut charges: Vec<Charge> = limits.iter().map(|applied| self.charge(applied)).collect();
        let arrived = Instant::now();
        let mut now = arrived;
        loop {
            let mut answers = Vec::new();
            let waiter = |index: usize| {
                let (waiter, answer) = oneshot::channel();
                answers.push((index, answer));
                waiter
            };
            match self.step(&charges, arrived, now, waiter) {
                Step::Decided(decision) => {
                    self.shared.fallbacks.inc_by(decision.is_fallback.into());
                    return decision;
                }
                Step::Wait(deadline) => now = Box::pin(wait(&mut charges, answers, now, deadline.into())).await,
            }
        }
    }

    fn charge(&self, ApplicableRateLimit { limit, key }: &ApplicableRateLimit) -> Charge {
        let bucket = match &self.pod {
            Some(pod) if limit.shared.is_none() => BucketId::new(limit.id(), &[pod, key]),
            _ => BucketId::new(limit.id(), &[key]),
        };
        let timeout = limit.shared.map(|shared| shared.timeout);
        Charge { bucket, rate: limit.as_ref().into(), timeout, waited_for_others: Duration::ZERO }
    }

    fn step(&self, charges: &[Charge], arrived: Instant, now: Instant, waiter: impl FnMut(usize) -> Waiter) -> Step {
        let mut buckets = self.buckets();
        let step = buckets.take(charges, arrived.into(), now.into(), waiter);
        self.shared.evictions.inc_by(buckets.take_evictions());
        let has_call = buckets.has_call();
        drop(buckets);
        if has_call {
            self.shared.has_call.notify_one();
        }
        step
    }

    /// Waits until there is something to ask the agent. [`Self::answered`] or [`Self::disconnected`] must follow.
    pub async fn next_call(&self) -> Vec<TokenRequest> {
        loop {
            let call = self.buckets().next_call(Instant::now().into());
            if !call.is_empty() {
                return call;
            }
            let next_return = self.buckets().next_return();
            match next_return {
                Some(due) => timeout_at(due.into(), self.shared.has_call.notified()).await.unwrap_or_default(),
                None => self.shared.has_call.notified().await,
            }
        }
    }

    /// Takes the answers to the last call, with `None` for a limit that the agent does not know. A new connection
    /// begins with an empty answer.
    pub fn answered(&self, grants: &[Option<Grant>]) {
        let _woken_after_unlocking = self.buckets().answered(grants, Instant::now().into());
    }

    /// There is no connection to the agent.
    pub fn disconnected(&self) {
        let _woken_after_unlocking = self.buckets().disconnected(Instant::now().into());
    }

    fn buckets(&self) -> MutexGuard<'_, ProxyBuckets<Waiter>> {
        self.shared.buckets.lock()
    }
}

/// Waits for the answers about the charges with these indexes, and returns the time. A flooded limit must not use up the
/// timeout of another, whose token other requests may take meanwhile.
async fn wait(
    charges: &mut [Charge],
    answers: Vec<(usize, oneshot::Receiver<()>)>,
    began: Instant,
    deadline: Instant,
) -> Instant {
    let timed = answers.into_iter().map(|(index, answer)| async move {
        let _in_time = timeout_at(deadline, answer).await;
        (index, Instant::now())
    });
    let mut ends = vec![began; charges.len()];
    for (index, end) in join_all(timed).await {
        ends[index] = end;
    }
    let now = Instant::now();
    for (charge, end) in charges.iter_mut().zip(ends) {
        charge.waited_for_others += now - end;
    }
    now
}

#[cfg(test)]
mod tests;
