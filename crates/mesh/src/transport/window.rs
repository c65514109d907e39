//! Flow-control windows that follow the path: large enough for its rate and round trip, and no larger, because a window is
//! also what a slow reader leaves in memory and what other streams wait behind.

use std::time::Duration;

/// The least and the largest window with which a connection between clusters begins, in bytes.
const INITIAL_RANGE: (u32, u32) = (256 << 10, 4 << 20);
/// Bytes per second for which that window is chosen: twice 1 Gbit/s.
const INITIAL_RATE: u64 = 250_000_000;
/// So many of those windows fit into the memory limit.
const INITIAL_WINDOWS_IN_MEMORY: u64 = 256;
/// The largest window of an HTTP/2 stream, in bytes.
const WINDOW_MAX: u32 = 32 << 20;
/// A window grows only while the windows of all streams of its connection stay below this many bytes.
const GROWN_TOTAL_MAX: u32 = 64 << 20;
/// A flow that only its window limits reads two thirds of it in a round trip. With this many times that, its window grows.
const GAIN: u64 = 4;

/// A window that is kept small holds at least one frame.
const SHARED_WINDOW_MIN: u32 = 64 << 10;
/// What busy proxies add to a round trip when they pass on data and its window update.
const PROXY_DELAY: Duration = Duration::from_millis(4);

/// What the streams of one HTTP/2 connection have needed lately.
#[derive(Debug, Clone, Copy)]
pub struct WindowDemand {
    /// What their readers have taken together.
    pub bytes_per_second: u64,
    /// The round trip of the path without queues.
    pub round_trip: Duration,
    /// How many are open.
    pub streams: usize,
    /// Whether one of them is a bulk transfer, behind which the others wait in a gateway's queue.
    pub shares_with_bulk: bool,
}

/// The stream window with which a connection between sidecars in two clusters begins. A window that was granted cannot
/// be taken back, so a proxy with a low `memory_limit` (in bytes) grants more only to flows that are read quickly.
/// `link_rate` is in bytes per second, if the gateways have filled the link. A larger window would only wait in their queues.
pub fn initial_window_across_clusters(round_trip: Duration, memory_limit: u64, link_rate: Option<u64>) -> u32 {
    let rate = link_rate.map_or(INITIAL_RATE, |rate| rate.saturating_mul(GAIN).min(INITIAL_RATE));
    let affordable = u32::try_from(memory_limit / INITIAL_WINDOWS_IN_MEMORY).unwrap_or(u32::MAX);
    in_flight(rate, round_trip).min(affordable).clamp(INITIAL_RANGE.0, INITIAL_RANGE.1)
}

/// The window of a connection with several TCP flows. They cannot leave it, so they wait behind whatever part of a
/// transfer's window the link cannot carry yet.
#[derive(Debug, Clone, Copy)]
pub struct WindowAmongFlows {
    /// In bytes.
    pub size: u32,
    /// The last transfer was limited by the link, and not by the window.
    fills_link: bool,
}

impl WindowAmongFlows {
    /// The shortest measurement.
    pub const INTERVAL_MIN: Duration = Duration::from_millis(20);
    /// The same once a transfer fills the link. A burst in a shorter one would pass for a faster link.
    const STEADY_INTERVAL_MIN: Duration = Duration::from_millis(200);
    /// A measurement has seen a transfer if it has this many bytes.
    const TRANSFER_BYTES: u64 = 48 << 10;

    /// It begins small, unless the gateways know the `link_rate`. `initial` is the window of a single flow.
    pub fn new(initial: u32, round_trip: Duration, link_rate: Option<u64>) -> Self {
        let per_round_trip = bytes_in(link_rate.unwrap_or(0), round_trip);
        Self { size: per_round_trip.saturating_mul(2).max(SHARED_WINDOW_MIN).min(initial), fills_link: false }
    }

    /// How long the next measurement takes.
    pub fn interval(self, round_trip: Duration) -> Duration {
        round_trip.max(if self.fills_link { Self::STEADY_INTERVAL_MIN } else { Self::INTERVAL_MIN })
    }

