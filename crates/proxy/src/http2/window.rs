//! The flow-control window of a connection's streams. It follows the path (`window_for_path`). While memory is tight it also
//! follows what the readers take, so slow readers hold little and fast readers keep their speed.

use std::time::Duration;

use mesh::request::next_window;
use mesh::transport::{WindowAmongFlows, WindowDemand, window_after_first_flight, window_for_path};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::meter::ConnectionMeter;
use super::settings::{SHORT_PATH, Settings};
use crate::overload::pressure;

/// The time for which `next_window` expects the bytes that were read.
const INTERVAL: Duration = Duration::from_millis(500);
/// Bulk data counts as a transfer once it has come for this long, until it pauses for as long.
const LASTING_BULK: Duration = Duration::from_secs(1);
/// HTTP/2 changes settings one at a time. A change is tried again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// What a window waits for. A change of memory pressure ends every phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Memory is plentiful and the round trip is unknown, so there is nothing to follow.
    Fixed,
    /// It has its initial size. A measurement begins when readers become busy.
    Resting,
    /// The window has its initial size on a long path, where a transfer may end before a full measurement does. The
    /// window can therefore double half a round trip after readers become busy.
    Ready,
    /// Several flows share the connection. Each time that they have read enough, it follows the next round trip.
    AmongFlows,
    /// Memory is tight, and it has the smallest size. It grows as soon as readers become busy.
    Smallest,
    /// It follows what is read in each interval.
    Measuring,
    /// The connection has not taken this size yet.
    Retrying(u32),
}

/// The window of the streams of one connection.
#[derive(Debug)]
pub(super) struct StreamWindow {
    initial: u32,
    round_trip: Duration,
    keeps_queue_short: bool,
    /// Its size while memory is plentiful.
    full: u32,
    /// What replaces `full` while several flows share the connection.
    among_flows: WindowAmongFlows,
    bulk_since: Option<Instant>,
    current: u32,
    phase: Phase,
    is_tight: watch::Receiver<bool>,
    pub(super) meter: ConnectionMeter,
    measured_since: Instant,
}

impl StreamWindow {
    pub(super) fn new(settings: &Settings, now: Instant) -> Self {
        Self::following(settings, pressure::is_tight(), now)
    }

    fn following(settings: &Settings, mut is_tight: watch::Receiver<bool>, now: Instant) -> Self {
        let Settings { stream_window: initial, round_trip, link_rate, keeps_queue_short, .. } = *settings;
        let begins_tight = *is_tight.borrow_and_update();
        let mut window = Self {
            initial,
            round_trip,
            keeps_queue_short,
            full: initial,
            among_flows: WindowAmongFlows::new(initial, round_trip, link_rate),
            bulk_since: None,
            current: initial,
            phase: Phase::Fixed,
            is_tight,
            meter: ConnectionMeter::default(),
            measured_since: now,
        };
        window.settle(if begins_tight { window.smallest() } else { initial }, begins_tight);
        window
    }

    pub(super) fn current(&self) -> u32 {
        self.current
    }

    fn smallest(&self) -> u32 {
        next_window(self.initial, 0, 0)
    }

    fn is_among_flows(&self) -> bool {
        self.keeps_queue_short && self.meter.has_several_flows()
    }

    fn lowest_round_trip(&self) -> Duration {
        self.meter.link_round_trip().map_or(self.round_trip, |it| it.min(self.round_trip))
    }

    /// Resolves when [`StreamWindow::update`] is due.
    pub(super) fn changed(&self) -> impl Future<Output = ()> + use<> {
        let mut is_tight = self.is_tight.clone();
        let meter = self.meter.clone();
        let phase = self.phase;
        let round_trip = self.round_trip;
        let interval_among_flows = self.among_flows.interval(self.lowest_round_trip());

        // The window must be small before the second flow can begin a transfer.
        let may_shrink = self.keeps_queue_short && matches!(phase, Phase::Resting | Phase::Ready | Phase::Measuring);
        let awaits_second_flow = may_shrink && !self.is_among_flows();
        let flows = self.meter.clone();

        let due = async move {
            let delay = match phase {
                Phase::Fixed => std::future::pending().await,
                Phase::Resting => {
                    meter.has_read_enough().await;
                    INTERVAL
                }
                Phase::Ready => {
                    meter.has_read_enough().await;
                    (round_trip / 2).min(INTERVAL)
                }
                Phase::AmongFlows => {
                    meter.has_read_enough().await;
                    interval_among_flows
                }
                Phase::Smallest => return meter.has_read_enough().await,
                Phase::Measuring => INTERVAL,
                Phase::Retrying(_) => RETRY_INTERVAL,
            };
            // Boxed, because most connections never need it.
            Box::pin(sleep(delay)).await;
        };

        async move {
            tokio::select! {
                () = due => {}
                () = flows.second_flow(), if awaits_second_flow => {}
                // The sender is never dropped.
                _ = is_tight.changed() => {}
            }
        }
    }

