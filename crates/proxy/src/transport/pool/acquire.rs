//! Takes a connection for one call: it carries out the steps of [`select`], and runs the dials.

use std::sync::Arc;
use std::time::Instant;

use mesh::model::ConnectionPool;
use mesh::timers::{BACKOFF_FIRST, POD_SEARCH_INTERVAL};
use mesh::transport::{
    Candidate, Demand, PodChoice, PodFit, PodRule, PodSearch, PoolState, Selection, Sharing, Spread, Steering, Waiter,
    select, sharing, should_dial_ahead,
};
use tokio::sync::oneshot;

use super::aging::Upkeep;
use super::pooled::Pooled;
use super::slot::{Lease, Member, Slot, SlotState};
use crate::error::UpstreamError;
use crate::http2::Pings;

/// A dial whose caller has left continues while its destination has at most this many. Its end settles the doubt about
/// the destination, which each further call would otherwise have to find out again.
const ABANDONED_DIALS_MAX: usize = 16;

/// A request for a connection.
#[derive(Clone, Copy)]
pub(crate) struct PoolRequest<'a> {
    pub(crate) demand: Demand,
    /// The destination's limits for HTTP connections, if they apply.
    pub(crate) limits: Option<&'a ConnectionPool>,
    pub(crate) pings: Option<Pings>,
    /// The subset whose policy applies, for [`Pool::revise`](super::Pool::revise).
    pub(crate) subset: Option<&'a str>,
    pub(crate) pods: PodChoice<'a>,
}

impl<'a> PoolRequest<'a> {
    /// A request for a connection to one server that is not behind a gateway.
    pub(crate) fn local(limits: Option<&'a ConnectionPool>, pings: Option<Pings>) -> Self {
        Self { demand: Demand::Local, limits, pings, subset: None, pods: PodChoice::ONE }
    }
}

/// What the gateway of another cluster must know to pick the pod of a connection.
#[derive(Default)]
pub(crate) struct DialOrder {
    /// It picks one of these only if it has no other.
    pub(crate) avoided_pods: Vec<String>,
    /// Whether the connection stays open between calls.
    pub(crate) is_pooled: bool,
}

type Dialled<C> = Result<Lease<C>, UpstreamError>;

/// The next step of a caller.
enum Step<C: Pooled> {
    /// The call has its connection. Another one may be dialled for later calls.
    Use(Lease<C>, Option<Dial<C>>),
    Dial(Dial<C>),
    Wait,
    Fail(UpstreamError),
}

/// One call that needs a connection.
struct Caller<'a, C: Pooled> {
    slot: Arc<Slot<C>>,
    request: &'a PoolRequest<'a>,
    sharing: Sharing,
    began: Instant,
    waiter: Waiter,
    /// Whether the slot counts it as waiting.
    is_counted: bool,
}

/// A dial that counts in its slot until it is dropped.
struct Dial<C> {
    slot: Arc<Slot<C>>,
    sharing: Sharing,
    for_pod: Option<String>,
    avoided_pods: Vec<String>,
}

pub(super) async fn acquire<C: Pooled, F>(
    slot: Arc<Slot<C>>,
    request: &PoolRequest<'_>,
    dial: &mut impl FnMut(DialOrder) -> F,
) -> Dialled<C>
where
    F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
{
    let began = Instant::now();
    let sharing = sharing(request.demand, || slot.state.lock().expects_bulk(began));
    let sharing = request.limits.map_or(sharing, |limits| sharing.within(limits));
    let mut caller = Caller { slot, request, sharing, began, waiter: Waiter::default(), is_counted: false };

    let (lease, ahead) = match caller.step(began) {
        Step::Use(lease, ahead) => (lease, ahead),
        // Boxed: a wait is rare, and every request would carry room for it.
        step => Box::pin(caller.wait(step, dial)).await?,
    };
    if let Some(ahead) = ahead {
        ahead.start(dial, None);
    }
    Ok(lease)
}

