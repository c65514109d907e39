//! `WanCongestion`: how much may be in flight on a connection over a wide area network.
//!
//! After BBRv3 (draft-ietf-ccwg-bbr), fitted to a transport that paces at 1.25 windows per smoothed RTT and takes only
//! a window from its controller. A window of one bandwidth-delay product (BDP, rate times RTT) clocks itself: as much
//! is sent as is acknowledged, and pacing only smoothes bursts.
//!
//! * **The rate** is the largest delivery rate of recent rounds; application-limited rounds never lower it.
//! * **The RTT** is that of rounds in which this connection kept its part of the queue empty.
//! * **Loss** while little is in flight is random and costs nothing; loss beyond that lowers a ceiling.
//!
//! It doubles the window each round until a queue builds up, the rate stops growing, or a queue overflows; drains the
//! queue; then *cruises* a little above the BDP. Every dozen rounds it probes for bandwidth (*up*) with a quarter more,
//! and drains the queue (*low*) afterwards to measure the RTT without it.
//!
//! Most responses end before a round can measure them. They are measured as packet trains, and the connections of a path share
//! their estimates: see [`short_transfers`].
//!
//! Pure: time is an argument. Start reading at [`WanCongestion::handle_acks_end`].

mod loss;
mod path_memory;
mod phase;
mod rate;
mod rtt;
mod short_transfers;
#[cfg(test)]
mod simulation;
#[cfg(test)]
mod tests;
mod train;

use std::time::{Duration, Instant};

use loss::LossModel;
use path_memory::PathSlot;
pub use path_memory::{PathMemory, WeakPathMemory};
use phase::{Drain, Phase};
use rate::{AckAggregation, DeliveryState, MeanRtt, RateFilter, Round};
use rtt::{RecentMinRtt, RttEstimator};
use train::Train;

/// The first window. RFC 9002, section 7.2, has ten packets; between gateways that costs a download nearly two round trips.
const INITIAL_PACKETS: u64 = 32;
/// The window after persistent congestion.
const RESTART_PACKETS: u64 = 10;
/// What a packet counts for at most in these two, in bytes.
const COMMON_PACKET: u64 = 1_472;
/// The minimum window.
const MIN_WINDOW_PACKETS: u64 = 4;
/// The maximum number of windows that the transport's pacer sends in one round trip.
const PACING_GAIN: f64 = 1.25;
/// The window over the BDP while cruising: it must be above one, so that the rate can grow where possible.
const CRUISE_GAIN: f64 = 1.1;
/// Added to the RTT for short paths, on which timers and processes are a large part of it.
const RTT_SLACK: Duration = Duration::from_millis(1);
/// The minimum time of sending that the window covers, because a busy peer takes a few milliseconds to answer on any
/// path.
const WINDOW_TIME_MIN: Duration = Duration::from_millis(4);
/// Acknowledgements come for every second packet, and a packet is sent only if the window exceeds what is in flight then.
const SLACK_PACKETS: u64 = 3;
/// Maximum allowance for ACK aggregation, over the BDP.
const MAX_ACK_AGGREGATION: f64 = 0.3;
const PROBE_UP_GAIN: f64 = 1.25;
const DRAIN_GAIN: f64 = 0.85;
/// A drain phase ends when this part of its window has measured the RTT.
const DRAIN_MEASURED_DIVISOR: u64 = 4;
/// Or so many samples have, where the application sends little.
const DRAIN_SAMPLES: u32 = 64;
/// Up to this part of the BDP this connection has no queue.
const NO_QUEUE_GAIN: f64 = 0.92;
/// While probing the minimum RTT.
const PROBE_RTT_GAIN: f64 = 0.5;
const PROBE_RTT_DURATION: Duration = Duration::from_millis(200);
/// Rounds of a bandwidth probe: what is sent in the first is acknowledged in the second.
const PROBE_UP_ROUNDS: u32 = 2;
/// Rounds of cruising, and how many more there may be, so that connections do not probe in step.
const CRUISE_ROUNDS: u32 = 8;
const CRUISE_ROUNDS_JITTER: u32 = 5;
/// Rounds of cruising after startup.
const FIRST_CRUISE_ROUNDS: u32 = 2;
/// The fraction of the estimated rate below which a measured rate counts as far lower.
const SLOWER_FACTOR: f64 = 0.8;
/// Consecutive rounds with a queue and a far lower rate, until the lower rate is accepted.
const SLOWER_ROUNDS: u32 = 3;
/// Consecutive rounds in which a queue overflows while this connection cruises, before it gives way: one or two are the
/// bandwidth probe of another.
const OVERFLOW_ROUNDS: u32 = 3;
/// Packets lost in a round, a quarter of all, that end startup before the end of the round.
const STARTUP_LOSS_PACKETS: u64 = 16;
/// So small a part of the window is sent without pacing when acknowledgements free it: 7 ms of a path of 80 ms.
const BURST_DIVISOR: u64 = 12;
/// With so many windows a pacer's bursts of 2 ms are longer than that.
const BURST_WINDOWS: u64 = 8;
/// The multiple of the window that the pacer is given while a train is behind, so that the train catches up with the
/// next burst.
const CATCH_UP_WINDOWS: u64 = 3;
/// Packets that quinn sends before it reports them.
const UNREPORTED_PACKETS: u64 = 10;
/// Round trips after a packet has overtaken others in which these are declared lost.
const SPURIOUS_ROUNDS: u32 = 2;
/// Minimum RTT samples for a mean.
const MIN_RTT_SAMPLES: u32 = 8;

