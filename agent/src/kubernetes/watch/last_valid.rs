//! The last valid content of each object, stored with the agent's state.
//!
//! The API server has only the newest content. Valid objects are stored as well as rejected ones, because the edit that
//! breaks an object may be made while no agent runs: that is when the webhook cannot reject it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use config::SharedInventory;
use federation_crds::{Kind, Manifest, ManifestKey, parse_served};
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::objects::Objects;
use crate::leadership::Leadership;
use crate::state::{self, StateError};

/// Bytes of all stored objects. Escaping and keys add to them, and a state file may have twice as many.
const BUDGET: usize = 12 << 20;
/// The least time between two writes.
const WRITE_INTERVAL: Duration = Duration::from_secs(1);

/// The content of `state/last-valid.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastValid {
    /// The JSON of each object, by `<plural>.<group>/<namespace>/<name>`. It is parsed only when it is needed.
    objects: BTreeMap<String, String>,
}

impl LastValid {
    /// The stored content of an object, unless it is of an earlier object of that name or this build rejects it.
    pub(super) fn find(&self, key: &ManifestKey, uid: &str) -> Option<Manifest> {
        let json = serde_json::from_str(self.objects.get(&name(key))?).ok()?;
        parse_served(key.kind, json, "").ok().filter(|manifest| manifest.metadata().uid.as_deref() == Some(uid))
    }

    /// What to store next. Beyond the budget, the namespaces with the most bytes lose objects, and rejected ones last.
    fn followed_by(&self, inventory: &SharedInventory, refused: &BTreeMap<ManifestKey, String>, budget: usize) -> Self {
        // Another agent may have stored what this one has not put into force yet.
        let stored = |key: &ManifestKey| Some((key.clone(), self.objects.get(&name(key))?.clone()));
        let mut all: BTreeMap<ManifestKey, String> = refused.keys().filter_map(stored).collect_tree();
        for manifest in inventory.manifests.iter() {
            // Services are many, and few of their fields can be rejected. Endpoints go out of date, and Secrets stay
            // secret.
            let is_wanted = manifest.kind().descriptor().is_configuration()
                || (manifest.kind() == Kind::Service && refused.contains_key(&manifest.key()));
            let json = is_wanted.then(|| manifest.to_json().ok()).flatten();
            all.extend(json.map(|json| (manifest.key(), json.to_string())));
        }
        let mut all: Vec<_> = all.into_iter().collect();
        all.sort_by_cached_key(|(key, json)| (!refused.contains_key(key), json.len()));
        let mut used: BTreeMap<String, usize> = BTreeMap::new();
        let rank = |(key, json): (ManifestKey, String)| {
            let (name, used) = (name(&key), used.entry(key.namespace).or_default());
            *used += name.len() + json.len();
            (*used, name, json)
        };
        let mut ranked: Vec<_> = all.into_iter().map(rank).collect();
        ranked.sort_unstable();
        let mut total = 0;
        let fitting = ranked.into_iter().take_while(|(_, name, json)| {
            total += name.len() + json.len();
            total <= budget
        });
        Self { objects: fitting.map(|(_, name, json)| (name, json)).collect_tree() }
    }
}

fn name(key: &ManifestKey) -> String {
    format!("{}/{}/{}", key.kind.descriptor().definition_name(), key.namespace, key.name)
}

/// Reads the file. Without it rejected objects are lost, which is no reason not to start.
pub(crate) fn load(path: &Path) -> LastValid {
    let warn = |error: &StateError| {
        tracing::error!(error = error as &dyn std::error::Error, "cannot load the last valid versions of objects")
    };
    state::read(path).inspect_err(warn).ok().flatten().unwrap_or_default()
}

