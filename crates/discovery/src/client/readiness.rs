//! A proxy whose certificate has expired is not ready: every peer rejects it.

use std::sync::Arc;
use std::time::SystemTime;

use identity::Svid;
use telemetry::Readiness;
use tokio::sync::watch;

/// Runs until no more certificates can be published.
pub(super) async fn block_while_expired(mut svid: watch::Receiver<Option<Arc<Svid>>>, readiness: Readiness) {
    let mut _block = None;
    loop {
        let now = SystemTime::now();
        let not_after = svid.borrow_and_update().as_ref().map(|svid| svid.not_after());
        let is_expired = not_after.is_some_and(|end| end < now);
        _block = is_expired.then(|| readiness.block("the certificate has expired, and the agent has not renewed it"));
        let verdict_changes = async {
            match not_after {
                Some(end) if is_expired => identity::wait_until_outside(end..now + identity::ROOT_LIFETIME).await,
                Some(end) => identity::wait_until_outside(SystemTime::UNIX_EPOCH..end).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            changed = svid.changed() => if changed.is_err() { return },
            () = verdict_changes => {}
        }
    }
}
