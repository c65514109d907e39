//! The proxy's side: decides on requests, and on what to ask the agent. One call is in flight at a time.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::allowance::{Allowance, GRANT_LIFETIME, Source};
use crate::bucket::{BucketStatus, Rate};
use crate::messages::{BucketId, Grant, REQUESTS_PER_CALL, TokenRequest};
use crate::queue::FairQueue;
use crate::table::{Capacity, Table};

const CAPACITY: Capacity = Capacity { per_limit: 20_000, total: 200_000 };

/// A bucket from which a request needs a token.
#[derive(Debug, Clone)]
pub(crate) struct Charge {
    pub(crate) bucket: BucketId,
    pub(crate) rate: Rate,
    /// How long the request may wait for the agent; `None` for a local limit.
    pub(crate) timeout: Option<Duration>,
    /// How long the request has waited only for its other buckets. This time does not count towards the timeout.
    pub(crate) waited_for_others: Duration,
}

/// The decision on a request. It is admitted if all its buckets allow it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// One for each limit, in their order.
    pub statuses: Vec<BucketStatus>,
    /// A local bucket decided in place of a shared one.
    pub is_fallback: bool,
}

#[derive(Debug)]
pub(crate) enum Step {
    Decided(Decision),
    /// Try again when all the request's waiters have come back, or at this time.
    Wait(Instant),
}

/// All buckets of a proxy. `W` stands for a request that waits.
#[derive(Debug)]
pub(crate) struct ProxyBuckets<W> {
    table: Table<Allowance<W>>,
    queue: FairQueue,
    in_flight: Vec<BucketId>,
    /// When to look for unused tokens, earliest first.
    grants: VecDeque<(Instant, BucketId)>,
    /// Since when the agent owes an answer or is unreachable.
    silent_since: Option<Instant>,
}

impl<W> Default for ProxyBuckets<W> {
    fn default() -> Self {
        Self {
            table: Table::new(CAPACITY),
            queue: FairQueue::default(),
            in_flight: Vec::new(),
            grants: VecDeque::new(),
            silent_since: None,
        }
    }
}

impl<W> ProxyBuckets<W> {
    /// Takes a token from every bucket or from none. `waiter` gets the index of each bucket that the request waits for.
    pub(crate) fn take(
        &mut self,
        charges: &[Charge],
        arrived: Instant,
        now: Instant,
        mut waiter: impl FnMut(usize) -> W,
    ) -> Step {
        self.table.sweep(now);
        let (sources, mut statuses): (Vec<Source>, Vec<BucketStatus>) =
            charges.iter().map(|charge| self.look(charge, arrived, now)).unzip();
        let sourced = || charges.iter().zip(sources.iter().copied());
        let is_fallback = sourced().any(|(charge, source)| charge.timeout.is_some() && source == Source::LocalBucket);
        if statuses.iter().any(|status| !status.allowed) {
            return Step::Decided(Decision { statuses, is_fallback });
        }
        let mut first_deadline = None;
        for (index, (charge, source)) in sourced().enumerate() {
            let Source::Agent(deadline) = source else { continue };
            first_deadline = Some(deadline.min(first_deadline.unwrap_or(deadline)));
            self.change(charge, now, |allowance| allowance.wait(waiter(index), now));
        }
        if let Some(deadline) = first_deadline {
            return Step::Wait(deadline);
        }
        for (charge, status) in charges.iter().zip(&mut statuses) {
            self.change(charge, now, |allowance| {
                let must_ask = allowance.spend(now);
                *status = allowance.status(Source::Grant);
                must_ask
            });
        }
        Step::Decided(Decision { statuses, is_fallback })
    }

    fn look(&mut self, charge: &Charge, arrived: Instant, now: Instant) -> (Source, BucketStatus) {
        let deadline = self.deadline(charge, arrived, now);
        let look = |allowance: &mut Allowance<W>| {
            let source = allowance.source(charge.rate, deadline, now);
            (source, allowance.status(source))
        };
        self.table.update(&charge.bucket, now, || Allowance::new(charge.rate, now), look)
    }

    /// Until when a request may wait. Each limit judges the agent's silence by its own timeout, so a short timeout in
    /// one namespace does not make the others fall back.
    fn deadline(&self, charge: &Charge, arrived: Instant, now: Instant) -> Option<Instant> {
        let timeout = charge.timeout?;
        let began = arrived + charge.waited_for_others;
        let since = self.silent_since.map_or(began, |since| since.min(began));
        (now < since + timeout && self.queue.has_room_for(&charge.bucket)).then(|| arrived.max(since) + timeout)
    }

    /// Queues the bucket if `change` returns true.
    fn change(&mut self, charge: &Charge, now: Instant, change: impl FnOnce(&mut Allowance<W>) -> bool) {
        if self.table.update(&charge.bucket, now, || Allowance::new(charge.rate, now), change) {
            self.queue.push(charge.bucket.clone());
        }
    }

    /// Whether a call can begin at once.
    pub(crate) fn has_call(&self) -> bool {
        self.silent_since.is_none() && !self.queue.is_empty()
    }

    /// When there may be a call even without a new request.
    pub(crate) fn next_return(&self) -> Option<Instant> {
        self.grants.front().map(|(due, _)| *due)
    }

    /// Begins a call, unless the result is empty. The previous one must have been answered or have failed.
    pub(crate) fn next_call(&mut self, now: Instant) -> Vec<TokenRequest> {
        while let Some((_, bucket)) = self.grants.pop_front_if(|(due, _)| *due <= now) {
            if self.table.get_mut(&bucket).is_some_and(|allowance| allowance.return_unused(now)) {
                self.queue.push(bucket);
            }
        }
        let queued = std::iter::from_fn(|| self.queue.pop());
        let requests = queued.filter_map(|bucket| self.table.get_mut(&bucket)?.request(bucket));
        let call: Vec<_> = requests.take(REQUESTS_PER_CALL).collect();
        self.in_flight = call.iter().map(|request| request.bucket.clone()).collect();
        if !call.is_empty() {
            self.silent_since.get_or_insert(now);
        }
        call
    }

    /// Takes the answers to the call in their order, and returns the waiters that must try again.
    pub(crate) fn answered(&mut self, grants: &[Option<Grant>], now: Instant) -> Vec<W> {
        self.silent_since = None;
        let mut woken = Vec::new();
        for (index, bucket) in std::mem::take(&mut self.in_flight).into_iter().enumerate() {
            let Some(allowance) = self.table.get_mut(&bucket) else { continue };
            woken.extend(allowance.answered(grants.get(index).copied().flatten(), now));
            self.grants.push_back((now + GRANT_LIFETIME, bucket));
        }
        woken
    }

    /// The agent is unreachable until the next answer. Returns the waiters that must try again.
    pub(crate) fn disconnected(&mut self, now: Instant) -> Vec<W> {
        self.silent_since.get_or_insert(now);
        let lost = std::mem::take(&mut self.in_flight).into_iter();
        lost.filter_map(|bucket| Some(self.table.get_mut(&bucket)?.failed(now))).flatten().collect()
    }

    pub(crate) fn take_evictions(&mut self) -> u64 {
        self.table.take_evictions()
    }
}
