//! The task that keeps the accepted facts in sync with the hub.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use file_changes::FileChanges;
use identity::now_ms;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, TrustDomain};
use telemetry::{next_tick, until};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::import::drains;
use super::stored::{main_paths, updates_path};
use super::versions::Versions;
use super::writer::{News, Writer};
use super::{HubMirror, RefusedFact, RemoteFacts, import};
use crate::config::Acceptance;
use crate::imports::AcceptancePolicy;
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::operator_files::{Entries, read_entries};
use crate::state::failures;
use crate::trust::peer_trust::PeerTrust;
use crate::work::{BUSY_TICK, IDLE_TICK};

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

impl Importer {
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        let mut versions = Versions::new(Arc::clone(&self.facts.borrow()), Instant::now());
        let mut writer = Writer::new(self.data_dir.clone(), versions.newest());
        let mut imported: Option<Imported> = None;
        let mut led = self.leadership.leads();
        let mut accepted_files = FileChanges::of([self.data_dir.join(ACCEPTED)]);
        let mut policy = self.read_policy(&mut accepted_files);
        let mut store_failures = failures::changes();
        let mut tick = BUSY_TICK;

        // The restored facts do not tell which of them the main files lack.
        if updates_path(&self.data_dir).exists() {
            writer.reload(News::MainFiles, &mut versions).await;
        }

        loop {
            let mut has_changed = false;
            tokio::select! {
                () = shutdown.cancelled() => break,
                () = next_tick(tick) => {}
                () = until(writer.due.take()) => {}
                () = accepted_files.next() => policy = self.read_policy(&mut accepted_files),
                Ok(()) = self.trust.changed() => policy = self.read_policy(&mut accepted_files),
                Ok(()) = store_failures.changed() => {}
                changed = self.mirror.changed() => if changed.is_err() { break },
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
                let news = self.take_news();
                if let Some(news) = is_new_leader.then_some(News::MainFiles).or(news) {
                    writer.reload(news, &mut versions).await;
                    imported = imported.filter(|_| !leads);
                    has_changed = true;
                }
                led = leads;
            }

            has_changed |= self.import(&mut versions, &mut imported, &policy, leads).await;
            if is_new_leader {
                // What its predecessor has not stored has waited already.
                writer.start_whole(&versions);
            } else if leads {
                writer.start_if_due(&versions, Instant::now());
            }

            if has_changed || versions.is_behind() {
                self.publish(versions.in_effect(Instant::now()));
            }
            self.report_store(versions.is_overdue(Instant::now()));

            let is_busy = versions.is_behind() || versions.newest().hub_facts.has_changing_share(began_ms);
            tick = if is_busy { BUSY_TICK } else { IDLE_TICK };
        }

        if led && self.leadership.leads() {
            writer.flush(&mut versions).await;
        }
    }

    /// What another agent of the cluster has stored since the last call.
    fn take_news(&mut self) -> Option<News> {
        let has_main_files = main_paths(&self.data_dir).map(|file| self.leadership.take_news(&file)).contains(&true);
        let has_updates = self.leadership.take_news(&updates_path(&self.data_dir));
        has_main_files.then_some(News::MainFiles).or(has_updates.then_some(News::Updates))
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