/// A congestion controller for one connection.
#[derive(Debug, Clone)]
pub struct WanCongestion {
    /// Bytes of the largest packet.
    packet: u64,
    /// Bytes sent and neither acknowledged nor lost, at most.
    in_flight: u64,
    window: u64,
    phase: Phase,
    round: Round,
    /// Maximum bytes in flight in the round before, in which most of what is lost now was sent.
    in_flight_before: u64,
    delivered: DeliveryState,
    /// The newest of the packets that are acknowledged together, and the bytes of all.
    batch: Option<(Instant, u64)>,
    rate: RateFilter,
    ack_aggregation: AckAggregation,
    /// The rate of the last round; zero if the application paused in it.
    last_rate: f64,
    /// Consecutive rounds with a far lower rate than estimated.
    slower_rounds: u32,
    /// Consecutive rounds in which a queue overflowed.
    overflow_rounds: u32,
    rtt: RttEstimator,
    /// Recent RTTs: the mean of a round is too late while the window doubles.
    recent_min_rtt: RecentMinRtt,
    losses: LossModel,
    /// Until then packets are declared lost because another has overtaken them, not because of a queue.
    spurious_until: Instant,
    /// The train that is being sent or measured.
    train: Option<Train>,
    path: PathSlot,
    /// Whether its last estimate told the path's other connections that it is busy.
    has_published_busy: bool,
    /// When the application last had nothing to send.
    app_limited_at: Instant,
    /// The connection's random seed, which also identifies it among the connections of its path.
    seed: u64,
    /// The state of a random number generator.
    rng_state: u64,
}

/// The estimates of a controller, for debug pages and tests.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct CongestionSnapshot {
    /// `startup`, `low`, `cruise` or `up`.
    pub phase: &'static str,
    /// Bytes per second that the path delivers.
    pub rate: f64,
    /// The RTT without a queue of this connection.
    pub round_trip: Duration,
    /// The share of packets lost at random.
    pub random_loss: f64,
}

impl WanCongestion {
    /// A new connection, with its maximum packet size. Connections with different seeds do not probe in step.
    pub fn new(now: Instant, packet: u16, seed: u64) -> Self {
        let packet = u64::from(packet).max(1);
        let delivered = DeliveryState { bytes: 0, at: now, newest_sent: now };
        Self {
            packet,
            in_flight: 0,
            window: INITIAL_PACKETS * packet.min(COMMON_PACKET),
            phase: Phase::Startup { best: 0.0, flat: 0 },
            round: Round::begin(now, delivered, 0),
            in_flight_before: 0,
            delivered,
            batch: None,
            rate: RateFilter::default(),
            ack_aggregation: AckAggregation::new(now),
            last_rate: 0.0,
            slower_rounds: 0,
            overflow_rounds: 0,
            rtt: RttEstimator::new(now),
            recent_min_rtt: RecentMinRtt::new(now),
            losses: LossModel::default(),
            spurious_until: now,
            train: None,
            path: PathSlot::default(),
            has_published_busy: false,
            app_limited_at: now,
            seed,
            rng_state: seed | 1,
        }
    }

