//! Keeps the inventory of a directory up to date while single objects change.
//!
//! **Guarantee:** the result is that of [`Inventory::from_manifests`]. A changed EndpointSlice is read again together with
//! those that are connected to it by a pod or an address, and no other object is.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::{Kind, Manifest, ManifestKey};
use imbl::{OrdMap, OrdSet};
use mesh::CollectTree as _;
use mesh::model::changed_shared_keys;

use super::annotations::pod_name;
use super::slices::{Mention, as_slice};
use super::{Inventory, SharedInventory};

/// The EndpointSlices of a directory as they are written, before their annotations become pods. Clones share the maps.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct DeclaredSlices {
    /// By `<namespace>/<name>`.
    by_key: OrdMap<String, Manifest>,
    /// The pods and addresses of each slice, with its key.
    mentions: OrdSet<(Mention, String)>,
}

impl DeclaredSlices {
    /// Adds, replaces or removes objects, here and in the `inventory` that was built from the same objects.
    pub fn apply<'a>(
        &mut self,
        inventory: &mut SharedInventory,
        changes: impl IntoIterator<Item = (&'a ManifestKey, Option<&'a Manifest>)>,
    ) {
        let before = self.clone();
        for (key, manifest) in changes {
            match key.kind {
                Kind::EndpointSlice => self.set(slice_key(key), manifest),
                _ => inventory.manifests.set(key, manifest),
            }
        }

        let changed = changed_shared_keys(&before.by_key, &self.by_key);
        let mut keys = connected(changed, [&before, self]);
        let mut old = before.read(&keys);
        let mut new = self.read(&keys);
        // The problems are in the order of all slices.
        if old.problems != new.problems {
            keys = before.by_key.keys().chain(self.by_key.keys()).collect_tree();
            old = before.read(&keys);
            new = self.read(&keys);
            inventory.problems = new.problems;
        }

        let slices: BTreeMap<String, &Manifest> =
            new.manifests.iter().map(|it| (slice_key(&it.key()), it)).collect_tree();
        for key in keys {
            inventory.slices.set(key, slices.get(key).copied());
        }
        for key in changed_shared_keys(&old.pods, &new.pods) {
            match new.pods.get(key) {
                Some(pod) => inventory.pods.insert(key.clone(), pod.clone()),
                None => inventory.pods.remove(key),
            };
        }
    }

    fn set(&mut self, key: String, slice: Option<&Manifest>) {
        for mention in self.by_key.remove(&key).iter().flat_map(mentions_of) {
            self.mentions.remove(&(mention, key.clone()));
        }
        if let Some(slice) = slice {
            self.mentions.extend(mentions_of(slice).into_iter().map(|mention| (mention, key.clone())));
            self.by_key.insert(key, slice.clone());
        }
    }

    /// The inventory of only these slices.
    fn read(&self, keys: &BTreeSet<&String>) -> Inventory {
        Inventory::from_manifests(keys.iter().filter_map(|key| self.by_key.get(*key)).cloned().collect())
    }
}

/// These slices, and all that are connected to them in either version.
fn connected<'a>(mut unvisited: Vec<&'a String>, versions: [&'a DeclaredSlices; 2]) -> BTreeSet<&'a String> {
    let mut keys = BTreeSet::new();
    let mut followed = BTreeSet::new();
    while let Some(key) = unvisited.pop() {
        if !keys.insert(key) {
            continue;
        }

        let mentions = versions.iter().filter_map(|it| it.by_key.get(key)).flat_map(mentions_of);
        for mention in mentions.filter(|mention| followed.insert(mention.clone())) {
            for version in versions {
                let from = version.mentions.range((mention.clone(), String::new())..);
                unvisited.extend(from.take_while(|(other, _)| *other == mention).map(|(_, key)| key));
            }
        }
    }
    keys
}

/// Everything by which the description of a pod in one slice can depend on another slice.
fn mentions_of(manifest: &Manifest) -> Vec<Mention> {
    let ManifestKey { namespace, name, .. } = manifest.key();
    let endpoints = as_slice(manifest).into_iter().flat_map(|slice| slice.endpoints.iter().flatten());

    let mut mentions = Vec::new();
    for (index, endpoint) in endpoints.enumerate() {
        mentions.push(Mention::pod((&namespace, &pod_name(&name, index, endpoint))));
        mentions.extend(endpoint.addresses.iter().filter_map(|address| address.parse().ok()).map(Mention::Address));
    }
    mentions
}

fn slice_key(key: &ManifestKey) -> String {
    format!("{}/{}", key.namespace, key.name)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    /// Few names and addresses, so that slices share pods, contradict each other and repeat addresses.
    fn slice() -> impl Strategy<Value = Manifest> {
        let endpoint = (prop::option::of(0..4), prop::collection::vec(0..8, 1..3)).prop_map(|(pod, hosts)| {
            let addresses = Vec::from_iter(hosts.iter().map(|host| format!("10.0.0.{host}")));
            json!({"addresses": addresses, "targetRef": pod.map(|pod| json!({"name": format!("s{pod}-0")}))})
        });
        let meshed = prop::sample::select(vec![None, None, Some("true"), Some("true"), Some("false"), Some("typo")]);

        (0..2, 0..4, meshed, any::<bool>(), prop::collection::vec(endpoint, 0..3)).prop_map(
            |(namespace, name, meshed, has_service, endpoints)| {
                let metadata = json!({
                    "namespace": format!("n{namespace}"),
                    "name": format!("s{name}"),
                    "annotations": meshed.map(|value| json!({"isthmus.dev/meshed": value})),
                    "labels": has_service.then(|| json!({"kubernetes.io/service-name": "web"})),
                });
                let slice = json!({"metadata": metadata, "addressType": "IPv4", "endpoints": endpoints});
                Manifest::EndpointSlice(Arc::new(serde_json::from_value(slice).unwrap()))
            },
        )
    }

    proptest! {
        #[test]
        fn changes_give_the_inventory_of_all_slices(
            steps in prop::collection::vec(prop::collection::vec((slice(), prop::bool::weighted(0.7)), 1..3), 1..20),
        ) {
            let mut all = BTreeMap::new();
            let mut declared = DeclaredSlices::default();
            let mut inventory = SharedInventory::default();
            for step in steps {
                let keys = Vec::from_iter(step.iter().map(|(slice, _)| slice.key()));
                for (slice, is_added) in step {
                    if is_added { all.insert(slice.key(), slice) } else { all.remove(&slice.key()) };
                }

                declared.apply(&mut inventory, keys.iter().map(|key| (key, all.get(key))));
                let whole = Inventory::from_manifests(all.values().cloned().collect());
                prop_assert_eq!(&inventory, &SharedInventory::from(whole));
            }
        }
    }
}
