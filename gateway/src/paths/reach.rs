//! Which other clusters answer this gateway, for its agent's summary, and which of their instances do. The hub gives the
//! names of those instances to no newcomer (ADR 42).

use std::collections::BTreeMap;
use std::time::Instant;

use api::traffic::{Reach, Reached};
use mesh::model::HolderEpoch;
use mesh::transport::ProbeReason;

use super::{Paths, cluster_states};

impl Paths {
    pub(crate) fn reach(&self) -> Reach {
        let view = self.context.view.borrow().clone();
        let mut reached = BTreeMap::<String, Reached>::new();
        for peer in self.peers.matching(|_| true) {
            let cluster = &peer.target.cluster;
            let is_stale = view.clusters.get(cluster).is_some_and(|it| it.stale_since_ms.is_some());
            for connection in peer.slots().filter_map(|slot| slot.current()).filter(|it| it.is_usable()) {
                if is_stale {
                    // A newcomer may be waiting, and the last probe of an idle connection can be minutes old.
                    connection.request_probe(ProbeReason::Report, Instant::now());
                }
                if let HolderEpoch::Since(holder_epoch) = connection.report().holder_epoch {
                    reached.entry(cluster.to_string()).or_default().add(holder_epoch);
                }
            }
        }

        let clusters = cluster_states::rows(&view, &self.rows(), identity::now_ms());
        let usable = clusters.into_iter().filter_map(|row| Some((row.cluster, row.reachable?))).collect();
        Reach { gateway: self.context.name.clone(), reached, usable }
    }
}
