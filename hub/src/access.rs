//! Identifies and authorizes callers. An RPC gets its [`Caller`] only by naming the permission that it requires.

use std::sync::Arc;
use std::time::Duration;

use grpc_listener::ClientIdentity;
use hub_state::{AccessDenied, Action, FeatureLevel, Operator, Outcome, Permission, Role, Viewer};
use identity::{PeerIdentity, now_ms};
use mesh::model::{ClusterName, SpiffeId};
use tonic::{Request, Status};

use crate::node::Node;
use crate::wire::members::instance_id;

/// Together these two bound how long a revoked credential keeps a stream. The limit is 5 s.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);
const QUORUM_TIMEOUT: Duration = Duration::from_secs(3);

/// An authorized caller.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    pub(crate) id: SpiffeId,
    pub(crate) role: Role,
    /// `None` for agents and nodes.
    pub(crate) operator: Option<Operator>,
    pub(crate) peer: Arc<PeerIdentity>,
    /// The instance of an agent that reports one.
    pub(crate) instance: Option<String>,
    permission: Permission,
}

impl Caller {
    /// The cluster of an agent.
    pub(crate) fn cluster(self) -> Result<ClusterName, Status> {
        match self.role {
            Role::Agent(cluster) => Ok(cluster),
            Role::Operator | Role::Hub => Err(denied(AccessDenied::WrongCaller)),
        }
    }

    /// Whose projection it reads.
    pub(crate) fn viewer(&self) -> Result<Viewer, Status> {
        match &self.role {
            Role::Operator => Ok(Viewer::Operator),
            Role::Agent(cluster) => Ok(Viewer::Cluster(cluster.clone())),
            Role::Hub => Err(denied(AccessDenied::WrongCaller)),
        }
    }
}

impl Node {
    /// Which kind of caller has sent a request. An operator's credential may still be limited or revoked.
    pub(crate) fn role_of<T>(&self, request: &Request<T>) -> Result<Role, Status> {
        let id = &peer_of(request)?.id;
        let cluster_of = |trust_domain: &_| self.replica().read(|state| state.cluster_of(trust_domain).cloned());
        Role::of(id, &self.inner.mesh, cluster_of)
            .ok_or_else(|| Status::permission_denied(format!("{id} has no role at the hub")))
    }

    /// The caller of a request, if it has the permission. This runs after the message has arrived, so a client cannot
    /// hold a message back until it is revoked.
    pub(crate) async fn authorize<T: Sync>(
        &self,
        request: &Request<T>,
        permission: Permission,
    ) -> Result<Caller, Status> {
        let peer = Arc::clone(peer_of(request)?);
        let operator = Operator::of(&peer.id, &self.inner.mesh);
        let instance = request.metadata().get(hub_client::INSTANCE_HEADER);
        let instance = instance.map(|id| instance_id(id.to_str().unwrap_or_default())).transpose()?;
        let role = self.role_of(request)?;
        let caller = Caller { id: peer.id.clone(), role, operator, peer, instance, permission };

        // A restored hub may not know yet that this credential was revoked. Setting roots is exempt, because it also needs
        // the root's key.
        let is_revocable = caller.operator.as_ref().is_some_and(|operator| *operator != Operator::RootHolder);
        if is_revocable && !permission.only_reads() && permission != Permission::SetRoots {
            self.until_restore_is_confirmed().await?;
        }
        self.check(&caller).await?;
        Ok(caller)
    }

    /// Whether the caller has a credential that sites share.
    pub(crate) fn is_site_credential(&self, caller: &Caller) -> bool {
        let Some(Operator::Named(name)) = &caller.operator else { return false };
        self.replica().read(|state| state.site_limits(name).is_some())
    }

    /// Whether the hub's feature level has instances.
    pub(crate) fn tracks_instances(&self) -> bool {
        self.feature_level() >= FeatureLevel::MEMBER_CONTROLS
    }

    /// Proposes a caller's action. The log decides whether an agent's instance may still act, so no write follows a handover.
    pub(crate) async fn propose_for(&self, caller: &Caller, action: Action) -> Result<Outcome, Status> {
        let action = match (&caller.role, &caller.instance) {
            (Role::Agent(cluster), Some(instance)) if self.tracks_instances() => Action::OfInstance {
                cluster: cluster.clone(),
                instance: instance.clone(),
                retired: hub_state::Retired::default(),
                action: Box::new(action),
            },
            _ => action,
        };
        self.propose(caller.id.to_string(), action).await
    }

    /// Waits until this node is current, and checks the caller again. The shared credential is otherwise checked only
    /// against what the node has applied.
    pub(crate) async fn barrier_for(&self, caller: &Caller) -> Result<(), Status> {
        self.barrier().await?;
        if caller.operator == Some(Operator::Shared) { self.check(caller).await } else { Ok(()) }
    }

    /// Resolves when an operator has lost the permission for its stream.
    pub(crate) async fn access_lost(&self, caller: &Caller) -> Status {
        if caller.operator.is_none() {
            return std::future::pending().await;
        }
        loop {
            tokio::time::sleep(RECHECK_INTERVAL).await;
            if let Err(status) = self.check(caller).await {
                return status;
            }
        }
    }

    async fn check(&self, caller: &Caller) -> Result<(), Status> {
        let Some(operator) = &caller.operator else {
            return caller.permission.check_component(&caller.role).map_err(denied);
        };
        match operator {
            Operator::Named(_) => Box::pin(self.catch_up_with_revocations()).await?,
            // These must work without a quorum, to repair the hub.
            Operator::Shared | Operator::RootHolder => {}
        }
        let key = caller.peer.chain().first().and_then(|certificate| identity::public_key_hash(certificate));
        let key = key.ok_or_else(|| Status::unauthenticated("the client certificate has no key"))?;
        let checked =
            self.replica().read(|state| state.authorize_operator(operator, &key, caller.permission, now_ms()));
        checked.map_err(|why| {
            tracing::info!(target: "audit", actor = %caller.id, permission = ?caller.permission, ?why, "access denied");
            denied(why)
        })
    }

    async fn catch_up_with_revocations(&self) -> Result<(), Status> {
        match tokio::time::timeout(QUORUM_TIMEOUT, self.barrier()).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(Status::unavailable(
                "this node lags or has no quorum, so it cannot check a named credential; hint: to repair the hub, pass \
                 the hub directory to --operator",
            )),
        }
    }
}

fn peer_of<T>(request: &Request<T>) -> Result<&Arc<PeerIdentity>, Status> {
    let peer = request.extensions().get::<ClientIdentity>().and_then(|peer| peer.0.as_ref());
    peer.ok_or_else(|| Status::unauthenticated("a client certificate is required"))
}

fn denied(why: AccessDenied) -> Status {
    Status::permission_denied(why.to_string())
}
