//! Detects a queue in an application by Little's law: without one, it holds its rate of responses times its usual latency.
//! Times are in seconds.

use std::collections::BTreeMap;

use super::caller::{Caller, Visit};

/// Responses are late if they take this many times as long as usual, plus [`TOLERATED_DELAY`].
const TOLERATED_SLOWDOWN: f64 = 1.5;
/// A shorter wait is not worth the way to another cluster.
const TOLERATED_DELAY: f64 = 0.03;
/// Responses that take this many times as long as usual are the first sign of a queue.
const FIRST_SLOWDOWN: f64 = 1.02;
/// For how many seconds after a client has given up a pod declines requests from other clusters at the first sign of a
/// queue.
const ABANDONMENT_MEMORY: f64 = 2.0;
/// The weight of one response in the recent latency.
const RECENT_WEIGHT: f64 = 0.25;
/// The first requests are samples whatever is in flight, because nothing tells yet which would wait.
const FIRST_SAMPLES: u32 = 8;
/// The number of samples from which the usual latency is accurate enough to detect a queue.
const SAMPLES_MIN: u32 = FIRST_SAMPLES / 2;
/// Maximum number of requests in flight up to which an application accepts requests from other clusters while it has
/// fewer than [`SAMPLES_MIN`] samples. Such an application may never answer.
const UNPROVEN_IN_FLIGHT: f64 = 2.0;
/// With this many samples the usual latency is established. No later sample weighs more than one of them.
const ESTABLISHED_SAMPLES: u32 = 24;
/// The time over which the usual latency follows a change.
const LATENCY_MEMORY: f64 = 120.0;
/// After this time without a sample, the queue is emptied to get one.
const SAMPLE_INTERVAL: f64 = 10.0;
/// The same while the usual latency is not established.
const FIRST_SAMPLE_INTERVAL: f64 = 1.0;
/// A request counts for one or two periods of at least this length. It is then taken for a long poll or a stream.
const PERIOD_MIN: f64 = 5.0;
/// The same while later requests are answered in time, which shows that the older ones are no queue.
const OVERTAKEN_PERIOD_MIN: f64 = 0.5;
/// A long poll takes at least this many times the tolerated latency. Shorter waits are the tail of ordinary requests.
const LONG_POLL_FACTOR: f64 = 20.0;
/// How long a caller is exempt from the limit after its request has overtaken the others.
const EXEMPTION: f64 = 2.0;
/// The most callers that are exempt.
const EXEMPT_MAX: usize = 64;

/// How the wait for an application's response has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// The application has responded with any status but a server error or 429.
    Served,
    /// The application has responded with a server error or 429, or the connection has broken.
    Failed,
    /// The client has left.
    Abandoned,
    /// The request has failed for a reason that says nothing about the application's load.
    Void,
}

impl Answer {
    /// Judges a response by its HTTP status, or the equivalent of its gRPC status.
    pub fn of_status(status: u16) -> Self {
        if matches!(status, 429 | 500..) { Self::Failed } else { Self::Served }
    }
}

/// One request that waits for its response.
#[derive(Debug, Clone, Copy)]
pub struct Ticket {
    began_at: f64,
    period: u64,
    is_sample: bool,
    pub(super) caller: Caller,
    is_at_limit: bool,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    /// The requests of the current period, and of the one before.
    in_flight: [u32; 2],
    period: u64,
    period_began_at: f64,
    /// The last period with a request that was answered in time.
    timely_period: Option<u64>,
    /// Responses a second, as of `served_at`.
    rate: f64,
    served_at: f64,
    /// Since when requests have been in flight without any response.
    silent_since: f64,
    recent_latency: f64,
    /// When a client last left before its response.
    abandoned_at: Option<f64>,
    /// The limit holds until then, although responses are fast. An emptied queue would otherwise overflow.
    limited_until: f64,
    /// The mean latency of samples: requests that had nothing to wait for. A long overload would raise any other mean.
    usual_latency: f64,
    samples: u32,
    open_samples: u32,
    sample_began_at: f64,
    sample_ended_at: f64,
    /// Until when callers are known not to wait: the requests in flight are the slow ones of others, such as reports.
    exempt: BTreeMap<u64, f64>,
}

impl Queue {
    pub(super) fn is_full(&mut self, caller: Caller, now: f64) -> bool {
        if caller.visit == Visit::RemoteInHurry {
            self.abandoned_at = Some(now);
        }

        let in_flight = self.in_flight(now);
        if self.samples < SAMPLES_MIN {
            return caller.visit.is_remote() && in_flight >= UNPROVEN_IN_FLIGHT;
        }

        if self.has_no_room_to_spare(caller.visit, in_flight, now) {
            return true;
        }

        let tolerated = self.tolerated_latency();
        // A burst that is answered as quickly as usual is no queue.
        let is_late = self.recent_latency > tolerated || now - self.silent_since > tolerated;
        if !(is_late || now < self.limited_until) || self.exempt.get(&caller.id).is_some_and(|until| now < *until) {
            return false;
        }

        let rate = self.rate(now);
        let interval = if self.samples < ESTABLISHED_SAMPLES { FIRST_SAMPLE_INTERVAL } else { SAMPLE_INTERVAL };
        let needs_sample = now - self.sample_began_at > interval;
        let limit = if needs_sample { rate * self.usual_latency / 2.0 } else { self.limit(rate) };
        if in_flight > limit && is_late {
            self.limited_until = now + self.rate_memory();
        }
        in_flight > limit
    }

