//! `state/scope.json`: the scope that the hub last showed for this member.

use std::path::{Path, PathBuf};

use identity::versioned::{self, VersionedError};
use mesh::model::Scope;
use serde::{Deserialize, Serialize};

/// A member's own scope, which the agent stores and sends with a later join.
///
/// A hub that was restored from an older backup does not know the member, and would otherwise give it all rights (ADR 43).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastScope {
    /// `None` if the member has all rights.
    pub scope: Option<Scope>,
}

impl LastScope {
    /// Returns the path of the file in an agent's data directory. A member that never had a scope has no such file.
    pub fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("state/scope.json")
    }

    /// Reads the file from an agent's data directory. A missing file means that the member has all rights.
    pub(crate) fn load(data_dir: &Path) -> Result<Self, VersionedError> {
        match versioned::read(&Self::path(data_dir)) {
            Err(error) if error.is_not_found() => Ok(Self::default()),
            other => other,
        }
    }
}
