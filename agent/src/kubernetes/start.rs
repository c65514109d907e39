//! The wiring of what only an agent on Kubernetes has: its state in Secrets, the cluster's objects as the source, and what
//! it writes back.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::hub::Instance;
use config::{LocalCluster, SharedInventory};
use discovery::server::{BucketHolder, Snapshot};
use futures_util::FutureExt as _;
use identity::revocation_list::RevocationList;
use kube::Client;
use mesh::model::{ClusterName, MeshId, TrustDomain};
use telemetry::Shutdown;
use tokio::net::TcpListener;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::gateway_api::{self, GatewaySources};
use super::imports::{self, ClustersetAddresses, ImportSources};
use super::join::Joiner;
use super::lease::{Health, LeaseRole, Phase, note_loss};
use super::replica::AgentReplica;
use super::state::{SecretsError, StateSecrets};
use super::status::{self, InForce, StatusSources};
use super::token_review::TokenReviewer;
use super::trust::TrustObjects;
use super::watch::{Newest, Objects, Signals, last_valid_files};
use super::{accepted, properties, proxy_config, webhook};
use crate::config::{Config, GatewayConfig};
use crate::defaults;
use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::leadership::{Leadership, while_leading};
use crate::metrics::Metrics;
use crate::source::{Content, PodContact};
use crate::state::{Replicated, replicate};
use crate::trust::authority::{Authority, LiveAuthority, with_current};

/// Why an agent cannot work in a cluster.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// There is no API server to speak to.
    #[error(
        "cannot locate the Kubernetes API server\nhint: `source: {{kubernetes: {{}}}}` requires the agent to run in \
         a pod"
    )]
    Client(#[source] kube::Error),
    /// What the agent stored in the cluster cannot be used.
    #[error("cannot load the agent's state from the cluster")]
    State(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The configuration names no join file, and the cluster is not a member.
    #[error(
        "field `join`: required because the cluster has not joined a mesh\nhint: install the agent with `hubctl \
         join-cluster`"
    )]
    NoJoin,
}

impl From<SecretsError> for ClusterError {
    fn from(error: SecretsError) -> Self {
        Self::State(Box::new(error))
    }
}

/// The agent's place in its cluster.
pub(crate) struct Cluster {
    client: Client,
    /// Name of the agent's pod.
    name: String,
    instance: Instance,
    /// Ends with the agent, so that whatever is written before is stored.
    _state: Replicated,
    replica: AgentReplica,
    revoked: watch::Receiver<RevocationList>,
    objects: watch::Sender<Arc<Objects>>,
    /// Makes the source publish its objects soon. See [`Newest`].
    hurry: Arc<Notify>,
}

/// What the compiler reads of a cluster.
#[derive(Debug, Default)]
pub(crate) struct ClusterView {
    inventory: Arc<SharedInventory>,
    gateways: Vec<GatewayConfig>,
    addresses: Arc<ClustersetAddresses>,
    pod_contact: PodContact,
}

/// The state of the agent that its tasks on Kubernetes read.
pub(crate) struct AgentState {
    pub(crate) snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    pub(crate) in_force: watch::Receiver<Option<Arc<InForce>>>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) signed_exports: watch::Receiver<Arc<SignedExports>>,
    pub(crate) local: watch::Receiver<Arc<LocalCluster>>,
}

impl Cluster {
    /// Restores the agent's state and makes the cluster a member, however long that takes. `None` at shutdown.
    pub(crate) async fn open(config: &Config, shutdown: &Shutdown) -> Result<Option<Self>, ClusterError> {
        let stop = &shutdown.draining();
        let client = apiserver::infer().await.map_err(ClusterError::Client)?;
        let Some(secrets) = StateSecrets::open(client.clone(), &config.data_dir, stop).await? else { return Ok(None) };
        let state = replicate(&config.data_dir, Arc::<StateSecrets>::clone(&secrets));
        if config.join.is_none() && !hub_client::MemberFile::path(&config.data_dir).exists() {
            return Err(ClusterError::NoJoin);
        }
        let Some(revoked) = super::revoked::start(client.clone(), stop).await else { return Ok(None) };
        let Some(instance) = stop.run_until_cancelled(super::instance::identify(&client)).await else {
            return Ok(None);
        };
        let name = std::env::var("POD_NAME").unwrap_or_else(|_| format!("agent-{:016x}", rand::random::<u64>()));
        // What a version on trial wrote, the other one might not read.
        let role = if config.revision.is_some() { LeaseRole::Observer } else { LeaseRole::Candidate };
        let address = config.pod_discovery_address();
        let replica = AgentReplica::start(client.clone(), name.clone(), address, role, &secrets, shutdown);
        let (cluster, data_dir) = (config.cluster.clone(), config.data_dir.clone());
        let joiner = Joiner {
            cluster,
            file: config.join.clone().unwrap_or_default(),
            data_dir,
            secrets,
            client: client.clone(),
        };

        let joined = stop.run_until_cancelled(joiner.run(&replica)).await;
        replica.health.send_modify(|health| health.phase = Phase::Starting(Instant::now()));

        let store_defaults = defaults::store_as_leader(config.data_dir.clone(), replica.leads.clone());
        telemetry::spawn(stop.clone().run_until_cancelled_owned(store_defaults));

        Ok(joined.map(|()| Self {
            client,
            name,
            instance,
            _state: state,
            replica,
            revoked,
            objects: watch::Sender::new(Arc::default()),
            hurry: Arc::default(),
        }))
    }

