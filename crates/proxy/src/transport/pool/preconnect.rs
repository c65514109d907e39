//! Pools of connections to other clusters: connections are dialled in the background, before they are needed
//! ([`mesh::request::select_connection`]).

use std::hash::Hash;
use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::request::{
    CandidateConnection, MultiplexingLimits, RequestTraits, SelectionStep, select_connection, select_shared_connection,
};
use mesh::timers::BACKOFF_FIRST;
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::{
    DialGuard, Lease, PodChoice, Policy, Pool, Pooled, PooledConnection, Preconnect, Sharing, Slot, SlotState, spread,
};
use crate::error::UpstreamError;

/// How long a request waits for the dials of others before it dials too: their packets may be dropped silently.
const DIAL_WAIT: Duration = Duration::from_millis(250);

/// A request for a connection.
#[derive(Clone, Copy)]
pub struct PoolRequest<'a> {
    /// How the connections of this destination are used.
    pub policy: Policy,
    /// The request is short: it may share a connection.
    pub short_request: bool,
    /// How requests are spread over the pods of the destination.
    pub pods: PodChoice<'a>,
    /// Cancels dials that nobody waits for.
    pub ended: &'a CancellationToken,
}

impl PoolRequest<'_> {
    /// Adapts the request to the destination's recent traffic. The returned request asks for a dedicated connection if
    /// it might otherwise wait behind bulk data.
    fn for_traffic_of<C: Pooled>(&self, slot: &Slot<C>, now: Instant) -> Self {
        if self.policy.preconnect.is_none_or(|it| it.sharing != Sharing::RequestsWithoutBulk) {
            return *self;
        }

        let mut state = slot.state.lock();
        state.note_bulk();
        match state.expects_bulk(now) {
            true => Self { policy: self.policy.unshared(), ..*self },
            false => *self,
        }
    }
}

enum PreconnectStep<C: Pooled> {
    Use(Lease<C>, Option<DialGuard<C>>),
    Dial(DialGuard<C>),
    Wait,
    Fail(UpstreamError),
}

impl<K: Eq + Hash + Clone, C: Pooled> Pool<K, C> {
    /// As [`Pool::get_with_policy`], with preconnected connections where the policy says so: a dial continues without the
    /// caller for whom it began, and the caller takes whichever connection is ready first. `dial` gets the pods that it should
    /// avoid.
    pub async fn get_preconnected<D, F>(
        &self,
        key: &K,
        request: &PoolRequest<'_>,
        dial: D,
    ) -> Result<Lease<C>, UpstreamError>
    where
        D: Fn(Vec<String>) -> F,
        F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
    {
        let slot = self.slot(key);
        let began = Instant::now();
        let request = &request.for_traffic_of(&slot, began);
        let policy = request.policy;
        let Some(preconnect) = policy.preconnect else {
            let avoided = request.pods.evict_shunned(&mut slot.state.lock());
            return self.get_outliving(key, policy, &[], || dial(avoided)).await;
        };

        let mut caller = RequestTraits { short: request.short_request, has_own_dial: false, waited_too_long: false };
        let mut own_dial = None;
        let mut has_dialled_again = false;
        let (lease, dial_ahead) = loop {
            let changed = slot.changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            match try_acquire(request, preconnect, &slot, caller, began) {
                PreconnectStep::Use(lease, dial_ahead) => break (lease, dial_ahead),
                PreconnectStep::Dial(guard) => {
                    let (sender, receiver) = oneshot::channel();
                    own_dial = Some(receiver);
                    caller.has_own_dial = true;
                    start_dial(request, &dial, guard, Some(sender));
                }
                PreconnectStep::Fail(error) => return Err(error),
                PreconnectStep::Wait => tokio::select! {
                    biased;
                    dialled = result_of(&mut own_dial) => {
                        let lease = dialled?;
                        // A search for a further pod can end at any, if the export lists too many.
                        let is_excluded = request.pods.shunned.excluded.iter().any(|pod| pod == lease.pod());
                        if !is_excluded || std::mem::replace(&mut has_dialled_again, true) {
                            break (lease, preconnect_more(&policy, preconnect, &slot));
                        }
                        own_dial = None;
                        caller.has_own_dial = false;
                    }
                    () = changed => {}
                    () = tokio::time::sleep(DIAL_WAIT), if !caller.waited_too_long => caller.waited_too_long = true,
                },
            }
        };
        if let Some(guard) = dial_ahead {
            start_dial(request, &dial, guard, None);
        }
        Ok(lease)
    }
}

