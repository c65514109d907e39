//! The source of views for the engines.

use std::sync::Arc;

use mesh::model::{ServiceName, View};
use tokio::sync::watch;

use crate::io::stream::BoxFuture;

/// Where views come from; the sidecar's discovery client, or a fixed view in tests.
pub trait Directory: Send + Sync + 'static {
    /// The newest view.
    fn view(&self) -> Arc<View>;
    /// Changes whenever [`Directory::view`] may have changed.
    fn changes(&self) -> watch::Receiver<Arc<View>>;
    /// Adds a service to the view if it exists. Where views are complete, there is nothing to wait for.
    fn demand<'a>(&'a self, _service: &'a ServiceName) -> BoxFuture<'a, Lookup> {
        Box::pin(std::future::ready(Lookup::Answered))
    }
    /// Notes that a service of the view is used: a directory may drop those that nobody uses.
    fn keep(&self, _service: &ServiceName) {}
    /// Adds the owner of an address to the view if the mesh has one. Where views are complete, or nobody connects to
    /// addresses, there is nothing to wait for.
    fn demand_address(&self, _address: std::net::IpAddr) -> BoxFuture<'_, Lookup> {
        Box::pin(std::future::ready(Lookup::Answered))
    }
}

/// The result of asking a [`Directory`] for a service or an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lookup {
    /// The view has it, or it does not exist.
    Answered,
    /// It is not known whether it exists.
    Unanswered,
}

/// A view that is published elsewhere, complete from the start.
impl Directory for watch::Receiver<Arc<View>> {
    fn view(&self) -> Arc<View> {
        self.borrow().clone()
    }

    fn changes(&self) -> watch::Receiver<Arc<View>> {
        self.clone()
    }
}
