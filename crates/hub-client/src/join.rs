//! Joining: the one call with which a cluster becomes a member.
//!
//! The token line contains the hub's root hash, so the first contact needs no trust on first use. The cluster's own CA
//! is created (or loaded) here, its public bundle is registered, and possession of its key proved. Everything that must
//! be the same in a retry is on disk before the call: the key and the request id.

mod call;
mod config;
mod error;
mod request_file;

use std::time::SystemTime;

use api::hub::{JoinRequest, JoinResponse};
use identity::{ClusterCa, files};
use mesh::model::{MeshId, TrustDomain};

use crate::last_scope::LastScope;
use crate::member_file::MemberFile;
use crate::pinned::PinnedHub;
use crate::signed_bundle::{next_serial, sign_bundle};
use config::token_id;

pub use config::JoinConfig;
pub use error::JoinError;

/// The serial of the bundle that a cluster joins with; the next one is higher.
pub const FIRST_BUNDLE_SERIAL: u64 = 1;

/// A cluster that is a member now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinOutcome {
    /// What was written to `hub.json`.
    pub member: MemberFile,
    /// The hub's revision that made the cluster a member.
    pub revision: u64,
    /// The protocol version agreed on.
    pub version: u32,
}

/// The message whose signature by the cluster's root key proves possession of it.
pub fn join_proof_message(token_id: &str, request_id: &str) -> Vec<u8> {
    [b"isthmus-join/1\0".as_slice(), token_id.as_bytes(), b"\0", request_id.as_bytes()].concat()
}

/// Makes the cluster a member and writes `hub.json`. A retry with the same token is no second use: key and request id
/// are read from disk again.
pub async fn join(config: JoinConfig) -> Result<JoinOutcome, JoinError> {
    let ca = config.data_dir.join("ca");
    let membership = MemberFile::path(&config.data_dir);
    // An earlier CA may have joined without hearing the answer.
    let is_new = ca.try_exists().is_ok_and(|exists| !exists);
    let outcome = PreparedJoin::new(config).await?.redeem().await;
    // Nobody trusts it, and it would be used in place of the operator's own CA, or after the clock is corrected.
    if is_new && !membership.exists() && outcome.as_ref().is_err_and(JoinError::has_changed_nothing) {
        std::fs::remove_dir_all(&ca).map_err(|source| files::FileError { action: "remove", path: ca, source })?;
    }
    outcome
}

impl JoinConfig {
    /// Whether the data directory has joined with this very token.
    pub fn is_redeemed(&self) -> bool {
        request_file::is_redeemed(&self.data_dir, token_id(&self.token))
    }
}

/// A join whose token is not used yet. What a retry needs is in the data directory: `ca/` and `join-request`. Whoever
/// keeps them elsewhere too does so now.
#[derive(Debug)]
pub struct PreparedJoin {
    config: JoinConfig,
    hub: PinnedHub,
    mesh_id: MeshId,
    trust_domain: TrustDomain,
}

impl PreparedJoin {
    /// Finds the hub and writes what a retry needs.
    pub async fn new(config: JoinConfig) -> Result<Self, JoinError> {
        check(&config)?;
        let hub = call::find_hub(&config).await?;
        let mesh_id = hub.mesh_id()?;
        let trust_domain =
            config.trust_domain.clone().unwrap_or_else(|| TrustDomain::of_cluster(&config.cluster, &mesh_id));
        refuse_other_membership(&config, &mesh_id, &trust_domain)?;
        files::create_private_dir(&config.data_dir)?;
        ClusterCa::of_cluster(&config.data_dir, &trust_domain)?;
        request_file::request_id(&config.data_dir, token_id(&config.token))?;
        Ok(Self { config, hub, mesh_id, trust_domain })
    }

    /// Uses the token, with what is in the data directory now, and writes `hub.json`.
    pub async fn redeem(self) -> Result<JoinOutcome, JoinError> {
        let Self { config, hub, mesh_id, trust_domain } = self;
        let request = request(&config, &trust_domain)?;
        let response = call::join(&config, &hub, request).await?;
        let joined = validate_response(&config, &hub, mesh_id, trust_domain, response)?;
        joined.member.save(&config.data_dir)?;
        Ok(joined)
    }
}

