//! What a caller may see: the privacy boundary between members.
//!
//! This is the specification: a watch delivers the difference of two projections. [`crate::Projections`] computes the
//! same at the cost of what changed.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{ClusterName, Scope, ServiceName};

use crate::key::{Key, Kind};
use crate::resource::{Resource, Resources, Statement, Value};
use crate::visibility::{is_in_scope, redacted};

/// The reader for whom the state is projected.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Viewer {
    /// Sees everything.
    Operator,
    /// Sees its own resources, what is exported to it, and whom it exchanges services with.
    Cluster(ClusterName),
}

/// The difference between two projections.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Delta {
    /// New or changed resources.
    pub put: BTreeMap<Key, Resource>,
    /// Resources that are gone, or gone from view.
    pub deleted: BTreeSet<Key>,
}

impl Delta {
    /// Whether the two projections were the same.
    pub fn is_empty(&self) -> bool {
        self.put.is_empty() && self.deleted.is_empty()
    }
}

/// The resources that the viewer may see.
pub fn projection(resources: &Resources, viewer: &Viewer) -> Resources {
    let Viewer::Cluster(own) = viewer else { return resources.clone() };
    let visibility = ClusterVisibility::of(resources, own);
    let visible = resources.iter().filter(|(key, resource)| visibility.sees(own, key, &resource.value));
    let visible = visible.filter(|(key, _)| is_in_scope(own, key, |member| scope_of(resources, member)));
    let shown =
        |key: &Key, it: &Resource| redacted(own, scope_of(resources, own), key, it).unwrap_or_else(|| it.clone());
    visible.map(|(key, resource)| (key.clone(), shown(key, resource))).collect()
}

fn scope_of<'a>(resources: &'a Resources, member: &ClusterName) -> Option<&'a Scope> {
    resources.get(&Key::Cluster(member.clone()))?.value.scope()
}

/// What changed from `before` to `after`.
pub fn diff(before: &Resources, after: &Resources) -> Delta {
    let changed = after.iter().filter(|(key, resource)| before.get(*key) != Some(*resource));
    Delta {
        put: changed.map(|(key, resource)| (key.clone(), resource.clone())).collect(),
        deleted: before.keys().filter(|key| !after.contains_key(*key)).cloned().collect(),
    }
}

/// Applies a difference.
pub fn patch(resources: &mut Resources, delta: Delta) {
    for key in &delta.deleted {
        resources.remove(key);
    }
    resources.extend(delta.put);
}

/// What is visible to one cluster.
struct ClusterVisibility<'a> {
    /// Clusters that export something to it, or to which it exports.
    related: BTreeSet<&'a ClusterName>,
    /// Its own exported services and those that it may use.
    services: BTreeSet<&'a ServiceName>,
}

impl<'a> ClusterVisibility<'a> {
    fn of(resources: &'a Resources, own: &ClusterName) -> Self {
        let mut visibility = Self { related: BTreeSet::new(), services: BTreeSet::new() };
        for fact in resources.values().filter_map(|resource| resource.value.signed()) {
            let Statement::Export { service, to_clusters } = &fact.content.statement else { continue };
            if fact.content.exported_to(own) {
                if is_in_scope(own, &fact.content.key(), |member| scope_of(resources, member)) {
                    visibility.services.insert(service);
                }
                visibility.related.insert(&fact.content.cluster);
            }
            if fact.content.cluster == *own {
                if to_clusters.is_empty() {
                    visibility.related.extend(members(resources));
                } else {
                    visibility.related.extend(members(resources).filter(|member| to_clusters.contains(*member)));
                }
            }
        }
        visibility
    }

    fn sees(&self, own: &ClusterName, key: &Key, value: &Value) -> bool {
        match key {
            Key::Export(..) => value.signed().is_some_and(|fact| fact.content.exported_to(own)),
            Key::Address(service) => self.services.contains(service),
            Key::Cluster(cluster)
            | Key::Bundle(cluster)
            | Key::Gateways(cluster)
            | Key::Lease(cluster)
            | Key::Drain(cluster) => cluster == own || self.related.contains(cluster),
        }
    }
}

fn members(resources: &Resources) -> impl Iterator<Item = &ClusterName> {
    resources.keys().take_while(|key| key.kind() == Kind::Cluster).filter_map(Key::cluster)
}
