//! The gRPC service that grants the tokens of shared rate limits (ADR 37).

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use api::rate_limit::rate_limits_server::{RateLimits, RateLimitsServer};
use api::rate_limit::{self as wire, ExchangeRequest, ExchangeResponse};
use grpc_listener::ClientIdentity;
use mesh::model::SpiffeId;
use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use rate_limit::{BucketId, Grant, REQUESTS_PER_CALL, SharedBuckets, TokenRequest};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use super::responses::{self, Responses};
use super::shared_limits::Enforcer;
use super::snapshot::{Peer, Snapshot};
use crate::kind::Kind;
use crate::types::Role;

/// Room for a full call about limits with the longest names, in bytes.
const MAX_MESSAGE: usize = REQUESTS_PER_CALL * 640;
/// A stream may make 2,000 calls per second. A busier proxy then puts more buckets into each.
const TIME_PER_CALL: Duration = Duration::from_micros(500);
/// A stream may ask about 100,000 buckets per second.
const TIME_PER_BUCKET: Duration = Duration::from_micros(10);
/// How far a stream may be ahead of that pace.
const PACE_BURST: Duration = Duration::from_millis(100);

/// The agent that has the buckets.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum BucketHolder {
    /// This agent.
    This,
    /// The agent with this discovery address.
    Other(SocketAddr),
    /// No agent, or one whose address is unknown.
    #[default]
    Unknown,
}

/// Grants tokens; clones share the buckets.
#[derive(Debug, Clone)]
pub struct RateLimitServer {
    snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    holder: watch::Receiver<BucketHolder>,
    draining: CancellationToken,
    buckets: Arc<Mutex<SharedBuckets>>,
    calls: Counter,
    bucket_count: Gauge,
    evictions: Counter,
}

impl RateLimitServer {
    /// A server for the limits in these snapshots. Its streams end with `draining`.
    pub fn new(
        snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
        holder: watch::Receiver<BucketHolder>,
        draining: CancellationToken,
        registry: &telemetry::Registry,
    ) -> Self {
        Self {
            snapshots,
            holder,
            draining,
            buckets: Arc::default(),
            calls: registry.make("isthmus_agent_rate_limit_calls", "Calls of proxies for tokens of shared rate limits"),
            bucket_count: registry.make("isthmus_agent_rate_limit_buckets", "Buckets of shared rate limits in memory"),
            evictions: registry.make(
                "isthmus_agent_rate_limit_evictions",
                "Buckets of shared rate limits that were dropped for lack of room, and so refilled early",
            ),
        }
    }

    /// The tonic service. It needs connections from [`super::accept_mtls`].
    pub fn into_service(self) -> RateLimitsServer<Self> {
        RateLimitsServer::new(self).max_decoding_message_size(MAX_MESSAGE)
    }

    async fn serve(
        &self,
        identity: SpiffeId,
        mut calls: Streaming<ExchangeRequest>,
        answers: &responses::Sender<ExchangeResponse>,
    ) -> Result<(), Status> {
        let Some(ExchangeRequest { node, .. }) = calls.message().await? else { return Ok(()) };
        let node = node.parse().map_err(|error| Status::invalid_argument(format!("{error}")))?;
        let peer = Peer::admit(identity, node).map_err(|error| Status::permission_denied(error.to_string()))?;
        let send = |answer| async { answers.send(Box::new(Ok(answer))).await.map_err(|_| Status::cancelled("")) };
        // Before its first snapshot, the agent would call every limit unknown.
        self.snapshots.clone().wait_for(Option::is_some).await.map(drop).map_err(|_| Status::cancelled(""))?;
        let mut holders = self.holder.clone();
        let holder = *holders.borrow_and_update();
        match holder {
            BucketHolder::This => send(ExchangeResponse::default()).await?,
            BucketHolder::Other(address) => {
                return send(ExchangeResponse { grants: Vec::new(), redirect: address.to_string() }).await;
            }
            BucketHolder::Unknown => {
                return Err(Status::unavailable("no agent that shares rate limits holds the Lease"));
            }
        }
        let mut paced_until = Instant::now();
        loop {
            let call = tokio::select! {
                biased;
                Ok(()) = holders.changed() => return Ok(()),
                call = calls.message() => call?,
            };
            let Some(ExchangeRequest { buckets, .. }) = call else { return Ok(()) };
            if buckets.len() > REQUESTS_PER_CALL {
                return Err(Status::invalid_argument(format!("a call may have at most {REQUESTS_PER_CALL} buckets")));
            }
            paced_until = paced_until.max(Instant::now()) + TIME_PER_CALL + TIME_PER_BUCKET * buckets.len() as u32;
            send(ExchangeResponse { grants: self.grant(&peer, buckets), redirect: String::new() }).await?;
            if paced_until > Instant::now() + PACE_BURST {
                tokio::time::sleep_until(paced_until - PACE_BURST).await;
            }
        }
    }

