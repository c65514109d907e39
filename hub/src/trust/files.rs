//! `tls/`, which the operator provides and a node only reads, and `roots.json`, where it keeps what it was sent since.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use anyhow::Context as _;
use api::hub as pb;
use hub_client::HUB_ACCOUNT;
use identity::{Svid, files, versioned};
use mesh::model::{MeshId, SpiffeId, TrustDomain};
use serde::{Deserialize, Serialize};

use super::roots::{Roots, is_issuer};

const STORED: &str = "roots.json";
/// The root's key as a hub from Helm has it, from a Secret of its own.
const MOUNTED_KEY: &str = "root/hub-ca.key";

/// A node's certificate with the roots that go with it.
#[derive(Clone)]
pub(super) struct Identity {
    pub(super) svid: Arc<Svid>,
    pub(super) roots: Roots,
}

/// The content of `roots.json`. One file, so that roots and key change at once.
#[derive(Serialize, Deserialize)]
struct StoredRoots {
    generation: u64,
    roots_pem: String,
    former_issuers: Vec<String>,
    key_pem: Option<String>,
}

/// The files of one node.
pub(super) struct NodeFiles {
    data_dir: PathBuf,
    hub: TrustDomain,
}

impl NodeFiles {
    pub(super) fn new(data_dir: &Path, mesh: &MeshId) -> Self {
        Self { data_dir: data_dir.to_owned(), hub: TrustDomain::of_hub(mesh) }
    }

    /// What is in `tls/`. The certificate may have expired.
    pub(super) fn provided(&self, now: SystemTime) -> anyhow::Result<Identity> {
        let svid = self.svid()?;
        let mut roots = ders(&self.read("hub-ca.crt")?).context("tls/hub-ca.crt is not usable")?;
        let while_valid = now.min(svid.not_after()).max(svid.not_before());
        let issuer = roots.iter().position(|root| is_issuer(&self.hub, root, svid.chain(), while_valid));
        roots.swap(0, issuer.context("no root in tls/hub-ca.crt has issued tls/node.crt; hint: copy all of tls/")?);
        let key = match self.read("hub-ca.key") {
            Err(error) if error.is_not_found() => None,
            key => Some(key?),
        };
        let roots = Roots::new(&self.hub, pb::HubRoots { roots, ..Default::default() }, key);
        let roots = roots.context("tls/hub-ca.crt or tls/hub-ca.key is not usable; hint: copy all of tls/")?;
        let roots = self.with_mounted_key(&roots).unwrap_or(roots);
        Ok(Identity { svid: Arc::new(svid), roots })
    }

    /// The roots with [`MOUNTED_KEY`], if they lack a key and that one fits. Kubernetes updates that file while the
    /// pod runs, but not the others, so after a rotation it belongs to another root.
    fn with_mounted_key(&self, roots: &Roots) -> Option<Roots> {
        let key = self.read(MOUNTED_KEY).ok().filter(|_| roots.key.is_none())?;
        Roots::new(&self.hub, roots.public.clone(), Some(key)).ok()
    }

    /// What is in `roots.json`. A damaged file is never ignored: `tls/` may have a root that was ended for a reason.
    pub(super) fn stored(&self) -> anyhow::Result<Option<Roots>> {
        let read = || {
            let stored: StoredRoots = match versioned::read(&self.data_dir.join(STORED)) {
                Err(error) if error.is_not_found() => return Ok(None),
                stored => stored?,
            };
            let StoredRoots { generation, roots_pem, former_issuers, key_pem } = stored;
            let public = pb::HubRoots { generation, roots: ders(&roots_pem)?, former_issuers };
            Roots::new(&self.hub, public, key_pem).map(Some)
        };
        read().context("roots.json is not usable; hint: copy roots.json from another node")
    }

    pub(super) fn store(&self, roots: &Roots) -> anyhow::Result<()> {
        let stored = StoredRoots {
            generation: roots.public.generation,
            roots_pem: roots.bundle.to_pem(),
            former_issuers: roots.public.former_issuers.clone(),
            key_pem: roots.key.as_ref().map(|key| key.pem.clone()),
        };
        Ok(versioned::write(&self.data_dir.join(STORED), &stored)?)
    }

    fn svid(&self) -> anyhow::Result<Svid> {
        let svid = Svid::from_pem(&self.read("node.crt")?, &self.read("node.key")?);
        let svid = svid.context("tls/node.crt and tls/node.key do not match")?;
        let (found, expected) = (svid.id(), SpiffeId::system(self.hub.clone(), HUB_ACCOUNT)?);
        anyhow::ensure!(*found == expected, "tls/node.crt is for {found}, not {expected}; hint: check mesh_id");
        Ok(svid)
    }

    fn read(&self, name: &str) -> Result<String, files::FileError> {
        files::read_text(&self.data_dir.join("tls").join(name))
    }
}

fn ders(pem: &str) -> Result<Vec<Vec<u8>>, files::PemError> {
    Ok(files::certs_from_pem(pem)?.iter().map(|der| der.to_vec()).collect())
}
