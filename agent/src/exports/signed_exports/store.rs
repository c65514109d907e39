//! The signed exports on disk: `exports.json`, and a small file with the versions that were signed since.
//!
//! **Guarantee:** the two files together have all that was saved. The main file alone, which is all that 0.6.0 reads, has
//! every export, withdrawal and global address, but may have earlier pods of an export.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use api::trust::{Export, Signed};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, ServiceName};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::SignedExports;
use super::main_file::{MainFile, without_pods};
use crate::exports::export_set::{ExportSet, SignedFact};
use crate::exports::refused::RefusedExports;
use crate::outdated::Outdated;
use crate::state::{self, StateError};

/// The content of `state/exports.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredExports {
    serial: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    withdrawals: Option<NonZeroUsize>,
    gateways: Option<String>,
    exports: BTreeMap<ServiceName, String>,
}

/// The content of `state/export-updates.json`. An entry counts only if the main file has an earlier version of it, so
/// this file never has to be emptied.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredUpdates {
    exports: BTreeMap<ServiceName, String>,
}

impl SignedExports {
    /// The file of updates, given the main file.
    pub(crate) fn updates_path(main_file: &Path) -> PathBuf {
        main_file.with_file_name("export-updates.json")
    }

    /// Loads the signed exports of a cluster; empty if there are none. Blocking.
    pub(crate) fn load(path: &Path, cluster: ClusterName) -> Result<Self, StateError> {
        let stored: StoredExports = state::read(path)?.unwrap_or_default();
        let mut exports = ExportSet::default();
        for (name, text) in stored.exports {
            exports.insert(name, decode(path, &text)?);
        }

        let main = Self {
            path: path.to_owned(),
            cluster,
            serial: stored.serial,
            withdrawals: stored.withdrawals.map_or(0, NonZeroUsize::get),
            exports,
            gateways: stored.gateways.map(|text| decode(path, &text)).transpose()?,
            main_file: MainFile::CURRENT,
            refused: state::read(&RefusedExports::path(path))?.unwrap_or_default(),
            is_unstored: false,
        };
        main.with_stored_updates()
    }

    /// Adds the updates that are newer than these exports. Blocking.
    pub(crate) fn with_stored_updates(mut self) -> Result<Self, StateError> {
        let path = Self::updates_path(&self.path);
        let stored: StoredUpdates = state::read(&path)?.unwrap_or_default();
        for (name, text) in stored.exports {
            let update: SignedFact<Export> = decode(&path, &text)?;
            self.serial = self.serial.max(update.value.serial);

            // A former leader can still write this file after its successor has written the main file.
            let is_later = |known: &Export| known.serial < update.value.serial;
            if self.exports.get(&name).is_some_and(|it| is_later(it) && without_pods(it) == without_pods(&update.value))
            {
                self.put_export(name, update);
            }
        }
        Ok(self)
    }

    /// Writes the state to disk and returns it. If another agent of the cluster has signed meanwhile, nothing is written:
    /// the result is what that one signed, with higher serials. Blocking.
    ///
    /// Facts that cannot be written are used too, because they may revoke an identity or withdraw an export. After a restart,
    /// the clock and the hub keep their serials from being used again.
    pub(crate) fn save_or_reload(self) -> Result<Self, StateError> {
        match self.save() {
            Ok(main_file) => Ok(Self { is_unstored: false, main_file, ..self }),
            Err(error) if error.is_superseded() => Self::load(&self.path, self.cluster),
            Err(error) => {
                if !self.is_unstored {
                    tracing::error!(error = &error as &dyn std::error::Error, "cannot store the signed exports");
                }
                // A write that fails may have replaced the file.
                Ok(Self { is_unstored: true, main_file: MainFile::Outdated, ..self })
            }
        }
    }

    /// Writes one of the two files, and returns the state of the main file afterwards.
    pub(crate) fn save(&self) -> Result<MainFile, StateError> {
        let updates_path = Self::updates_path(&self.path);
        if let MainFile::CurrentExcept(updated) = &self.main_file
            && !updated.is_empty()
        {
            let exports = self.encoded(&Outdated::Services(updated.clone()));
            state::write(&updates_path, &StoredUpdates { exports })?;
            state::failures::record(&self.path, None);
            return Ok(self.main_file.clone());
        }

        let stored = StoredExports {
            serial: self.serial,
            withdrawals: NonZeroUsize::new(self.withdrawals),
            gateways: self.gateways.as_ref().map(|entry| encode(&entry.signed)),
            exports: self.encoded(&Outdated::All),
        };
        state::write(&self.path, &stored)?;
        state::failures::record(&updates_path, None);
        Ok(MainFile::CURRENT)
    }

    fn encoded(&self, wanted: &Outdated) -> BTreeMap<ServiceName, String> {
        self.exports.among(wanted).into_iter().map(|(name, fact)| (name.clone(), encode(&fact.signed))).collect_tree()
    }
}

fn encode(signed: &Signed) -> String {
    STANDARD.encode(signed.encode_to_vec())
}

/// Decodes a fact of the file at `path`.
fn decode<T: Message + Default>(path: &Path, text: &str) -> Result<SignedFact<T>, StateError> {
    let bytes = STANDARD.decode(text).map_err(|why| state::damaged(path, &why))?;
    let signed = Signed::decode(bytes.as_slice()).map_err(|why| state::damaged(path, &why))?;
    let value = T::decode(signed.payload.as_slice()).map_err(|why| state::damaged(path, &why))?;
    Ok(SignedFact { signed, value })
}
