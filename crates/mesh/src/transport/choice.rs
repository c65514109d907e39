//! `TransportChoice`: QUIC or, while UDP does not get through, TCP.
//!
//! QUIC goes first. When it is not connected after [`TCP_DELAY`], or all its connections are doubted, TCP is
//! tried as well. New flows take whichever is usable; after QUIC has failed, they return to it when it has been
//! usable for [`RETURN_AFTER`], or longer if it failed soon after the last return. The caller keeps trying QUIC all the
//! time.

use std::time::{Duration, Instant};

use serde::Serialize;

use crate::timers::{FLAP_WINDOW, RECOVERY_WAIT, RETURN_AFTER, RETURN_AFTER_MAX, TCP_DELAY};

/// The transport of streams between two gateways.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Transport {
    /// QUIC over UDP.
    Quic,
    /// HTTP/2 CONNECT over TLS over TCP.
    Tcp,
}

impl Transport {
    /// As in metrics and on debug pages.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Quic => "quic",
            Self::Tcp => "tcp",
        }
    }
}

/// What is known of the connections to one gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TransportObservation {
    /// A QUIC connection takes new flows.
    pub quic_usable: bool,
    /// Every QUIC connection that takes new flows is doubted.
    pub quic_suspect: bool,
    /// A TCP connection takes new flows.
    pub tcp_usable: bool,
    /// TCP was tried since it is needed, and did not connect.
    pub tcp_failed: bool,
}

/// Which transport the new flows to one gateway take.
#[derive(Debug, Clone)]
pub struct TransportChoice {
    preferred: Transport,
    observation: TransportObservation,
    /// QUIC has been usable once.
    quic_was_usable: bool,
    /// Since when QUIC has been usable, or not.
    since: Instant,
    /// How long QUIC must be usable before it is preferred again.
    hold: Duration,
    /// When flows last returned to QUIC.
    returned_at: Option<Instant>,
}

impl TransportChoice {
    /// A gateway to which nothing is connected yet.
    pub fn new(now: Instant) -> Self {
        Self {
            preferred: Transport::Quic,
            observation: TransportObservation::default(),
            quic_was_usable: false,
            since: now,
            hold: RETURN_AFTER,
            returned_at: None,
        }
    }

    /// Takes the current observation. Call it after each change, and at [`Self::deadline`].
    pub fn observe(&mut self, now: Instant, observation: TransportObservation) {
        if observation.quic_usable != self.observation.quic_usable {
            self.since = now;
            if !observation.quic_usable {
                let flapped = self.returned_at.is_some_and(|at| now.saturating_duration_since(at) < FLAP_WINDOW);
                self.hold = if flapped { (self.hold * 2).min(RETURN_AFTER_MAX) } else { RETURN_AFTER };
            }
        }
        // Which transport connects first to a starting gateway is chance, and says nothing about UDP.
        if observation.quic_usable && !self.quic_was_usable {
            (self.preferred, self.quic_was_usable) = (Transport::Quic, true);
        }
        self.observation = observation;
        let steady = now.saturating_duration_since(self.since);
        match self.preferred {
            Transport::Quic if !observation.quic_usable && observation.tcp_usable => self.preferred = Transport::Tcp,
            Transport::Tcp if observation.quic_usable && steady >= self.hold => {
                self.preferred = Transport::Quic;
                self.returned_at = Some(now);
            }
            // With nothing to fall back on there is nothing to return from.
            Transport::Tcp if observation.quic_usable && !observation.tcp_usable => self.preferred = Transport::Quic,
            Transport::Quic | Transport::Tcp => {}
        }
    }

    /// When time alone changes the choice, or the need for TCP.
    pub fn deadline(&self, now: Instant) -> Option<Instant> {
        let wait = match (self.observation.quic_usable, self.preferred) {
            (false, _) => TCP_DELAY,
            (true, Transport::Tcp) => self.hold,
            (true, Transport::Quic) => return None,
        };
        Some(self.since + wait).filter(|at| *at > now)
    }

    /// The transport of new flows, if it is usable.
    pub fn preferred(&self) -> Transport {
        self.preferred
    }

    /// Whether TCP connections are to be made and kept.
    pub fn needs_tcp(&self, now: Instant) -> bool {
        let head_start = if self.quic_was_usable { Duration::ZERO } else { TCP_DELAY };
        let late = !self.observation.quic_usable && now.saturating_duration_since(self.since) >= head_start;
        late || self.observation.quic_suspect || self.preferred == Transport::Tcp
    }

