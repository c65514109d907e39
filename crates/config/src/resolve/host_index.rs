//! The objects that name each host or wildcard.

use std::collections::BTreeSet;

use federation_crds::{Kind, Manifest, ManifestKey};
use incremental::Table;
use mesh::CollectTree as _;

use super::stage::Stage;
use super::store::Store;

const OBJECTS: Table<(Kind, String), ManifestKey> = Table::declare();
const WILDCARDS: Table<Kind, String> = Table::declare();

impl Store {
    /// Enters an object under the full name of a host.
    pub(crate) fn index_host(&self, host: &str, object: &ManifestKey) {
        OBJECTS.write(&self.graph, &(object.kind, host.to_owned()), object.clone());
        if host.starts_with('*') {
            WILDCARDS.write(&self.graph, &object.kind, host.to_owned());
        }
    }

    pub(crate) fn has_objects_for(&self, kind: Kind, host: &str) -> bool {
        OBJECTS.has(&self.graph, &(kind, host.to_owned()))
    }

    /// The objects that have exactly this host or wildcard, in the order of their keys.
    pub(crate) fn objects_for(&self, kind: Kind, host: &str) -> Vec<&Manifest> {
        OBJECTS.all(&self.graph, &(kind, host.to_owned())).iter().filter_map(|key| self.object(key)).collect()
    }

    /// The host itself and the wildcards that cover it, as far as objects of a kind have them. The most specific is first.
    pub(crate) fn names_covering(&self, kind: Kind, host: &str) -> Vec<String> {
        let suffixes = self.memo(Stage::Merges, &kind, |store, kind| -> BTreeSet<String> {
            WILDCARDS.unsorted(&store.graph, kind).iter().map(|wildcard| wildcard[1..].to_owned()).collect_tree()
        });
        // Only in a ServiceEntry, the star can stand for nothing.
        let own =
            host.char_indices().skip(usize::from(kind != Kind::ServiceEntry)).map(|(at, _)| &host[at..]).chain([""]);
        let wildcards = own.filter(|suffix| suffixes.contains(*suffix)).map(|suffix| format!("*{suffix}"));
        let exact = self.has_objects_for(kind, host).then(|| host.to_owned());
        exact.into_iter().chain(wildcards.filter(|wildcard| wildcard != host)).collect()
    }
}
