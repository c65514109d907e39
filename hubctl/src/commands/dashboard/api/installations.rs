//! The clusters that the console queries. With the hub's credential, there need not be any.

use std::rc::Rc;

use anyhow::Result;

use super::cache::Cache;
use crate::context::Context;
use crate::installation::Installation;

/// The latest reading of the clusters.
pub(super) struct Installations {
    context: Context,
    cache: Cache<Installation>,
}

impl Installations {
    pub(super) fn new(context: Context, first: Installation) -> Self {
        Self { context, cache: Cache::new(first) }
    }

    /// Clusters that cannot be read are listed in the result, even if no other cluster is left.
    pub(super) async fn current(&self) -> Result<Rc<Installation>> {
        let context = self.context.clone();
        self.cache.get(Box::pin(async move { context.current_readable_clusters().await })).await
    }
}
