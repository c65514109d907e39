//! Stores the checkpoints by which the hub tells this instance from its snapshots (ADR 42).

use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use hub_client::OwnInstance;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::instance::read_or_reset;
use crate::leadership::Leadership;
use crate::state;

const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The leading agent writes the lineage, and the others read it.
pub(super) async fn keep(
    path: &Path,
    interval: Duration,
    own: &watch::Sender<OwnInstance>,
    mut leadership: Leadership,
) {
    let mut changes = own.subscribe();
    let mut changed_at = Instant::now();
    // A write that fails may have reached the other agents, so only the same value may follow it.
    let mut unconfirmed = None;
    loop {
        let leads = leadership.leads();
        let next = unconfirmed.or(changes.borrow_and_update().next_lineage(changed_at.elapsed() >= interval, now_ns()));
        let file = path.to_owned();
        let stored = if leadership.take_news(path) {
            spawn_blocking(move || read_or_reset(&file)).await
        } else if let Some(next) = next.filter(|_| leads) {
            unconfirmed = Some(next);
            // The store rejects the write if this agent has merely missed a checkpoint, so only a snapshot can branch
            // the lineage.
            spawn_blocking(move || state::write_or_reload(&file, next).map(Some)).await
        } else {
            tokio::select! {
                _ = changes.changed() => {}
                () = leadership.changed() => {}
                () = sleep(interval / 10) => {}
            }
            continue;
        };
        // A failed write shows among the unstored files.
        let Ok(Ok(Some(stored))) = stored else {
            sleep(RETRY_INTERVAL).await;
            continue;
        };
        unconfirmed = None;

        let id = own.borrow().instance.id.clone();
        if own.send_if_modified(|own| own.follow(stored)) {
            changed_at = Instant::now();
        }
        if own.borrow().instance.id != id {
            tracing::warn!("the hub has seen newer state of this member, so this instance takes a new ID");
        }
    }
}

fn now_ns() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos() as u64
}