/// Stores the objects while this agent leads, and reads what the leader stored while it does not.
pub(crate) async fn keep(
    path: PathBuf,
    mut objects: watch::Receiver<Arc<Objects>>,
    mut leadership: Leadership,
    record: watch::Sender<Arc<LastValid>>,
) {
    let mut written: Option<Arc<Objects>> = None;
    loop {
        let (leads, mut is_failing) = (leadership.leads(), false);
        if leadership.take_news(&path) {
            let path = path.clone();
            record.send_replace(Arc::new(tokio::task::spawn_blocking(move || load(&path)).await.unwrap_or_default()));
            written = None;
        }
        let current = Arc::clone(&objects.borrow_and_update());
        if leads && !written.as_ref().is_some_and(|written| is_same(written, &current)) {
            let (path, objects, before) = (path.clone(), Arc::clone(&current), Arc::clone(&record.borrow()));
            match tokio::task::spawn_blocking(move || store(&path, &objects, before)).await {
                Ok(Ok(stored)) => {
                    record.send_if_modified(|known| !Arc::ptr_eq(&std::mem::replace(known, stored), known));
                    written = Some(current);
                }
                Ok(Err(error)) => {
                    tracing::warn!(
                        error = &error as &dyn std::error::Error,
                        "failed to store the last valid versions of objects"
                    );
                    is_failing = !matches!(error, StateError::Newer { .. });
                }
                Err(_) => return,
            }
        }
        tokio::time::sleep(WRITE_INTERVAL).await;
        tokio::select! {
            () = std::future::ready(()), if is_failing => {}
            () = leadership.changed() => {}
            changed = objects.changed() => if changed.is_err() { return },
        }
    }
}

fn is_same(one: &Objects, other: &Objects) -> bool {
    let inventories = one.inventory.as_ref().zip(other.inventory.as_ref());
    one.refused == other.refused && inventories.is_some_and(|(one, other)| one.is_configured_like(other))
}

/// Returns what is in the file afterwards. Blocking.
fn store(path: &Path, objects: &Objects, before: Arc<LastValid>) -> Result<Arc<LastValid>, StateError> {
    let next = objects.inventory.as_ref().map(|inventory| before.followed_by(inventory, &objects.refused, BUDGET));
    match next.filter(|next| *next != *before) {
        Some(next) => state::write_or_reload(path, next).map(Arc::new),
        None => Ok(before),
    }
}

#[cfg(test)]
mod tests {
    use config::Inventory;
    use federation_crds::parse_manifests;

    use super::*;

    fn policy(namespace: &str, name: usize) -> String {
        let metadata = format!("metadata: {{namespace: {namespace}, name: p{name}, uid: u}}");
        format!(
            "---\n{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, {metadata}, spec: {{rules: [{{}}]}}}}\n"
        )
    }

    fn inventory(text: &str) -> SharedInventory {
        Inventory { manifests: parse_manifests(text, "text").unwrap(), ..Inventory::default() }.into()
    }

    #[test]
    fn the_file_keeps_its_form() {
        let golden: LastValid = serde_json::from_str(include_str!("../../state/golden/last-valid.json")).unwrap();
        let inventory = inventory(&policy("shop", 0));
        assert_eq!(LastValid::default().followed_by(&inventory, &BTreeMap::new(), BUDGET), golden);
        let manifest = inventory.manifests.iter().next().unwrap();
        assert_eq!(golden.find(&manifest.key(), "u").as_ref(), Some(manifest));
        assert_eq!(golden.find(&manifest.key(), "another"), None);
    }

    #[test]
    fn every_kind_comes_back_as_it_was() {
        let documents = include_str!("../../compile/tests/objects.yaml").split("\n---\n");
        let mut manifests = Vec::from_iter(documents.flat_map(|text| parse_manifests(text, "text").unwrap()));
        manifests.retain(|manifest| manifest.kind().descriptor().is_configuration());
        assert!(manifests.len() > 10);
        for manifest in &manifests {
            assert_eq!(parse_served(manifest.kind(), manifest.to_json().unwrap(), "").as_ref(), Ok(manifest));
        }
    }

    #[test]
    fn a_namespace_with_too_much_loses_only_its_own_valid_objects() {
        let flood: String = (500..1000).map(|name| policy("a", name)).collect();
        let inventory = inventory(&(flood + &policy("z", 0) + &policy("z", 1)));
        let key = |index: usize| inventory.manifests.iter().nth(index).unwrap().key();
        let record = LastValid::default().followed_by(&inventory, &[(key(499), String::new())].into(), 4096);
        let is_stored = |index| record.find(&key(index), "u").is_some();
        assert_eq!([498, 499, 500, 501].map(is_stored), [false, true, true, true]);
    }
}
