//! The server of a request that has no response yet.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::Server;

/// The server of the latest attempt. A request that fails, times out or is cancelled is reported under that server.
#[derive(Default)]
pub(crate) struct AttemptedServer(Mutex<Option<Arc<Server>>>);

impl AttemptedServer {
    pub(crate) fn set(&self, server: &Arc<Server>) {
        *self.lock() = Some(Arc::clone(server));
    }

    /// For an attempt that failed before it had a connection.
    pub(crate) fn set_if_unknown(&self, server: impl FnOnce() -> Server) {
        self.lock().get_or_insert_with(|| Arc::new(server()));
    }

    pub(crate) fn take(&self) -> Option<Arc<Server>> {
        self.lock().take()
    }

    fn lock(&self) -> MutexGuard<'_, Option<Arc<Server>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
