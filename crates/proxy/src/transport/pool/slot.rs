//! The connections of one destination, and the leases on them.

use std::ops::Deref;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use mesh::request::PODS_MAX;
use mesh::transport::{PodRule, PodUse, PodUses, Sharing};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::aging::{self, Life, Upkeep, Usage};
use super::pooled::Pooled;
use crate::error::UpstreamError;

/// How long a destination that has sent or received bulk data is expected to do so again. Rarer transfers delay only
/// the requests of one round trip in that time, which are too few to affect the 99th percentile.
const BULK_MEMORY: Duration = Duration::from_secs(60);

pub(super) struct Slot<C> {
    pub(super) state: Mutex<SlotState<C>>,
    /// Notified when a connection was added, removed, or has capacity.
    pub(super) changed: Notify,
}

pub(super) struct SlotState<C> {
    /// The connections that take new calls, the oldest first.
    pub(super) members: Vec<Member<C>>,
    /// Those that only finish their calls.
    retired: Vec<Weak<Leased<C>>>,
    /// The dials under way, each with the pod for which it is meant.
    pub(super) dials: Vec<Option<String>>,
    /// The number of callers that wait.
    pub(super) waiting: usize,
    /// The last failed dial, unless one has succeeded since.
    pub(super) failed: Option<(Instant, UpstreamError)>,
    /// When a dial last got a pod that it avoided. A gateway picks such a pod only if it has no other.
    pub(super) found_no_new_pod: Option<Instant>,
    /// When the dials that are under way began, or one last succeeded.
    pub(super) progressed_at: Instant,
    /// When a stream to the destination last carried bulk data, including on connections that have since closed.
    carried_bulk_at: Option<Instant>,
    /// The number of pods of the destination, as the last caller knew it.
    pod_count: usize,
    pub(super) upkeep: Upkeep,
    /// The subset of the call that last dialled.
    pub(super) subset: Option<String>,
}

/// A connection that takes new calls.
pub(super) struct Member<C> {
    leased: Arc<Leased<C>>,
    pub(super) life: Life,
    /// Whether it was [set aside](Pooled::is_set_aside) when a caller last looked.
    pub(super) is_aside: bool,
}

/// A connection and its use. Its leases keep it open.
pub(super) struct Leased<C> {
    pub(super) connection: C,
    active: AtomicUsize,
    last_used: Mutex<Instant>,
}

/// A permit for one request or flow on a connection; released on drop.
pub struct Lease<C: Pooled> {
    leased: Arc<Leased<C>>,
    slot: Arc<Slot<C>>,
    /// Whether the call was given the connection for itself.
    pub(crate) is_exclusive: bool,
}

impl<C: Pooled> Slot<C> {
    pub(super) fn empty() -> Arc<Self> {
        let state = SlotState {
            members: Vec::new(),
            retired: Vec::new(),
            dials: Vec::new(),
            waiting: 0,
            failed: None,
            found_no_new_pod: None,
            progressed_at: Instant::now(),
            carried_bulk_at: None,
            pod_count: 0,
            upkeep: Upkeep::LOCAL,
            subset: None,
        };
        Arc::new(Self { state: Mutex::new(state), changed: Notify::new() })
    }

    /// Leases the member at `index`, and retires it if that was its last call.
    pub(super) fn lease(self: &Arc<Self>, state: &mut SlotState<C>, index: usize, sharing: &Sharing) -> Lease<C> {
        let member = &mut state.members[index];
        member.leased.active.fetch_add(1, Ordering::Relaxed);
        member.life.calls += 1;
        let leased = Arc::clone(&member.leased);

        if !member.life.has_calls_left(sharing) {
            state.retire(|member| Arc::ptr_eq(&member.leased, &leased));
        }
        Lease { leased, slot: Arc::clone(self), is_exclusive: sharing.streams_max == 1 }
    }
}

impl<C: Pooled> SlotState<C> {
    /// Adds a new connection, and returns its index.
    pub(super) fn admit(&mut self, connection: C, now: Instant) -> usize {
        connection.set_pings(self.upkeep.pings);
        let life = Life::new(now, &self.upkeep, connection.usable_until(), rand::random());
        let leased = Arc::new(Leased { connection, active: AtomicUsize::new(0), last_used: Mutex::new(now) });

        self.failed = None;
        self.progressed_at = now;
        self.members.push(Member { leased, life, is_aside: false });
        self.members.len() - 1
    }

    /// Applies a changed DestinationRule to all open connections.
    pub(super) fn follow(&mut self, upkeep: Upkeep) {
        if std::mem::replace(&mut self.upkeep, upkeep) != upkeep {
            self.members.iter_mut().for_each(|member| member.life.follow(&upkeep));
            self.for_each_open(|leased| leased.connection.set_pings(upkeep.pings));
        }
    }

