//! Views from the agent, with services on demand.

use std::net::IpAddr;
use std::sync::Arc;

use discovery::{Client, ResourcePresence};
use mesh::model::{ServiceName, View};
use proxy::directory::{Directory, Lookup};
use proxy::io::stream::BoxFuture;
use tokio::sync::watch;

/// The discovery client, as the engine sees it.
pub(crate) struct DiscoveryDirectory(pub(crate) Client);

impl Directory for DiscoveryDirectory {
    fn view(&self) -> Arc<View> {
        self.0.view().borrow().clone()
    }

    fn changes(&self) -> watch::Receiver<Arc<View>> {
        self.0.view()
    }

    fn keep(&self, service: &ServiceName) {
        self.0.keep_service(service);
    }

    fn demand<'a>(&'a self, service: &'a ServiceName) -> BoxFuture<'a, Lookup> {
        Box::pin(async move { lookup(self.0.service(service, self.0.lookup_timeout()).await) })
    }

    fn demand_address(&self, address: IpAddr) -> BoxFuture<'_, Lookup> {
        Box::pin(async move { lookup(self.0.address(address, self.0.lookup_timeout()).await) })
    }
}

fn lookup(presence: ResourcePresence) -> Lookup {
    if presence == ResourcePresence::Unknown { Lookup::Unanswered } else { Lookup::Answered }
}
