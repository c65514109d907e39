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

/// How often a flow leaves a doubted connection. False alarms must not use up its attempts.
const MOVES_ON_DOUBT: usize = 2;

impl Paths {
    /// Waits for the answer to a flow on its `attempt`, which counts from 0. `None`: the flow should try another connection.
    pub(crate) async fn await_answer<F: Future + Unpin>(
        &self,
        requirements: FlowRequirements<'_>,
        connection: &Connection,
        attempt: usize,
        answer: F,
    ) -> Option<F::Output> {
        tokio::select! {
            biased;
            answered = answer => Some(answered),
            () = self.until_outdone(requirements, connection), if attempt < MOVES_ON_DOUBT => None,
            () = self.until_pods_are_slow(requirements, connection, attempt == 0) => None,
        }
    }

    /// Resolves when a connection is doubted, and another one to its cluster is not.
    async fn until_outdone(&self, requirements: FlowRequirements<'_>, connection: &Connection) {
        let mut states = self.context.reports.states();
        let is_allowed = |name: &str| requirements.denied_by.iter().all(|it| it != name);
        let has_better =
            || matches!(self.best_connection(requirements, &[], Instant::now(), is_allowed), Some((_, false)));

        // The sender lives as long as `self`.
        while states.changed().await.is_ok() && !(connection.is_doubted() && has_better()) {}
    }

    /// Records a failure when the gateway takes long to reach the pods. Then resolves if the flow `may_move`, and another
    /// gateway is more promising.
    async fn until_pods_are_slow(&self, requirements: FlowRequirements<'_>, connection: &Connection, may_move: bool) {
        sleep(SLOW_ANSWER + connection.rtt() * 4).await;

        // A silent connection says nothing about the pods behind it.
        if !connection.is_doubted() {
            let now = Instant::now();
            self.record_failure(requirements.pods, connection);
            let failing = self.reachability().failing(requirements.pods, now);
            let is_promising =
                |name: &str| name != connection.labels().remote_gateway && failing.iter().all(|it| it != name);
            if may_move && matches!(self.best_connection(requirements, &[], now, is_promising), Some((_, false))) {
                return;
            }
        }
        std::future::pending().await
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
