//! The window of a connection with several TCP flows. They cannot leave it, so they wait behind whatever part of a
//! transfer's window the link cannot carry yet.
//!
//! The window is twice what is read in a round trip, so that they wait for about one more round trip. If a smaller window
//! only slows the transfer down, the round trip is longer than assumed, and the window grows again.

use std::time::Duration;

use super::{SHORT_QUEUE, WindowDemand, bytes_in, largest_window};

/// What busy proxies add to a round trip when they pass on data and its window update.
const PROXY_DELAY: Duration = Duration::from_millis(4);
/// The shortest measurement once a transfer fills the link. A burst in a shorter one would pass for a faster link.
const STEADY_INTERVAL_MIN: Duration = Duration::from_millis(200);
/// A long measurement has seen a transfer if it has this many bytes.
const TRANSFER_BYTES: u64 = 48 << 10;
/// The smallest window cannot be tested by shrinking, so it returns to this size, from which three steps lead down.
const RETESTED_SIZE: u32 = 144 << 10;
/// A longer delay is that of a slow reader, and not of a path.
const FOREIGN_DELAY_MAX: Duration = Duration::from_millis(500);
/// The share of a foreign delay that is still believed after one more measurement. Nothing shows when it ends, and to find
/// it again slows the transfer down.
const FOREIGN_DELAY_KEPT: f64 = 0.998;

/// The stream window, and what it has learnt from recent transfers.
#[derive(Debug, Clone, Copy)]
pub struct WindowAmongFlows {
    /// In bytes.
    pub size: u32,
    stage: Stage,
    /// What a longer route, or the queue of other traffic, adds to the known round trip.
    foreign_delay: Duration,
}

#[derive(Debug, Clone, Copy)]
enum Stage {
    /// There is no transfer, or the window limits it. Measurements are short, and too rough to make the window smaller.
    Growing,
    /// The window has stopped growing. Its last growth still distorts this measurement.
    Settling,
    /// The window follows long measurements, and has been shrinking since this one.
    Steady(Option<Flight>),
}

/// A window, and the rate at which it was read.
#[derive(Debug, Clone, Copy)]
struct Flight {
    size: u32,
    bytes_per_second: u64,
}

impl Flight {
    /// How long a byte is on its way, in all queues together.
    fn delay(self) -> Duration {
        Duration::from_micros(u64::from(self.size) * 1_000_000 / self.bytes_per_second.max(1))
    }
}

impl WindowAmongFlows {
    /// The shortest measurement.
    pub const INTERVAL_MIN: Duration = Duration::from_millis(20);

    /// It begins small, unless the gateways know the `link_rate`. `initial` is the window of a single flow.
    pub fn new(initial: u32, round_trip: Duration, link_rate: Option<u64>) -> Self {
        let size = bytes_in(link_rate.unwrap_or(0), round_trip).saturating_mul(2).max(SHORT_QUEUE.0).min(initial);
        Self { size, stage: Stage::Growing, foreign_delay: Duration::ZERO }
    }

    /// How long the next measurement takes.
    pub fn interval(self, round_trip: Duration) -> Duration {
        let least = if matches!(self.stage, Stage::Growing) { Self::INTERVAL_MIN } else { STEADY_INTERVAL_MIN };
        (round_trip + self.foreign_delay).max(least)
    }

    /// Follows a measurement in which `read` bytes were read. The window shrinks only during a transfer, and slowly, so
    /// that the next transfer begins with what the last one has found.
    pub fn follow(&mut self, initial: u32, demand: &WindowDemand, read: u64) {
        // A transfer that has ended, or goes the other way, says nothing about the link. Only a long measurement shows that.
        let is_long = !matches!(self.stage, Stage::Growing);
        let has_transfer = demand.shares_with_bulk && (!is_long || read >= TRANSFER_BYTES);
        let may_shrink = has_transfer && is_long;
        let known_delay = demand.round_trip + PROXY_DELAY;
        let now = Flight { size: self.size, bytes_per_second: demand.bytes_per_second };

        let kept = if demand.shares_with_bulk { FOREIGN_DELAY_KEPT } else { 0.0 };
        self.foreign_delay = self.foreign_delay.mul_f64(kept);
        let stage = match self.stage {
            Stage::Growing => Stage::Settling,
            Stage::Settling => Stage::Steady(None),
            Stage::Steady(Some(before)) if has_transfer => Stage::Steady(Some(self.judge(before, now, known_delay))),
            Stage::Steady(_) => Stage::Steady(Some(now)),
        };

        let needed = bytes_in(demand.bytes_per_second, known_delay + self.foreign_delay).saturating_mul(2);
        let size = match toward(now.size, needed) {
            next if !may_shrink => next.max(now.size),
            next if next.max(now.size) <= SHORT_QUEUE.0 / 8 * 9 => RETESTED_SIZE,
            next => next.max(now.size / 4 * 3),
        };

        self.size = size.min(largest_window(demand.streams).max(initial));
        self.stage = if has_transfer && self.size <= now.size { stage } else { Stage::Growing };
    }

