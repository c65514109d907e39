//! Imported services as objects of this cluster, for kube-proxy, for pods without a sidecar and for `kubectl`.
//!
//! A service that a cluster of the clusterset exports becomes, where its namespace exists, a ServiceImport, a derived
//! Service whose cluster IP is the clusterset address, and an EndpointSlice for each exporting cluster. While a
//! global Service of the same name has no ready pod, one more slice leads that Service to the gateways.
//!
//! Invariants:
//! * Only objects with the agent's label are changed or deleted; a ServiceImport of somebody else stays as it is.
//! * The derived objects belong to the ServiceImport: the garbage collector deletes them with it.
//! * Lost contact deletes nothing: before the hub was heard since the start, no object is deleted.
//!
//! [`desired()`] and [`diff()`] are pure; [`run`] executes their difference for the services that have changed.

mod backend;
mod desired;
mod diff;
mod objects;
mod observed;
mod services;
mod slices;
mod writer;

use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use discovery::server::Snapshot;
use futures_util::StreamExt;
use k8s_openapi::jiff::Timestamp;
use kube::runtime::watcher::Event;
use kube::{Client, ResourceExt as _};
use mesh::model::ClusterName;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::kubernetes::retries::Retries;
use crate::kubernetes::watch::Objects;
use crate::outdated::Outdated;
use desired::{Inputs, desired, foreign_imports};
use diff::{Change, diff, postpone_statuses};
pub(crate) use objects::{FIELD_MANAGER, MANAGED_BY, labels};
use objects::{Part, PartKey, SERVICE_NAME, service_of};
pub(crate) use observed::ClustersetAddresses;
use observed::{Observed, key_of};
use services::ClustersetSources;
use writer::{Resources, WatchEvent, Writer, watches};

/// Changes that come at once are written together.
const SETTLE_TIME: Duration = Duration::from_millis(50);
/// The least time between two comparisons: pods come and go all the time.
const PAUSE: Duration = Duration::from_millis(250);
/// How often everything is listed again, in case a watch missed something.
const RESYNC_INTERVAL: Duration = Duration::from_secs(3600);
/// While the API server or the CRDs are missing.
const DISCOVERY_BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(30));
/// A new import takes four rounds: the ServiceImport, what is derived from it, its addresses, its status.
const MAX_ROUNDS: usize = 5;

/// What the imports depend on.
pub(crate) struct ImportSources {
    /// This cluster.
    pub(crate) cluster: ClusterName,
    /// What proxies get. The first one must be compiled from complete lists of the cluster's objects.
    pub(crate) snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    /// The cluster's objects, for the pods that slices name.
    pub(crate) objects: watch::Receiver<Arc<Objects>>,
    /// The other clusters' exports.
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    /// This cluster's exports.
    pub(crate) signed_exports: watch::Receiver<Arc<SignedExports>>,
    /// Whether this agent is the one that writes.
    pub(crate) may_write: watch::Receiver<bool>,
}

/// Keeps the objects in sync until shutdown. `addresses` gets the clusterset addresses, also while another agent writes;
/// they are sent for the first time when all are known, also if there are none.
pub(crate) async fn run(
    client: Client,
    sources: ImportSources,
    addresses: watch::Sender<Arc<ClustersetAddresses>>,
    shutdown: CancellationToken,
) {
    let mut addresses = AddressOutput { addresses, is_sent: false };
    let work = async {
        let resources = resources(&client, &mut addresses).await;
        let mut events = watches(&client, &resources);
        let mut reconciler = Reconciler {
            import_version: resources.import_version(),
            reports_slices: resources.reports_slices,
            writer: Writer::new(client.clone(), resources.clone()),
            sources,
            addresses,
            observed: Observed::default(),
            retries: Retries::default(),
            compared: None,
            outdated: Outdated::All,
            reported: Vec::new(),
        };
        let mut resync_at = Instant::now() + RESYNC_INTERVAL;
        let mut paused_until = Instant::now();
        let mut due = Some(paused_until);
        loop {
            // One change reaches most sources in turn. Once a round is near, the others need not wake this task.
            let is_near = due.is_some_and(|due| due <= soonest(paused_until));
            tokio::select! {
                Some(event) = events.next() => reconciler.handle_watch_event(event),
                changed = reconciler.sources.changed(), if !is_near => if changed.is_err() { return },
                () = tokio::time::sleep_until(resync_at) => {
                    resync_at += RESYNC_INTERVAL;
                    events = watches(&client, &resources);
                    continue;
                }
                () = tokio::time::sleep_until(due.unwrap_or(resync_at)), if due.is_some() => {
                    due = Box::pin(reconciler.reconcile()).await;
                    paused_until = Instant::now() + PAUSE;
                    continue;
                }
            }
            let soon = soonest(paused_until);
            due = Some(due.map_or(soon, |due| due.min(soon)));
        }
    };
    tokio::select! {
        () = shutdown.cancelled() => {}
        () = work => {}
    }
}