type Dialled<C> = Result<Lease<C>, UpstreamError>;

/// Dials in a task of its own, and adds the connection to the pool. `caller` gets the first lease.
fn start_dial<C: Pooled, F: Future<Output = Result<C, UpstreamError>> + Send + 'static>(
    request: &PoolRequest<'_>,
    dial: impl Fn(Vec<String>) -> F,
    guard: DialGuard<C>,
    caller: Option<oneshot::Sender<Dialled<C>>>,
) {
    let avoided = request.pods.avoided(&guard.slot.state.lock(), Instant::now());
    let dialling = request.ended.clone().run_until_cancelled_owned(dial(avoided.clone()));
    let policy = request.policy;
    telemetry::spawn(async move {
        let dialled = dialling.await.unwrap_or_else(shutting_down);
        let member = record_dial(&guard.slot, &policy, &avoided, dialled);
        let Some(caller) = caller else { return };
        let lease = member.map(|member| guard.slot.lease(&member));
        drop(guard);
        // If the caller has found another one, or is gone, the connection stays in the pool.
        let _ = caller.send(lease);
    });
}

/// Adds a new connection to its slot, or notes the failure there.
fn record_dial<C: Pooled>(
    slot: &Arc<Slot<C>>,
    policy: &Policy,
    avoided: &[String],
    dialled: Result<C, UpstreamError>,
) -> Result<Arc<PooledConnection<C>>, UpstreamError> {
    let connection = dialled.inspect_err(|error| {
        tracing::debug!(%error, "a connection could not be dialled");
        slot.fail(error);
    })?;
    note_pick(slot, avoided, &connection);
    Ok(slot.admit(policy, connection))
}

/// Notes that the destination has no new pod, if a new connection leads to one of the `avoided` pods. A gateway picks
/// an avoided pod only if it has no other.
pub(super) fn note_pick<C: Pooled>(slot: &Slot<C>, avoided: &[String], connection: &C) {
    if avoided.iter().any(|pod| pod == connection.pod()) {
        slot.state.lock().found_no_new_pod = Some(Instant::now());
    }
}

/// Never resolves for a caller without a dial of its own.
async fn result_of<C: Pooled>(own_dial: &mut Option<oneshot::Receiver<Dialled<C>>>) -> Dialled<C> {
    match own_dial {
        Some(dial) => dial.await.unwrap_or_else(|_| shutting_down()),
        None => std::future::pending().await,
    }
}

fn shutting_down<T>() -> Result<T, UpstreamError> {
    Err(UpstreamError::connect("shutting down"))
}

