//! Live traffic (ADR 22): the counts that a proxy reports to its agent, open streams, and taps.

mod edge;
mod streams;
mod tally;
mod tap;

use std::sync::Arc;
use std::time::Duration;

use admin_api::live::EdgeCounts;
use admin_api::proxy::StreamRow;

use super::access::record::Record;
use crate::error::flag;
use edge::Class;
use streams::Streams;
pub(crate) use streams::{Activity, Listing};
use tally::Tally;
use tap::Taps;

/// The live view of one process's records.
#[derive(Default)]
pub struct Live {
    tally: Tally,
    streams: Streams,
    taps: Arc<Taps>,
}

impl Live {
    /// What happened since the previous call.
    pub fn take(&self) -> Vec<EdgeCounts> {
        self.tally.take()
    }

    /// The WebSockets, gRPC calls and streamed responses that are open.
    pub fn open_streams(&self) -> Vec<StreamRow> {
        self.streams.rows()
    }

    pub(super) fn stream_opened(&self, record: &Record, activity: &Activity) -> Listing {
        self.streams.list(record, activity)
    }

    /// What the control listener calls to start a tap.
    pub fn tap_opener(&self) -> telemetry::OpenTap {
        let taps = Arc::clone(&self.taps);
        Box::new(move |options| taps.open(options))
    }

    pub(super) fn request_finished(&self, record: &Record, elapsed: Duration) {
        let (class, outcome) = (edge::class_of_request(record), edge::outcome(record));
        self.tally.update(record, |entry| {
            entry.counts.requests += 1;
            entry.add_class(class);
            entry.counts.outcomes.add(outcome, 1);
            entry.add_bytes(record.bytes_received, record.bytes_sent);
            entry.add_duration(elapsed);
        });
        if !record.retried.is_empty() {
            self.count_retried(record);
        }
        self.taps.offer(record);
    }

    pub(super) fn connection_opened(&self, record: &Record) {
        let class = edge::class_of_connection(record);
        self.tally.update(record, |entry| {
            entry.counts.connections += 1;
            // A denial counts when the connection closes, because a change of policy can end an open one.
            if class != Class::Denied {
                entry.add_class(class);
            }
            if record.flags != flag::NONE {
                entry.counts.outcomes.add(edge::outcome(record), 1);
            }
        });
        if !record.retried.is_empty() {
            self.count_retried(record);
        }
    }

    /// Counts each repeated attempt on the edge to its own server, which a retry would otherwise hide.
    #[cold]
    fn count_retried(&self, record: &Record) {
        let mut attempt = record.clone();
        for (server, number) in record.retried.iter().zip(1..) {
            attempt.set_server(server);
            attempt.attempts = number;
            self.tally.update(&attempt, |entry| entry.counts.retried += 1);
        }
    }

    pub(super) fn connection_progress(&self, record: &mut Record) {
        let total = [record.bytes_received, record.bytes_sent];
        let [received, sent] = std::mem::replace(&mut record.tallied, total);
        if total != [received, sent] {
            let (received, sent) = (total[0].saturating_sub(received), total[1].saturating_sub(sent));
            self.tally.update(record, |entry| entry.add_bytes(received, sent));
        }
    }

    pub(super) fn connection_closed(&self, record: &mut Record) {
        self.connection_progress(record);
        if record.is_denied() {
            self.tally.update(record, |entry| entry.counts.denied += 1);
        }
        self.taps.offer(record);
    }
}

#[cfg(test)]
mod tests;
