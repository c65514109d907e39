//! Learns from flows which remote gateways cannot reach their pods, and checks those gateways until they can.

use std::sync::Arc;
use std::time::Instant;

use api::tunnel::{Header, Reply, reply};
use mesh::model::Denial;
use mesh::timers::{ANSWER_TIMEOUT, GATEWAY_CHECK_INTERVAL, SLOW_ANSWER};
use mesh::transport::{FlowClass, RemotePods};
use proxy::transport::tunnel;
use tokio::io::AsyncWriteExt;
use tokio::time::{sleep, timeout};

use super::{Connection, FlowRequirements, Paths};

impl Paths {
    /// Waits for the answer to a flow, and records a failure meanwhile if it is slow. `None`: a flow that `may_move` should try
    /// another gateway.
    pub(crate) async fn await_answer<F: Future + Unpin>(
        &self,
        requirements: FlowRequirements<'_>,
        connection: &Connection,
        may_move: bool,
        mut answer: F,
    ) -> Option<F::Output> {
        if let Ok(answered) = timeout(SLOW_ANSWER + connection.rtt() * 4, &mut answer).await {
            return Some(answered);
        }
        let now = Instant::now();
        // A silent connection says nothing about the pods behind it.
        if !connection.is_suspect(now) {
            self.record_failure(requirements.pods, connection);
            let failing = self.reachability().failing(requirements.pods, now);
            let is_promising =
                |name: &str| name != connection.labels().remote_gateway && failing.iter().all(|it| it != name);
            if may_move && matches!(self.best_connection(requirements, &[], now, is_promising), Some((_, false))) {
                return None;
            }
        }
        Some(answer.await)
    }

    /// The gateway behind a connection has not reached the pods.
    pub(crate) fn record_failure(&self, pods: &RemotePods, connection: &Connection) {
        self.reachability().record_failure(pods, &connection.labels().remote_gateway, Instant::now());
    }

    /// The gateway behind a connection has accepted the flow with this header.
    pub(crate) fn record_success(self: &Arc<Self>, pods: &RemotePods, connection: &Connection, header: &Header) {
        let failed = self.reachability().record_success(pods, &connection.labels().remote_gateway, Instant::now());
        for gateway in failed {
            telemetry::spawn(check(
                Arc::clone(self),
                pods.clone(),
                gateway,
                Header { is_move: false, ..header.clone() },
            ));
        }
    }

    /// Opens a flow without any bytes, so that no client has to wait for the result. `None`: it was not denied.
    async fn denial_of(&self, pods: &RemotePods, gateway: &str, header: &Header) -> Option<Denial> {
        let since = Instant::now();
        let requirements = FlowRequirements { pods, class: FlowClass::Small, since, denied_by: &[] };
        let (connection, _) = self.best_connection(requirements, &[], since, |name| name == gateway)?;
        let mut io = connection.open().await.ok()?;
        io.write_all(&tunnel::to_frame(header).ok()?).await.ok()?;
        match tunnel::read_frame::<Reply, _>(&mut io).await.ok()?.reply? {
            reply::Reply::Denied(denied) => Denial::from_wire(&denied.reason),
            reply::Reply::Accepted(_) => None,
        }
    }
}

async fn check(paths: Arc<Paths>, pods: RemotePods, gateway: String, header: Header) {
    let mut is_reported = false;
    loop {
        let denial = timeout(ANSWER_TIMEOUT, paths.denial_of(&pods, &gateway, &header)).await;
        if denial != Ok(Some(Denial::EndpointUnreachable)) {
            return paths.reachability().forget(&pods, &gateway);
        }
        if !paths.reachability().confirm(&pods, &gateway, Instant::now()) {
            return;
        }
        if !std::mem::replace(&mut is_reported, true) {
            tracing::warn!(
                cluster = %pods.cluster,
                gateway,
                service = %pods.service,
                "a remote gateway cannot reach pods that another gateway reaches; hint: check its node and NetworkPolicies"
            );
        }
        sleep(GATEWAY_CHECK_INTERVAL).await;
    }
}