fn try_acquire<C: Pooled>(
    PoolRequest { policy, pods, .. }: &PoolRequest<'_>,
    preconnect: Preconnect,
    slot: &Arc<Slot<C>>,
    caller: RequestTraits,
    began: Instant,
) -> PreconnectStep<C> {
    let now = Instant::now();
    let mut state = slot.state.lock();
    state.refresh(|member| member.is_usable(now) && member.has_requests_left(policy));
    pods.follow_count(&mut state);

    let usable = pods.arrange(&mut state, now);
    let mut snapshot = PoolSnapshot::of(policy, preconnect, &state, now);
    snapshot.candidates.truncate(usable);
    // Shunned pods must not take all room from the others.
    snapshot.bounds.max_connections -= (state.connections.len() - usable).min(policy.max_connections / 2);
    let PoolSnapshot { candidates, bounds, backing_off } = &snapshot;
    let dialling = state.dialling;
    let missing_pods = spread::missing_pods(&state, pods, now);
    if dialling == 0 {
        state.progressed_at = now;
    }

    let shared = |missing_pods, caller| {
        select_shared_connection(candidates, (dialling, missing_pods), *backing_off, caller, bounds)
    };
    let (mut chosen, searches_max) = match preconnect.sharing {
        Sharing::ShortRequests => (select_connection(candidates, dialling, *backing_off, caller, bounds), 1),
        Sharing::Requests | Sharing::RequestsWithoutBulk => (shared(0, caller), 1),
        Sharing::Flows => {
            // A pod that does not answer must not make each flow wait for it, nor keep the others from being dialled.
            let is_stuck = state.failed.is_some() || now.duration_since(state.progressed_at) >= DIAL_WAIT;
            let caller = RequestTraits { waited_too_long: caller.waited_too_long || is_stuck, ..caller };
            (shared(missing_pods, caller), policy.max_dials)
        }
    };

    if let SelectionStep::Use { index, dial_ahead } = &mut chosen {
        // A request does not wait for the pod that was chosen for it, but the next one should find a connection there.
        let pod = |index: usize| state.connections[index].connection.pod();
        let has_missed = pods.count > 1 && pod(*index) != pod(0) && !spread::has_no_other_pod(&state, now);
        let wanted = missing_pods.max(has_missed.into()).min(searches_max);
        *dial_ahead |= dialling < wanted && !backing_off && state.connections.len() < policy.max_connections;
    }

    // Callers that wait for the dials of others share their failure, as long as there is nothing else.
    let failed = state.failed.as_ref().filter(|_| !caller.has_own_dial && usable == 0);
    if let Some((_, error)) = failed.filter(|(at, _)| *at >= began)
        && !matches!(chosen, SelectionStep::Use { .. })
    {
        return PreconnectStep::Fail(error.clone());
    }

    if matches!(chosen, SelectionStep::Dial | SelectionStep::Use { dial_ahead: true, .. }) {
        state.dialling += 1;
    }
    let guard = || DialGuard { slot: slot.clone() };
    match chosen {
        SelectionStep::Use { index, dial_ahead: ahead } => {
            PreconnectStep::Use(slot.lease(&state.connections[index]), ahead.then(guard))
        }
        SelectionStep::Dial => PreconnectStep::Dial(guard()),
        SelectionStep::Wait => PreconnectStep::Wait,
    }
}

/// A permit to preconnect for the next callers, after a caller has taken a connection.
fn preconnect_more<C: Pooled>(policy: &Policy, preconnect: Preconnect, slot: &Arc<Slot<C>>) -> Option<DialGuard<C>> {
    let mut state = slot.state.lock();
    let snapshot = PoolSnapshot::of(policy, preconnect, &state, Instant::now());
    if !mesh::request::should_dial_ahead(&snapshot.candidates, state.dialling, snapshot.backing_off, &snapshot.bounds) {
        return None;
    }
    state.dialling += 1;
    Some(DialGuard { slot: slot.clone() })
}

/// The state of a pool, for the choice of a connection.
struct PoolSnapshot {
    candidates: Vec<CandidateConnection>,
    bounds: MultiplexingLimits,
    backing_off: bool,
}

impl PoolSnapshot {
    fn of<C: Pooled>(policy: &Policy, preconnect: Preconnect, state: &SlotState<C>, now: Instant) -> Self {
        let candidate = |member: &Arc<PooledConnection<C>>| CandidateConnection {
            active_requests: member.active(),
            lightly_loaded: member.connection.is_light(),
            long_lived: member.is_young(now),
        };
        let bounds = MultiplexingLimits {
            max_connections: policy.max_connections,
            max_concurrent_dials: policy.max_dials,
            unused_below: policy.soft_max_streams,
            max_short_requests: preconnect.short_requests_per_connection,
            initial_dials: preconnect.initial_dials,
            max_concurrent_requests: policy.max_streams,
        };
        let backing_off = state.failed.as_ref().is_some_and(|(at, _)| now.duration_since(*at) < BACKOFF_FIRST);
        Self { candidates: state.connections.iter().map(candidate).collect(), bounds, backing_off }
    }
}

#[cfg(test)]
mod tests;
