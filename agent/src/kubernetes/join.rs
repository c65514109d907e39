//! Joins the mesh from inside the cluster, so that the CA's key never leaves it. `hubctl join-cluster --context` puts the
//! values of the token into a Secret; the agent's pod has it as a file. Helm's values can name a credential instead, or only the
//! hub (ADR 51).
//!
//! What a retry needs is in Secrets before the token is used. So it is not lost when the agent ends in between.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use hub_client::{AGENT_ACCOUNT, JoinConfig, JoinError, MemberFile, MemberFileError, OperatorCredential, PreparedJoin};
use identity::files::{self, FileError};
use identity::versioned;
use k8s_openapi::api::authentication::v1::TokenRequest;
use k8s_openapi::api::core::v1::{Secret, ServiceAccount};
use kube::api::{Api, DeleteParams, PostParams};
use mesh::model::{ClusterName, SYSTEM_NAMESPACE, TrustDomain};
use serde::Deserialize;
use serde_json::json;

use super::replica::AgentReplica;
use super::state::{SecretsError, StateSecrets};
use crate::defaults;
use crate::leadership::while_leading;
use crate::state::StateError;

/// Delays between attempts. The longest is short enough for somebody who waits for the join with a new token.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(15));

/// The shortest lifetime that Kubernetes gives to a token, in seconds.
const SERVICE_ACCOUNT_TOKEN_TTL: i64 = 600;

/// The content of the JSON file that says how the cluster joins.
enum JoinFile {
    /// A site credential, which also says where the hub is.
    Credential(OperatorCredential),
    Hub(HubValues),
}

/// The values in the command that `hubctl token create` printed. A cluster that the hub lists needs no token, because
/// it joins with its service account.
#[derive(Deserialize)]
struct HubValues {
    /// `host:port` of the hub's join listeners.
    hub: Vec<String>,
    #[serde(default)]
    token: Option<String>,
    /// `sha256:<hex>` of the hub's root certificate.
    ca_hash: String,
    /// `None`: `<cluster>.<mesh id>`.
    #[serde(default)]
    trust_domain: Option<TrustDomain>,
}

/// How the cluster proves its right to join.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Method {
    Token,
    Credential,
    ServiceAccount,
}

