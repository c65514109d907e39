//! What the hub's watch has said so far.

use std::sync::Arc;

use api::hub::{Cluster, Key, Kind, Resource, WatchResponse};
use imbl::OrdMap;
use mesh::model::{ClusterName, changed_shared_keys};
use prost::Message as _;

/// The kind, cluster and name of a resource.
pub(crate) type Index = (i32, String, String);

/// The hub's state, at a revision. Clones share the resources that they do not change.
#[derive(Debug, Clone, Default)]
pub(crate) struct HubMirror {
    /// The hub revision that the mirror reflects; 0 before the first message.
    pub(crate) revision: u64,
    /// The history that the revision belongs to; empty at feature level 1.
    pub(crate) history_id: Vec<u8>,
    /// By kind, cluster and name: bundles come before what depends on them.
    pub(crate) resources: OrdMap<Index, Arc<Resource>>,
}

impl HubMirror {
    /// Applies a message of the watch.
    pub(crate) fn handle_message(&mut self, message: WatchResponse) {
        if message.snapshot {
            self.resources.clear();
        }
        for key in &message.deleted {
            self.resources.remove(&index(key));
        }
        for resource in message.put {
            if let Some(key) = &resource.key {
                self.resources.insert(index(key), Arc::new(resource));
            }
        }
        self.revision = message.revision;
        self.history_id = message.history_id;
    }

    /// One resource of a cluster.
    pub(crate) fn get(&self, kind: Kind, cluster: &ClusterName, name: &str) -> Option<&Resource> {
        self.resources.get(&(kind.into(), cluster.to_string(), name.to_owned())).map(Arc::as_ref)
    }

    /// The resource with a key.
    pub(crate) fn at(&self, key: &Key) -> Option<&Resource> {
        self.resources.get(&index(key)).map(Arc::as_ref)
    }

    /// The clusterset addresses of a service.
    pub(crate) fn address(&self, service: &str) -> Option<&Resource> {
        self.resources.get(&(Kind::Address.into(), String::new(), service.to_owned())).map(Arc::as_ref)
    }

    /// The keys of the resources that came, went or changed.
    pub(crate) fn changed_since<'a>(&'a self, before: &'a Self) -> impl Iterator<Item = &'a Key> {
        let changed = changed_shared_keys(&before.resources, &self.resources).into_iter();
        changed.filter_map(|index| self.resources.get(index).or_else(|| before.resources.get(index))?.key.as_ref())
    }

    /// The hub's record of a member.
    pub(crate) fn member(&self, cluster: &ClusterName) -> Option<Cluster> {
        Cluster::decode(self.get(Kind::Cluster, cluster, "")?.value.as_slice()).ok()
    }

    /// The resources of one kind and cluster whose names begin with `prefix`.
    pub(crate) fn of_cluster<'a>(
        &'a self,
        kind: Kind,
        cluster: &'a ClusterName,
        prefix: &'a str,
    ) -> impl Iterator<Item = (&'a Key, &'a Resource)> {
        let from = self.resources.range((i32::from(kind), cluster.to_string(), prefix.to_owned())..);
        let from = from.filter_map(|(_, resource)| Some((resource.key.as_ref()?, &**resource)));
        from.take_while(move |(key, _)| {
            key.kind() == kind && key.cluster == cluster.as_str() && key.name.starts_with(prefix)
        })
    }

    /// The exports of one cluster, by name.
    pub(crate) fn exports_of<'a>(&'a self, cluster: &'a ClusterName) -> impl Iterator<Item = (&'a str, &'a Resource)> {
        self.of_cluster(Kind::Export, cluster, "").map(|(key, resource)| (key.name.as_str(), resource))
    }

    /// The resources of one kind.
    pub(crate) fn of_kind(&self, kind: Kind) -> impl Iterator<Item = (&Key, &Resource)> {
        let first = (i32::from(kind), String::new(), String::new());
        let of_kind = self.resources.range(first..).take_while(move |((other, ..), _)| *other == i32::from(kind));
        of_kind.filter_map(|(_, resource)| Some((resource.key.as_ref()?, &**resource)))
    }
}

pub(super) fn index(key: &Key) -> Index {
    (key.kind, key.cluster.clone(), key.name.clone())
}
