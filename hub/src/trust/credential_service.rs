//! The service `HubCredentials` (ADR 38).

use std::sync::Arc;
use std::time::Duration;

use api::hub as pb;
use api::hub::hub_credentials_server::{HubCredentials, HubCredentialsServer};
use hub_client::NODE_TTL;
use hub_state::{
    Action, Ceiling, CredentialRequest, CredentialState, IssuedCredential, Operator, OperatorRole, OwnNamespace,
    Permission, SHARED_CREDENTIAL, SiteLimits, State, TokenState,
};
use identity::{now_ms, root_hash};
use mesh::model::CredentialName;
use tokio::task::JoinSet;
use tonic::{Request, Response, Status};

use super::certify::{Certified, certify};
use super::node_trust::NodeTrust;
use crate::consensus::HUB_ACTOR;
use crate::join::JoinService;
use crate::node::Node;
use crate::wire::{invalid, members};

/// Room for a signing request and a ceiling.
const REQUEST_MAX: usize = 512 * 1024;
/// The most tokens that one revocation of a credential revokes by separate commands. Each takes an entry of the audit
/// log, which a pipeline's tokens must not displace.
const TOKEN_REVOCATIONS_MAX: usize = 100;

/// `HubCredentials` of one node.
pub(crate) struct CredentialService {
    node: Node,
    trust: Arc<NodeTrust>,
    joins: JoinService,
}

impl CredentialService {
    pub(crate) fn server(joins: JoinService) -> HubCredentialsServer<Self> {
        let service = Self { node: joins.node.clone(), trust: Arc::clone(&joins.trust), joins };
        HubCredentialsServer::new(service).max_decoding_message_size(REQUEST_MAX)
    }

    /// Revokes the tokens that a credential's revocation has left in the state, which it does below feature level 6.
    /// Nodes of the previous release then reject them too. The hub is the actor, because the caller may have revoked
    /// itself.
    async fn revoke_withdrawn_tokens(&self) -> Result<(), Status> {
        self.node.barrier().await?;
        let ids = self.node.replica().read(|state| {
            let is_usable =
                |id: &&str| state.tokens().get(*id).is_some_and(|it| it.state(now_ms()) == TokenState::Unused);
            let usable = state.withdrawn_tokens().into_iter().filter(is_usable);
            Vec::from_iter(usable.take(TOKEN_REVOCATIONS_MAX).map(str::to_owned))
        });

        let mut proposals = JoinSet::new();
        for id in ids {
            let node = self.node.clone();
            proposals.spawn(async move { node.propose(HUB_ACTOR.to_owned(), Action::RevokeToken { id }).await });
        }
        proposals.join_all().await.into_iter().try_for_each(|outcome| outcome.map(drop))
    }
}

#[tonic::async_trait]
impl HubCredentials for CredentialService {
    async fn create_credential(
        &self,
        request: Request<pb::CreateCredentialRequest>,
    ) -> Result<Response<pb::CreateCredentialResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;

        let request = request.into_inner();
        let name = CredentialName::new(request.name).map_err(invalid)?;
        let role: OperatorRole = request.role.parse().map_err(|error| invalid(format!("role: {error}")))?;
        let ttl = Duration::from_secs(request.ttl_seconds);
        if ttl.is_zero() || ttl > NODE_TTL {
            return Err(invalid("ttl_seconds: out of range\nhint: use a lifetime between 1s and 365d"));
        }

        let id = Operator::Named(name.clone()).id(&self.node.inner.mesh).map_err(invalid)?;
        let roots = self.trust.identity().roots;
        let Certified { chain, key_sha256, expires_at_ms } = certify(&roots, &caller, &request.csr, &id, ttl)?;
        let credential = IssuedCredential { name, role, key_sha256, root: root_hash(&roots.issuer), expires_at_ms };

