//! Keeps a node's credentials up to date while it runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use api::hub as pb;
use grpc_listener::ClientIdentity;
use hub_client::OPERATOR_ACCOUNT;
use hub_state::State;
use identity::{Credentials, Svid, TrustBundle, TrustBundles, root_hash, unix_ms};
use mesh::model::{ClusterName, TrustDomain};
use parking_lot::{Mutex, MutexGuard};
use telemetry::Registry;
use tokio::sync::watch;
use tokio::time::Instant;

use super::files::{Identity, NodeFiles};
use super::last_backup::LastBackupFile;
use super::members::MemberBundles;
use super::metrics::{CertificateMetrics, warnings};
use super::own::OwnIdentity;
use super::peers::Peers;
use super::reports::AgentReports;
use super::summary_exchange::SummaryExchange;
use crate::config::Config;
use crate::node::Node;
use crate::storage::Replica;

/// How often files, clock and the other nodes are looked at.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How often a warning is repeated.
const WARNING_INTERVAL: Duration = Duration::from_secs(3600);

/// What one node trusts and presents.
pub(crate) struct NodeTrust {
    pub(super) hub: TrustDomain,
    pub(super) peers: Peers,
    pub(super) summaries: SummaryExchange,
    last_backup: LastBackupFile,
    /// Locked while files are read and written; readers use `identity`.
    own: Mutex<OwnIdentity>,
    identity: watch::Sender<Identity>,
    svid: watch::Sender<Option<Arc<Svid>>>,
    bundles: watch::Sender<Arc<TrustBundles>>,
    replica: Replica,
    members: Mutex<MemberBundles>,
    reports: Mutex<AgentReports>,
    /// The latest end of an operator's credential that any node has seen; 0 if none.
    operator_expires_at_ms: AtomicU64,
    metrics: CertificateMetrics,
}

impl NodeTrust {
    /// Fails where [`Self::load`] would, before anything is stored in a directory that is not this node's.
    pub(crate) fn check_files(config: &Config) -> anyhow::Result<()> {
        OwnIdentity::load(NodeFiles::new(&config.data_dir, &config.mesh_id), SystemTime::now()).map(drop)
    }

    /// Reads the node's files, renews its certificate if that is due, and parses the bundles of the members.
    pub(crate) fn load(config: &Config, replica: Replica, registry: &Registry) -> anyhow::Result<Arc<Self>> {
        let own = OwnIdentity::load(NodeFiles::new(&config.data_dir, &config.mesh_id), SystemTime::now())?;
        let identity = own.current().clone();
        let svid = watch::Sender::new(Some(Arc::clone(&identity.svid)));
        let bundles = watch::Sender::new(Arc::new(TrustBundles::from(identity.roots.bundle.clone())));
        let metrics = CertificateMetrics::register(registry);
        metrics.update(&identity, None);
        let trust = Self {
            hub: TrustDomain::of_hub(&config.mesh_id),
            peers: Peers::new(Credentials::new(svid.subscribe(), bundles.subscribe())),
            summaries: SummaryExchange::new(registry),
            last_backup: LastBackupFile::new(&config.data_dir),
            own: Mutex::new(own),
            identity: watch::Sender::new(identity),
            svid,
            bundles,
            replica,
            members: Mutex::default(),
            reports: Mutex::default(),
            operator_expires_at_ms: AtomicU64::new(0),
            metrics,
        };
        trust.update_members();
        Ok(Arc::new(trust))
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(self: Arc<Self>, node: Node) {
        tokio::join!(
            self.follow_members(),
            self.renew(),
            self.spread_roots(&node),
            Box::pin(self.summaries.run(&node, &self.peers)),
            self.last_backup.follow(&node.inner.metrics),
        );
    }

    /// TLS credentials that follow every change of the certificate or the roots.
    pub(crate) fn credentials(&self) -> Credentials {
        Credentials::new(self.svid.subscribe(), self.bundles.subscribe())
    }

    /// The hash for join tokens: that of the root which issued the node's certificate.
    pub(crate) fn ca_hash(&self) -> String {
        root_hash(&self.identity.borrow().roots.issuer)
    }

    /// The hub's roots.
    pub(crate) fn roots(&self) -> pb::HubRoots {
        self.identity.borrow().roots.public.clone()
    }

    /// The private key of the issuing root, as PEM, if the node has it.
    pub(crate) fn root_key_pem(&self) -> Option<String> {
        Some(self.identity.borrow().roots.key.as_ref()?.pem.clone())
    }

    /// Resolves at each change of the node's certificate, which follows each change of the issuing root.
    pub(crate) fn certificate_changes(&self) -> watch::Receiver<Option<Arc<Svid>>> {
        self.svid.subscribe()
    }

    /// The bundle that a member has in the applied state.
    pub(crate) fn member_bundle(&self, cluster: &ClusterName) -> Option<Arc<TrustBundle>> {
        self.replica.read(|state| self.members.lock().get(state, cluster))
    }

    /// Notes when the caller's credential ends, if it is an operator.
    pub(crate) fn observe_caller<T>(&self, request: &tonic::Request<T>) {
        if let Some(ClientIdentity(Some(peer))) = request.extensions().get()
            && *peer.id.trust_domain() == self.hub
            && peer.id.is_system(OPERATOR_ACCOUNT)
        {
            self.observe_operator(unix_ms(peer.not_after));
        }
    }

    pub(super) fn observe_operator(&self, expires_at_ms: u64) {
        self.operator_expires_at_ms.fetch_max(expires_at_ms, Ordering::Relaxed);
    }

    pub(super) fn operator_not_after(&self) -> Option<SystemTime> {
        let ms = self.operator_expires_at_ms.load(Ordering::Relaxed);
        let is_in_use = ms > 0 && !self.replica.read(State::is_shared_credential_revoked);
        is_in_use.then(|| SystemTime::UNIX_EPOCH + Duration::from_millis(ms))
    }

    pub(super) fn identity(&self) -> Identity {
        self.identity.borrow().clone()
    }

    pub(super) fn reports(&self) -> MutexGuard<'_, AgentReports> {
        self.reports.lock()
    }