    /// What tells this cluster from a copy.
    pub(crate) fn instance(&self) -> Instance {
        self.instance.clone()
    }

    /// Whether this agent writes, and what the others wrote.
    pub(crate) fn leadership(&self) -> Leadership {
        self.replica.leadership.clone()
    }

    /// The agent that has the buckets of shared rate limits.
    pub(crate) fn bucket_holder(&self) -> watch::Receiver<BucketHolder> {
        self.replica.bucket_holder.clone()
    }

    /// The revocations in the cluster's Secret.
    pub(crate) fn revoked(&self) -> watch::Receiver<RevocationList> {
        self.revoked.clone()
    }

    /// The objects as they are read.
    pub(crate) fn objects(&self) -> watch::Receiver<Arc<Objects>> {
        self.objects.subscribe()
    }

    /// The agent serves. From now on the hub and the watches decide whether it should lead.
    pub(crate) fn start_serving(&self, hub_answers: watch::Receiver<bool>) {
        telemetry::spawn(report_health(hub_answers, self.objects(), self.replica.health.clone()));
    }

    /// What a rotation of the CA reads and writes.
    pub(crate) fn trust_objects(&self) -> TrustObjects {
        TrustObjects::follow(self.client.clone(), self.name.clone())
    }

    /// Decides who a proxy is.
    pub(crate) fn token_reviewer(&self) -> TokenReviewer {
        TokenReviewer::new(self.client.clone())
    }

    /// Starts all tasks, and waits for the first complete view of the cluster. `None` at shutdown.
    pub(crate) async fn start(
        &self,
        config: &Config,
        authority: &LiveAuthority,
        state: AgentState,
        metrics: Metrics,
        stop: &CancellationToken,
    ) -> Option<watch::Receiver<Arc<ClusterView>>> {
        let away_since = self.replica.away_since.clone();
        let path = config.state_dir().join("last-valid.json");
        let (stored, record) = watch::channel(Arc::new(last_valid_files::load(&path)));
        let keep = last_valid_files::keep(path, self.objects(), self.leadership(), stored);
        telemetry::spawn(stop.clone().run_until_cancelled_owned(keep));
        let (client, objects) = (self.client.clone(), self.objects.clone());
        let signals = Signals { away_since, last_valid: record, hurry: Arc::clone(&self.hurry) };
        let follow = super::watch::run(client, objects, signals, metrics);
        telemetry::spawn(stop.clone().run_until_cancelled_owned(follow));
        let data_dir = config.data_dir.clone();
        let configured = config.accepted.clone();
        let (client, ended) = (self.client.clone(), stop.clone());
        telemetry::spawn(async move { accepted::follow(client, &data_dir, &configured, ended).await });
        let (client, ended, cluster, authority) =
            (self.client.clone(), stop.clone(), config.cluster.clone(), authority.clone());
        let keep = move |current: &Authority| {
            proxy_config::run(client.clone(), proxy_config::proxy_files(&cluster, current), ended.clone()).boxed()
        };
        let keep_files = move || with_current(authority.clone(), keep.clone()).boxed();
        telemetry::spawn(while_leading(self.replica.leads.clone(), keep_files));

        let addresses = watch::Sender::new(Arc::default());
        let known = addresses.subscribe();
        let sources = ImportSources {
            cluster: config.cluster.clone(),
            snapshots: state.snapshots,
            objects: self.objects(),
            facts: state.facts.clone(),
            signed_exports: state.signed_exports.clone(),
            may_write: self.replica.leads.clone(),
        };
        telemetry::spawn(imports::run(self.client.clone(), sources, addresses, stop.clone()));
        self.start_gateway_api(config, state.in_force.clone(), stop);
        let sources = StatusSources {
            in_force: state.in_force,
            objects: self.objects(),
            local: state.local,
            signed_exports: state.signed_exports,
            facts: state.facts,
            may_write: self.replica.leads.clone(),
        };
        telemetry::spawn(status::run(self.client.clone(), sources, stop.clone()));

        let views = watch::Sender::new(Arc::new(ClusterView::default()));
        let mut view = views.subscribe();
        telemetry::spawn(combine(self.objects(), known, views));
        tokio::select! {
            () = stop.cancelled() => None,
            changed = view.changed() => changed.ok().map(|()| view),
        }
    }

