//! Looks at a connection when an answer is due, and acts on its health. Connections in use and draining ones share this.

use std::sync::Arc;
use std::time::Instant;

use mesh::model::Denial;
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::{PathAction, Transport};
use tokio::time::timeout;

use super::connection::Connection;
use super::context::{PathsContext, Target};
use super::ended::close_on_proof;
use super::probe::probe;

/// Updates the health of a connection, sends its probes, and returns what has happened.
pub(super) fn observe(
    context: &Arc<PathsContext>,
    target: &Target,
    connection: &Arc<Connection>,
    now: Instant,
) -> Vec<PathAction> {
    let actions = connection.observe(now);
    if actions.contains(&PathAction::Probe) {
        spawn_probe(context, target, connection);
    }

    // The kernel of a gateway that has ended resets its TCP connections itself.
    if actions.contains(&PathAction::Eject)
        && connection.transport() == Transport::Quic
        && connection.report().is_direct
    {
        let tcp_address = target.tcp_address().to_owned();
        telemetry::spawn(close_on_proof(context.ended.clone(), Arc::clone(connection), tcp_address));
    }
    actions
}

pub(super) fn spawn_probe(context: &Arc<PathsContext>, target: &Target, connection: &Arc<Connection>) {
    let context = Arc::clone(context);
    let target = target.clone();
    let connection = Arc::clone(connection);

    telemetry::spawn(async move {
        match timeout(HANDSHAKE_TIMEOUT, probe(&context, &target, &connection)).await {
            Ok(Err(error)) if error == Denial::Draining.as_str() => {
                context.reports.publish_departure(&connection, None)
            }
            Ok(Err(error)) => tracing::debug!(connection = connection.id(), error, "probe failed"),
            Ok(Ok(())) | Err(_) => {}
        }
    });
}
