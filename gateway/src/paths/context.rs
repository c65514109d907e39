//! What the tasks of all paths share.

use std::sync::Arc;
use std::time::Duration;

use identity::Credentials;
use mesh::model::{ClusterName, RemoteGateway, TrustDomain, View};
use quinn::Endpoint;
use tokio::sync::watch;

use super::reports::Reports;
use crate::records::metrics::Metrics;
use crate::tunnel::quic::{Exiting, SharedMinRtt, Windows};
use crate::tunnel::settings::{LaneSettings, TunnelSettings};

/// How often connections are checked.
pub(super) const TICK: Duration = Duration::from_millis(100);

/// The remote gateway of a path; a change of any field makes another path.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Target {
    pub(crate) cluster: ClusterName,
    pub(crate) trust_domain: TrustDomain,
    pub(crate) gateway: RemoteGateway,
}

/// What peers share.
#[derive(Debug)]
pub(crate) struct PathsContext {
    /// The gateway's name.
    pub(crate) name: String,
    /// The endpoints that dial, each with a UDP port of its own.
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) credentials: Credentials,
    pub(crate) view: watch::Receiver<Arc<View>>,
    pub(crate) metrics: Metrics,
    pub(crate) tunnel: TunnelSettings,
    pub(crate) lanes: LaneSettings,
    /// The minimum RTT of all connections.
    pub(crate) min_rtt: SharedMinRtt,
    /// Set when the gateway closes its connections.
    pub(crate) exiting: Exiting,
    pub(crate) reports: Reports,
}

impl PathsContext {
    /// Whether something is imported from the cluster of a target.
    pub(super) fn imports_from(&self, target: &Target) -> bool {
        self.view.borrow().clusters.get(&target.cluster).is_some_and(|cluster| cluster.imported)
    }

    /// The windows of a new QUIC connection, in either direction.
    pub(crate) fn windows(&self) -> Windows {
        Windows::over_quic(self.tunnel.stream_window, self.endpoints.iter().map(Endpoint::open_connections).sum())
    }
}
