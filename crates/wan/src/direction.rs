//! One direction of the link, for packets that may pass: loss, duplication, the queue of the rate, then the delay.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::time::Instant;

use crate::counters::{Counters, DropReason};
use crate::lateness::Histogram;
use crate::random::RandomStreams;
use crate::spec::Conditions;

/// The most bytes, with [`PACKET_COST`] for each packet, that are in flight in one direction at a time: two seconds at
/// 1 Gbit/s.
pub const BACKLOG_MAX: usize = 256 << 20;
/// The cost of a packet in addition to its bytes.
const PACKET_COST: usize = 128;

/// See the module.
#[derive(Debug)]
pub(crate) struct Direction {
    conditions: Conditions,
    random: RandomStreams,
    pub(crate) counters: Counters,
    pub(crate) lateness: Histogram,
    /// Packets that wait for the rate, the first of which is being sent.
    waiting: VecDeque<Vec<u8>>,
    waiting_bytes: u64,
    /// When the first of `waiting` is sent.
    sent_at: Option<Instant>,
    /// Packets in flight, the next to arrive on top.
    in_transit: BinaryHeap<Reverse<PacketInTransit>>,
    in_transit_cost: usize,
    /// Numbers packets in the order in which they left the queue, which decides between equal arrivals.
    next_number: u64,
}

#[derive(Debug)]
struct PacketInTransit {
    arrives: Instant,
    number: u64,
    packet: Vec<u8>,
}

impl PartialEq for PacketInTransit {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for PacketInTransit {}

impl PartialOrd for PacketInTransit {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for PacketInTransit {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.arrives, self.number).cmp(&(other.arrives, other.number))
    }
}

impl Direction {
    pub(crate) fn new(conditions: Conditions, random: RandomStreams) -> Self {
        Self {
            conditions,
            random,
            counters: Counters::default(),
            lateness: Histogram::default(),
            waiting: VecDeque::new(),
            waiting_bytes: 0,
            sent_at: None,
            in_transit: BinaryHeap::new(),
            in_transit_cost: 0,
            next_number: 0,
        }
    }

    pub(crate) fn conditions(&self) -> &Conditions {
        &self.conditions
    }

    /// Applies to new packets, and its rate to those that wait; packets in flight are not affected.
    pub(crate) fn set(&mut self, now: Instant, conditions: Conditions) {
        self.advance(now);
        let rate_changed = self.conditions.rate != conditions.rate;
        self.conditions = conditions;
        if rate_changed {
            self.sent_at = self.waiting.front().map(|packet| now + self.sending_time(packet.len()));
            self.advance(now);
        }
    }

    /// A packet that may pass, which has been counted as received.
    pub(crate) fn handle_packet(&mut self, now: Instant, packet: Vec<u8>) {
        if self.random.loses(self.conditions.loss) {
            return self.counters.drop(DropReason::Loss, packet.len());
        }
        if self.random.loses_in_burst(self.conditions.burst_loss) {
            return self.counters.drop(DropReason::BurstLoss, packet.len());
        }
        self.advance(now);
        if self.random.duplicates(self.conditions.duplicate) {
            self.counters.duplicated.add(packet.len());
            self.enqueue(now, packet.clone());
        }
        self.enqueue(now, packet);
    }

    fn enqueue(&mut self, now: Instant, packet: Vec<u8>) {
        if self.conditions.rate.is_none() {
            return self.transmit(now, packet);
        }
        let length = packet.len() as u64;
        // An empty queue always accepts a packet, or one that is larger than the queue would never pass.
        if !self.waiting.is_empty() && self.waiting_bytes + length > self.conditions.queue_bytes() {
            return self.counters.drop(DropReason::Queue, packet.len());
        }
        if self.waiting.is_empty() {
            self.sent_at = Some(now + self.sending_time(packet.len()));
        }
        self.waiting_bytes += length;
        self.counters.queued.add(packet.len());
        self.waiting.push_back(packet);
    }

    fn sending_time(&self, bytes: usize) -> std::time::Duration {
        self.conditions.rate.map(|rate| rate.time_of(bytes)).unwrap_or_default()
    }

    /// Lets packets leave the queue that have been sent by `now`, each at its own time.
    fn advance(&mut self, now: Instant) {
        while let Some(sent_at) = self.sent_at.filter(|at| *at <= now) {
            let Some(packet) = self.waiting.pop_front() else { break };
            self.waiting_bytes -= packet.len() as u64;
            self.counters.queued.remove(packet.len());
            self.transmit(sent_at, packet);
            self.sent_at = self.waiting.front().map(|next| sent_at + self.sending_time(next.len()));
        }
    }

    fn transmit(&mut self, now: Instant, packet: Vec<u8>) {
        let cost = packet.len() + PACKET_COST;
        if self.in_transit_cost + cost > BACKLOG_MAX {
            return self.counters.drop(DropReason::Backlog, packet.len());
        }
        let overtakes = self.random.reorders(self.conditions.reorder);
        let delay = self.random.delay(self.conditions.delay.0, self.conditions.jitter.0);
        self.counters.reordered += u64::from(overtakes);
        self.counters.queued.add(packet.len());
        self.in_transit_cost += cost;
        self.next_number += 1;
        let arrives = if overtakes { now } else { now + delay };
        self.in_transit.push(Reverse(PacketInTransit { arrives, number: self.next_number, packet }));
    }

    /// When the next packet arrives, as far as is known by `now`.
    pub(crate) fn next_arrival(&mut self, now: Instant) -> Option<Instant> {
        self.advance(now);
        self.in_transit.peek().map(|Reverse(next)| next.arrives)
    }

    /// The next packet that has arrived by `now`.
    pub(crate) fn poll_deliver(&mut self, now: Instant) -> Option<Vec<u8>> {
        let due = self.next_arrival(now).is_some_and(|arrives| arrives <= now);
        let Reverse(PacketInTransit { arrives, packet, .. }) = if due { self.in_transit.pop()? } else { return None };
        self.in_transit_cost -= packet.len() + PACKET_COST;
        self.counters.queued.remove(packet.len());
        self.counters.delivered.add(packet.len());
        self.lateness.record(now.saturating_duration_since(arrives));
        Some(packet)
    }

    /// A delivered packet was not taken.
    pub(crate) fn handle_refused(&mut self, bytes: usize) {
        self.counters.delivered.remove(bytes);
        self.counters.drop(DropReason::Device, bytes);
    }

    /// The earliest time at which a packet can arrive.
    pub(crate) fn poll_timeout(&self) -> Option<Instant> {
        let arrives = self.in_transit.peek().map(|Reverse(next)| next.arrives);
        let Conditions { delay, jitter, reorder, .. } = &self.conditions;
        let least = if reorder.is_zero() { delay.0.saturating_sub(jitter.0) } else { std::time::Duration::ZERO };
        let leaves = self.sent_at.map(|at| at + least);
        arrives.into_iter().chain(leaves).min()
    }
}
