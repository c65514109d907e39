//! Joining: the one call with which a cluster becomes a member.
//!
//! The token line contains the hub's root hash, so the first contact needs no trust on first use. The cluster's own CA
//! is created (or loaded) here, its public bundle is registered, and possession of its key proved. Everything that must
//! be the same in a retry is on disk before the call: the key and the request id.

mod call;
mod config;
mod error;
mod request_file;

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use api::hub::{JoinRequest, JoinResponse};
use identity::{ClusterCa, files};
use mesh::model::{ClusterName, MeshId, TrustDomain};
use tokio_rustls::rustls::pki_types::CertificateDer;

use crate::last_scope::LastScope;
use crate::member_file::MemberFile;
use crate::operator::OperatorCredential;
use crate::pinned::PinnedHub;
use crate::signed_bundle::{next_serial, sign_bundle};
use config::token_id;

pub use config::JoinConfig;
pub use error::JoinError;

/// The serial of the bundle that a cluster joins with; the next one is higher.
pub const FIRST_BUNDLE_SERIAL: u64 = 1;
/// The token ID that the proof of possession names in a join without a token. It cannot collide with a real token ID,
/// which is hexadecimal.
pub const UNATTENDED_TOKEN_ID: &str = "unattended";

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

/// Returns the audience of the service account token with which a listed cluster joins. The audience names the root
/// that signs the join, so the token admits no other CA.
pub fn join_audience(mesh: &MeshId, cluster: &ClusterName, root_sha256: &[u8]) -> String {
    format!("isthmus.dev/join/{mesh}/{cluster}/{}", identity::hex(root_sha256))
}

/// Makes the cluster a member and writes `hub.json`. A retry with the same token is no second use: key and request id
/// are read from disk again.
pub async fn join(config: JoinConfig) -> Result<JoinOutcome, JoinError> {
    let data_dir = config.data_dir.clone();
    leaving_no_ca_if_refused(&data_dir, async { PreparedJoin::new(config).await?.redeem().await }).await
}

/// Makes the cluster a member and writes `hub.json`, using a credential for sites instead of a token.
pub async fn join_with_credential(
    credential: OperatorCredential,
    cluster: ClusterName,
    data_dir: &Path,
) -> Result<JoinOutcome, JoinError> {
    let joining = async { PreparedJoin::with_credential(credential, cluster, data_dir.to_owned())?.redeem().await };
    leaving_no_ca_if_refused(data_dir, joining).await
}

async fn leaving_no_ca_if_refused(
    data_dir: &Path,
    joining: impl Future<Output = Result<JoinOutcome, JoinError>>,
) -> Result<JoinOutcome, JoinError> {
    let ca = data_dir.join("ca");
    // An earlier CA may have joined without hearing the answer.
    let is_new = ca.try_exists().is_ok_and(|exists| !exists);

    let outcome = Box::pin(joining).await;

    // Nobody trusts it, and it would be used in place of the operator's own CA, or after the clock is corrected.
    if is_new && !MemberFile::path(data_dir).exists() && outcome.as_ref().is_err_and(JoinError::has_changed_nothing) {
        std::fs::remove_dir_all(&ca).map_err(|source| files::FileError { action: "remove", path: ca, source })?;
        request_file::remove(data_dir)?;
    }
    outcome
}

impl JoinConfig {
    /// Whether the data directory has joined with this very token.
    pub fn is_redeemed(&self) -> bool {
        request_file::is_redeemed(&self.data_dir, token_id(&self.token))
    }
}

/// A join that has not been sent yet. Everything that a retry needs is in the data directory: `ca/` and `join-request`.
/// A caller that also stores these files elsewhere must do so before it sends the join.
#[derive(Debug)]
pub struct PreparedJoin {
    applicant: Applicant,
    route: Route,
}

/// The cluster that wants to join.
#[derive(Debug)]
struct Applicant {
    cluster: ClusterName,
    trust_domain: TrustDomain,
    mesh_id: MeshId,
    data_dir: PathBuf,
    /// The token ID that the cluster's proof of possession names.
    token_id: String,
}

