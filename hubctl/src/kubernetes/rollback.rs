//! Takes back a first join that has failed.

use std::collections::BTreeSet;

use anyhow::Result;
use k8s_openapi::api::coordination::v1::Lease;
use kube::Client;
use kube::api::{Api, DeleteParams, ListParams};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;

use super::agent_secrets::{self, CA, MEMBERSHIP};
use super::client::explain;
use super::object::Object;
use super::removal::{deleted, mark_exports_withdrawn, objects_of, remove_member, remove_namespace};
use super::{apply, cluster_dns};

/// What a join is about to add to a cluster.
pub(crate) struct Rollback {
    /// In the order in which they are applied.
    new_objects: Vec<Object>,
    /// Such as a restored CA, and pull secrets.
    earlier_secrets: BTreeSet<String>,
    /// The Secrets that come from a backup.
    restored_secrets: BTreeSet<String>,
}

impl Rollback {
    /// Records the state of the cluster. Call this before `objects` are applied and the Secrets in `restored` are
    /// created.
    pub(crate) async fn prepare(
        client: &Client,
        objects: impl IntoIterator<Item = &Object>,
        restored: &[Object],
    ) -> Result<Self> {
        let mut new_objects = Vec::new();
        for object in objects {
            if apply::api(client, object).get_metadata_opt(&object.name).await.map_err(explain)?.is_none() {
                new_objects.push(object.clone());
            }
        }

        let restored_secrets = restored.iter().map(|it| it.name.clone()).collect_tree();
        Ok(Self { new_objects, earlier_secrets: agent_secrets::names(client).await?, restored_secrets })
    }

    /// Removes what was added, and returns a sentence about the outcome. If the hub has admitted the cluster, its CA and
    /// membership stay: the other clusters would not accept another CA under its name.
    pub(crate) async fn run(self, client: &Client) -> Result<String> {
        let kind = |object: &Object, end: &str| object.resource.kind.ends_with(end);
        // First what others wait for.
        for webhooks in self.new_objects.iter().filter(|object| kind(object, "WebhookConfiguration")) {
            delete(client, webhooks).await?;
        }
        cluster_dns::restore(client).await?;
        Box::pin(remove_member(client)).await?;

        let secrets = agent_secrets::names(client).await?;
        let has_joined = secrets.contains(MEMBERSHIP);
        for object in self.new_objects.iter().rev().filter(|object| !kind(object, "Namespace")) {
            // Somebody may have applied objects of the kind meanwhile, which would go with their CRD.
            let is_crd = kind(object, "CustomResourceDefinition");
            let stored =
                if is_crd { objects_of(client, &object.name, &ListParams::default().limit(1)).await? } else { None };
            if stored.is_none_or(|(_, objects)| objects.is_empty()) {
                delete(client, object).await?;
            }
        }
        deleted(
            Api::<Lease>::namespaced(client.clone(), SYSTEM_NAMESPACE).delete("agent", &DeleteParams::default()).await,
        )?;

        if has_joined {
            mark_exports_withdrawn(client).await?;
            return Ok(format!(
                "everything was removed except the cluster's CA and membership, which are Secrets in {SYSTEM_NAMESPACE}. \
                 Run the same command again to finish, or `hubctl cluster leave` and `hubctl uninstall` to give up"
            ));
        }

        let of_agent =
            |name: &&String| *name == CA || name.starts_with("agent-state-") || self.restored_secrets.contains(*name);
        for name in secrets.difference(&self.earlier_secrets).filter(of_agent) {
            deleted(agent_secrets::api(client).delete(name, &DeleteParams::default()).await)?;
        }
        for namespace in self.new_objects.iter().filter(|object| kind(object, "Namespace")) {
            remove_namespace(client, &namespace.name).await?;
        }
        Ok("everything that this command installed was removed".to_owned())
    }
}

async fn delete(client: &Client, object: &Object) -> Result<()> {
    deleted(apply::api(client, object).delete(&object.name, &DeleteParams::default()).await)
}
