//! The operator's credential: one private file with everything that `hubctl` needs to reach and to trust the hub.

use std::fmt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use api::hub::CreateCredentialRequest;
use identity::versioned::{self, FormatError, VersionedError};
use identity::{Credentials, KeyRequest, Svid, TrustBundle, TrustBundles, files};
use mesh::model::{MeshId, SpiffeId, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::client::HubClient;
use crate::error::HubError;

/// `operator.json`, as [`init`](crate::init) writes it (0600).
#[derive(Clone, Serialize, Deserialize)]
pub struct OperatorCredential {
    /// The hub's mesh.
    pub mesh_id: MeshId,
    /// The hub's trust domain, `hub.<mesh-id>`.
    pub hub_trust_domain: TrustDomain,
    /// The hub's roots, PEM.
    pub hub_roots_pem: String,
    /// The operator's certificate, leaf first, PEM.
    pub cert_pem: String,
    /// The operator's private key, PKCS#8 PEM.
    pub key_pem: String,
    /// `host:port` of the nodes' API listeners.
    pub api_addresses: Vec<String>,
    /// `host:port` of the nodes' join listeners.
    pub join_addresses: Vec<String>,
    /// In a named credential, whose holder has no record of the installation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubernetes: Option<KubernetesHub>,
}

/// What a new cluster needs to know about a hub that runs on Kubernetes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KubernetesHub {
    /// `None` for the default image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
}

/// Never prints the key.
impl fmt::Debug for OperatorCredential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OperatorCredential")
            .field("mesh_id", &self.mesh_id)
            .field("hub_trust_domain", &self.hub_trust_domain)
            .field("api_addresses", &self.api_addresses)
            .field("join_addresses", &self.join_addresses)
            .finish_non_exhaustive()
    }
}

/// Why an operator's credential cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum OperatorError {
    /// The file cannot be read or written.
    #[error(
        "cannot use the operator's credential\nhint: check the path; `hubctl hub init` and `hubctl credential create` \
         write such files"
    )]
    File(#[from] files::FileError),
    /// The file does not parse.
    #[error("the operator's credential {} is malformed", path.display())]
    Malformed {
        /// The path of the operator's credential.
        path: PathBuf,
        /// The parse error.
        source: FormatError,
    },
    /// Its certificate or key is not usable.
    #[error("the operator's credential contains no usable certificate and key")]
    Svid(#[from] identity::SvidError),
    /// Its roots are not usable.
    #[error("the operator's credential contains no usable hub roots")]
    Bundle(#[from] identity::BundleError),
}

impl From<VersionedError> for OperatorError {
    fn from(error: VersionedError) -> Self {
        match error {
            VersionedError::File(error) => Self::File(error),
            VersionedError::Format { path, source } => Self::Malformed { path, source },
        }
    }
}

impl OperatorCredential {
    /// Reads the credential from its file.
    pub fn load(path: &Path) -> Result<Self, OperatorError> {
        Ok(versioned::read(path)?)
    }

    /// Writes the credential to its file, 0600. Fields that a newer release put there stay.
    pub fn save(&self, path: &Path) -> Result<(), OperatorError> {
        Ok(versioned::write(path, self)?)
    }

    /// The identity in the certificate.
    pub fn id(&self) -> Result<SpiffeId, OperatorError> {
        Ok(Svid::from_pem(&self.cert_pem, &self.key_pem)?.id().clone())
    }

    /// When the certificate expires.
    pub fn not_after(&self) -> Result<SystemTime, OperatorError> {
        Ok(Svid::from_pem(&self.cert_pem, &self.key_pem)?.not_after())
    }

    /// This credential with a new key, certified by the hub. `hub` is its own [client](Self::client).
    pub async fn renewed(&self, hub: &HubClient) -> Result<Self, OperatorClientError> {
        let key = KeyRequest::generate().map_err(OperatorError::Svid)?;
        let chain = hub.renew_operator(key.csr_der()).await?;
        Ok(self.with_svid(&key.complete(chain).map_err(OperatorError::Svid)?))
    }

    /// Has the hub create a named credential, which gets the addresses of this one. The hub never sees its key.
    pub async fn create_named(&self, name: &str, role: &str, ttl: Duration) -> Result<Self, OperatorClientError> {
        self.create_limited(name, role, ttl, None, None).await
    }

    /// Has the hub create a named credential with limits: `ceiling` is the widest scope of its tokens, and `sites`
    /// limits the sites that it admits.
    pub async fn create_limited(
        &self,
        name: &str,
        role: &str,
        ttl: Duration,
        ceiling: Option<api::trust::Scope>,
        sites: Option<api::hub::SiteLimits>,
    ) -> Result<Self, OperatorClientError> {
        let key = KeyRequest::generate().map_err(OperatorError::Svid)?;
        let request = CreateCredentialRequest {
            name: name.to_owned(),
            role: role.to_owned(),
            ttl_seconds: ttl.as_secs(),
            csr: key.csr_der().to_vec(),
            ceiling,
            sites,
        };
        let chain = self.client()?.create_credential(request).await?;
        Ok(self.with_svid(&key.complete(chain).map_err(OperatorError::Svid)?))
    }

    /// This credential with another certificate and key.
    #[must_use]
    pub fn with_svid(&self, svid: &Svid) -> Self {
        Self { cert_pem: svid.chain_pem(), key_pem: svid.private_key_pem(), ..self.clone() }
    }

    /// The operator's identity and the hub's bundle, for TLS.
    pub fn to_credentials(&self) -> Result<Credentials, OperatorError> {
        let svid = Svid::from_pem(&self.cert_pem, &self.key_pem)?;
        let bundle = TrustBundle::from_pem(self.hub_trust_domain.clone(), 0, &self.hub_roots_pem)?;
        Ok(Credentials::fixed(svid, TrustBundles::from(bundle)))
    }

    /// A client of the hub that acts as this operator.
    pub fn client(&self) -> Result<HubClient, OperatorClientError> {
        let credentials = self.to_credentials()?;
        Ok(HubClient::new(self.api_addresses.clone(), credentials, self.hub_trust_domain.clone())?)
    }
}

/// Why an operator's client could not be made.
#[derive(Debug, thiserror::Error)]
pub enum OperatorClientError {
    /// The credential is not usable.
    #[error(transparent)]
    Credential(#[from] OperatorError),
    /// Its addresses are not usable.
    #[error(transparent)]
    Hub(#[from] HubError),
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn the_file_keeps_fields_of_a_newer_release_and_gains_none() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("operator.json");
        let mut stored = json!({
            "mesh_id": "demo", "hub_trust_domain": "hub.demo", "hub_roots_pem": "", "cert_pem": "", "key_pem": "",
            "api_addresses": [], "join_addresses": [], "newer": [1],
        });
        std::fs::write(&path, stored.to_string()).unwrap();
        OperatorCredential::load(&path).unwrap().save(&path).unwrap();
        assert_eq!(versioned::read::<Value>(&path).unwrap(), stored);
        stored["version"] = json!(2);
        std::fs::write(&path, stored.to_string()).unwrap();
        let refused = OperatorCredential::load(&path);
        assert!(matches!(refused, Err(OperatorError::Malformed { source: FormatError::Newer(2), .. })));
    }
}
