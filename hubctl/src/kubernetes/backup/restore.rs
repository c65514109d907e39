//! Decides which Secrets of a backup a cluster gets.

use std::collections::BTreeMap;

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{ListParams, ObjectMeta};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;

use super::{Backup, NAMED_SECRETS, SavedSecret, ca_of};
use crate::kubernetes::agent_secrets::{self, CA};
use crate::kubernetes::client::explain;
use crate::kubernetes::object::Object;
use crate::output::note;

impl Backup {
    /// Returns the backup's Secrets that the cluster lacks, in the order in which to apply them. Secrets that the
    /// cluster already has are kept, because they may be newer.
    pub(crate) async fn missing_secrets(&self, client: &Client) -> Result<Vec<Object>> {
        let live = agent_secrets::api(client).list(&ListParams::default()).await.map_err(explain)?;
        let live: BTreeMap<_, _> = live.into_iter().map(|it| (it.name_any(), SavedSecret::from(it))).collect_tree();
        let missing = self.missing_among(&live)?;

        let differs = |name: &&str| live.get(*name).zip(self.secrets.get(*name)).is_some_and(|(a, b)| a.data != b.data);
        for name in NAMED_SECRETS.into_iter().filter(differs) {
            note(&format!("warning: the Secret {name} differs from the backup, and stays as it is"));
        }
        Ok(missing)
    }

    pub(super) fn missing_among(&self, live: &BTreeMap<String, SavedSecret>) -> Result<Vec<Object>> {
        let root = self.ca()?.fingerprint();
        if live.get(CA).is_some_and(|it| !ca_of(&it.data).is_ok_and(|ca| ca.fingerprint() == root)) {
            let hint =
                "check --context; to keep the cluster's CA, omit --from-backup; to delete it, run `hubctl uninstall`";
            return Err(Hint::error("--from-backup: the cluster has another CA than the backup", hint));
        }

        // Reverse the order of the names, so that the pieces of a split Secret are applied before its index.
        let missing = self.secrets.iter().rev().filter(|(name, _)| !live.contains_key(*name));
        missing.map(|(name, saved)| Object::new(&saved.to_secret(name))).collect()
    }
}

impl SavedSecret {
    fn to_secret(&self, name: &str) -> Secret {
        let metadata = ObjectMeta {
            name: Some(name.to_owned()),
            namespace: Some(SYSTEM_NAMESPACE.to_owned()),
            labels: Some(self.labels.clone()),
            ..ObjectMeta::default()
        };
        Secret { metadata, type_: self.kind.clone(), data: Some(self.data.clone()), ..Secret::default() }
    }
}
