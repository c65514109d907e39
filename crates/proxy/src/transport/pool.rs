//! Shared connections: how many there are per destination, and which of them gets the next request.
//!
//! A [`Pool`] knows no protocol. It counts what is in flight on each connection ([`Lease`]), prefers one with capacity, dials
//! if there is none, and shares the least busy one when no more may be dialled. To other clusters it dials before a
//! connection is needed, and spreads requests over pods: see [`preconnect`].

mod aging;
pub mod connection;
mod departures;
pub mod dial;
pub mod direct;
pub(crate) mod expiry;
mod flow_header;
mod gateway_failures;
pub mod gateways;
pub mod http1;
mod idle_budget;
pub mod local;
mod mover;
pub mod origin;
mod outliving;
pub mod peer;
pub mod plain;
mod policy;
pub(crate) mod preconnect;
mod reported_paths;
pub(crate) mod reuse;
mod routes;
mod servers;
mod spread;
pub mod tunnel_lease;

use std::collections::HashMap;
use std::future::Future;
use std::hash::Hash;
use std::ops::{ControlFlow, Deref};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use foldhash::fast::RandomState;
use parking_lot::Mutex;
use tokio::sync::Notify;

use self::outliving::{Orphans, Outliving};
use crate::error::UpstreamError;
use crate::io::workers;
use aging::{Life, Usage};

pub use policy::{Policy, Preconnect, Sharing};
pub(crate) use spread::{PickPod, PodChoice};

/// How long a destination that has sent or received bulk data is expected to do so again. Rarer transfers delay only
/// the requests of one round trip in that time, which are too few to affect the 99th percentile.
const BULK_MEMORY: Duration = Duration::from_secs(60);

/// A connection for several requests or flows at once.
pub trait Pooled: Send + Sync + 'static {
    /// Whether it accepts new requests.
    fn is_usable(&self) -> bool;

    /// Whether it gets no requests for the moment, because it is in doubt and a new connection would not be.
    fn is_set_aside(&self) -> bool {
        false
    }

    /// Whether its peer allows one more request at once, beside `leased` ones.
    fn has_room(&self, _leased: usize) -> bool {
        true
    }

    /// The pod at its other end, where the connections of one destination lead to several.
    fn pod(&self) -> &str {
        ""
    }

    /// Whether it is lightly loaded, so that a short request does not wait behind a long one.
    fn is_light(&self) -> bool {
        true
    }

    /// Returns when a stream of the connection last carried bulk data, which is more than a small message.
    fn carried_bulk_at(&self) -> Option<Instant> {
        None
    }

    /// Returns the time until which the gateway allows new requests on the connection, if there is a limit.
    fn usable_until(&self) -> Option<Instant> {
        None
    }
}

/// Shared connections by destination.
pub struct Pool<K, C> {
    slots: Mutex<Slots<K, C>>,
    policy: Policy,
}

/// By worker, if the policy says so, and destination.
type Slots<K, C> = HashMap<(usize, K), Arc<Slot<C>>, RandomState>;

struct Slot<C> {
    state: Mutex<SlotState<C>>,
    /// Notified when a connection was added, removed, or has capacity.
    changed: Notify,
    orphans: Orphans,
}

struct SlotState<C> {
    connections: Vec<Arc<PooledConnection<C>>>,
    /// The connections that were [set aside](Pooled::is_set_aside) when a caller last looked.
    aside: Vec<Arc<PooledConnection<C>>>,
    dialling: usize,
    /// The last failed dial, for the callers that waited for it.
    failed: Option<(Instant, UpstreamError)>,
    /// When a dial for an additional pod last got a known one.
    found_no_new_pod: Option<Instant>,
    /// When the dials that are under way began, or one last succeeded.
    progressed_at: Instant,
    /// When a stream to the destination last carried bulk data, including on connections that have since closed.
    carried_bulk_at: Option<Instant>,
    /// The number of pods of the destination, as the last caller knew it.
    pod_count: usize,
}

impl<C: Pooled> SlotState<C> {
    /// Leaves in `connections` those that may get a request now. Removed ones live on through their leases.
    fn refresh(&mut self, is_usable: impl Fn(&PooledConnection<C>) -> bool) {
        let connections = self.all();
        connections.retain(|member| is_usable(member));
        self.aside = Vec::from_iter(connections.extract_if(.., |member| member.connection.is_set_aside()));
    }

