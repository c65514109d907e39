//! The servers of a request or connection that has no response yet.

use std::sync::Arc;

use mesh::model::Reason;
use mesh::request::Decline;
use parking_lot::{Mutex, MutexGuard};

use super::{Record, Server};

/// The most repeated attempts that a record keeps. A wait for a healthy upstream can make many.
const RETRIED_MAX: usize = 32;

/// The servers of the attempts. A request that fails, times out or is cancelled is reported under the latest one.
#[derive(Default)]
pub(crate) struct AttemptedServer(Mutex<Servers>);

#[derive(Default)]
struct Servers {
    latest: Option<Arc<Server>>,
    retried: Vec<Arc<Server>>,
    spilled: Option<Decline>,
}

impl AttemptedServer {
    pub(crate) fn set(&self, server: &Arc<Server>) {
        self.lock().latest = Some(Arc::clone(server));
    }

    /// For an attempt that failed before it had a connection.
    pub(crate) fn set_if_unknown(&self, server: impl FnOnce() -> Server) {
        self.lock().latest.get_or_insert_with(|| Arc::new(server()));
    }

    /// The attempt is in another cluster, because pods have declined the request.
    pub(crate) fn set_spilled(&self, why: Decline) {
        self.lock().spilled = Some(why);
    }

    /// The latest attempt was declined, which is no failure.
    pub(crate) fn forget(&self) {
        let mut servers = self.lock();
        servers.latest = None;
        servers.spilled = None;
    }

    /// Another attempt begins, because the latest one has failed.
    pub(crate) fn retry(&self) {
        let Servers { latest, retried, .. } = &mut *self.lock();
        let has_room = retried.len() < RETRIED_MAX;
        retried.extend(latest.take().filter(|_| has_room));
    }

    /// Names the server of the latest attempt in the record.
    pub(crate) fn blame(&self, record: &mut Record) {
        if let Some(server) = self.lock().latest.take() {
            record.set_server(&server);
        }
    }

    /// Moves the servers of the repeated attempts, and the reason for a spill, into the record.
    pub(crate) fn note_retried(&mut self, record: &mut Record) {
        let servers = self.0.get_mut();
        record.retried.append(&mut servers.retried);
        if let Some(why) = servers.spilled.take() {
            record.reasons.push(Reason::Spilled { why: why.as_str() });
        }
    }

    fn lock(&self) -> MutexGuard<'_, Servers> {
        self.0.lock()
    }
}
