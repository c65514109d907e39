//! What the hub's watch has said so far.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::hub::{Cluster, Key, Kind, Resource, WatchResponse};
use mesh::model::ClusterName;
use prost::Message as _;

/// The hub's state, at a revision.
#[derive(Debug, Clone, Default)]
pub(crate) struct HubMirror {
    /// The hub revision that the mirror reflects; 0 before the first message.
    pub(crate) revision: u64,
    /// The history that the revision belongs to; empty at feature level 1.
    pub(crate) history_id: Vec<u8>,
    /// By kind, cluster and name: bundles come before what depends on them. The same `Arc` until one changes.
    pub(crate) resources: Arc<BTreeMap<(i32, String, String), Resource>>,
}

impl HubMirror {
    /// Applies a message of the watch.
    pub(crate) fn handle_message(&mut self, message: WatchResponse) {
        if message.snapshot {
            self.resources = Arc::default();
        }
        for key in &message.deleted {
            Arc::make_mut(&mut self.resources).remove(&index(key));
        }
        for resource in message.put {
            if let Some(key) = &resource.key {
                Arc::make_mut(&mut self.resources).insert(index(key), resource);
            }
        }
        self.revision = message.revision;
        self.history_id = message.history_id;
    }

    /// One resource of a cluster.
    pub(crate) fn get(&self, kind: Kind, cluster: &ClusterName, name: &str) -> Option<&Resource> {
        self.resources.get(&(kind.into(), cluster.to_string(), name.to_owned()))
    }

    /// The hub's record of a member.
    pub(crate) fn member(&self, cluster: &ClusterName) -> Option<Cluster> {
        Cluster::decode(self.get(Kind::Cluster, cluster, "")?.value.as_slice()).ok()
    }

    /// The exports of one cluster, by name.
    pub(crate) fn exports_of(&self, cluster: &ClusterName) -> impl Iterator<Item = (&str, &Resource)> {
        let first = (i32::from(Kind::Export), cluster.to_string(), String::new());
        let is_own = move |(kind, owner, _): &(i32, String, String)| {
            *kind == i32::from(Kind::Export) && owner == cluster.as_str()
        };
        self.resources.range(first..).take_while(move |(key, _)| is_own(key)).map(|(key, it)| (key.2.as_str(), it))
    }

    /// The resources of one kind.
    pub(crate) fn of_kind(&self, kind: Kind) -> impl Iterator<Item = (&Key, &Resource)> {
        let first = (i32::from(kind), String::new(), String::new());
        let of_kind = self.resources.range(first..).take_while(move |((other, ..), _)| *other == i32::from(kind));
        of_kind.filter_map(|(_, resource)| Some((resource.key.as_ref()?, resource)))
    }
}

pub(super) fn index(key: &Key) -> (i32, String, String) {
    (key.kind, key.cluster.clone(), key.name.clone())
}
