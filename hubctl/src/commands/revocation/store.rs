//! Where a cluster keeps its revocations. Who may write there may revoke: no listener of the mesh takes such requests.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use identity::revocation_list::{DIRECTORY, Entry, RevocationList, SECRET, Subject};
use identity::{files, versioned};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

use crate::kubernetes::apply::FIELD_MANAGER;
use crate::kubernetes::client::explain;
use crate::kubernetes::manifests::{MANAGED_BY, PART_OF};

pub(super) enum Store {
    /// The data directory of the agent.
    Directory(PathBuf),
    /// The Secrets of its namespace.
    Kubernetes(Box<Api<Secret>>),
}

impl Store {
    pub(super) async fn read(&self) -> Result<RevocationList> {
        match self {
            Self::Directory(data_dir) => Ok(RevocationList::read(data_dir)?),
            Self::Kubernetes(secrets) => {
                let data = secrets.get_opt(SECRET).await.map_err(explain)?.and_then(|secret| secret.data);
                let mut list = RevocationList::default();
                data.into_iter().flatten().for_each(|(name, bytes)| list.add(name, &bytes.0));
                Ok(list)
            }
        }
    }

    pub(super) async fn add(&self, entry: &Entry) -> Result<()> {
        let (key, bytes) = (entry.subject.key(), serde_json::to_vec(&versioned::encode(entry, None)?)?);
        match self {
            Self::Directory(data_dir) => {
                files::create_private_dir(&data_dir.join(DIRECTORY))?;
                files::write_private(&data_dir.join(DIRECTORY).join(key), &bytes)?;
            }
            Self::Kubernetes(secrets) => {
                // A manager for each key: an apply removes what the same manager applied before.
                let parameters = PatchParams::apply(&format!("{FIELD_MANAGER}-{key}")).force();
                let secret = json!({
                    "apiVersion": "v1",
                    "kind": "Secret",
                    "metadata": {"name": SECRET, "labels": {PART_OF.0: PART_OF.1, MANAGED_BY.0: MANAGED_BY.1}},
                    "data": {key: ByteString(bytes)},
                });
                secrets.patch(SECRET, &parameters, &Patch::Apply(secret)).await.map_err(explain)?;
            }
        }
        Ok(())
    }

    /// False if there was no such entry.
    pub(super) async fn remove(&self, subject: &Subject) -> Result<bool> {
        let (list, key) = (self.read().await?, subject.key());
        if !list.entries.contains_key(&key) && !list.damaged.contains(&key) {
            return Ok(false);
        }
        match self {
            Self::Directory(data_dir) => {
                let path = data_dir.join(DIRECTORY).join(key);
                std::fs::remove_file(&path).with_context(|| format!("{} cannot be removed", path.display()))?;
            }
            Self::Kubernetes(secrets) => {
                let without = Patch::Merge(json!({"data": {key: null}}));
                secrets.patch(SECRET, &PatchParams::default(), &without).await.map_err(explain)?;
            }
        }
        Ok(true)
    }
}