/// How the request reaches the hub.
#[derive(Debug)]
enum Route {
    /// Through the hub's join listener, without a client certificate.
    JoinListener { config: JoinConfig, hub: PinnedHub },
    /// Through the hub's API, authenticated by this credential.
    Api(OperatorCredential),
}

impl PreparedJoin {
    /// Finds the hub and writes what a retry needs.
    pub async fn new(config: JoinConfig) -> Result<Self, JoinError> {
        if !config.token.split_once('.').is_some_and(|(id, secret)| !id.is_empty() && !secret.is_empty()) {
            return Err(JoinError::Argument { what: "invalid token: expected <id>.<secret>".to_owned() });
        }

        Self::at_join_listener(token_id(&config.token).to_owned(), config).await
    }

    /// Prepares the join of a cluster that the hub lists: finds the hub and writes what a retry needs. The token in
    /// `config` is ignored. Send the join with [`Self::redeem_as_listed`].
    pub async fn listed(config: JoinConfig) -> Result<Self, JoinError> {
        Self::at_join_listener(UNATTENDED_TOKEN_ID.to_owned(), JoinConfig { token: String::new(), ..config }).await
    }

    /// Prepares a join with a credential for sites, and writes what a retry needs. The credential names the hub.
    pub fn with_credential(
        credential: OperatorCredential,
        cluster: ClusterName,
        data_dir: PathBuf,
    ) -> Result<Self, JoinError> {
        let mesh_id = credential.mesh_id.clone();
        let trust_domain = TrustDomain::of_cluster(&cluster, &mesh_id);
        let token_id = UNATTENDED_TOKEN_ID.to_owned();

        Self::prepare(Applicant { cluster, trust_domain, mesh_id, data_dir, token_id }, Route::Api(credential))
    }

    async fn at_join_listener(token_id: String, config: JoinConfig) -> Result<Self, JoinError> {
        check(&config)?;
        let hub = call::find_hub(&config).await?;

        let mesh_id = hub.mesh_id()?;
        let cluster = config.cluster.clone();
        let data_dir = config.data_dir.clone();
        let trust_domain = config.trust_domain.clone().unwrap_or_else(|| TrustDomain::of_cluster(&cluster, &mesh_id));

        let applicant = Applicant { cluster, trust_domain, mesh_id, data_dir, token_id };
        Self::prepare(applicant, Route::JoinListener { config, hub })
    }

    fn prepare(applicant: Applicant, route: Route) -> Result<Self, JoinError> {
        refuse_other_membership(&applicant)?;

        files::create_private_dir(&applicant.data_dir)?;
        ClusterCa::of_cluster(&applicant.data_dir, &applicant.trust_domain)?;
        request_file::request_id(&applicant.data_dir, &applicant.token_id)?;

        Ok(Self { applicant, route })
    }

    /// Returns the audience that the token for [`Self::redeem_as_listed`] must have. It depends on the CA that is in
    /// the data directory now.
    pub fn audience(&self) -> Result<String, JoinError> {
        let Applicant { cluster, trust_domain, mesh_id, data_dir, .. } = &self.applicant;
        let ca = ClusterCa::of_cluster(data_dir, trust_domain)?;

        Ok(join_audience(mesh_id, cluster, &identity::sha256(ca.root_der())))
    }

    /// Sends the join, using the CA and request ID that are in the data directory now, and writes `hub.json`.
    pub async fn redeem(self) -> Result<JoinOutcome, JoinError> {
        let request = request(&self.applicant)?;
        self.send(request).await
    }

    /// Sends the join of a listed cluster, and writes `hub.json`. `service_account_token` is a token of the agent's
    /// service account for [`Self::audience`].
    pub async fn redeem_as_listed(self, service_account_token: String) -> Result<JoinOutcome, JoinError> {
        let request = JoinRequest { service_account_token, ..request(&self.applicant)? };
        self.send(request).await
    }

    async fn send(self, request: JoinRequest) -> Result<JoinOutcome, JoinError> {
        let Self { applicant, route } = self;

        let (response, known_roots) = match route {
            Route::JoinListener { config, hub } => {
                let request = JoinRequest { token: config.token.clone(), ..request };
                (call::join(&config, &hub, request).await?, vec![hub.root])
            }
            Route::Api(credential) => {
                let response = Box::pin(call::join_with_credential(&credential, request)).await?;
                (response, files::certs_from_pem(&credential.hub_roots_pem).unwrap_or_default())
            }
        };

        let joined = validate_response(&applicant, &known_roots, response)?;
        joined.member.save(&applicant.data_dir)?;
        Ok(joined)
    }
}

