//! Views from the agent, with services on demand.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use discovery::Client;
use mesh::model::{ServiceName, View};
use proxy::outbound::Directory;

/// How long a request waits for the agent to say whether a service exists.
const DEMAND_TIMEOUT: Duration = Duration::from_secs(2);

/// The discovery client, as the engine sees it.
pub(super) struct DiscoveryDirectory(pub(super) Client);

impl Directory for DiscoveryDirectory {
    fn view(&self) -> Arc<View> {
        self.0.view().borrow().clone()
    }

    fn keep(&self, service: &ServiceName) {
        self.0.keep_service(service);
    }

    fn demand<'a>(&'a self, service: &'a ServiceName) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        Box::pin(async move {
            // The answer appears in the view.
            let _ = self.0.service(service, DEMAND_TIMEOUT).await;
        })
    }
}
