//! The last good answers of bundle endpoints: `state/federation.json`.

use std::collections::BTreeMap;
use std::path::Path;

use mesh::model::TrustDomain;
use serde::{Deserialize, Serialize};

use super::domain::Fetched;
use crate::state::{self, StateError};

const FILE: &str = "state/federation.json";

/// An entry outlives its settings: after a typo in MeshConfig is fixed, the configured bundle may long have expired.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Stored {
    pub(super) trust_domains: BTreeMap<TrustDomain, Fetched>,
}

/// Reads the stored federated bundles. Blocks on file I/O.
pub(super) fn load(data_dir: &Path) -> Result<Stored, StateError> {
    Ok(state::read(&data_dir.join(FILE))?.unwrap_or_default())
}

/// Replaces one entry in what is stored now, perhaps by another agent of the cluster. Blocking.
pub(super) fn save(data_dir: &Path, name: TrustDomain, fetched: &Fetched) -> Result<(), StateError> {
    let mut stored = load(data_dir)?;
    if stored.trust_domains.insert(name, fetched.clone()).as_ref() == Some(fetched) {
        return Ok(());
    }
    state::write(&data_dir.join(FILE), &stored)
}