    /// Visits the members, and the retired connections that still have calls.
    fn for_each_open(&self, mut visit: impl FnMut(&Leased<C>)) {
        self.members.iter().for_each(|member| visit(member));
        self.retired.iter().filter_map(Weak::upgrade).for_each(|leased| visit(&leased));
    }

    /// Gives no more calls to some members. They close when their leases have ended.
    pub(super) fn retire(&mut self, is_selected: impl Fn(&Member<C>) -> bool) {
        for member in self.members.extract_if(.., |member| is_selected(member)) {
            self.carried_bulk_at = self.carried_bulk_at.max(member.connection.carried_bulk_at());
            self.retired.retain(|leased| leased.strong_count() > 0);
            self.retired.push(Arc::downgrade(&member.leased));
        }
    }

    /// Retires the members that are no longer usable, and notes which are set aside.
    pub(super) fn refresh(&mut self, now: Instant, sharing: &Sharing) {
        self.retire(|member| !member.is_usable(now) || !member.life.has_calls_left(sharing));
        self.members.iter_mut().for_each(|member| member.is_aside = member.connection.is_set_aside());
    }

    /// Marks all connections as due for replacement if the group has gained pods that the pool has no room for. The new
    /// pods then get their share of the requests too.
    pub(super) fn follow_pod_count(&mut self, count: usize) {
        if count > std::mem::replace(&mut self.pod_count, count).max(PODS_MAX) {
            self.members.iter_mut().for_each(|member| member.life.outdate());
        }
    }

    /// The pods to which a call could take a connection.
    pub(super) fn pod_uses(&self, rule: PodRule, now: Instant) -> PodUses<'_> {
        let mut pods = PodUses::new();
        for member in self.members.iter().filter(|member| !member.is_aside) {
            // A flow dials for its pod anyway if bulk data is in the way.
            let is_clear = rule == PodRule::Required || member.active() == 0 || member.connection.is_light();
            let last_used = member.last_used();
            let pod = pods.entry(member.connection.pod()).or_insert(PodUse { calls: 0, last_used, is_covered: false });
            pod.last_used = pod.last_used.max(last_used);
            pod.is_covered |= is_clear && member.life.is_young(now);
        }

        let mut add = |pod: &str, calls| pods.get_mut(pod).into_iter().for_each(|pod| pod.calls += calls);
        self.for_each_open(|leased| add(leased.connection.pod(), leased.active()));
        self.dials.iter().flatten().for_each(|pod| add(pod, 1));
        pods
    }

    /// Whether the destination has sent or received bulk data within [`BULK_MEMORY`].
    pub(super) fn expects_bulk(&mut self, now: Instant) -> bool {
        let mut latest = self.carried_bulk_at;
        self.for_each_open(|leased| latest = latest.max(leased.connection.carried_bulk_at()));
        self.carried_bulk_at = latest;
        latest.is_some_and(|at| now.saturating_duration_since(at) < BULK_MEMORY)
    }

    /// Closes unused connections, and returns whether anything is left to keep.
    pub(super) fn sweep(&mut self, now: Instant) -> bool {
        let expects_bulk = self.expects_bulk(now);
        self.retire(|member| !member.is_usable(now));

        let usages = Vec::from_iter(self.members.iter().map(|member| member.usage(now)));
        let mut stays = aging::stay_open(&usages, &self.upkeep).into_iter();
        self.members.retain(|_| stays.next() == Some(true));
        expects_bulk || !self.members.is_empty()
    }
}

impl<C: Pooled> Member<C> {
    fn is_usable(&self, now: Instant) -> bool {
        self.connection.is_usable() && self.life.is_usable(now)
    }

    fn usage(&self, now: Instant) -> Usage<'_> {
        Usage {
            pod: self.connection.pod(),
            unused_for: (self.active() == 0).then(|| now.saturating_duration_since(self.last_used())),
            is_young: self.life.is_young(now),
        }
    }
}

impl<C> Leased<C> {
    pub(super) fn active(&self) -> usize {
        self.active.load(Ordering::Relaxed)
    }

    fn last_used(&self) -> Instant {
        *self.last_used.lock()
    }
}

impl<C> Deref for Member<C> {
    type Target = Leased<C>;

    fn deref(&self) -> &Leased<C> {
        &self.leased
    }
}

impl<C: Pooled> Deref for Lease<C> {
    type Target = C;

    fn deref(&self) -> &C {
        &self.leased.connection
    }
}

impl<C: Pooled> Drop for Lease<C> {
    fn drop(&mut self) {
        *self.leased.last_used.lock() = Instant::now();
        self.leased.active.fetch_sub(1, Ordering::Relaxed);
        self.slot.changed.notify_waiters();
    }
}
