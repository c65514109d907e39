//! Live traffic (ADR 22): the counts that a proxy reports to its agent, and taps.

mod edge;
mod tally;
mod tap;

use std::sync::Arc;
use std::time::Duration;

use admin_api::live::EdgeCounts;

use super::access::record::Record;
use tally::Tally;
use tap::Taps;

/// The live view of one process's records.
#[derive(Default)]
pub struct Live {
    tally: Tally,
    taps: Arc<Taps>,
}

impl Live {
    /// What happened since the previous call.
    pub fn take(&self) -> Vec<EdgeCounts> {
        self.tally.take()
    }

    /// What the control listener calls to start a tap.
    pub fn tap_opener(&self) -> telemetry::OpenTap {
        let taps = Arc::clone(&self.taps);
        Box::new(move |options| taps.open(options))
    }

    pub(super) fn request_finished(&self, record: &Record, elapsed: Duration) {
        let (failed, denied) = (edge::request_failed(record), record.is_denied());
        self.tally.update(record, |entry| {
            entry.counts.requests += 1;
            entry.counts.failures += u64::from(failed && !denied);
            entry.counts.denied += u64::from(denied);
            entry.add_bytes(record.bytes_received, record.bytes_sent);
            entry.add_duration(elapsed);
        });
        self.taps.offer(record);
    }

    pub(super) fn connection_opened(&self, record: &Record) {
        let failed = edge::connection_failed(record) && !record.is_denied();
        self.tally.update(record, |entry| {
            entry.counts.connections += 1;
            entry.counts.failures += u64::from(failed);
        });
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