    /// Follows a measurement in which `read` bytes were read. The window shrinks only during a transfer, and slowly, so
    /// that the next transfer begins with what the last one has found.
    pub fn follow(&mut self, initial: u32, demand: &WindowDemand, read: u64) {
        // A transfer that has ended, or goes the other way, says nothing about the link.
        let has_transfer = demand.shares_with_bulk && read >= Self::TRANSFER_BYTES;

        // Only a long measurement is exact enough to make the window smaller.
        let least = if has_transfer && self.fills_link { self.size / 4 * 3 } else { self.size };
        let size = shared_window(self.size, demand).max(least).min(largest_window(demand.streams).max(initial));

        *self = Self { size, fills_link: has_transfer && size <= self.size };
    }
}

/// The next stream window of a connection that began with `initial`. It at most halves when less is read, because a reader
/// may pause.
///
/// What the link cannot carry of a bulk transfer's window waits in a gateway's queue, ahead of the other streams of its
/// connection. A shared window therefore follows [`shared_window`], also below `initial`.
pub fn window_for_path(initial: u32, current: u32, demand: &WindowDemand) -> u32 {
    let allowed = largest_window(demand.streams);
    if demand.shares_with_bulk && demand.streams > 1 {
        return shared_window(current, demand).min(allowed.max(initial));
    }

    let needed = in_flight(demand.bytes_per_second.saturating_mul(GAIN), demand.round_trip);
    needed.max(current / 2).min(allowed).max(initial)
}

/// Twice what the link carries in a round trip, so that the other streams wait for one more round trip at most. While the
/// window itself is the limit, that is up to twice the window.
fn shared_window(current: u32, demand: &WindowDemand) -> u32 {
    let per_round_trip = bytes_in(demand.bytes_per_second, demand.round_trip + PROXY_DELAY);
    let needed = per_round_trip.saturating_mul(2).min(current.saturating_mul(2)).max(SHARED_WINDOW_MIN);

    // A steady flow causes no changes.
    if needed.abs_diff(current) <= current / 8 { current } else { needed.max(current / 4) }
}

/// Returns the next window of a connection that was idle, and whose readers have then read `read` bytes within half a
/// round trip. The window at most doubles, because the bytes may have gone into the socket of an application that does
/// not read.
pub fn window_after_first_flight(current: u32, read: u64, streams: usize) -> u32 {
    let is_limiting = read.saturating_mul(GAIN) > u64::from(current) * streams.max(1) as u64;
    if is_limiting { current.saturating_mul(2).min(largest_window(streams)).max(current) } else { current }
}

/// Returns the size up to which the stream window grows on a connection with this many streams.
fn largest_window(streams: usize) -> u32 {
    let streams = u32::try_from(streams).ok().and_then(u32::checked_next_power_of_two);
    (GROWN_TOTAL_MAX / streams.unwrap_or(u32::MAX)).min(WINDOW_MAX)
}

/// The window of a QUIC stream at a gateway with this memory limit, in bytes. quinn cannot change it on an open connection,
/// so it is as large as the memory allows.
pub fn quic_stream_window(memory_limit: u64) -> u64 {
    (memory_limit / 64).clamp(4 << 20, 16 << 20)
}

/// The bytes of one round trip, rounded up to a power of two so that a steady flow causes no changes.
fn in_flight(bytes_per_second: u64, round_trip: Duration) -> u32 {
    bytes_in(bytes_per_second, round_trip).checked_next_power_of_two().unwrap_or(u32::MAX)
}