        let ceiling = match (members::scope(request.ceiling.as_ref())?, request.sites.map(site_limits).transpose()?) {
            (None, Some(_)) => return Err(invalid("sites: they need a ceiling\nhint: pass the scope of the sites")),
            (scope, sites) => scope.map(|scope| Ceiling { scope, sites }),
        };
        let credential = CredentialRequest { credential, roots: roots.hashes(), ceiling };
        self.node.propose(caller.id.to_string(), credential.into_action(self.node.feature_level())).await?;
        Ok(Response::new(pb::CreateCredentialResponse { chain }))
    }

    async fn list_credentials(
        &self,
        request: Request<pb::ListCredentialsRequest>,
    ) -> Result<Response<pb::ListCredentialsResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.node.barrier().await?;
        let roots = self.trust.identity().roots.hashes();
        let credentials = self.node.replica().read(|state| list(state, now_ms(), &roots));
        Ok(Response::new(pb::ListCredentialsResponse { credentials }))
    }

    async fn revoke_credential(
        &self,
        request: Request<pb::RevokeCredentialRequest>,
    ) -> Result<Response<pb::RevokeCredentialResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let name = CredentialName::new(request.into_inner().name).map_err(invalid)?;
        let action = Action::RevokeCredential { name, roots: self.trust.identity().roots.hashes() };
        self.node.propose(caller.id.to_string(), action).await?;

        self.revoke_withdrawn_tokens().await?;
        Ok(Response::new(pb::RevokeCredentialResponse {}))
    }

    async fn join_with_credential(
        &self,
        request: Request<pb::JoinRequest>,
    ) -> Result<Response<pb::JoinResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::CreateToken).await?;
        Box::pin(self.joins.join_with_credential(&caller, request.into_inner())).await.map(Response::new)
    }

    async fn list_join_entries(
        &self,
        request: Request<pb::ListJoinEntriesRequest>,
    ) -> Result<Response<pb::ListJoinEntriesResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.node.barrier().await?;

        Ok(Response::new(pb::ListJoinEntriesResponse {
            entries: self.node.replica().read(|state| self.joins.entries.describe(state)),
            join_addresses: self.node.join_addresses(),
            hub_ca_hash: self.trust.ca_hash(),
        }))
    }
}

fn site_limits(sites: pb::SiteLimits) -> Result<SiteLimits, Status> {
    if !(1..=SiteLimits::JOINS_MAX).contains(&sites.max_joins) {
        return Err(invalid(format!("max_joins: out of range\nhint: use 1 to {}", SiteLimits::JOINS_MAX)));
    }

    Ok(SiteLimits {
        names: sites.names.parse().map_err(|error| invalid(format!("names: {error}")))?,
        max_joins: sites.max_joins,
        own_namespace: OwnNamespace {
            may_export: sites.may_export_own,
            may_import: sites.may_import_own,
            may_call_as: sites.may_call_as_own,
        },
    })
}

fn site_limits_message(limits: &SiteLimits) -> pb::SiteLimits {
    pb::SiteLimits {
        names: limits.names.to_string(),
        max_joins: limits.max_joins,
        may_export_own: limits.own_namespace.may_export,
        may_import_own: limits.own_namespace.may_import,
        may_call_as_own: limits.own_namespace.may_call_as,
    }
}

fn list(state: &State, now_ms: u64, roots: &[String]) -> Vec<pb::CredentialInfo> {
    let of_shared =
        if state.is_shared_credential_revoked() { CredentialState::Revoked } else { CredentialState::Active };
    let shared = pb::CredentialInfo {
        name: SHARED_CREDENTIAL.to_owned(),
        role: OperatorRole::Admin.as_str().to_owned(),
        state: of_shared.as_str().to_owned(),
        ..pb::CredentialInfo::default()
    };
    let named = state.credentials().map(|credential| pb::CredentialInfo {
        name: credential.issued.name.to_string(),
        role: credential.issued.role.as_str().to_owned(),
        state: credential.state(now_ms, roots).as_str().to_owned(),
        expires_at_ms: credential.issued.expires_at_ms,
        created_by: credential.created_by.clone(),
        ceiling: state.ceiling(&credential.issued.name).map(Into::into),
        sites: state.site_limits(&credential.issued.name).map(site_limits_message),
        joins: u32::try_from(state.sites_of(&credential.issued.name).count()).unwrap_or(u32::MAX),
    });
    std::iter::once(shared).chain(named).collect()
}