    /// All connections, until the next [`Self::refresh`].
    fn all(&mut self) -> &mut Vec<Arc<PooledConnection<C>>> {
        self.connections.append(&mut self.aside);
        &mut self.connections
    }

    fn close_unused(&mut self, now: Instant) {
        let usages = Vec::from_iter(self.connections.iter().map(|member| member.usage(now)));
        let mut stays = aging::stay_open(&usages).into_iter();
        self.connections.retain(|_| stays.next() == Some(true));
    }

    /// Whether the destination has sent or received bulk data within [`BULK_MEMORY`].
    fn expects_bulk(&self, now: Instant) -> bool {
        self.carried_bulk_at.is_some_and(|at| now.saturating_duration_since(at) < BULK_MEMORY)
    }

    /// Remembers when any of the connections last carried bulk data. Call this before removing connections.
    fn note_bulk(&mut self) {
        let of_connections = self.connections.iter().filter_map(|member| member.connection.carried_bulk_at());
        self.carried_bulk_at = of_connections.chain(self.carried_bulk_at).max();
    }
}

struct PooledConnection<C> {
    connection: C,
    active: AtomicUsize,
    /// Requests so far, those in flight included.
    total_requests: AtomicUsize,
    life: Life,
    opened_at: Instant,
    last_used: Mutex<Instant>,
    /// Closed when it is unused for this long.
    idle: Duration,
    /// The idle timeout that replaces `idle` if this is the last connection to its pod.
    idle_last: Duration,
}

impl<C: Pooled> PooledConnection<C> {
    fn new(policy: &Policy, connection: C) -> Arc<Self> {
        let now = Instant::now();
        Arc::new(Self {
            life: Life::new(now, policy, connection.usable_until(), rand::random()),
            opened_at: now,
            connection,
            active: AtomicUsize::new(0),
            total_requests: AtomicUsize::new(0),
            last_used: Mutex::new(now),
            idle: policy.idle,
            idle_last: policy.idle_last,
        })
    }

    fn is_usable(&self, now: Instant) -> bool {
        self.connection.is_usable() && self.life.is_usable(now, self.total_requests.load(Ordering::Relaxed))
    }

    fn has_requests_left(&self, policy: &Policy) -> bool {
        policy.max_requests.is_none_or(|most| self.total_requests.load(Ordering::Relaxed) < most as usize)
    }

    fn active(&self) -> usize {
        self.active.load(Ordering::Relaxed)
    }

    fn usage(&self, now: Instant) -> Usage<'_> {
        Usage {
            pod: self.connection.pod(),
            unused_for: (self.active() == 0).then(|| now.saturating_duration_since(*self.last_used.lock())),
            idle: self.idle,
            idle_last: self.is_young(now).then_some(self.idle_last),
        }
    }

    fn leads_to(&self, pods: &[String]) -> bool {
        pods.iter().any(|pod| pod == self.connection.pod())
    }

    fn is_young(&self, now: Instant) -> bool {
        self.life.is_young(now, self.total_requests.load(Ordering::Relaxed))
    }
}

/// A permit for one request or flow on a connection; released on drop.
pub struct Lease<C: Pooled> {
    member: Arc<PooledConnection<C>>,
    slot: Arc<Slot<C>>,
}

impl<C: Pooled> Deref for Lease<C> {
    type Target = C;
    fn deref(&self) -> &C {
        &self.member.connection
    }
}

impl<C: Pooled> Drop for Lease<C> {
    fn drop(&mut self) {
        *self.member.last_used.lock() = Instant::now();
        self.member.active.fetch_sub(1, Ordering::Relaxed);
        self.slot.changed.notify_waiters();
    }
}

/// The next step for a caller.
enum AcquireStep<C: Pooled> {
    Use(Lease<C>),
    Dial(DialGuard<C>),
    Wait,
    Fail(UpstreamError),
}

/// Counts a dial until it is over, also when its caller went away.
struct DialGuard<C> {
    slot: Arc<Slot<C>>,
}

