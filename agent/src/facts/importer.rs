//! The task that keeps the accepted facts in sync with the hub.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use file_changes::FileChanges;
use identity::now_ms;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, TrustDomain};
use telemetry::{next_tick, until};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::import::drains;
use super::versions::Versions;
use super::{HubMirror, RefusedFact, RemoteFacts, import, load, paths, save};
use crate::config::Acceptance;
use crate::imports::AcceptancePolicy;
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::operator_files::{Entries, read_entries};
use crate::state::{StateError, failures};
use crate::trust::peer_trust::PeerTrust;
use crate::work::{BUSY_TICK, IDLE_TICK};

/// The pause after a write that has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The directory, below the data directory, in which operators accept roots and scopes.
const ACCEPTED: &str = "accepted";

/// The task that updates the facts.
pub(crate) struct Importer {
    pub(crate) own: ClusterName,
    pub(crate) own_trust_domain: TrustDomain,
    pub(crate) hub_trust_domain: TrustDomain,
    pub(crate) acceptance: Acceptance,
    pub(crate) trust: watch::Receiver<Arc<PeerTrust>>,
    pub(crate) data_dir: PathBuf,
    pub(crate) mirror: watch::Receiver<Option<Arc<HubMirror>>>,
    pub(crate) facts: watch::Sender<Arc<RemoteFacts>>,
    pub(crate) metrics: Metrics,
    pub(crate) leadership: Leadership,
}

/// What facts were imported from. Nothing else changes them but time, and only while a cluster drains or is awaited.
struct Imported {
    mirror: Arc<HubMirror>,
    policy: AcceptancePolicy,
}

impl Imported {
    /// Whether another import would change nothing.
    fn is_current(&self, facts: &RemoteFacts, policy: &AcceptancePolicy, mirror: &Arc<HubMirror>, now_ms: u64) -> bool {
        Arc::ptr_eq(&self.mirror, mirror)
            && self.policy == *policy
            && !facts.history.is_overdue(now_ms)
            && drains(&facts.hub_facts, mirror, now_ms) == facts.hub_facts.draining
    }
}

/// Stores facts beside the importer's loop, so that a store that hangs delays no removal.
#[derive(Default)]
struct Writer {
    running: JoinSet<Result<Arc<RemoteFacts>, StateError>>,
    /// When the last attempt failed. It may have replaced some of the files.
    failed_at: Option<Instant>,
    /// Since when there are changes that no write has taken.
    waiting_since: Option<Instant>,
    /// When to write them.
    due: Option<Instant>,
}

impl Writer {
    fn start_if_due(&mut self, data_dir: &Path, versions: &Versions, now: Instant) {
        self.due = None;
        if versions.is_stored() || !self.running.is_empty() {
            return;
        }

        let due = match self.failed_at {
            Some(at) => at + RETRY_INTERVAL,
            None => *self.waiting_since.get_or_insert(now) + versions.write_delay(),
        };
        if now < due {
            self.due = Some(due);
        } else {
            self.start(data_dir, versions);
        }
    }

    /// Writes the changes now, unless a write is running.
    fn start(&mut self, data_dir: &Path, versions: &Versions) {
        if versions.is_stored() || !self.running.is_empty() {
            return;
        }

        self.waiting_since = None;
        let data_dir = data_dir.to_owned();
        let before = self.failed_at.is_none().then(|| versions.stored());
        let facts = versions.newest();
        self.running.spawn_blocking(move || save(&data_dir, before.as_deref(), &facts).map(|()| facts));
    }

    fn finish(&mut self, outcome: Result<Arc<RemoteFacts>, StateError>, versions: &mut Versions) {
        let has_failed_before = std::mem::replace(&mut self.failed_at, outcome.is_err().then(Instant::now)).is_some();
        match outcome {
            Ok(saved) => versions.handle_save(saved, Instant::now()),
            // If another agent has written, the next round reads what it stored.
            Err(error) if has_failed_before || error.is_superseded() => {}
            Err(error) => tracing::error!(
                error = &error as &dyn std::error::Error,
                "cannot store the imports; removals apply from memory, and new clusters and exports wait"
            ),
        }
    }
}