    /// Makes this controller and all its clones share estimates with the other connections that use `path`.
    pub fn join(&self, path: PathMemory) {
        self.path.set(path);
    }

    /// Bytes that may be in flight.
    pub fn window(&self) -> u64 {
        self.window
    }

    /// The window to show to a transport that also paces by it. While there is room for just a short burst it is a multiple,
    /// so that one batch of acknowledgements is answered at once. quinn's pacer would need a timer every 2 ms, and
    /// what it may send is lost whenever that is late. The room is for all that quinn sends before [`Self::handle_sent`].
    ///
    /// A train has no acknowledgements to clock it, so the pacer also gets a larger window while late timers keep a
    /// train behind.
    pub fn window_for_pacer(&self) -> u64 {
        let room = self.window.saturating_sub(self.in_flight);
        let is_short_burst = (UNREPORTED_PACKETS * self.packet + 1..=self.window / BURST_DIVISOR).contains(&room);
        let is_behind = room > UNREPORTED_PACKETS * self.packet && self.train.as_ref().is_some_and(Train::is_behind);

        if is_short_burst {
            self.window * BURST_WINDOWS
        } else if is_behind {
            self.window * CATCH_UP_WINDOWS
        } else {
            self.window
        }
    }

    /// The first window of a connection, in bytes.
    pub fn initial_window(&self) -> u64 {
        INITIAL_PACKETS * self.packet.min(COMMON_PACKET)
    }

    /// The current estimates of the path.
    pub fn snapshot(&self) -> CongestionSnapshot {
        CongestionSnapshot {
            phase: self.phase.as_str(),
            rate: self.rate.get(),
            round_trip: self.rtt.base_rtt(),
            random_loss: self.losses.random_loss(),
        }
    }

    /// The maximum packet size has changed.
    pub fn handle_mtu(&mut self, packet: u16) {
        self.packet = u64::from(packet).max(1);
        self.window = self.window.max(MIN_WINDOW_PACKETS * self.packet);
    }

    /// Bytes were sent.
    pub fn handle_sent(&mut self, now: Instant, bytes: u64) {
        if self.in_flight == 0 {
            // Idle time is not part of a round.
            self.delivered = DeliveryState { at: now, newest_sent: now, ..self.delivered };
            self.round = Round::begin(now, self.delivered, 0);
        }
        self.send_in_train(now, bytes);
        self.in_flight += bytes;
        self.round.in_flight_max = self.round.in_flight_max.max(self.in_flight);
    }

    /// A packet was acknowledged; [`Self::handle_acks_end`] follows the last one of those acknowledged together.
    pub fn handle_ack(&mut self, now: Instant, sent: Instant, bytes: u64) {
        self.delivered.bytes += bytes;
        self.delivered.at = now;
        self.round.acked += bytes;
        self.losses.acked(sent, bytes);
        if let Some(train) = &mut self.train {
            train.handle_ack(now, sent, bytes);
        }
        let (newest, sum) = self.batch.unwrap_or((sent, 0));
        self.batch = Some((newest.max(sent), sum + bytes));
    }

    /// Packets were declared lost, or with no bytes: marked. `sent` is when the newest of them was sent. `persistent`
    /// is RFC 9002's persistent congestion: nothing got through for a while.
    pub fn handle_loss(&mut self, now: Instant, sent: Instant, bytes: u64, persistent: bool) {
        self.in_flight = self.in_flight.saturating_sub(bytes);
        if now < self.spurious_until && bytes > 0 && !persistent {
            return;
        }
        self.round.lost += bytes;
        self.round.marked |= bytes == 0;
        self.losses.lost(sent, bytes);
        let bursts = self.round.lost > STARTUP_LOSS_PACKETS * self.packet && self.round.lost * 3 > self.round.acked;
        if bursts && matches!(self.phase, Phase::Startup { .. }) && self.rate.get() > 0.0 {
            self.enter_drain(now, DRAIN_GAIN);
            self.set_window();
        }
        if persistent {
            self.start_again(now);
        }
    }

