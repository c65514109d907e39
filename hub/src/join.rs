//! The one call without a client certificate: a cluster becomes a member.
//!
//! The checks here need cryptography: that the bundle is signed by a root inside it, and that the caller holds that
//! root's key. The token and the names are checked by the state, when the log is applied; unusable tokens are rejected
//! before that.

mod entries;
mod service_account;
mod unattended;

use std::sync::Arc;
use std::time::SystemTime;

use api::hub::join_server::Join;
use api::hub::{JoinRequest, JoinResponse};
use hub_state::{Action, Lineage, PresentedToken, Refusal, SignedFact};
use identity::{NOT_BEFORE_ALLOWANCE, TrustBundle, now_ms, sha256, verify_proof, verify_signed};
use mesh::model::{ClusterName, Scope, TrustDomain};
use prost::Message as _;
use tonic::{Request, Response, Status};

use crate::api::negotiate;
use crate::node::Node;
use crate::signed_facts;
use crate::trust::NodeTrust;
use crate::wire::{invalid, refusal_status as refused_status};

pub(crate) use entries::JoinEntries;

/// Signed together with the token id and the request id.
const PROOF_CONTEXT: &[u8] = b"isthmus-join/1\0";
const TEXT_MAX: usize = 128;

/// `Join` of one node.
#[derive(Clone)]
pub(crate) struct JoinService {
    pub(crate) node: Node,
    pub(crate) trust: Arc<NodeTrust>,
    pub(crate) entries: Arc<JoinEntries>,
}

#[tonic::async_trait]
impl Join for JoinService {
    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinResponse>, Status> {
        let request = request.into_inner();
        let is_listed = request.token.is_empty() && !request.service_account_token.is_empty();

        let response = match is_listed {
            true => Box::pin(self.join_listed(request)).await?,
            false => Box::pin(self.join_with_token(request)).await?,
        };
        Ok(Response::new(response))
    }
}

impl JoinService {
    async fn join_with_token(&self, request: JoinRequest) -> Result<JoinResponse, Status> {
        let version = negotiate(request.min_version, request.max_version)?;
        let claim = Claim::of(&request)?;
        self.check_token(&claim).await?;
        let last_scope = last_scope(&request)?;
        let join = verify_join_request(claim, request)?;

        self.node.barrier().await?;
        // The leader checks this too, unless it runs the previous release.
        let checked = self.node.replica().read(|state| state.check_token_creator(&join.token_id));
        checked.map_err(|refusal| self.refuse(&join.token_id, &refusal))?;

        if let Some(last_scope) = &last_scope {
            let checked = self
                .node
                .replica()
                .read(|state| state.check_last_scope(&join.cluster, state.token_scope(&join.token_id), last_scope));
            checked.map_err(|refusal| self.refuse(&join.token_id, &refusal))?;
        }

        // The cluster's last bundle decides whether this is the same cluster.
        let offered = join.bundle.clone();
        let join = self.node.replica().read(|state| state.recognise(join, |last| lineage(&offered, last)));
        let actor = format!("token:{}", join.token_id);
        let outcome = self.node.propose(actor, Action::Join(join)).await?;
        Ok(self.response(outcome.revision, version))
    }

    fn response(&self, revision: u64, version: u32) -> JoinResponse {
        JoinResponse {
            revision,
            mesh_id: self.node.inner.mesh.to_string(),
            hub_trust_domain: TrustDomain::of_hub(&self.node.inner.mesh).to_string(),
            hub_roots: self.trust.roots().roots,
            hub_addresses: self.node.api_addresses(),
            version,
        }
    }

    /// Rejects what the state would reject, so that unauthenticated clients cause no write. An unknown token may be
    /// new, and an expired one may have been used before: those cost a linearizable read.
    async fn check_token(&self, claim: &Claim) -> Result<(), Status> {
        let presented = PresentedToken {
            id: &claim.token_id,
            secret_sha256: &claim.secret_sha256,
            cluster: &claim.cluster,
            trust_domain: &claim.trust_domain,
            request_id: &claim.request_id,
        };
        let check = || {
            self.node.replica().read(|state| {
                let known = state.tokens().contains_key(presented.id);
                (known, state.check_token(&presented, now_ms()).map(|_| ()))
            })
        };
        let refused = match check() {
            (_, Ok(())) => return Ok(()),
            (false, _) | (_, Err(Refusal::TokenExpired)) => {
                self.node.barrier().await?;
                check().1
            }
            (true, refused) => refused,
        };
        refused.map_err(|refusal| self.refuse(&claim.token_id, &refusal))
    }

