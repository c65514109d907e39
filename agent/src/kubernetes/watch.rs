//! The Kubernetes source: everything that the mesh reads from the API server, followed by watches.
//!
//! Invariants:
//! * Lost contact deletes nothing: what was last seen stays in effect until a complete list says otherwise.
//! * Nothing is handed over until every kind was listed once. Secrets, which users name, delay that only briefly.
//! * An object that is rejected keeps its last valid content, also across restarts ([`last_valid`]). An object of the
//!   Gateway API does not. A restriction without valid content gets a [`config::Substitute`].
//! * Of Secrets and ConfigMaps, only those are read that the configuration names.
//!
//! [`observed`] is the pure state, [`follow`] feeds it, and [`objects`] is the result.

mod definitions;
mod follow;
mod gateways;
mod last_valid;
pub(crate) mod last_valid_files;
mod lost;
mod newest;
mod objects;
mod observed;
mod pace;
mod pods;
mod read;
mod secrets;
mod target;
mod tasks;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use config::SharedInventory;
use config::resolve::secrets::{WantedSecrets, may_want_others, wanted};
use federation_crds::Kind;
use kube::Client;
use mesh::CollectTree as _;
use telemetry::next_tick;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;

use crate::metrics::Metrics;
use crate::work::{BUSY_TICK, IDLE_TICK};
use last_valid::LastValid;
use observed::{Change, Content, Observed};
use pace::Pace;
use target::Watch;
use tasks::Tasks;

pub(crate) use newest::Newest;
pub(crate) use objects::Objects;

/// How long the first inventory waits for Secrets once everything else is known.
const SECRETS_GRACE: Duration = Duration::from_secs(15);
/// Changes that wait to be taken over. Tasks wait while they are more.
const PENDING_CHANGES: usize = 256;

/// The signals that make the source publish its objects, in addition to the events of its watches.
pub(crate) struct Signals {
    /// Since when the API server has been unreachable, if it is. This reports a failure that watches do not notice.
    pub(crate) away_since: watch::Receiver<Option<SystemTime>>,
    /// The stored versions of objects that are rejected.
    pub(crate) last_valid: watch::Receiver<Arc<LastValid>>,
    /// Makes the source publish its objects soon. See [`Newest`].
    pub(crate) hurry: Arc<Notify>,
}

/// Follows the API server for ever, and publishes what changed.
pub(crate) async fn run(
    client: Client,
    objects: watch::Sender<Arc<Objects>>,
    Signals { mut away_since, mut last_valid, hurry }: Signals,
    metrics: Metrics,
) {
    let (changes_tx, mut changes) = mpsc::channel(PENDING_CHANGES);
    let mut tasks = Tasks::new(client, changes_tx);
    let mut observed = Observed::default();
    let mut source = Source::default();
    let mut pace = Pace::default();
    tasks.reconcile(&source.wanted(&observed));

    loop {
        tokio::select! {
            Some((task, change)) = changes.recv() => {
                // What an aborted task had reported is out of date.
                let Some(watch) = tasks.watch_of(task) else { continue };
                let failure = failure(&change);
                if matches!(change, Change::Lost(_)) {
                    metrics.source_failed();
                }
                if observed.handle(watch, change, SystemTime::now()) {
                    if source.complete && matches!(watch, Watch::Manifests(kind) if config::is_route(*kind)) {
                        pace.handle_urgent_change(Instant::now());
                    } else {
                        pace.handle_change(Instant::now());
                    }
                    // Only news: while the server is unavailable, watches fail again and again.
                    if let Some(error) = failure {
                        tracing::error!(
                            %watch,
                            error,
                            "an update from the API server was rejected or is missing; keeping the last known state"
                        );
                    }
                }
            }
            () = pace.due() => {
                pace.handle_update(Instant::now());
                if source.is_overdue() {
                    observed.give_up_on_secrets(source.wanted(&observed).into_keys());
                }
                let record = Arc::clone(&last_valid.borrow());
                observed.restore(|key, uid| record.find(key, uid));
                source.update(&mut observed);

                let wanted = source.wanted(&observed);
                for watch in tasks.reconcile(&wanted) {
                    observed.remove(&watch);
                    pace.handle_change(Instant::now());
                }
                source.check_complete(&observed, &wanted);

                let away = *away_since.borrow();
                let watched = objects::objects(&observed, &objects.borrow().gateways);
                let next = Objects {
                    inventory: source.complete.then(|| Arc::clone(&source.inventory)),
                    lost_since: watched.lost_since.into_iter().chain(away).min(),
                    pod_contact: watched.pod_contact.with_outage(away),
                    ..watched
                };
                objects.send_replace(Arc::new(next));
            }
            () = hurry.notified() => pace.handle_urgent_change(Instant::now()),
            Ok(()) = away_since.changed() => pace.handle_change(Instant::now()),
            Ok(()) = last_valid.changed(), if !objects.borrow().refused.is_empty() => pace.handle_change(Instant::now()),
            () = next_tick(if source.complete { IDLE_TICK } else { BUSY_TICK }) => {
                metrics.source_age(objects.borrow().lost_since);
                if source.is_overdue() {
                    pace.handle_change(Instant::now());
                }
            }
        }
    }
}

