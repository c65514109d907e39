//! The parameters of a join.

use std::path::PathBuf;

use mesh::model::{ClusterName, TrustDomain};

/// What is needed to join.
#[derive(Clone)]
pub struct JoinConfig {
    /// `host:port` of join listeners, tried in turn.
    pub hub: Vec<String>,
    /// `<id>.<secret>` as `hubctl token create` printed it.
    pub token: String,
    /// `sha256:<hex>` of the hub's root certificate.
    pub ca_hash: String,
    /// The name that the token is for.
    pub cluster: ClusterName,
    /// The trust domain that the token is for; `None` = `<cluster>.<mesh-id>`.
    pub trust_domain: Option<TrustDomain>,
    /// The agent's data directory; `ca/`, `join-request` and `hub.json` are written below it.
    pub data_dir: PathBuf,
}

/// Never prints the token's secret.
impl std::fmt::Debug for JoinConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JoinConfig")
            .field("hub", &self.hub)
            .field("token", &token_id(&self.token))
            .field("ca_hash", &self.ca_hash)
            .field("cluster", &self.cluster)
            .field("trust_domain", &self.trust_domain)
            .field("data_dir", &self.data_dir)
            .finish()
    }
}

pub(super) fn token_id(token: &str) -> &str {
    token.split_once('.').map_or("?", |(id, _)| id)
}
