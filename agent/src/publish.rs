//! Compiles snapshots when anything changed and gives them a revision that grows over restarts.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use config::{FindingSet, LostObject};
use discovery::server::Snapshot;
use file_changes::FileChanges;
use hub_client::{Fence, OwnInstance, Standing};
use identity::bootstrap::RegistrationRecord;
use identity::now_ms;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Connectivity, MeshId, MeshInfo};
use parking_lot::Mutex;
use telemetry::{next_tick, until};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::compile::{Compiler, LeavingPods, Sources, WorkloadRegistration};
use crate::exports::signed_exports::SignedExports;
use crate::exports::{ExportedConfigs, GlobalPositions};
use crate::facts::RemoteFacts;
use crate::ip_families::IpFamilies;
use crate::kubernetes::status::InForce;
use crate::leadership::Leadership;
use crate::listeners::PortAllocator;
use crate::metrics::Metrics;
use crate::operator_files::{Entries, read_entries};
use crate::revisions::RevisionAllocator;
use crate::source::Content;
use crate::trust::authority::LiveAuthority;
use crate::trust::peer_trust::PeerTrust;
use crate::work::{BUSY_TICK, IDLE_TICK, and_free_memory, pause_until};

/// The pause after a compilation. A single change is compiled at once, and those of a burst together.
const DEBOUNCE: Duration = Duration::from_millis(20);
/// How long revocations, roots and endpoints wait for a compilation. A shorter compilation is published as
/// one change.
const INTERIM_AFTER: Duration = Duration::from_millis(500);
/// How often they are looked at during a longer one.
const INTERIM_INTERVAL: Duration = Duration::from_millis(200);

/// The task that compiles.
pub(crate) struct Publisher {
    pub(crate) mesh_id: MeshId,
    pub(crate) cluster: ClusterName,
    pub(crate) connectivity: Connectivity,
    pub(crate) authority: LiveAuthority,
    pub(crate) data_dir: PathBuf,
    pub(crate) content: watch::Receiver<Arc<Content>>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) trust: watch::Receiver<Arc<PeerTrust>>,
    pub(crate) own: watch::Receiver<OwnInstance>,
    /// The cluster's signed exports, which determine the global addresses of its own pods.
    pub(crate) signed_exports: watch::Receiver<Arc<SignedExports>>,
    /// Where the agent listens for proxies.
    pub(crate) address: IpAddr,
    /// The IP families of the network, as last detected.
    pub(crate) families: IpFamilies,
    pub(crate) snapshots: watch::Sender<Option<Arc<Snapshot>>>,
    /// What is wrong with the configuration.
    pub(crate) findings: watch::Sender<FindingSet>,
    /// What the newest snapshot was compiled from, for the conditions of the objects.
    pub(crate) compiled: watch::Sender<Option<Arc<InForce>>>,
    /// For the weights in the exports.
    pub(crate) exported_configs: watch::Sender<ExportedConfigs>,
    /// The files that the newest snapshot was compiled from, with hashes.
    pub(crate) in_force: watch::Sender<Arc<BTreeMap<String, String>>>,
    pub(crate) revisions: RevisionAllocator,
    /// The compilation has it while interim snapshots are sent.
    pub(crate) listeners: Arc<Mutex<PortAllocator>>,
    pub(crate) leadership: Leadership,
    pub(crate) metrics: Metrics,
    /// What the newest snapshot was compiled from, and the compiler that has it.
    pub(crate) last: Option<(CompiledInputs, Compiler)>,
    /// The published snapshot also has parts of inputs that are newer than those.
    pub(crate) is_interim: bool,
    /// The authority has changed since the newest snapshot was compiled.
    pub(crate) is_rotated: bool,
    pub(crate) leaving: LeavingPods,
}

/// What a snapshot is compiled from. Apart from the authority, the rest is fixed as long as the agent runs.
pub(crate) struct CompiledInputs {
    content: Arc<Content>,
    facts: Arc<RemoteFacts>,
    trust: Arc<PeerTrust>,
    registrations: BTreeMap<String, WorkloadRegistration>,
    global_positions: GlobalPositions,
    shares: BTreeMap<ClusterName, u32>,
    fence: Fence,
}

impl CompiledInputs {
    /// Whether the result would be the same. Contents are replaced as a whole, so that comparing pointers is enough.
    fn matches(
        &self,
        content: &Arc<Content>,
        facts: &Arc<RemoteFacts>,
        registrations: &BTreeMap<String, WorkloadRegistration>,
    ) -> bool {
        Arc::ptr_eq(&self.content, content)
            && (Arc::ptr_eq(&self.facts, facts) || self.facts.configures_like(facts))
            && self.registrations == *registrations
    }
}