    /// Whether to decline a request that can be served elsewhere, because there is a first sign of a queue.
    ///
    /// Under a tight timeout, a little more load can make all requests of a pod late. That risk is not worth taking to
    /// relieve a failing local pod, nor for another cluster while callers are giving up.
    fn has_no_room_to_spare(&self, visit: Visit, in_flight: f64, now: f64) -> bool {
        let is_careful = match visit {
            Visit::Chosen => false,
            Visit::StandIn => true,
            Visit::Remote | Visit::RemoteInHurry => self.abandoned_at.is_some_and(|at| now < at + ABANDONMENT_MEMORY),
        };

        is_careful
            && self.recent_latency > FIRST_SLOWDOWN * self.usual_latency
            && in_flight >= (self.rate(now) * self.usual_latency).max(1.0)
    }

    pub(super) fn usual_latency(&self) -> f64 {
        self.usual_latency
    }

    fn tolerated_latency(&self) -> f64 {
        TOLERATED_SLOWDOWN * self.usual_latency + TOLERATED_DELAY
    }

    /// Random arrivals vary by the square root of their mean.
    fn limit(&self, rate: f64) -> f64 {
        2.0 + rate * self.tolerated_latency() + 2.0 * (rate * self.usual_latency).sqrt()
    }

    pub(super) fn begin(&mut self, caller: Caller, now: f64) -> Ticket {
        let in_flight = self.in_flight(now);
        if in_flight == 0.0 {
            self.silent_since = now;
        }
        let rate = self.rate(now);
        let is_sample = in_flight == 0.0
            || self.samples.saturating_add(self.open_samples) < FIRST_SAMPLES
            || in_flight + 1.0 <= rate * self.usual_latency;
        if is_sample {
            self.open_samples += 1;
            self.sample_began_at = now;
        }
        self.in_flight[0] += 1;
        Ticket {
            began_at: now,
            period: self.period,
            is_sample,
            caller,
            is_at_limit: in_flight + 1.0 > self.limit(rate),
        }
    }

    pub(super) fn end(&mut self, ticket: Ticket, answer: Answer, now: f64) {
        match self.period - ticket.period {
            0 => self.in_flight[0] -= 1,
            1 => self.in_flight[1] -= 1,
            _ => {}
        }
        self.open_samples -= u32::from(ticket.is_sample);

        if answer == Answer::Abandoned {
            self.abandoned_at = Some(now);
        }
        if answer != Answer::Served {
            return;
        }

        let latency = now - ticket.began_at;
        self.rate = self.rate(now) + 1.0 / self.rate_memory();
        self.served_at = now;
        self.silent_since = now;

        // Much later requests were answered in time, so this was a long poll. Its latency says nothing about load.
        if self.timely_period > Some(ticket.period + 1) && latency > LONG_POLL_FACTOR * self.tolerated_latency() {
            self.exempt.remove(&ticket.caller.id);
            return;
        }

        self.recent_latency += (latency - self.recent_latency) * RECENT_WEIGHT;
        if latency > self.tolerated_latency() {
            self.exempt.remove(&ticket.caller.id);
        } else {
            self.timely_period = self.timely_period.max(Some(ticket.period));
            if ticket.is_at_limit {
                self.exempt(ticket.caller.id, now);
            }
        }

        if ticket.is_sample {
            self.add_sample(latency, now);
        }
    }

    fn exempt(&mut self, caller: u64, now: f64) {
        if self.exempt.insert(caller, now + EXEMPTION).is_none() {
            self.exempt.retain(|_, until| now < *until);
        }
        if self.exempt.len() > EXEMPT_MAX {
            self.exempt.remove(&caller);
        }
    }

    fn add_sample(&mut self, latency: f64, now: f64) {
        self.samples = self.samples.saturating_add(1);
        let by_time = ((now - self.sample_ended_at) / LATENCY_MEMORY).min(1.0 / f64::from(ESTABLISHED_SAMPLES));
        self.usual_latency += (latency - self.usual_latency) * by_time.max(1.0 / f64::from(self.samples));
        self.sample_ended_at = now;
    }

    fn in_flight(&mut self, now: f64) -> f64 {
        let shortest = if self.timely_period == Some(self.period) { OVERTAKEN_PERIOD_MIN } else { PERIOD_MIN };
        let length = shortest.max(8.0 * self.usual_latency);
        let age = now - self.period_began_at;
        if age >= length {
            let is_next = age < 2.0 * length.max(PERIOD_MIN);
            self.in_flight = [0, if is_next { self.in_flight[0] } else { 0 }];
            self.period += if is_next { 1 } else { 2 };
            self.period_began_at = now;
        }
        f64::from(self.in_flight[0] + self.in_flight[1])
    }

    fn rate(&self, now: f64) -> f64 {
        self.rate * ((self.served_at - now) / self.rate_memory()).exp()
    }

    fn rate_memory(&self) -> f64 {
        (4.0 * self.usual_latency).max(1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slow_requests_of_one_caller_do_not_move_the_fast_ones_of_another() {
        let mut queue = Queue::default();
        let mut open: Vec<(u32, Ticket)> = Vec::new();
        let mut declined = [0, 0];
        for millisecond in 0..30_000 {
            let now = f64::from(millisecond) / 1000.0;
            open.extract_if(.., |it| it.0 == millisecond).for_each(|it| queue.end(it.1, Answer::Served, now));
            for (id, from, every, takes) in [(0, 0, 100, 10), (1, 5000, 130, 3000)] {
                if millisecond < from || millisecond % every != 0 {
                    continue;
                }
                let caller = Caller { id, visit: Visit::Chosen };
                if queue.is_full(caller, now) {
                    declined[id as usize] += 1;
                } else {
                    open.push((millisecond + takes, queue.begin(caller, now)));
                }
            }
        }
        assert!(declined[0] <= 3 && declined[1] > 0, "{declined:?}");
    }
}
