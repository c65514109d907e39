//! The file that keeps a downgrade from loosening the policies of gateways.
//!
//! An agent of 0.6.0 uses `gatewayPolicies: isthmus` unless this file says otherwise. With that setting, Service ports and
//! mesh identities grant access where Istio denies it. Nothing in this version depends on the content of the file.

use std::path::{Path, PathBuf};
use std::time::Duration;

use config::mesh_config::GATEWAY_POLICIES_VARIABLE;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::leadership::while_leading;
use crate::state::{self, StateError};

/// The path below the data directory.
const FILE: &str = "state/defaults.json";
/// Delay between attempts to store the file in the cluster.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// The content of [`FILE`].
#[derive(Debug, Serialize, Deserialize)]
struct Defaults {
    /// Whether `isthmus.gatewayPolicies` is `istio`.
    gateways_grant_as_istio: bool,
}

/// Makes the file say `istio`. Blocking.
pub(crate) fn store(data_dir: &Path) -> Result<(), StateError> {
    let path = data_dir.join(FILE);
    match state::read(&path) {
        Ok(Some(Defaults { gateways_grant_as_istio: true })) => return Ok(()),
        Ok(Some(_)) => tracing::warn!(
            file = FILE,
            "gatewayPolicies: isthmus is not supported, so istio replaces it; \
             hint: fix the findings ISM0026 of `hubctl analyze`"
        ),
        Ok(None) | Err(StateError::Damaged { .. }) => {}
        Err(error) => return Err(error),
    }

    state::write(&path, &Defaults { gateways_grant_as_istio: true })
}

/// Calls [`store`] as soon as this agent leads, until it succeeds. An agent of a revision never leads, so a trial of this
/// version does not change how the other agents read policies.
pub(crate) async fn store_as_leader(data_dir: PathBuf, leads: watch::Receiver<bool>) {
    let data_dir = data_dir.as_path();
    let store_with_retries = || async move {
        while let Err(error) = tokio::task::block_in_place(|| store(data_dir)) {
            tracing::warn!(error = &error as &dyn std::error::Error, "cannot store the agent's defaults");
            tokio::time::sleep(RETRY_DELAY).await;
        }
    };
    while_leading(leads, store_with_retries).await;
}

/// Warns if the environment sets `isthmus`, which an agent of 0.6.0 would prefer to the file.
pub(crate) fn warn_of_variable() {
    if std::env::var(GATEWAY_POLICIES_VARIABLE).is_ok_and(|value| value == "isthmus") {
        tracing::warn!(
            "{GATEWAY_POLICIES_VARIABLE}=isthmus is not supported, so istio applies; \
             hint: fix the findings ISM0026 of `hubctl analyze`, then remove the variable"
        );
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::kubernetes::state::StateSecrets;
    use crate::kubernetes::testing::ApiServer;

    /// What 0.6.0 writes for `istio`.
    const ISTIO: &str = r#"{"gateways_grant_as_istio":true}"#;
    /// The files that a member can have had.
    const EARLIER: [Option<&str>; 4] = [None, Some(ISTIO), Some(r#"{"gateways_grant_as_istio":false}"#), Some("{")];

    fn data_dir(content: Option<&str>) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("state")).unwrap();
        if let Some(content) = content {
            std::fs::write(directory.path().join(FILE), content).unwrap();
        }
        directory
    }

    fn stored(data_dir: &Path) -> Option<String> {
        std::fs::read_to_string(data_dir.join(FILE)).ok()
    }

    /// The file that an agent in a new pod gets from the cluster.
    async fn restored(server: &ApiServer) -> Option<String> {
        let disk = tempfile::tempdir().unwrap();
        StateSecrets::restore(server.client(), disk.path()).await.unwrap();
        stored(disk.path())
    }

    #[test]
    fn a_directory_says_istio_whatever_it_said_before() {
        for earlier in EARLIER {
            let directory = data_dir(earlier);
            std::fs::write(directory.path().join("state/imports.json"), "{}").unwrap();

            store(directory.path()).unwrap();
            assert_eq!(stored(directory.path()).as_deref(), Some(ISTIO), "{earlier:?}");
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn on_kubernetes_the_leader_stores_istio_for_all_later_agents() {
        for earlier in EARLIER {
            let server = ApiServer::default();
            let disk = data_dir(earlier);
            let secrets = StateSecrets::restore(server.client(), disk.path()).await.unwrap();
            if earlier.is_some() {
                secrets.keep(FILE).await.unwrap();
            }
            let _replicated = state::replicate(disk.path(), Arc::<StateSecrets>::clone(&secrets));

            let leads = watch::Sender::new(false);
            let mut storing = std::pin::pin!(store_as_leader(disk.path().to_owned(), leads.subscribe()));
            assert!(futures_util::FutureExt::now_or_never(storing.as_mut()).is_none());
            assert_eq!(restored(&server).await.as_deref(), earlier);

            leads.send_replace(true);
            storing.await;
            assert_eq!(restored(&server).await.as_deref(), Some(ISTIO), "{earlier:?}");
        }
    }
}