/// When a change that is noticed now is written.
fn soonest(paused_until: Instant) -> Instant {
    (Instant::now() + SETTLE_TIME).max(paused_until)
}

impl ImportSources {
    async fn changed(&mut self) -> Result<(), watch::error::RecvError> {
        tokio::select! {
            changed = self.snapshots.changed() => changed,
            changed = self.objects.changed() => changed,
            changed = self.facts.changed() => changed,
            changed = self.signed_exports.changed() => changed,
            changed = self.may_write.changed() => changed,
        }
    }
}

/// Waits until the API server serves ServiceImports.
async fn resources(client: &Client, addresses: &mut AddressOutput) -> Resources {
    let mut backoff = DISCOVERY_BACKOFF;
    loop {
        match Resources::discover(client).await {
            Ok(Some(resources)) => return resources,
            Ok(None) => {
                tracing::warn!(
                    "the ServiceImport CRD is not installed, so nothing is imported; hint: `hubctl join-cluster` \
                     installs the CRDs"
                );
                // Who waits for the addresses would wait in vain.
                addresses.publish(ClustersetAddresses::new());
            }
            Err(error) => tracing::warn!(error = &error as &dyn std::error::Error, "the API server is not responding"),
        }
        let delay = backoff.next_delay(&mut rand::rng());
        tokio::time::sleep(delay).await;
    }
}

/// The clusterset addresses for the rest of the agent.
struct AddressOutput {
    addresses: watch::Sender<Arc<ClustersetAddresses>>,
    is_sent: bool,
}

impl AddressOutput {
    fn publish(&mut self, known: ClustersetAddresses) {
        let is_first = !std::mem::replace(&mut self.is_sent, true);
        self.addresses.send_if_modified(|current| {
            let changed = **current != known;
            if changed {
                *current = Arc::new(known);
            }
            changed || is_first
        });
    }
}

struct Reconciler {
    writer: Writer,
    import_version: String,
    reports_slices: bool,
    sources: ImportSources,
    addresses: AddressOutput,
    observed: Observed,
    retries: Retries<PartKey, Option<Change>>,
    /// The sources of the last comparison.
    compared: Option<ClustersetSources>,
    outdated: Outdated,
    /// ServiceImports of others that were reported.
    reported: Vec<PartKey>,
}

impl Reconciler {
    fn handle_watch_event(&mut self, event: WatchEvent) {
        match event {
            WatchEvent::Object(part, event) => {
                let service = match &event {
                    Event::Apply(object) | Event::Delete(object) => {
                        service_of(&key_of(part, object), object.labels().get(SERVICE_NAME).map(String::as_str))
                    }
                    Event::Init | Event::InitApply(_) | Event::InitDone => None,
                };
                self.outdated.extend([service]);
                self.observed.handle_event(part, event);
            }
            WatchEvent::Namespace(event) => {
                self.outdated = Outdated::All;
                self.observed.handle_namespace(event);
            }
        }
    }

