//! What tells one mesh from another. Pure.

use std::collections::BTreeSet;

use hub_client::{MemberFile, OperatorCredential};
use identity::{files, root_hash};

/// What is known about the hub of a mesh. Every default mesh has the ID `mesh`, so only a root shows that two things belong
/// to the same one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Identity {
    /// The hashes of roots that the hub has or had. Empty if none is known.
    pub(crate) roots: BTreeSet<String>,
    pub(crate) mesh_id: Option<String>,
}

impl Identity {
    pub(crate) fn of_roots(roots: impl IntoIterator<Item = String>) -> Self {
        Self { roots: roots.into_iter().map(|root| root.to_ascii_lowercase()).collect(), mesh_id: None }
    }

    pub(crate) fn of_credential(credential: &OperatorCredential) -> Self {
        Self { mesh_id: Some(credential.mesh_id.to_string()), ..Self::of_pem(&credential.hub_roots_pem) }
    }

    pub(crate) fn of_member(member: &MemberFile) -> Self {
        Self { mesh_id: Some(member.mesh_id.to_string()), ..Self::of_pem(&member.hub_roots_pem) }
    }

    pub(crate) fn of_pem(roots: &str) -> Self {
        Self::of_roots(files::certs_from_pem(roots).unwrap_or_default().iter().map(|root| root_hash(root)))
    }

    pub(crate) fn is_known(&self) -> bool {
        !self.roots.is_empty()
    }

    /// Whether both certainly belong to one mesh.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        !self.roots.is_disjoint(&other.roots)
    }

    /// Whether they certainly belong to different meshes.
    pub(crate) fn is_other(&self, other: &Self) -> bool {
        let has_other_id = self.mesh_id.as_ref().zip(other.mesh_id.as_ref()).is_some_and(|(one, two)| one != two);
        if self.is_known() && other.is_known() { !self.is_same(other) } else { has_other_id }
    }

    /// Adds what `other` knows about the same mesh.
    pub(crate) fn extend(&mut self, other: &Self) {
        self.roots.extend(other.roots.iter().cloned());
        self.mesh_id = self.mesh_id.take().or_else(|| other.mesh_id.clone());
    }
}
