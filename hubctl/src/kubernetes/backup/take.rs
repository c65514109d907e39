//! Reads a backup from a cluster. It needs neither a running agent nor the hub.

use std::time::SystemTime;

use anyhow::{Context as _, Result};
use hint::Hint;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;

use super::{Backup, SavedSecret, file, is_irreplaceable};
use crate::kubernetes::agent_secrets::{self, MEMBERSHIP, member_file};
use crate::kubernetes::client::explain;
use crate::kubernetes::manifests::Member;
use crate::kubernetes::{hub_plan, member_record};

impl Backup {
    /// Takes a backup of the member cluster that `client` connects to.
    pub(crate) async fn take(client: &Client) -> Result<Self> {
        // A single list is a consistent snapshot, so a split Secret and its pieces belong together.
        let secrets = agent_secrets::api(client).list(&ListParams::default()).await.map_err(explain)?.items;
        let membership = secrets.iter().find(|it| it.name_any() == MEMBERSHIP).ok_or_else(|| {
            Hint::error("the cluster is not a member of a mesh", "check --context, or join with `hubctl join-cluster`")
        })?;
        let membership = member_file(membership).with_context(|| format!("the Secret {MEMBERSHIP} is damaged"))?;

        let (name, key) = Member::RECORD;
        let maps = Api::<ConfigMap>::namespaced(client.clone(), SYSTEM_NAMESPACE);
        let mut backup = Self {
            version: file::VERSION.to_owned(),
            created_at: humantime::format_rfc3339_seconds(SystemTime::now()).to_string(),
            hub_roots: membership.hub_bundle()?.roots().iter().map(|root| identity::root_hash(root)).collect(),
            cluster: membership.cluster,
            mesh_id: membership.mesh_id,
            cluster_uid: hub_plan::cluster_uid(client).await?,
            record: maps.get_opt(name).await.map_err(explain)?.and_then(|map| map.data?.remove(key)),
            secrets_in: member_record::secrets_in(client).await?,
            secrets: [].into(),
        };

        let settings = backup.member()?.map(|member| member.settings).unwrap_or_default();
        let in_settings =
            Vec::from_iter(settings.workloads.image_pull_secrets.iter().chain(&settings.hub_proxy_secret));
        let saved = secrets.into_iter().map(|secret| (secret.name_any(), SavedSecret::from(secret)));
        backup.secrets = saved.filter(|(name, _)| is_irreplaceable(name) || in_settings.contains(&name)).collect_tree();

        // A file that cannot be restored must not replace an earlier backup.
        backup.ca().context("the cluster's CA cannot be read")?;
        Ok(backup)
    }
}

impl From<Secret> for SavedSecret {
    fn from(secret: Secret) -> Self {
        let labels = secret.metadata.labels.unwrap_or_default();
        Self { kind: secret.type_, labels, data: secret.data.unwrap_or_default() }
    }
}
