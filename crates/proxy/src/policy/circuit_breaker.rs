//! Limits of what is in flight: of a destination (`connectionPool`, `retryBudget`), over all its endpoints, and in front of
//! the application (`Sidecar.inboundConnectionPool`, or a DestinationRule's limits on this side).
//!
//! Between sidecars many requests share a connection, so limits of connections are not limits of sockets. The effect is the
//! same as in Envoy: a request to an HTTP/1 port counts as one connection while it runs; when `maxConnections` run, up to
//! `http1MaxPendingRequests` more wait, and the next one overflows. Requests to an HTTP/2 port wait in the same way when
//! `maxConnections` connections would have no stream left. `http2MaxRequests` limits requests of both versions.

mod window;

use std::sync::Arc;

use mesh::model::{ConnectionPool, TrafficPolicy};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::Instant;

use window::Window;

/// A limit is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Overflow {
    #[error("too many connections are open")]
    Connections,
    #[error("too many pending requests")]
    PendingRequests,
    #[error("too many requests in flight")]
    Requests,
}

/// What is in flight.
#[derive(Debug, Default)]
pub(crate) struct CircuitBreaker {
    running: Mutex<ActiveCounts>,
    /// Recent requests, for retry budgets with an interval.
    recent_requests: Mutex<Window>,
    /// Notified when a connection is released.
    freed: Notify,
    /// Notified when a request ends.
    stream_freed: Notify,
}

#[derive(Debug, Default, Clone, Copy)]
struct ActiveCounts {
    connections: u32,
    pending: u32,
    requests: u32,
    retries: u32,
}

/// A permit of the circuit breaker; released on drop.
#[derive(Debug)]
pub(crate) struct Permit {
    breaker: Arc<CircuitBreaker>,
    connection: bool,
    request: bool,
    retry: bool,
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut running = self.breaker.lock();
        running.connections -= u32::from(self.connection);
        running.requests -= u32::from(self.request);
        running.retries -= u32::from(self.retry);
        drop(running);
        if self.request {
            self.breaker.stream_freed.notify_one();
        }
        if self.connection {
            self.breaker.freed.notify_one();
        }
    }
}

impl Permit {
    /// Releases the connection: the request turned out to share it with others.
    pub(crate) fn release_connection(&mut self) {
        if std::mem::take(&mut self.connection) {
            self.breaker.lock().connections -= 1;
            self.breaker.freed.notify_waiters();
        }
    }
}

/// A request that waits for a connection.
struct PendingRequest<'a>(&'a CircuitBreaker);

impl Drop for PendingRequest<'_> {
    fn drop(&mut self) {
        self.0.lock().pending -= 1;
    }
}

fn below(count: u32, limit: Option<u32>) -> bool {
    limit.is_none_or(|limit| count < limit)
}

/// How many requests the allowed connections carry at once over HTTP/2.
fn max_streams(pool: &ConnectionPool) -> Option<u32> {
    let each = pool.max_concurrent_streams.into_iter().chain(pool.max_requests_per_connection).min()?;
    Some(pool.max_connections?.saturating_mul(each))
}

