//! Tells clients in other clusters about pods that are no longer ready, or have left their group. A gateway picks a pod
//! for a connection, and the requests on it are encrypted, so only the client's sidecar can stop them.
//!
//! The destination gateway reports such pods for as long as they have flows, so a report that is lost or overtakes its flow
//! does no harm. The source gateway passes a report on to the sidecars that have a flow to the pod.
//!
//! A pod that has left its group is reported only for a moment, because a report also ends the connections of its new group.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use mesh::model::{ClusterName, Endpoint, View};
use proxy::transport::tunnel;
use telemetry::next_tick;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::flows::quota::Quota;
use crate::paths::PodInUse;
use crate::tunnel::stream::TunnelIo;

const REPORT_INTERVAL: Duration = Duration::from_millis(500);
/// How many times a pod that has left its group is reported. A single report could overtake the handshake of a flow.
const REGROUPED_REPORTS: u32 = 4;

/// Counts the flows of pods.
pub(crate) type PodsInUse = Quota<PodInUse>;

/// The pods in use that should get no new requests on their flows.
#[derive(Default)]
struct Withdrawn {
    /// The pods that are not ready endpoints of their service.
    unready: Vec<PodInUse>,
    /// The pods that are ready, but whose labels no longer match the group of a flow.
    regrouped: BTreeSet<PodInUse>,
}

impl Withdrawn {
    /// Finds the withdrawn pods among `pods`, which must be sorted.
    fn among(pods: &[PodInUse], view: &View) -> Self {
        let mut withdrawn = Self::default();
        for pods in pods.chunk_by(|a, b| a.service == b.service) {
            let endpoints = view.services.get(&pods[0].service).into_iter().flat_map(|service| &service.endpoints);
            let ready: BTreeMap<&String, &Endpoint> =
                endpoints.filter(|it| it.ready).map(|it| (&it.name, it)).collect();

            for pod in pods {
                match (ready.get(&pod.name), &pod.group) {
                    (None, _) => withdrawn.unready.push(pod.clone()),
                    (Some(endpoint), Some(group)) if !group.selects(&endpoint.labels) => {
                        withdrawn.regrouped.insert(pod.clone());
                    }
                    (Some(_), _) => {}
                }
            }
        }
        withdrawn
    }
}

/// Reports to a gateway of the cluster `peer`, until the stream ends.
pub(crate) async fn report(
    io: &mut TunnelIo,
    peer: &ClusterName,
    in_use: &PodsInUse,
    view: impl Fn() -> std::sync::Arc<View>,
) {
    let mut reports: BTreeMap<PodInUse, u32> = BTreeMap::new();
    loop {
        tokio::select! {
            // The peer sends nothing more: whatever a read returns is the end.
            _ = io.read_u8() => return,
            () = next_tick(REPORT_INTERVAL) => {}
        }

        let view = view();
        let pods = in_use.holders(|pod| pod.cluster == *peer);
        let own = view.cluster().map_or("", ClusterName::as_str);
        let Withdrawn { unready, regrouped } = Withdrawn::among(&pods, &view);
        reports.retain(|pod, _| regrouped.contains(pod));
        for pod in regrouped {
            let count = reports.entry(pod).or_default();
            *count = count.saturating_add(1);
        }

        let due =
            unready.iter().chain(reports.iter().filter(|(_, count)| **count <= REGROUPED_REPORTS).map(|(pod, _)| pod));
        let frames: Vec<_> = due.filter_map(|pod| tunnel::to_frame(&pod.to_message(own)).ok()).collect();
        drop(view);

        if io.write_all(&frames.concat()).await.is_err() {
            return;
        }
    }
}
