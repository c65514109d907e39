//! Join tokens as operators see them.

use api::hub as pb;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hub_state::{NewToken, TOKEN_TTL_MAX_SECONDS, TokenRequest};
use identity::{hex, now_ms, sha256};
use mesh::model::{ClusterName, TrustDomain};
use tonic::Status;

use super::HubService;
use crate::access::Caller;
use crate::wire::{invalid, members};

const TTL_DEFAULT_SECONDS: u64 = 15 * 60;

impl HubService {
    /// Generates id and secret here, on one node; the log contains the hash only.
    pub(super) async fn create(
        &self,
        caller: &Caller,
        request: pb::CreateTokenRequest,
    ) -> Result<pb::CreateTokenResponse, Status> {
        let cluster = ClusterName::new(request.cluster).map_err(invalid)?;
        let trust_domain = match request.trust_domain.as_str() {
            "" => TrustDomain::of_cluster(&cluster, &self.node.inner.mesh),
            text => TrustDomain::new(text).map_err(invalid)?,
        };
        if self.node.is_site_credential(caller)
            && trust_domain != TrustDomain::of_cluster(&cluster, &self.node.inner.mesh)
        {
            return Err(invalid("trust_domain: a credential for sites cannot choose it\nhint: omit --trust-domain"));
        }
        let ttl = match request.ttl_seconds {
            0 => TTL_DEFAULT_SECONDS,
            ttl if ttl <= TOKEN_TTL_MAX_SECONDS => ttl,
            _ => return Err(invalid("ttl_seconds must be at most 86400 (24 hours)")),
        };

        let (id, secret) = (hex(&random::<8>()?), URL_SAFE_NO_PAD.encode(random::<32>()?));
        let expires_at_ms = now_ms().saturating_add(ttl * 1000);
        let token = NewToken {
            id: id.clone(),
            secret_sha256: sha256(secret.as_bytes()),
            cluster: cluster.clone(),
            trust_domain: trust_domain.clone(),
            expires_at_ms,
        };

        let scope = members::scope(request.scope.as_ref())?;
        if request.needs_scope && scope.is_none() {
            self.require_imposed_scope(caller, &cluster).await?;
        }

        let token = TokenRequest { token, reuses_name: request.reuse_name, scope };
        self.node.propose(caller.id.to_string(), token.into_action(self.node.feature_level())).await?;

        // Only the state knows what a ceiling has made of the scope.
        self.node.barrier().await?;
        let replica = self.node.replica();
        Ok(pb::CreateTokenResponse {
            scope: replica.read(|state| state.token_scope(&id).map(Into::into)),
            is_name_scoped: replica.read(|state| state.scope_of_name(&cluster).is_some_and(|it| it.scope.restricts())),
            token: format!("{id}.{secret}"),
            id,
            expires_at_ms,
            hub_ca_hash: self.trust.ca_hash(),
            join_addresses: self.node.join_addresses(),
            trust_domain: trust_domain.to_string(),
        })
    }

    async fn require_imposed_scope(&self, caller: &Caller, cluster: &ClusterName) -> Result<(), Status> {
        self.node.barrier().await?;
        match self.node.replica().read(|state| state.imposes_scope(&caller.id.to_string(), cluster)) {
            Ok(true) => Ok(()),
            Ok(false) => Err(Status::out_of_range(format!("the token would give {cluster} all rights"))),
            Err(refusal) => Err(crate::wire::refusal_status(&refusal)),
        }
    }

    pub(super) fn tokens(&self) -> Vec<pb::TokenInfo> {
        let now_ms = now_ms();
        self.node.replica().read(|state| {
            let states = state.token_states(now_ms).into_values();
            let tokens = state.tokens().iter().zip(states).map(|((id, token), token_state)| pb::TokenInfo {
                id: id.clone(),
                cluster: token.cluster.to_string(),
                trust_domain: token.trust_domain.to_string(),
                expires_at_ms: token.expires_at_ms,
                state: token_state.as_str().to_owned(),
                scope: state.token_scope(id).map(Into::into),
            });
            tokens.collect()
        })
    }
}

fn random<const N: usize>() -> Result<[u8; N], Status> {
    identity::random().map_err(|error| Status::unavailable(error.to_string()))
}