impl<C> Drop for DialGuard<C> {
    fn drop(&mut self) {
        self.slot.state.lock().dialling -= 1;
        self.slot.changed.notify_waiters();
    }
}

impl<K: Eq + Hash + Clone, C: Pooled> Pool<K, C> {
    /// An empty pool.
    pub fn new(policy: Policy) -> Self {
        Self { slots: Mutex::default(), policy }
    }

    fn slot(&self, key: &K) -> Arc<Slot<C>> {
        let worker = if self.policy.per_worker { workers::current() } else { 0 };
        self.slots.lock().entry((worker, key.clone())).or_insert_with(Slot::empty).clone()
    }

    /// A connection to `key`, dialled by `dial` if needed. Callers that wait for another's dial share its failure.
    pub async fn get<D, F>(&self, key: &K, dial: D) -> Result<Lease<C>, UpstreamError>
    where
        D: FnOnce() -> F,
        F: Future<Output = Result<C, UpstreamError>>,
    {
        self.get_with_policy(key, self.policy, dial).await
    }

    /// Like `get`, but under the policy of this destination.
    pub async fn get_with_policy<D, F>(&self, key: &K, policy: Policy, dial: D) -> Result<Lease<C>, UpstreamError>
    where
        D: FnOnce() -> F,
        F: Future<Output = Result<C, UpstreamError>>,
    {
        match acquire(&policy, self.slot(key), &[]).await? {
            ControlFlow::Break(lease) => Ok(lease),
            // Boxed: a handshake is large and rare, and every request would carry room for it.
            ControlFlow::Continue(guard) => guard.slot.end_dial(&policy, Box::pin(dial()).await),
        }
    }

    /// Like `get_with_policy`, but the dial may [outlive](outliving) its caller. Takes no open connection to the `spared`
    /// pods.
    pub(crate) async fn get_outliving<D, F>(
        &self,
        key: &K,
        policy: Policy,
        spared: &[String],
        dial: D,
    ) -> Result<Lease<C>, UpstreamError>
    where
        D: FnOnce() -> F,
        F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
    {
        match acquire(&policy, self.slot(key), spared).await? {
            ControlFlow::Break(lease) => Ok(lease),
            ControlFlow::Continue(guard) => guard.slot.dial_outliving(policy, dial()).await,
        }
    }

    /// Gives no more requests to some connections of some destinations. Those in flight continue.
    pub fn evict(&self, destinations: impl Fn(&K) -> bool, selected: impl Fn(&C) -> bool) {
        for (_, slot) in self.slots.lock().iter().filter(|((_, key), _)| destinations(key)) {
            slot.state.lock().all().retain(|member| !selected(&member.connection));
            slot.changed.notify_waiters();
        }
    }

    /// Closes unused connections; called every few seconds.
    pub fn sweep(&self) {
        let now = Instant::now();
        let mut slots = self.slots.lock();
        slots.retain(|_, slot| {
            let mut state = slot.state.lock();
            state.note_bulk();
            state.all().retain(|member| member.is_usable(now));
            state.close_unused(now);

            // A caller that waits or dials holds the slot.
            let is_in_use = !state.connections.is_empty() || state.dialling > 0 || Arc::strong_count(slot) > 1;
            is_in_use || state.expects_bulk(now)
        });
    }

    /// Every connection with its destination and what is in flight on it.
    pub fn for_each(&self, mut visit: impl FnMut(&K, &C, usize)) {
        for ((_, key), slot) in &*self.slots.lock() {
            for member in &*slot.state.lock().all() {
                visit(key, &member.connection, member.active());
            }
        }
    }
}

/// Waits for a lease, or for the caller's turn to dial.
async fn acquire<C: Pooled>(
    policy: &Policy,
    slot: Arc<Slot<C>>,
    spared: &[String],
) -> Result<ControlFlow<Lease<C>, DialGuard<C>>, UpstreamError> {
    let began = Instant::now();
    loop {
        let changed = slot.changed.notified();
        match try_acquire(policy, &slot, spared, began) {
            AcquireStep::Use(lease) => return Ok(ControlFlow::Break(lease)),
            AcquireStep::Dial(guard) => return Ok(ControlFlow::Continue(guard)),
            AcquireStep::Fail(error) => return Err(error),
            AcquireStep::Wait => changed.await,
        }
    }
}

