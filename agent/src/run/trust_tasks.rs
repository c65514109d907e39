//! Builds the tasks and the service of [`crate::trust`].

use std::sync::Arc;

use discovery::server::Server;
use identity::Credentials;
use telemetry::Registry;
use tokio::sync::watch;

use super::channels::HubSenders;
use super::error::RunError;
use super::wiring::Wiring;
use crate::kubernetes::start::Cluster;
use crate::trust::authority::Authority;
use crate::trust::ca::CaService;
use crate::trust::federation::{Federation, FederationContext};
use crate::trust::peer_trust::PeerTrust;
use crate::trust::revocations;
use crate::trust::rotation::{CaMetrics, Rotator, Site};

/// Builds the task that rotates the CA. The caller starts the task.
pub(super) fn rotator(
    wiring: &Wiring<'_>,
    authority: watch::Sender<Arc<Authority>>,
    hub: &HubSenders,
    server: &Server,
    registry: &Registry,
) -> Rotator {
    let Wiring { config, receivers, .. } = wiring;
    Rotator {
        trust: receivers.trust.clone(),
        cluster: config.cluster.clone(),
        site: Site::new(config.data_dir.clone(), wiring.cluster.map(Cluster::trust_objects)),
        svid_ttl: config.svid_ttl,
        authority,
        facts: receivers.facts.clone(),
        mirror: hub.mirror.subscribe(),
        client: hub.client.subscribe(),
        snapshots: receivers.snapshots.clone(),
        clients: server.clients(),
        leadership: wiring.leadership.clone(),
        metrics: CaMetrics::register(registry),
    }
}

/// Starts the two writers of [`PeerTrust`]: revocations, then federation.
pub(super) fn start_peer_trust(
    wiring: &Wiring<'_>,
    trust: watch::Sender<Arc<PeerTrust>>,
    credentials: &Credentials,
) -> Result<Federation, RunError> {
    let Wiring { config, receivers, stop, .. } = wiring;
    match wiring.cluster {
        Some(cluster) => revocations::start_from_secret(cluster.revoked(), &trust, stop)?,
        None => revocations::start(&config.data_dir, &trust, stop)?,
    }
    let context = FederationContext {
        mesh_id: wiring.mesh_id.clone(),
        own: wiring.trust_domain.clone(),
        data_dir: config.data_dir.clone(),
        content: receivers.content.clone(),
        facts: receivers.facts.clone(),
        leadership: wiring.leadership.clone(),
        trust,
    };
    Ok(Federation::start(context, credentials, config.listen.ca.ip(), stop)?)
}

/// Builds the service that issues SVIDs to workloads.
pub(super) fn ca_service(wiring: &Wiring<'_>) -> CaService {
    let Wiring { config, receivers, .. } = wiring;
    let service = CaService::new(wiring.authority.clone(), &config.data_dir, config.svid_ttl, receivers.local.clone())
        .with_revocations(receivers.trust.clone());
    match wiring.cluster {
        Some(cluster) => service.for_pods(cluster.token_reviewer()),
        None => service,
    }
}
