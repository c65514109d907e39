//! The directory source: manifests in files, read again whenever their content changes.
//!
//! Writers replace files by a rename; a file that is read half written does not parse, or parses to less, until the
//! next poll.

mod directory;
mod file;
mod files;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use config::local::{HostAnswers, MeshAddresses, with_host_answers};
use config::resolve::lost::Losses;
use config::{LocalCluster, SharedInventory};
use federation_crds::Manifest;
use mesh::model::{ServiceName, TrustDomain};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::config::GatewayConfig;
use crate::state::{self, StateError};
pub use directory::scan;
pub use files::Files;

/// How often the directory is read.
pub const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// What a source holds, read and compiled together, so that both are published at once.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Content {
    /// Every object in effect, and the pods.
    pub inventory: Arc<SharedInventory>,
    /// Services, endpoints, workloads and exports among them.
    pub local: Arc<LocalCluster>,
    /// The files that contain them, each with the hash of its text.
    pub digests: BTreeMap<String, String>,
    /// The substitutes for the rejected objects of those files.
    pub substitutes: Vec<Manifest>,
    /// The east-west gateways.
    pub gateways: Vec<GatewayConfig>,
    /// Clusterset addresses that the cluster allocated itself. Other services have those of the hub.
    pub addresses: Arc<BTreeMap<ServiceName, Vec<IpAddr>>>,
    /// Whether the pods are up to date.
    pub pod_contact: PodContact,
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
        let inventory = Arc::new(files.inventory().into());
        Self { digests: files.digests(), substitutes: files.substitutes(), ..Self::new(inventory, trust_domain) }
    }

    /// Reads the files again; `None` if what is in effect there is what this was read from.
    pub(crate) fn updated(&self, files: &Files, trust_domain: &TrustDomain) -> Option<Self> {
        let digests = files.digests();
        let substitutes = files.substitutes();
        if digests == self.digests && substitutes == self.substitutes && files.lost() == self.inventory.lost {
            return None;
        }
        let inventory = Arc::new(self.inventory.followed_by(files.inventory()));
        Some(Self {
            digests,
            substitutes,
            gateways: self.gateways.clone(),
            ..self.followed_by(inventory, trust_domain)
        })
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

/// The files as they were last in effect. Blocking.
pub(crate) fn restore(state_path: &Path) -> Result<Files, StateError> {
    match state::read(state_path) {
        Err(StateError::Damaged { path, why }) => {
            tracing::error!(
                path = %path.display(),
                why,
                "the saved copy of the last good manifests is damaged; using only the manifest directory"
            );
            Ok(Files::with_damaged_record())
        }
        texts => Ok(Files::restore(texts?.unwrap_or_default())),
    }
}

/// Follows the directory until shutdown; publishes what changed and keeps the last good texts on disk.
pub(crate) async fn follow(
    directory: PathBuf,
    state_path: PathBuf,
    files: watch::Sender<Arc<Files>>,
    shutdown: CancellationToken,
) {
    let mut timer = tokio::time::interval(POLL_INTERVAL);
    timer.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            () = shutdown.cancelled() => return,
            _ = timer.tick() => {}
        }
        let directory = directory.clone();
        let current = Arc::clone(&files.borrow());
        let state_path = state_path.clone();
        let polled = tokio::task::spawn_blocking(move || poll(&directory, &state_path, &current)).await;
        if let Ok(Some(changed)) = polled {
            files.send_replace(Arc::new(changed));
        }
    }
}

/// One poll of the directory; `None` when nothing changed. Blocking.
pub(crate) fn poll(directory: &Path, state_path: &Path, current: &Files) -> Option<Files> {
    let scan = scan(directory);
    if current.is_current(&scan) {
        if !current.is_record_damaged && !state::failures::below(state_path).is_empty() {
            // The first failure is in the log, and `state` reports later ones.
            let _failed = state::write(state_path, &current.texts());
        }
        return None;
    }
    let mut files = current.clone();
    if !files.handle_scan(scan) {
        return None;
    }
    // A damaged record stays, so that the next run knows as little as this one.
    if !files.is_record_damaged
        && (current.is_record_damaged || files.texts() != current.texts())
        && let Err(error) = state::write(state_path, &files.texts())
    {
        tracing::warn!(error = &error as &dyn std::error::Error, "failed to save the last good manifests");
    }
    Some(files)
}

#[cfg(test)]
mod tests;