fn try_acquire<C: Pooled>(policy: &Policy, slot: &Arc<Slot<C>>, spared: &[String], began: Instant) -> AcquireStep<C> {
    let now = Instant::now();
    let mut state = slot.state.lock();
    state.refresh(|member| member.is_usable(now) && member.has_requests_left(policy));
    let allowed = state.connections.iter().filter(|member| !member.leads_to(spared));
    let with_room = allowed.filter(|member| member.connection.has_room(member.active()));
    let best = with_room.min_by_key(|member| member.active()).cloned();
    let best = best.as_ref();
    if let Some(best) = best.filter(|best| best.active() < policy.soft_max_streams) {
        return AcquireStep::Use(slot.lease(best));
    }
    if let Some((at, error)) = &state.failed
        && *at >= began
        && state.connections.is_empty()
    {
        return AcquireStep::Fail(error.clone());
    }
    let shared = best.filter(|best| policy.max_streams.is_none_or(|most| best.active() < most));
    // When all have reached the limit of streams of their peer or of the policy, the number of connections is not limited.
    let room = state.connections.len() + state.dialling < policy.max_connections || shared.is_none();
    if room && state.dialling < policy.max_dials {
        state.dialling += 1;
        return AcquireStep::Dial(DialGuard { slot: slot.clone() });
    }
    match shared {
        Some(best) => AcquireStep::Use(slot.lease(best)),
        None => AcquireStep::Wait,
    }
}

impl<C: Pooled> Slot<C> {
    fn empty() -> Arc<Self> {
        let state = SlotState {
            connections: Vec::new(),
            aside: Vec::new(),
            dialling: 0,
            failed: None,
            found_no_new_pod: None,
            progressed_at: Instant::now(),
            carried_bulk_at: None,
            pod_count: 0,
        };
        Arc::new(Self { state: Mutex::new(state), changed: Notify::new(), orphans: Orphans::new() })
    }

    fn lease(self: &Arc<Self>, member: &Arc<PooledConnection<C>>) -> Lease<C> {
        member.active.fetch_add(1, Ordering::Relaxed);
        member.total_requests.fetch_add(1, Ordering::Relaxed);
        Lease { member: member.clone(), slot: self.clone() }
    }

    /// Adds a new connection.
    fn admit(&self, policy: &Policy, connection: C) -> Arc<PooledConnection<C>> {
        let member = PooledConnection::new(policy, connection);
        self.add(&member);
        member
    }

    /// Adds a new connection with its first lease, so that no other caller finds it unused.
    fn admit_leased(self: &Arc<Self>, policy: &Policy, connection: C) -> Lease<C> {
        let member = PooledConnection::new(policy, connection);
        let lease = self.lease(&member);
        self.add(&member);
        lease
    }

    fn add(&self, member: &Arc<PooledConnection<C>>) {
        let mut state = self.state.lock();
        (state.failed, state.progressed_at) = (None, Instant::now());
        state.connections.push(member.clone());
    }

    /// Leases a new connection, or reports the failure of its dial.
    fn end_dial(
        self: &Arc<Self>,
        policy: &Policy,
        dialled: Result<C, UpstreamError>,
    ) -> Result<Lease<C>, UpstreamError> {
        dialled.map(|connection| self.admit_leased(policy, connection)).inspect_err(|error| self.fail(error))
    }

    /// The connection joins the pool although its caller may have left.
    fn dial_outliving(
        self: &Arc<Self>,
        policy: Policy,
        dial: impl Future<Output = Result<C, UpstreamError>> + Send + 'static,
    ) -> Outliving<Result<Lease<C>, UpstreamError>> {
        let slot = Arc::clone(self);
        self.orphans.adopt(async move { slot.end_dial(&policy, dial.await) })
    }