fn check(config: &JoinConfig) -> Result<(), JoinError> {
    let wrong = |what: &str| Err(JoinError::Argument { what: what.to_owned() });
    if !config.token.split_once('.').is_some_and(|(id, secret)| !id.is_empty() && !secret.is_empty()) {
        return wrong("invalid token: expected <id>.<secret>");
    }
    let hex = config.ca_hash.strip_prefix("sha256:").unwrap_or_default();
    if hex.len() != 64 || !hex.bytes().all(|b| b.is_ascii_hexdigit()) {
        return wrong("the hub's CA hash is invalid: expected sha256:<64 hex digits>");
    }
    if config.hub.is_empty() {
        return wrong("no hub address was specified");
    }
    match config.hub.iter().find(|address| !crate::init::is_host_port(address)) {
        Some(address) => wrong(&format!("hub address {address:?} is not host:port")),
        None => Ok(()),
    }
}

fn refuse_other_membership(config: &JoinConfig, mesh_id: &MeshId, trust_domain: &TrustDomain) -> Result<(), JoinError> {
    let path = MemberFile::path(&config.data_dir);
    if !path.exists() {
        return Ok(());
    }
    let member = MemberFile::load(&config.data_dir)?;
    let same = member.cluster == config.cluster && member.mesh_id == *mesh_id && member.trust_domain == *trust_domain;
    if same {
        return Ok(());
    }
    let found = format!("{} ({}) of mesh {}", member.cluster, member.trust_domain, member.mesh_id);
    let wanted = format!("{} ({trust_domain}) of mesh {mesh_id}", config.cluster);
    Err(JoinError::OtherMember { path, found, wanted })
}

fn request(config: &JoinConfig, trust_domain: &TrustDomain) -> Result<JoinRequest, JoinError> {
    let ca = ClusterCa::of_cluster(&config.data_dir, trust_domain)?;
    let id = token_id(&config.token);
    let request_id = request_file::request_id(&config.data_dir, id)?;
    // Others know a CA that was rotated under a higher serial.
    let serial = if ca.handovers().is_empty() { FIRST_BUNDLE_SERIAL } else { next_serial(0, SystemTime::now()) };
    let bundle = sign_bundle(&ca, &config.cluster, serial, vec![ca.root_der().to_vec()])?;
    Ok(JoinRequest {
        token: config.token.clone(),
        cluster: config.cluster.to_string(),
        trust_domain: trust_domain.to_string(),
        proof: ca.prove_possession(&join_proof_message(id, &request_id))?,
        request_id,
        bundle: Some(bundle),
        min_version: api::PROTOCOL_MIN,
        max_version: api::PROTOCOL_MAX,
        last_scope: LastScope::load(&config.data_dir)?.scope.as_ref().map(Into::into),
    })
}

/// The hub's response must agree with its certificate.
fn validate_response(
    config: &JoinConfig,
    hub: &PinnedHub,
    mesh_id: MeshId,
    trust_domain: TrustDomain,
    response: JoinResponse,
) -> Result<JoinOutcome, JoinError> {
    let wrong = |why: &str| Err(JoinError::InvalidResponse { why: why.to_owned() });
    if !(api::PROTOCOL_MIN..=api::PROTOCOL_MAX).contains(&response.version) {
        return Err(JoinError::Version { theirs: response.version });
    }
    if response.mesh_id != mesh_id.as_str() || response.hub_trust_domain != hub.trust_domain.as_str() {
        return wrong("its mesh ID does not match the hub's certificate");
    }
    if !response.hub_roots.iter().any(|root| root.as_slice() == hub.root.as_ref()) {
        return wrong("its roots do not include the root whose hash was given with the token");
    }
    if response.hub_addresses.is_empty() || !response.hub_addresses.iter().all(|a| crate::init::is_host_port(a)) {
        return wrong("it contains no usable API addresses");
    }
    let member = MemberFile {
        mesh_id,
        cluster: config.cluster.clone(),
        trust_domain,
        hub_trust_domain: hub.trust_domain.clone(),
        // During a rotation there are two. A node that the pinned one vouches for has named them.
        hub_roots_pem: files::certs_to_pem(&response.hub_roots),
        hub_addresses: response.hub_addresses,
    };
    member.hub_bundle()?;
    Ok(JoinOutcome { member, revision: response.revision, version: response.version })
}

#[cfg(test)]
mod tests;
