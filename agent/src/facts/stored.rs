//! The facts on disk: the main files, and the [`Updates`] of single services since those were written. Blocking.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use hub_client::LastScope;

use super::RemoteFacts;
use super::updates::Updates;
use crate::imports::store;
use crate::state::{self, StateError};

/// What the files have.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredFiles {
    pub(super) main: Arc<RemoteFacts>,
    /// The digest of `imports.json`; `None` until it is needed.
    digest: Option<String>,
    updates: Updates,
}

impl StoredFiles {
    /// Files that have these facts, and no updates.
    pub(super) fn with_main(main: Arc<RemoteFacts>) -> Self {
        Self { main, digest: None, updates: Updates::default() }
    }

    /// Reads all files again.
    pub(super) fn reload(self, data_dir: &Path) -> Result<Self, StateError> {
        Self { main: Arc::new(load_main_files(data_dir)?), digest: None, ..self }.reload_updates(data_dir)
    }

    pub(super) fn reload_updates(mut self, data_dir: &Path) -> Result<Self, StateError> {
        let digest = self.digest(data_dir)?;
        let stored: Updates = state::read(&updates_path(data_dir))?.unwrap_or_default();

        // A follower can get the leader's next updates before the main file that they follow.
        let is_early = stored.follows != digest && self.updates.follows == digest;
        Ok(if is_early { self } else { Self { updates: stored, ..self } })
    }

    fn digest(&mut self, data_dir: &Path) -> Result<String, StateError> {
        let digest = self.digest.take().map_or_else(|| state::digest(&imports_path(data_dir)), Ok)?;
        Ok(self.digest.insert(digest).clone())
    }

    /// The facts of all files together.
    pub(super) fn facts(&self, data_dir: &Path) -> Result<RemoteFacts, StateError> {
        let facts = self.updates.apply(&self.main, self.digest.as_deref().unwrap_or_default());
        facts.map_err(|why| state::damaged(&updates_path(data_dir), &why))
    }

    /// Stores facts as updates if that is possible, and otherwise in the main files.
    pub(crate) fn save_changes(mut self, data_dir: &Path, facts: Arc<RemoteFacts>) -> Result<Self, StateError> {
        let digest = self.digest(data_dir)?;
        let Some(updates) = self.updates.followed_by(&self.main, &digest, &facts) else {
            return Self::save_whole(Some(self), data_dir, facts);
        };

        if updates != self.updates {
            state::write(&updates_path(data_dir), &updates)?;
        }
        Ok(Self { updates, ..self })
    }

    /// Stores facts in the main files. `before` is `None` if it is not known what the files have.
    pub(crate) fn save_whole(
        before: Option<Self>,
        data_dir: &Path,
        facts: Arc<RemoteFacts>,
    ) -> Result<Self, StateError> {
        save(data_dir, before.as_ref().map(|it| &*it.main), &facts)?;

        let mut after = Self::with_main(facts);
        after.updates = Updates::none_after(after.digest(data_dir)?);
        if before.is_none_or(|before| !before.updates.is_empty()) {
            state::write(&updates_path(data_dir), &after.updates)?;
        }
        Ok(after)
    }
}

/// The facts that were accepted when the agent last ran.
pub(crate) fn load(data_dir: &Path) -> Result<RemoteFacts, StateError> {
    StoredFiles::default().reload(data_dir)?.facts(data_dir)
}

pub(super) fn imports_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/imports.json")
}

fn hub_facts_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/hub.json")
}

fn history_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/history.json")
}

fn unused_addresses_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/unused-addresses.json")
}

pub(super) fn updates_path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/import-updates.json")
}

/// All files but that of the updates.
pub(super) fn main_paths(data_dir: &Path) -> [PathBuf; 5] {
    [imports_path, hub_facts_path, history_path, unused_addresses_path, LastScope::path].map(|path| path(data_dir))
}

/// Writes the main files that changed, or all if it is not known what they have. Blocking.
pub(crate) fn save(data_dir: &Path, before: Option<&RemoteFacts>, facts: &RemoteFacts) -> Result<(), StateError> {
    if before.is_none_or(|before| facts.history != before.history) {
        state::write(&history_path(data_dir), &facts.history)?;
    }
    if before.is_none_or(|before| facts.accepted != before.accepted) {
        store::save(&imports_path(data_dir), &facts.accepted)?;
    }
    if before.is_none_or(|before| facts.hub_facts != before.hub_facts) {
        state::write(&hub_facts_path(data_dir), &facts.hub_facts)?;
    }
    if before.is_none_or(|before| facts.unused_addresses != before.unused_addresses) {
        state::write(&unused_addresses_path(data_dir), &facts.unused_addresses)?;
    }

    let scope_path = LastScope::path(data_dir);
    let needs_file = facts.own_scope.scope.is_some() || scope_path.exists();
    if needs_file && before.is_none_or(|before| facts.own_scope != before.own_scope) {
        state::write(&scope_path, &facts.own_scope)?;
    }
    Ok(())
}

fn load_main_files(data_dir: &Path) -> Result<RemoteFacts, StateError> {
    let accepted = store::load(&imports_path(data_dir))?;
    let hub_facts = state::read(&hub_facts_path(data_dir))?.unwrap_or_default();
    let history = state::read(&history_path(data_dir))?.unwrap_or_default();
    let unused_addresses = state::read(&unused_addresses_path(data_dir))?.unwrap_or_default();
    let own_scope = state::read(&LastScope::path(data_dir))?.unwrap_or_default();
    Ok(RemoteFacts { accepted, hub_facts, history, unused_addresses, own_scope, ..RemoteFacts::default() })
}

#[cfg(test)]
mod tests;
