//! HTTP connections that the workload has opened to one pod of a headless Service (ADR 45).
//!
//! The sidecar accepts such a connection and answers its pings, so the pod looks alive. These steps give the client the network
//! errors by which it picks another pod.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use http::{Request, Response, Version};
use mesh::model::{ClusterName, ServiceName};
use mesh::request::{ClientChoice, ClusterReach, DNS_TTL, RouteDecision};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::targets::attempt::targets;
use super::{Engine, TargetKey};
use crate::http::body::{self, Body};
use crate::http::serve::Reset;
use crate::transport::health::SharedHealth;

/// How long DNS can still omit the pods of a cluster that has returned.
const DNS_DELAY: Duration = Duration::from_secs(DNS_TTL as u64 + 1);

/// An HTTP connection of the workload to one pod of a headless Service. Each request on the connection carries this
/// value as an extension.
#[derive(Clone)]
pub(crate) struct PodConnection {
    /// The health of the pod.
    health: SharedHealth,
    /// The cluster of the pod; `None` for the local cluster.
    cluster: Option<ClusterName>,
    service: ServiceName,
    is_http2: Arc<AtomicBool>,
    /// Cancelled to close the connection once its other requests have ended.
    closing: CancellationToken,
}

impl PodConnection {
    /// Creates the state for a connection from the connection's route decision. Returns `None` unless `decision` leads
    /// to a pod that the client has chosen.
    pub(super) fn of(engine: &Engine, decision: &RouteDecision) -> Option<Self> {
        let pod = targets(decision).next().filter(|_| decision.client_choice == Some(ClientChoice::Pod))?;
        Some(Self {
            health: engine.health.entry(&TargetKey::of(decision, pod)?),
            cluster: pod.cluster().cloned(),
            service: decision.service.clone()?,
            is_http2: Arc::default(),
            closing: CancellationToken::new(),
        })
    }

    /// Adds the connection to the extensions of one of its requests, and notes the request's HTTP version.
    pub(super) fn attach(&self, request: &mut Request<Body>) {
        self.is_http2.store(request.version() == Version::HTTP_2, Ordering::Relaxed);
        request.extensions_mut().insert(self.clone());
    }

    /// Whether an earlier connection to the pod has been reset, and the pod has not been reached since.
    pub(super) fn follows_reset(&self) -> bool {
        self.health.lock().has_reset_client(Instant::now())
    }

    /// Starts to close the connection after a request has failed to reach the pod. Returns a placeholder response,
    /// which the listener turns into a network error.
    pub(super) fn reset(&self, reset: Reset) -> Response<Body> {
        self.health.lock().record_client_reset();
        self.closing.cancel();

        let mut response = Response::new(body::empty());
        response.extensions_mut().insert(reset);
        response
    }

    /// Resolves when the connection should close: after a reset, when the pod's cluster becomes lost, or when other pods return.
    pub(super) async fn until_closing(&self, engine: &Engine) {
        let gateways = &engine.remote_dialer.gateways;
        let is_lost = || self.cluster.as_ref().is_some_and(|it| gateways.reach(it) == ClusterReach::Lost);

        // Only a new loss closes the connection. A client that reconnects to a lost pod keeps its connection, because
        // other pods may serve its requests.
        let becomes_lost = async {
            let mut reports = gateways.loss_reports();
            let mut was_lost = is_lost();
            while reports.changed().await.is_ok() {
                let is_lost = is_lost();
                if is_lost && !was_lost {
                    return;
                }
                was_lost = is_lost;
            }
        };
        tokio::select! {
            () = self.closing.cancelled() => {}
            () = becomes_lost => {}
            () = self.until_pods_return(engine) => {}
        }
    }

    /// Resolves when DNS lists the pods of a previously lost cluster again. Never resolves for an HTTP/1 connection.
    ///
    /// A gRPC client resolves its name only when a connection ends, so it would otherwise never find those pods. GOAWAY
    /// fails no request, but closing an HTTP/1 connection can.
    async fn until_pods_return(&self, engine: &Engine) {
        let gateways = &engine.remote_dialer.gateways;
        let lost_exporters = || {
            let view = engine.view();
            let mut lost = gateways.lost_clusters();
            lost.retain(|cluster| view.services.get(&self.service).is_some_and(|it| it.imports.contains_key(cluster)));
            lost
        };

        let mut reports = gateways.loss_reports();
        loop {
            let lost = lost_exporters();
            if lost.is_empty() {
                // The engine holds the sender.
                let _never_closed = reports.changed().await;
                continue;
            }

            // Stay connected to the gateways. Without remote requests, those connections would close.
            gateways.follow_reports(&engine.view());
            sleep(DNS_DELAY).await;
            if !lost.is_subset(&lost_exporters()) && self.is_http2.load(Ordering::Relaxed) {
                return sleep(DNS_DELAY).await;
            }
        }
    }
}
