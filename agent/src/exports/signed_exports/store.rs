//! The signed exports on disk: `exports.json`, and a small file with what was signed or withdrawn since.
//!
//! **Guarantee:** the two files together have all that was saved. The main file alone, which is all that 0.6.0 reads, has
//! the gateways, the revocations and every global address at once, and [the rest](super::catch_up) later.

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
use super::main_file::{MainFile, is_update};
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

/// The content of `state/export-updates.json`. An entry counts only if its serial shows that the main file is earlier, so
/// this file never has to be emptied.
#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredUpdates {
    exports: BTreeMap<ServiceName, String>,
    /// The last serial of each export that was withdrawn. It may have returned since.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    withdrawn: BTreeMap<ServiceName, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    withdrawals: Option<NonZeroUsize>,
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
        let known_serial = self.serial;

        for (name, serial) in stored.withdrawn {
            self.serial = self.serial.max(serial);
            let is_news = self.exports.get(&name).map_or(serial > known_serial, |known| known.serial <= serial);
            if is_news {
                self.remove_export(&name);
                self.main_file.note_update(&name, Some(serial));
                self.withdrawals = self.withdrawals.max(stored.withdrawals.map_or(0, NonZeroUsize::get));
            }
        }

        for (name, text) in stored.exports {
            let update: SignedFact<Export> = decode(&path, &text)?;
            self.serial = self.serial.max(update.value.serial);

            // A former leader can still write this file after its successor has written the main file.
            let known = self.exports.get(&name);
            if update.value.serial > known.map_or(known_serial, |it| it.serial) && is_update(known, Some(&update.value))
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
            state::write(&updates_path, &self.updates(updated))?;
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

    fn updates(&self, updated: &BTreeMap<ServiceName, Option<u64>>) -> StoredUpdates {
        StoredUpdates {
            exports: self.encoded(&Outdated::Services(updated.keys().cloned().collect_tree())),
            withdrawn: updated.iter().filter_map(|(name, serial)| Some((name.clone(), (*serial)?))).collect_tree(),
            withdrawals: NonZeroUsize::new(self.withdrawals),
        }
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