    /// Tells the connection its new window, by `set`.
    pub(super) fn update(&mut self, now: Instant, set: impl FnOnce(u32) -> Result<(), h2::Error>) {
        let is_tight = *self.is_tight.borrow_and_update();
        let is_among_flows = self.is_among_flows();
        let is_first_look = self.phase == Phase::Ready && !is_tight && !is_among_flows;
        let while_tight = match self.phase {
            Phase::Retrying(size) => size,
            Phase::Ready if is_first_look => {
                self.measured_since = now;
                self.full = window_after_first_flight(self.full, self.meter.take_read(), self.meter.readers());
                self.current
            }
            _ => self.measure(now),
        };

        let full = if is_among_flows { self.among_flows.size } else { self.full };
        let size = if is_tight { while_tight.min(full) } else { full };
        if size == self.current || set(size).is_ok() {
            self.settle(size, is_tight);
            if is_first_look {
                self.phase = Phase::Measuring;
            }
        } else {
            self.phase = Phase::Retrying(size);
        }
    }

    /// Ends an interval. Updates the sizes for plentiful memory, and returns the size for tight memory.
    fn measure(&mut self, now: Instant) -> u32 {
        let began = std::mem::replace(&mut self.measured_since, now);
        let busy_since = self.meter.read_enough_at().filter(|_| self.phase == Phase::AmongFlows);
        let elapsed = match busy_since {
            Some(since) => now.duration_since(since).max(WindowAmongFlows::INTERVAL_MIN),
            None => now.duration_since(began).max(INTERVAL),
        };

        // The bytes that began the measurement count too: a small window arrives all at once, and then nothing for a round trip.
        let read = u128::from(self.meter.take_read());
        let read_in = |time: Duration| u64::try_from(read * time.as_micros() / elapsed.as_micros()).unwrap_or(u64::MAX);
        let demand = WindowDemand {
            bytes_per_second: read_in(Duration::from_secs(1)),
            round_trip: self.round_trip,
            streams: self.meter.readers(),
            shares_with_bulk: self.keeps_queue_short && !self.meter.is_light(),
        };

        if self.is_among_flows() {
            let shares_with_bulk = self.has_lasting_bulk(now) || demand.shares_with_bulk;
            let demand = WindowDemand { round_trip: self.lowest_round_trip(), shares_with_bulk, ..demand };
            self.among_flows.follow(self.initial, &demand, read_in(elapsed));
        } else {
            self.full = window_for_path(self.initial, self.full, &demand);
        }
        next_window(self.full, self.current, read_in(INTERVAL))
    }

    /// A small window can hold a transfer below the rate that makes its connection heavy.
    fn has_lasting_bulk(&mut self, now: Instant) -> bool {
        let has_bulk = self.meter.carried_bulk_at().is_some_and(|at| at.elapsed() < LASTING_BULK);
        self.bulk_since = has_bulk.then(|| self.bulk_since.unwrap_or(now));
        self.bulk_since.is_some_and(|since| now - since >= LASTING_BULK)
    }

    /// The connection has this size now.
    fn settle(&mut self, size: u32, is_tight: bool) {
        self.current = size;
        self.phase = match is_tight {
            true if size == self.smallest() => Phase::Smallest,
            false if self.round_trip.is_zero() => Phase::Fixed,
            false if self.is_among_flows() => Phase::AmongFlows,
            false if size == self.initial && self.round_trip >= SHORT_PATH => Phase::Ready,
            false if size == self.initial => Phase::Resting,
            _ => Phase::Measuring,
        };
    }

