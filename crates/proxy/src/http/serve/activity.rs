//! When a connection was last used.

use std::sync::Arc;
use std::time::Duration;

use mesh::request::PrematureResets;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// The requests of one connection.
#[derive(Debug, Clone)]
pub(super) struct Activity {
    state: Arc<Mutex<State>>,
    /// Cancelled when the client resets too many of its requests.
    reset_flood: CancellationToken,
}

#[derive(Debug)]
struct State {
    active: u32,
    /// When the last request ended, or the connection began.
    idle_since: Instant,
    resets: PrematureResets,
}

/// A request in flight, until its response has been forwarded.
pub(super) struct ActiveRequest {
    activity: Activity,
    begun: Instant,
    answered: bool,
}

impl Activity {
    pub(super) fn new() -> Self {
        let state = State { active: 0, idle_since: Instant::now(), resets: PrematureResets::default() };
        Self { state: Arc::new(Mutex::new(state)), reset_flood: CancellationToken::new() }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// A request begins.
    pub(super) fn begin(&self) -> ActiveRequest {
        let mut state = self.lock();
        state.active += 1;
        state.resets.count_request();
        drop(state);
        ActiveRequest { activity: self.clone(), begun: Instant::now(), answered: false }
    }

    /// Whether a request is in flight.
    pub(super) fn is_busy(&self) -> bool {
        self.lock().active > 0
    }

    /// Resolves when the client resets too many of its requests.
    pub(super) async fn reset_flood(&self) {
        self.reset_flood.cancelled().await;
    }

    /// Resolves when no request was in flight for so long.
    pub(super) async fn idle(&self, limit: Duration) {
        loop {
            let left = {
                let state = self.lock();
                if state.active > 0 { limit } else { limit.saturating_sub(state.idle_since.elapsed()) }
            };
            if left.is_zero() {
                return;
            }
            tokio::time::sleep(left).await;
        }
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        let mut state = self.activity.lock();
        state.active -= 1;
        state.idle_since = Instant::now();
        let now = state.idle_since.into_std();
        if !self.answered && state.resets.count_reset(self.begun.into_std(), now) {
            self.activity.reset_flood.cancel();
        }
    }
}

impl ActiveRequest {
    /// The response has started, so a reset is no longer premature.
    pub(super) fn mark_answered(&mut self) {
        self.answered = true;
    }
}
