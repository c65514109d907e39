//! Starts the tasks that connect to the hub, import from it and export to it.

use std::sync::Arc;

use discovery::server::ConnectedClients;
use mesh::model::TrustDomain;
use telemetry::Shutdown;
use tokio::sync::watch;

use super::channels::HubSenders;
use super::wiring::Wiring;
use crate::exports::reconcile::Exporter;
use crate::exports::shortfall::shortfall;
use crate::facts::Importer;
use crate::hub::{Cadence, HubConnector, LeaseKeeper, Summarizer};
use crate::kubernetes::start::Cluster;
use crate::traffic::GatewayReach;

/// Starts the importer, the exporter and the connector. The returned channel says whether the hub responds.
pub(super) fn start(
    wiring: &Wiring<'_>,
    senders: HubSenders,
    reach: watch::Receiver<GatewayReach>,
    clients: ConnectedClients,
    shutdown: &Shutdown,
) -> watch::Receiver<bool> {
    let Wiring { config, receivers, authority, metrics, leadership, stop, .. } = wiring;
    let (answers_tx, answers) = watch::channel(false);
    let (client, mirror) = (senders.client.subscribe(), senders.mirror.subscribe());

    let importer = Importer {
        own: config.cluster.clone(),
        own_trust_domain: authority.borrow().ca.trust_domain().clone(),
        hub_trust_domain: TrustDomain::of_hub(&wiring.mesh_id),
        acceptance: config.acceptance,
        trust: receivers.trust.clone(),
        data_dir: config.data_dir.clone(),
        mirror: mirror.clone(),
        facts: senders.facts,
        metrics: metrics.clone(),
        leadership: leadership.clone(),
    };
    // The exit waits for its last write.
    shutdown.spawn(importer.run(stop.clone()));

    let exporter = Exporter {
        cluster: config.cluster.clone(),
        authority: authority.clone(),
        content: receivers.content.clone(),
        configs: receivers.exported_configs.clone(),
        connectivity: config.connectivity.clone(),
        group_labels: config.group_labels.clone(),
        trust: receivers.trust.clone(),
        mirror,
        client,
        own: receivers.own.clone(),
        signed_exports: senders.signed_exports,
        metrics: metrics.clone(),
        leadership: leadership.clone(),
    };
    // The exit waits for its last write too.
    shutdown.spawn(exporter.run(stop.clone()));

    let signed_exports = receivers.signed_exports.clone();
    let facts = receivers.facts.clone();
    let lease = LeaseKeeper {
        cluster: config.cluster.clone(),
        cadence: if config.connectivity.outbound_only { Cadence::Sparing } else { Cadence::Normal },
        verdict_path: hub_client::Verdict::path(&config.data_dir),
        lineage_path: hub_client::Lineage::path(&config.data_dir),
        own: senders.own,
        writer: senders.client,
        answers: answers_tx,
        mirror: receivers.mirror.clone(),
        reach: reach.clone(),
        shortfall: Box::new(move |hub| {
            let own = Arc::clone(&signed_exports.borrow());
            let facts = Arc::clone(&facts.borrow());
            shortfall(&own, &facts, hub)
        }),
        leadership: leadership.clone(),
        checkpoint_interval: match wiring.cluster {
            Some(_) => hub_client::Lineage::CHECKPOINT_INTERVAL,
            None => hub_client::Lineage::CHECKPOINT_INTERVAL_IN_DIRECTORY,
        },
        metrics: metrics.clone(),
    };

    let connector = HubConnector {
        data_dir: config.data_dir.clone(),
        configured_addresses: config.hub_addresses.clone(),
        svid: wiring.svid.clone(),
        lease,
        summarizer: summarizer(wiring, reach, clients),
        reconnected: Arc::default(),
        mirror: senders.mirror,
        metrics: metrics.clone(),
        leadership: leadership.clone(),
        shutdown: stop.clone(),
    };
    telemetry::spawn(connector.run());

    answers
}

fn summarizer(wiring: &Wiring<'_>, reach: watch::Receiver<GatewayReach>, clients: ConnectedClients) -> Summarizer {
    let receivers = &wiring.receivers;
    Summarizer {
        agent: wiring.cluster.map_or(0, |_| rand::random()),
        authority: wiring.authority.clone(),
        clients,
        reach,
        facts: receivers.facts.clone(),
        trust: receivers.trust.clone(),
        files: receivers.files.clone(),
        objects: wiring.cluster.map(Cluster::objects),
        compiled: receivers.compiled.clone(),
    }
}
