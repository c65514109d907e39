//! `hubctl trust revoke` writes to a Secret. The agent reads its keys as files, as without Kubernetes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use identity::files::{self, FileError};
use identity::revocation_list::{DIRECTORY, SECRET};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::runtime::{WatchStreamExt as _, watcher::watch_object};
use mesh::model::SYSTEM_NAMESPACE;
use tokio::sync::watch;
use tokio_stream::StreamExt as _;
use tokio_util::sync::CancellationToken;

/// The pause after the files could not be written.
const RETRY_DELAY: std::time::Duration = std::time::Duration::from_secs(1);

/// Keeps the files as the Secret is, and returns when they first are: a new pod has none, and must not serve before.
/// `None` at shutdown.
pub(super) async fn start(client: kube::Client, data_dir: &Path, stop: &CancellationToken) -> Option<()> {
    let (written, mut first) = watch::channel(());
    let following = follow(Api::namespaced(client, SYSTEM_NAMESPACE), data_dir.join(DIRECTORY), written);
    telemetry::spawn(stop.clone().run_until_cancelled_owned(following));
    first.changed().await.ok()
}

async fn follow(secrets: Api<Secret>, directory: PathBuf, written: watch::Sender<()>) {
    let mut changes = std::pin::pin!(watch_object(secrets, SECRET).default_backoff());
    while let Some(change) = changes.next().await {
        let Ok(secret) = change.inspect_err(|error| tracing::warn!(%error, "the watch on {SECRET} failed")) else {
            continue;
        };
        let entries = secret.and_then(|secret| secret.data).unwrap_or_default();
        while let Err(error) = replace(&directory, &entries) {
            tracing::error!(error = &error as &dyn std::error::Error, "failed to update the revocations");
            tokio::time::sleep(RETRY_DELAY).await;
        }
        written.send_replace(());
    }
}

/// Leaves alone what is the same: a reader of the directory could miss a file while it is replaced.
fn replace(directory: &Path, entries: &BTreeMap<String, ByteString>) -> Result<(), FileError> {
    files::create_private_dir(directory)?;
    // The API server allows neither slashes nor `..` in keys.
    for (name, ByteString(bytes)) in entries {
        if std::fs::read(directory.join(name)).ok().as_ref() != Some(bytes) {
            files::write_private(&directory.join(name), bytes)?;
        }
    }
    let failed = |source| FileError { action: "clean", path: directory.to_owned(), source };
    let present = std::fs::read_dir(directory).map_err(failed)?.flatten();
    let mut gone = present.filter(|file| !entries.contains_key(&*file.file_name().to_string_lossy()));
    gone.try_for_each(|file| std::fs::remove_file(file.path())).map_err(failed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::testing::ApiServer;

    #[tokio::test]
    async fn a_new_pod_has_the_revocations_before_it_serves() {
        let (server, disk, stop) = (ApiServer::default(), tempfile::tempdir().unwrap(), CancellationToken::new());
        let file = disk.path().join("revoked/cluster-west.json");
        let secret = serde_json::json!({"metadata": {"name": SECRET, "namespace": SYSTEM_NAMESPACE}, "data": {"cluster-west.json": "e30="}});
        server.put(&format!("secrets/{SYSTEM_NAMESPACE}/{SECRET}"), secret);
        start(server.client(), disk.path(), &stop).await.unwrap();
        assert_eq!(std::fs::read(&file).unwrap(), b"{}");
        stop.cancel();

        start(ApiServer::default().client(), disk.path(), &CancellationToken::new()).await.unwrap();
        assert!(!file.exists(), "without a Secret nobody is revoked");
    }
}
