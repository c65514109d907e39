//! Stores the signed exports. It waits only briefly, because the facts may revoke an identity.

use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout_at};

use super::signed_exports::SignedExports;
use crate::state::{StateError, failures};

/// How long the caller waits for a write before it continues without the result.
const WAIT_TIMEOUT: Duration = Duration::from_secs(1);
/// A write that takes longer is reported as a failure of the store.
const OVERDUE: Duration = Duration::from_secs(5);

/// Runs one write at a time.
#[derive(Default)]
pub(super) struct Saver(Option<Write>);

struct Write {
    content: SignedExports,
    started: Instant,
    task: JoinHandle<Result<SignedExports, StateError>>,
}

impl Saver {
    /// While the result has `is_unstored`, it must be passed again.
    pub(super) async fn save(&mut self, mut signed: SignedExports) -> Result<SignedExports, StateError> {
        let copy = signed.clone();
        signed.is_unstored = true;
        self.0.take_if(|write| write.task.is_finished() && write.content != signed);
        let write = self.0.get_or_insert_with(|| Write {
            content: signed.clone(),
            started: Instant::now(),
            task: tokio::task::spawn_blocking(move || copy.save_or_reload()),
        });
        let Ok(outcome) = timeout_at(write.started + WAIT_TIMEOUT, &mut write.task).await else {
            if write.started.elapsed() > OVERDUE {
                failures::record(signed.path(), Some("a write of the signed exports does not finish".to_owned()));
            }
            return Ok(signed);
        };
        if let Err(error) = &outcome {
            failures::record(signed.path(), Some(format!("a write of the signed exports has failed: {error}")));
        }
        let is_current = self.0.take().is_some_and(|write| write.content == signed);
        outcome.ok().filter(|_| is_current).unwrap_or(Ok(signed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_that_hangs_holds_nothing_up_and_is_reported_until_it_ends() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("exports.json");
        let signed = SignedExports::load(&path, "east".parse().expect("valid")).expect("empty");
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).max_blocking_threads(1).build().expect("a runtime");
        runtime.block_on(async {
            // The write waits for the only blocking thread.
            let (release, released) = std::sync::mpsc::channel::<()>();
            tokio::task::spawn_blocking(move || released.recv());
            let mut saver = Saver::default();
            let (signed, ()) = tokio::join!(saver.save(signed), tokio::time::advance(2 * OVERDUE));
            let signed = signed.expect("usable");
            assert!(signed.is_unstored && !path.exists());
            assert_eq!(failures::below(&path), ["a write of the signed exports does not finish"]);

            drop(release);
            tokio::task::spawn_blocking(|| ()).await.expect("it runs after the write");
            assert!(!saver.save(signed).await.expect("saved").is_unstored);
            assert!(path.exists() && failures::below(&path).is_empty());
        });
    }
}
