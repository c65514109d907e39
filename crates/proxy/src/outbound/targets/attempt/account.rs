//! Enters the result of a request into its destination's [`DetourAccount`](mesh::request::DetourAccount).

use std::sync::Arc;

use mesh::request::Answer;

use crate::outbound::targets::destinations::Destination;

/// The entry of one request under `overflow.onLoad` in its destination's detour account. The result is recorded when
/// the entry is dropped, so a client that gives up counts as a failure.
pub(super) struct AccountEntry {
    destination: Arc<Destination>,
    is_detour: bool,
    answer: Answer,
}

impl AccountEntry {
    pub(super) fn new(destination: &Arc<Destination>) -> Self {
        Self { destination: Arc::clone(destination), is_detour: false, answer: Answer::Abandoned }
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

    /// Notes a response. The last one counts as the result.
    pub(super) fn record_response(&mut self, answer: Answer) {
        self.answer = answer;
    }
}

impl Drop for AccountEntry {
    fn drop(&mut self) {
        let mut account = self.destination.spillover.account();
        if self.is_detour { account.end_detour(self.answer) } else { account.end_direct(self.answer) }
    }
}
