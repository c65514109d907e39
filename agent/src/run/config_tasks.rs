//! Starts the tasks that read the cluster's objects and compile them into snapshots for proxies.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use config::LocalCluster;
use config::local::{HostAnswers, HostStatus};
use discovery::server::Server;
use telemetry::Shutdown;
use tokio::sync::watch;

use super::channels::PublisherSenders;
use super::restored::{Allocators, manifests_path};
use super::sendable::sendable;
use super::wiring::Wiring;
use crate::admin::DebugState;
use crate::host_resolver;
use crate::ip_families::IpFamilies;
use crate::kubernetes::start::{AgentState, Cluster, ClusterView};
use crate::publish::{Publisher, read_registrations};
use crate::source::{self, Content, ContentSenders, Files};

/// How long the first snapshot waits for the addresses of exported hosts.
const FIRST_ANSWERS_TIMEOUT: Duration = Duration::from_secs(3);

/// Starts the tasks on Kubernetes, and publishes the first complete view of the cluster. Returns `None` if the agent
/// shuts down before there is a view.
pub(super) async fn follow_cluster(wiring: &Wiring<'_>, cluster: &Cluster, senders: ContentSenders) -> Option<()> {
    let Wiring { config, receivers, stop, .. } = wiring;
    cluster.start_properties(&config.cluster, &wiring.mesh_id, stop);
    let state = AgentState {
        snapshots: receivers.snapshots.clone(),
        in_force: receivers.compiled.clone(),
        facts: receivers.facts.clone(),
        signed_exports: receivers.signed_exports.clone(),
        local: receivers.local.clone(),
    };
    let view = sendable(cluster.start(config, &wiring.authority, state, wiring.metrics.clone(), stop)).await?;
    let trust_domain = wiring.trust_domain.clone();
    let compile = move |view: &ClusterView, current: &Content| view.compile(current, &trust_domain);
    let first = compile(&view.borrow(), &Content::default());
    first.into_iter().for_each(|first| senders.publish(first));
    telemetry::spawn(senders.follow(view, start_host_resolver(wiring), compile));
    Some(())
}

/// Starts the tasks that read and parse the manifest directory.
pub(super) fn follow_directory(
    wiring: &Wiring<'_>,
    directory: &Path,
    files_tx: watch::Sender<Arc<Files>>,
    senders: ContentSenders,
    shutdown: &Shutdown,
) {
    let (files, trust_domain) = (wiring.receivers.files.clone(), wiring.trust_domain.clone());
    // The exit waits for its last write.
    shutdown.spawn(source::follow(directory.to_owned(), manifests_path(wiring.config), files_tx, wiring.stop.clone()));
    let answers = start_host_resolver(wiring);
    telemetry::spawn(senders.follow(files, answers, move |files, current| current.updated(files, &trust_domain)));
}

/// Starts the task that resolves the exported hosts.
fn start_host_resolver(wiring: &Wiring<'_>) -> watch::Receiver<Arc<HostAnswers>> {
    let (sender, answers) = watch::channel(Arc::default());
    let resolver = host_resolver::run(wiring.receivers.local.clone(), sender);
    telemetry::spawn(wiring.stop.clone().run_until_cancelled_owned(resolver));
    answers
}

/// Waits for the first DNS answers for exported hosts, so that the gateways do not lose their addresses when an agent
/// restarts.
pub(super) async fn await_host_answers(mut local: watch::Receiver<Arc<LocalCluster>>) {
    let is_answered =
        |local: &Arc<LocalCluster>| local.exported_hosts.values().all(|it| it.status != HostStatus::Pending);
    if tokio::time::timeout(FIRST_ANSWERS_TIMEOUT, local.wait_for(is_answered)).await.is_err() {
        tracing::warn!("starting without the addresses of some exported hosts");
    }
}

/// Publishes the first snapshot, then starts the task that publishes the later snapshots.
pub(super) fn start_publisher(wiring: &Wiring<'_>, senders: PublisherSenders, allocators: Allocators) {
    let Wiring { config, receivers, .. } = wiring;
    let mut publisher = Publisher {
        connectivity: config.connectivity.clone(),
        trust: receivers.trust.clone(),
        mesh_id: wiring.mesh_id.clone(),
        cluster: config.cluster.clone(),
        authority: wiring.authority.clone(),
        data_dir: config.data_dir.clone(),
        content: receivers.content.clone(),
        facts: receivers.facts.clone(),
        own: receivers.own.clone(),
        signed_exports: receivers.signed_exports.clone(),
        address: config.listen.discovery.ip(),
        families: IpFamilies::detect(config.listen.discovery.ip()),
        snapshots: senders.snapshots,
        findings: senders.findings,
        compiled: senders.compiled,
        exported_configs: senders.exported_configs,
        in_force: senders.in_force,
        revisions: allocators.revisions,
        listeners: Arc::new(allocators.listeners.shared(wiring.leadership.clone()).into()),
        leadership: wiring.leadership.clone(),
        metrics: wiring.metrics.clone(),
        last: None,
        is_interim: false,
        is_rotated: false,
        leaving: Default::default(),
    };
    // The first snapshot is complete before the first client can connect.
    publisher.publish(&read_registrations(&config.data_dir.join("bootstrap")).values);
    telemetry::spawn(publisher.run(wiring.stop.clone()));
}

/// The inputs and outputs of these tasks, as `/debug` shows them.
pub(super) fn debug_state(wiring: &Wiring<'_>, server: &Server) -> DebugState {
    let receivers = &wiring.receivers;
    DebugState {
        data_dir: wiring.config.data_dir.clone(),
        acceptance: wiring.config.acceptance,
        files: receivers.files.clone(),
        local: receivers.local.clone(),
        findings: receivers.findings.clone(),
        in_force: receivers.in_force.clone(),
        compiled: receivers.compiled.clone(),
        signed_exports: receivers.signed_exports.clone(),
        facts: receivers.facts.clone(),
        snapshots: receivers.snapshots.clone(),
        own: receivers.own.clone(),
        mirror: receivers.mirror.clone(),
        clients: server.clients(),
        objects: wiring.cluster.map(Cluster::objects),
        leadership: wiring.leadership.clone(),
    }
}
