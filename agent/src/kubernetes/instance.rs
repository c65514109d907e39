//! Which instance of its member this cluster is. A restore into another cluster cannot bring the UID of `kube-system` along.

use std::time::Duration;

use api::hub::Instance;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client};
use tokio::time::{sleep, timeout};

const TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Tries until the API server answers.
pub(super) async fn identify(client: &Client) -> Instance {
    let namespaces = Api::<Namespace>::all(client.clone());
    loop {
        match timeout(TIMEOUT, namespaces.get("kube-system")).await {
            Ok(Ok(Namespace { metadata, .. })) => {
                let created = metadata.creation_timestamp.map(|time| time.0.to_string()).unwrap_or_default();
                return hub_client::instance_on_kubernetes(&metadata.uid.unwrap_or_default(), &created);
            }
            failure => tracing::warn!(?failure, "cannot read the namespace kube-system"),
        }
        sleep(RETRY_INTERVAL).await;
    }
}