    /// Counts and logs a join that was rejected before it reached the Raft log, and returns the status for the caller.
    fn refuse(&self, token_id: &str, refusal: &Refusal) -> Status {
        self.node.inner.metrics.refused.inc();
        tracing::warn!(target: "audit", token = token_id, action = "join", reason = refusal.code(), "refused");
        refused_status(refusal)
    }
}

/// The unverified claims of a request about its token and itself.
struct Claim {
    token_id: String,
    secret_sha256: [u8; 32],
    cluster: ClusterName,
    trust_domain: TrustDomain,
    request_id: String,
}

impl Claim {
    fn of(request: &JoinRequest) -> Result<Self, Status> {
        let (token_id, secret) =
            request.token.split_once('.').ok_or_else(|| invalid("invalid token: expected <id>.<secret>"))?;
        if token_id.len() > TEXT_MAX || secret.len() > TEXT_MAX {
            return Err(invalid("the token is too long"));
        }
        Self::new(request, token_id, sha256(secret.as_bytes()))
    }

    fn new(request: &JoinRequest, token_id: &str, secret_sha256: [u8; 32]) -> Result<Self, Status> {
        if request.request_id.is_empty() || request.request_id.chars().count() > 64 {
            return Err(invalid("request_id must have 1 to 64 characters"));
        }
        Ok(Self {
            token_id: token_id.to_owned(),
            secret_sha256,
            cluster: ClusterName::new(request.cluster.as_str()).map_err(invalid)?,
            trust_domain: TrustDomain::new(request.trust_domain.as_str()).map_err(invalid)?,
            request_id: request.request_id.clone(),
        })
    }
}

fn last_scope(request: &JoinRequest) -> Result<Option<Scope>, Status> {
    request.last_scope.as_ref().map(Scope::try_from).transpose().map_err(invalid)
}

fn verify_join_request(claim: Claim, request: JoinRequest) -> Result<hub_state::Join, Status> {
    let signed = request.bundle.ok_or_else(|| invalid("bundle is missing"))?;
    let decoded = signed_facts::decode(signed.encode_to_vec())?;
    let bundle = decoded.bundle.ok_or_else(|| invalid("the signed payload is not a bundle"))?;
    verify_signed(&decoded.parts, &bundle)
        .map_err(|error| invalid(format!("the bundle is not signed by one of its own roots: {error}")))?;
    let signer = bundle.roots().iter().find(|root| sha256(root).as_slice() == decoded.parts.signer);
    let signer = signer.ok_or_else(|| invalid("the bundle's signer is not one of its roots"))?;
    let message = [PROOF_CONTEXT, claim.token_id.as_bytes(), b"\0", claim.request_id.as_bytes()].concat();
    verify_proof(signer, &message, &request.proof)
        .map_err(|_| Status::permission_denied("the proof of possession of the root's key is not valid"))?;
    check_clock(&bundle, SystemTime::now())?;
    Ok(hub_state::Join {
        token_id: claim.token_id,
        secret_sha256: claim.secret_sha256,
        cluster: claim.cluster,
        trust_domain: claim.trust_domain,
        request_id: claim.request_id,
        key_fingerprint: sha256(signer),
        bundle: decoded.fact,
    })
}

/// Nobody would accept the member's certificates, so the token must not be spent on it.
fn check_clock(bundle: &TrustBundle, now: SystemTime) -> Result<(), Status> {
    let Some(wait) = bundle.valid_from().and_then(|from| from.duration_since(now).ok()) else { return Ok(()) };
    let minutes = (wait + NOT_BEFORE_ALLOWANCE).as_secs().div_ceil(60);
    Err(invalid(format!(
        "the member's CA is not valid yet: its clock is about {minutes} min ahead of the hub's; hint: correct the clock, \
         and join again with the same token"
    )))
}

fn lineage(offered: &SignedFact, last: &SignedFact) -> Lineage {
    let Some(last) = signed_facts::stored_bundle(last) else { return Lineage::Unrelated };
    if signed_facts::decode(offered.bytes.clone()).is_ok_and(|offered| verify_signed(&offered.parts, &last).is_ok()) {
        return Lineage::Listed;
    }
    match hub_client::SignedBundle::decode(&offered.bytes) {
        Some(offered) if offered.follows(&last) => Lineage::Successor,
        _ => Lineage::Unrelated,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_ca_from_a_clock_that_is_far_ahead_is_refused() {
        let now = SystemTime::now();
        let check = |seconds| {
            let ca = identity::ClusterCa::generate(&"box.demo".parse().unwrap(), now + Duration::from_secs(seconds));
            check_clock(&ca.unwrap().bundle(1).unwrap(), now)
        };
        check(60).unwrap();
        assert!(check(7200).unwrap_err().message().contains("120 min ahead"));
    }
}
