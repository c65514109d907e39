//! The credential file of a proxy, and how it authenticates: by a secret of its own, or by the token of its pod.

use std::path::{Path, PathBuf};

use mesh::model::{ClusterName, TrustDomain};
use serde::{Deserialize, Serialize};

use super::error::{BootstrapError, IncompleteCredential};
use super::pod::{POD_NAME_VARIABLE, POD_NAMESPACE_VARIABLE};
use super::secret::Secret;
use crate::bundle::TrustBundle;
use crate::{files, versioned};

/// What a proxy starts with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Credential {
    /// `<namespace>/<name>` of the workload.
    pub workload: String,
    /// The proof that authenticates the workload.
    pub proof: Proof,
    /// The workload's cluster.
    pub cluster: ClusterName,
    /// The trust domain of its cluster.
    pub trust_domain: TrustDomain,
    /// The roots of that trust domain, PEM.
    pub roots_pem: String,
    /// Where the agent issues certificates, host:port.
    pub ca_addresses: Vec<String>,
    /// Where the agent serves discovery, host:port.
    pub discovery_addresses: Vec<String>,
}

/// What authenticates a workload that has no certificate yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Proof {
    /// A secret whose hash is registered with the agent.
    Secret(Secret),
    /// The file with the service account token of its pod. It is read for each request, because the kubelet renews it.
    TokenFile(PathBuf),
}

/// The credential file, JSON. It has either `secret` or `token_file`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialFile {
    /// `<namespace>/<name>` of the workload. Without it that of the pod, so that all pods of a namespace can share a file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload: Option<String>,
    /// The secret that is registered with the agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<Secret>,
    /// Path of the pod's token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_file: Option<PathBuf>,
    /// The cluster that the credential belongs to.
    pub cluster: ClusterName,
    /// The cluster's trust domain.
    pub trust_domain: TrustDomain,
    /// The roots of that trust domain, PEM.
    pub roots_pem: String,
    /// Where the agent issues certificates, host:port.
    pub ca_addresses: Vec<String>,
    /// Where the agent serves discovery, host:port.
    pub discovery_addresses: Vec<String>,
}

impl Credential {
    /// The namespace of the workload. The name after it may be that of any pod, so it is not checked.
    pub fn namespace(&self) -> Result<mesh::model::Namespace, mesh::model::NameError> {
        mesh::model::Namespace::new(self.workload.split_once('/').map_or("", |(namespace, _)| namespace))
    }

    /// Reads a credential file. What it leaves out comes from the environment.
    pub fn load(path: &Path) -> Result<Self, BootstrapError> {
        let file: CredentialFile = versioned::read(path)?;
        let variable = |name: &str| std::env::var(name).ok();
        file.complete(variable).map_err(|why| BootstrapError::Incomplete { path: path.to_owned(), why })
    }

    /// The bundle with which the agent is verified, at serial 0: every later one is newer.
    pub fn bundle(&self) -> Result<TrustBundle, BootstrapError> {
        TrustBundle::from_pem(self.trust_domain.clone(), 0, &self.roots_pem).map_err(BootstrapError::Roots)
    }
}

impl Proof {
    /// What to present to the agent now. Blocking if it is in a file.
    pub fn secret(&self) -> Result<Secret, BootstrapError> {
        let path = match self {
            Self::Secret(secret) => return Ok(secret.clone()),
            Self::TokenFile(path) => path,
        };
        let text = files::read_text(path).map_err(BootstrapError::Token)?;
        match text.trim() {
            "" => Err(BootstrapError::EmptyToken(path.clone())),
            token => Ok(Secret::new(token)),
        }
    }
}