impl Publisher {
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        let directory = self.data_dir.join("bootstrap");
        let mut registration_files = FileChanges::of([directory.clone()]);
        let mut registrations = self.last.as_ref().map(|(last, _)| last.registrations.clone()).unwrap_or_default();
        let mut paused_until = tokio::time::Instant::now();
        let mut tick = BUSY_TICK;

        loop {
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = next_tick(tick) => self.detect_families(),
                () = until(self.leaving.next_due()) => {}
                () = registration_files.next() => {
                    let directory = directory.clone();
                    let read = tokio::task::spawn_blocking(move || read_registrations(&directory)).await;
                    if !read.as_ref().is_ok_and(|read| read.is_complete) {
                        registration_files.retry();
                    }
                    registrations = read.map_or(registrations, |read| read.values);
                }
                changed = self.content.changed() => if changed.is_err() { return },
                changed = self.facts.changed() => if changed.is_err() { return },
                Ok(()) = self.own.changed() => {}
                Ok(()) = self.trust.changed() => {}
                Ok(()) = self.signed_exports.changed() => {}
                Ok(()) = self.authority.changed() => self.is_rotated = true,
                () = self.leadership.changed() => {}
            }

            pause_until(paused_until).await;
            let began_ms = now_ms();
            if let Some(inputs) = self.changed_inputs(&registrations) {
                // It takes long in large clusters.
                let compiled = tokio::task::spawn_blocking(move || {
                    and_free_memory(|| self.compile(inputs));
                    self
                });
                let Ok(publisher) = compiled.await else { return };
                self = publisher;
                paused_until = tokio::time::Instant::now() + DEBOUNCE;
            }

