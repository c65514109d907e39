//! HTTP connections that the workload has opened to one pod of a headless Service (ADR 45).
//!
//! The sidecar accepts such a connection and answers its pings, so the pod looks alive. These steps give the client the network
//! errors by which it picks another pod.

use std::time::Instant;

use http::Response;
use mesh::model::ClusterName;
use mesh::request::{ClientChoice, RouteDecision};
use tokio_util::sync::CancellationToken;

use super::targets::attempt::targets;
use super::{Engine, TargetKey};
use crate::http::body::{self, Body};
use crate::http::serve::Reset;
use crate::transport::health::SharedHealth;

/// One such connection. Each of its requests has it as an extension.
#[derive(Clone)]
pub(crate) struct PodConnection {
    /// The health of the pod.
    health: SharedHealth,
    /// `None` for the local cluster.
    cluster: Option<ClusterName>,
    /// Closes the connection once its other requests have ended.
    closing: CancellationToken,
}

impl PodConnection {
    /// `None` unless `decision`, which is that of the connection, leads to a pod that the client has chosen.
    pub(super) fn of(engine: &Engine, decision: &RouteDecision) -> Option<Self> {
        let pod = targets(decision).next().filter(|_| decision.client_choice == Some(ClientChoice::Pod))?;
        Some(Self {
            health: engine.health.entry(&TargetKey::of(decision, pod)?),
            cluster: pod.cluster().cloned(),
            closing: CancellationToken::new(),
        })
    }

    /// Whether an earlier connection to the pod has been reset, and the pod has not been reached since.
    pub(super) fn follows_reset(&self) -> bool {
        self.health.lock().has_reset_client(Instant::now())
    }

    /// Closes the connection, and returns what stands for the response to a request that the pod has not got.
    pub(super) fn reset(&self, reset: Reset) -> Response<Body> {
        self.health.lock().record_client_reset();
        self.closing.cancel();

        let mut response = Response::new(body::empty());
        response.extensions_mut().insert(reset);
        response
    }

    /// Resolves when the connection should close: after a reset, or when the pod's cluster becomes lost.
    pub(super) async fn until_closing(&self, engine: &Engine) {
        let gateways = &engine.remote_dialer.gateways;
        let is_lost = || self.cluster.as_ref().is_some_and(|cluster| gateways.lost_clusters().contains(cluster));

        // A client that reconnects to a lost pod is not sent away again, because other pods may serve its requests.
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
        self.closing.run_until_cancelled(becomes_lost).await;
    }
}
