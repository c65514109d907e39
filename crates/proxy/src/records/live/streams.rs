//! Lists the requests that are open, because live traffic counts a request only when it ends.
//!
//! Upgrades, gRPC calls and responses of unknown length are streams, which may be idle for a long time. Other requests
//! are listed only by the server's proxy.

use std::collections::{BTreeMap, HashMap};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Instant;

use admin_api::live::Observer;
use admin_api::proxy::StreamRow;
use bytes::Bytes;
use foldhash::fast::RandomState;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt as _;
use mesh::model::ServiceName;
use parking_lot::Mutex;

use super::edge;
use super::tally::{SHARDS, own_shard};
use crate::http::body::{Body, BodyError};
use crate::records::access::party::Party;
use crate::records::access::record::{Record, Reporter};

/// The time at which a stream last carried data. Clones share the time. The default value has no time, and stands for a
/// request that is not a stream.
#[derive(Clone, Default)]
pub(crate) struct Activity(Arc<Mutex<Option<Instant>>>);

impl Activity {
    /// Notes that the stream has carried data.
    pub(crate) fn note(&self) {
        *self.0.lock() = Some(Instant::now());
    }

    /// Wraps a body, so that each of its frames is noted.
    pub(crate) fn watch(&self, inner: Body) -> Body {
        WatchedBody { inner, activity: self.clone() }.boxed_unsync()
    }

    /// Identifies the stream while it is listed.
    fn id(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }
}

/// The streams that one worker thread has listed, by [`Activity::id`].
type Shard = Arc<Mutex<HashMap<usize, Stream, RandomState>>>;

/// The open streams of a process.
#[derive(Default)]
pub(super) struct Streams([Shard; SHARDS]);

struct Stream {
    observer: Observer,
    source: Party,
    destination: Party,
    service: Option<ServiceName>,
    mtls: bool,
    activity: Activity,
}

/// Keeps a stream listed until it is dropped.
pub(crate) struct Listing {
    shard: Shard,
    id: usize,
}

impl Drop for Listing {
    fn drop(&mut self) {
        self.shard.lock().remove(&self.id);
    }
}

impl Streams {
    pub(super) fn list(&self, record: &Record, activity: &Activity) -> Listing {
        let stream = Stream {
            observer: if record.reporter == Reporter::Source { Observer::Client } else { Observer::Server },
            source: record.reported_source().clone(),
            destination: record.destination.clone(),
            service: record.service.clone(),
            mtls: record.mutual_tls,
            activity: activity.clone(),
        };

        let listing = Listing { shard: Arc::clone(&self.0[own_shard()]), id: activity.id() };
        listing.shard.lock().insert(listing.id, stream);
        listing
    }

    /// Adds up the streams of each client and server.
    pub(super) fn rows(&self) -> Vec<StreamRow> {
        let mut rows = BTreeMap::new();
        for shard in &self.0 {
            for stream in shard.lock().values() {
                let row = stream.row();
                let key = (row.observer, row.source.clone(), row.destination.clone(), row.service.clone(), row.mtls);
                let add = |sum: &mut StreamRow| {
                    sum.open += row.open;
                    sum.requests += row.requests;
                    sum.idle_seconds = sum.idle_seconds.min(row.idle_seconds);
                };
                rows.entry(key).and_modify(add).or_insert(row);
            }
        }
        rows.into_values().collect()
    }
}

impl Stream {
    fn row(&self) -> StreamRow {
        let active_at = *self.activity.0.lock();
        StreamRow {
            observer: self.observer,
            source: edge::peer(&self.source),
            destination: edge::peer(&self.destination),
            service: self.service.as_ref().map(edge::service_name).unwrap_or_default(),
            mtls: self.mtls,
            open: active_at.is_some().into(),
            requests: active_at.is_none().into(),
            idle_seconds: active_at.map_or(0, |it| it.elapsed().as_secs()),
        }
    }
}

struct WatchedBody {
    inner: Body,
    activity: Activity,
}

impl HttpBody for WatchedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let polled = ready!(Pin::new(&mut self.inner).poll_frame(cx));
        self.activity.note();
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::http::body;

    #[tokio::test]
    async fn streams_are_listed_while_they_are_open_with_the_time_of_their_latest_data() {
        let streams = Streams::default();
        let record = Record::begin(Reporter::Destination, "grpc", "api".to_owned());
        let seen = || Vec::from_iter(streams.rows().iter().map(|it| (it.open, it.idle_seconds >= 60)));
        let quiet = || Activity(Arc::new(Mutex::new(Instant::now().checked_sub(Duration::from_secs(60)))));
        let first = quiet();
        let second = quiet();

        let listings = (streams.list(&record, &first), streams.list(&record, &second));
        assert_eq!(seen(), [(2, true)]);

        second.watch(body::empty()).frame().await;
        assert_eq!(seen(), [(2, false)]);

        drop(listings.1);
        assert_eq!(seen(), [(1, true)]);
        drop(listings.0);
        assert_eq!(seen(), []);

        let _request = streams.list(&record, &Activity::default());
        assert_eq!(
            Vec::from_iter(streams.rows().iter().map(|it| (it.open, it.requests, it.idle_seconds))),
            [(0, 1, 0)]
        );
    }
}
