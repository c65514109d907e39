//! A registry of address blocks for the fleets of one test.

use std::path::Path;

use fleet::block::{self, Claim};
use tempfile::TempDir;

use crate::registry::random_instance;

/// A registry in which `hubctl` sees only the fleets of one test.
///
/// Registries do not coordinate, so two fleets that start together would choose the same addresses. This one therefore
/// claims its blocks in the shared registry, and has every other block marked as taken.
#[derive(Debug)]
pub struct PrivateRegistry {
    directory: TempDir,
    claims: Vec<Claim>,
}

impl PrivateRegistry {
    /// Creates a registry with room for this many fleets.
    pub fn new(fleets: usize) -> Self {
        // The first call reserves the blocks of the released fleets.
        crate::binaries();
        let directory = tempfile::tempdir().expect("a directory");
        // These claims are valid while this process runs. `hubctl` does not list them, because they have no fleet.
        let (nowhere, instance) = (directory.path().join("no-fleet"), random_instance());
        let claim = |_| block::claim(&block::registry(), &nowhere, &instance).expect("a free block");
        let claims: Vec<_> = (0..fleets).map(claim).collect();
        for block in (0..=u8::MAX).filter(|block| claims.iter().all(|claim| claim.block != *block)) {
            let taken = serde_json::to_vec(&Claim { block, ..claims[0].clone() }).expect("JSON");
            std::fs::write(directory.path().join(block.to_string()), taken).expect("written");
        }
        Self { directory, claims }
    }

    /// The value for `ISTHMUS_FLEETS`.
    pub fn path(&self) -> &Path {
        self.directory.path()
    }
}

impl Drop for PrivateRegistry {
    fn drop(&mut self) {
        for claim in &self.claims {
            // A claim that stays becomes stale when this process exits.
            let _ = block::release(&block::registry(), claim.block, &claim.instance);
        }
    }
}
