//! Starts the tasks that connect to the hub, import from it and export to it.

use mesh::model::TrustDomain;
use tokio::sync::watch;

use super::channels::HubSenders;
use super::wiring::Wiring;
use crate::exports::reconcile::Exporter;
use crate::facts::Importer;
use crate::hub::HubConnector;

/// Starts the importer, the exporter and the connector. The returned channel says whether the hub responds.
pub(super) fn start(wiring: &Wiring<'_>, senders: HubSenders) -> watch::Receiver<bool> {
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
    telemetry::spawn(importer.run(stop.clone()));
    let exporter = Exporter {
        cluster: config.cluster.clone(),
        authority: authority.clone(),
        content: receivers.content.clone(),
        configs: receivers.exported_configs.clone(),
        connectivity: config.connectivity.clone(),
        group_labels: config.group_labels.clone(),
        trust: receivers.trust.clone(),
        local: receivers.local.clone(),
        mirror,
        client,
        signed_exports: senders.signed_exports,
        metrics: metrics.clone(),
        leadership: leadership.clone(),
    };
    telemetry::spawn(exporter.run(stop.clone()));
    let connector = HubConnector {
        data_dir: config.data_dir.clone(),
        configured_addresses: config.hub_addresses.clone(),
        svid: wiring.svid.clone(),
        client: senders.client,
        mirror: senders.mirror,
        answers: answers_tx,
        metrics: metrics.clone(),
        leadership: leadership.clone(),
        shutdown: stop.clone(),
    };
    telemetry::spawn(connector.run());
    answers
}
