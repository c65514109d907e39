//! Keeps a client's cancellations below the server's limit for reset floods.

use std::sync::atomic::{AtomicUsize, Ordering};

/// Streams without a response after which a client takes another connection.
const UNANSWERED_MAX: usize = 4096;

/// Reset streams that a server lets wait to be accepted or to end. Our clients stay below it, even if the server is stopped
/// while they cancel all that they may.
pub(crate) const PENDING_RESETS_MAX: usize = 2 * UNANSWERED_MAX;

/// Counts the streams of a client that wait for their response or have ended without one.
#[derive(Debug, Default)]
pub(crate) struct Unanswered(AtomicUsize);

impl Unanswered {
    pub(crate) fn count_request(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn count_response(&self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }

    /// Whether more cancellations could look like a flood to the server.
    pub(crate) fn is_at_limit(&self) -> bool {
        self.0.load(Ordering::Relaxed) >= UNANSWERED_MAX
    }
}
