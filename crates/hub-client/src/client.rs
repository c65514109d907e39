//! The client of the hub's API: it uses any node that answers.

mod members;
mod operations;
mod quotas;

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use api::hub::hub_client::HubClient as Rpc;
use api::hub::{
    AddMemberRequest, ClaimPodRangeRequest, CreateTokenRequest, CreateTokenResponse, DrainClusterRequest,
    InstanceClaim, LeaveClusterRequest, ListAuditRequest, ListAuditResponse, ListTokensRequest, ListTokensResponse,
    MembershipChange, MembershipResponse, ReadRequest, ReadResponse, RemoveMemberRequest, RenewLeaseRequest,
    RenewLeaseResponse, RevokeTokenRequest, StatusRequest, StatusResponse, TransactRequest, TransactResponse,
    UndrainClusterRequest,
};
use backoff::Backoff;
use identity::Credentials;
use mesh::model::TrustDomain;
use parking_lot::Mutex;
use tokio::time::Instant;
use tonic::metadata::AsciiMetadataValue;
use tonic::transport::Channel;
use tonic::{Request, Response, Status};

use crate::connection;
use crate::error::{HubError, certificate_rejection, is_retriable};
use crate::instance::INSTANCE_HEADER;
use crate::nodes::{Node, Nodes};
use crate::succession::{Origin, Succession};

/// A call is retried for this long: longer than an election takes.
const DEADLINE: Duration = Duration::from_secs(10);
/// The timeout of one attempt at one node.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(4);
/// Delays after every node was tried once.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(1));
/// The largest message that the client accepts.
const MESSAGE_MAX: usize = 64 * 1024 * 1024;

/// A client of the hub. Clones share connections and the known nodes.
#[derive(Clone)]
pub struct HubClient {
    inner: Arc<Inner>,
    /// How long one call is retried.
    deadline: Duration,
    instance: Option<AsciiMetadataValue>,
}

struct Inner {
    credentials: Credentials,
    hub_trust_domain: TrustDomain,
    /// Never held across an await.
    nodes: Mutex<Nodes>,
    succession: Mutex<Succession>,
}

impl HubClient {
    /// A client for the API listeners at `addresses` (`host:port`) that presents `credentials` and accepts only `hub`
    /// of `hub_trust_domain`. It does not connect yet. Needs a tokio runtime around it.
    pub fn new(
        addresses: Vec<String>,
        credentials: Credentials,
        hub_trust_domain: TrustDomain,
    ) -> Result<Self, HubError> {
        let nodes = Mutex::new(Nodes::new(Vec::new()));
        let inner = Arc::new(Inner { credentials, hub_trust_domain, nodes, succession: Mutex::default() });
        let client = Self { inner, deadline: DEADLINE, instance: None };
        client.set_addresses(addresses)?;
        Ok(client)
    }

    /// The same client with another deadline than 10 s: for callers that should not wait for an election, such as
    /// `hubctl check`.
    #[must_use]
    pub fn with_deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// The same client for one instance of a member. The hub refuses its writes while another instance has the name.
    #[must_use]
    pub fn with_instance(mut self, id: &str) -> Self {
        self.instance = id.parse().ok();
        self
    }

