//! The service `HubCertificates`. Every RPC begins with the role of its caller.

use std::sync::Arc;
use std::time::SystemTime;

use api::hub as pb;
use api::hub::hub_certificates_server::{HubCertificates, HubCertificatesServer};
use grpc_listener::ClientIdentity;
use hub_client::{NODE_TTL, unix_ms};
use hub_state::{Kind, Role, State, TokenState};
use identity::root_hash;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use super::node_trust::NodeTrust;
use super::reports;
use super::roots::{Roots, RootsRefusal};
use crate::node::{Caller, Node};

/// Room for two roots, a key, and the hashes of 3,000 rotations.
const REQUEST_MAX: usize = 256 * 1024;

type Answer<T> = Result<Response<T>, Status>;

/// `HubCertificates` of one node.
pub(crate) struct CertificateService {
    node: Node,
    trust: Arc<NodeTrust>,
}

impl CertificateService {
    pub(crate) fn server(node: Node, trust: Arc<NodeTrust>) -> HubCertificatesServer<Self> {
        HubCertificatesServer::new(Self { node, trust }).max_decoding_message_size(REQUEST_MAX)
    }

    fn require<T>(&self, request: &Request<T>, roles: &[Role]) -> Result<Caller, Status> {
        let caller = self.node.caller(request)?;
        if roles.contains(&caller.role) { Ok(caller) } else { Err(wrong_role()) }
    }

    fn own_certificate(&self) -> pb::NodeCertificate {
        let own = self.trust.identity();
        pb::NodeCertificate {
            id: self.node.id(),
            expires_at_ms: unix_ms(own.svid.not_after()),
            renews: own.roots.key.is_some(),
            roots: Some(own.roots.public),
            ..Default::default()
        }
    }

    async fn gather(&self) -> pb::ListCertificatesResponse {
        let others = self.trust.peers.reports(&self.node, pb::ReportCertificatesRequest { with_clusters: true }).await;
        let mut nodes = vec![self.own_certificate()];
        let mut reported = self.trust.reports().list(Instant::now());
        for other in others {
            match other.answer {
                Ok(answer) => {
                    nodes.extend(answer.node);
                    reported.extend(answer.clusters);
                }
                Err(error) => nodes.push(pb::NodeCertificate { id: other.id, error, ..Default::default() }),
            }
        }
        let membership = Arc::clone(&self.node.raft().server_metrics().borrow().membership_config);
        for node in &mut nodes {
            node.voter = membership.voter_ids().any(|id| id == node.id);
        }
        nodes.sort_by_key(|node| node.id);
        // One read: a cluster that is joining is either a member or has an unused token.
        let (members, unused_tokens) = self.node.replica().read(|state| (members(state), unused_tokens(state)));
        pb::ListCertificatesResponse { nodes, clusters: reports::newest(members, reported), unused_tokens }
    }
}

#[tonic::async_trait]
impl HubCertificates for CertificateService {
    async fn sync_roots(&self, request: Request<pb::SyncRootsRequest>) -> Answer<pb::SyncRootsResponse> {
        let Role::Agent(cluster) = self.node.caller(&request)?.role else { return Err(wrong_role()) };
        let (mut report, roots) = (request.into_inner(), self.trust.roots());
        // Only known roots are kept, which bounds what an agent can make a node store and an operator read.
        let known = roots.roots.iter().map(|root| root_hash(root)).chain(roots.former_issuers.last().cloned());
        let stored: Vec<String> = known.filter(|hash| report.stored_roots.contains(hash)).collect();
        report.stored_roots = hub_client::distinct(&stored);
        self.trust.reports().insert(cluster, report, Instant::now());
        Ok(Response::new(pb::SyncRootsResponse { roots: Some(roots) }))
    }

