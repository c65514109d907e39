//! Joins without a token: of a listed cluster, and of a site with a credential (ADR 51).

use api::hub::{JoinRequest, JoinResponse};
use hub_client::{UNATTENDED_TOKEN_ID, join_audience};
use hub_state::{Action, UnattendedJoin};
use identity::{hex, now_ms};
use mesh::model::{Scope, TrustDomain};
use tonic::Status;

use super::service_account::{self, Expected};
use super::{Claim, JoinService, last_scope, lineage, verify_join_request};
use crate::access::Caller;
use crate::api::negotiate;
use crate::wire::invalid;

impl JoinService {
    /// Admits a cluster that proves its service account. Until the token is verified, this only reads memory.
    pub(super) async fn join_listed(&self, request: JoinRequest) -> Result<JoinResponse, Status> {
        let claim = Claim::new(&request, UNATTENDED_TOKEN_ID, NO_SECRET)?;
        let actor = format!("joins:{}", claim.cluster);
        let deny = |reason: &str, message: String| {
            self.node.inner.metrics.refused.inc();
            tracing::warn!(target: "audit", actor, action = "join", reason, "refused");
            Status::permission_denied(message)
        };

        let Some(entry) = self.entries.get(&claim.cluster) else {
            let hint = "add it to `joins` in the configuration of every hub node, or join with a token";
            return Err(deny("not-listed", format!("the hub does not list {}\nhint: {hint}", claim.cluster)));
        };

        // The signer is not verified yet. The proof of possession shows later that the caller has this root's key.
        let signer = request.bundle.as_ref().map_or(&[][..], |bundle| &bundle.signer);
        let keys = entry.keys();
        let expected = Expected {
            issuer: &entry.listed.issuer,
            audience: &join_audience(&self.node.inner.mesh, &claim.cluster, signer),
            keys: keys.as_deref(),
            now: now_ms() / 1000,
        };
        service_account::verify(&request.service_account_token, &expected)
            .map_err(|rejection| deny(rejection.code(), rejection.to_string()))?;

        self.check_trust_domain(&claim, entry.listed.trust_domain.as_ref())?;
        self.admit(actor, claim, request, entry.listed.scope.clone()).await
    }

    /// Admits a cluster within the limits of the caller's credential.
    pub(crate) async fn join_with_credential(
        &self,
        caller: &Caller,
        request: JoinRequest,
    ) -> Result<JoinResponse, Status> {
        // Reject other credentials: an administrator's credential that was copied to a site by mistake would give the
        // site all rights.
        if !self.node.is_site_credential(caller) {
            return Err(invalid(
                "this is not a credential for sites\nhint: use one from `hubctl credential create --names`",
            ));
        }

        let claim = Claim::new(&request, UNATTENDED_TOKEN_ID, NO_SECRET)?;
        self.check_trust_domain(&claim, None)?;

        self.admit(caller.id.to_string(), claim, request, None).await
    }

    /// Checks that a cluster joins with its listed trust domain, or else with the default one. A cluster that could
    /// choose its trust domain could take the trust domain of a future member.
    fn check_trust_domain(&self, claim: &Claim, listed: Option<&TrustDomain>) -> Result<(), Status> {
        let allowed = listed.cloned().unwrap_or_else(|| TrustDomain::of_cluster(&claim.cluster, &self.node.inner.mesh));
        if claim.trust_domain == allowed {
            return Ok(());
        }

        Err(invalid(format!(
            "trust_domain: {} may join only with {allowed}\nhint: set the same trust domain in the cluster and in its entry",
            claim.cluster
        )))
    }

    async fn admit(
        &self,
        actor: String,
        claim: Claim,
        request: JoinRequest,
        scope: Option<Scope>,
    ) -> Result<JoinResponse, Status> {
        let version = negotiate(request.min_version, request.max_version)?;
        let last_scope = last_scope(&request)?;
        let mut join = verify_join_request(claim, request)?;
        join.token_id = hex(&identity::random::<8>().map_err(|error| Status::unavailable(error.to_string()))?);

        self.node.barrier().await?;
        let offered = join.bundle.clone();
        let join = self.node.replica().read(|state| state.recognise(join, |last| lineage(&offered, last)));
        let judged = self.node.replica().read(|state| {
            let judged = state.judge_unattended_join(&actor, &join, scope.as_ref())?;
            if let (UnattendedJoin::New(given), Some(last)) = (&judged, &last_scope) {
                state.check_last_scope(&join.cluster, given.as_ref(), last)?;
            }
            Ok((judged, state.revision()))
        });

        let revision = match judged.map_err(|refusal| self.refuse(&actor, &refusal))? {
            (UnattendedJoin::Repeated, revision) => revision,
            (UnattendedJoin::New(_), _) => {
                self.node.propose(actor, Action::JoinUnattended { join, scope }).await?.revision
            }
        };
        Ok(self.response(revision, version))
    }
}

/// The placeholder for the hash of a token's secret in a join without a token. No text is known to have this hash, so
/// nobody can present the token.
const NO_SECRET: [u8; 32] = [0; 32];
