//! The task that keeps the accepted facts in sync with the hub.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use mesh::CollectTree as _;
use mesh::model::{ClusterName, TrustDomain};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::draining::now_ms;
use super::{HubMirror, RefusedFact, RemoteFacts, drains, import, load, paths, save};
use crate::config::Acceptance;
use crate::imports::AcceptancePolicy;
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::state::StateError;
use crate::trust::peer_trust::PeerTrust;

/// How often files that operators write (acceptance) are read.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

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
        let mut timer = tokio::time::interval(POLL_INTERVAL);
        let mut imported: Option<Imported> = None;
        let mut led = self.leadership.leads();
        loop {
            tokio::select! {
                () = shutdown.cancelled() => return,
                _ = timer.tick() => {}
                changed = self.mirror.changed() => if changed.is_err() { return },
                () = self.leadership.changed() => {}
            }
            let leads = self.leadership.leads();
            let has_news = paths(&self.data_dir).map(|file| self.leadership.take_news(&file)).contains(&true);
            if std::mem::replace(&mut led, leads) != leads || has_news {
                self.reload().await;
                imported = None;
            }
            let Some(mirror) = self.mirror.borrow_and_update().clone() else { continue };
            let policy = self.policy();
            let current = |known: &Imported| known.is_current(&self.facts.borrow(), &policy, &mirror, now_ms());
            if !imported.as_ref().is_some_and(current) {
                imported = self.reconcile(Imported { mirror, policy }, leads).await;
            }
        }
    }

    /// Brings the facts in sync with the mirror. Accepted facts are on disk before they are published. Returns what is in
    /// force now; `None` if it must be tried again. An agent that does not lead only finds out what is rejected.
    async fn reconcile(&self, imported: Imported, leads: bool) -> Option<Imported> {
        let previous = Arc::clone(&self.facts.borrow());
        let data_dir = self.data_dir.clone();
        let before = Arc::clone(&previous);
        let stored = tokio::task::spawn_blocking(move || {
            let mut facts = import(&before, &imported.policy, &imported.mirror, now_ms());
            if !leads && !facts.configures_like(&before) {
                facts = RemoteFacts { refused: facts.refused, ..RemoteFacts::clone(&before) };
            }
            if leads {
                save(&data_dir, &before, &facts)?;
            }
            let changed = (facts != *before).then(|| Arc::new(facts));
            Ok::<_, StateError>((imported, changed))
        });
        match stored.await {
            Ok(Ok((imported, changed))) => {
                if let Some(facts) = changed {
                    self.report(&previous, &facts);
                    self.facts.send_replace(facts);
                }
                Some(imported)
            }
            // The next round reads what the other agent stored.
            Ok(Err(error)) if error.is_superseded() => None,
            Ok(Err(error)) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "cannot store the imports; they take effect only after they are stored"
                );
                None
            }
            Err(_) => None,
        }
    }

    /// Another agent of the cluster has accepted facts: they count, so that no serial goes back.
    async fn reload(&self) {
        let data_dir = self.data_dir.clone();
        match tokio::task::spawn_blocking(move || load(&data_dir)).await {
            Ok(Ok(stored)) => self.facts.send_modify(|facts| {
                *facts = Arc::new(RemoteFacts {
                    refused: facts.refused.clone(),
                    hub_revision: facts.hub_revision,
                    ..stored
                });
            }),
            Ok(Err(error)) => tracing::error!(error = &error as &dyn std::error::Error, "the imports cannot be read"),
            Err(_) => {}
        }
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

    fn policy(&self) -> AcceptancePolicy {
        let fingerprints = fingerprints(&self.data_dir.join("accepted"));
        let mut reserved = BTreeSet::from([self.own_trust_domain.clone(), self.hub_trust_domain.clone()]);
        reserved.extend(self.trust.borrow().federated.keys().cloned());
        AcceptancePolicy {
            own: self.own.clone(),
            reserved,
            manual: self.acceptance == Acceptance::Manual,
            fingerprints,
        }
    }
}

/// `accepted/<cluster>` holds the fingerprint of its root.
fn fingerprints(directory: &Path) -> BTreeMap<ClusterName, String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let read = |entry: std::fs::DirEntry| {
        let cluster: ClusterName = entry.file_name().to_str()?.parse().ok()?;
        Some((cluster, std::fs::read_to_string(entry.path()).ok()?.trim().to_ascii_lowercase()))
    };
    entries.filter_map(read).collect_tree()
}

#[cfg(test)]
mod tests {
    use api::hub::{Drain, Kind};

    use super::*;
    use crate::facts::tests::{good, mirror, resource};
    use crate::imports::tests::{Signer, policy};

    #[test]
    fn nothing_is_imported_again_until_an_input_changes() {
        let drain = Drain { cluster: "west".into(), started_at_ms: 7, over_ms: 10_000, leaving: false };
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
