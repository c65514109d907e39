//! Unexported Services that have the name of an import.

use mesh::model::ServiceName;

use super::exported_routing::object;
use super::findings::Findings;
use crate::finding::codes;
use crate::resolve::store::Store;

const HINT: &str = "if they are the same service, export it, label it isthmus.dev/global: \"true\", or set \
    isthmus.clustersetEndpoints: all in MeshConfig; otherwise nothing needs to change";

/// Reports the local Service that has the name of this import, if the clusterset name leaves it out.
pub(super) fn check(store: &Store, import: &ServiceName, found: &mut Findings) {
    if !store.needs_export_to_join(import) || store.services().get(import).is_some_and(|it| it.is_exported) {
        return;
    }

    let message = format!(
        "another member exports {import}, but this Service is not exported, so {} does not reach it",
        import.clusterset_host()
    );
    found.add(object("Service", import), codes::OUTSIDE_CLUSTERSET, "", message, HINT);
}
