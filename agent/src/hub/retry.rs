//! The pauses between failed calls to the hub.

use std::time::Duration;

use backoff::Backoff;
use hub_client::HubError;

/// Delays after failed calls.
pub(crate) const BACKOFF: Backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(5));

/// A call that reached no node has backed off between its attempts: the next follows soon, so that a hub that is back
/// is found at once.
pub(super) fn reset_backoff_if_unreachable(error: &HubError, backoff: &mut Backoff) {
    if matches!(error, HubError::Unreachable { .. } | HubError::NotAccepted { .. } | HubError::ClocksDiffer { .. }) {
        backoff.reset();
    }
}

/// Sleeps until the next attempt after a failed one.
pub(crate) async fn wait_for_retry(backoff: &mut Backoff) {
    let delay = backoff.next_delay(&mut rand::rng());
    tokio::time::sleep(delay).await;
}
