//! Calls that leave their target while they wait for a connection. Nothing has been sent then, so that is no retry.

use std::time::Instant;

use mesh::request::has_better_target;

use super::Attempts;
use super::selected::SelectedTarget;
use crate::error::UpstreamError;

impl Attempts<'_> {
    /// Waits for `connecting`, unless the target comes into doubt or loses its paths while another is better, or
    /// turns out to be farther than another.
    pub(crate) async fn unless_outdone<T>(
        &self,
        chosen: &SelectedTarget,
        connecting: impl Future<Output = Result<T, UpstreamError>>,
    ) -> Result<T, UpstreamError> {
        let doubts = self.engine.doubts();
        let is_outdone = || {
            // A detour has a deadline of its own, and the limit keeps a call from moving for ever.
            let may_move = self.declined.is_none() && self.began.elapsed() < self.decision.connect_timeout;
            let load = |target: &_| self.load_of(target, Instant::now());
            may_move
                && (has_better_target(self.current(), chosen.tier, &chosen.target, &load)
                    || self.has_nearer_target(chosen))
        };

        tokio::select! {
            biased;
            connected = connecting => connected,
            () = doubts.until(is_outdone) => Err(UpstreamError::outdone()),
        }
    }

    /// Takes back an attempt that has [left its target](UpstreamError::is_outdone).
    pub(crate) fn take_back(&mut self, chosen: &SelectedTarget) {
        chosen.withdraw_request();
        self.made -= 1;
    }
}