/// Why a change leaves the previous objects in effect.
fn failure(change: &Change) -> Option<String> {
    match change {
        Change::Lost(loss) => Some(loss.error.clone()),
        Change::Set(_, Err(refusal)) => Some(refusal.error.clone()),
        _ => None,
    }
}

/// State derived from the objects in effect.
#[derive(Debug, Default)]
struct Source {
    /// The revision of [`Observed`] that the rest belongs to.
    revision: u64,
    inventory: Arc<SharedInventory>,
    /// The Secrets that the inventory names.
    secrets: WantedSecrets,
    /// Whether everything was known once.
    complete: bool,
    /// Since when everything but Secrets is known.
    listed_at: Option<Instant>,
}

impl Source {
    fn update(&mut self, observed: &mut Observed) {
        if self.revision == observed.revision() {
            return;
        }
        self.revision = observed.revision();
        let mut inventory = objects::inventory(observed, &self.inventory);
        if may_want_others(&self.inventory, &inventory) {
            self.secrets = wanted(&inventory.to_inventory());
        }
        let before = std::mem::take(&mut inventory.unread);
        for key in &self.secrets {
            inventory.unread.extend(observed.why_unread(key, before.get(key).copied()).map(|why| (key.clone(), why)));
        }
        // Readers compile only if it is another one.
        if inventory != *self.inventory {
            self.inventory = Arc::new(inventory);
        }
    }

    fn check_complete(&mut self, observed: &Observed, wanted: &BTreeMap<Watch, &'static str>) {
        if self.complete {
            return;
        }
        self.complete = observed.is_complete(wanted.keys());
        if observed.is_complete(wanted.keys().filter(|watch| !watch.is_secret())) {
            self.listed_at.get_or_insert_with(Instant::now);
        }
    }

    /// Whether the first inventory has waited long enough for Secrets.
    fn is_overdue(&self) -> bool {
        !self.complete && self.listed_at.is_some_and(|at| at.elapsed() >= SECRETS_GRACE)
    }

    /// The watches that the agent needs, each with the version in which its objects are read.
    fn wanted(&self, observed: &Observed) -> BTreeMap<Watch, &'static str> {
        let built_in = [Kind::Service, Kind::EndpointSlice, Kind::ConfigMap, Kind::Namespace].map(Watch::Manifests);
        let built_in = [Watch::Definitions, Watch::Nodes, Watch::Pods].into_iter().chain(built_in);
        let custom = observed.contents(&Watch::Definitions).filter_map(|(_, content)| match content {
            Content::Definition(kind, version, _) => Some((Watch::Manifests(*kind), *version)),
            _ => None,
        });
        let secrets = self.secrets.iter().cloned().map(Watch::Secret);
        built_in.chain(secrets).map(|watch| (watch, "v1")).chain(custom).collect_tree()
    }
}

#[cfg(test)]
mod tests;