    /// All packets that were acknowledged together have been reported; `in_flight` bytes remain. `app_limited`: there
    /// was nothing to send.
    pub fn handle_acks_end(&mut self, now: Instant, in_flight: u64, app_limited: bool) {
        self.in_flight = in_flight;
        let Some((newest, bytes)) = self.batch.take() else { return };

        if !matches!(self.phase, Phase::Startup { .. }) {
            self.ack_aggregation.take(now, bytes, self.rate.get());
        }

        // Packets acknowledged out of order do not measure the RTT of the path.
        let rtt = now.saturating_duration_since(newest);
        let is_in_order = newest >= self.delivered.newest_sent;
        self.delivered.newest_sent = self.delivered.newest_sent.max(newest);
        if self.rtt.has_overtaken(now, rtt) {
            self.spurious_until = now + self.rtt.base_rtt() * SPURIOUS_ROUNDS;
        } else if is_in_order {
            self.round.rtt.take(rtt);
            self.recent_min_rtt.take(now, rtt, self.rtt.min_rtt() / 4);
            if let Phase::Drain(low) = &mut self.phase
                && low.drained_at.is_some_and(|settled| newest >= settled)
            {
                low.rtt.take(rtt);
                low.acked += bytes;
            }
        }

        if app_limited {
            self.app_limited_at = now;
        }
        self.round.app_limited |= app_limited;
        let is_half_used = self.round.in_flight_max.max(self.in_flight_before) * 2 > self.window;
        if matches!(self.phase, Phase::Startup { .. }) && (!app_limited || is_half_used) {
            self.window += bytes;
        }

        if now < self.spurious_until {
            self.train = None;
        }
        self.judge_train(now, app_limited);

        let waits = match self.phase {
            Phase::Startup { .. } => self.recent_min_rtt.get().is_some_and(|rtt| self.rtt.indicates_queue(rtt, true)),
            _ => self.round.rtt.get(MIN_RTT_SAMPLES).is_some_and(|mean| self.rtt.indicates_queue(mean, false)),
        };
        // A queue while little of this connection is in flight is not its own.
        let waits = waits && self.uses_window(&self.round);

        if newest >= self.round.started {
            self.end_round(now);
        }
        if app_limited {
            self.publish_rest();
        }
        self.within_round(now, waits);
        self.set_window();
    }

    /// Whether a round has used the window.
    fn uses_window(&self, round: &Round) -> bool {
        !round.app_limited || round.in_flight_max * 2 >= self.window
    }

    /// Transitions that do not wait for the end of a round.
    fn within_round(&mut self, now: Instant, waits: bool) {
        match &mut self.phase {
            Phase::Startup { .. } if waits => {
                let least = self.rtt.min_rtt() / 4;
                if self.round.age(now) >= least {
                    self.rate.take(self.round.rate(self.delivered, least));
                }
                self.enter_drain(now, DRAIN_GAIN);
            }
            Phase::ProbeUp { rounds, .. } if waits && *rounds >= 1 => self.enter_drain(now, DRAIN_GAIN),
            Phase::Drain(low) => {
                if low.drained_at.is_none() && self.in_flight <= low.window {
                    low.drained_at = Some(now);
                    self.losses.enter_drained(now);
                }
                let hold = if low.probes_rtt { PROBE_RTT_DURATION } else { Duration::ZERO };
                let held = low.drained_at.is_some_and(|settled| now.saturating_duration_since(settled) >= hold);
                // Not by samples alone: a peer that receives in batches acknowledges only some twenty times a round.
                let is_measured = low.acked >= low.window / DRAIN_MEASURED_DIVISOR || low.rtt.count >= DRAIN_SAMPLES;
                if held
                    && is_measured
                    && let Some(mean) = low.rtt.get(2)
                {
                    let (searches, first) = (low.probes_rtt, low.after_startup);
                    self.rtt.record_drained(now, mean, searches);
                    self.losses.leave_drained(now);
                    self.losses.fade(self.packet);
                    self.enter_cruise(first);
                }
            }
            Phase::Startup { .. } | Phase::ProbeUp { .. } | Phase::Cruise { .. } => {}
        }
    }

