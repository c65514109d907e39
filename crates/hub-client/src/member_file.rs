//! `hub.json`: what a member cluster knows about its hub, written by `join`, kept up to date by the agent.

use std::path::{Path, PathBuf};

use api::hub::HubRoots;
use identity::versioned::{self, FormatError, VersionedError};
use identity::{TrustBundle, files, root_hash};
use mesh::model::{ClusterName, MeshId, TrustDomain};
use serde::{Deserialize, Serialize};

/// The content of `<agent data>/hub.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberFile {
    /// The mesh that the cluster joined.
    pub mesh_id: MeshId,
    /// The cluster's own name in it.
    pub cluster: ClusterName,
    /// The cluster's own trust domain.
    pub trust_domain: TrustDomain,
    /// The hub's trust domain.
    pub hub_trust_domain: TrustDomain,
    /// The hub's roots, PEM.
    pub hub_roots_pem: String,
    /// `host:port` of the API listeners, as last announced.
    pub hub_addresses: Vec<String>,
}

/// Why `hub.json` cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum MemberFileError {
    /// It cannot be read or written.
    #[error("cannot use hub.json\nhint: `hubctl join-cluster` creates this file")]
    File(#[from] files::FileError),
    /// The file cannot be parsed.
    #[error("{} is malformed", path.display())]
    Malformed {
        /// The path of the member file.
        path: PathBuf,
        /// The parse error.
        source: FormatError,
    },
    /// Its roots are not certificates.
    #[error("the hub's roots are not usable")]
    Roots(#[from] identity::BundleError),
}

impl From<VersionedError> for MemberFileError {
    fn from(error: VersionedError) -> Self {
        match error {
            VersionedError::File(error) => Self::File(error),
            VersionedError::Format { path, source } => Self::Malformed { path, source },
        }
    }
}

impl MemberFile {
    /// Where the file lies under an agent's data directory.
    pub fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("hub.json")
    }

    /// Reads the file of an agent.
    pub fn load(data_dir: &Path) -> Result<Self, MemberFileError> {
        Ok(versioned::read(&Self::path(data_dir))?)
    }

    /// Replaces the file of an agent, durably and at once.
    pub fn save(&self, data_dir: &Path) -> Result<(), MemberFileError> {
        Ok(versioned::write(&Self::path(data_dir), self)?)
    }

    /// Takes in the roots of one node. They replace the stored ones if that ends a rotation, and are otherwise added: the
    /// node may be behind another, which has been told that this cluster has the new root.
    pub fn learn_roots(&mut self, announced: &HubRoots) -> Result<(), MemberFileError> {
        let roots = announced.roots.iter().map(|der| der.clone().into()).collect();
        let of_node = TrustBundle::new(self.hub_trust_domain.clone(), 0, roots)?;
        let stored = self.hub_bundle()?;
        let mut dropped = stored.roots().iter().filter(|root| !of_node.roots().contains(root));
        let added = of_node.roots().iter().filter(|root| !stored.roots().contains(root));
        self.hub_roots_pem = if dropped.any(|root| announced.former_issuers.contains(&root_hash(root))) {
            of_node.to_pem()
        } else {
            files::certs_to_pem(stored.roots().iter().chain(added))
        };
        Ok(())
    }

    /// The hub's bundle. Its serial is always 0.
    pub fn hub_bundle(&self) -> Result<TrustBundle, MemberFileError> {
        Ok(TrustBundle::from_pem(self.hub_trust_domain.clone(), 0, &self.hub_roots_pem)?)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn stored(roots: &str) -> Value {
        json!({
            "mesh_id": "demo", "cluster": "east", "trust_domain": "east.demo", "hub_trust_domain": "hub.demo",
            "hub_roots_pem": roots, "hub_addresses": ["hub:7443"], "newer": {"a": 1},
        })
    }

    #[test]
    fn the_file_keeps_fields_of_a_newer_release_and_gains_none() {
        let directory = tempfile::tempdir().unwrap();
        let path = MemberFile::path(directory.path());
        std::fs::write(&path, stored("old").to_string()).unwrap();
        let member = MemberFile::load(directory.path()).unwrap();
        MemberFile { hub_roots_pem: "new".to_owned(), ..member }.save(directory.path()).unwrap();
        assert_eq!(versioned::read::<Value>(&path).unwrap(), stored("new"));
    }

    #[test]
    fn only_the_end_of_a_rotation_takes_a_root_away() {
        let root = |_| files::certs_from_pem(&crate::testing::files().operator.hub_roots_pem).unwrap()[0].to_vec();
        let [old, new] = &[0, 1].map(root);
        let mut member: MemberFile = serde_json::from_value(stored(&files::certs_to_pem([old]))).unwrap();
        let mut learn = |roots: &[&Vec<u8>], former: &[&Vec<u8>]| {
            let roots = roots.iter().copied().cloned().collect();
            let former_issuers = former.iter().map(|root| root_hash(root)).collect();
            member.learn_roots(&HubRoots { generation: 1, roots, former_issuers }).ok()?;
            Some(member.hub_roots_pem.clone())
        };
        let both = Some(files::certs_to_pem([old, new]));
        assert_eq!(learn(&[old, new], &[]), both);
        assert_eq!(learn(&[old], &[]), both, "a node that is behind");
        assert_eq!(learn(&[], &[old]), None);
        assert_eq!(learn(&[&vec![1]], &[old]), None);
        assert_eq!(learn(&[new, old], &[old]), both);
        assert_eq!(learn(&[new], &[old]), Some(files::certs_to_pem([new])));
    }
}
