//! Draining connections: they take no new flows, and finish those that they have.

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::transport::PathAction;
use tokio::time::{interval, timeout};

use super::probe::probe;
use super::{Connection, Paths, TICK, Target};

/// How long a probe may take.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Lets the flows of a connection end, then closes it. A connection that is dead ends by itself.
///
/// It is probed meanwhile, as all are: after a blackhole its flows continue when something is acknowledged, and without
/// probes the transport would send again only after as long as the blackhole lasted.
pub(super) async fn drain_connection(paths: &Arc<Paths>, target: &Target, connection: &Arc<Connection>) {
    let idle = async {
        let mut ticks = interval(TICK);
        while connection.streams() > 0 {
            ticks.tick().await;
            if connection.observe(Instant::now()).contains(&PathAction::Probe) {
                let (paths, target, connection) = (Arc::clone(paths), target.clone(), Arc::clone(connection));
                tokio::spawn(async move {
                    let _ = timeout(PROBE_TIMEOUT, probe(paths.context(), &target, &connection)).await;
                });
            }
        }
    };
    tokio::select! {
        () = idle => {}
        _ = connection.wire.closed() => {}
    }
    connection.wire.close(0, "no longer needed");
}
