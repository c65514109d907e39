//! The name and root of the operator's own cluster.

use anyhow::{Context as _, Result};
use hint::Hint;
use identity::bootstrap::CredentialFile;
use identity::files;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::Api;
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};

use super::select::Place;
use crate::installation::StateLocation;
use crate::kubernetes::client::{connect, explain};

/// The operator's cluster.
pub(super) struct Member {
    pub(super) name: ClusterName,
    pub(super) root_pem: String,
    pub(super) place: StateLocation,
}

pub(super) async fn member(place: Place) -> Result<Member> {
    match place {
        Place::Directory(directory) => {
            let name = hub_client::MemberFile::load(&directory).context("--data")?.cluster;
            let root_pem = files::read_text(&directory.join("ca/ca.crt"))?;
            Ok(Member { name, root_pem, place: StateLocation::Directory(directory) })
        }
        Place::Context(context) => {
            let client = connect(&context).await?;
            // Not the Secret `ca`: its key would leave the cluster.
            let maps: Api<ConfigMap> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
            let map = maps.get_opt("isthmus-proxy").await.map_err(explain)?;
            let text = map.and_then(|map| map.data?.remove("credential.json")).ok_or_else(|| {
                Hint::error(
                    format!("the cluster of context {context} is not a member of a mesh"),
                    "join it with `hubctl join-cluster`",
                )
            })?;
            let credential: CredentialFile = serde_json::from_str(&text).context("the ConfigMap isthmus-proxy")?;
            Ok(Member {
                name: credential.cluster,
                root_pem: credential.roots_pem,
                place: StateLocation::Kubernetes(client),
            })
        }
    }
}