    /// Judges each two steps down. They shorten a queue of the window's own making, and leave any other delay as it was.
    /// Returns the measurement with which the next one is compared.
    fn judge(&mut self, before: Flight, now: Flight, known_delay: Duration) -> Flight {
        if now.size >= before.size {
            return now;
        }
        if now.size > before.size / 8 * 5 {
            return before;
        }

        if now.delay() > before.delay().mul_f64(0.8) {
            self.foreign_delay = now.delay().min(before.delay()).saturating_sub(known_delay).min(FOREIGN_DELAY_MAX);
        }
        now
    }
}

/// The next size on the way to `needed`. It at most doubles, and a steady flow causes no changes.
fn toward(size: u32, needed: u32) -> u32 {
    let next = needed.min(size.saturating_mul(2)).max(SHORT_QUEUE.0);
    if next.abs_diff(size) <= size / 8 { size } else { next }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INITIAL: u32 = 4 << 20;

    /// A transfer among 16 other flows. The window knows `known`, and the path really takes `actual`.
    struct Path {
        window: WindowAmongFlows,
        known: Duration,
        actual: Duration,
    }

    impl Path {
        fn of(millis: u64) -> Self {
            let known = Duration::from_millis(millis);
            Self { window: WindowAmongFlows::new(INITIAL, known, None), known, actual: known }
        }

        /// One measurement, in which the link or the application allows `mbit`. Returns the Mbit/s that were read.
        fn carry(&mut self, mbit: u64) -> u64 {
            let of_window = u64::from(self.window.size) * 1000 / u64::try_from(self.actual.as_millis()).unwrap();
            let bytes_per_second = of_window.min(mbit * 125_000);
            let demand =
                WindowDemand { bytes_per_second, round_trip: self.known, streams: 17, shares_with_bulk: mbit > 1 };

            let read = bytes_in(bytes_per_second, self.window.interval(self.known));
            self.window.follow(INITIAL, &demand, read.into());
            bytes_per_second / 125_000
        }

        /// The mean Mbit/s of many measurements.
        fn mean(&mut self, mbit: u64, count: u64) -> u64 {
            (0..count).map(|_| self.carry(mbit)).sum::<u64>() / count
        }

        fn kib(&self) -> u32 {
            self.window.size >> 10
        }
    }

    #[test]
    fn it_grows_from_the_smallest_and_stays_when_the_transfer_ends() {
        let mut path = Path::of(80);
        let kib = [100, 100, 100, 100, 100, 100, 1, 1, 20, 20, 20].map(|mbit| {
            path.carry(mbit);
            path.kib()
        });
        assert_eq!(kib, [128, 256, 512, 1024, 2048, 2048, 2048, 2048, 2048, 1536, 1152]);
    }

    #[test]
    fn it_begins_with_what_a_known_link_needs() {
        assert_eq!(WindowAmongFlows::new(INITIAL, Duration::from_millis(80), Some(12_500_000)).size, 2_000_000);
    }

    #[test]
    fn a_slower_link_or_application_gets_a_smaller_window() {
        let mut path = Path::of(80);
        path.mean(100, 20);
        assert_eq!(path.mean(10, 20), 10);
        assert!((180..=240).contains(&path.kib()), "{} KiB", path.kib());
    }

    #[test]
    fn the_smallest_window_stays_small_only_on_a_slow_link() {
        let mut path = Path::of(10);
        for _ in 0..50 {
            assert_eq!(path.carry(10), 10);
            assert!(path.window.size <= RETESTED_SIZE, "{} KiB", path.kib());
        }

        for actual in [28, 100] {
            let mut path = Path { actual: Duration::from_millis(actual), ..Path::of(10) };
            path.mean(40, 20);
            let mbit = path.mean(40, 300);
            assert!(mbit >= 30, "{actual} ms: {mbit} Mbit/s");
        }
    }

    #[test]
    fn a_delay_that_is_not_its_own_does_not_throttle_the_transfer() {
        for (known, actual) in [(2, 20), (10, 30), (10, 60), (10, 160), (80, 200)] {
            let mut path = Path::of(known);
            path.mean(100, 20);
            let before = path.kib();

            path.actual = Duration::from_millis(actual);
            path.mean(100, 10);
            let mbit = path.mean(100, 300);
            assert!(mbit >= 85, "{known} ms became {actual} ms: {mbit} Mbit/s");

            path.actual = path.known;
            assert_eq!(path.mean(100, 3000), 100);
            assert!(path.kib() <= before * 5 / 4, "{} KiB after it, {before} KiB before", path.kib());
        }
    }
}
