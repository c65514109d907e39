//! Moves summaries between agents, nodes and operators. Every node has all of them, so any node can answer, and none is
//! lost with a node.

use std::time::Duration;

use api::hub as pb;
use mesh::model::ClusterName;
use parking_lot::Mutex;
use telemetry::{Registry, next_tick};
use tokio::time::Instant;

use super::member_metrics::MemberMetrics;
use super::peers::Peers;
use super::summaries::{Receipt, Roster, Summaries};
use crate::node::Node;
use crate::storage::Replica;

/// How often a node copies the summaries of the other nodes.
const COPY_INTERVAL: Duration = Duration::from_secs(15);
const METRICS_INTERVAL: Duration = Duration::from_secs(5);

/// The summaries of one node.
pub(super) struct SummaryExchange {
    /// Locked before the replica, which is read only briefly, so that a long list does not delay Raft.
    summaries: Mutex<Summaries>,
    metrics: MemberMetrics,
}

impl SummaryExchange {
    pub(super) fn new(registry: &Registry) -> Self {
        Self { summaries: Mutex::default(), metrics: MemberMetrics::register(registry) }
    }

    /// Runs until it is dropped.
    pub(super) async fn run(&self, node: &Node, peers: &Peers) {
        let copy = async {
            loop {
                self.copy_from_peers(node, peers).await;
                next_tick(COPY_INTERVAL).await;
            }
        };
        let count = async {
            loop {
                self.metrics.update(node.replica(), &self.list(node));
                next_tick(METRICS_INTERVAL).await;
            }
        };
        tokio::join!(copy, count);
    }

    pub(super) fn handle_report(&self, node: &Node, cluster: &ClusterName, report: pb::SummaryReport) -> Receipt {
        let receipt = self.summaries.lock().handle_report(cluster, report, node.replica(), Instant::now());
        if receipt == Receipt::TooFrequent {
            self.metrics.count_dropped();
        }
        receipt
    }

    /// Takes over what the other nodes have received.
    pub(super) async fn copy_from_peers(&self, node: &Node, peers: &Peers) {
        let asked_at = Instant::now();
        let copies = peers.summaries(node).await;
        self.summaries.lock().handle_copies(copies, node.replica(), asked_at);
    }

    pub(super) fn copies(&self, node: &Node) -> Vec<pb::AgentSummary> {
        self.summaries.lock().copies(node.replica(), Instant::now())
    }

    pub(super) fn list(&self, node: &Node) -> Vec<pb::ListedSummary> {
        self.summaries.lock().list(node.replica(), Instant::now())
    }
}

impl Roster for Replica {
    fn joined_at_ms(&self, cluster: &ClusterName) -> Option<u64> {
        self.read(|state| state.cluster(cluster).map(|record| record.joined_at_ms))
    }

    fn is_peer(&self, cluster: &ClusterName, peer: &str) -> bool {
        let Ok(name) = ClusterName::new(peer) else { return false };
        self.read(|state| {
            let scope = state.details(cluster).and_then(|details| details.scope.as_ref());
            name != *cluster && state.cluster(&name).is_some() && scope.is_none_or(|it| it.scope.peers.covers(peer))
        })
    }
}
