//! The findings about unknown members, kept from one version of a cluster to the next.

use std::sync::Arc;

use federation_crds::{Manifest, ManifestKey};
use imbl::OrdMap;
use mesh::model::MeshInfo;

use super::references::KINDS;
use super::{KnownNames, Members};
use crate::finding::Finding;
use crate::inventory::Configuration;
use crate::resolve::input::SharedInput;

/// The result of checking the names in all objects. Clones share what they do not change.
#[derive(Debug, Clone)]
pub(in crate::analyze) struct CheckedNames {
    members: Arc<Members>,
    mesh: MeshInfo,
    manifests: Configuration,
    /// It has only the objects with any finding.
    findings: OrdMap<ManifestKey, Vec<Finding>>,
}

impl CheckedNames {
    /// Checks the objects that have changed since an `earlier` check, or all if that knew other names.
    pub(in crate::analyze) fn new(
        earlier: Option<&Self>,
        input: &SharedInput,
        members: &Arc<Members>,
        names: &KnownNames<'_>,
    ) -> Self {
        let manifests = &input.manifests;
        let earlier = earlier.filter(|it| it.has_names_of(input, members));
        let mut findings = earlier.map(|it| it.findings.clone()).unwrap_or_default();

        let unchecked: Vec<ManifestKey> = match earlier {
            Some(earlier) => manifests.changed_since(&earlier.manifests).into_iter().cloned().collect(),
            None => KINDS.iter().flat_map(|kind| manifests.of_kind(*kind)).map(Manifest::key).collect(),
        };
        for key in unchecked {
            match manifests.get(&key).map(|it| names.check(it)).filter(|found| !found.is_empty()) {
                Some(found) => findings.insert(key, found),
                None => findings.remove(&key),
            };
        }

        Self { members: Arc::clone(members), mesh: input.mesh.clone(), manifests: manifests.clone(), findings }
    }

    /// With a complete list of members, the names also depend on the policies of all gateways.
    fn has_names_of(&self, input: &SharedInput, members: &Members) -> bool {
        !members.is_complete
            && *self.members == *members
            && self.mesh == input.mesh
            && self.manifests.mesh_config() == input.manifests.mesh_config()
    }

    pub(in crate::analyze) fn findings(&self) -> Vec<Finding> {
        self.findings.values().flatten().cloned().collect()
    }
}
