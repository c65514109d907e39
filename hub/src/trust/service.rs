//! The service `HubCertificates`. Every RPC begins by authorizing its caller.

use std::sync::Arc;
use std::time::SystemTime;

use api::hub as pb;
use api::hub::hub_certificates_server::{HubCertificates, HubCertificatesServer};
use hub_client::NODE_TTL;
use hub_state::{Action, Kind, Operator, Permission, State, TokenState};
use identity::{root_hash, unix_ms};
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use super::certify::certify;
use super::node_trust::NodeTrust;
use super::reports;
use super::roots::{Roots, RootsRefusal};
use super::summaries::Receipt;
use crate::node::Node;
use crate::wire;

type Answer<T> = Result<Response<T>, Status>;

/// `HubCertificates` of one node.
pub(crate) struct CertificateService {
    node: Node,
    trust: Arc<NodeTrust>,
}

impl CertificateService {
    /// Room for two roots, a key, and the hashes of 3,000 rotations.
    pub(crate) const REQUEST_MAX: usize = 256 * 1024;

    pub(crate) fn new(node: Node, trust: Arc<NodeTrust>) -> Arc<Self> {
        Arc::new(Self { node, trust })
    }

    pub(crate) fn server(self: Arc<Self>) -> HubCertificatesServer<Self> {
        HubCertificatesServer::from_arc(self).max_decoding_message_size(Self::REQUEST_MAX)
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
        let request = pb::ReportCertificatesRequest { with_clusters: true, ..Default::default() };
        let others = self.trust.peers.reports(&self.node, request).await;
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
        let caller = self.node.authorize(&request, Permission::ActAsAgent).await?;
        let cluster = caller.clone().cluster()?;
        let (mut report, roots) = (request.into_inner(), self.trust.roots());
        let summary = report.summary.take();

        // Only known roots and addresses are kept, which bounds what an agent can make a node store and an operator read.
        let known = roots.roots.iter().map(|root| root_hash(root)).chain(roots.former_issuers.last().cloned());
        let stored: Vec<String> = known.filter(|hash| report.stored_roots.contains(hash)).collect();
        report.stored_roots = hub_client::distinct(&stored);
        let mut addresses = self.node.api_addresses();
        addresses.retain(|address| report.stored_addresses.contains(address));
        report.stored_addresses = addresses;

        // What a copy has stored says nothing about the member.
        let mut receipt = None;
        if caller
            .instance
            .is_none_or(|id| self.node.replica().read(|state| state.check_instance(&cluster, &id).is_ok()))
        {
            receipt = summary.map(|summary| self.trust.summaries.handle_report(&self.node, &cluster, summary));
            self.trust.reports().insert(cluster, report, Instant::now());
        }

        let wants_summary = matches!(receipt, Some(Receipt::Unknown | Receipt::TooFrequent));
        Ok(wire::offering_stream(pb::SyncRootsResponse { roots: Some(roots), wants_summary }))
    }

    async fn list_summaries(&self, request: Request<pb::ListSummariesRequest>) -> Answer<pb::ListSummariesResponse> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.trust.summaries.copy_from_peers(&self.node, &self.trust.peers).await;
        Ok(Response::new(pb::ListSummariesResponse { members: self.trust.summaries.list(&self.node) }))
    }

    async fn renew_operator(&self, request: Request<pb::RenewOperatorRequest>) -> Answer<pb::RenewOperatorResponse> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        if caller.operator != Some(Operator::Shared) {
            return Err(Status::permission_denied(
                "only the shared credential can be renewed\nhint: create a new one with `hubctl credential create`",
            ));
        }
        let issued = certify(&self.trust.identity().roots, &caller, &request.get_ref().csr, &caller.id, NODE_TTL)?;
        self.trust.observe_operator(issued.expires_at_ms);
        tracing::info!(target: "audit", actor = %caller.id, action = "renew-operator", "certificate issued");
        Ok(Response::new(pb::RenewOperatorResponse { chain: issued.chain }))
    }

    async fn list_certificates(
        &self,
        request: Request<pb::ListCertificatesRequest>,
    ) -> Answer<pb::ListCertificatesResponse> {
        self.node.authorize(&request, Permission::Inspect).await?;
        if !request.get_ref().stale {
            self.node.barrier().await?;
        }
        Ok(Response::new(self.gather().await))
    }

    async fn set_roots(&self, request: Request<pb::SetRootsRequest>) -> Answer<pb::SetRootsResponse> {
        let caller = self.node.authorize(&request, Permission::SetRoots).await?;
        let pb::SetRootsRequest { roots, key_pem } = request.into_inner();
        let next = Roots::new(&self.trust.hub, roots.unwrap_or_default(), Some(key_pem));
        let next = next.map_err(|error| Status::invalid_argument(format!("roots: {error:#}")))?;
        let roots = next.hashes();
        let new_issuer = (next.issuer != self.trust.identity().roots.issuer).then(|| root_hash(&next.issuer));
        self.trust.change(|own, now| own.set_roots(next, now)).await.map_err(|error| match error.downcast_ref() {
            Some(RootsRefusal::NotAuthorized) => Status::permission_denied(error.to_string()),
            Some(RootsRefusal::Outdated(_)) => Status::aborted(error.to_string()),
            Some(RootsRefusal::UnknownFiles) => Status::failed_precondition(error.to_string()),
            None => Status::unavailable(format!("{error:#}")),
        })?;
        tracing::info!(target: "audit", actor = %caller.id, action = "set-roots", ?roots, "roots stored");
        if let Some(root) = new_issuer.filter(|_| caller.operator.is_some()) {
            telemetry::spawn(record_rotation(self.node.clone(), caller.id.to_string(), root));
        }
        Ok(Response::new(pb::SetRootsResponse {}))
    }

    async fn report_certificates(
        &self,
        request: Request<pb::ReportCertificatesRequest>,
    ) -> Answer<pb::ReportCertificatesResponse> {
        self.node.authorize(&request, Permission::ActAsNode).await?;
        let pb::ReportCertificatesRequest { with_clusters, with_summaries } = request.into_inner();
        Ok(Response::new(pb::ReportCertificatesResponse {
            node: Some(self.own_certificate()),
            clusters: if with_clusters { self.trust.reports().list(Instant::now()) } else { Vec::new() },
            operator_expires_at_ms: self.trust.operator_not_after().map_or(0, unix_ms),
            summaries: if with_summaries { self.trust.summaries.copies(&self.node) } else { Vec::new() },
            last_backup_seconds: self.node.inner.metrics.last_backup.get(),
        }))
    }
}

/// The roots have changed already, so a hub that cannot record this must not fail or delay the call.
async fn record_rotation(node: Node, actor: String, root: String) {
    if let Err(status) = node.propose(actor, Action::RecordRootRotation { root }).await {
        tracing::warn!(why = status.message(), "the rotation of the root is not in the audit log");
    }
}

fn members(state: &State) -> Vec<String> {
    state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster()).map(ToString::to_string).collect()
}

fn unused_tokens(state: &State) -> Vec<String> {
    let now_ms = unix_ms(SystemTime::now());
    let unused = state.token_states(now_ms).into_iter().filter(|(_, token)| *token == TokenState::Unused);
    unused.map(|(id, _)| id.to_owned()).collect()
}
