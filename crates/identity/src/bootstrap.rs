//! How a workload that has no certificate yet authenticates: by a secret of its own, whose hash the agent has, or by the
//! token of its pod, which the Kubernetes API verifies.
//!
//! For the secret, `register` writes both halves: the agent's registration
//! (`<agent data>/bootstrap/<namespace>.<workload>.json`, read again for each request) and the proxy's credential file.
//! Both are 0600.

mod credential;
mod error;
mod pod;
mod secret;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use aws_lc_rs::constant_time;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use mesh::model::{ClusterName, Namespace, ServiceName, SpiffeId, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::bundle::TrustBundle;
use crate::crypto::{self, hex, random, sha256};
use crate::files::{self, FileError};
use crate::versioned;
pub use credential::{Credential, CredentialFile, Proof};
pub use error::{BootstrapError, IncompleteCredential};
pub use pod::{POD_NAME_VARIABLE, POD_NAMESPACE_VARIABLE, TOKEN_AUDIENCE};
pub use secret::Secret;

/// What is to be registered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Registration {
    /// `<namespace>/<name>` of the workload or component, such as `default/web-1`.
    pub workload: String,
    /// The namespace of the identity that it gets.
    pub namespace: Namespace,
    /// The service account of the identity that it gets.
    pub service_account: String,
    /// The workload's cluster.
    pub cluster: ClusterName,
    /// The trust domain of its cluster.
    pub trust_domain: TrustDomain,
    /// The roots of its trust domain, with which it verifies the agent.
    pub roots_pem: String,
    /// Where its agent issues certificates, host:port.
    pub ca_addresses: Vec<String>,
    /// Where its agent serves discovery, host:port.
    pub discovery_addresses: Vec<String>,
    /// Labels of the workload, for one that no EndpointSlice describes.
    pub labels: BTreeMap<String, String>,
    /// `region/zone/subzone`, likewise; empty if unknown.
    pub locality: String,
}

/// The agent's half of a registration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistrationRecord {
    /// `<namespace>/<name>` of the workload.
    pub workload: String,
    /// SHA-256 of the secret's text, hexadecimal.
    pub secret_sha256: String,
    /// The namespace of the identity.
    pub namespace: Namespace,
    /// The service account of the identity.
    pub service_account: String,
    /// Labels of the workload, for one that no EndpointSlice describes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// `region/zone/subzone`, likewise; empty if unknown.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub locality: String,
}

/// Registers a workload with the agent whose data directory this is and writes the workload's credential file. Doing it
/// again makes a new secret; the old one is invalid at once.
pub fn register(
    agent_dir: &Path,
    registration: &Registration,
    credential_path: &Path,
) -> Result<Credential, BootstrapError> {
    let file = register_with_agent(agent_dir, registration)?;
    if let Some(directory) = credential_path.parent() {
        files::create_private_dir(directory)?;
    }
    versioned::write(credential_path, &file)?;
    Credential::load(credential_path)
}

/// Registers a workload and returns its credential, which has the only copy of the secret.
pub fn register_with_agent(agent_dir: &Path, registration: &Registration) -> Result<CredentialFile, BootstrapError> {
    let path = registration_path(agent_dir, &registration.workload)?;
    // The identity must be one that can be issued.
    SpiffeId::new(
        registration.trust_domain.clone(),
        registration.namespace.clone(),
        registration.service_account.as_str(),
    )
    .map_err(BootstrapError::Name)?;
    TrustBundle::from_pem(registration.trust_domain.clone(), 0, &registration.roots_pem)
        .map_err(BootstrapError::Roots)?;

    let secret = Secret::new(URL_SAFE_NO_PAD.encode(random::<32>()?));
    let registered = RegistrationRecord {
        workload: registration.workload.clone(),
        secret_sha256: hex(&sha256(secret.reveal().as_bytes())),
        namespace: registration.namespace.clone(),
        service_account: registration.service_account.clone(),
        labels: registration.labels.clone(),
        locality: registration.locality.clone(),
    };
    let file = CredentialFile {
        workload: Some(registration.workload.clone()),
        secret: Some(secret),
        token_file: None,
        cluster: registration.cluster.clone(),
        trust_domain: registration.trust_domain.clone(),
        roots_pem: registration.roots_pem.clone(),
        ca_addresses: registration.ca_addresses.clone(),
        discovery_addresses: registration.discovery_addresses.clone(),
    };
    if let Some(directory) = path.parent() {
        files::create_private_dir(directory)?;
    }
    versioned::write(&path, &registered)?;
    Ok(file)
}

/// Removes a workload's registration; its secret is invalid at once. A missing one is not an error.
pub fn unregister(agent_dir: &Path, workload: &str) -> Result<(), BootstrapError> {
    let path = registration_path(agent_dir, workload)?;
    match std::fs::remove_file(&path) {
        Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
            Err(FileError { action: "remove", path, source }.into())
        }
        _ => Ok(()),
    }
}

impl RegistrationRecord {
    /// Reads the registration of `workload`, which may come from anybody: a text that is no `<namespace>/<name>` never
    /// becomes a path.
    pub fn load(agent_dir: &Path, workload: &str) -> Result<Self, BootstrapError> {
        let path = registration_path(agent_dir, workload)?;
        let registered: Self = match versioned::read(&path) {
            Err(error) if error.is_not_found() => {
                return Err(BootstrapError::NotRegistered(workload.to_owned()));
            }
            other => other?,
        };
        if registered.workload != workload {
            return Err(BootstrapError::WrongWorkload { path, found: registered.workload });
        }
        Ok(registered)
    }

    /// Whether this is the workload's secret, in a time that does not depend on where they differ.
    pub fn check(&self, secret: &str) -> bool {
        let presented = hex(&crypto::sha256(secret.as_bytes()));
        constant_time::verify_slices_are_equal(presented.as_bytes(), self.secret_sha256.as_bytes()).is_ok()
    }

    /// The identity that the workload gets in a trust domain.
    pub fn spiffe_id(&self, trust_domain: &TrustDomain) -> Result<SpiffeId, BootstrapError> {
        SpiffeId::new(trust_domain.clone(), self.namespace.clone(), self.service_account.as_str())
            .map_err(BootstrapError::Name)
    }
}

/// Namespaces and names are RFC 1123 labels, so the file name has exactly one dot between them and no separator.
fn registration_path(agent_dir: &Path, workload: &str) -> Result<PathBuf, BootstrapError> {
    let name = workload.parse::<ServiceName>().map_err(BootstrapError::Name)?;
    // A service may be a host with dots; a workload may not. The rules for namespaces are those for labels.
    Namespace::new(name.name()).map_err(BootstrapError::Name)?;
    Ok(agent_dir.join("bootstrap").join(format!("{}.{}.json", name.namespace(), name.name())))
}

#[cfg(test)]
mod tests;
