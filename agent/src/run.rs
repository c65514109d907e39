//! The wiring: load what was known, listen, and start the tasks. [`serve`] gives the order of start-up.

mod channels;
mod config_tasks;
mod error;
mod hub_tasks;
mod restored;
mod sendable;
mod serving;
mod trust_tasks;
mod wiring;

use std::time::{Duration, Instant};

use anyhow::Context as _;
use discovery::server::{BucketHolder, RateLimitServer, Server};
use telemetry::{Control, Readiness, Registry, Shutdown};
use tokio::sync::watch;

use crate::admin::admin;
use crate::client_pods::ClientPodService;
use crate::config::{Config, Source};
use crate::kubernetes::probes::answer_probes;
use crate::kubernetes::start::Cluster;
use crate::metrics::Metrics;
use crate::traffic::RecentTraffic;
use crate::trust::revocations;
use sendable::sendable;
use serving::{Services, listen, serve_all};
use wiring::Wiring;

pub use error::RunError;
pub use serving::Listeners;

/// How long the exit waits for the release of the Lease. Without one the Lease expires.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(4);

/// Runs an agent on the addresses of its configuration until a signal stops it.
///
/// This is not `async`, because the crate that awaits a future compiles it: the binary would compile the agent again.
pub fn run(config: Config) -> anyhow::Result<()> {
    crate::work::share_heaps();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .context("cannot start the async runtime")?;
    let outcome = runtime.block_on(async {
        let shutdown = Shutdown::on_signals().context("cannot install signal handlers")?;
        Ok(Box::pin(listen_and_serve(config, shutdown)).await?)
    });
    // A blocking file write must not delay the exit.
    runtime.shutdown_timeout(Duration::from_secs(1));
    outcome
}

async fn listen_and_serve(config: Config, shutdown: Shutdown) -> Result<(), RunError> {
    let listeners = listen(&config).await?;
    let served = Box::pin(serve(config, listeners, shutdown.clone())).await;
    shutdown.end();
    shutdown.wait_idle(RELEASE_TIMEOUT).await;
    served
}

/// Runs an agent on listeners that are open already.
pub async fn serve(config: Config, mut listeners: Listeners, shutdown: Shutdown) -> Result<(), RunError> {
    let registry = Registry::new("agent");
    let metrics = Metrics::register(&registry);
    identity::files::create_private_dir(&config.state_dir()).map_err(RunError::Directory)?;
    let (cluster, starting) =
        match config.source {
            Source::Directory(_) => (None, None),
            Source::Kubernetes => {
                let starting = answer_probes(&listeners.admin, registry.clone())
                    .map_err(|source| RunError::Listen { field: "admin", address: config.listen.admin, source })?;
                let Some(cluster) = sendable(Cluster::open(&config, &shutdown)).await? else { return Ok(()) };
                (Some(cluster), Some(starting))
            }
        };
    let (wiring, owned) = Wiring::load(&config, cluster.as_ref(), metrics, shutdown.draining())?;
    let senders = owned.senders;
    let server = Server::new(wiring.receivers.snapshots.clone());
    let rotator = trust_tasks::rotator(&wiring, owned.authority, &senders.hub, &server, &registry);
    let debug_state = config_tasks::debug_state(&wiring, &server);

    if let Some(cluster) = &cluster {
        let Some(()) = config_tasks::follow_cluster(&wiring, cluster, senders.content).await else { return Ok(()) };
    } else if let Source::Directory(directory) = &config.source {
        config_tasks::follow_directory(&wiring, directory, senders.files, senders.content, &shutdown);
    }
    config_tasks::await_host_answers(wiring.receivers.local.clone()).await;
    let federation = trust_tasks::start_peer_trust(&wiring, senders.trust, &owned.credentials)?;
    let credentials = revocations::enforcing(&owned.credentials, wiring.receivers.trust.clone());
    config_tasks::start_publisher(&wiring, senders.publisher, owned.allocators);
    let traffic = RecentTraffic::new(config.cluster.clone());
    let hub_answers = hub_tasks::start(&wiring, senders.hub, traffic.reach(), server.clients(), &shutdown);
    cluster.iter().for_each(|cluster| cluster.start_serving(hub_answers.clone()));
    telemetry::spawn(wiring.stop.clone().run_until_cancelled_owned(sendable(rotator.run(Instant::now()))));

    if let (Some(cluster), Some(webhook)) = (&cluster, listeners.webhook.take()) {
        cluster.start_webhook(webhook, &config, &wiring.authority, wiring.receivers.compiled.clone(), &wiring.stop);
    }
    let authority = trust_tasks::ca_service(&wiring);
    let holder = cluster.as_ref().map_or_else(|| watch::channel(BucketHolder::This).1, Cluster::bucket_holder);
    let rate_limits = RateLimitServer::new(wiring.receivers.snapshots.clone(), holder, shutdown.draining(), &registry);
    let admin = admin(registry, Readiness::new(), debug_state, wiring.receivers.trust.clone(), federation);
    let admin = Control::start(config.listen.admin, None, &shutdown).announce_on(traffic.serve_on(admin));
    let admin = admin.with_debug_clients(telemetry::DebugClients::own_namespace_and(&config.debug_from));
    let client_pods = ClientPodService {
        content: wiring.receivers.content.clone(),
        address: config.pod_discovery_address(),
        draining: shutdown.draining(),
    };
    // From here on, only the tasks and the servers hold receivers.
    drop(wiring);
    drop(starting);
    let services = Services { authority, server, rate_limits, traffic, client_pods, admin };
    Box::pin(serve_all(listeners, credentials, services, shutdown)).await
}
