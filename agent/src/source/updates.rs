//! The texts that `state/manifests.json` lacks: the content of `state/manifest-updates.json`. Pure.

use std::collections::BTreeMap;

use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};

use super::Files;
use super::file::digest;
use crate::state::updates::{UPDATES_MAX, Update, is_worthwhile};

/// The files that have changed since the main file was written.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Updates {
    /// The digest of each file's earlier text, and its text now. A removed file has none.
    files: BTreeMap<String, Update<String, Option<String>>>,
}

impl Updates {
    /// The updates that lead from the main file to `files`; `None` if it is better to write that file.
    pub(super) fn between(in_main_file: &Files, files: &Files) -> Option<Self> {
        let changed = files.changed_files(in_main_file);
        let objects = changed.iter().filter_map(|name| files.in_effect(name)).map(|it| it.manifests.len()).sum();
        if changed.len() > UPDATES_MAX || !is_worthwhile(objects, files.count()) {
            return None;
        }

        let update = |name: &String| Update {
            replaces: in_main_file.in_effect(name).map(|it| it.digest.clone()),
            value: files.in_effect(name).map(|it| it.text.clone()),
        };
        Some(Self { files: changed.into_iter().map(|name| (name.clone(), update(name))).collect_tree() })
    }

    /// Applies the updates that still count to the texts of the main file.
    pub(super) fn apply(&self, texts: &mut BTreeMap<String, String>) {
        for (name, update) in &self.files {
            match update.on_top_of(texts.get(name).map(|text| digest(text)).as_ref()) {
                Some(Some(text)) => drop(texts.insert(name.clone(), text.clone())),
                Some(None) => drop(texts.remove(name)),
                None => {}
            }
        }
    }
}