            tick = if self.changes_with_time(began_ms) { BUSY_TICK } else { IDLE_TICK };
        }
    }

    /// Whether the next compilation can have another result although no input changes.
    fn changes_with_time(&self, now_ms: u64) -> bool {
        // The fence of a replaced instance closes after a grace period.
        let is_copy = matches!(self.own.borrow().standing, Standing::Waiting | Standing::Fenced);
        is_copy
            || self.is_interim
            || self.listeners.lock().is_outdated()
            || self.facts.borrow().hub_facts.has_changing_share(now_ms)
    }

    /// Detects the network's IP families again, because a machine may get its routes after the agent has started. Every
    /// DNS name depends on the families, so a change causes a full compilation.
    fn detect_families(&mut self) {
        let families = IpFamilies::detect(self.address);
        if std::mem::replace(&mut self.families, families) != families {
            tracing::info!(?families, "the IP families of the network have changed");
            self.last = None;
        }
    }

    /// Compiles if an input changed, and publishes if the result did. Blocking.
    pub(crate) fn publish(&mut self, registrations: &BTreeMap<String, WorkloadRegistration>) {
        if let Some(inputs) = self.changed_inputs(registrations) {
            and_free_memory(|| self.compile(inputs));
        }
    }

    /// The inputs, unless the newest snapshot was compiled from them.
    fn changed_inputs(&mut self, registrations: &BTreeMap<String, WorkloadRegistration>) -> Option<CompiledInputs> {
        let content = Arc::clone(&self.content.borrow_and_update());
        let facts = Arc::clone(&self.facts.borrow_and_update());
        let trust = Arc::clone(&self.trust.borrow_and_update());
        let shares = self.shares(&facts);
        let fence = self.fence();
        let global_positions = self.signed_exports.borrow_and_update().exports().global_positions().clone();

        let same = self.last.as_ref().is_some_and(|(last, _)| {
            last.matches(&content, &facts, registrations)
                && last.trust == trust
                && last.global_positions == global_positions
                && last.shares == shares
                && last.fence == fence
        });
        let is_rotated = self.is_rotated || self.authority.borrow().has_changed();
        let is_due =
            self.leaving.next_due().is_some_and(|due| due <= Instant::now()) || self.listeners.lock().is_outdated();

        (!same || self.is_interim || is_rotated || is_due).then(|| CompiledInputs {
            content,
            facts,
            trust,
            registrations: registrations.clone(),
            global_positions,
            shares,
            fence,
        })
    }

    /// The shares of drained clusters by this agent's clock, which needs neither the hub nor the store.
    fn shares(&self, facts: &RemoteFacts) -> BTreeMap<ClusterName, u32> {
        let drains = facts.hub_facts.draining.iter();
        drains.filter_map(|(name, it)| Some((name.clone(), it.share(*name == self.cluster, now_ms())?))).collect_tree()
    }

    fn fence(&self) -> Fence {
        self.own.borrow().fence(tokio::time::Instant::now().into_std())
    }

    fn sources(
        &self,
        CompiledInputs { content, facts, trust, registrations, global_positions, shares, fence }: &CompiledInputs,
    ) -> Sources {
        let (hub, authority) = (&facts.hub_facts, self.authority.borrow());
        Sources {
            mesh: MeshInfo {
                mesh_id: self.mesh_id.clone(),
                cluster: self.cluster.clone(),
                trust_domain: authority.ca.trust_domain().clone(),
                roots: authority.roots(),
                bundle_serial: authority.serial,
                evacuation: None,
                host_names: Default::default(),
                holder_epoch: mesh::model::HolderEpoch::Untracked,
            },
            content: Arc::clone(content),
            connectivity: self.connectivity.clone(),
            registrations: registrations.clone(),
            accepted: trust.without_revoked(&facts.accepted),
            revocations: trust.revocations(&facts.accepted),
            trust: Arc::clone(trust),
            addresses: hub.addresses.clone(),
            pods: hub.pods.clone(),
            pod_ranges: hub.pod_ranges.clone(),
            global_positions: global_positions.clone(),
            families: self.families,
            stale: hub.stale.clone(),
            shares: shares.clone(),
            fence: *fence,
            scope: facts.own_scope.scope.clone(),
        }
    }

    /// The sources as they are now. They stay unseen, so that they are compiled next.
    fn newest_sources(&self, compiling: &CompiledInputs) -> Sources {
        let facts = Arc::clone(&self.facts.borrow());
        self.sources(&CompiledInputs {
            shares: self.shares(&facts),
            fence: self.fence(),
            content: Arc::clone(&self.content.borrow()),
            facts,
            trust: Arc::clone(&self.trust.borrow()),
            registrations: compiling.registrations.clone(),
            global_positions: self.signed_exports.borrow().exports().global_positions().clone(),
        })
    }

    fn compile(&mut self, from: CompiledInputs) {
        self.authority.mark_unchanged();
        self.is_rotated = false;
        let (sources, content) = (self.sources(&from), &from.content);
        let listeners = Arc::clone(&self.listeners);
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let mut allocate = move |wanted: &_| listeners.lock().allocate(wanted, now);
        let (compiler, was_slow) = match self.last.take() {
            Some((_, mut compiler)) => {
                let previous = compiler.to_previous();
                let interlude = || self.send(previous.interim(&self.newest_sources(&from)));
                let (recompiled, was_slow) = with_interludes(|| compiler.update(sources, &mut allocate), interlude);
                tracing::debug!(?recompiled, "compiled the configuration");
                (compiler, was_slow)
            }
            None => (Compiler::new(sources, &mut allocate), false),
        };
        let configured = compiler.config().configured();
        self.report(&configured.findings);
        self.report_lost(&content.inventory.lost);
        if *compiler.exported_configs() != *self.exported_configs.borrow() {
            self.exported_configs.send_replace(compiler.exported_configs().clone());
        }
        // What an interim snapshot has revoked must not come back.
        self.send(if was_slow {
            compiler.to_previous().interim(&self.newest_sources(&from))
        } else {
            compiler.snapshot().clone()
        });
        let revision = self.snapshots.borrow().as_ref().map_or(0, |snapshot| snapshot.revision);
        let analyzer = self.compiled.borrow().as_ref().map(|it| Arc::clone(&it.analyzer)).unwrap_or_default();
        let in_force = InForce { revision, analyzer, ..in_force(&compiler) };
        self.compiled.send_replace(Some(Arc::new(in_force)));
        // After the snapshot: a file that is listed here is in effect there.
        self.in_force.send_if_modified(|current| {
            let changed = **current != content.digests;
            *current = Arc::new(content.digests.clone());
            changed
        });
        (self.last, self.is_interim) = (Some((from, compiler)), was_slow);
    }

    /// Publishes a snapshot under a new revision, unless it equals the current one.
    fn send(&mut self, snapshot: Snapshot) {
        let local = Arc::clone(&self.content.borrow().local);
        let snapshot = self.leaving.keep_ports(snapshot, &local, Instant::now());
        let current = self.snapshots.borrow().clone();
        let mut snapshot = Snapshot { revision: current.as_ref().map_or(0, |current| current.revision), ..snapshot };
        if current.as_deref() != Some(&snapshot) {
            snapshot.revision = self.revisions.allocate();
            self.metrics.revision(snapshot.revision);
            self.snapshots.send_replace(Some(Arc::new(snapshot)));
        }
    }
}