    /// Whether nothing is usable but may soon be, so that a flow should wait: both transports are still being tried for
    /// the first time since they were lost.
    pub fn is_recovering(&self, now: Instant) -> bool {
        let observation = self.observation;
        let lost = !observation.quic_usable && !observation.tcp_usable;
        lost && !observation.tcp_failed && now.saturating_duration_since(self.since) < RECOVERY_WAIT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// When, over which transport, and whether TCP is wanted; only changes.
    type Log = Vec<(u64, Transport, bool)>;

    /// Runs ticks of 100 ms; TCP is there 200 ms after it is wanted if `tcp`. Returns changes with their milliseconds.
    fn run(end_ms: u64, tcp: bool, quic: impl Fn(u64) -> bool) -> Log {
        let start = Instant::now();
        let (mut choice, mut log, mut wanted_since) = (TransportChoice::new(start), Log::new(), None);
        for ms in (0..=end_ms).step_by(100) {
            let now = start + Duration::from_millis(ms);
            let due = wanted_since.is_some_and(|since| ms >= since + 200);
            let observation = TransportObservation {
                quic_usable: quic(ms),
                quic_suspect: false,
                tcp_usable: tcp && due,
                tcp_failed: !tcp && due,
            };
            choice.observe(now, observation);
            let wanted = choice.needs_tcp(now);
            wanted_since = wanted.then(|| wanted_since.unwrap_or(ms));
            if log.last().is_none_or(|(_, preferred, before)| (*preferred, *before) != (choice.preferred(), wanted)) {
                log.push((ms, choice.preferred(), wanted));
            }
        }
        log
    }

    /// Name, whether TCP works, when QUIC does, and the expected changes.
    type Case = (&'static str, bool, fn(u64) -> bool, &'static [(u64, Transport, bool)]);

    #[test]
    fn tcp_is_tried_only_when_quic_is_missing() {
        use Transport::{Quic, Tcp};
        let outage = |ms: u64| !(1_000..8_000).contains(&ms);
        let cases: &[Case] = &[
            ("QUIC is there at once", true, |_| true, &[(0, Quic, false)]),
            ("QUIC is a little late", true, |ms| ms >= 200, &[(0, Quic, false)]),
            ("QUIC wins the race", true, |ms| ms >= 400, &[(0, Quic, false), (300, Quic, true), (400, Quic, false)]),
            ("UDP never gets through", true, |_| false, &[(0, Quic, false), (300, Quic, true), (500, Tcp, true)]),
            ("nothing gets through", false, |_| false, &[(0, Quic, false), (300, Quic, true)]),
            (
                "UDP is blocked for a while",
                true,
                outage,
                &[(0, Quic, false), (1_000, Quic, true), (1_200, Tcp, true), (10_000, Quic, false)],
            ),
            (
                "TCP wins the race at the start",
                true,
                |ms| ms >= 900,
                &[(0, Quic, false), (300, Quic, true), (500, Tcp, true), (900, Quic, false)],
            ),
            (
                "the gateway is gone for a while",
                false,
                outage,
                &[(0, Quic, false), (1_000, Quic, true), (8_000, Quic, false)],
            ),
        ];
        for (name, tcp, quic, expected) in cases {
            assert_eq!(run(20_000, *tcp, quic), *expected, "{name}");
        }
    }

    #[test]
    fn quic_that_flaps_is_preferred_later_each_time_but_within_thirty_seconds() {
        // 20 s up, 1 s down.
        let log = run(125_000, true, |ms| ms % 21_000 < 20_000);
        let returns: Vec<u64> =
            log.iter().filter(|(ms, it, _)| *ms > 0 && *it == Transport::Quic).map(|it| it.0).collect();
        let returns: Vec<u64> = returns.into_iter().filter(|ms| ms % 21_000 < 20_000).collect();
        let waited: Vec<u64> = returns.iter().map(|ms| ms % 21_000).collect();
        assert_eq!(waited, [2_000, 4_000, 8_000, 16_000, 16_000]);
        assert!(RETURN_AFTER_MAX < Duration::from_secs(30));
    }

    #[test]
    fn silence_on_all_connections_gets_tcp_ready_before_quic_is_given_up() {
        let start = Instant::now();
        let mut choice = TransportChoice::new(start);
        choice.observe(start, TransportObservation { quic_usable: true, ..TransportObservation::default() });
        assert!(!choice.needs_tcp(start));
        choice.observe(
            start,
            TransportObservation { quic_usable: true, quic_suspect: true, ..TransportObservation::default() },
        );
        assert!(choice.needs_tcp(start));
        assert_eq!(choice.preferred(), Transport::Quic);
    }

    #[test]
    fn a_flow_waits_while_the_transport_is_recovering() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut choice = TransportChoice::new(start);
        assert!(choice.is_recovering(at(2_900)));
        assert!(!choice.is_recovering(at(3_000)));
        choice.observe(at(500), TransportObservation { tcp_failed: true, ..TransportObservation::default() });
        assert!(!choice.is_recovering(at(600)));
        choice.observe(at(700), TransportObservation { quic_usable: true, ..TransportObservation::default() });
        choice.observe(at(900), TransportObservation::default());
        assert!(choice.is_recovering(at(3_800)) && !choice.is_recovering(at(3_900)));
    }
}