    /// Changes the node's identity and puts it to use, also if the caller stops waiting.
    pub(super) async fn change(
        self: &Arc<Self>,
        change: impl FnOnce(&mut OwnIdentity, SystemTime) -> anyhow::Result<()> + Send + 'static,
    ) -> anyhow::Result<()> {
        let trust = Arc::clone(self);
        let changed = tokio::task::spawn_blocking(move || {
            let mut own = trust.own.lock();
            let result = change(&mut own, SystemTime::now());
            trust.publish(own.current());
            result
        });
        changed.await?
    }

    /// TLS comes first: what a node reports, it uses.
    fn publish(&self, next: &Identity) {
        let before = self.identity();
        if before.roots.bundle != next.roots.bundle {
            self.bundles.send_modify(|bundles| drop(Arc::make_mut(bundles).insert(next.roots.bundle.clone())));
        }
        if before.svid.chain() != next.svid.chain() {
            tracing::info!(root = root_hash(&next.roots.issuer), "the node's certificate was renewed");
            self.svid.send_replace(Some(Arc::clone(&next.svid)));
        }
        self.metrics.update(next, self.operator_not_after());
        self.identity.send_if_modified(|identity| {
            *identity = next.clone();
            before.roots.public != next.roots.public
        });
    }

    async fn renew(self: &Arc<Self>) {
        let (mut logged, mut logged_at) = (Vec::new(), Instant::now());
        loop {
            let refreshed = self.change(OwnIdentity::refresh).await;
            let mut warnings = warnings(&self.identity(), self.operator_not_after(), SystemTime::now());
            warnings.extend(refreshed.err().map(|error| format!("{error:#}")));
            if warnings != logged || logged_at.elapsed() >= WARNING_INTERVAL {
                warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
                (logged, logged_at) = (warnings, Instant::now());
            }
            self.reports().expire(Instant::now());
            telemetry::next_tick(CHECK_INTERVAL).await;
        }
    }

    async fn spread_roots(&self, node: &Node) {
        let mut changes = self.identity.subscribe();
        loop {
            for report in self.peers.reports(node, pb::ReportCertificatesRequest::default()).await {
                if let Ok(answer) = &report.answer {
                    self.observe_operator(answer.operator_expires_at_ms);
                    node.inner.metrics.observe_backup(answer.last_backup_seconds);
                }
                report.pass_on(&self.identity().roots).await;
            }
            let _ = tokio::time::timeout(CHECK_INTERVAL, changes.changed()).await;
        }
    }

    async fn follow_members(&self) {
        let mut position = self.replica.position();
        loop {
            let seen = position.borrow_and_update().bundles;
            self.update_members();
            if position.wait_for(|position| position.bundles != seen).await.is_err() {
                return;
            }
        }
    }

    fn update_members(&self) {
        let changes = self.replica.read(|state| self.members.lock().update(state));
        if !changes.is_empty() {
            self.bundles.send_modify(|bundles| changes.apply(Arc::make_mut(bundles), &self.hub));
        }
    }
}
