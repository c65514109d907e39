//! Address blocks that are reserved for released fleets, which are not in the registry that the other tests use.

use std::path::PathBuf;

use fleet::block;

/// The blocks that the stored addresses of the released fleets are in.
pub(crate) const RELEASED_BLOCKS: [u8; 3] = [16, 17, 19];

/// Keeps other fleets out of [`RELEASED_BLOCKS`] until this process exits. Otherwise, one test after another would take
/// them.
pub(crate) fn reserve_released_blocks() {
    let shared = block::registry();
    for released in RELEASED_BLOCKS {
        // If another process has the block, `Released::open` waits for it.
        block::claim_block(&shared, &shared.join("no-fleet"), &random_instance(), released).expect("the registry");
    }
}

/// The registry in which released fleets claim their reserved blocks.
pub(crate) fn released_registry() -> PathBuf {
    block::registry().join("released")
}

/// A random instance id, which identifies the owner of a claim.
pub(crate) fn random_instance() -> String {
    format!("{:032x}", rand::random::<u128>())
}
