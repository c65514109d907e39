//! The last valid content of each object, stored with the agent's state.
//!
//! The API server has only the newest content. Valid objects are stored as well as rejected ones, because the edit that
//! breaks an object may be made while no agent runs: that is when the webhook cannot reject it.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::mesh_config::is_mesh_config;
use config::{Configuration, SharedInventory, is_substitute};
use federation_crds::{Kind, Manifest, ManifestKey, parse_served};
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};

/// Bytes of all stored objects. Escaping and keys add to them, and a state file may have twice as many.
pub(super) const BUDGET: usize = 12 << 20;
/// Bytes of recent objects, beyond which all objects are stored again.
const RECENT_MAX: usize = 32 << 10;
/// Marks the objects that can get a recent version.
const ACCEPTED: &str = "accepted/";

/// The JSON of objects, by `<plural>.<group>/<namespace>/<name>`, perhaps after [`ACCEPTED`]. It is parsed on demand.
type Texts = BTreeMap<String, String>;

/// The content of `state/last-valid.json`, with what has changed since.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastValid {
    objects: Arc<Texts>,
    #[serde(skip)]
    pub(super) recent: Recent,
}

/// The content of `state/last-valid-recent.json`. It keeps a change of one object from writing all of them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Recent {
    /// The digest of the objects that these follow. The two files are not written at once.
    follows: String,
    pub(super) objects: Texts,
}

impl LastValid {
    /// The stored content of an object, unless it is of an earlier object of that name or this build rejects it.
    pub(super) fn find(&self, key: &ManifestKey, uid: &str) -> Option<Manifest> {
        let json = serde_json::from_str(self.text(key)?).ok()?;
        parse_served(key.kind, json, "").ok().filter(|manifest| manifest.metadata().uid.as_deref() == Some(uid))
    }

    fn text(&self, key: &ManifestKey) -> Option<&String> {
        let name = name(key);
        let stored = || self.objects.get(&name).or_else(|| self.objects.get(&format!("{ACCEPTED}{name}")));
        self.recent.objects.get(&name).or_else(stored)
    }

    /// The same objects without recent ones, ready to get some.
    pub(super) fn sealed(self) -> Self {
        let follows = identity::root_hash(&serde_json::to_vec(&self.objects).unwrap_or_default());
        Self { recent: Recent { follows, objects: Texts::new() }, ..self }
    }

    /// Takes the stored recent objects, unless they follow another version.
    pub(super) fn with_recent(mut self, recent: Recent) -> Self {
        if recent.follows == self.recent.follows {
            self.recent = recent;
        }
        self
    }

    /// Adds what has changed between two versions to the recent objects; `None` if all objects must be stored again. A
    /// deleted object can stay, because no later one has its UID.
    pub(super) fn with_changes(&self, before: &Configuration, after: &Configuration) -> Option<Self> {
        let mut next = self.clone();
        for key in after
            .changed_since(before)
            .into_iter()
            .filter(|key| after.get(key).or(before.get(key)).is_some_and(is_stored))
        {
            if self.objects.contains_key(&name(key)) {
                return None;
            }
            let json = after.get(key).filter(|it| is_stored(it)).and_then(|manifest| manifest.to_json().ok());
            next.recent.objects.extend(json.map(|json| (name(key), json.to_string())));
        }
        (next.recent.objects.values().map(String::len).sum::<usize>() <= RECENT_MAX).then_some(next)
    }

