//! Fair shares of the streams between this gateway and each other cluster.

use std::collections::BTreeMap;

use mesh::model::{ClusterName, Denial, SpiffeId};
use parking_lot::Mutex;
use proxy::http2::WAN_STREAM_WINDOW;
use proxy::overload::{Cost, Direction, Share, Shares, Source};

/// Streams of a link that flows leave to probes and pod watches: one in so many.
const RESERVED_ONE_IN: usize = 128;

/// The links in one direction.
pub(crate) struct Links {
    process: Shares,
    streams: usize,
    /// The direction of the bytes that come over the link.
    received: Direction,
    /// The shares of the link to each cluster. Entries without flows are removed when an entry for another cluster is
    /// added.
    by_cluster: Mutex<BTreeMap<ClusterName, Shares>>,
}

/// What one flow has of its gateway and of its link.
pub(crate) struct TunnelShare {
    pub(crate) of_process: Share,
    of_link: Share,
}

impl Links {
    /// Each link has this many streams.
    pub(crate) fn new(process: Shares, streams: usize, received: Direction) -> Self {
        Self { process, streams: streams - streams / RESERVED_ONE_IN, received, by_cluster: Mutex::default() }
    }

    /// Charges a flow to or from a cluster to the workload that opened it.
    pub(crate) fn admit(&self, cluster: &ClusterName, client: &SpiffeId) -> Result<TunnelShare, (Denial, String)> {
        let mut links = self.by_cluster.lock();
        if !links.contains_key(cluster) {
            links.retain(|_, link| link.is_in_use());
        }
        let link = links.entry(cluster.clone()).or_insert_with(|| self.process.for_link(self.streams)).clone();
        drop(links);
        let open = |shares: &Shares| {
            let share = shares.open(Source::Workload(client.clone(), None), Cost::TUNNEL);
            share.map_err(|error| (Denial::Overloaded, error.to_string()))
        };
        let of_link = open(&link)?;
        let of_process = open(&self.process)?;
        of_process.set_window(self.received, WAN_STREAM_WINDOW);
        Ok(TunnelShare { of_process, of_link })
    }
}

impl TunnelShare {
    /// Resolves when the flow must end.
    pub(crate) async fn shed(&self) {
        tokio::select! {
            () = self.of_process.shed() => {}
            () = self.of_link.shed() => {}
        }
    }
}
