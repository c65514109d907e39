//! The directory source: manifests in files, read again whenever their content changes.
//!
//! Writers replace files by a rename; a file that is read half written does not parse, or parses to less, until its
//! writer has finished.

mod directory;
mod file;
mod files;
mod record;
mod updates;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use config::local::{HostAnswers, MeshAddresses, with_host_answers};
use config::resolve::lost::Losses;
use config::{DeclaredSlices, LocalCluster, SharedInventory};
use federation_crds::{Manifest, ManifestKey};
use file_changes::FileChanges;
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, TrustDomain, changed_keys};
use telemetry::until;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::config::GatewayConfig;
pub use directory::Scan;
use directory::Scanner;
pub use files::Files;
pub(crate) use record::{Record, restore};

/// What a source holds, read and compiled together, so that both are published at once.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Content {
    /// Every object in effect, and the pods.
    pub inventory: Arc<SharedInventory>,
    /// Services, endpoints, workloads and exports among them.
    pub local: Arc<LocalCluster>,
    /// The files that contain them, each with the hash of its text.
    pub digests: BTreeMap<String, String>,
    /// What the inventory of a directory was built from.
    pub declared: Declared,
    /// The east-west gateways.
    pub gateways: Vec<GatewayConfig>,
    /// Clusterset addresses that the cluster allocated itself. Other services have those of the hub.
    pub addresses: Arc<OrdMap<ServiceName, Vec<IpAddr>>>,
    /// Whether the pods are up to date.
    pub pod_contact: PodContact,
}

/// The objects of a directory as they are written.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Declared {
    files: Files,
    /// The substitutes for the rejected objects of the files.
    substitutes: BTreeMap<ManifestKey, Manifest>,
    slices: DeclaredSlices,
}

impl Declared {
    /// Continues with other files, and applies the objects that differ to the inventory.
    fn followed_by(&self, files: &Files, inventory: &mut SharedInventory) -> Self {
        let substitutes: BTreeMap<_, _> = files.substitutes().into_iter().map(|it| (it.key(), it)).collect_tree();
        let changed = [files.changed_since(&self.files), changed_keys(&self.substitutes, &substitutes)];
        let changed: BTreeSet<&ManifestKey> = changed.into_iter().flatten().collect_tree();

        let mut slices = self.slices.clone();
        slices.apply(inventory, changed.into_iter().map(|key| (key, files.get(key).or_else(|| substitutes.get(key)))));
        inventory.lost = files.lost();
        inventory.allows_all_external_hosts = files.allows_all_external_hosts;
        Self { files: files.clone(), substitutes, slices }
    }
}

/// Whether an agent sees the changes of pods.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum PodContact {
    /// It does.
    #[default]
    Watching,
    /// The API server has not answered since this time.
    LostSince(SystemTime),
    /// The API server answers, and so schedules pods, but has denied access to them since this time.
    ForbiddenSince(SystemTime),
}

impl PodContact {
    /// Adds that the API server is known to be `away_since` a time, which a watch may not notice.
    #[must_use]
    pub(crate) fn with_outage(self, away_since: Option<SystemTime>) -> Self {
        match (self, away_since) {
            (Self::Watching, Some(away)) => Self::LostSince(away),
            (Self::LostSince(lost), Some(away)) => Self::LostSince(lost.min(away)),
            _ => self,
        }
    }
}

impl Content {
    /// Compiles what a source handed over.
    pub fn new(inventory: Arc<SharedInventory>, trust_domain: &TrustDomain) -> Self {
        let local = Arc::new(config::local::build(&inventory.to_inventory(), trust_domain));
        Self { inventory, local, ..Self::default() }
    }

    /// The same as [`Self::new`], but compiles only what differs from this content.
    pub fn followed_by(&self, inventory: Arc<SharedInventory>, trust_domain: &TrustDomain) -> Self {
        let local = Arc::new(config::local::update(&self.local, &self.inventory, &inventory, trust_domain));
        Self { inventory, local, ..Self::default() }
    }

    /// Returns a copy of this content in which the exported hosts have the addresses from `answers`. Later content must
    /// not be compiled from the result.
    fn with_host_answers(&self, answers: &HostAnswers) -> Self {
        if self.local.exported_hosts.is_empty() {
            return self.clone();
        }

        let gateways = Vec::from_iter(self.gateways.iter().map(|gateway| gateway.hbone.ip()));
        let mesh = MeshAddresses { gateways: &gateways, imports: &self.addresses };
        Self { local: Arc::new(with_host_answers(&self.local, answers, mesh)), ..self.clone() }
    }

    /// What depends on lost objects.
    pub(crate) fn losses(&self) -> Losses<'_> {
        Losses::new(&self.inventory, &self.local)
    }

    /// Reads the files.
    pub fn of(files: &Files, trust_domain: &TrustDomain) -> Self {
        let mut inventory = SharedInventory::default();
        let declared = Declared::default().followed_by(files, &mut inventory);
        Self { digests: files.digests(), declared, ..Self::new(Arc::new(inventory), trust_domain) }
    }

    /// Reads the objects that have changed; `None` if what is in effect in the files is what this was read from.
    pub(crate) fn updated(&self, files: &Files, trust_domain: &TrustDomain) -> Option<Self> {
        let digests = files.digests();
        let mut inventory = SharedInventory::clone(&self.inventory);
        let declared = self.declared.followed_by(files, &mut inventory);
        if digests == self.digests && inventory == *self.inventory {
            return None;
        }

        let compiled = self.followed_by(Arc::new(inventory), trust_domain);
        Some(Self { digests, declared, gateways: self.gateways.clone(), ..compiled })
    }
}

