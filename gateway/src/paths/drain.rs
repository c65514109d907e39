//! Draining connections: they take no new flows, and finish those that they have.

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::timers::{GONE_SILENCE, HANDOVER_DEADLINE, HANDSHAKE_TIMEOUT, HOUSEKEEPING, TICK};
use mesh::transport::ProbeReason;
use tokio::time::{interval, timeout};

use super::probe::probe;
use super::{Connection, PathsContext, Target, monitor};

/// How long the flows to a cluster that nothing is imported from any more may continue.
const LINGER: Duration = Duration::from_secs(60);

/// Drains a connection whose gateway is no longer a target.
pub(super) async fn drain_removed(context: Arc<PathsContext>, target: Target, connection: Arc<Connection>) {
    if context.needs_cluster_of(&target) {
        // Another gateway, or another address of this one, has taken over: the flows here have no deadline.
        drain_connection(&context, &target, &connection, true).await;
    } else {
        let _ = timeout(LINGER, drain_connection(&context, &target, &connection, false)).await;
        connection.wire.close(0, "nothing is imported any more");
    }
}

/// Lets the flows of a connection end, then closes it. If its gateway `is_gone`, because it was removed or has
/// restarted, a short silence ends the flows. Otherwise a dead connection ends by itself.
///
/// It is probed meanwhile, as all are: after a blackhole its flows continue when something is acknowledged, and without
/// probes the transport would send again only after as long as the blackhole lasted.
pub(super) async fn drain_connection(
    context: &Arc<PathsContext>,
    target: &Target,
    connection: &Arc<Connection>,
    is_gone: bool,
) {
    let idle = async {
        while connection.streams() > 0 {
            let now = Instant::now();
            context.reports.follow_departure_of_relay(connection);
            if is_gone {
                connection.request_probe(ProbeReason::Report, now);
            }
            monitor::observe(context, target, connection, now);

            if is_gone && connection.silence(now) >= GONE_SILENCE + connection.rtt() * 4 {
                tracing::warn!(
                    connection = connection.id(),
                    flows = connection.streams(),
                    "flows reset: their remote gateway is gone"
                );
                return;
            }
            connection.until_due().await;
        }
    };
    tokio::select! {
        () = idle => {}
        () = until_fenced(context, target, connection, is_gone) => {}
        _ = connection.wire.closed() => {}
    }
    connection.wire.close(0, "no longer needed");
}

/// Resolves when the flows must end, because the connection leads to an instance that has lost its cluster's name.
async fn until_fenced(context: &PathsContext, target: &Target, connection: &Arc<Connection>, is_gone: bool) {
    let is_superseded =
        || is_gone && context.holders.is_superseded(&target.trust_domain, connection.report().holder_epoch);
    let mut ticks = interval(if is_gone { TICK } else { HOUSEKEEPING });
    while !connection.is_displaced() {
        if is_superseded() {
            // The last report may be from before the hub confirmed this very instance.
            let answer = timeout(HANDSHAKE_TIMEOUT, probe(context, target, connection)).await;
            match answer {
                Ok(Ok(())) if is_superseded() => break,
                // It drains or is silent, and so ends by itself.
                Ok(Err(_)) | Err(_) => tokio::time::sleep(GONE_SILENCE).await,
                Ok(Ok(())) => {}
            }
        }
        ticks.tick().await;
    }
    context.reports.publish_departure(connection, None);
    tokio::time::sleep(HANDOVER_DEADLINE).await;
    tracing::warn!(
        connection = connection.id(),
        flows = connection.streams(),
        "flows reset: another instance has the name of their cluster"
    );
}
