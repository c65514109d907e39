//! The names of Gateways in VirtualServices.

use std::collections::BTreeSet;

use mesh::CollectTree as _;
use mesh::model::{MESH_GATEWAY, Namespace};

/// Gateways with their namespaces; an empty list means the mesh.
pub(crate) fn gateways(names: &[String], namespace: &Namespace) -> BTreeSet<String> {
    if names.is_empty() {
        return BTreeSet::from([MESH_GATEWAY.to_owned()]);
    }
    names.iter().map(|name| gateway(name, namespace)).collect_tree()
}

/// `<namespace>/<name>`: short names are in the object's namespace; `name.namespace.svc.cluster.local` is the old form.
pub(crate) fn gateway(name: &str, namespace: &Namespace) -> String {
    match (name.split_once('/'), name.split_once('.')) {
        (Some((".", name)), _) => format!("{namespace}/{name}"),
        (Some(_), _) => name.to_owned(),
        (None, _) if name == MESH_GATEWAY => name.to_owned(),
        (None, Some((name, rest))) => format!("{}/{name}", rest.split('.').next().unwrap_or_default()),
        (None, None) => format!("{namespace}/{name}"),
    }
}