impl CircuitBreaker {
    fn lock(&self) -> MutexGuard<'_, ActiveCounts> {
        self.running.lock()
    }

    /// Admits a request. `exclusive`: it takes a connection for itself; called again after each wait, because the server's
    /// protocol may be known by then.
    pub(crate) async fn admit_request(
        self: &Arc<Self>,
        pool: &ConnectionPool,
        exclusive: impl Fn() -> bool,
    ) -> Result<Permit, Overflow> {
        if let Some(permit) = self.try_admit_request(pool, exclusive())? {
            return Ok(permit);
        }
        let waiting = {
            let mut running = self.lock();
            if !below(running.pending, pool.max_pending_requests) {
                return Err(Overflow::PendingRequests);
            }
            running.pending += 1;
            PendingRequest(self)
        };
        loop {
            let is_exclusive = exclusive();
            let queue = if is_exclusive { &self.freed } else { &self.stream_freed };
            let mut freed = std::pin::pin!(queue.notified());
            freed.as_mut().enable();
            match self.try_admit_request(pool, is_exclusive) {
                Ok(Some(permit)) => {
                    drop(waiting);
                    return Ok(permit);
                }
                Ok(None) => freed.await,
                Err(overflow) => {
                    // The connection that woke this request is for the next one.
                    queue.notify_one();
                    return Err(overflow);
                }
            }
        }
    }

    fn try_admit_request(self: &Arc<Self>, pool: &ConnectionPool, exclusive: bool) -> Result<Option<Permit>, Overflow> {
        let mut running = self.lock();
        if exclusive && !below(running.connections, pool.max_connections) {
            return Ok(None);
        }
        if !exclusive && !below(running.requests, max_streams(pool)) {
            return Ok(None);
        }
        if !below(running.requests, pool.max_requests) {
            return Err(Overflow::Requests);
        }
        running.requests += 1;
        running.connections += u32::from(exclusive);
        Ok(Some(Permit { breaker: self.clone(), connection: exclusive, request: true, retry: false }))
    }

    /// Admits an opaque connection, or rejects it at once.
    pub(crate) fn admit_connection(self: &Arc<Self>, pool: &ConnectionPool) -> Result<Permit, Overflow> {
        let mut running = self.lock();
        if !below(running.connections, pool.max_connections) {
            return Err(Overflow::Connections);
        }
        running.connections += 1;
        Ok(Permit { breaker: self.clone(), connection: true, request: false, retry: false })
    }

    /// Counts a request when it begins, whatever its outcome.
    pub(crate) fn record_request(&self, policy: &TrafficPolicy) {
        if let Some(budget) = policy.retry_budget.filter(|budget| !budget.interval.is_zero()) {
            self.window().add(budget.interval, Instant::now());
        }
    }

    fn window(&self) -> MutexGuard<'_, Window> {
        self.recent_requests.lock()
    }

    /// Admits a retry: within the retry budget if there is one, else within the limit of retries.
    pub(crate) fn admit_retry(self: &Arc<Self>, policy: &TrafficPolicy) -> Option<Permit> {
        let lately = match policy.retry_budget.filter(|budget| !budget.interval.is_zero()) {
            Some(budget) => self.window().count(budget.interval, Instant::now()),
            None => 0,
        };
        let mut running = self.lock();
        let limit = match &policy.retry_budget {
            Some(budget) => {
                let busy = f64::from(running.requests.saturating_add(running.pending).max(lately));
                #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a share of a u32")]
                let share = (busy * (budget.percent / 100.0).clamp(0.0, 1.0)) as u32;
                Some(share.max(budget.min_concurrency))
            }
            None => policy.pool.max_retries,
        };
        if !below(running.retries, limit) {
            return None;
        }
        running.retries += 1;
        Some(Permit { breaker: self.clone(), connection: false, request: false, retry: true })
    }

    /// Whether nothing is in flight or pending.
    pub(crate) fn is_idle(&self) -> bool {
        let running = self.lock();
        running.connections == 0 && running.pending == 0 && running.requests == 0 && running.retries == 0
    }
}

#[cfg(test)]
mod tests {
    use mesh::model::RetryBudget;

    use super::*;

    #[tokio::test]
    async fn with_100_connections_and_10_pending_requests_the_111th_overflows() {
        let breaker = Arc::new(CircuitBreaker::default());
        let pool =
            ConnectionPool { max_connections: Some(100), max_pending_requests: Some(10), ..ConnectionPool::default() };
        let mut permits = Vec::new();
        for _ in 0..100 {
            permits.push(breaker.admit_request(&pool, || true).await.unwrap());
        }
        let (sender, mut admitted) = tokio::sync::mpsc::unbounded_channel();
        for _ in 0..10 {
            let (breaker, pool, sender) = (breaker.clone(), pool.clone(), sender.clone());
            telemetry::spawn(async move { sender.send(breaker.admit_request(&pool, || true).await) });
        }
        while breaker.lock().pending < 10 {
            tokio::task::yield_now().await;
        }
        assert_eq!(breaker.admit_request(&pool, || true).await.unwrap_err(), Overflow::PendingRequests);
        permits.pop();
        let next = admitted.recv().await.unwrap().unwrap();
        assert!(admitted.try_recv().is_err(), "one released connection admits one request");
        drop((next, permits));
        for _ in 0..9 {
            admitted.recv().await.unwrap().unwrap();
        }
        assert!(breaker.is_idle());
    }

    #[tokio::test]
    async fn pending_requests_go_on_when_the_server_turns_out_to_share_connections() {
        let breaker = Arc::new(CircuitBreaker::default());
        let pool = ConnectionPool { max_connections: Some(1), ..ConnectionPool::default() };
        let shares = Arc::new(std::sync::atomic::AtomicBool::new(false));
        let exclusive = {
            let shares = shares.clone();
            move || !shares.load(std::sync::atomic::Ordering::Relaxed)
        };
        let mut first = breaker.admit_request(&pool, &exclusive).await.unwrap();
        let waiting: Vec<_> = (0..3)
            .map(|_| {
                let (breaker, pool, exclusive) = (breaker.clone(), pool.clone(), exclusive.clone());
                telemetry::spawn(async move { breaker.admit_request(&pool, exclusive).await })
            })
            .collect();
        while breaker.lock().pending < 3 {
            tokio::task::yield_now().await;
        }
        shares.store(true, std::sync::atomic::Ordering::Relaxed);
        first.release_connection();
        for waiting in waiting {
            let permit = waiting.await.unwrap().unwrap();
            assert!(!permit.connection);
        }
        drop(first);
        assert!(breaker.is_idle());
    }

