//! Defaults that depend on the release with which a member began. The policies of an older member may rely on the old ones.

use std::path::Path;

use config::mesh_config::GATEWAY_POLICIES_VARIABLE;
use serde::{Deserialize, Serialize};

use crate::state::{self, StateError};

/// The path below the data directory.
pub(crate) const FILE: &str = "state/defaults.json";
/// An agent that has served has written some of these.
const EARLIER_STATE: [&str; 4] =
    ["state/revision.json", "state/last-valid.json", "state/exports.json", "state/imports.json"];

/// The content of [`FILE`]. Members from before 0.5.0 have no such file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Defaults {
    /// Whether `isthmus.gatewayPolicies` is `istio`.
    pub(crate) gateways_grant_as_istio: bool,
}

impl Defaults {
    /// Stores this release's defaults, unless the member has served before. Blocking.
    pub(crate) fn store_if_new(data_dir: &Path) -> Result<(), StateError> {
        if EARLIER_STATE.iter().chain([&FILE]).any(|file| data_dir.join(file).exists()) {
            return Ok(());
        }
        state::write(&data_dir.join(FILE), &Self { gateways_grant_as_istio: true })
    }

    /// The stored defaults, or those that the installation sets instead.
    pub(crate) fn load(data_dir: &Path) -> Result<Self, StateError> {
        match std::env::var(GATEWAY_POLICIES_VARIABLE) {
            Ok(value) => Ok(Self { gateways_grant_as_istio: value != "isthmus" }),
            Err(_) => state::read(&data_dir.join(FILE)).map(Option::unwrap_or_default),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grants_as_istio_with(files: &[(&str, &str)]) -> bool {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("state")).unwrap();
        for (file, content) in files {
            std::fs::write(directory.path().join(file), content).unwrap();
        }
        Defaults::store_if_new(directory.path()).unwrap();
        Defaults::load(directory.path()).unwrap().gateways_grant_as_istio
    }

    #[test]
    fn a_member_keeps_the_defaults_that_it_began_with() {
        assert!(grants_as_istio_with(&[]));
        for file in EARLIER_STATE {
            assert!(!grants_as_istio_with(&[(file, "{}")]), "{file}");
            assert!(grants_as_istio_with(&[(file, "{}"), (FILE, r#"{"gateways_grant_as_istio":true}"#)]), "{file}");
        }
    }
}
