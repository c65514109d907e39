//! With `hubctl trust accept` an operator accepts other clusters: the Secret `agent-state-accepted` has the fingerprint of
//! the root of each under the cluster's name. The key `accepted` of the agent's configuration has more fingerprints. The agent
//! reads all of them as files, `data_dir/accepted/<cluster>`.

use std::collections::BTreeMap;
use std::path::Path;

use identity::files::{self, FileError};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::runtime::{WatchStreamExt as _, watcher::watch_object};
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use tokio_stream::StreamExt as _;
use tokio_util::sync::CancellationToken;

/// Name of the Secret that lists the accepted clusters.
const NAME: &str = "agent-state-accepted";

/// Keeps the files as the Secret and the `configured` fingerprints are, until shutdown. While the API server is unavailable
/// they stay as they are.
pub(crate) async fn follow(
    client: kube::Client,
    data_dir: &Path,
    configured: &BTreeMap<ClusterName, String>,
    shutdown: CancellationToken,
) {
    let directory = data_dir.join("accepted");
    let secrets: Api<Secret> = Api::namespaced(client, SYSTEM_NAMESPACE);
    let mut changes = std::pin::pin!(watch_object(secrets, NAME).default_backoff());
    loop {
        let change = tokio::select! {
            () = shutdown.cancelled() => return,
            change = changes.next() => change,
        };
        let written = match change {
            None => return,
            Some(Ok(secret)) => {
                let stored = secret.and_then(|secret| secret.data).unwrap_or_default();
                replace(&directory, &merge(stored, configured))
            }
            Some(Err(error)) => {
                tracing::warn!(error = &error as &dyn std::error::Error, "the watch on {NAME} failed");
                continue;
            }
        };
        if let Err(error) = written {
            tracing::error!(error = &error as &dyn std::error::Error, "failed to update the accepted clusters");
        }
    }
}

/// Adds the configured fingerprints to the Secret's. The configuration wins, so that an earlier command cannot block a
/// change in Git.
fn merge(
    mut accepted: BTreeMap<String, ByteString>,
    configured: &BTreeMap<ClusterName, String>,
) -> BTreeMap<String, ByteString> {
    for (cluster, fingerprint) in configured {
        let stored = accepted.insert(cluster.to_string(), ByteString(fingerprint.clone().into_bytes()));

        if stored.is_some_and(|it| !it.0.trim_ascii().eq_ignore_ascii_case(fingerprint.as_bytes())) {
            tracing::warn!(
                %cluster,
                "the fingerprint in `accepted` replaces another one in the Secret {NAME}; hint: delete that key of the Secret"
            );
        }
    }
    accepted
}

/// Makes the files of a directory those of `accepted`.
fn replace(directory: &Path, accepted: &BTreeMap<String, ByteString>) -> Result<(), FileError> {
    files::create_private_dir(directory)?;
    let failed = |action| move |source| FileError { action, path: directory.to_owned(), source };
    for entry in std::fs::read_dir(directory).map_err(failed("read"))?.flatten() {
        if !entry.file_name().to_str().is_some_and(|name| accepted.contains_key(name)) {
            std::fs::remove_file(entry.path()).map_err(failed("remove a file of"))?;
        }
    }
    for (name, fingerprint) in accepted {
        match name.trim_end_matches(".scope").parse::<ClusterName>() {
            Ok(_) => files::write_private(&directory.join(name), &fingerprint.0)?,
            Err(error) => {
                tracing::warn!(
                    %error,
                    "{NAME} has a key that is not a cluster name; hint: use entries of the form <cluster>: \
                     sha256:<hex>"
                )
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configured_fingerprint_replaces_only_its_own_key_of_the_secret() {
        let secret = |pairs: &[(&str, &str)]| -> BTreeMap<String, ByteString> {
            pairs.iter().map(|(name, text)| ((*name).to_owned(), ByteString(text.as_bytes().to_vec()))).collect()
        };
        let configured = [("west", "new"), ("south", "s")].map(|(name, it)| (name.parse().unwrap(), it.to_owned()));

        let merged = merge(secret(&[("west", "old"), ("west.scope", "w"), ("north", "n")]), &configured.into());

        assert_eq!(merged, secret(&[("west", "new"), ("west.scope", "w"), ("north", "n"), ("south", "s")]));
    }

    #[test]
    fn the_files_are_those_of_the_secret() {
        let disk = tempfile::tempdir().expect("a disk");
        let directory = disk.path().join("accepted");
        let text = |text: &str| ByteString(text.as_bytes().to_vec());
        let names = || -> Vec<String> {
            let entries = std::fs::read_dir(&directory).expect("there").flatten();
            let mut names: Vec<_> = entries.map(|entry| entry.file_name().into_string().expect("UTF-8")).collect();
            names.sort();
            names
        };
        let first = [("west", "sha256:1"), ("north", "sha256:2"), ("..", "sha256:3")];
        replace(&directory, &first.map(|(name, value)| (name.to_owned(), text(value))).into()).expect("written");
        assert_eq!(names(), ["north", "west"]);
        replace(&directory, &[("west".to_owned(), text("sha256:4"))].into()).expect("written");
        assert_eq!(names(), ["west"]);
        assert_eq!(std::fs::read_to_string(directory.join("west")).expect("readable"), "sha256:4");
    }
}