    fn grant(&self, peer: &Peer, requests: Vec<wire::TokenRequest>) -> Vec<wire::Grant> {
        let snapshot = self.snapshots.borrow().clone().unwrap_or_default();
        let enforcer = enforcer(peer, &snapshot);
        let mut buckets = self.buckets.lock();
        let now = Instant::now().into_std();
        let grant = |wire::TokenRequest { limit, key, wanted, returned }| {
            let (rate, proxies) = snapshot.shared_limits.get(&limit, enforcer.as_ref()?)?;
            let request = TokenRequest { bucket: BucketId { limit, key: key.try_into().ok()? }, wanted, returned };
            let Grant { tokens, left } = buckets.grant(&request, rate, proxies, now);
            Some(wire::Grant { known: true, tokens, left })
        };
        let grants = requests.into_iter().map(grant).map(Option::unwrap_or_default).collect();
        self.calls.inc();
        self.bucket_count.set(buckets.count() as i64);
        self.evictions.inc_by(buckets.take_evictions());
        grants
    }
}

/// A proxy gets tokens only for the limits in configuration that it may see.
fn enforcer(peer: &Peer, snapshot: &Snapshot) -> Option<Enforcer> {
    let pod = peer.node.workload.clone();
    match peer.node.role {
        Role::Gateway => Some(Enforcer::Gateways(pod)),
        _ => peer.may_see(snapshot, Kind::Workload, &pod).then_some(Enforcer::Own(pod)),
    }
}

#[tonic::async_trait]
impl RateLimits for RateLimitServer {
    type ExchangeStream = Responses<ExchangeResponse>;

    async fn exchange(
        &self,
        request: Request<Streaming<ExchangeRequest>>,
    ) -> Result<Response<Self::ExchangeStream>, Status> {
        let client = request.extensions().get::<ClientIdentity>().and_then(|client| client.0.clone());
        let client = client.ok_or_else(|| Status::unauthenticated("a client certificate is required"))?;
        let (answers, stream) = responses::channel(1);
        let server = self.clone();
        telemetry::spawn(self.draining.clone().run_until_cancelled_owned(async move {
            if let Err(status) = server.serve(client.id.clone(), request.into_inner(), &answers).await {
                let _proxy_left = answers.send(Box::new(Err(status))).await;
            }
        }));
        Ok(Response::new(stream))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_proxies_that_enforce_a_limit_get_its_tokens() {
        let object = json!({"kind": "RateLimitPolicy", "namespace": "shop", "name": "quota"});
        let origin = json!({"object": object, "path": "spec.limits[0]", "name": "keys"});
        let limit = json!({"origin": origin, "requests": 9, "per": 60_000, "burst": 9, "shared": {"timeout": 20}});
        let config = serde_json::from_value(json!({"inbound": {"limits": [limit]}})).unwrap();
        let identity = |account: &str| format!("spiffe://east.demo/ns/{account}").parse::<SpiffeId>().unwrap();
        let tokens = |snapshot: &Snapshot, account, node: &str| {
            let snapshots = watch::channel(Some(Arc::new(snapshot.clone()))).1;
            let registry = telemetry::Registry::new("agent");
            let holder = watch::channel(BucketHolder::This).1;
            let server = RateLimitServer::new(snapshots, holder, CancellationToken::new(), &registry);
            let request =
                wire::TokenRequest { limit: "shop/quota/keys".into(), key: vec![0; 16], wanted: 50, returned: 50 };
            server.grant(&Peer::admit(identity(account), node.parse().unwrap()).unwrap(), vec![request])[0].tokens
        };
        let mut snapshot = Snapshot::default();
        snapshot.set_owner("shop/api-0", Some(identity("shop/sa/api")));
        snapshot.set_owner("shop/web-0", Some(identity("shop/sa/web")));
        snapshot.shared_limits.set(Enforcer::Own("shop/api-0".into()), Some(&config));
        assert_eq!(tokens(&snapshot, "shop/sa/api", "sidecar~shop/api-0"), 9);
        assert_eq!(tokens(&snapshot, "shop/sa/web", "sidecar~shop/web-0"), 0);
        assert_eq!(tokens(&snapshot, "shop/sa/web", "sidecar~shop/api-0"), 0);
        assert_eq!(tokens(&snapshot, "isthmus-system/sa/gateway", "gateway~shop/api-0"), 0);

        snapshot.shared_limits.set(Enforcer::Own("shop/api-0".into()), None);
        assert_eq!(snapshot.shared_limits, Snapshot::default().shared_limits);
        snapshot.shared_limits.set(Enforcer::Gateways("shop/old-0".into()), Some(&config));
        assert_eq!(tokens(&snapshot, "isthmus-system/sa/gateway", "gateway~isthmus-system/gateway-0"), 9);
        assert_eq!(tokens(&snapshot, "shop/sa/api", "sidecar~shop/api-0"), 0);
    }
}