    fn end_round(&mut self, now: Instant) {
        let next = Round::begin(now, self.delivered, self.in_flight);
        let round = std::mem::replace(&mut self.round, next);
        let rate = round.rate(self.delivered, self.rtt.min_rtt());
        let mean = round.rtt.get(1);
        let waits = mean.is_some_and(|mean| self.rtt.indicates_queue(mean, false));
        let excess = self.losses.excess(&round, self.packet);

        // A connection that fills a queue has enough to send.
        let app_limited = round.app_limited && !(waits && self.uses_window(&round));
        // The round in which a transfer begins only waits for its first acknowledgement.
        let is_empty = round.acked + round.lost < (MIN_WINDOW_PACKETS * self.packet).min(self.window / 4);
        let has_pause = is_empty || round.measures_from() <= self.app_limited_at;
        let app_limited = app_limited || (has_pause && !round.app_limited);

        if let Some(mean) = mean {
            self.rtt.record_round(now, mean, round.rtt.count, app_limited);
        }
        let before = self.last_rate;
        self.last_rate = if has_pause { 0.0 } else { rate };
        if !app_limited || rate > self.rate.get() {
            self.rate.take(rate);
        }
        if !app_limited {
            self.publish_estimate(now);
        }

        let in_flight = self.in_flight_before.max(MIN_WINDOW_PACKETS * self.packet);
        self.in_flight_before = round.in_flight_max;

        match &mut self.phase {
            Phase::Startup { best, flat } if !app_limited => {
                if rate >= *best * 1.25 {
                    (*best, *flat) = (rate, 0);
                } else {
                    *flat += 1;
                    if *flat >= 3 || excess.is_some() {
                        self.enter_drain(now, DRAIN_GAIN);
                    }
                }
                return;
            }
            Phase::Startup { .. } => return,
            Phase::Drain(_) | Phase::Cruise { .. } | Phase::ProbeUp { .. } => {}
        }

        self.overflow_rounds = if excess.is_some() { self.overflow_rounds + 1 } else { 0 };
        // A short transfer is paced faster than the link, and ends before its overflow could last several rounds.
        let own = !matches!(self.phase, Phase::Cruise { .. }) || self.overflow_rounds >= OVERFLOW_ROUNDS || app_limited;
        if let Some(excess) = excess
            && own
        {
            self.losses.lower_ceiling(in_flight, excess, DRAIN_GAIN * self.bdp());
        }
        if (in_flight as f64) < NO_QUEUE_GAIN * self.bdp() {
            self.losses.record_drained_round(&round);
        }

        if !app_limited {
            self.end_full_round(now, (before, rate), waits || excess.is_some(), excess.is_some());
        }
    }

    /// Ends a round that had enough to send.
    fn end_full_round(&mut self, now: Instant, (before, rate): (f64, f64), congested: bool, overflowed: bool) {
        let known = self.rate.get();
        self.slower_rounds = if congested && rate < SLOWER_FACTOR * known { self.slower_rounds + 1 } else { 0 };
        let target = self.target();

        match &mut self.phase {
            Phase::Cruise { .. } | Phase::ProbeUp { .. } if self.slower_rounds >= SLOWER_ROUNDS => {
                self.slower_rounds = 0;
                self.rate.reset(rate.max(before));
                self.enter_drain(now, DRAIN_GAIN);
            }
            Phase::Cruise { left, from } => {
                *left = left.saturating_sub(1);
                let grows = known > *from * 1.2;
                if self.rtt.is_stale(now, self.app_limited_at) {
                    self.enter_drain(now, PROBE_RTT_GAIN);
                } else if *left == 0 || grows {
                    self.rate.next_cycle();
                    self.ack_aggregation.next_cycle();
                    self.enter_probe_up(false);
                }
            }
            Phase::ProbeUp { .. } if overflowed => self.enter_drain(now, DRAIN_GAIN),
            Phase::ProbeUp { rounds, from, required_growth: enough, repeated: again } => {
                *rounds += 1;
                if *rounds >= PROBE_UP_ROUNDS {
                    let (grew, again) = (known >= *from * *enough, *again);
                    self.losses.raise_ceiling(target);
                    match (grew, again) {
                        (true, true) => {
                            self.phase = Phase::Startup { best: known, flat: 0 };
                            self.losses.forget_ceiling();
                        }
                        (true, false) => self.enter_probe_up(true),
                        (false, _) => self.enter_drain(now, DRAIN_GAIN),
                    }
                }
            }
            Phase::Startup { .. } | Phase::Drain(_) => {}
        }
    }

