//! Which proxies of this agent lack the bundle of a cluster that rotates. Pure.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use discovery::Kind;
use discovery::server::{ClientState, Snapshot};
use discovery::types::MESH_NAME;
use mesh::model::ClusterName;
use prost::Message as _;
use serde::{Deserialize, Serialize};

/// A proxy that has not connected for so long is not waited for: it tries at least every 5 s.
const RECONNECT_TIME: Duration = Duration::from_secs(7);
/// Proxies that are named for one bundle.
const MAX_NAMED: usize = 10;

/// The clusters that have two roots, with the serials of their bundles.
pub(super) type Rotating = BTreeMap<ClusterName, u64>;
/// What one agent knows of its proxies, by rotating cluster.
pub(super) type Report = BTreeMap<ClusterName, Delivery>;

/// How far a bundle has come.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Delivery {
    pub(super) serial: u64,
    /// Some of the proxies that lack it. For the own cluster also those with a certificate of the old CA.
    pub(super) lagging: Vec<String>,
}

/// Follows the proxies while any cluster rotates.
pub(super) struct Proxies {
    own: ClusterName,
    started_at: Instant,
    /// By node. One that reconnects, as each does with a new certificate, is not forgotten meanwhile.
    seen: BTreeMap<String, SeenProxy>,
    /// The root that `seen` was compared with.
    issuer: Vec<u8>,
    /// By cluster and serial, a revision from which on snapshots have that bundle.
    served_since: BTreeMap<(ClusterName, u64), u64>,
}

struct SeenProxy {
    state: ClientState,
    at: Instant,
    has_current_ca: bool,
}

impl Proxies {
    pub(super) fn new(own: ClusterName, started_at: Instant) -> Self {
        Self { own, started_at, seen: BTreeMap::new(), issuer: Vec::new(), served_since: BTreeMap::new() }
    }

    /// Takes the connected proxies, and the root (DER) that issues now.
    pub(super) fn handle_clients(&mut self, clients: Vec<ClientState>, issuer: &[u8], now: Instant) {
        self.seen.retain(|_, proxy| now.duration_since(proxy.at) < RECONNECT_TIME);
        if self.issuer != issuer {
            self.issuer = issuer.to_vec();
            for proxy in self.seen.values_mut() {
                proxy.has_current_ca = identity::is_issued_by(&proxy.state.certificate, issuer);
            }
        }
        for state in clients {
            let same = self.seen.get(&state.node).filter(|proxy| proxy.state.certificate == state.certificate);
            let has_current_ca =
                same.map_or_else(|| identity::is_issued_by(&state.certificate, issuer), |it| it.has_current_ca);
            self.seen.insert(state.node.clone(), SeenProxy { state, at: now, has_current_ca });
        }
    }

    /// Bundles that are not served yet are left out. So are all, until the proxies had time to find a new agent.
    pub(super) fn report(&mut self, rotating: &Rotating, snapshot: &Snapshot, now: Instant) -> Report {
        self.served_since.retain(|(cluster, serial), _| rotating.get(cluster) == Some(serial));
        let mut report = Report::new();
        if now.duration_since(self.started_at) < RECONNECT_TIME {
            return report;
        }
        for (cluster, &serial) in rotating {
            let kind = if *cluster == self.own { Kind::Mesh } else { Kind::Cluster };
            if served_serial(snapshot, kind, cluster) == Some(serial) {
                let revision = *self.served_since.entry((cluster.clone(), serial)).or_insert(snapshot.revision);
                let lagging = self.seen.iter().filter(|(_, proxy)| !proxy.has(kind, revision));
                let lagging = lagging.map(|(node, _)| node.clone()).take(MAX_NAMED).collect();
                report.insert(cluster.clone(), Delivery { serial, lagging });
            }
        }
        report
    }
}

impl SeenProxy {
    fn has(&self, kind: Kind, revision: u64) -> bool {
        // A DNS shim does not subscribe to clusters; every proxy does to the mesh.
        let progress = self.state.progress.get(&kind).or_else(|| self.state.progress.get(&Kind::Mesh));
        progress.is_some_and(|it| it.acked_revision >= revision && it.refused.is_none())
            && (kind != Kind::Mesh || self.has_current_ca)
    }
}

fn served_serial(snapshot: &Snapshot, kind: Kind, cluster: &ClusterName) -> Option<u64> {
    let bytes = |name| snapshot.get(kind, name).map(|entry| entry.bytes.as_slice());
    match kind {
        Kind::Mesh => Some(api::discovery::Mesh::decode(bytes(MESH_NAME)?).ok()?.bundle_serial),
        _ => Some(api::discovery::Cluster::decode(bytes(cluster.as_str())?).ok()?.bundle_serial),
    }
}