    /// What to store next. Beyond the budget, the namespaces with the most bytes lose objects, and rejected ones last.
    pub(super) fn followed_by(
        &self,
        inventory: &SharedInventory,
        refused: &BTreeMap<ManifestKey, String>,
        budget: usize,
    ) -> Self {
        // Another agent may have stored what this one has not put into force yet.
        let stored = |key: &ManifestKey| Some((key.clone(), self.text(key)?.clone()));
        let mut all: BTreeMap<ManifestKey, String> = refused.keys().filter_map(stored).collect_tree();
        for manifest in inventory.manifests.iter() {
            // Services are many, and few of their fields can be rejected. Endpoints go out of date, and Secrets stay
            // secret.
            let is_wanted =
                is_stored(manifest) || (manifest.kind() == Kind::Service && refused.contains_key(&manifest.key()));
            let json = is_wanted.then(|| manifest.to_json().ok()).flatten();
            all.extend(json.map(|json| (manifest.key(), json.to_string())));
        }
        let mut all: Vec<_> = all.into_iter().collect();
        all.sort_by_cached_key(|(key, json)| (!refused.contains_key(key), json.len()));
        let mut used: BTreeMap<String, usize> = BTreeMap::new();
        let rank = |(key, json): (ManifestKey, String)| {
            let prefix = if refused.contains_key(&key) { "" } else { ACCEPTED };
            let name = format!("{prefix}{}", name(&key));
            let used = used.entry(key.namespace).or_default();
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
        Self {
            objects: Arc::new(fitting.map(|(_, name, json)| (name, json)).collect_tree()),
            recent: Recent::default(),
        }
    }
}

/// Whether an object is stored before any version of it is rejected.
fn is_stored(manifest: &Manifest) -> bool {
    let is_configuration = manifest.kind().descriptor().is_configuration() || is_mesh_config(manifest);
    is_configuration && !is_substitute(manifest)
}

fn name(key: &ManifestKey) -> String {
    format!("{}/{}/{}", key.kind.descriptor().definition_name(), key.namespace, key.name)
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
        let manifest = inventory.manifests.iter().next().unwrap();
        let refused = [(manifest.key(), String::new())].into();
        assert_eq!(LastValid::default().followed_by(&inventory, &refused, BUDGET), golden);
        assert_eq!(golden.find(&manifest.key(), "u").as_ref(), Some(manifest));
        assert_eq!(golden.find(&manifest.key(), "another"), None);

        let recent = serde_json::from_str(include_str!("../../state/golden/last-valid-recent.json")).unwrap();
        let edited = golden.sealed().with_recent(recent).find(&manifest.key(), "u").unwrap();
        assert_eq!(edited.to_json().unwrap()["spec"]["action"], "DENY");
    }

    #[test]
    fn a_recent_object_counts_only_after_the_objects_that_it_follows() {
        let [before, after] = ["[{}]", "[]"].map(|rules| inventory(&policy("shop", 0).replace("[{}]", rules)));
        let store = |all| LastValid::default().followed_by(all, &BTreeMap::new(), BUDGET).sealed();
        let recent = store(&before).with_changes(&before.manifests, &after.manifests).unwrap().recent;
        let key = after.manifests.iter().next().unwrap().key();
        assert_eq!(store(&before).with_recent(recent.clone()).find(&key, "u").as_ref(), after.manifests.get(&key));

        let many = inventory(&(0..500).map(|name| policy("shop", name)).collect::<String>());
        assert_eq!(store(&many).with_recent(recent).find(&key, "u").as_ref(), many.manifests.get(&key));
        assert_eq!(store(&before).with_changes(&before.manifests, &many.manifests), None);
    }

    #[test]
    fn only_an_accepted_object_gets_a_recent_version() {
        let [before, after] = ["[{}]", "[]"].map(|rules| inventory(&policy("shop", 0).replace("[{}]", rules)));
        let key = after.manifests.iter().next().unwrap().key();
        let edit = |refused| {
            let stored = LastValid::default().followed_by(&before, &refused, BUDGET).sealed();
            stored.with_changes(&before.manifests, &after.manifests)
        };
        let names = Vec::from_iter(edit(BTreeMap::new()).unwrap().objects.keys().cloned());
        assert_eq!(names, ["accepted/authorizationpolicies.security.istio.io/shop/p0"]);
        assert_eq!(edit([(key, String::new())].into()), None);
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
