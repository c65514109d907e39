//! Views from the agent, subscribed to on demand.

use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use discovery::{Client, ResourcePresence};
use mesh::model::{ServiceName, View};
use proxy::outbound::Directory;

/// How long a request waits for the agent to report whether a service exists. Later requests find it in the view.
const DEMAND_TIMEOUT: Duration = Duration::from_secs(2);
/// Once the agent is disconnected for this long, nothing waits for the owner of an address: most addresses that a
/// workload connects to for the first time are outside the mesh.
const AGENT_LOST_AFTER: Duration = Duration::from_secs(10);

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

    fn demand<'a>(&'a self, service: &'a ServiceName) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        Box::pin(async move {
            if self.client.service(service, DEMAND_TIMEOUT).await == ResourcePresence::Unknown {
                tracing::debug!(%service, "the agent did not report in time whether this service exists");
            }
        })
    }

    fn keep(&self, service: &ServiceName) {
        self.client.keep_service(service);
    }

    fn demand_address(&self, address: IpAddr) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            if !self.by_address {
                return;
            }
            let lost = self.client.disconnected_for().is_some_and(|lost| lost > AGENT_LOST_AFTER);
            let timeout = if lost { Duration::ZERO } else { DEMAND_TIMEOUT };
            if self.client.address(address, timeout).await == ResourcePresence::Unknown {
                tracing::debug!(%address, "the agent did not report in time who has this address");
            }
        })
    }
}
