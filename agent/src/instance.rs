//! Loads and describes the instance of this agent (ADR 42).

use std::path::Path;

use api::hub::Instance;
use hub_client::{Lineage, OwnInstance, Standing, Verdict};
use serde::de::DeserializeOwned;

use crate::state::{self, StateError};

/// Loads this agent's instance. `surroundings` identify where the agent runs, and the data directory has the stored
/// lineage and the hub's last verdict.
pub(crate) fn load(surroundings: Instance, data_dir: &Path) -> Result<OwnInstance, StateError> {
    let lineage = read_or_reset(&Lineage::path(data_dir))?.unwrap_or_default();
    let verdict = read_or_reset(&Verdict::path(data_dir))?;
    Ok(OwnInstance::new(surroundings, lineage, verdict))
}

/// Reads a state file, and returns the default value if the file is damaged. The hub's answers restore the content.
/// Without it, the instance counts as a new one at worst.
pub(crate) fn read_or_reset<T: DeserializeOwned + Default>(path: &Path) -> Result<Option<T>, StateError> {
    match state::read(path) {
        Err(StateError::Damaged { why, .. }) => {
            tracing::warn!(path = %path.display(), why, "the file is damaged, and will be written again");
            Ok(Some(T::default()))
        }
        read => read,
    }
}

/// Converts a standing to the type that the admin API shows.
pub(crate) fn describe(standing: Standing) -> admin_api::agent::Standing {
    use admin_api::agent::Standing as Described;

    match standing {
        Standing::Unknown => Described::Unknown,
        Standing::Untracked => Described::Untracked,
        Standing::Serving => Described::Serving,
        Standing::Waiting => Described::Waiting,
        Standing::Fenced => Described::Fenced,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use hub_client::Fence;
    use mesh::model::HolderEpoch;

    use super::*;

    fn load_files(lineage: &str, verdict: &str) -> Result<OwnInstance, StateError> {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("state")).unwrap();
        std::fs::write(Lineage::path(directory.path()), lineage).unwrap();
        std::fs::write(Verdict::path(directory.path()), verdict).unwrap();
        load(Instance { id: "a".to_owned(), ..Instance::default() }, directory.path())
    }

    #[test]
    fn the_stored_files_keep_their_meaning() {
        let own = load_files(include_str!("state/golden/lineage.json"), include_str!("state/golden/instance.json"));
        let own = own.unwrap();
        let claim = own.claim(String::new(), false);
        assert_eq!((own.instance.id.as_str(), claim.mark_count), ("da667ab7ecfe", 6));
        assert_eq!(claim.held_since_ms, 1_798_912_925_628);
        assert_eq!(own.fence(Instant::now()), Fence::Isolated);
    }

    #[test]
    fn with_damaged_files_an_agent_starts_and_waits_for_the_hub() {
        for content in ["", "\0\0\0\0", r#"{"mark_count": 6, "mar"#, "[]"] {
            let own = load_files(content, content).unwrap();
            assert_eq!(own.fence(Instant::now()), Fence::Open(HolderEpoch::Unconfirmed), "{content:?}");
        }
        assert!(matches!(load_files(r#"{"version": 99}"#, ""), Err(StateError::Newer { .. })));
    }
}
