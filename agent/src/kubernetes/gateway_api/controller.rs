//! The loop of the leading agent: it watches, plans and writes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use federation_crds::{Kind, ManifestKey};
use futures_util::{FutureExt as _, StreamExt as _};
use k8s_openapi::jiff::Timestamp;
use kube::api::DynamicObject;
use kube::runtime::watcher::{self, Event};
use mesh::CollectTree as _;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_stream::StreamMap;

use super::infrastructure::Settings;
use super::inputs::{Inputs, changed_objects, differ};
use super::ledger::Ledger;
use super::mirror::{Collection, Mirror, Part, Selection};
use super::programmed::Outcomes;
use super::requests::{Events, Requests, WriteError, denial};
use super::write::Write;
use super::{deploy, status};
use crate::kubernetes::certificate_checks::{CertificateChecks, RECHECK_INTERVAL};
use crate::kubernetes::status::InForce;

/// Changes within this time are planned together.
const SETTLE_TIME: Duration = Duration::from_millis(50);
/// The pause after a plan, as a multiple of its duration. A plan reads every Gateway, and must leave the agent's threads to
/// the changes that proxies wait for.
const PAUSE_FACTOR: u32 = 9;
/// Between two plans if nothing happens.
const RESYNC_INTERVAL: Duration = Duration::from_secs(1800);
/// Lists of writes in one round, so that a Gateway does not wait for thousands of routes.
const ROUND_MAX: usize = 256;
/// Writes at a time.
const CONCURRENT_WRITES: usize = 16;

/// The state of one term as the leader, with one set of CRDs.
pub(super) struct Controller {
    requests: Requests,
    /// `None` if the agent may not deploy gateways.
    pods: Option<injection::Options>,
    watches: StreamMap<Selection, Events>,
    mirror: Mirror,
    deployed: Ledger,
    reported: Ledger,
    /// The objects whose status may be outdated.
    unsettled: BTreeSet<ManifestKey>,
    certificates: CertificateChecks,
    /// No plan is made before then.
    paused_until: Instant,
}

impl Controller {
    pub(super) fn new(requests: Requests, pods: Option<injection::Options>, mirror: Mirror) -> Self {
        Self {
            requests,
            pods,
            watches: StreamMap::new(),
            mirror,
            deployed: Ledger::default(),
            reported: Ledger::default(),
            unsettled: BTreeSet::new(),
            certificates: CertificateChecks::default(),
            paused_until: Instant::now(),
        }
    }

    /// Runs until it is dropped.
    pub(super) async fn run(mut self, mut compilations: watch::Receiver<Option<Arc<InForce>>>) {
        let mut in_force = compilations.borrow_and_update().clone();
        let mut due = Instant::now();
        loop {
            tokio::select! {
                Ok(()) = compilations.changed() => {
                    let next = compilations.borrow_and_update().clone();
                    // Most compilations change only endpoints.
                    let versions = in_force.as_ref().zip(next.as_ref());
                    let is_same = versions.is_some_and(|(before, after)| !differ(before, after));
                    if let Some((before, after)) = versions.filter(|_| !is_same) {
                        self.unsettled.extend(changed_objects(before, after));
                    }
                    in_force = next;
                    if is_same {
                        continue;
                    }
                }
                Some((selection, event)) = self.watches.next() => self.handle_event(&selection, event),
                () = tokio::time::sleep_until(due.max(self.paused_until)) => {
                    due = match &in_force {
                        Some(in_force) => self.reconcile(in_force).boxed().await,
                        None => Instant::now() + RESYNC_INTERVAL,
                    };
                    continue;
                }
            }
            due = due.min(Instant::now() + SETTLE_TIME);
        }
    }

    fn handle_event(&mut self, selection: &Selection, event: watcher::Result<Event<DynamicObject>>) {
        match event {
            Ok(event) => self.mirror.handle_event(selection, event),
            Err(error) => {
                tracing::warn!(?selection, error = &error as &dyn std::error::Error, "a watch failed");
                denial(&error).into_iter().for_each(|message| self.mirror.handle_forbidden(selection, message));
            }
        }
    }

