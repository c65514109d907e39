//! Limits the handshakes in progress at one listener, in total and per source, and their CPU use, so that stalled
//! clients keep nobody out.

use std::future::Future;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use mesh::request::source_network;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::keyed_semaphore::KeyedSemaphore;

/// How long a handshake holds its CPU slot: its CPU work is done by then, or the client has not sent enough for it.
const CPU_SLOT_TIME: Duration = Duration::from_millis(100);

/// Runs a handshake in a CPU slot. A client that keeps us waiting loses its slot and continues without one, so that
/// slow clients cannot take all slots from the others. `None`: the semaphore is closed.
pub async fn run_in_cpu_slot<T>(cpu_slots: &Semaphore, handshake: impl Future<Output = T>) -> Option<T> {
    let slot = cpu_slots.acquire().await.ok()?;
    tokio::pin!(handshake);
    tokio::select! {
        done = handshake.as_mut() => return Some(done),
        () = tokio::time::sleep(CPU_SLOT_TIME) => drop(slot),
    }
    Some(handshake.await)
}

/// Bounds on the handshakes of one listener.
#[derive(Debug, Clone, Copy)]
pub struct HandshakeLimits {
    /// Handshakes that may use the CPU at the same time; the others wait for a slot.
    pub cpu_slots: usize,
    /// Handshakes in progress, including those that are waiting for their client.
    pub pending: usize,
    /// Handshakes in progress from one source address.
    pub per_source: usize,
}

/// The handshakes of one listener; clones share the counts.
#[derive(Debug, Clone)]
pub struct HandshakeLimiter {
    cpu_slots: Arc<Semaphore>,
    pending: Arc<Semaphore>,
    sources: KeyedSemaphore<IpAddr>,
}

/// Permission for one handshake; counts until it is done.
#[derive(Debug)]
pub struct HandshakePermit {
    cpu_slots: Arc<Semaphore>,
    _pending: OwnedSemaphorePermit,
    _source: OwnedSemaphorePermit,
}

impl HandshakeLimiter {
    /// No handshake is in progress.
    pub fn new(limits: HandshakeLimits) -> Self {
        let semaphore = |most| Arc::new(Semaphore::new(most));
        let (cpu_slots, pending) = (semaphore(limits.cpu_slots), semaphore(limits.pending));
        Self { cpu_slots, pending, sources: KeyedSemaphore::new(limits.per_source) }
    }

    /// Admits one more; the error is a reason of `telemetry::record_shed_connection`.
    pub fn try_acquire(&self, source: IpAddr) -> Result<HandshakePermit, &'static str> {
        let source_permit =
            self.sources.for_key(source_network(source)).try_acquire_owned().map_err(|_| "per-source")?;
        self.acquire_pending(source_permit)
    }

    /// Like `try_acquire`, but for a source that connects on behalf of many: at its limit, one more waits for the others
    /// in order of arrival, for at most `max_wait`. Meanwhile it takes no other permit; the caller must limit how many
    /// wait.
    pub async fn acquire_within(&self, source: IpAddr, max_wait: Duration) -> Result<HandshakePermit, &'static str> {
        let source_permit = timeout(max_wait, self.sources.for_key(source_network(source)).acquire_owned()).await;
        self.acquire_pending(source_permit.ok().and_then(Result::ok).ok_or("per-source")?)
    }

    fn acquire_pending(&self, source_permit: OwnedSemaphorePermit) -> Result<HandshakePermit, &'static str> {
        let pending = Arc::clone(&self.pending).try_acquire_owned().map_err(|_| "connections")?;
        Ok(HandshakePermit { cpu_slots: Arc::clone(&self.cpu_slots), _pending: pending, _source: source_permit })
    }
}

impl HandshakePermit {
    /// Runs the handshake in a CPU slot; its permit is released when it is over.
    pub async fn run<T>(self, handshake: impl Future<Output = T>) -> Option<T> {
        run_in_cpu_slot(&self.cpu_slots, handshake).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn clients_that_stall_keep_nobody_out() {
        let cpu_slots = Arc::new(Semaphore::new(1));
        let stalled = cpu_slots.clone();
        tokio::spawn(async move { run_in_cpu_slot(&stalled, std::future::pending::<()>()).await });
        tokio::task::yield_now().await;
        let next = tokio::time::timeout(Duration::from_secs(1), run_in_cpu_slot(&cpu_slots, async { 1 })).await;
        assert_eq!(next, Ok(Some(1)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_source_that_stalls_all_its_handshakes_is_refused_more_and_others_go_on() {
        let handshakes = HandshakeLimiter::new(HandshakeLimits { cpu_slots: 1, pending: 4, per_source: 2 });
        let [flood, other, third]: [IpAddr; 3] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"].map(|ip| ip.parse().unwrap());
        let mut stalled = Vec::new();
        for _ in 0..2 {
            let pending = handshakes.try_acquire(flood).unwrap();
            stalled.push(tokio::spawn(pending.run(std::future::pending::<()>())));
        }
        assert_eq!(handshakes.try_acquire(flood).unwrap_err(), "per-source");
        let normal =
            tokio::time::timeout(Duration::from_secs(1), handshakes.try_acquire(other).unwrap().run(async { 1 }));
        assert_eq!(normal.await, Ok(Some(1)));
        let _held = [handshakes.try_acquire(other).unwrap(), handshakes.try_acquire(other).unwrap()];
        assert_eq!(handshakes.try_acquire(third).unwrap_err(), "connections");
        stalled.iter().for_each(tokio::task::JoinHandle::abort);
    }

    #[tokio::test(start_paused = true)]
    async fn a_source_that_dials_for_many_waits_for_its_own_handshakes_and_for_nobody_elses() {
        let handshakes = HandshakeLimiter::new(HandshakeLimits { cpu_slots: 1, pending: 8, per_source: 2 });
        let [gateway, other]: [IpAddr; 2] = ["10.0.0.1", "10.0.0.2"].map(|ip| ip.parse().unwrap());
        let max_wait = Duration::from_secs(5);
        let (done_tx, mut done) = tokio::sync::mpsc::unbounded_channel();
        for flow in 0..6 {
            let (handshakes, done) = (handshakes.clone(), done_tx.clone());
            tokio::spawn(async move {
                let pending = handshakes.acquire_within(gateway, max_wait).await.unwrap();
                pending.run(tokio::time::sleep(Duration::from_millis(50))).await;
                done.send(flow).unwrap();
            });
        }
        tokio::task::yield_now().await;
        assert!(handshakes.try_acquire(gateway).is_err() && handshakes.try_acquire(other).is_ok());
        for flow in 0..6 {
            assert_eq!(done.recv().await, Some(flow));
        }
        let _stalled = [handshakes.try_acquire(gateway).unwrap(), handshakes.try_acquire(gateway).unwrap()];
        let begun = tokio::time::Instant::now();
        assert_eq!(handshakes.acquire_within(gateway, max_wait).await.unwrap_err(), "per-source");
        assert_eq!(begun.elapsed(), max_wait);
        assert!(handshakes.try_acquire(other).is_ok());
    }
}
