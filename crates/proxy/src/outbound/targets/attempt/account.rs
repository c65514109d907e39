//! Enters the result of a request into its destination's [`DetourAccount`](mesh::request::DetourAccount).

use std::sync::Arc;

use crate::outbound::targets::destinations::Destination;

/// One request under `overflow.onLoad`. It is entered when it is dropped, so a client that gives up counts as a failure.
pub(super) struct AccountEntry {
    destination: Arc<Destination>,
    is_detour: bool,
    has_failed: bool,
}

impl AccountEntry {
    pub(super) fn new(destination: &Arc<Destination>) -> Self {
        Self { destination: Arc::clone(destination), is_detour: false, has_failed: true }
    }

    /// Whether the request may go to another cluster after a decline.
    pub(super) fn may_leave(&self) -> bool {
        self.is_detour || self.destination.spillover.account().has_room()
    }

    /// Notes that the request goes to another cluster after a decline.
    pub(super) fn record_leaving(&mut self) {
        if !std::mem::replace(&mut self.is_detour, true) {
            self.destination.spillover.account().begin_detour();
        }
    }

    /// Notes a response. The last one counts.
    pub(super) fn record_response(&mut self, has_failed: bool) {
        self.has_failed = has_failed;
    }
}

impl Drop for AccountEntry {
    fn drop(&mut self) {
        let mut account = self.destination.spillover.account();
        if self.is_detour { account.end_detour(self.has_failed) } else { account.end_direct(self.has_failed) }
    }
}
