//! Taps: copies of the records that match a filter, for an operator. No request ever waits for a tap.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use admin_api::live::{self, EdgeKey, TAP_RATE_MAX, TAP_SECONDS_MAX, TapEvent, TapFilter, TapItem, TapOptions};
use bytes::Bytes;
use parking_lot::RwLock;
use tokio::sync::mpsc;

use super::edge;
use crate::records::access::record::{Record, Reporter};

/// The most taps of one proxy at a time.
pub(super) const TAPS_MAX: usize = 8;
/// The most events that wait for a tap's reader.
const QUEUE: usize = 256;
const SECOND: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Taps {
    /// Whether `open` has any tap. Requests read nothing else while it is false.
    is_used: AtomicBool,
    open: RwLock<Vec<Arc<Tap>>>,
}

struct Tap {
    filter: TapFilter,
    /// How many more events this second allows.
    allowance: AtomicU32,
    /// Events that matched and were dropped, since the reader was last told.
    lost: AtomicU64,
    lines: mpsc::Sender<Bytes>,
}

impl Taps {
    /// Starts a tap. It ends when its time is over or the receiver is dropped.
    pub(super) fn open(self: &Arc<Self>, options: TapOptions) -> Result<mpsc::Receiver<Bytes>, String> {
        let (rate, seconds) = (options.rate.min(TAP_RATE_MAX), options.seconds.min(TAP_SECONDS_MAX));
        let (lines, receiver) = mpsc::channel(QUEUE);
        let tap = Arc::new(Tap { filter: options.filter, allowance: rate.into(), lost: 0.into(), lines });
        let mut open = self.open.write();
        if open.len() >= TAPS_MAX {
            return Err(format!("the proxy already has {TAPS_MAX} taps"));
        }
        tracing::info!(filter = ?tap.filter, rate, seconds, "a tap started");
        open.push(Arc::clone(&tap));
        self.is_used.store(true, Ordering::Relaxed);
        telemetry::spawn(Arc::clone(self).run(tap, rate, seconds));
        Ok(receiver)
    }

    #[inline]
    pub(super) fn offer(&self, record: &Record) {
        if self.is_used.load(Ordering::Relaxed) {
            self.send(record);
        }
    }

    #[cold]
    fn send(&self, record: &Record) {
        let mut encoded = None;
        for tap in self.open.read().iter() {
            if !matches(&tap.filter, record) {
                continue;
            }
            let allowed = tap.allowance.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1));
            match allowed.ok().and_then(|_| tap.lines.try_reserve().ok()) {
                Some(place) => {
                    place.send(encoded.get_or_insert_with(|| line(&TapItem::Event { event: event(record) })).clone());
                }
                None => drop(tap.lost.fetch_add(1, Ordering::Relaxed)),
            }
        }
    }

    async fn run(self: Arc<Self>, tap: Arc<Tap>, rate: u32, seconds: u64) {
        for _ in 0..seconds {
            if tokio::time::timeout(SECOND, tap.lines.closed()).await.is_ok() {
                break;
            }
            if let Ok(place) = tap.lines.try_reserve() {
                tap.report_lost(place);
            }
            tap.allowance.store(rate, Ordering::Relaxed);
        }
        self.remove(&tap);
        if let Ok(Ok(place)) = tokio::time::timeout(SECOND, tap.lines.reserve()).await {
            tap.report_lost(place);
        }
    }

    fn remove(&self, tap: &Arc<Tap>) {
        let mut open = self.open.write();
        open.retain(|other| !Arc::ptr_eq(other, tap));
        self.is_used.store(!open.is_empty(), Ordering::Relaxed);
    }
}

impl Tap {
    fn report_lost(&self, place: mpsc::Permit<'_, Bytes>) {
        let count = self.lost.swap(0, Ordering::Relaxed);
        if count > 0 {
            place.send(line(&TapItem::Lost { pod: String::new(), count }));
        }
    }
}

fn matches(filter: &TapFilter, record: &Record) -> bool {
    let TapFilter { service, method, path, status, denied, reporter } = filter;
    let is_method =
        |wanted: &String| record.method.as_ref().is_some_and(|own| own.as_str().eq_ignore_ascii_case(wanted));
    service.as_ref().is_none_or(|service| edge::is_for(record, service))
        && method.as_ref().is_none_or(is_method)
        // A filter must not reveal what the event hides.
        && path.as_ref().is_none_or(|prefix| shown_path(record).starts_with(prefix))
        && status.is_none_or(|status| status.matches(record.status))
        && (!denied || record.is_denied())
        && reporter.is_none_or(|reporter| reporter == reporter_of(record))
}

/// A record's path has no query string. Parameters such as `;jsessionid=…` can be credentials too.
fn shown_path(record: &Record) -> &str {
    record.path.split(';').next().unwrap_or_default()
}

fn reporter_of(record: &Record) -> live::Reporter {
    match record.reporter {
        Reporter::Source => live::Reporter::Source,
        Reporter::Destination => live::Reporter::Destination,
    }
}

fn event(record: &Record) -> Box<TapEvent> {
    let EdgeKey { destination, service, protocol, reason, mtls, plain_hop, unconnected, claimed, .. } =
        edge::key(record);
    let cut = |text: &str, most: usize| text.chars().take(most).collect::<String>();
    Box::new(TapEvent {
        time: String::from_utf8_lossy(&record.time.ascii()).into_owned(),
        pod: String::new(),
        reporter: reporter_of(record),
        // At an egress gateway this is the caller, whom a policy may have denied, and not the gateway.
        source: edge::peer(&record.source),
        destination,
        service,
        protocol,
        method: record.method.as_ref().map(|method| cut(method.as_str(), 32)),
        authority: cut(record.authority.rsplit('@').next().unwrap_or_default(), 260),
        path: shown_path(record).to_owned(),
        status: Some(record.status).filter(|status| *status != 0),
        grpc_status: record.grpc_status.as_deref().map(|status| cut(status, 8)),
        flags: record.flags.to_owned(),
        duration_ms: record.elapsed().as_micros() as f64 / 1000.0,
        request_bytes: record.bytes_received,
        response_bytes: record.bytes_sent,
        mtls: mtls && !plain_hop,
        unconnected,
        claimed,
        reason,
        denied_by: record.denied_by(),
        error: record.error.as_deref().map(|error| cut(error, 512)),
        trace_id: record.trace_id.map(|id| id.to_string()),
    })
}

fn line(item: &TapItem) -> Bytes {
    let mut line = serde_json::to_vec(item).unwrap_or_default();
    line.push(b'\n');
    line.into()
}
