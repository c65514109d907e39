//! The table of all paths.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::DropGuard;

use super::context::Target;
use super::peer::Peer;

/// Dropping an entry's guard stops its peer.
type Table = BTreeMap<Target, (Arc<Peer>, DropGuard)>;

/// The peers by target; clones share them.
#[derive(Debug, Clone, Default)]
pub(super) struct Peers(Arc<Mutex<Table>>);

impl Peers {
    /// Never held across an await.
    pub(super) fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock()
    }

    pub(super) fn matching(&self, is_wanted: impl Fn(&Target) -> bool) -> Vec<Arc<Peer>> {
        self.lock().iter().filter(|(target, _)| is_wanted(target)).map(|(_, (peer, _))| Arc::clone(peer)).collect()
    }
}
