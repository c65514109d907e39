//! The tables through which routes and their parents learn of each other.
//!
//! A parent answers only if it rejects a route, so the status of its other routes is not computed again.

use federation_crds::{Kind, Manifest, ManifestKey};
use incremental::Table;
use mesh::model::{ObjectRef, ServiceName};

use super::problem::Problem;
use super::route::parent_refs;
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::{api_age, parent_key};

/// The routes that name a service, and under `None` those that name a Gateway or a ListenerSet.
const ROUTES: Table<Option<ServiceName>, Manifest> = Table::declare();
/// Our Gateways and ListenerSets, each with the controller and the namespace of its Gateway.
pub(super) const PARENTS: Table<ManifestKey, (&str, String)> = Table::declare();
/// The parents that reject a route, by the index of the reference.
pub(super) const REJECTIONS: Table<ManifestKey, (usize, Problem)> = Table::declare();
/// The Gateways whose pods have no room for a route that they have accepted, each with a message.
pub(crate) const OVERSIZED: Table<ManifestKey, (ObjectRef, String)> = Table::declare();

/// Enters a route under its parents.
pub(crate) fn index(resolved: &Resolved<'_>, key: &ManifestKey) {
    let Some((route, parents)) = resolved.object(key).and_then(|it| Some((it, parent_refs(it)?))) else { return };
    let entry = |parent: ManifestKey| match parent.kind {
        Kind::ApiGateway | Kind::ListenerSet => Some(None),
        Kind::Service | Kind::ServiceImport => {
            object::service_name(&Some(parent.namespace), &Some(parent.name)).map(Some)
        }
        _ => None,
    };
    let mut entries = Vec::from_iter(parents.iter().filter_map(|it| entry(parent_key(route, it)?)));
    entries.sort();
    entries.dedup();
    entries.iter().for_each(|entry| ROUTES.write(&resolved.graph, entry, route.clone()));
}

/// The routes of a service, or those of all Gateways. The oldest comes first.
pub(super) fn routes_of(resolved: &Resolved<'_>, service: Option<&ServiceName>) -> Vec<Manifest> {
    let rows = ROUTES.unsorted(&resolved.graph, &service.cloned());
    let mut routes = Vec::from_iter(&rows);
    routes.sort_by_cached_key(|route| api_age(route));
    routes.into_iter().map(|route| Manifest::clone(route)).collect()
}
