//! Flow-control windows that follow the path: large enough for its rate and round trip, and no larger, because a window is
//! also what a slow reader leaves in memory and what other streams wait behind.

mod among_flows;

use std::time::Duration;

pub use among_flows::WindowAmongFlows;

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

/// A window that is kept small holds at least one frame, and what is read in this time. Busy proxies need that long to pass
/// on a window update.
const SHORT_QUEUE: (u32, Duration) = (64 << 10, Duration::from_millis(10));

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

/// The next stream window of a connection that began with `initial`. It at most halves when less is read, because a reader
/// may pause.
///
/// On a slow link, nearly the whole window of a bulk transfer waits in the queue that its connection shares. The window then
/// shrinks faster, and below `initial`, to what the rate needs.
pub fn window_for_path(initial: u32, current: u32, demand: &WindowDemand) -> u32 {
    let needed = in_flight(demand.bytes_per_second.saturating_mul(GAIN), demand.round_trip);
    let allowed = largest_window(demand.streams);
    if demand.shares_with_bulk && demand.streams > 1 {
        let least = in_flight(demand.bytes_per_second, SHORT_QUEUE.1).max(SHORT_QUEUE.0);
        return needed.max(least).max(current / 4).min(allowed.max(initial));
    }
    needed.max(current / 2).min(allowed).max(initial)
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
    fn beside_bulk_a_window_holds_only_what_the_link_carries_in_a_few_round_trips() {
        let settled_kib = |mbit: u64, streams| {
            let (bytes_per_second, round_trip) = (mbit * 125_000, Duration::from_millis(3));
            let demand = WindowDemand { bytes_per_second, round_trip, streams, shares_with_bulk: true };
            (0..2).fold(1 << 20, |window, _| window_for_path(1 << 20, window, &demand)) >> 10
        };
        assert_eq!([20, 50, 200, 2000].map(|mbit| settled_kib(mbit, 4)), [64, 128, 512, 4096]);
        assert_eq!(settled_kib(20, 1), 1024, "nothing waits behind it");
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