impl<'a, C: Pooled> Caller<'a, C> {
    /// Carries out steps until the call has a connection.
    async fn wait<F>(
        &mut self,
        mut step: Step<C>,
        dial: &mut impl FnMut(DialOrder) -> F,
    ) -> Result<(Lease<C>, Option<Dial<C>>), UpstreamError>
    where
        F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
    {
        let slot = Arc::clone(&self.slot);
        let mut patience = std::pin::pin!(tokio::time::sleep(self.sharing.patience));
        let mut own_dial = None;
        let mut has_dialled_again = false;

        loop {
            match step {
                Step::Use(lease, ahead) => return Ok((lease, ahead)),
                Step::Fail(error) => return Err(error),
                Step::Dial(own) => {
                    let (sender, receiver) = oneshot::channel();
                    own.start(dial, Some(sender));
                    own_dial = Some(receiver);
                    self.waiter.has_own_dial = true;
                }
                Step::Wait => {}
            }

            step = loop {
                let changed = slot.changed.notified();
                // Its own connection comes first, because it is leased for the call already.
                let has_result = own_dial.as_ref().is_some_and(|it: &oneshot::Receiver<_>| !it.is_empty());
                match if has_result { Step::Wait } else { self.step(Instant::now()) } {
                    Step::Wait => {}
                    step => break step,
                }

                tokio::select! {
                    biased;
                    dialled = result_of(&mut own_dial) => {
                        // A search for a further pod can end at any, if the export lists too many.
                        let lease = dialled?;
                        let is_excluded = self.request.pods.shunned.excluded.iter().any(|pod| pod == lease.pod());
                        if !is_excluded || std::mem::replace(&mut has_dialled_again, true) {
                            break Step::Use(lease, self.dial_after_own());
                        }
                        own_dial = None;
                        self.waiter.has_own_dial = false;
                    }
                    () = changed => {}
                    () = &mut patience, if !self.waiter.is_late => self.waiter.is_late = true,
                }
            };
        }
    }

    fn step(&mut self, now: Instant) -> Step<C> {
        let slot = &self.slot;
        let request = self.request;
        let sharing = &self.sharing;
        let state = &mut *slot.state.lock();
        state.follow(Upkeep::of(request.demand, sharing, request.limits, request.pings));
        state.refresh(now, sharing);
        state.follow_pod_count(request.pods.count);

        // A pod that does not answer must not make each flow wait for it.
        let is_stuck =
            || state.failed.is_some() || (!state.dials.is_empty() && now - state.progressed_at >= sharing.patience);
        let is_late = self.waiter.is_late || (sharing.pod == PodRule::Required && is_stuck());
        let spread = self.spread(state, is_late, now);

        let waiting = state.waiting + usize::from(!self.is_counted);
        let pool = PoolState { waiting, unknown_pods: spread.unknown_pods, ..pool_state(state) };
        let connections = self.candidates(state, &spread, now);
        let selection = select(connections.clone(), pool, Waiter { is_late, ..self.waiter }, sharing);

        if let Selection::Use(index) = selection {
            // A request does not wait for its pod, but the next one should find a connection there.
            let has_missed = spread.fit(state.members[index].connection.pod()) != PodFit::Chosen;
            drop(connections);
            let lease = slot.lease(state, index, sharing);
            return Step::Use(lease, self.dial_ahead(state, &spread, has_missed, now));
        }

        // Callers that wait for the dials of others share their failure, as long as there is nothing else.
        if let Some((failed_at, error)) = &state.failed
            && *failed_at >= self.began
            && !self.waiter.has_own_dial
            && connections.clone().all(|it| it.pod == PodFit::Shunned)
        {
            return Step::Fail(error.clone());
        }

        drop(connections);
        let step = if selection == Selection::Dial { Step::Dial(self.dial(state, &spread, now)) } else { Step::Wait };
        state.waiting = waiting;
        self.is_counted = true;
        step
    }

