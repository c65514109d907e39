//! Keeps the files as other agents store them.

use std::pin::pin;
use std::time::SystemTime;

use kube::api::ListParams;
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{Config, watcher};
use tokio_stream::StreamExt as _;

use super::error::{SecretsError, within};
use super::secrets::{self, Index, STATE_LABEL};
use super::{BACKOFF, StateSecrets, local_files};

impl StateSecrets {
    /// Follows the Secrets for ever.
    pub(crate) async fn follow(&self) {
        let indexes = Config::default().labels(&format!("{STATE_LABEL}=file"));
        let mut changes = pin!(watcher(self.secrets.clone(), indexes).default_backoff().applied_objects());
        while let Some(change) = changes.next().await {
            match change.map(|secret| secrets::index(&secret)) {
                Ok(Some(index)) => retry(|| self.refresh(&index)).await,
                Ok(None) => {}
                Err(error) => tracing::warn!(%error, "the watch on the agent's state failed"),
            }
        }
    }

    /// What a new leader does first, however long it takes. It reads all files, because the watch may be behind. It stores
    /// those without a Secret, because somebody deleted it or the agent ended while it joined.
    pub(crate) async fn take_over(&self) {
        retry(|| self.try_take_over()).await;
    }

    async fn try_take_over(&self) -> Result<(), SecretsError> {
        let mut known = self.known.lock().await;
        let stored = within(self.secrets.list(&ListParams::default().labels(STATE_LABEL)), "list").await?.items;
        let found = secrets::files(&stored)?;
        known.retain(|file, _| found.iter().any(|found| found.index.file == *file));
        for file in found {
            self.adopt(&mut known, file)?;
        }
        let mut missing = local_files(&self.data_dir);
        missing.retain(|file| !known.contains_key(file));
        drop(known);
        for name in secrets::unused_pieces(&stored, SystemTime::now()) {
            self.delete(&name).await;
        }
        self.keep_ca().await?;
        for file in missing {
            self.keep(&file).await?;
        }
        Ok(())
    }

    /// Reads the file again, because an event can be older than the local copy.
    async fn refresh(&self, index: &Index) -> Result<(), SecretsError> {
        if self.known.lock().await.get(&index.file).is_some_and(|known| known.index == *index) {
            return Ok(());
        }
        self.fetch(&index.file).await
    }

    /// Gets a file without waiting for the watch.
    pub(crate) async fn fetch(&self, file: &str) -> Result<(), SecretsError> {
        let mut known = self.known.lock().await;
        self.find(file).await?.map_or(Ok(()), |found| self.adopt(&mut known, found))
    }
}

/// Tries until it succeeds. Also a damaged file may pass: its pieces can be replaced while they are read.
async fn retry<F: Future<Output = Result<(), SecretsError>>>(attempt: impl Fn() -> F) {
    let mut backoff = BACKOFF;
    while let Err(error) = Box::pin(attempt()).await {
        tracing::warn!(error = &error as &dyn std::error::Error, "the agent's state is not up to date");
        let delay = backoff.next_delay(&mut rand::rng());
        tokio::time::sleep(delay).await;
    }
}
