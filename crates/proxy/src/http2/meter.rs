//! What the streams of one connection transfer: its window follows what they read, and pools keep requests away from bulk.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use http::{HeaderMap, HeaderName, HeaderValue};
use mesh::transport::{DecayingByteCount, FlowClass, Uploads};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

/// On a CONNECT to another cluster: the lowest round trip between the gateways, in microseconds.
const ROUND_TRIP: HeaderName = HeaderName::from_static("x-isthmus-round-trip");

/// A connection with the smallest window needs no timer until its readers have taken this many bytes.
const WAKING_BYTES: u64 = 32 << 10;
/// A stream's bytes count as bulk in pieces of this size, so that small requests never do, however many there are.
const BULK_PIECE: usize = 128 << 10;
/// The bytes of a piece come in frames of at least this size, and within this time. The queries on a database connection
/// add up to any number of bytes too.
const BULK_FRAME: usize = 4 << 10;
const BULK_PIECE_TIME: Duration = Duration::from_secs(4);
/// A stream with so many bytes is more than a message, and may have filled its window.
const TRANSFER_BYTES: u64 = 64 << 10;

/// The counts of one connection; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct ConnectionMeter(Arc<Counts>);

#[derive(Debug, Default)]
struct Counts {
    read: AtomicU64,
    has_read_enough: Notify,
    read_enough_at: Mutex<Option<tokio::time::Instant>>,
    has_second_flow: Notify,
    readers: AtomicUsize,
    bulk: Mutex<Option<DecayingByteCount>>,
    was_shared: AtomicBool,
    has_flows: AtomicBool,
    link_round_trip: OnceLock<Duration>,
    has_sent_bulk: AtomicBool,
    has_cancelled_upload: AtomicBool,
    has_unconfirmed_upload: AtomicBool,
    has_cancelled_transfer: AtomicBool,
    cancelled: Notify,
}

impl ConnectionMeter {
    /// For the receiving direction of one stream.
    pub(super) fn reader(&self) -> StreamMeter {
        if self.0.readers.fetch_add(1, Ordering::Relaxed) > 0 {
            self.0.was_shared.store(true, Ordering::Relaxed);
        }
        StreamMeter { connection: self.clone(), is_reader: true, piece: None, total: 0, has_ended: false }
    }

    /// Like [`Self::reader`], for a TCP flow.
    pub(super) fn flow_reader(&self) -> StreamMeter {
        let reader = self.reader();
        self.0.has_flows.store(true, Ordering::Relaxed);
        if self.readers() == 2 {
            self.0.has_second_flow.notify_one();
        }
        reader
    }

    /// Resolves when the connection has several flows.
    pub(super) async fn second_flow(&self) {
        while !self.has_several_flows() {
            self.0.has_second_flow.notified().await;
        }
    }

    pub(super) fn has_several_flows(&self) -> bool {
        self.0.has_flows.load(Ordering::Relaxed) && self.readers() > 1
    }

    /// The lowest round trip between the gateways, if this end knows it. A handshake takes much longer on a busy machine.
    pub(super) fn link_round_trip(&self) -> Option<Duration> {
        self.0.link_round_trip.get().copied()
    }

    pub(crate) fn set_link_round_trip(&self, round_trip: Duration) {
        self.0.link_round_trip.get_or_init(|| round_trip);
    }

    /// The header by which a client tells its server [`Self::link_round_trip`].
    pub(crate) fn round_trip_header(&self) -> Option<(HeaderName, HeaderValue)> {
        Some((ROUND_TRIP, u64::try_from(self.link_round_trip()?.as_micros()).ok()?.into()))
    }

    /// Takes the value of that header.
    pub(crate) fn read_round_trip_header(&self, headers: &HeaderMap) {
        if let Some(micros) =
            headers.get(ROUND_TRIP).and_then(|value| str::from_utf8(value.as_bytes()).ok()?.parse().ok())
        {
            self.set_link_round_trip(Duration::from_micros(micros));
        }
    }

    /// For the sending direction of one stream.
    pub(crate) fn writer(&self) -> StreamMeter {
        StreamMeter { connection: self.clone(), is_reader: false, piece: None, total: 0, has_ended: false }
    }

    /// Whether no stream has transferred bulk lately, behind which a small request would wait.
    pub(crate) fn is_light(&self) -> bool {
        self.bulk().as_ref().is_none_or(|bulk| bulk.class(Instant::now()) == FlowClass::Small)
    }

    /// Returns when a stream of the connection last transferred bytes that count as bulk, however few.
    pub(crate) fn carried_bulk_at(&self) -> Option<Instant> {
        self.bulk().as_ref().map(DecayingByteCount::added_at)
    }

    /// No response will show that the last bytes of a stream have arrived.
    pub(crate) fn note_unconfirmed_upload(&self) {
        self.0.has_unconfirmed_upload.store(true, Ordering::Relaxed);
    }

    pub(super) fn uploads(&self) -> Uploads {
        Uploads {
            was_shared: self.0.was_shared.load(Ordering::Relaxed),
            has_bulk: self.0.has_sent_bulk.load(Ordering::Relaxed),
            has_cancelled_bulk: self.0.has_cancelled_upload.load(Ordering::Relaxed),
            has_unconfirmed: self.0.has_unconfirmed_upload.load(Ordering::Relaxed),
        }
    }