    fn spread(&self, state: &SlotState<C>, is_late: bool, now: Instant) -> Spread<'a> {
        let is_exhausted = state.found_no_new_pod.is_some_and(|at| now - at < POD_SEARCH_INTERVAL);
        let search = PodSearch { rule: self.sharing.pod, is_late, is_exhausted };
        Spread::of(&self.request.pods, search, || state.pod_uses(search.rule, now))
    }

    fn candidates(
        &self,
        state: &SlotState<C>,
        spread: &Spread<'_>,
        now: Instant,
    ) -> impl Iterator<Item = Candidate> + Clone {
        state.members.iter().map(move |member: &Member<C>| Candidate {
            active: member.active(),
            pod: if member.is_aside { PodFit::Shunned } else { spread.fit(member.connection.pod()) },
            has_room: member.connection.has_room(member.active()),
            is_heavy: self.sharing.avoids_bulk && !member.connection.is_light(),
            is_old: !member.life.is_young(now),
        })
    }

    /// A dial for later calls, if one is due after this call has taken its connection.
    fn dial_ahead(
        &self,
        state: &mut SlotState<C>,
        spread: &Spread<'_>,
        has_missed: bool,
        now: Instant,
    ) -> Option<Dial<C>> {
        let seeks_pod = spread.seeks_pod(has_missed);
        let is_backing_off = state.failed.as_ref().is_some_and(|(at, _)| now - *at < BACKOFF_FIRST);
        let is_due = (seeks_pod || self.sharing.dials_ahead)
            && !is_backing_off
            && should_dial_ahead(self.candidates(state, spread, now), pool_state(state), seeks_pod, &self.sharing);
        is_due.then(|| self.dial(state, spread, now))
    }

    /// Like [`Self::dial_ahead`], for a call whose own dial has ended.
    fn dial_after_own(&self) -> Option<Dial<C>> {
        let now = Instant::now();
        let state = &mut *self.slot.state.lock();
        let spread = self.spread(state, false, now);
        self.dial_ahead(state, &spread, false, now)
    }

    fn dial(&self, state: &mut SlotState<C>, spread: &Spread<'_>, now: Instant) -> Dial<C> {
        if state.dials.is_empty() {
            state.progressed_at = now;
        }
        state.subset = self.request.subset.map(str::to_owned);

        let Steering { for_pod, avoided_pods } = spread.steer(&state.pod_uses(self.sharing.pod, now));
        state.dials.push(for_pod.clone());
        Dial { slot: Arc::clone(&self.slot), sharing: self.sharing, for_pod, avoided_pods }
    }
}

fn pool_state<C>(state: &SlotState<C>) -> PoolState {
    PoolState { connections: state.members.len(), dialling: state.dials.len(), ..PoolState::default() }
}

/// Never resolves for a caller without a dial of its own.
async fn result_of<C: Pooled>(own_dial: &mut Option<oneshot::Receiver<Dialled<C>>>) -> Dialled<C> {
    match own_dial {
        Some(dial) => dial.await.unwrap_or_else(|_| Err(UpstreamError::connect("shutting down"))),
        None => std::future::pending().await,
    }
}

impl<C: Pooled> Dial<C> {
    /// Dials in a task of its own, and adds the connection to the pool. `caller` gets the first lease.
    fn start<F>(self, dial: &mut impl FnMut(DialOrder) -> F, mut caller: Option<oneshot::Sender<Dialled<C>>>)
    where
        F: Future<Output = Result<C, UpstreamError>> + Send + 'static,
    {
        let dialling = dial(DialOrder { avoided_pods: self.avoided_pods.clone(), is_pooled: self.sharing.is_reused() });
        telemetry::spawn(async move {
            let is_one_too_many = async {
                caller.as_mut()?.closed().await;
                (self.slot.state.lock().dials.len() > ABANDONED_DIALS_MAX).then_some(())
            };
            let dialled = tokio::select! {
                dialled = dialling => dialled,
                Some(()) = is_one_too_many => return,
            };

            // If the caller has found another connection, or is gone, this one is left to the next.
            let caller = caller.filter(|it| !it.is_closed());
            let leased = self.record(dialled, caller.is_some());
            if let Some((caller, leased)) = caller.zip(leased) {
                drop(self);
                let _gone = caller.send(leased);
            }
        });
    }

    /// Adds the connection to the slot, or notes the failure there. No other caller can take it before its first lease.
    fn record(&self, dialled: Result<C, UpstreamError>, needs_lease: bool) -> Option<Dialled<C>> {
        let now = Instant::now();
        let state = &mut *self.slot.state.lock();
        let connection = match dialled {
            Ok(connection) => connection,
            Err(error) => {
                tracing::debug!(%error, "a connection could not be dialled");
                state.failed = Some((now, error.clone()));
                return Some(Err(error));
            }
        };

        if self.avoided_pods.iter().any(|pod| pod == connection.pod()) {
            state.found_no_new_pod = Some(now);
        }
        let index = state.admit(connection, now);
        needs_lease.then(|| Ok(self.slot.lease(state, index, &self.sharing)))
    }
}

impl<C> Drop for Dial<C> {
    fn drop(&mut self) {
        let mut state = self.slot.state.lock();
        if let Some(index) = state.dials.iter().position(|pod| *pod == self.for_pod) {
            state.dials.swap_remove(index);
        }
        drop(state);
        self.slot.changed.notify_waiters();
    }
}

impl<C: Pooled> Drop for Caller<'_, C> {
    fn drop(&mut self) {
        if self.is_counted {
            self.slot.state.lock().waiting -= 1;
        }
    }
}
