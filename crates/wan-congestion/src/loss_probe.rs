//! `LossProbe`: what a connection may send while nothing is acknowledged, although its congestion window is used up.
//!
//! QUIC sends two packets each time its probe timeout (PTO) expires, and doubles the timeout while nothing is acknowledged.
//! What is in flight when an outage begins uses the window up, so that nothing else is sent: after an outage of a minute the
//! next packets may come another minute later. Loss probes have a constant interval, and contain what waits to be sent.
//!
//! The first acknowledgement after an outage may be for a packet from before it. QUIC then takes the whole outage for a round
//! trip, and paces one window over many seconds. Until the smoothed RTT has recovered, the pacer is shown a larger window.

use std::time::{Duration, Instant};

/// The interval between loss probes.
pub const LOSS_PROBE_INTERVAL: Duration = Duration::from_millis(500);
/// Packets of one: a packet, or two that are sent together.
const PACKETS: u64 = 2;

/// The state of one connection.
#[derive(Debug, Clone)]
pub struct LossProbe {
    /// Bytes of the largest packet.
    packet: u64,
    /// Bytes sent and neither acknowledged nor lost, at most.
    in_flight: u64,
    /// When something was last sent.
    sent_at: Instant,
    /// When something was last acknowledged; before that, the start of the connection.
    acked_at: Instant,
    /// Smoothed RTT, without outages.
    rtt: Duration,
    inflated: Option<InflatedRtt>,
}

/// The transport's smoothed RTT, while it includes an outage.
#[derive(Debug, Clone, Copy)]
struct InflatedRtt {
    outage_ended: Instant,
    smoothed: Duration,
}

impl LossProbe {
    /// A new connection, with its maximum packet size.
    pub fn new(now: Instant, packet: u16) -> Self {
        Self { packet: packet.into(), in_flight: 0, sent_at: now, acked_at: now, rtt: Duration::ZERO, inflated: None }
    }

    /// The maximum packet size has changed.
    pub fn on_mtu_update(&mut self, packet: u16) {
        self.packet = packet.into();
    }

    /// Bytes were sent.
    pub fn on_sent(&mut self, now: Instant, bytes: u64) {
        self.sent_at = now;
        self.in_flight = self.in_flight.saturating_add(bytes);
    }

    /// A packet was acknowledged. `smoothed` is the transport's RTT before this sample.
    pub fn on_ack(&mut self, now: Instant, sent: Instant, smoothed: Duration) {
        let sample = now.saturating_duration_since(sent);
        let ends_outage = !self.rtt.is_zero() && self.is_silent(now) && sample >= self.ack_timeout();
        self.acked_at = now;
        let Some(outage_ended) = self.inflated.map(|it| it.outage_ended).or(ends_outage.then_some(now)) else {
            self.rtt = smoothed;
            return;
        };
        // RFC 9002, section 5.3.
        let smoothed = (smoothed * 7 + sample) / 8;
        let is_fresh = sent >= outage_ended;
        if is_fresh {
            self.rtt = sample;
        }
        let has_recovered = is_fresh && smoothed <= sample * 2;
        self.inflated = (!has_recovered).then_some(InflatedRtt { outage_ended, smoothed });
    }

    /// When something was last acknowledged; before that, the start of the connection.
    pub fn acked_at(&self) -> Instant {
        self.acked_at
    }

    /// The real RTT, while that of the transport includes an outage.
    pub fn corrected_rtt(&self) -> Option<Duration> {
        self.inflated.map(|_| self.rtt)
    }

    fn ack_timeout(&self) -> Duration {
        LOSS_PROBE_INTERVAL.max(self.rtt * 3)
    }