    /// Writes what differs. Returns when to plan again if nothing happens.
    async fn reconcile(&mut self, in_force: &InForce) -> Instant {
        self.update_watches(in_force);
        let api_version = self.requests.version(Kind::ApiGateway);
        let inputs = Inputs::new(in_force, &self.mirror);
        let pods = self.pods.as_ref().map(|installed| in_force.proxy_options(installed));
        let deployments = deploy::desired(&inputs, pods.as_ref().map(|pods| Settings { pods, api_version }));
        let writes = self.deployed.due(deploy::writes(&inputs, &deployments), Instant::now());
        let has_deployed = execute(&self.requests, writes, &mut self.deployed, &mut self.mirror).await;

        let began = Instant::now();
        let with_unusable = self.certificates.report(in_force, SystemTime::now());
        let in_force = with_unusable.as_ref().unwrap_or(in_force);
        // A certificate that is not valid yet becomes valid without any event.
        let recheck = with_unusable.as_ref().map(|_| Instant::now() + RECHECK_INTERVAL);
        let outcomes = Outcomes { deployments: &deployments, rejected: &self.deployed.rejected };
        self.unsettled.append(&mut self.mirror.changed);
        let inputs = Inputs::new(in_force, &self.mirror);
        let writes = status::writes(&inputs, outcomes, &mut self.unsettled, Timestamp::now());
        let writes = self.reported.due(writes.into_iter().map(|write| vec![write]).collect(), Instant::now());
        // The writes that do not fit into this round follow without a pause.
        self.paused_until = began + began.elapsed() * if writes.len() > ROUND_MAX { 0 } else { 1 + PAUSE_FACTOR };
        let has_reported = execute(&self.requests, writes, &mut self.reported, &mut self.mirror).await;

        let retry = self.deployed.next_retry.into_iter().chain(self.reported.next_retry).chain(recheck).min();
        match has_deployed || has_reported {
            true => Instant::now() + SETTLE_TIME,
            false => retry.unwrap_or_else(|| Instant::now() + RESYNC_INTERVAL),
        }
    }

    /// Watches only what the present Gateways need.
    fn update_watches(&mut self, in_force: &InForce) {
        let served = status::KINDS.into_iter().filter(|kind| self.requests.versions.contains_key(kind));
        let mirror = &self.mirror;
        let mut wanted: BTreeSet<Selection> =
            served.map(|kind| mirror.selection(&Collection::Api(kind), "")).collect_tree();
        if !in_force.gateway_api.gateways.is_empty() {
            wanted.insert(mirror.selection(&Collection::Part(Part::Service), ""));
        }
        if self.pods.is_some() {
            // A Gateway of another class may still have our objects.
            let namespaces = mirror.all(&Collection::Api(Kind::ApiGateway)).map(|it| it.metadata("namespace"));
            for namespace in namespaces.filter(|it| mirror.covers(it)) {
                wanted.extend(Part::ALL.map(|part| mirror.selection(&Collection::Part(part), namespace)));
            }
            let parameters = deploy::parameters(in_force).filter(|it| mirror.covers(&it.namespace));
            wanted.extend(parameters.map(|it| mirror.selection(&it.collection, &it.namespace)));
        }
        for ended in self.watches.keys().filter(|it| !wanted.contains(it)).cloned().collect::<Vec<_>>() {
            self.watches.remove(&ended);
            self.mirror.remove(&ended);
        }
        for selection in wanted {
            if !self.watches.contains_key(&selection) {
                let events = self.requests.watch(&selection);
                self.watches.insert(selection, events);
            }
        }
    }
}

/// Writes some lists at a time, each in its order. Returns whether there were any.
async fn execute(requests: &Requests, lists: Vec<Vec<Write>>, ledger: &mut Ledger, mirror: &mut Mirror) -> bool {
    let has_writes = !lists.is_empty();
    let lists: Vec<_> = lists.into_iter().take(ROUND_MAX).map(|writes| in_order(requests, writes).boxed()).collect();
    let outcomes: Vec<_> = futures_util::stream::iter(lists).buffer_unordered(CONCURRENT_WRITES).collect().await;
    for (write, outcome) in outcomes.into_iter().flatten() {
        match outcome {
            Ok(object) => {
                let version = object.as_ref().map_or(&write.version, |it| &it.metadata.resource_version).clone();
                let selection = mirror.selection(&write.target.collection, &write.target.namespace);
                object.into_iter().for_each(|it| mirror.handle_event(&selection, Event::Apply(it)));
                ledger.handle_success(write, version);
            }
            Err(error) => {
                let is_new = ledger.handle_failure(&write, Instant::now(), &mut rand::rng());
                if is_new && !matches!(error, WriteError::Outdated) {
                    tracing::warn!(object = %write.target, error = &error as &dyn std::error::Error, "a write failed");
                }
                if let WriteError::Rejected(message) = error {
                    ledger.rejected.insert(write.target, message);
                }
            }
        }
    }
    has_writes
}

async fn in_order(requests: &Requests, writes: Vec<Write>) -> Vec<(Write, Result<Option<DynamicObject>, WriteError>)> {
    let mut outcomes = Vec::new();
    for write in writes {
        let outcome = requests.write(&write).await;
        let has_failed = outcome.is_err();
        outcomes.push((write, outcome));
        if has_failed {
            break;
        }
    }
    outcomes
}