fn bytes_in(bytes_per_second: u64, time: Duration) -> u32 {
    u32::try_from(u128::from(bytes_per_second).saturating_mul(time.as_micros()) / 1_000_000).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The windows in KiB after each of four intervals, for readers that take what the link and the window allow.
    fn windows(initial_kib: u32, link_mbit: u64, rtt_ms: u64, streams: usize) -> [u32; 4] {
        let (initial, round_trip) = (initial_kib << 10, Duration::from_millis(rtt_ms));
        let mut window = initial;
        [(); 4].map(|()| {
            let bytes_per_second = (u64::from(window) * 2 / 3 * 1000 / rtt_ms).min(link_mbit * 125_000);
            window = window_for_path(
                initial,
                window,
                &WindowDemand { bytes_per_second, round_trip, streams, shares_with_bulk: false },
            );
            window >> 10
        })
    }

    #[test]
    fn a_window_grows_until_the_link_is_the_limit() {
        assert_eq!(windows(4096, 1000, 250, 1), [16_384, 32_768, 32_768, 32_768]);
        assert_eq!(windows(256, 4000, 1, 1), [1024, 2048, 2048, 2048]);
        assert_eq!(windows(4096, 20, 80, 1), [4096; 4]);
    }

    #[test]
    fn many_streams_get_less_growth() {
        assert_eq!(
            [3, 8, 17, usize::MAX].map(|streams| windows(4096, 1000, 250, streams)[3]),
            [16_384, 8192, 4096, 4096]
        );
    }

    #[test]
    fn an_unused_window_shrinks_by_halves_to_where_it_began() {
        let idle = WindowDemand { bytes_per_second: 0, round_trip: Duration::MAX, streams: 1, shares_with_bulk: false };
        assert_eq!([32, 8, 4].map(|mib| window_for_path(4 << 20, mib << 20, &idle) >> 20), [16, 4, 4]);
    }

    #[test]
    fn beside_bulk_a_window_holds_only_what_the_link_carries_in_two_round_trips() {
        let settled_kib = |mbit: u64, rtt_ms, streams, initial| {
            let round_trip = Duration::from_millis(rtt_ms);
            let next = |window: u32, _| {
                let bytes_per_second = (u64::from(window) * 2 / 3 * 1000 / rtt_ms).min(mbit * 125_000);
                window_for_path(
                    initial,
                    window,
                    &WindowDemand { bytes_per_second, round_trip, streams, shares_with_bulk: true },
                )
            };
            (0..16).fold(initial, next) >> 10
        };

        assert_eq!([20, 100, 2000].map(|mbit| settled_kib(mbit, 3, 4, 1 << 20)), [64, 170, 3417]);
        for initial in [64 << 10, 4 << 20] {
            assert!((1800..=2300).contains(&settled_kib(100, 80, 4, initial)), "from {initial}");
        }
        assert_eq!(settled_kib(20, 3, 1, 1 << 20), 1024, "nothing waits behind it");
    }

    #[test]
    fn among_flows_a_window_grows_from_the_smallest_and_stays_when_the_transfer_ends() {
        let round_trip = Duration::from_millis(80);
        let next = |window: &mut WindowAmongFlows, mbit: u64| {
            let bytes_per_second = (u64::from(window.size) * 1000 / 80).min(mbit * 125_000);
            let demand = WindowDemand { bytes_per_second, round_trip, streams: 17, shares_with_bulk: mbit > 1 };
            window.follow(4 << 20, &demand, bytes_in(bytes_per_second, window.interval(round_trip)).into());
            Some(window.size >> 10)
        };

        let first = |link_rate| WindowAmongFlows::new(4 << 20, round_trip, link_rate);
        let kib = Vec::from_iter([100, 100, 100, 100, 100, 100, 1, 1, 20, 20, 20].into_iter().scan(first(None), next));
        assert_eq!(kib, [128, 256, 512, 1024, 2048, 2048, 2048, 2048, 2048, 1536, 1152]);
        assert_eq!(first(Some(12_500_000)).size, 2_000_000);
    }

    #[test]
    fn short_paths_begin_with_small_windows() {
        let kib = |ms| initial_window_across_clusters(Duration::from_millis(ms), u64::MAX, None) >> 10;
        assert_eq!([0, 1, 4, 16, 80, u64::MAX].map(kib), [256, 256, 1024, 4096, 4096, 4096]);
    }

    #[test]
    fn slow_links_begin_with_small_windows() {
        let kib =
            |mbit: u64| initial_window_across_clusters(Duration::from_millis(40), u64::MAX, Some(mbit * 125_000)) >> 10;
        assert_eq!([1, 20, 100, 10_000].map(kib), [256, 512, 2048, 4096]);
    }

    #[test]
    fn a_proxy_with_little_memory_begins_with_a_small_window() {
        let kib =
            |mebibytes: u64| initial_window_across_clusters(Duration::from_millis(80), mebibytes << 20, None) >> 10;
        assert_eq!([16, 64, 256, 1024, 8192].map(kib), [256, 256, 1024, 4096, 4096]);
    }
}