    fn is_silent(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.acked_at) >= self.ack_timeout()
    }

    /// Sets the bytes in flight after an acknowledgement.
    pub fn set_in_flight(&mut self, bytes: u64) {
        self.in_flight = bytes;
    }

    /// Bytes were declared lost.
    pub fn on_loss(&mut self, bytes: u64) {
        self.in_flight = self.in_flight.saturating_sub(bytes);
    }

    /// The current congestion window: that of the controller, or a little more than what is in flight when nothing was
    /// acknowledged for a while and nothing sent since the last loss probe.
    pub fn window(&self, now: Instant, window: u64) -> u64 {
        let is_due = self.is_silent(now) && now.saturating_duration_since(self.sent_at) >= LOSS_PROBE_INTERVAL;
        let window = if is_due { window.max(self.in_flight + PACKETS * self.packet + 1) } else { window };
        match self.inflated {
            // Only while there is room, so that the real window still limits what is in flight.
            Some(inflated) if self.in_flight + self.packet < window => {
                let factor = inflated.smoothed.as_micros() / self.rtt.as_micros().max(1);
                window.saturating_mul(u64::try_from(factor).unwrap_or(u64::MAX).max(1))
            }
            _ => window,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MTU: u64 = 1200;
    const WINDOW: u64 = 10 * MTU;

    /// Sends as much as allowed every 10 ms from 0 on, without acknowledgements from `hole` ms on; returns the
    /// milliseconds at which packets were sent after that.
    fn left(rtt_ms: u64, hole: u64, end: u64) -> Vec<u64> {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let (mut loss_probe, mut in_flight, mut log) = (LossProbe::new(start, 1200), 0, Vec::new());
        for ms in (0..end).step_by(10) {
            if ms < hole {
                in_flight = 0;
                loss_probe.on_ack(at(ms), at(ms.saturating_sub(rtt_ms)), Duration::from_millis(rtt_ms));
                loss_probe.set_in_flight(0);
            }
            while in_flight + MTU < loss_probe.window(at(ms), WINDOW) {
                in_flight += MTU;
                loss_probe.on_sent(at(ms), MTU);
                if ms >= hole {
                    log.push(ms);
                }
            }
        }
        log
    }

    #[test]
    fn a_packet_is_sent_every_half_second_while_nothing_is_acknowledged() {
        assert_eq!(left(80, 1_000, 2_900), [1_490, 1_990, 2_490], "the window was full at 990 ms");
    }

    #[test]
    fn a_long_rtt_is_no_outage() {
        assert_eq!(left(2_000, 1_000, 6_900), Vec::<u64>::new());
        assert_eq!(left(2_000, 1_000, 7_100), [6_990]);
    }

    #[test]
    fn an_acknowledgement_from_before_an_outage_does_not_slow_the_pacer() {
        let start = Instant::now();
        let rtt = Duration::from_millis(80);
        let mut loss_probe = LossProbe::new(start, 1200);
        loss_probe.on_ack(start + rtt, start, rtt);
        let mut now = start + Duration::from_secs(60);
        let mut sent = start;
        let mut smoothed = rtt;
        for _ in 0..50 {
            loss_probe.on_ack(now, sent, smoothed);
            smoothed = (smoothed * 7 + (now - sent)) / 8;
            assert!(loss_probe.corrected_rtt().map_or(smoothed <= rtt * 2, |it| it == rtt));
            loss_probe.set_in_flight(0);
            let paced_over = smoothed / u32::try_from(loss_probe.window(now, WINDOW) / WINDOW).unwrap();
            assert!((rtt..=rtt * 2).contains(&paced_over), "one window takes {paced_over:?}");
            loss_probe.on_sent(now, WINDOW);
            assert_eq!(loss_probe.window(now, WINDOW), WINDOW);
            assert!(loss_probe.window(now + LOSS_PROBE_INTERVAL, WINDOW) > WINDOW, "loss probes keep their interval");
            (sent, now) = (now, now + rtt);
        }
        assert!(loss_probe.inflated.is_none());
    }

    #[test]
    fn lost_bytes_are_not_in_flight() {
        let start = Instant::now();
        let mut loss_probe = LossProbe::new(start, 1200);
        loss_probe.on_sent(start, 5_000);
        loss_probe.on_loss(2_000);
        assert_eq!(loss_probe.window(start + LOSS_PROBE_INTERVAL, 1_000), 3_000 + 2_401);
        assert_eq!(loss_probe.window(start + LOSS_PROBE_INTERVAL, 9_000), 9_000, "never less than the controller says");
        assert_eq!(loss_probe.window(start, 1_000), 1_000);
    }
}