fn check(config: &JoinConfig) -> Result<(), JoinError> {
    let wrong = |what: &str| Err(JoinError::Argument { what: what.to_owned() });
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

fn refuse_other_membership(applicant: &Applicant) -> Result<(), JoinError> {
    let Applicant { cluster, trust_domain, mesh_id, data_dir, .. } = applicant;
    let path = MemberFile::path(data_dir);
    if !path.exists() {
        return Ok(());
    }
    let member = MemberFile::load(data_dir)?;
    let same = member.cluster == *cluster && member.mesh_id == *mesh_id && member.trust_domain == *trust_domain;
    if same {
        return Ok(());
    }
    let found = format!("{} ({}) of mesh {}", member.cluster, member.trust_domain, member.mesh_id);
    let wanted = format!("{cluster} ({trust_domain}) of mesh {mesh_id}");
    Err(JoinError::OtherMember { path, found, wanted })
}

/// Builds the join request without a join token or service account token. The caller adds the one that applies.
fn request(applicant: &Applicant) -> Result<JoinRequest, JoinError> {
    let Applicant { cluster, trust_domain, data_dir, token_id, .. } = applicant;
    let ca = ClusterCa::of_cluster(data_dir, trust_domain)?;
    let request_id = request_file::request_id(data_dir, token_id)?;

    // Others know a CA that was rotated under a higher serial.
    let serial = if ca.handovers().is_empty() { FIRST_BUNDLE_SERIAL } else { next_serial(0, SystemTime::now()) };
    let bundle = sign_bundle(&ca, cluster, serial, vec![ca.root_der().to_vec()])?;
    Ok(JoinRequest {
        token: String::new(),
        service_account_token: String::new(),
        cluster: cluster.to_string(),
        trust_domain: trust_domain.to_string(),
        proof: ca.prove_possession(&join_proof_message(token_id, &request_id))?,
        request_id,
        bundle: Some(bundle),
        min_version: api::PROTOCOL_MIN,
        max_version: api::PROTOCOL_MAX,
        last_scope: LastScope::load(data_dir)?.scope.as_ref().map(Into::into),
    })
}

/// The hub's response must agree with its certificate.
fn validate_response(
    applicant: &Applicant,
    known_roots: &[CertificateDer<'_>],
    response: JoinResponse,
) -> Result<JoinOutcome, JoinError> {
    let Applicant { cluster, trust_domain, mesh_id, .. } = applicant;
    let hub_trust_domain = TrustDomain::of_hub(mesh_id);

    let wrong = |why: &str| Err(JoinError::InvalidResponse { why: why.to_owned() });
    if !(api::PROTOCOL_MIN..=api::PROTOCOL_MAX).contains(&response.version) {
        return Err(JoinError::Version { theirs: response.version });
    }
    if response.mesh_id != mesh_id.as_str() || response.hub_trust_domain != hub_trust_domain.as_str() {
        return wrong("its mesh ID does not match the hub's certificate");
    }
    if !response.hub_roots.iter().any(|root| known_roots.iter().any(|known| root.as_slice() == known.as_ref())) {
        return wrong("its roots do not include the root that identified it");
    }
    if response.hub_addresses.is_empty() || !response.hub_addresses.iter().all(|a| crate::init::is_host_port(a)) {
        return wrong("it contains no usable API addresses");
    }
    let member = MemberFile {
        mesh_id: mesh_id.clone(),
        cluster: cluster.clone(),
        trust_domain: trust_domain.clone(),
        hub_trust_domain,
        // During a rotation there are two. A node that the pinned one vouches for has named them.
        hub_roots_pem: files::certs_to_pem(&response.hub_roots),
        hub_addresses: response.hub_addresses,
    };
    member.hub_bundle()?;
    Ok(JoinOutcome { member, revision: response.revision, version: response.version })
}

#[cfg(test)]
mod tests;