impl CredentialFile {
    fn complete(self, variable: impl Fn(&str) -> Option<String>) -> Result<Credential, IncompleteCredential> {
        let proof = match (self.secret, self.token_file) {
            (Some(secret), None) => Proof::Secret(secret),
            (None, Some(path)) => Proof::TokenFile(path),
            (None, None) => {
                let hint = "set `token_file`, or register the workload with its agent, which writes a new file";
                return Err(incomplete("secret", "either `secret` or `token_file` is required", hint));
            }
            (Some(_), Some(_)) => {
                return Err(incomplete("token_file", "cannot be combined with `secret`", "set only one of the two"));
            }
        };
        let workload = match self.workload {
            Some(workload) => workload,
            None => workload_of_pod(variable)?,
        };
        Ok(Credential {
            workload,
            proof,
            cluster: self.cluster,
            trust_domain: self.trust_domain,
            roots_pem: self.roots_pem,
            ca_addresses: self.ca_addresses,
            discovery_addresses: self.discovery_addresses,
        })
    }
}

/// `<namespace>/<name>` of the pod in which the process runs.
fn workload_of_pod(variable: impl Fn(&str) -> Option<String>) -> Result<String, IncompleteCredential> {
    let value = |name: &str| {
        let missing = || {
            let hint = "set POD_NAMESPACE and POD_NAME using the downward API (metadata.namespace, metadata.name)";
            incomplete("workload", format!("not set, and the environment variable {name} is not set either"), hint)
        };
        variable(name).filter(|value| !value.is_empty()).ok_or_else(missing)
    };
    Ok(format!("{}/{}", value(POD_NAMESPACE_VARIABLE)?, value(POD_NAME_VARIABLE)?))
}

fn incomplete(field: &'static str, why: impl Into<String>, hint: &'static str) -> IncompleteCredential {
    IncompleteCredential { field, why: why.into(), hint }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn complete(fields: &str, variables: &[(&str, &str)]) -> Result<Credential, String> {
        let rest = r#""cluster": "east", "trust_domain": "east.demo", "roots_pem": "", "ca_addresses": [],
                      "discovery_addresses": []"#;
        let file: CredentialFile = serde_json::from_str(&format!("{{{fields}{rest}}}")).unwrap();
        let variable = |name: &str| Some(variables.iter().find(|(key, _)| *key == name)?.1.to_owned());
        file.complete(variable).map_err(|error| error.to_string())
    }

    #[test]
    fn a_file_for_all_pods_of_a_namespace_is_completed_by_the_environment() {
        let pod = [("POD_NAMESPACE", "default"), ("POD_NAME", "web-0")];
        let token = r#""token_file": "/t", "#;
        let credential = complete(token, &pod).unwrap();
        assert_eq!((credential.workload.as_str(), credential.proof), ("default/web-0", Proof::TokenFile("/t".into())));
        let named = complete(r#""workload": "shop/cart-1", "secret": "s", "#, &pod).unwrap();
        assert_eq!((named.workload.as_str(), named.proof), ("shop/cart-1", Proof::Secret(Secret::new("s"))));
    }

    #[test]
    fn what_is_missing_is_named_with_a_hint() {
        let token = r#""token_file": "/t", "#;
        // The second column is the environment: namespace and name of the pod.
        let cases = [
            ("", ["a", "b"], "secret: either `secret` or `token_file` is required"),
            (r#""secret": "s", "token_file": "/t", "#, ["a", "b"], "token_file: cannot be combined with `secret`"),
            (token, ["", "b"], "workload: not set, and the environment variable POD_NAMESPACE"),
            (token, ["a", ""], "workload: not set, and the environment variable POD_NAME"),
        ];
        for (fields, [namespace, name], expected) in cases {
            let error = complete(fields, &[("POD_NAMESPACE", namespace), ("POD_NAME", name)]).unwrap_err();
            assert!(error.contains(expected) && error.contains("\nhint: "), "{error}");
        }
    }

    #[test]
    fn the_token_is_read_for_each_request() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("token");
        let proof = Proof::TokenFile(path.clone());
        assert!(proof.secret().unwrap_err().to_string().contains("hint: the pod needs a projected token"));
        for token in ["one", "two\n"] {
            std::fs::write(&path, token).unwrap();
            assert_eq!(proof.secret().unwrap().reveal(), token.trim());
        }
        std::fs::write(&path, "\n").unwrap();
        assert!(matches!(proof.secret(), Err(BootstrapError::EmptyToken(_))));
    }
}