    async fn renew_operator(&self, request: Request<pb::RenewOperatorRequest>) -> Answer<pb::RenewOperatorResponse> {
        let caller = self.require(&request, &[Role::Operator])?;
        let (roots, now) = (self.trust.identity().roots, SystemTime::now());
        let peer = request.extensions().get::<ClientIdentity>().and_then(|peer| peer.0.as_ref());
        // Otherwise a leaked credential would outlive the rotation that is meant to end it.
        if !peer.is_some_and(|peer| roots.issued(peer.chain(), now)) {
            return Err(Status::permission_denied(
                "the credential was not issued by the current root\nhint: run `hubctl hub reissue` to create a new \
                 credential",
            ));
        }
        let no_key = "the node does not have the root's key\nhint: run `hubctl hub enable-renewal`";
        let key = roots.key.as_ref().ok_or_else(|| Status::failed_precondition(no_key))?;
        let chain = key.ca.issue(&request.get_ref().csr, &caller.id, NODE_TTL, now);
        let chain = chain.map_err(|error| Status::invalid_argument(format!("csr: {error}")))?;
        self.trust.observe_operator(unix_ms(roots.not_after().min(now + NODE_TTL)));
        tracing::info!(target: "audit", actor = %caller.id, action = "renew-operator", "certificate issued");
        Ok(Response::new(pb::RenewOperatorResponse { chain: chain.iter().map(|der| der.to_vec()).collect() }))
    }

    async fn list_certificates(
        &self,
        request: Request<pb::ListCertificatesRequest>,
    ) -> Answer<pb::ListCertificatesResponse> {
        self.require(&request, &[Role::Operator])?;
        if !request.get_ref().stale {
            self.node.barrier().await?;
        }
        Ok(Response::new(self.gather().await))
    }

    async fn set_roots(&self, request: Request<pb::SetRootsRequest>) -> Answer<pb::SetRootsResponse> {
        let caller = self.require(&request, &[Role::Operator, Role::Hub])?;
        let pb::SetRootsRequest { roots, key_pem } = request.into_inner();
        let next = Roots::new(&self.trust.hub, roots.unwrap_or_default(), Some(key_pem));
        let next = next.map_err(|error| Status::invalid_argument(format!("roots: {error:#}")))?;
        let roots: Vec<String> = next.public.roots.iter().map(|root| root_hash(root)).collect();
        self.trust.change(|own, now| own.set_roots(next, now)).await.map_err(|error| match error.downcast_ref() {
            Some(RootsRefusal::NotAuthorized) => Status::permission_denied(error.to_string()),
            Some(RootsRefusal::Outdated(_)) => Status::aborted(error.to_string()),
            Some(RootsRefusal::UnknownFiles) => Status::failed_precondition(error.to_string()),
            None => Status::unavailable(format!("{error:#}")),
        })?;
        tracing::info!(target: "audit", actor = %caller.id, action = "set-roots", ?roots, "roots stored");
        Ok(Response::new(pb::SetRootsResponse {}))
    }

    async fn report_certificates(
        &self,
        request: Request<pb::ReportCertificatesRequest>,
    ) -> Answer<pb::ReportCertificatesResponse> {
        self.require(&request, &[Role::Hub])?;
        let with_clusters = request.get_ref().with_clusters;
        Ok(Response::new(pb::ReportCertificatesResponse {
            node: Some(self.own_certificate()),
            clusters: if with_clusters { self.trust.reports().list(Instant::now()) } else { Vec::new() },
            operator_expires_at_ms: self.trust.operator_not_after().map_or(0, unix_ms),
        }))
    }
}

fn wrong_role() -> Status {
    Status::permission_denied("the caller's role is not allowed to make this call")
}

fn members(state: &State) -> Vec<String> {
    state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster()).map(ToString::to_string).collect()
}

fn unused_tokens(state: &State) -> Vec<String> {
    let now_ms = unix_ms(SystemTime::now());
    let unused = state.tokens().iter().filter(|(_, token)| token.state(now_ms) == TokenState::Unused);
    unused.map(|(id, _)| id.clone()).collect()
}
