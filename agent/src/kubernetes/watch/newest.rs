//! Gives a reader the objects that the watches have received, without the delay that batches changes.

use std::sync::Arc;

use config::SharedInventory;
use tokio::sync::{Notify, watch};

use super::Objects;

/// A handle that reads the source's newest objects, for a reader that a client is waiting for, such as the validating
/// webhook.
#[derive(Debug, Clone)]
pub(crate) struct Newest {
    pub(crate) objects: watch::Receiver<Arc<Objects>>,
    /// Makes the source publish its objects soon, whether or not they changed.
    pub(crate) hurry: Arc<Notify>,
}

impl Newest {
    /// Returns an inventory with every change that the source had processed before this call. `None` until the
    /// inventory is complete.
    pub(crate) async fn inventory(&self) -> Option<Arc<SharedInventory>> {
        let mut objects = self.objects.clone();
        objects.mark_unchanged();
        self.hurry.notify_one();
        objects.changed().await.ok()?;
        objects.borrow().inventory.clone()
    }
}
