//! The fingerprints that a Kubernetes cluster has accepted: in its values, or with `hubctl trust accept`.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, Client};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use serde::Deserialize;

use super::agent_secrets::{self, ACCEPTED};
use super::client::explain;

/// The fingerprints that the agents use, by cluster.
pub(crate) async fn in_effect(client: &Client) -> Result<BTreeMap<String, String>> {
    let secret = agent_secrets::api(client).get_opt(ACCEPTED).await.map_err(explain)?;
    let stored = secret.and_then(|it| it.data).into_iter().flatten();
    let stored = stored.map(|(name, bytes)| (name, text_file::decode_lossy(&bytes.0).trim().to_ascii_lowercase()));

    Ok(stored.chain(configured(client).await?).collect_tree())
}

/// The fingerprints of the value `config.agent.accepted`, by cluster.
pub(crate) async fn configured(client: &Client) -> Result<BTreeMap<String, String>> {
    #[derive(Deserialize)]
    struct AgentFile {
        #[serde(default)]
        accepted: BTreeMap<String, String>,
    }

    let maps = Api::<ConfigMap>::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let map = maps.get_opt("agent").await.map_err(explain)?;
    let Some(text) = map.and_then(|it| it.data?.remove("agent.yaml")) else { return Ok(BTreeMap::new()) };

    let file: AgentFile = serde_saphyr::from_str(&text).context("cannot read the ConfigMap agent")?;
    Ok(file.accepted.into_iter().map(|(name, fingerprint)| (name, fingerprint.to_ascii_lowercase())).collect_tree())
}