impl Importer {
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        let mut versions = Versions::new(Arc::clone(&self.facts.borrow()), Instant::now());
        let mut writer = Writer::default();
        let mut imported: Option<Imported> = None;
        let mut led = self.leadership.leads();
        let mut accepted_files = FileChanges::of([self.data_dir.join(ACCEPTED)]);
        let mut policy = self.read_policy(&mut accepted_files);
        let mut store_failures = failures::changes();
        let mut tick = BUSY_TICK;

        loop {
            let mut has_changed = false;
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = next_tick(tick) => {}
                () = until(writer.due.take()) => {}
                () = accepted_files.next() => policy = self.read_policy(&mut accepted_files),
                Ok(()) = self.trust.changed() => policy = self.read_policy(&mut accepted_files),
                Ok(()) = store_failures.changed() => {}
                changed = self.mirror.changed() => if changed.is_err() { return },
                () = self.leadership.changed() => {}
                Some(Ok(outcome)) = writer.running.join_next() => {
                    writer.finish(outcome, &mut versions);
                    has_changed = true;
                }
            }

            let began_ms = now_ms();
            let leads = self.leadership.leads();
            let is_new_leader = leads && !led;
            if writer.running.is_empty() {
                let has_news = paths(&self.data_dir).map(|file| self.leadership.take_news(&file)).contains(&true);
                if has_news || is_new_leader {
                    self.reload(&mut versions).await;
                    imported = imported.filter(|_| !leads);
                    has_changed = true;
                }
                led = leads;
            }
            has_changed |= self.import(&mut versions, &mut imported, &policy, leads).await;
            if is_new_leader {
                // What its predecessor has not stored has waited already.
                writer.start(&self.data_dir, &versions);
            } else if leads {
                writer.start_if_due(&self.data_dir, &versions, Instant::now());
            }
            if has_changed || versions.is_behind() {
                self.publish(versions.in_effect(Instant::now()));
            }
            self.report_store(versions.is_overdue(Instant::now()));

            let is_busy = versions.is_behind() || versions.newest().hub_facts.has_changing_share(began_ms);
            tick = if is_busy { BUSY_TICK } else { IDLE_TICK };
        }
    }

    /// Reads the mirror, unless that would change nothing. Returns whether it did.
    async fn import(
        &mut self,
        versions: &mut Versions,
        imported: &mut Option<Imported>,
        policy: &AcceptancePolicy,
        leads: bool,
    ) -> bool {
        let Some(mirror) = self.mirror.borrow_and_update().clone() else { return false };
        let before = versions.newest();
        let is_known = |known: &Imported| match leads {
            true => known.is_current(&before, policy, &mirror, now_ms()),
            // A follower without the hub would withdraw what the leader has stored since.
            false => Arc::ptr_eq(&known.mirror, &mirror) && known.policy == *policy,
        };
        if imported.as_ref().is_some_and(is_known) {
            return false;
        }
        *imported = Some(Imported { mirror: Arc::clone(&mirror), policy: policy.clone() });
        let policy = policy.clone();
        let facts = tokio::task::spawn_blocking(move || import(&before, &policy, &mirror, now_ms())).await;
        facts.map(|facts| versions.handle_import(facts)).is_ok()
    }

    /// Another agent of the cluster has accepted facts: they count, so that no serial goes back.
    async fn reload(&self, versions: &mut Versions) {
        let data_dir = self.data_dir.clone();
        match tokio::task::spawn_blocking(move || load(&data_dir)).await {
            Ok(Ok(stored)) => versions.handle_reload(stored, Instant::now()),
            Ok(Err(error)) => tracing::error!(error = &error as &dyn std::error::Error, "the imports cannot be read"),
            Err(_) => {}
        }
    }

    fn publish(&self, facts: Arc<RemoteFacts>) {
        let previous = Arc::clone(&self.facts.borrow());
        if facts != previous {
            self.report(&previous, &facts);
            self.facts.send_replace(facts);
        }
    }

    /// No write fails if it hangs, or if an API server that rejects writes has also taken the Lease away.
    fn report_store(&self, is_overdue: bool) {
        let why = "no agent of the cluster has stored the latest changes of other clusters";
        failures::record(&self.data_dir, is_overdue.then(|| why.to_owned()));
        self.metrics.store_failures(failures::below(&self.data_dir).len());
    }

    fn report(&self, previous: &RemoteFacts, facts: &RemoteFacts) {
        for cluster in facts.history.awaited.keys().filter(|it| !previous.history.awaited.contains_key(*it)) {
            tracing::warn!(
                %cluster,
                "the hub has reverted to older data; keeping this cluster's signed facts until the cluster publishes \
                 them again"
            );
        }
        let of = |refused: &RefusedFact| {
            let refusal = &refused.refusal;
            (refusal.kind, refusal.cluster.clone(), refusal.name.clone())
        };
        let known: BTreeMap<_, _> = previous.refused.iter().map(|refused| (of(refused), refused)).collect_tree();
        for refused in facts.refused.iter().filter(|refused| known.get(&of(refused)) != Some(refused)) {
            self.metrics.refused(&refused.refusal);
            tracing::error!(refusal = %refused.refusal, revision = refused.revision, "rejected a signed fact from the hub");
        }
    }

    fn read_policy(&self, files: &mut FileChanges) -> AcceptancePolicy {
        let [fingerprints, scope_digests] = ["", ".scope"].map(|suffix| digests(&self.data_dir.join(ACCEPTED), suffix));
        if !fingerprints.is_complete || !scope_digests.is_complete {
            files.retry();
        }

        let mut reserved = BTreeSet::from([self.own_trust_domain.clone(), self.hub_trust_domain.clone()]);
        reserved.extend(self.trust.borrow().federated.keys().cloned());
        AcceptancePolicy {
            own: self.own.clone(),
            reserved,
            manual: self.acceptance == Acceptance::Manual,
            fingerprints: fingerprints.values,
            scope_digests: scope_digests.values,
        }
    }
}

