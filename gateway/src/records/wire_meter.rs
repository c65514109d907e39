//! Adds what each connection of a path has sent, lost and received to the path's counters.

use parking_lot::Mutex;

use crate::records::metrics::PathCounters;

/// What a connection has carried since it began. Over TCP only the bytes are known.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct WireTotals {
    pub(crate) sent_packets: u64,
    pub(crate) lost_packets: u64,
    pub(crate) sent_bytes: u64,
    pub(crate) received_bytes: u64,
}

impl From<&quinn::ConnectionStats> for WireTotals {
    fn from(stats: &quinn::ConnectionStats) -> Self {
        Self {
            sent_packets: stats.path.sent_packets,
            lost_packets: stats.path.lost_packets,
            sent_bytes: stats.udp_tx.bytes,
            received_bytes: stats.udp_rx.bytes,
        }
    }
}

/// The share of one connection in the counters of its path, which outlive it.
#[derive(Debug)]
pub(crate) struct WireMeter {
    counters: PathCounters,
    counted: Mutex<WireTotals>,
}

impl WireMeter {
    pub(crate) fn new(counters: PathCounters) -> Self {
        Self { counters, counted: Mutex::default() }
    }

    /// Counts what was added since the previous call.
    pub(crate) fn update(&self, totals: WireTotals) {
        let counted = &mut *self.counted.lock();
        for (counter, counted, total) in [
            (&self.counters.sent_packets, &mut counted.sent_packets, totals.sent_packets),
            (&self.counters.lost_packets, &mut counted.lost_packets, totals.lost_packets),
            (&self.counters.sent_bytes, &mut counted.sent_bytes, totals.sent_bytes),
            (&self.counters.received_bytes, &mut counted.received_bytes, totals.received_bytes),
        ] {
            counter.inc_by(total.saturating_sub(*counted));
            *counted = total.max(*counted);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_connections_of_a_path_add_up_and_nothing_is_counted_twice() {
        let counters = PathCounters::default();
        let first = WireMeter::new(counters.clone());
        let second = WireMeter::new(counters.clone());
        for (meter, sent_packets, lost_packets) in
            [(&first, 100, 5), (&second, 7, 0), (&first, 90, 5), (&first, 150, 6)]
        {
            meter.update(WireTotals { sent_packets, lost_packets, ..WireTotals::default() });
        }
        assert_eq!((counters.sent_packets.get(), counters.lost_packets.get()), (157, 6));
    }
}
