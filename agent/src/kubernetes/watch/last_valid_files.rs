//! Reads and writes the [`LastValid`] objects.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use super::last_valid::{BUDGET, LastValid};
use super::objects::Objects;
use crate::leadership::Leadership;
use crate::state::{self, StateError};

/// The least time between two writes.
const WRITE_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the files. Without them rejected objects are lost, which is no reason not to start.
pub(crate) fn load(path: &Path) -> LastValid {
    load_recent(path, read::<LastValid>(path).unwrap_or_default().sealed())
}

/// If the file is damaged, any of the other objects may be outdated.
fn load_recent(path: &Path, others: LastValid) -> LastValid {
    read(&recent_path(path)).map(|recent| others.with_recent(recent)).unwrap_or_default()
}

fn read<T: DeserializeOwned + Default>(path: &Path) -> Result<T, StateError> {
    state::read(path).map(Option::unwrap_or_default).inspect_err(|error| {
        tracing::error!(error = error as &dyn std::error::Error, "cannot load the last valid versions of objects");
    })
}

fn recent_path(path: &Path) -> PathBuf {
    path.with_file_name("last-valid-recent.json")
}

/// Stores the objects while this agent leads, and reads what the leader stored while it does not.
pub(crate) async fn keep(
    path: PathBuf,
    mut objects: watch::Receiver<Arc<Objects>>,
    mut leadership: Leadership,
    record: watch::Sender<Arc<LastValid>>,
) {
    let mut written: Option<Arc<Objects>> = None;
    loop {
        let leads = leadership.leads();
        let mut is_failing = false;
        let [has_all, has_recent] = [&path, &recent_path(&path)].map(|file| leadership.take_news(file));
        if has_all || has_recent {
            let path = path.clone();
            let known = LastValid::clone(&record.borrow());
            let loaded = spawn_blocking(move || if has_all { load(&path) } else { load_recent(&path, known) }).await;
            record.send_replace(Arc::new(loaded.unwrap_or_default()));
            written = None;
        }
        let current = Arc::clone(&objects.borrow_and_update());
        if leads && !written.as_ref().is_some_and(|written| is_same(written, &current)) {
            let (path, objects, before) = (path.clone(), Arc::clone(&current), Arc::clone(&record.borrow()));
            let previous = written.take();
            match spawn_blocking(move || store(&path, previous.as_deref(), &objects, &before)).await {
                Ok(Ok(stored)) => {
                    record.send_if_modified(|known| std::mem::replace(known, Arc::new(stored)) != *known);
                    written = Some(current);
                }
                Ok(Err(error)) => {
                    tracing::warn!(
                        error = &error as &dyn std::error::Error,
                        "failed to store the last valid versions of objects"
                    );
                    is_failing = !matches!(error, StateError::Newer { .. });
                }
                Err(_) => return,
            }
        }
        sleep(WRITE_INTERVAL).await;
        tokio::select! {
            () = std::future::ready(()), if is_failing => {}
            () = leadership.changed() => {}
            changed = objects.changed() => if changed.is_err() { return },
        }
    }
}

fn is_same(one: &Objects, other: &Objects) -> bool {
    let inventories = one.inventory.as_ref().zip(other.inventory.as_ref());
    one.refused == other.refused && inventories.is_some_and(|(one, other)| one.is_configured_like(other))
}

/// Returns what is in the files afterwards. `before` is in them now, and was made from `previous` if that is known. If
/// another agent has written meanwhile, it fails, and the next round reads that. Blocking.
fn store(
    path: &Path,
    previous: Option<&Objects>,
    objects: &Objects,
    before: &LastValid,
) -> Result<LastValid, StateError> {
    let Some(inventory) = &objects.inventory else { return Ok(before.clone()) };
    let previous = previous.filter(|it| it.refused == objects.refused).and_then(|it| it.inventory.as_ref());
    let changed = previous.and_then(|it| before.with_changes(&it.manifests, &inventory.manifests));
    let is_whole = changed.is_none();
    let next = changed.unwrap_or_else(|| before.followed_by(inventory, &objects.refused, BUDGET).sealed());
    if next != *before {
        if is_whole {
            state::write(path, &next)?;
        }
        state::write(&recent_path(path), &next.recent)?;
    }
    Ok(next)
}
