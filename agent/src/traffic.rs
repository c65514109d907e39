//! Receives the traffic reports of proxies, and serves their sums on the admin listener (ADR 22).

mod pace;
mod reach;
mod rows;
mod store;
mod tenant;

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use admin_api::live::{EdgeCounts, GetHistory, GetTraffic, Observer, REPORT_SECONDS};
use api::traffic::traffic_server::{Traffic, TrafficServer};
use api::traffic::{ReportRequest, ReportResponse};
use discovery::traffic::{EDGES_PER_REPORT, REPORT_BYTES_MAX, from_wire};
use grpc_listener::ClientIdentity;
use mesh::model::{ClusterName, SpiffeId};
use serde::Serialize;
use telemetry::Admin;
use tokio::sync::{Mutex, Semaphore, watch};
use tonic::{Request, Response, Status};

pub(crate) use reach::GatewayReach;
use store::Store;

/// The recent traffic of this agent's proxies; clones share it.
#[derive(Clone)]
pub(crate) struct RecentTraffic {
    cluster: ClusterName,
    store: Arc<Mutex<Store>>,
    reach: watch::Sender<GatewayReach>,
    /// Anyone may query, so queries take turns: they use one core at most, and a report waits for one query at most.
    queries: Arc<Semaphore>,
    /// The time at the start, by the monotonic clock and in Unix seconds. The store's time must never go back.
    started: (Instant, f64),
}

impl RecentTraffic {
    pub(crate) fn new(cluster: ClusterName) -> Self {
        let unix = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let store = Arc::new(Mutex::new(Store::new(unix.as_secs(), store::BUDGET)));
        Self {
            cluster,
            store,
            reach: watch::Sender::new(GatewayReach::default()),
            queries: Arc::new(Semaphore::new(1)),
            started: (Instant::now(), unix.as_secs_f64()),
        }
    }

    pub(crate) fn reach(&self) -> watch::Receiver<GatewayReach> {
        self.reach.subscribe()
    }

    /// The tonic service. It needs connections with a TLS identity.
    pub(crate) fn service(&self) -> TrafficServer<Self> {
        TrafficServer::new(self.clone()).max_decoding_message_size(REPORT_BYTES_MAX)
    }

    /// Adds the routes that serve the sums.
    pub(crate) fn serve_on(&self, admin: Admin) -> Admin {
        let (traffic, history) = (self.clone(), self.clone());
        admin
            .encoded_document(move |GetTraffic { window }| {
                traffic.clone().query(move |store, now| store.traffic(window, now))
            })
            .encoded_document(move |GetHistory { service }| {
                history.clone().query(move |store, now| store.history(service.as_deref(), now))
            })
    }

    /// The answer as JSON text. With thousands of edges, a tree of JSON values would be larger than the store.
    async fn query<T: Serialize>(self, ask: impl FnOnce(&mut Store, u64) -> T + Send + 'static) -> String {
        let turn = Arc::clone(&self.queries).acquire_owned().await;
        let mut store = Arc::clone(&self.store).lock_owned().await;
        let answer = tokio::task::spawn_blocking(move || {
            let (_turn, answer) = (turn, ask(&mut store, self.now()));
            drop(store);
            serde_json::to_string(&answer).ok()
        });
        answer.await.ok().flatten().unwrap_or_else(|| r#"{"error": "the query failed"}"#.to_owned())
    }

    fn now(&self) -> u64 {
        (self.started.1 + self.started.0.elapsed().as_secs_f64()) as u64
    }
}

#[tonic::async_trait]
impl Traffic for RecentTraffic {
    async fn report(&self, request: Request<ReportRequest>) -> Result<Response<ReportResponse>, Status> {
        let client = request.extensions().get::<ClientIdentity>().and_then(|client| client.0.clone());
        let client = client.ok_or_else(|| Status::unauthenticated("a client certificate is required"))?;
        let ReportRequest { edges, reach } = request.into_inner();
        if edges.len() > EDGES_PER_REPORT {
            return Err(Status::invalid_argument(format!("a report may have at most {EDGES_PER_REPORT} edges")));
        }
        let edges = edges.into_iter().filter_map(from_wire).filter_map(|edge| vouch(edge, &client.id, &self.cluster));
        let mut store = self.store.lock().await;
        store.record(client.id.namespace().as_str(), edges, self.now());
        let mut seconds = store.report_seconds();
        if let Some(reach) = reach.filter(|_| client.id.is_system("gateway")) {
            // Gateways are few, and a cluster that has restarted waits until its old gateways are reported as gone.
            seconds = REPORT_SECONDS;
            self.reach.send_modify(|known| known.handle_report(reach, Duration::from_secs(seconds), Instant::now()));
        }
        Ok(Response::new(ReportResponse { interval_seconds: seconds.try_into().unwrap_or_default() }))
    }
}

/// Replaces the reporter's claims about its own end with what its certificate proves. East-west gateways serve
/// unmeshed workloads of any namespace, and only they have paths.
fn vouch(mut reported: EdgeCounts, reporter: &SpiffeId, cluster: &ClusterName) -> Option<EdgeCounts> {
    let is_gateway = reporter.is_system("gateway");
    let own = match reported.edge.observer {
        Observer::Gateway if !is_gateway => return None,
        Observer::Client | Observer::Gateway => &mut reported.edge.source,
        Observer::Server => &mut reported.edge.destination,
    };
    cluster.as_str().clone_into(&mut own.cluster);
    if !is_gateway {
        reporter.namespace().as_str().clone_into(&mut own.namespace);
    }
    Some(reported)
}

#[cfg(test)]
mod tests;
