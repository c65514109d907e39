//! Views from the agent, subscribed to on demand.

use std::net::IpAddr;
use std::sync::Arc;

use discovery::{Client, ResourcePresence};
use mesh::model::{ServiceName, View};
use proxy::directory::{Directory, Lookup};
use proxy::io::stream::BoxFuture;
use tokio::sync::watch;

/// The discovery client, as the engine sees it.
pub(crate) struct DiscoveryDirectory {
    pub(crate) client: Client,
    /// With transparent capture the address is all that is known of a destination.
    pub(crate) by_address: bool,
}

impl Directory for DiscoveryDirectory {
    fn view(&self) -> Arc<View> {
        self.client.view().borrow().clone()
    }

    fn changes(&self) -> watch::Receiver<Arc<View>> {
        self.client.view()
    }

    fn demand<'a>(&'a self, service: &'a ServiceName) -> BoxFuture<'a, Lookup> {
        Box::pin(async move { lookup(self.client.service(service, self.client.lookup_timeout()).await) })
    }

    fn keep(&self, service: &ServiceName) {
        self.client.keep_service(service);
    }

    fn demand_address(&self, address: IpAddr) -> BoxFuture<'_, Lookup> {
        Box::pin(async move {
            if !self.by_address {
                return Lookup::Answered;
            }
            lookup(self.client.address(address, self.client.lookup_timeout()).await)
        })
    }
}

fn lookup(presence: ResourcePresence) -> Lookup {
    match presence {
        ResourcePresence::Present | ResourcePresence::Absent => Lookup::Answered,
        ResourcePresence::Unknown => Lookup::Unanswered,
    }
}
