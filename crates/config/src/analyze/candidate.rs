//! What analysis would say about an object if it were applied.

use std::collections::BTreeMap;

use federation_crds::{Manifest, credentials};
use mesh::model::{MeshInfo, ServiceName};

use super::checks;
use super::excerpt::Gaps;
use crate::finding::Finding;
use crate::inventory::{Inventory, SharedInventory};
use crate::resolve::input::{ImportedService, Input};
use crate::resolve::local::{self, LocalCluster};

/// The findings of `candidate` in a cluster; `local` is compiled from `inventory`. Those about its Secrets are left out:
/// an agent reads a Secret only once an object names it.
pub fn of_candidate(
    candidate: &Manifest,
    (inventory, local): (&SharedInventory, &LocalCluster),
    mesh: &MeshInfo,
    imported: &BTreeMap<ServiceName, ImportedService>,
) -> Vec<Finding> {
    let key = candidate.key();
    let others = inventory.all_manifests().filter(|it| it.kind() != key.kind || it.key() != key);
    let with = Inventory { manifests: others.chain([candidate]).cloned().collect(), ..inventory.to_inventory() };
    let local = local::update(local, inventory, &inventory.followed_by(with.clone()), &mesh.trust_domain);
    let mut findings =
        checks::run(&Input { manifests: &with.manifests, local: &local, mesh, imported }, &Gaps::default());
    let object = crate::reference_of(key);
    let secrets = credentials(candidate);
    findings.retain(|finding| finding.object == object && secrets.iter().all(|secret| secret.path != finding.path));
    findings
}
