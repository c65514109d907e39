//! Tells clients in other clusters about pods that are no longer ready. A gateway picks a pod for a connection, and the
//! requests on it are encrypted, so only the client's sidecar can stop them.
//!
//! The destination gateway reports such pods for as long as they have flows, so a report that is lost or overtakes its flow
//! does no harm. The source gateway passes a report on to the sidecars that have a flow to the pod.

use std::collections::BTreeSet;
use std::time::Duration;

use mesh::model::{ClusterName, View};
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::flows::quota::Quota;
use crate::paths::PodInUse;
use crate::tunnel::stream::TunnelIo;
use crate::tunnel::ticks::next_tick;

const REPORT_INTERVAL: Duration = Duration::from_millis(500);

/// Counts the flows of pods.
pub(crate) type PodsInUse = Quota<PodInUse>;

/// Those of the pods, which are in order, that are not ready endpoints of their service.
fn unready<'a>(view: &'a View, pods: &'a [PodInUse]) -> impl Iterator<Item = &'a PodInUse> {
    pods.chunk_by(|a, b| a.service == b.service).flat_map(|pods| {
        let endpoints = view.services.get(&pods[0].service).into_iter().flat_map(|service| &service.endpoints);
        let ready: BTreeSet<&String> = endpoints.filter(|it| it.ready).map(|it| &it.name).collect();
        pods.iter().filter(move |pod| !ready.contains(&pod.name))
    })
}

/// Reports to a gateway of the cluster `peer`, until the stream ends.
pub(crate) async fn report(
    io: &mut TunnelIo,
    peer: &ClusterName,
    in_use: &PodsInUse,
    view: impl Fn() -> std::sync::Arc<View>,
) {
    loop {
        tokio::select! {
            // The peer sends nothing more: whatever a read returns is the end.
            _ = io.read_u8() => return,
            () = next_tick(REPORT_INTERVAL) => {}
        }
        let view = view();
        let pods = in_use.holders(|pod| pod.cluster == *peer);
        let own = view.cluster().map_or("", ClusterName::as_str);
        let frames: Vec<_> =
            unready(&view, &pods).filter_map(|pod| tunnel::to_frame(&pod.to_message(own)).ok()).collect();
        drop(view);
        if io.write_all(&frames.concat()).await.is_err() {
            return;
        }
    }
}