    fn enter_drain(&mut self, now: Instant, gain: f64) {
        let recent = if self.last_rate > 0.0 { self.last_rate * 1.1 } else { f64::MAX };
        let rate = self.rate.get().min(recent);
        let window = (self.bdp_at(rate) * gain) as u64 + self.packet;
        let window = window.max(MIN_WINDOW_PACKETS * self.packet);
        self.losses.leave_drained(now);
        let (searches, first) = (gain < DRAIN_GAIN, matches!(self.phase, Phase::Startup { .. }));
        self.phase = Phase::Drain(Drain {
            window,
            probes_rtt: searches,
            after_startup: first,
            drained_at: None,
            rtt: MeanRtt::default(),
            acked: 0,
        });
    }

    fn enter_probe_up(&mut self, again: bool) {
        let enough = self.losses.growth(self.target(), PROBE_UP_GAIN);
        self.phase = Phase::ProbeUp { rounds: 0, from: self.rate.get(), required_growth: enough, repeated: again };
    }

    fn enter_cruise(&mut self, first: bool) {
        self.rng_state = self.rng_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let more = u32::try_from(self.rng_state >> 33).unwrap_or(0) % CRUISE_ROUNDS_JITTER;
        let left = match (first, self.losses.is_shallow()) {
            (true, _) => FIRST_CRUISE_ROUNDS,
            (false, false) => CRUISE_ROUNDS + more,
            (false, true) => 2 * (CRUISE_ROUNDS + more),
        };
        self.phase = Phase::Cruise { left, from: self.rate.get() };
    }

    /// Nothing got through for a while: the path may have changed.
    fn start_again(&mut self, now: Instant) {
        self.losses.leave_drained(now);
        self.losses.forget_ceiling();
        self.rate.reset(0.0);
        (self.last_rate, self.slower_rounds) = (0.0, 0);
        self.window = RESTART_PACKETS * self.packet.min(COMMON_PACKET);
        self.phase = Phase::Startup { best: 0.0, flat: 0 };
        self.train = None;
        self.publish_estimate(now);
    }

    /// The BDP, and a little more.
    fn target(&self) -> f64 {
        let in_flight = |rtt: Duration| self.rate.get() * rtt.as_secs_f64() / (1.0 - self.losses.random_loss());
        let path = in_flight(self.rtt.base_rtt());
        // Two packets are acknowledged together anyway.
        let aggregated = (self.ack_aggregation.most() - (2 * self.packet) as f64).min(MAX_ACK_AGGREGATION * self.bdp());
        // Either keeps the path busy and lets the rate grow; their sum would only wait in the queue.
        let room = aggregated.max((CRUISE_GAIN - 1.0) * path);
        let slack = WINDOW_TIME_MIN.saturating_sub(self.rtt.base_rtt()).max(RTT_SLACK);

        path + room + in_flight(slack) + (SLACK_PACKETS * self.packet) as f64
    }

    /// The estimated BDP without a queue.
    fn bdp(&self) -> f64 {
        self.bdp_at(self.rate.get())
    }

    fn bdp_at(&self, rate: f64) -> f64 {
        rate * self.rtt.min_rtt().as_secs_f64() / (1.0 - self.losses.random_loss())
    }

    fn set_window(&mut self) {
        let window = match &self.phase {
            Phase::Startup { .. } => return,
            Phase::Drain(low) => low.window as f64,
            Phase::Cruise { .. } => self.losses.bound(self.target(), false),
            Phase::ProbeUp { .. } => self.losses.bound(self.target() * PROBE_UP_GAIN, true),
        };
        self.window = (window as u64).max(MIN_WINDOW_PACKETS * self.packet);
    }
}
