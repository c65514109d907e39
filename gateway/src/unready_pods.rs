//! Tells clients in other clusters about pods that are no longer ready. A gateway picks a pod for a connection, and the
//! requests on it are encrypted, so only the client's sidecar can stop them.
//!
//! The destination gateway reports such pods for as long as they have flows, so a report that is lost or overtakes its flow
//! does no harm. The source gateway passes a report on to the sidecars that have a flow to the pod.

use std::collections::BTreeSet;
use std::time::Duration;

use api::tunnel::Pod;
use mesh::model::{ClusterName, Namespace, ServiceName, View};
use proxy::transport::tunnel;
use tokio::io::AsyncWriteExt;

use crate::quota::Quota;
use crate::stream::TunnelIo;

const REPORT_INTERVAL: Duration = Duration::from_millis(500);

/// A pod at one end of flows between this cluster and another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PodInUse {
    /// The other cluster.
    pub(crate) cluster: ClusterName,
    pub(crate) service: ServiceName,
    pub(crate) name: String,
}

/// Counts the flows of pods.
pub(crate) type PodsInUse = Quota<PodInUse>;

impl PodInUse {
    /// The pod that a gateway of `cluster` has reported. It can report only its own.
    pub(crate) fn reported_by(cluster: &ClusterName, pod: Pod) -> Option<Self> {
        let service = ServiceName::new(Namespace::new(pod.namespace).ok()?, pod.service).ok()?;
        Some(Self { cluster: cluster.clone(), service, name: pod.name })
    }

    pub(crate) fn to_message(&self, cluster: &str) -> Pod {
        let (namespace, service) = (self.service.namespace().to_string(), self.service.name().to_owned());
        Pod { cluster: cluster.to_owned(), namespace, service, name: self.name.clone() }
    }
}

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
        // The peer sends nothing more: whatever a read returns is the end.
        if tokio::time::timeout(REPORT_INTERVAL, tokio::io::AsyncReadExt::read_u8(io)).await.is_ok() {
            return;
        }
        let (view, pods) = (view(), in_use.holders(|pod| pod.cluster == *peer));
        let own = view.cluster().map_or("", ClusterName::as_str);
        let frames: Vec<_> =
            unready(&view, &pods).filter_map(|pod| tunnel::to_frame(&pod.to_message(own)).ok()).collect();
        drop(view);
        if io.write_all(&frames.concat()).await.is_err() {
            return;
        }
    }
}