    /// Resolves when a direction of a stream was dropped before its end.
    pub(super) async fn cancelled(&self) {
        self.0.cancelled.notified().await;
    }

    /// Whether one of those was more than a message.
    pub(super) fn has_cancelled_transfer(&self) -> bool {
        self.0.has_cancelled_transfer.load(Ordering::Relaxed)
    }

    pub(super) fn readers(&self) -> usize {
        self.0.readers.load(Ordering::Relaxed)
    }

    /// The bytes that were read since the last call.
    pub(super) fn take_read(&self) -> u64 {
        *self.0.read_enough_at.lock() = None;
        self.0.read.swap(0, Ordering::Relaxed)
    }

    /// Since when [`Self::has_read_enough`] holds.
    pub(super) fn read_enough_at(&self) -> Option<tokio::time::Instant> {
        *self.0.read_enough_at.lock()
    }

    /// Resolves when enough was read since [`ConnectionMeter::take_read`] to be worth measuring.
    pub(super) async fn has_read_enough(&self) {
        // An earlier call may have taken the notification, and been dropped.
        if self.0.read.load(Ordering::Relaxed) < WAKING_BYTES {
            self.0.has_read_enough.notified().await;
        }
    }

    fn bulk(&self) -> MutexGuard<'_, Option<DecayingByteCount>> {
        self.0.bulk.lock()
    }
}

/// Counts one direction of one stream.
#[derive(Debug)]
pub(crate) struct StreamMeter {
    connection: ConnectionMeter,
    is_reader: bool,
    /// Bytes that do not count as bulk yet.
    piece: Option<Piece>,
    total: u64,
    has_ended: bool,
}

#[derive(Debug)]
struct Piece {
    bytes: usize,
    began: Instant,
}

impl StreamMeter {
    pub(super) fn total(&self) -> u64 {
        self.total
    }

    /// Nothing more follows in this direction.
    pub(crate) fn end(&mut self) {
        self.has_ended = true;
    }

    /// The same for the writer of a flow, which gets no response.
    pub(crate) fn end_unconfirmed(&mut self) {
        self.end();
        self.connection.note_unconfirmed_upload();
    }

    pub(crate) fn add(&mut self, count: usize) {
        self.total += count as u64;
        if self.is_reader {
            let Counts { read, has_read_enough, read_enough_at, .. } = &*self.connection.0;
            let before = read.fetch_add(count as u64, Ordering::Relaxed);
            if before < WAKING_BYTES && before + count as u64 >= WAKING_BYTES {
                *read_enough_at.lock() = Some(tokio::time::Instant::now());
                has_read_enough.notify_one();
            }
        } else if self.total >= TRANSFER_BYTES {
            self.connection.0.has_sent_bulk.store(true, Ordering::Relaxed);
        }
        if count >= BULK_FRAME {
            self.add_to_piece(count, Instant::now());
        }
    }

    fn add_to_piece(&mut self, count: usize, now: Instant) {
        self.piece.take_if(|piece| now - piece.began > BULK_PIECE_TIME);
        self.piece.get_or_insert(Piece { bytes: 0, began: now }).bytes += count;
        if let Some(piece) = self.piece.take_if(|piece| piece.bytes >= BULK_PIECE) {
            self.connection.bulk().get_or_insert_with(|| DecayingByteCount::new(now)).add(now, piece.bytes);
        }
    }
}

impl Drop for StreamMeter {
    fn drop(&mut self) {
        let counts = &self.connection.0;
        if self.is_reader {
            counts.readers.fetch_sub(1, Ordering::Relaxed);
        }
        if !self.has_ended {
            if self.total >= TRANSFER_BYTES {
                counts.has_cancelled_transfer.store(true, Ordering::Relaxed);
                counts.has_cancelled_upload.fetch_or(!self.is_reader, Ordering::Relaxed);
            }
            counts.cancelled.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use mesh::transport::Backlog;

    use super::*;

    #[test]
    fn one_large_stream_is_bulk_and_many_small_ones_are_not() {
        for stream in [ConnectionMeter::reader, ConnectionMeter::writer] {
            let connection = ConnectionMeter::default();
            (0..1000).for_each(|_| stream(&connection).add(100_000));
            assert!(connection.is_light());
            let mut large = stream(&connection);
            (0..1000).for_each(|_| large.add(100_000));
            assert!(!connection.is_light());
        }
    }

    #[test]
    fn the_queries_of_a_long_lived_flow_never_add_up_to_bulk() {
        let connection = ConnectionMeter::default();
        let mut flow = connection.reader();
        let start = Instant::now();

        (0..100_000).for_each(|_| flow.add(1000));
        (0..1000).for_each(|second| flow.add_to_piece(20_000, start + Duration::from_secs(second)));
        assert_eq!(connection.carried_bulk_at(), None);
    }

    #[test]
    fn a_cancelled_download_does_not_cut_off_the_last_message_of_another_flow() {
        for (flows, expected) in [(1, Backlog::DropIncoming), (2, Backlog::Keep)] {
            let connection = ConnectionMeter::default();
            let readers: Vec<_> = (0..flows).map(|_| connection.reader()).collect();
            let mut message = connection.writer();
            message.add(100);
            message.end_unconfirmed();
            drop(readers);
            assert_eq!(connection.uploads().backlog(), expected);
        }
    }
}
