//! The hub's metrics.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use telemetry::Registry;
use tokio::sync::Notify;

/// Counters and gauges of one node; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Metrics {
    /// Connections that were rejected: handshake failed, or too many.
    pub(crate) connections_refused: Counter,
    /// Commands that this node put into the log as leader.
    pub(crate) commands: Counter,
    /// Log entries that they went into.
    pub(crate) batches: Counter,
    /// Commands that were rejected.
    pub(crate) refused: Counter,
    /// Times that the applied state was rebuilt on start.
    pub(crate) rebuilds: Counter,
    /// The revision that this node has applied.
    pub(crate) revision: Gauge,
    /// 1 on the leader.
    pub(crate) is_leader: Gauge,
    /// 1 while the node hears a leader, or as leader a quorum.
    pub(crate) has_quorum: Gauge,
    /// The voting nodes.
    pub(crate) voters: Gauge<u64, AtomicU64>,
    /// The voting nodes that answer this node and can write.
    pub(crate) available_voters: Gauge<u64, AtomicU64>,
    /// Elections in which this node stood.
    pub(crate) elections: Counter,
    /// The election timeout in effect, in seconds.
    pub(crate) election_timeout: Gauge<f64, AtomicU64>,
    /// The round trip to the farthest voter, in seconds.
    pub(crate) voter_rtt: Gauge<f64, AtomicU64>,
    /// The feature level of the applied state.
    pub(crate) feature_level: Gauge,
    /// Open watches.
    pub(crate) watches: Gauge,
    /// Free bytes on the disk of the data directory.
    pub(crate) disk_free: Gauge,
    /// 1 while the disk is too full to write.
    pub(crate) disk_full: Gauge,
    /// When any node last served a backup, in Unix seconds.
    pub(crate) last_backup: Gauge<u64, AtomicU64>,
    /// Notified when `last_backup` has grown.
    pub(crate) new_backup: Arc<Notify>,
}

impl Metrics {
    pub(crate) fn register(registry: &Registry) -> Self {
        Self {
            connections_refused: registry.make(
                "isthmus_hub_connections_refused",
                "Connections rejected because of a connection limit or a failed handshake",
            ),
            commands: registry.make("isthmus_hub_commands", "Commands proposed by this node as leader"),
            batches: registry
                .make("isthmus_hub_batches", "Raft log entries that carried the commands proposed by this node"),
            refused: registry.make("isthmus_hub_commands_refused", "Commands that were rejected"),
            rebuilds: registry.make("isthmus_hub_state_rebuilds", "Times the applied state was rebuilt at startup"),
            revision: registry.make("isthmus_hub_revision", "Revision that this node has applied"),
            is_leader: registry.make("isthmus_hub_is_leader", "1 if this node is the leader"),
            has_quorum: registry.make(
                "isthmus_hub_has_quorum",
                "1 while this node is in contact with a leader, or is the leader of a quorum",
            ),
            voters: registry.make("isthmus_hub_voters", "Voting nodes of the hub"),
            available_voters: registry.make(
                "isthmus_hub_available_voters",
                "Voting nodes that answer this node and whose disk is not full, including this node",
            ),
            elections: registry.make("isthmus_hub_elections", "Elections in which this node was a candidate"),
            election_timeout: registry.make("isthmus_hub_election_timeout_seconds", "Current election timeout"),
            voter_rtt: registry.make("isthmus_hub_voter_rtt_seconds", "Round-trip time to the farthest voter"),
            feature_level: registry.make("isthmus_hub_feature_level", "Feature level of the applied state"),
            watches: registry.make("isthmus_hub_watches", "Agents that watch this node for changes"),
            disk_free: registry.make("isthmus_hub_disk_free_bytes", "Free bytes on the disk of the data directory"),
            disk_full: registry.make("isthmus_hub_disk_full", "1 while the disk is too full to write"),
            new_backup: Arc::default(),
            last_backup: registry.make(
                "isthmus_hub_last_backup_timestamp_seconds",
                "Time at which any node last served a backup without `--stale`, in Unix seconds; 0 if none is on record",
            ),
        }
    }

    /// Notes that a node has served a backup at this time, in Unix seconds.
    pub(crate) fn observe_backup(&self, seconds: u64) {
        if self.last_backup.inner().fetch_max(seconds, Ordering::Relaxed) < seconds {
            self.new_backup.notify_one();
        }
    }
}
