//! Follows the Secret that `hubctl trust revoke` writes. The list stays in memory, so a full disk does not delay it.

use identity::revocation_list::{RevocationList, SECRET};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::runtime::{WatchStreamExt as _, watcher::watch_object};
use mesh::model::SYSTEM_NAMESPACE;
use tokio::sync::watch;
use tokio_stream::StreamExt as _;
use tokio_util::sync::CancellationToken;

/// Returns when the list is known, because a new pod must not serve before. `None` at shutdown.
pub(super) async fn start(client: kube::Client, stop: &CancellationToken) -> Option<watch::Receiver<RevocationList>> {
    let (sender, mut list) = watch::channel(RevocationList::default());
    let following = follow(Api::namespaced(client, SYSTEM_NAMESPACE), sender);
    telemetry::spawn(stop.clone().run_until_cancelled_owned(following));
    list.changed().await.ok()?;
    Some(list)
}

async fn follow(secrets: Api<Secret>, sender: watch::Sender<RevocationList>) {
    let mut changes = std::pin::pin!(watch_object(secrets, SECRET).default_backoff());
    while let Some(change) = changes.next().await {
        let Ok(secret) = change.inspect_err(|error| tracing::warn!(%error, "the watch on {SECRET} failed")) else {
            continue;
        };
        let mut list = RevocationList::default();
        for (name, bytes) in secret.and_then(|secret| secret.data).unwrap_or_default() {
            list.add(name, &bytes.0);
        }
        sender.send_replace(list);
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::ByteString;

    use super::*;
    use crate::kubernetes::testing::ApiServer;

    #[tokio::test]
    async fn a_new_pod_has_the_revocations_before_it_serves() {
        let (server, stop) = (ApiServer::default(), CancellationToken::new());
        let entry = ByteString(br#"{"subject": {"cluster": "west"}, "revoked_at_ms": 1, "reason": ""}"#.into());
        let secret = serde_json::json!({"metadata": {"name": SECRET, "namespace": SYSTEM_NAMESPACE}, "data": {"cluster-west.json": entry}});
        server.put(&format!("secrets/{SYSTEM_NAMESPACE}/{SECRET}"), secret);
        assert_eq!(start(server.client(), &stop).await.unwrap().borrow().entries.len(), 1);

        let list = start(ApiServer::default().client(), &stop).await.unwrap();
        assert!(list.borrow().entries.is_empty(), "without a Secret nobody is revoked");
    }
}