    /// Drives a client's connection to its end.
    pub(super) async fn drive<T>(mut self, connection: &mut h2::client::Connection<T>) -> Result<(), h2::Error>
    where
        T: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin,
    {
        loop {
            tokio::select! {
                result = &mut *connection => return result,
                () = crate::io::when_woken::when_woken(self.changed()) => {}
            }
            self.update(Instant::now(), |window| connection.set_initial_window_size(window));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(round_trip_ms: u64) -> Settings {
        Settings { stream_window: 4 << 20, round_trip: Duration::from_millis(round_trip_ms), ..Settings::default() }
    }

    /// The window in KiB after seven seconds in which this many bytes are read every 100 ms.
    async fn after(window: &mut StreamWindow, bytes: usize) -> u32 {
        let mut reader = window.meter.reader();
        let read = async {
            for _ in 0..700 {
                reader.add(bytes / 10);
                sleep(Duration::from_millis(10)).await;
            }
        };
        let follow = async {
            loop {
                window.changed().await;
                window.update(Instant::now(), |_| Ok(()));
            }
        };
        tokio::select! {
            () = read => {}
            () = follow => {}
        }
        window.current() >> 10
    }

    #[tokio::test(start_paused = true)]
    async fn on_a_long_path_a_window_grows_while_it_is_read_quickly() {
        let is_tight = watch::Sender::new(false);
        let mut window = StreamWindow::following(&settings(250), is_tight.subscribe(), Instant::now());
        for (bytes, kib) in [(100 << 10, 4096), (10 << 20, 32_768), (0, 4096), (10 << 20, 32_768)] {
            assert_eq!(after(&mut window, bytes).await, kib);
        }
        is_tight.send_replace(true);
        assert_eq!((after(&mut window, 10 << 20).await, after(&mut window, 0).await), (32_768, 64));
    }

    #[tokio::test(start_paused = true)]
    async fn a_transfer_after_a_pause_doubles_its_window_within_its_first_round_trip() {
        let is_tight = watch::Sender::new(false);
        for (bytes, kib) in [(1_000_000, 4096), (3 << 20, 8192)] {
            let mut window = StreamWindow::following(&settings(240), is_tight.subscribe(), Instant::now());
            sleep(Duration::from_secs(600)).await;

            let began = Instant::now();
            let mut reader = window.meter.reader();
            reader.add(bytes);
            window.changed().await;
            window.update(Instant::now(), |_| Ok(()));
            assert_eq!((window.current() >> 10, began.elapsed().as_millis()), (kib, 120));
            assert_eq!(window.phase, Phase::Measuring, "so that a busy connection is not looked at all the time");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_second_flow_makes_the_window_small_at_once_and_a_transfer_finds_the_size_for_the_next() {
        let is_tight = watch::Sender::new(false);
        let settings = Settings { keeps_queue_short: true, ..settings(100) };
        let mut window = StreamWindow::following(&settings, is_tight.subscribe(), Instant::now());
        let first = window.meter.reader();
        assert_eq!(after(&mut window, 0).await, 4096, "requests keep it");

        let changed = window.changed();
        let second = window.meter.flow_reader();
        tokio::time::timeout(Duration::ZERO, changed).await.unwrap();
        window.update(Instant::now(), |_| Ok(()));
        assert_eq!(window.current() >> 10, 64);

        let found = after(&mut window, 500 << 10).await;
        assert!((900..=1200).contains(&found), "{found} KiB is not twice a round trip's");
        // The measurement in which the transfer ends may take one step back.
        let kept = after(&mut window, 2000).await;
        assert!(kept >= found * 3 / 4 && window.phase == Phase::AmongFlows, "{kept} KiB");

        drop((first, second));
        assert_eq!(after(&mut window, 10_000).await, 4096, "a single flow has the whole window");
    }

    #[tokio::test(start_paused = true)]
    async fn among_flows_a_window_that_arrives_all_at_once_grows() {
        let is_tight = watch::Sender::new(false);
        let settings = Settings { keeps_queue_short: true, ..settings(80) };
        let mut window = StreamWindow::following(&settings, is_tight.subscribe(), Instant::now());
        let mut flows = [window.meter.flow_reader(), window.meter.flow_reader()];
        window.update(Instant::now(), |_| Ok(()));

        for kib in [64, 128, 256, 512] {
            assert_eq!(window.current() >> 10, kib);
            flows[0].add(window.current() as usize);
            window.changed().await;
            window.update(Instant::now(), |_| Ok(()));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn while_memory_is_tight_only_connections_that_are_read_keep_their_windows() {
        let is_tight = watch::Sender::new(false);
        let mut old = StreamWindow::following(&settings(0), is_tight.subscribe(), Instant::now());
        assert_eq!(after(&mut old, 0).await, 4096);
        is_tight.send_replace(true);
        assert_eq!((after(&mut old, 1 << 20).await, after(&mut old, 1000).await), (4096, 64));
        let mut new = StreamWindow::following(&settings(0), is_tight.subscribe(), Instant::now());
        assert_eq!((new.current() >> 10, after(&mut new, 1 << 20).await), (64, 4096));
        is_tight.send_replace(false);
        assert_eq!(after(&mut old, 0).await, 4096);
    }

    #[test]
    fn a_size_that_the_connection_refuses_is_tried_again() {
        let is_tight = watch::Sender::new(true);
        let now = Instant::now();
        let mut window = StreamWindow::following(&settings(40), is_tight.subscribe(), now);
        assert_eq!(window.phase, Phase::Smallest);
        is_tight.send_replace(false);
        window.update(now, |_| Err(h2::Reason::INTERNAL_ERROR.into()));
        assert_eq!((window.phase, window.current()), (Phase::Retrying(4 << 20), 64 << 10));
        window.update(now + RETRY_INTERVAL, |_| Ok(()));
        assert_eq!((window.phase, window.current()), (Phase::Ready, 4 << 20));
    }
}