    /// A request that changes what the hub knows of the calling member.
    pub(crate) fn of_instance<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        if let Some(id) = &self.instance {
            request.metadata_mut().insert(INSTANCE_HEADER, id.clone());
        }
        request
    }

    /// Replaces the known nodes. Channels to addresses that stay are kept.
    pub fn set_addresses(&self, addresses: Vec<String>) -> Result<(), HubError> {
        if addresses.is_empty() {
            return Err(HubError::NoAddress);
        }
        let mut all: Vec<Node> = Vec::with_capacity(addresses.len());
        for address in addresses {
            if all.iter().any(|node| node.address == address) {
                continue;
            }
            let known = self.with_nodes(|nodes| nodes.find(&address));
            all.push(match known {
                Some(node) => node,
                None => self.node(address)?,
            });
        }
        self.with_nodes(|nodes| nodes.replace(all));
        Ok(())
    }

    /// Begins the next call with the node at this address, if it is known.
    pub fn prefer(&self, address: &str) {
        self.with_nodes(|nodes| nodes.prefer(address));
    }

    /// The addresses that are known now.
    pub fn addresses(&self) -> Vec<String> {
        self.with_nodes(|nodes| nodes.addresses())
    }

    /// Applies all operations or none; `request_id` makes a retry at another node apply once.
    pub async fn transact(&self, request: TransactRequest) -> Result<TransactResponse, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.transact(self.of_instance(request)).await }).await
    }

    /// Reads the resources that the caller may see.
    pub async fn read(&self, request: ReadRequest) -> Result<ReadResponse, HubError> {
        self.call(request, crate::pages::read).await
    }

    /// Renews the calling cluster's lease; agents only. Updates the addresses from the response.
    pub async fn renew_lease(&self) -> Result<RenewLeaseResponse, HubError> {
        self.claim_lease(None).await
    }

    /// The same, if the instance of the claim has the cluster's name or can get it.
    pub async fn claim_lease(&self, claim: Option<InstanceClaim>) -> Result<RenewLeaseResponse, HubError> {
        let request = RenewLeaseRequest { min_version: api::PROTOCOL_MIN, max_version: api::PROTOCOL_MAX, claim };
        let send = |node: Node, request| async move {
            let response = node.streams.renewals.call(node.channel.clone(), Request::new(request)).await?;
            let RenewLeaseResponse { history_id, revision, hub_addresses, .. } = response.get_ref();
            self.follow(history_id, *revision, hub_addresses).map(|()| response)
        };
        self.call_with_failover(request, send).await.map(|(_, answer)| answer)
    }

    /// Lowers a cluster's share as a destination to zero; for operators, and for the cluster itself.
    pub async fn drain_cluster(&self, request: DrainClusterRequest) -> Result<MembershipChange, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.drain_cluster(self.of_instance(request)).await }).await
    }

    /// Ends a drain.
    pub async fn undrain_cluster(&self, cluster: &str) -> Result<MembershipChange, HubError> {
        let request = UndrainClusterRequest { cluster: cluster.to_owned() };
        self.call(request, |mut rpc, request| async move { rpc.undrain_cluster(self.of_instance(request)).await }).await
    }

    /// Gives a cluster a range for the global addresses of its pods, unless it has one.
    pub async fn claim_pod_range(&self, cluster: &str) -> Result<MembershipChange, HubError> {
        let request = ClaimPodRangeRequest { cluster: cluster.to_owned() };
        self.call(request, |mut rpc, request| async move { rpc.claim_pod_range(self.of_instance(request)).await }).await
    }

    /// One step of leaving; for operators, and for the cluster itself.
    pub async fn leave_cluster(&self, request: LeaveClusterRequest) -> Result<MembershipChange, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.leave_cluster(self.of_instance(request)).await }).await
    }

    /// Makes a join token. A retry may make a second one, which nobody knows and which expires.
    pub async fn create_token(&self, request: CreateTokenRequest) -> Result<CreateTokenResponse, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.create_token(request).await }).await
    }

    /// All join tokens, without their secrets.
    pub async fn list_tokens(&self) -> Result<ListTokensResponse, HubError> {
        self.call(ListTokensRequest {}, |mut rpc, request| async move { rpc.list_tokens(request).await }).await
    }

    /// Makes a token unusable.
    pub async fn revoke_token(&self, id: &str) -> Result<(), HubError> {
        let request = RevokeTokenRequest { id: id.to_owned() };
        self.call(request, |mut rpc, request| async move { rpc.revoke_token(request).await }).await.map(|_| ())
    }

    /// The status of whichever node answers first.
    pub async fn status(&self) -> Result<StatusResponse, HubError> {
        self.call(StatusRequest::default(), |mut rpc, request| async move { rpc.status(request).await }).await
    }

    /// The status of one node, without retries.
    pub async fn status_of(&self, address: &str) -> Result<StatusResponse, HubError> {
        self.request_status_of(address, StatusRequest::default()).await
    }

    /// Returns the status of one node, including what the other hub nodes tell that node about themselves. Does not
    /// retry.
    pub async fn probe_members_from(&self, address: &str) -> Result<StatusResponse, HubError> {
        self.request_status_of(address, StatusRequest { probe_members: true }).await
    }

    async fn request_status_of(&self, address: &str, request: StatusRequest) -> Result<StatusResponse, HubError> {
        let node = match self.with_nodes(|nodes| nodes.find(address)) {
            Some(node) => node,
            None => self.node(address.to_owned())?,
        };
        let mut rpc = rpc(node.channel);
        let within = self.deadline.min(ATTEMPT_TIMEOUT);
        match with_timeout(within, rpc.status(request)).await {
            Ok(response) => Ok(response.into_inner()),
            Err(status) if is_retriable(&status) => {
                Err(HubError::Unreachable { address: node.address, within, source: Box::new(status) })
            }
            Err(status) => Err(HubError::refused(&status)),
        }
    }

    /// The newest `limit` audited writes.
    pub async fn list_audit(&self, limit: u32) -> Result<ListAuditResponse, HubError> {
        self.call(ListAuditRequest { limit }, |mut rpc, request| async move { rpc.list_audit(request).await }).await
    }

    /// Adds a node to the hub.
    pub async fn add_member(&self, request: AddMemberRequest) -> Result<MembershipResponse, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.add_member(request).await }).await
    }

    /// Removes a node from the hub.
    pub async fn remove_member(&self, id: u64) -> Result<MembershipResponse, HubError> {
        let request = RemoveMemberRequest { id };
        self.call(request, |mut rpc, request| async move { rpc.remove_member(request).await }).await
    }

    /// Adopts the hub addresses in an answer. Fails if the answer comes from a hub that has been replaced.
    pub(crate) fn follow(&self, history_id: &[u8], revision: u64, addresses: &[String]) -> Result<(), Status> {
        // The lock is held until the addresses are set, so that a concurrent answer of the replaced hub cannot
        // overwrite them.
        let mut succession = self.inner.succession.lock();
        match succession.observe(history_id, revision) {
            Origin::Predecessor => return Err(Status::unavailable("the node belongs to a hub that has been replaced")),
            Origin::Successor => self.with_nodes(|nodes| nodes.end_watches_except(addresses)),
            Origin::Current => {}
        }

        self.update_addresses(addresses);
        Ok(())
    }

    /// Updates the nodes to the addresses that the hub announced. If one does not parse, the old ones are kept.
    pub(crate) fn update_addresses(&self, addresses: &[String]) {
        if addresses.is_empty() || self.addresses() == addresses {
            return;
        }
        match self.set_addresses(addresses.to_vec()) {
            Ok(()) => tracing::info!(?addresses, "updated the addresses of the hub"),
            Err(error) => tracing::warn!(
                ?addresses,
                error = &error as &dyn std::error::Error,
                "kept the old addresses of the hub"
            ),
        }
    }

    pub(crate) fn avoid(&self, address: &str) {
        self.with_nodes(|nodes| nodes.avoid(address));
    }

    fn node(&self, address: String) -> Result<Node, HubError> {
        let channel = connection::channel(&address, &self.inner.credentials, &self.inner.hub_trust_domain)?;
        Ok(Node::new(address, channel))
    }

    /// Replaces a connection on which nothing arrived for a whole [`ATTEMPT_TIMEOUT`]. After a partition its TCP would
    /// resume only with the next retransmission, which takes up to as long again as the partition lasted; new
    /// connections are attempted until one succeeds.
    fn reconnect(&self, unresponsive: &Node) {
        match self.node(unresponsive.address.clone()) {
            Ok(node) => self.with_nodes(|nodes| nodes.replace_channel(unresponsive, node)),
            Err(error) => {
                tracing::warn!(
                    address = unresponsive.address,
                    %error,
                    "cannot reconnect; keeping the unresponsive connection"
                )
            }
        }
    }

    /// Whether the caller is a cluster, rather than an operator or a hub node.
    fn is_of_cluster(&self) -> bool {
        let svid = self.inner.credentials.watch_svid().borrow().clone();
        svid.is_some_and(|svid| *svid.id().trust_domain() != self.inner.hub_trust_domain)
    }

    fn with_nodes<T>(&self, f: impl FnOnce(&mut Nodes) -> T) -> T {
        f(&mut self.inner.nodes.lock())
    }

    async fn call<Q, A, F>(&self, request: Q, send: impl Fn(Rpc<Channel>, Q) -> F) -> Result<A, HubError>
    where
        Q: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        self.call_service(request, |channel, request| send(rpc(channel), request)).await
    }

    /// A call of any service on the API listener.
    pub(crate) async fn call_service<Q, A, F>(&self, request: Q, send: impl Fn(Channel, Q) -> F) -> Result<A, HubError>
    where
        Q: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        let send = |node: Node, request| send(node.channel, request);
        self.call_with_failover(request, send).await.map(|(_, answer)| answer)
    }

    /// Tries node after node, beginning with the last good one, until one answers, one rejects or the deadline passes.
    pub(crate) async fn call_with_failover<Q, A, F>(
        &self,
        request: Q,
        send: impl Fn(Node, Q) -> F,
    ) -> Result<(Node, A), HubError>
    where
        Q: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        let end = Instant::now() + self.deadline;
        let mut backoff = BACKOFF;
        // A rejection is retried too: a node that is behind does not know a cluster that has just joined.
        let mut rejection = None;
        loop {
            let round = self.with_nodes(|nodes| (0..nodes.count()).filter_map(|i| nodes.at(i)).collect::<Vec<_>>());
            let mut last = None;
            for node in round {
                let left = end.saturating_duration_since(Instant::now()).min(ATTEMPT_TIMEOUT);
                let started = Instant::now();
                match with_timeout(left, send(node.clone(), request.clone())).await {
                    Ok(response) => {
                        self.prefer(&node.address);
                        return Ok((node, response.into_inner()));
                    }
                    Err(status) if is_retriable(&status) => {
                        tracing::debug!(address = node.address, %status, "hub node did not respond");
                        self.avoid(&node.address);
                        if started.elapsed() >= ATTEMPT_TIMEOUT && node.connected_since.connected_before(started) {
                            self.reconnect(&node);
                        }
                        if self.is_of_cluster() {
                            rejection = certificate_rejection(&status, &node.address).or(rejection);
                        }
                        last = Some((node.address, status));
                    }
                    Err(status) => return Err(HubError::refused(&status)),
                }
                if Instant::now() >= end {
                    break;
                }
            }
            let (address, status) = last.ok_or(HubError::NoAddress)?;
            let delay = backoff.next_delay(&mut rand::rng());
            if Instant::now() + delay >= end {
                return Err(match rejection {
                    Some(error) => error,
                    None => HubError::Unreachable { address, within: self.deadline, source: Box::new(status) },
                });
            }
            tokio::time::sleep(delay).await;
        }
    }
}

pub(crate) fn rpc(channel: Channel) -> Rpc<Channel> {
    Rpc::new(channel).max_decoding_message_size(MESSAGE_MAX)
}

/// Limits the duration of a call, including the connection setup, which a gRPC deadline does not.
async fn with_timeout<A>(
    within: Duration,
    answer: impl Future<Output = Result<Response<A>, Status>>,
) -> Result<Response<A>, Status> {
    match tokio::time::timeout(within, answer).await {
        Ok(answer) => answer,
        Err(_) => Err(Status::deadline_exceeded(format!("no response within {} ms", within.as_millis()))),
    }
}

#[cfg(test)]
mod tests;