    /// Writes what differs. Returns when to try again, if nothing happens before.
    async fn reconcile(&mut self) -> Option<Instant> {
        self.publish_addresses();
        let sources = self.follow_sources()?;
        let may_delete = sources.facts.hub_revision > 0;
        for _ in 0..MAX_ROUNDS {
            let mut changes = self.changes(&sources);
            if changes.is_empty() {
                return None;
            }
            let now = Instant::now();
            changes.retain(|(key, change)| {
                let held_back = !may_delete && matches!(change, Change::Delete { .. });
                !held_back && self.retries.may_try(key, &comparable(key, change), now)
            });
            if changes.is_empty() {
                return self.retries.next();
            }
            postpone_statuses(&mut changes);
            self.write(changes).await;
            self.publish_addresses();
        }
        Some(Instant::now() + PAUSE)
    }

    /// What differs, whether it may be written now or not. Only the services of these changes stay outdated.
    fn changes(&mut self, sources: &ClustersetSources) -> Vec<(PartKey, Change)> {
        let outdated = std::mem::replace(&mut self.outdated, Outdated::NOTHING);
        let observed = match &outdated {
            Outdated::All => &self.observed,
            Outdated::Services(services) => &self.observed.of_services(services),
        };
        let inputs = Inputs {
            cluster: &self.sources.cluster,
            clusterset: &sources.read(&outdated),
            observed,
            import_version: &self.import_version,
            reports_slices: self.reports_slices,
            now: Timestamp::now(),
        };
        let foreign = foreign_imports(&inputs);
        let changes = diff(&desired(&inputs), observed);
        self.outdated.extend(changes.iter().map(|(key, change)| {
            let object = if let Change::Apply { fields, .. } = change { fields } else { observed.get(key)? };
            service_of(key, object["metadata"]["labels"][SERVICE_NAME].as_str())
        }));
        self.report_foreign(foreign, &outdated);
        self.retries.retain(|key| changes.iter().any(|(changed, _)| changed == key));
        changes
    }

    /// Notes what has changed in the sources, and returns them; `None` while nothing can or may be written.
    fn follow_sources(&mut self) -> Option<ClustersetSources> {
        let is_ready = *self.sources.may_write.borrow_and_update() && self.observed.is_complete();
        let snapshot = self.sources.snapshots.borrow_and_update().clone().filter(|_| is_ready);
        let facts = Arc::clone(&self.sources.facts.borrow_and_update());
        let own_exports = Arc::clone(&self.sources.signed_exports.borrow_and_update());
        let inventory = self.sources.objects.borrow_and_update().inventory.clone();
        let pods = inventory.map(|inventory| inventory.pods.clone()).unwrap_or_default();

        let sources = snapshot.map(|snapshot| ClustersetSources { snapshot, facts, own_exports, pods });
        match (std::mem::replace(&mut self.compared, sources.clone()), &sources) {
            (Some(before), Some(sources)) => sources.add_changes_since(&before, &mut self.outdated),
            _ => self.outdated = Outdated::All,
        }
        sources
    }

    async fn write(&mut self, changes: Vec<(PartKey, Change)>) {
        let mut outcomes = self.writer.write_all(changes);
        while let Some((key, change, outcome)) = outcomes.next().await {
            match outcome {
                Ok(object) => self.observed.handle_written(&key, object),
                Err(error) => {
                    let write = comparable(&key, &change);
                    if self.retries.handle_failure(&key, write, Instant::now(), &mut rand::rng()) {
                        tracing::warn!(object = %key, error = &error as &dyn std::error::Error, "an import is not in sync");
                    }
                }
            }
        }
    }

    fn publish_addresses(&mut self) {
        if let Some(known) = self.observed.addresses() {
            self.addresses.publish(known);
        }
    }

    fn report_foreign(&mut self, foreign: Vec<PartKey>, compared: &Outdated) {
        for key in foreign.iter().filter(|key| !self.reported.contains(key)) {
            tracing::warn!(
                object = %key,
                "the object is not managed by the agent, so the service is not imported; hint: delete the object, or \
                 stop the controller that created it"
            );
        }
        self.reported.retain(|key| !compared.contains(&key.namespace, &key.name));
        self.reported.extend(foreign);
    }
}

/// What makes a change another one than the one that failed. A status has other times whenever it is made.
fn comparable(key: &PartKey, change: &Change) -> Option<Change> {
    (key.part != Part::ImportStatus).then(|| change.clone())
}

#[cfg(test)]
pub(crate) mod tests;