/// `accepted/<cluster>` holds the fingerprint of its root, and `accepted/<cluster>.scope` the digest of a scope.
fn digests(directory: &Path, suffix: &str) -> Entries<ClusterName, String> {
    read_entries(directory, |path| {
        let cluster: ClusterName = path.file_name()?.to_str()?.strip_suffix(suffix)?.parse().ok()?;
        Some(text_file::read(path).map(|text| (cluster, text.trim().to_ascii_lowercase())))
    })
}

#[cfg(test)]
mod tests {
    use api::hub::{Drain, Kind};

    use super::*;
    use crate::facts::tests::{good, mirror, resource};
    use crate::imports::tests::{Signer, policy};

    #[test]
    fn nothing_is_imported_again_until_an_input_changes() {
        let drain = Drain { cluster: "west".into(), started_at_ms: 7, over_ms: 10_000, ..Drain::default() };
        let (quiet, drained) = (
            Arc::new(good(&Signer::new("west"))),
            Arc::new(mirror(11, vec![resource(Kind::Drain, "west", "", &drain)])),
        );
        let at = |mirror: &Arc<HubMirror>, from: &RemoteFacts, now_ms| import(from, &policy(), mirror, now_ms);
        let imported = |mirror: &Arc<HubMirror>| Imported { mirror: Arc::clone(mirror), policy: policy() };
        let facts = at(&quiet, &RemoteFacts::default(), 0);
        assert!(imported(&quiet).is_current(&facts, &policy(), &quiet, 5_000));
        assert!(!imported(&quiet).is_current(&facts, &policy(), &drained, 0), "the hub says something else");
        let stricter = AcceptancePolicy { manual: true, ..policy() };
        assert!(!imported(&quiet).is_current(&facts, &stricter, &quiet, 0), "an operator decided something else");
        let draining = at(&drained, &facts, 0);
        assert!(!imported(&drained).is_current(&draining, &policy(), &drained, 5_000), "the share falls");
        let empty = at(&drained, &draining, 20_000);
        assert!(imported(&drained).is_current(&empty, &policy(), &drained, 30_000), "nothing is left of it");
    }
}