    /// Reports a failed dial to the callers that wait.
    fn fail(&self, error: &UpstreamError) {
        self.state.lock().failed = Some((Instant::now(), error.clone()));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use mesh::model::ConnectionPool;

    use super::*;

    struct Fake(AtomicBool);

    impl Pooled for Fake {
        fn is_usable(&self) -> bool {
            !self.0.load(Ordering::Relaxed)
        }
    }

    async fn get(pool: &Pool<u8, Fake>) -> Lease<Fake> {
        pool.get(&1, || async { Ok(Fake(AtomicBool::new(false))) }).await.unwrap()
    }

    fn count(pool: &Pool<u8, Fake>) -> usize {
        let mut count = 0;
        pool.for_each(|_, _, _| count += 1);
        count
    }

    #[tokio::test]
    async fn a_connection_with_capacity_is_used_before_another_is_dialled() {
        let pool = Pool::new(Policy { max_connections: 2, ..Policy::REMOTE });
        let one = get(&pool).await;
        let two = get(&pool).await;
        assert_eq!(count(&pool), 2);
        let shared = get(&pool).await;
        assert_eq!(count(&pool), 2, "the third shares");
        drop((one, two, shared));
        drop(get(&pool).await);
        assert_eq!(count(&pool), 2);
    }

    #[tokio::test]
    async fn a_connection_ends_after_its_maximum_of_requests() {
        let limits = ConnectionPool { max_requests_per_connection: Some(2), ..ConnectionPool::default() };
        let pool = Pool::new(Policy::SHARED.within(&limits));
        let first = get(&pool).await;
        drop(get(&pool).await);
        assert_eq!(count(&pool), 1, "two on one connection");
        drop(get(&pool).await);
        assert_eq!(count(&pool), 1, "the third has another, and the first accepts no more");
        assert!(first.is_usable(), "requests in flight go on");
    }

    #[tokio::test]
    async fn no_connection_exceeds_the_stream_limit_of_the_destination() {
        for policy in [Policy { max_connections: 2, ..Policy::SHARED }, Policy { max_connections: 2, ..Policy::REMOTE }]
        {
            let limits = ConnectionPool { max_concurrent_streams: Some(3), ..ConnectionPool::default() };
            let pool = Pool::new(policy.within(&limits));
            let mut leases = Vec::new();
            for _ in 0..10 {
                leases.push(get(&pool).await);
            }
            pool.for_each(|_, _, active| assert!(active <= 3, "{active}"));
            assert_eq!(count(&pool), 4);
        }
    }

    #[tokio::test]
    async fn an_unused_connection_ends_after_the_destinations_idle_time() {
        let limits = ConnectionPool { http_idle_timeout: Some(Duration::from_nanos(1)), ..ConnectionPool::default() };
        for (limits, left) in [(limits, 0), (ConnectionPool::default(), 1)] {
            let pool = Pool::new(Policy::SHARED.within(&limits));
            drop(get(&pool).await);
            pool.sweep();
            assert_eq!(count(&pool), left);
        }
    }

    #[tokio::test]
    async fn a_connection_that_is_not_usable_is_replaced_and_its_lease_lives_on() {
        let pool = Pool::new(Policy::SHARED);
        let old = get(&pool).await;
        old.0.store(true, Ordering::Relaxed);
        let new = get(&pool).await;
        assert!(new.is_usable() && !old.is_usable());
        assert_eq!(count(&pool), 1);
    }

    #[tokio::test]
    async fn callers_that_wait_for_a_dial_share_its_failure() {
        let pool: Arc<Pool<u8, Fake>> = Arc::new(Pool::new(Policy::SHARED));
        let (tx, rx) = tokio::sync::oneshot::channel::<()>();
        let first = telemetry::spawn({
            let pool = pool.clone();
            async move {
                let dial = || async {
                    let _ = rx.await;
                    Err(UpstreamError::connect("refused"))
                };
                pool.get(&1, dial).await.map(drop)
            }
        });
        tokio::task::yield_now().await;
        let dialled = Arc::new(AtomicBool::new(false));
        let second = telemetry::spawn({
            let (pool, dialled) = (pool.clone(), dialled.clone());
            async move {
                let dial = || async {
                    dialled.store(true, Ordering::Relaxed);
                    Err(UpstreamError::connect("again"))
                };
                pool.get(&1, dial).await.map(drop)
            }
        });
        tokio::task::yield_now().await;
        tx.send(()).unwrap();
        assert_eq!(first.await.unwrap(), Err(UpstreamError::connect("refused")));
        assert_eq!(second.await.unwrap(), Err(UpstreamError::connect("refused")));
        assert!(!dialled.load(Ordering::Relaxed));
    }
}