    #[tokio::test(start_paused = true)]
    async fn a_pending_request_that_overflows_leaves_its_connection_to_the_next() {
        let breaker = Arc::new(CircuitBreaker::default());
        let pool = ConnectionPool { max_connections: Some(1), max_requests: Some(2), ..ConnectionPool::default() };
        let exclusive = breaker.admit_request(&pool, || true).await.unwrap();
        let mut shared = vec![breaker.admit_request(&pool, || false).await.unwrap()];
        let waiting: Vec<_> = (0..2)
            .map(|_| {
                let (breaker, pool) = (breaker.clone(), pool.clone());
                telemetry::spawn(async move { breaker.admit_request(&pool, || true).await })
            })
            .collect();
        while breaker.lock().pending < 2 {
            tokio::task::yield_now().await;
        }
        drop(exclusive);
        shared.push(breaker.admit_request(&pool, || false).await.unwrap());
        for waiting in waiting {
            let result = tokio::time::timeout(std::time::Duration::from_secs(1), waiting).await.expect("it is woken");
            assert_eq!(result.unwrap().unwrap_err(), Overflow::Requests);
        }
        drop(shared);
        assert!(breaker.is_idle());
    }

    #[tokio::test]
    async fn requests_and_retries_have_limits_of_their_own() {
        let breaker = Arc::new(CircuitBreaker::default());
        let pool = ConnectionPool {
            max_requests: Some(2),
            max_connections: Some(1),
            max_retries: Some(1),
            ..ConnectionPool::default()
        };
        let _permits = [
            breaker.admit_request(&pool, || false).await.unwrap(),
            breaker.admit_request(&pool, || false).await.unwrap(),
        ];
        assert!(breaker.admit_request(&pool, || false).await.is_err(), "the third request");
        let mut policy = TrafficPolicy { pool, ..TrafficPolicy::default() };
        let one = breaker.admit_retry(&policy).unwrap();
        assert!(breaker.admit_retry(&policy).is_none(), "the second retry");
        policy.retry_budget =
            Some(RetryBudget { percent: 100.0, min_concurrency: 1, interval: std::time::Duration::ZERO });
        let two = breaker.admit_retry(&policy).expect("as many as there are requests");
        assert!(breaker.admit_retry(&policy).is_none());
        drop((one, two));
        assert!(breaker.admit_retry(&policy).is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_retry_budget_counts_the_requests_within_its_interval() {
        let breaker = Arc::new(CircuitBreaker::default());
        let interval = std::time::Duration::from_secs(10);
        let budget = RetryBudget { percent: 50.0, min_concurrency: 1, interval };
        let policy = TrafficPolicy { retry_budget: Some(budget), ..TrafficPolicy::default() };
        (0..4).for_each(|_| breaker.record_request(&policy));
        let retries = [breaker.admit_retry(&policy).unwrap(), breaker.admit_retry(&policy).unwrap()];
        assert!(breaker.admit_retry(&policy).is_none(), "half of the four");
        drop(retries);
        tokio::time::advance(2 * interval).await;
        let _one = breaker.admit_retry(&policy).unwrap();
        assert!(breaker.admit_retry(&policy).is_none(), "the four are older than the interval");
    }

    #[tokio::test(start_paused = true)]
    async fn http2_requests_are_pending_when_no_connection_has_a_stream_left() {
        for (max_concurrent_streams, max_requests_per_connection) in [(Some(2), None), (Some(9), Some(2))] {
            let breaker = Arc::new(CircuitBreaker::default());
            let pool = ConnectionPool {
                max_connections: Some(1),
                max_pending_requests: Some(1),
                max_concurrent_streams,
                max_requests_per_connection,
                ..ConnectionPool::default()
            };
            let admit = || breaker.admit_request(&pool, || false);
            let (first, _second) = (admit().await.unwrap(), admit().await.unwrap());
            let (mut third, second) = (Box::pin(admit()), std::time::Duration::from_secs(1));
            assert!(tokio::time::timeout(second, &mut third).await.is_err());
            assert_eq!(admit().await.unwrap_err(), Overflow::PendingRequests);
            drop(first);
            tokio::time::timeout(second, third).await.unwrap().unwrap();
        }
    }
}