/// The channels on which compiled content is published.
pub(crate) struct ContentSenders {
    pub(crate) content: watch::Sender<Arc<Content>>,
    /// The same cluster as in `content`, for those that need nothing else.
    pub(crate) local: watch::Sender<Arc<LocalCluster>>,
}

impl ContentSenders {
    /// Compiles what a source hands over whenever it changed, adds the `answers` for exported hosts, and publishes the
    /// result. `compile` is given its previous result, returns `None` if the next would be the same, and runs off the async
    /// workers: it takes long in large clusters.
    pub(crate) async fn follow<T: Send + Sync + 'static>(
        self,
        mut source: watch::Receiver<Arc<T>>,
        mut answers: watch::Receiver<Arc<HostAnswers>>,
        compile: impl Fn(&T, &Content) -> Option<Content> + Send + Sync + 'static,
    ) {
        let compile = Arc::new(compile);
        let mut declared = Arc::clone(&self.content.borrow());
        let mut answered = Arc::new(HostAnswers::new());
        loop {
            tokio::select! {
                changed = source.changed() => if changed.is_err() { return },
                Ok(()) = answers.changed() => {}
            }

            let objects = Arc::clone(&source.borrow_and_update());
            let previous_answers = std::mem::replace(&mut answered, Arc::clone(&answers.borrow_and_update()));
            let has_new_answers = previous_answers != answered;
            let previous = Arc::clone(&declared);
            let answered = Arc::clone(&answered);
            let compile = Arc::clone(&compile);
            let published = Arc::clone(&self.local.borrow());
            let compiled = tokio::task::spawn_blocking(move || {
                let declared = compile(&objects, &previous).map(Arc::new).or(has_new_answers.then_some(previous))?;
                let mut next = declared.with_host_answers(&answered);
                if next.local == published {
                    next.local = published;
                }
                Some((declared, next))
            });

            if let Ok(Some((compiled, next))) = compiled.await {
                declared = compiled;
                self.publish(next);
            }
        }
    }

    /// Publishes content.
    pub(crate) fn publish(&self, next: Content) {
        let local = Arc::clone(&next.local);
        self.content.send_replace(Arc::new(next));
        for problem in local.problems.iter().filter(|problem| !self.local.borrow().problems.contains(problem)) {
            tracing::warn!(problem, "skipped a manifest");
        }
        self.local.send_if_modified(|current| {
            let changed = !Arc::ptr_eq(current, &local);
            *current = local;
            changed
        });
    }
}

/// Reads the directory on top of the files that were [restored](restore), and records the result. Blocking.
pub(crate) fn read_at_start(directory: &Path, record_path: &Path, restored: Files) -> Files {
    let mut follower = Follower::new(directory.to_owned(), record_path.to_owned(), restored);
    follower.read();
    follower.record.flush(&follower.files);
    follower.files
}

/// Follows the directory until shutdown; publishes what changed and keeps the last good texts on disk.
pub(crate) async fn follow(
    directory: PathBuf,
    record_path: PathBuf,
    files: watch::Sender<Arc<Files>>,
    shutdown: CancellationToken,
) {
    let mut changes = FileChanges::isolated(directory.clone());
    let start = || Follower::new(directory.clone(), record_path.clone(), Files::clone(&files.borrow()));
    let mut follower = start();
    loop {
        tokio::select! {
            () = shutdown.cancelled() => break,
            () = changes.next() => {}
            () = until(follower.record.due()) => {}
        }

        // A panic loses the follower. A new one continues from the published files, so that later changes still apply.
        let read = tokio::task::spawn_blocking(move || (follower.read(), follower)).await;
        let (is_complete, next) = read.unwrap_or_else(|_| (false, start()));
        follower = next;
        if !is_complete {
            changes.retry();
        }

        if follower.files != **files.borrow() {
            files.send_replace(Arc::new(follower.files.clone()));
        }
    }

    let _ended = tokio::task::spawn_blocking(move || follower.record.flush(&follower.files)).await;
}

/// The directory, its files and their record.
struct Follower {
    scanner: Scanner,
    files: Files,
    record: Record,
}

impl Follower {
    fn new(directory: PathBuf, record_path: PathBuf, files: Files) -> Self {
        Self { scanner: Scanner::new(directory), record: Record::new(record_path, &files), files }
    }

    /// Returns whether everything could be read. Blocking.
    fn read(&mut self) -> bool {
        let scan = self.scanner.scan();
        let is_complete = directory::is_complete(&scan);
        self.files.handle_scan(scan);
        self.record.update(&self.files, Instant::now());
        is_complete
    }
}

#[cfg(test)]
pub(crate) mod tests;