    fn start_gateway_api(
        &self,
        config: &Config,
        in_force: watch::Receiver<Option<Arc<InForce>>>,
        stop: &CancellationToken,
    ) {
        let (client, objects, may_write) = (self.client.clone(), self.objects(), self.replica.leads.clone());
        let namespaces = config.managed_gateways_in.clone();
        let chosen = config.managed_gateways.then(|| proxy_options(config));
        let controller = async move {
            let pods = match chosen {
                Some(chosen) => Some(webhook::options(&client, chosen).await),
                None => None,
            };
            gateway_api::run(client, GatewaySources { in_force, objects, may_write, pods, namespaces }).await;
        };
        telemetry::spawn(stop.clone().run_until_cancelled_owned(controller.boxed()));
    }

    /// Has the agent that leads write the cluster's ClusterProperties.
    pub(crate) fn start_properties(&self, cluster: &ClusterName, mesh: &MeshId, stop: &CancellationToken) {
        let (client, cluster, mesh) = (self.client.clone(), cluster.clone(), mesh.clone());
        let write = move || properties::write(client.clone(), cluster.clone(), mesh.clone()).boxed();
        telemetry::spawn(stop.clone().run_until_cancelled_owned(while_leading(self.replica.leads.clone(), write)));
    }

    /// Starts the webhooks that add sidecars to pods and validate configuration.
    pub(crate) fn start_webhook(
        &self,
        listener: TcpListener,
        config: &Config,
        authority: &LiveAuthority,
        in_force: watch::Receiver<Option<Arc<InForce>>>,
        stop: &CancellationToken,
    ) {
        let (client, authority, stop) = (self.client.clone(), authority.clone(), stop.clone());
        let (chosen, leads) = (proxy_options(config), self.replica.leads.clone());
        let newest = Newest { objects: self.objects(), hurry: Arc::clone(&self.hurry) };
        telemetry::spawn(async move {
            if let Err(error) =
                webhook::run(client, (listener, chosen), authority, (leads, in_force), newest, stop).await
            {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the webhook failed; sidecars are not being injected"
                );
            }
        });
    }
}

/// What the configuration says about the proxies that the agent injects or deploys. The image is found later.
fn proxy_options(config: &Config) -> injection::Options {
    injection::Options {
        image_pull_secrets: config.sidecar_pull_secrets.clone(),
        resources: config.sidecar_resources.clone(),
        capture: config.capture,
        revision: config.revision.clone(),
        ..injection::Options::new("")
    }
}

async fn report_health(
    mut hub_answers: watch::Receiver<bool>,
    mut objects: watch::Receiver<Arc<Objects>>,
    health: watch::Sender<Health>,
) {
    loop {
        let (hub, watches) = (*hub_answers.borrow_and_update(), objects.borrow_and_update().lost_since.is_none());
        health.send_if_modified(|health| {
            let began = std::mem::replace(&mut health.phase, Phase::Serving) != Phase::Serving;
            began | note_loss(&mut health.hub_lost, !hub) | note_loss(&mut health.watch_lost, !watches)
        });
        tokio::select! {
            Ok(()) = hub_answers.changed() => {}
            Ok(()) = objects.changed() => {}
            else => return,
        }
    }
}

/// Sends a view whenever a part of it changed, once both parts are complete.
async fn combine(
    mut objects: watch::Receiver<Arc<Objects>>,
    mut addresses: watch::Receiver<Arc<ClustersetAddresses>>,
    views: watch::Sender<Arc<ClusterView>>,
) {
    if addresses.changed().await.is_err() {
        return;
    }
    loop {
        let (current, known) = (Arc::clone(&objects.borrow_and_update()), Arc::clone(&addresses.borrow_and_update()));
        if let Some(inventory) = &current.inventory {
            let (inventory, gateways) = (Arc::clone(inventory), current.gateways.clone());
            let pod_contact = current.pod_contact;
            views.send_replace(Arc::new(ClusterView { inventory, gateways, addresses: known, pod_contact }));
        }
        let changed = tokio::select! {
            changed = objects.changed() => changed,
            changed = addresses.changed() => changed,
        };
        if changed.is_err() {
            return;
        }
    }
}

impl ClusterView {
    /// Compiles the cluster; `None` if `current` was compiled from the same.
    pub(crate) fn compile(&self, current: &Content, trust_domain: &TrustDomain) -> Option<Content> {
        let same_inventory = Arc::ptr_eq(&self.inventory, &current.inventory);
        let same = same_inventory
            && self.gateways == current.gateways
            && self.addresses == current.addresses
            && self.pod_contact == current.pod_contact;
        let compiled = || match same_inventory {
            true => Content { digests: BTreeMap::new(), ..current.clone() },
            false => current.followed_by(Arc::clone(&self.inventory), trust_domain),
        };
        let (gateways, addresses) = (self.gateways.clone(), Arc::clone(&self.addresses));
        (!same).then(|| Content { gateways, addresses, pod_contact: self.pod_contact, ..compiled() })
    }
}
