//! A new east-west gateway holds up a rollout until the clusters that reach the other gateways reach it too (ADR 34). It serves
//! flows meanwhile.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use mesh::model::{ClusterName, LocalGateway};
use mesh::transport::{Callers, awaited_callers};
use proxy::hbone::Settings;
use proxy::transport::pool::local::{self, LocalKey};
use tokio::time::{Instant, sleep, timeout};

use crate::flows::context::Context;
use crate::flows::source::CALLERS;

/// The delay between two rounds of asking the other gateways for their callers.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long another gateway may take to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the gateway waits before it logs a warning. Other clusters dial within three seconds once they can reach
/// it.
const SLOW: Duration = Duration::from_secs(10);

/// Waits until every cluster that reaches another local gateway also reaches this one, for at most `wait_max`.
pub(crate) async fn until_reached(context: &Context, wait_max: Duration) {
    if context.paths.context().tunnel.outbound_only {
        return;
    }

    let began = Instant::now();
    let mut reported = BTreeSet::new();
    loop {
        let clusters = awaited(context).await;
        if clusters.is_empty() {
            return tracing::info!("no other cluster depends on the other gateways alone");
        }

        let hint = "check the load balancer of this gateway, and its firewall rules";
        let names = clusters.iter().map(ClusterName::as_str).collect::<Vec<_>>().join(", ");
        if began.elapsed() >= wait_max {
            return tracing::error!(hint, "{names} cannot reach this gateway, but it no longer holds up the rollout");
        }
        if began.elapsed() >= SLOW && reported != clusters {
            tracing::warn!(hint, "waiting for a connection from {names}, for at most {} s", wait_max.as_secs());
            reported = clusters;
        }
        sleep(INTERVAL).await;
    }
}

/// The clusters that reach another local gateway, but not this one.
pub(crate) async fn awaited(context: &Context) -> BTreeSet<ClusterName> {
    let view = context.current_view();
    let others = view.gateways.values().filter(|gateway| gateway.name != context.name);
    let of_others = join_all(others.map(|gateway| async {
        let answer = timeout(ANSWER_TIMEOUT, ask(context, gateway)).await;
        answer.ok().flatten().map_or(Callers::Unknown, Callers::Known)
    }));

    let of_others = of_others.await;
    awaited_callers(&view, &context.callers(), &of_others)
}

async fn ask(context: &Context, gateway: &LocalGateway) -> Option<BTreeSet<ClusterName>> {
    let key = LocalKey { address: gateway.hbone_address, expected: gateway.identity.clone() };
    let dialer = dial::Dialer::unmarked();
    let peer = (&key, gateway.name.as_str());
    let connecting = local::connect(dialer, &context.credentials, peer, ANSWER_TIMEOUT, None, Settings::default());
    let connection = Box::pin(connecting).await.ok()?;

    let response = connection.client.get(CALLERS).await.ok().filter(|response| response.status().is_success())?;
    let mut body = response.into_body();
    let mut text = Vec::new();
    while let Some(data) = body.data().await {
        let data = data.ok()?;
        body.flow_control().release_capacity(data.len()).ok()?;
        text.extend_from_slice(&data);
    }

    str::from_utf8(&text).ok()?.lines().map(|name| ClusterName::new(name).ok()).collect()
}
