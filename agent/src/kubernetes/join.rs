//! Joins the mesh from inside the cluster, so that the CA's key never leaves it. `hubctl join-cluster --context` puts the
//! values of the token into a Secret; the agent's pod has it as a file.
//!
//! What a retry needs is in Secrets before the token is used. So it is not lost when the agent ends in between.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use hub_client::{JoinConfig, JoinError, MemberFile, MemberFileError, PreparedJoin};
use identity::files::{self, FileError};
use mesh::model::{ClusterName, TrustDomain};
use serde::Deserialize;

use super::replica::AgentReplica;
use super::state::{SecretsError, StateSecrets};
use crate::defaults::{self, Defaults};
use crate::leadership::while_leading;
use crate::state::StateError;

/// Delays between attempts. The longest is short enough for somebody who waits for the join with a new token.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(15));

/// The values of the line that `hubctl token create` printed, JSON.
#[derive(Deserialize)]
struct JoinFile {
    /// `host:port` of the hub's join listeners.
    hub: Vec<String>,
    token: String,
    /// `sha256:<hex>` of the hub's root certificate.
    ca_hash: String,
    /// `None`: `<cluster>.<mesh id>`.
    #[serde(default)]
    trust_domain: Option<TrustDomain>,
}

/// Why the cluster is not a member yet.
#[derive(Debug, thiserror::Error)]
enum AttemptError {
    #[error("no join token was provided\nhint: run `hubctl token create`, then run the command that it prints")]
    NoToken(#[source] FileError),
    #[error("{} is not valid\nhint: run the command that `hubctl token create` prints again", path.display())]
    Format { path: PathBuf, source: identity::versioned::FormatError },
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
        retry(|| async { Ok(self.secrets.fetch(defaults::FILE).await?) }).await;
    }

    /// A member never makes a new CA: nobody would trust it.
    async fn fetch_ca(&self) -> Result<(), AttemptError> {
        self.secrets.keep_ca().await?;
        if self.data_dir.join("ca/ca.crt").exists() { Ok(()) } else { Err(AttemptError::NoCa) }
    }

    async fn attempt(&self) -> Result<MemberFile, AttemptError> {
        if !MemberFile::path(&self.data_dir).exists() {
            self.secrets.fetch_provided_ca().await?;
            let join = PreparedJoin::new(self.config()?).await?;
            let created = self.secrets.keep_ca().await?;
            self.secrets.keep("join-request").await?;
            tokio::task::block_in_place(|| Defaults::store_if_new(&self.data_dir))?;
            let outcome = join.redeem().await;
            // Nobody trusts it, and it would be used in place of the operator's own CA.
            if created && outcome.as_ref().is_err_and(JoinError::has_changed_nothing) {
                self.secrets.remove_ca().await?;
            }
            outcome?;
        }
        self.secrets.keep("hub.json").await?;
        Ok(MemberFile::load(&self.data_dir)?)
    }

    fn config(&self) -> Result<JoinConfig, AttemptError> {
        let JoinFile { hub, token, ca_hash, trust_domain } = read(&self.file)?;
        let (cluster, data_dir) = (self.cluster.clone(), self.data_dir.clone());
        Ok(JoinConfig { hub, token, ca_hash, cluster, trust_domain, data_dir })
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
    let text = files::read_text(path).map_err(AttemptError::NoToken)?;
    identity::versioned::decode(text.as_bytes())
        .map_err(|source| AttemptError::Format { path: path.to_owned(), source })
}

#[cfg(test)]
mod tests;
