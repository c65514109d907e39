//! The hub's roots and their keys, in the directory that `hub init` made.
//!
//! `ca/` issues. A rotation makes `ca-next/`, renames `ca/` to `ca-previous/` and `ca-next/` to `ca/`, and at last removes
//! `ca-previous/`. The directory is usable after a crash between any two of these.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use identity::files::{self, FileError};
use identity::{ClusterCa, Svid};
use mesh::model::{MeshId, NameError, SpiffeId, TrustDomain};

use crate::lifetime::NODE_TTL;
use crate::operator::OperatorCredential;
use crate::{HUB_ACCOUNT, OPERATOR_ACCOUNT};

const CURRENT: &str = "ca";
const NEXT: &str = "ca-next";
const PREVIOUS: &str = "ca-previous";

/// Why the hub's root cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum RootError {
    /// The directory has no root, or that of another mesh.
    #[error("{} has no root of {trust_domain}\nhint: specify the directory that `hubctl hub init` or `hubctl install \
         hub` created with --dir", path.display())]
    Missing {
        /// The directory that was searched.
        path: PathBuf,
        /// The hub's trust domain.
        trust_domain: TrustDomain,
    },
    /// The mesh id does not fit into an identity.
    #[error("cannot derive a valid identity from the mesh ID")]
    Name(#[from] NameError),
    /// A root could not be made or loaded.
    #[error("the hub's root is not usable")]
    Ca(#[from] identity::CaError),
    /// The root did not sign.
    #[error("the hub's root failed to issue a certificate")]
    Issue(#[from] identity::IssueError),
    /// A file could not be read, written or moved.
    #[error("cannot access the hub's files")]
    File(#[from] FileError),
}

/// A root with its private key.
pub struct Root {
    ca: ClusterCa,
    key_pem: String,
}

impl Root {
    /// The certificate, DER.
    pub fn der(&self) -> &[u8] {
        self.ca.root_der()
    }

    /// `sha256:<hex>` of the certificate.
    pub fn hash(&self) -> String {
        identity::root_hash(self.der())
    }

    /// **The private key**, for the hub's nodes and nobody else.
    pub fn key_pem(&self) -> &str {
        &self.key_pem
    }

    fn issue(&self, account: &str) -> Result<Svid, RootError> {
        let id = SpiffeId::system(self.ca.trust_domain().clone(), account)?;
        Ok(self.ca.issue_with_new_key(&id, NODE_TTL, SystemTime::now())?)
    }
}

/// The two roots of a rotation.
pub struct Rotation {
    /// The one that ends.
    pub old: Root,
    /// The root that replaces the old root.
    pub new: Root,
}

/// The directory of a hub on its operator's machine.
#[derive(Debug, Clone)]
pub struct RootDirectory {
    path: PathBuf,
    trust_domain: TrustDomain,
    ignores_previous: bool,
}

impl RootDirectory {
    /// Reads nothing yet.
    pub fn new(path: &Path, mesh_id: &MeshId) -> Self {
        Self { path: path.to_owned(), trust_domain: TrustDomain::of_hub(mesh_id), ignores_previous: false }
    }

    /// The directory as it will be after [`Self::remove_previous`]: what it issues does not trust the old root.
    #[must_use]
    pub fn without_previous(&self) -> Self {
        Self { ignores_previous: true, ..self.clone() }
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The root that issues.
    pub fn issuer(&self) -> Result<Root, RootError> {
        self.load(if self.has(PREVIOUS) && self.has(NEXT) { NEXT } else { CURRENT })
    }

    /// The rotation that was begun here and has not ended.
    pub fn rotation(&self) -> Result<Option<Rotation>, RootError> {
        Ok(match (self.has(PREVIOUS), self.has(NEXT)) {
            (true, _) => Some(Rotation { old: self.load(PREVIOUS)?, new: self.issuer()? }),
            (false, true) => Some(Rotation { old: self.issuer()?, new: self.load(NEXT)? }),
            (false, false) => None,
        })
    }

    /// Makes the next root, unless a rotation was begun before.
    pub fn begin_rotation(&self) -> Result<Rotation, RootError> {
        if let Some(begun) = self.rotation()? {
            return Ok(begun);
        }
        let old = self.issuer()?;
        self.remove_previous()?;
        ClusterCa::create(&self.path.join(NEXT), &self.trust_domain)?;
        self.sync()?;
        Ok(Rotation { old, new: self.load(NEXT)? })
    }

    /// Lets the next root issue, unless it does.
    pub fn promote_next(&self) -> Result<(), RootError> {
        if !self.has(NEXT) {
            return Ok(());
        }
        if !self.has(PREVIOUS) {
            self.rename(CURRENT, PREVIOUS)?;
        }
        Ok(self.rename(NEXT, CURRENT)?)
    }

    /// Deletes the old root, which ends the rotation. The certificate goes first: a key alone counts as no root.
    pub fn remove_previous(&self) -> Result<(), RootError> {
        let path = self.path.join(PREVIOUS);
        let failed = |source| FileError { action: "remove", path: path.clone(), source };
        if self.has(PREVIOUS) {
            fs::remove_file(path.join("ca.crt")).map_err(failed)?;
        }
        if path.exists() {
            fs::remove_dir_all(&path).map_err(failed)?;
        }
        Ok(self.sync()?)
    }

    /// Writes or replaces `node/tls/`. `node.crt` holds the leaf *and* the root: the join listener presents both, which
    /// lets a joining cluster compare the root's hash with the one in its token line.
    pub fn issue_node(&self, node: &Path) -> Result<(), RootError> {
        let issuer = self.issuer()?;
        let svid = issuer.issue(HUB_ACCOUNT)?;
        let contents = [
            ("hub-ca.crt", self.roots_pem(&issuer)?),
            ("hub-ca.key", issuer.key_pem.clone()),
            ("node.crt", svid.chain_pem() + &files::certs_to_pem([&issuer.der()])),
            ("node.key", svid.private_key_pem()),
        ];
        let tls = node.join("tls");
        files::create_private_dir(&tls)?;
        for (name, text) in contents {
            files::write_private(&tls.join(name), text.as_bytes())?;
        }
        Ok(())
    }

    /// A credential with a new key and the addresses of another, which may have expired.
    pub fn issue_operator(&self, like: &OperatorCredential) -> Result<OperatorCredential, RootError> {
        self.issue_as(OPERATOR_ACCOUNT, like)
    }

    /// Like `issue_operator`, for another system account.
    pub fn issue_as(&self, account: &str, like: &OperatorCredential) -> Result<OperatorCredential, RootError> {
        let issuer = self.issuer()?;
        let credential = like.with_svid(&issuer.issue(account)?);
        Ok(OperatorCredential { hub_roots_pem: self.roots_pem(&issuer)?, ..credential })
    }

    /// All roots, the issuer first.
    fn roots_pem(&self, issuer: &Root) -> Result<String, RootError> {
        let rotation = self.rotation()?;
        let both = rotation.iter().flat_map(|rotation| [rotation.old.der(), rotation.new.der()]);
        let mut roots = vec![issuer.der()];
        roots.extend(both.filter(|root| *root != issuer.der()));
        Ok(files::certs_to_pem(&roots))
    }

    fn has(&self, name: &str) -> bool {
        !(self.ignores_previous && name == PREVIOUS) && self.path.join(name).join("ca.crt").exists()
    }

    fn load(&self, name: &str) -> Result<Root, RootError> {
        let directory = self.path.join(name);
        let ca = self.has(name).then(|| ClusterCa::load(&directory)).transpose()?;
        match ca.filter(|ca| *ca.trust_domain() == self.trust_domain) {
            Some(ca) => Ok(Root { ca, key_pem: files::read_text(&directory.join("ca.key"))? }),
            None => Err(RootError::Missing { path: self.path.clone(), trust_domain: self.trust_domain.clone() }),
        }
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), FileError> {
        let path = self.path.join(from);
        fs::rename(&path, self.path.join(to)).map_err(|source| FileError { action: "rename", path, source })?;
        self.sync()
    }

    fn sync(&self) -> Result<(), FileError> {
        files::sync_directory(&self.path).map_err(|source| FileError {
            action: "sync",
            path: self.path.clone(),
            source,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_root(path: &Path) -> RootDirectory {
        let directory = RootDirectory::new(path, &MeshId::new("demo").unwrap());
        ClusterCa::create(&path.join(CURRENT), &directory.trust_domain).unwrap();
        directory
    }

    #[test]
    fn a_rotation_goes_on_with_the_same_roots_wherever_it_was_interrupted() {
        let place = tempfile::tempdir().unwrap();
        let directory = with_root(place.path());
        let begun = directory.begin_rotation().unwrap();
        let (old, new) = (begun.old.hash(), begun.new.hash());
        let roots_of_a_new_node = || {
            directory.issue_node(place.path()).unwrap();
            let roots = files::read_text(&place.path().join("tls/hub-ca.crt")).unwrap();
            files::certs_from_pem(&roots).unwrap().iter().map(|root| identity::root_hash(root)).collect::<Vec<_>>()
        };
        let check = |expected: [&str; 2]| {
            let resumed = directory.begin_rotation().unwrap();
            assert_eq!((&resumed.old.hash(), &resumed.new.hash()), (&old, &new));
            assert_eq!(roots_of_a_new_node(), expected);
        };
        check([&old, &new]);
        directory.rename(CURRENT, PREVIOUS).unwrap();
        for _ in 0..3 {
            check([&new, &old]);
            directory.promote_next().unwrap();
        }
        fs::remove_file(place.path().join("ca-previous/ca.crt")).unwrap();
        assert_eq!(roots_of_a_new_node(), [new.as_str()]);
        assert_eq!(directory.begin_rotation().unwrap().old.hash(), new);
        directory.promote_next().unwrap();
    }

    #[test]
    fn the_root_of_another_mesh_is_not_used() {
        let place = tempfile::tempdir().unwrap();
        with_root(place.path());
        let other = RootDirectory::new(place.path(), &MeshId::new("other").unwrap());
        assert!(matches!(other.begin_rotation(), Err(RootError::Missing { .. })));
        assert!(!place.path().join(NEXT).exists());
    }
}