/// Why the cluster is not a member yet.
#[derive(Debug, thiserror::Error)]
enum AttemptError {
    #[error("no join token was provided\nhint: run `hubctl token create`, then run the command that it prints")]
    NoToken(#[source] FileError),
    #[error("{} is not valid\nhint: run the command that `hubctl token create` prints again", path.display())]
    Format { path: PathBuf, source: versioned::FormatError },
    #[error("cannot get a token for the agent's service account\nhint: apply the Role `agent` of this version's chart")]
    ServiceAccount(#[source] kube::Error),
    #[error("the cluster failed to join the mesh")]
    Join(#[from] JoinError),
    #[error("the cluster cannot join until its state is stored")]
    Secrets(#[from] SecretsError),
    #[error("the cluster cannot join until its defaults are stored")]
    Defaults(#[from] StateError),
    #[error("the Secret ca is missing\nhint: restore it from a backup, or `hubctl uninstall` and join with a new CA")]
    NoCa,
    #[error("cannot read the cluster's membership")]
    Member(#[from] MemberFileError),
}

/// Makes a cluster a member.
pub(crate) struct Joiner {
    pub(crate) cluster: ClusterName,
    /// The file with the token. It is read for each attempt, because a new token replaces it.
    pub(crate) file: PathBuf,
    pub(crate) data_dir: PathBuf,
    pub(crate) secrets: Arc<StateSecrets>,
    pub(crate) client: kube::Client,
}

impl Joiner {
    /// Waits until the cluster is a member, which it may be already, and this agent has its CA. Only the leader uses the token;
    /// the others get the membership as it is stored.
    pub(crate) async fn run(&self, replica: &AgentReplica) {
        let (path, mut leadership) = (MemberFile::path(&self.data_dir), replica.leadership.clone());
        if !path.exists() {
            let stored_by_another = async {
                while !leadership.has_news(&path) {
                    leadership.changed().await;
                }
            };
            tokio::select! {
                () = stored_by_another => {}
                member = while_leading(replica.leads.clone(), || retry(|| self.attempt())) => {
                    tracing::info!(cluster = %member.cluster, mesh = %member.mesh_id, "the cluster is a member of the mesh");
                }
            }
        }
        retry(|| self.fetch_ca()).await;
    }

    /// A member never makes a new CA: nobody would trust it.
    async fn fetch_ca(&self) -> Result<(), AttemptError> {
        self.secrets.keep_ca().await?;
        if self.data_dir.join("ca/ca.crt").exists() { Ok(()) } else { Err(AttemptError::NoCa) }
    }

    async fn attempt(&self) -> Result<MemberFile, AttemptError> {
        if !MemberFile::path(&self.data_dir).exists() {
            self.join().await?;
        }
        self.secrets.keep("hub.json").await?;

        if matches!(read(&self.file), Ok(JoinFile::Credential(_))) {
            self.delete_credential().await;
        }
        Ok(MemberFile::load(&self.data_dir)?)
    }

    async fn join(&self) -> Result<(), AttemptError> {
        self.secrets.fetch_provided_ca().await?;
        let (join, method) = self.prepare().await?;
        let created = self.secrets.keep_ca().await?;
        self.secrets.keep("join-request").await?;
        tokio::task::block_in_place(|| defaults::store(&self.data_dir))?;

        let outcome = match method {
            Method::Token | Method::Credential => join.redeem().await,
            Method::ServiceAccount => {
                let token = self.service_account_token(join.audience()?).await?;
                join.redeem_as_listed(token).await
            }
        };

        // Remove the CA that this attempt created: no member trusts it, and it would be used in place of the operator's
        // own CA.
        if created && outcome.as_ref().is_err_and(JoinError::has_changed_nothing) {
            self.secrets.remove_ca().await?;
        }
        Ok(outcome.map(drop)?)
    }

    async fn prepare(&self) -> Result<(PreparedJoin, Method), AttemptError> {
        let (cluster, data_dir) = (self.cluster.clone(), self.data_dir.clone());
        let HubValues { hub, token, ca_hash, trust_domain } = match read(&self.file)? {
            JoinFile::Hub(values) => values,
            JoinFile::Credential(credential) => {
                return Ok((PreparedJoin::with_credential(credential, cluster, data_dir)?, Method::Credential));
            }
        };

        let has_token = token.is_some();
        let config = JoinConfig { hub, token: token.unwrap_or_default(), ca_hash, cluster, trust_domain, data_dir };
        Ok(match has_token {
            true => (PreparedJoin::new(config).await?, Method::Token),
            false => (PreparedJoin::listed(config).await?, Method::ServiceAccount),
        })
    }

    /// Requests a token for this agent's service account. The API server itself does not accept the token, because of
    /// its audience.
    async fn service_account_token(&self, audience: String) -> Result<String, AttemptError> {
        let request = json!({
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": {"audiences": [audience], "expirationSeconds": SERVICE_ACCOUNT_TOKEN_TTL},
        });

        let accounts = Api::<ServiceAccount>::namespaced(self.client.clone(), SYSTEM_NAMESPACE);
        let params = PostParams::default();
        let created = accounts.create_subresource::<_, TokenRequest>("token", AGENT_ACCOUNT, &params, &request).await;

        Ok(created.map_err(AttemptError::ServiceAccount)?.status.and_then(|it| it.token).unwrap_or_default())
    }

    /// Deletes the Secret with the site credential. A member no longer needs the credential, which could admit other
    /// sites.
    async fn delete_credential(&self) {
        let secrets = Api::<Secret>::namespaced(self.client.clone(), SYSTEM_NAMESPACE);

        if let Err(error) = secrets.delete("join", &DeleteParams::default()).await {
            tracing::warn!(%error, "cannot delete the Secret join, which has the credential for sites; hint: delete it");
        }
    }
}

async fn retry<T, F: Future<Output = Result<T, AttemptError>>>(attempt: impl Fn() -> F) -> T {
    let mut backoff = BACKOFF;
    loop {
        match Box::pin(attempt()).await {
            Ok(done) => return done,
            Err(error) => {
                tracing::warn!(error = &error as &dyn std::error::Error, "the cluster has not joined the mesh yet")
            }
        }
        let delay = backoff.next_delay(&mut rand::rng());
        tokio::time::sleep(delay).await;
    }
}

fn read(path: &Path) -> Result<JoinFile, AttemptError> {
    #[derive(Deserialize)]
    struct WithCredential {
        credential: Option<OperatorCredential>,
    }

    let text = files::read_text(path).map_err(AttemptError::NoToken)?;
    let invalid = |source| AttemptError::Format { path: path.to_owned(), source };

    match versioned::decode::<WithCredential>(text.as_bytes()).map_err(invalid)?.credential {
        Some(credential) => Ok(JoinFile::Credential(credential)),
        None => versioned::decode(text.as_bytes()).map(JoinFile::Hub).map_err(invalid),
    }
}

#[cfg(test)]
mod tests;
