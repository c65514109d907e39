//! What lets an import read only the changes since the previous one.

use super::addresses::TakenAddresses;
use super::mirror::HubMirror;

/// What an import leaves for the next. It is empty for facts that come from elsewhere, such as the disk.
#[derive(Debug, Clone, Default)]
pub(crate) struct LastRead {
    /// The mirror from which the facts were imported.
    pub(super) mirror: Option<HubMirror>,
    pub(super) taken: TakenAddresses,
}

/// It only saves work, so it makes no facts differ.
impl PartialEq for LastRead {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