/// What a compiler has put into force, at revision 0 and without an analysis.
pub(crate) fn in_force(compiler: &Compiler) -> InForce {
    let Sources { content, mesh, .. } = compiler.sources();
    let configured = compiler.config().configured();
    InForce {
        revision: 0,
        inventory: Arc::clone(&content.inventory),
        findings: configured.findings.clone(),
        local: Arc::clone(&content.local),
        imported: compiler.imported(),
        members: Arc::new(compiler.members()),
        mesh: Some(mesh.clone()),
        gateway_api: Arc::clone(&configured.gateway_api),
        compiler: Some(compiler.config().clone()),
        analyzer: Arc::default(),
    }
}

/// Does `work`, while another thread calls `interlude` at intervals if that takes longer than [`INTERIM_AFTER`]. Returns
/// the result, and whether there was an interlude.
fn with_interludes<T>(work: impl FnOnce() -> T, mut interlude: impl FnMut() + Send) -> (T, bool) {
    std::thread::scope(|scope| {
        let (running, ended) = mpsc::channel::<()>();
        let timer = scope.spawn(move || {
            let mut was_slow = false;
            let pause = |was_slow| if was_slow { INTERIM_INTERVAL } else { INTERIM_AFTER };
            while ended.recv_timeout(pause(was_slow)) == Err(RecvTimeoutError::Timeout) {
                was_slow = true;
                interlude();
            }
            was_slow
        });
        let result = work();
        drop(running);
        (result, timer.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

impl Publisher {
    fn report_lost(&self, lost: &[LostObject]) {
        let known = self.compiled.borrow().clone().unwrap_or_default();
        for LostObject { error, .. } in lost.iter().filter(|lost| !known.inventory.lost.contains(lost)) {
            tracing::error!(
                error,
                "an object that was in effect cannot be read; proxies keep their current configuration until it is \
                 fixed or deleted"
            );
        }
        self.metrics.lost_objects(lost.len());
    }

    /// Logs new findings, publishes all.
    fn report(&self, findings: &FindingSet) {
        let known = self.findings.send_replace(findings.clone());
        for finding in findings.changed_since(&known).filter(|it| findings.contains(it)) {
            tracing::warn!(object = %finding.object, code = %finding.code, path = finding.path, "{}", finding.message);
        }
    }
}

/// The registered workloads. A file that cannot be read is left out: its workload gets no SVID either.
pub(crate) fn read_registrations(directory: &Path) -> Entries<String, WorkloadRegistration> {
    let entry = |registered: RegistrationRecord| {
        let registration = WorkloadRegistration {
            namespace: registered.namespace,
            account: registered.service_account,
            labels: registered.labels,
            locality: registered.locality,
        };
        (registered.workload, registration)
    };
    read_entries(directory, |path| (path.extension()? == "json").then(|| identity::versioned::read(path).map(entry)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_work_does_not_hold_up_the_interludes() {
        let (interludes, seen) = mpsc::channel();
        // The work ends only after two interludes.
        let work = move || seen.iter().take(2).count();
        assert_eq!(with_interludes(work, || interludes.send(()).unwrap_or_default()), (2, true));
    }

    #[test]
    fn the_same_is_not_compiled_again() {
        let (content, facts) = (Arc::new(Content::default()), Arc::new(RemoteFacts::default()));
        let registration = || WorkloadRegistration {
            namespace: mesh::model::Namespace::new("default").expect("a name"),
            account: "web".into(),
            labels: BTreeMap::new(),
            locality: String::new(),
        };
        let one = BTreeMap::from([("default/web-1".to_owned(), registration())]);
        let last = CompiledInputs {
            global_positions: GlobalPositions::new(),
            shares: BTreeMap::new(),
            fence: Fence::default(),
            content: content.clone(),
            facts: facts.clone(),
            trust: Arc::default(),
            registrations: one.clone(),
        };
        assert!(last.matches(&content, &facts, &one));
        assert!(!last.matches(&Arc::new(Content::default()), &facts, &one));
        assert!(last.matches(&content, &Arc::new(RemoteFacts { hub_revision: 9, ..RemoteFacts::default() }), &one));
        let mut stale = RemoteFacts::default();
        stale.hub_facts.stale.insert("west".parse().expect("a name"), 7);
        assert!(!last.matches(&content, &Arc::new(stale), &one));
        assert!(!last.matches(&content, &facts, &BTreeMap::new()));
    }
}
