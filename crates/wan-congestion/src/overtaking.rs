//! `OvertakingFilter`: a receiver drops a packet that has overtaken many others, so that only this one is lost.
//!
//! quinn remembers the last 129 packet numbers, and takes anything older for a duplicate. Its sender takes the short round
//! trip of such a packet for that of the path, and declares all lost that it overtook. One early packet costs a whole flight.

use std::time::{Duration, Instant};

/// The packet threshold of loss detection (RFC 9002, section 6.1.1) that suits the filter: what a receiver can still accept.
/// Within it, time decides.
pub const PACKET_THRESHOLD: u32 = 128;
/// By how many numbers a packet may be ahead of the largest so far. Jitter rarely gives one such a lead.
const LEAD_MAX: u64 = 32;
/// So many packets in a row that are far ahead have overtaken nothing: those before them were lost.
const CONFIRMATIONS: u8 = 3;
/// After so long without a new packet, nothing is taken to be on its way.
const SILENCE: Duration = Duration::from_millis(20);

/// The state of one packet number space.
#[derive(Debug, Clone, Default)]
pub struct OvertakingFilter {
    /// The largest number that was admitted, and when.
    largest: Option<(u64, Instant)>,
    /// Packets that were dropped since.
    far_ahead: u8,
}

impl OvertakingFilter {
    /// Whether to use an authenticated packet with this number.
    pub fn admit(&mut self, now: Instant, number: u64) -> bool {
        match self.largest {
            // It may be a copy, which anybody on the path can send.
            Some((largest, _)) if number <= largest => return true,
            Some((largest, at)) if number - largest > LEAD_MAX && now.saturating_duration_since(at) < SILENCE => {
                self.far_ahead += 1;
                if self.far_ahead < CONFIRMATIONS {
                    return false;
                }
            }
            _ => {}
        }
        *self = Self { largest: Some((number, now)), far_ahead: 0 };
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dropped(interval: Duration, numbers: impl IntoIterator<Item = u64>) -> Vec<u64> {
        let (mut filter, mut now) = (OvertakingFilter::default(), Instant::now());
        let is_dropped = |number: &u64| {
            now += interval;
            !filter.admit(now, *number)
        };
        numbers.into_iter().filter(is_dropped).collect()
    }

    const BULK: Duration = Duration::from_micros(100);

    #[test]
    fn packets_that_overtake_a_flight_are_dropped_and_the_flight_is_not() {
        assert_eq!(dropped(BULK, [1, 2, 340, 3, 345, 346, 4, 5]), [340, 345, 346]);
    }

    #[test]
    fn jitter_and_late_packets_pass() {
        assert_eq!(dropped(BULK, [1, 20, 3, 2, 52, 21, 4, 84, 5]), [0; 0]);
    }

    #[test]
    fn copies_of_an_old_packet_keep_nothing_out() {
        assert_eq!(dropped(BULK, [1, 500, 1, 501, 1, 502, 1, 503]), [500, 501]);
        assert_eq!(dropped(SILENCE / 2, [1, 1, 1, 500]), [0; 0]);
    }

    #[test]
    fn a_burst_of_losses_costs_two_more_packets_and_an_outage_none() {
        assert_eq!(dropped(BULK, (1..10).chain(500..600)), [500, 501]);
        assert_eq!(dropped(SILENCE, [1, 500, 1000]), [0; 0]);
    }
}
