//! Joins without a token: of a listed cluster, and of a site with a credential (ADR 51).

use api::hub::{JoinRequest, JoinResponse};
use hub_client::{UNATTENDED_TOKEN_ID, join_audience};
use hub_state::{Action, FeatureLevel, JoinEntry, Lineage, NameState, State, UnattendedJoin};
use identity::{hex, now_ms};
use mesh::model::{ClusterName, Scope, TrustDomain};
use tonic::Status;

use super::entries::Listed;
use super::service_account::{self, Expected, Rejection};
use super::{Claim, JoinService, last_scope, lineage, verify_join_request};
use crate::access::Caller;
use crate::api::negotiate;
use crate::wire::invalid;

impl JoinService {
    /// Admits a cluster that proves its service account, or answers a listed member that proves its CA. Until either
    /// proof is verified, this only reads memory.
    pub(super) async fn join_listed(&self, request: JoinRequest) -> Result<JoinResponse, Status> {
        let claim = Claim::new(&request, UNATTENDED_TOKEN_ID, NO_SECRET)?;
        let cluster = claim.cluster.clone();
        let actor = JoinEntry::actor(&cluster);
        let deny = |reason: &str, message: String| {
            self.node.inner.metrics.refused.inc();
            tracing::warn!(target: "audit", actor, action = "join", reason, "refused");
            Status::permission_denied(message)
        };

        let find = || self.node.replica().read(|state| self.entries.get(state, &cluster));
        let Some(listed) = find() else {
            let hint = match self.node.feature_level() >= FeatureLevel::TAGGED {
                true => "add it to `joins` with `hubctl mesh apply`, or join with a token",
                false => "add it to `joins` in the configuration of every hub node, or join with a token",
            };
            return Err(deny("not-listed", format!("the hub does not list {cluster}\nhint: {hint}")));
        };

        let mut member_hint = "";
        if self.is_listed_member(&cluster) {
            if let Some(response) = self.answer_rebuilt_member(request.clone()).await? {
                return Ok(response);
            }
            member_hint = "; if the member was rebuilt, put its CA into the Secret cacerts instead";
        }

        self.verify_service_account(&listed, &request)
            .map_err(|rejection| deny(rejection.code(), format!("{rejection}{member_hint}")))?;
        self.check_trust_domain(&claim, listed.entry.trust_domain.as_ref())?;

        self.node.barrier().await?;
        if find().is_none_or(|current| current.entry != listed.entry) {
            return Err(Status::unavailable(format!("the join entry of {cluster} has changed meanwhile")));
        }
        self.admit(actor, claim, request, listed.entry.scope).await
    }

    fn is_listed_member(&self, cluster: &ClusterName) -> bool {
        let holds =
            |state: &State| state.join_entry(cluster).is_some() && state.name_state(cluster) == NameState::Member;
        self.node.replica().read(holds)
    }

    /// Answers a member that has lost everything but its CA; `None` if the caller lacks that CA. A rebuilt cluster has
    /// other service account keys, and needs none: its CA can certify an agent anyway, and the answer changes nothing.
    async fn answer_rebuilt_member(&self, request: JoinRequest) -> Result<Option<JoinResponse>, Status> {
        let min_version = request.min_version;
        let max_version = request.max_version;
        let claim = Claim::new(&request, UNATTENDED_TOKEN_ID, NO_SECRET)?;
        let Ok(join) = verify_join_request(claim, request) else { return Ok(None) };

        // Anybody can cause these signature checks, so they hold no lock on the state.
        let bundle = self.node.replica().read(|state| state.bundle(&join.cluster).cloned());
        let Some(bundle) = bundle.filter(|it| lineage(&join.bundle, it) != Lineage::Unrelated) else { return Ok(None) };

        // This node may not have seen the member's removal yet.
        self.node.barrier().await?;
        let revision = self.node.replica().read(|state| {
            let is_same = state.bundle(&join.cluster) == Some(&bundle)
                && state.cluster_of(&join.trust_domain) == Some(&join.cluster)
                && state.name_state(&join.cluster) == NameState::Member;
            is_same.then(|| state.revision())
        });

        let Some(revision) = revision else { return Ok(None) };
        Ok(Some(self.response(revision, negotiate(min_version, max_version)?)))
    }

    fn verify_service_account(&self, listed: &Listed, request: &JoinRequest) -> Result<(), Rejection> {
        // The signer is not verified yet. The proof of possession shows later that the caller has this root's key.
        let signer = request.bundle.as_ref().map_or(&[][..], |bundle| &bundle.signer);
        let keys = listed.issuer.keys();

        let expected = Expected {
            issuer: &listed.entry.issuer,
            audience: &join_audience(&self.node.inner.mesh, &listed.entry.cluster, signer),
            keys: keys.as_deref(),
            now: now_ms() / 1000,
        };
        service_account::verify(&request.service_account_token, &expected)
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
