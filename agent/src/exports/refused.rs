//! Exports whose newest content other clusters do not get. They are stored, so that all agents of a cluster give the same
//! reason, also after a restart without the hub.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use mesh::model::ServiceName;
use serde::{Deserialize, Serialize};

/// The content of `state/refused-exports.json`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RefusedExports {
    /// The human-readable reason for each rejected export.
    pub(crate) reasons: BTreeMap<ServiceName, String>,
}

impl RefusedExports {
    /// The file, given that of the signed exports.
    pub(crate) fn path(signed_exports: &Path) -> PathBuf {
        signed_exports.with_file_name("refused-exports.json")
    }
}
