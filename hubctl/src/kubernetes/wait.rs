//! Waits until components are ready, says what it waits for, and in the end what does not come up and why.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, ListParams, LogParams};
use kube::runtime::{conditions, wait::await_condition};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use tokio::time::Instant;

use super::client::explain;
use super::health::{self, Trouble, Workload};
use super::manifests::{NAME_LABEL, namespace_of};
use super::registration;
use crate::output::note;

/// Interval between polls of the cluster.
const INTERVAL: Duration = Duration::from_secs(1);
/// A component that is not ready after this time gets its reasons said.
const SLOW: Duration = Duration::from_secs(10);
/// How long a pod may take to drain and end.
const POD_END: Duration = Duration::from_secs(180);
/// Lines at the end of a log in which a reason is looked for.
const LOG_LINES: i64 = 50;

/// Waits until all these components are ready. One outside the namespaces of Isthmus is `<namespace>/<name>`.
///
/// The time in which a pod waits for its load balancer postpones the deadline. Returns the deadline for what follows.
pub(crate) async fn until_ready(client: &Client, components: &[&str], mut deadline: Instant) -> Result<Instant> {
    let mut checked_at = Instant::now();
    let mut interval = tokio::time::interval(INTERVAL);
    let mut progress: BTreeMap<String, Progress> = BTreeMap::new();
    loop {
        interval.tick().await;
        let now = Instant::now();
        let states = states(client, components).await?;
        for state in &states {
            progress.entry(state.name.clone()).or_default().report(state, now);
        }
        if states.iter().all(|state| state.ready) {
            return Ok(deadline);
        }

        for state in states.iter().filter(|state| !state.ready) {
            if waiting_pod(client, &state.name, state.min_ready).await?.is_some() {
                deadline += now - checked_at;
                break;
            }
        }
        checked_at = now;

        let is_late = now >= deadline;
        let mut missing = Vec::new();
        for state in states.iter().filter(|state| !state.ready) {
            let progress = progress.entry(state.name.clone()).or_default();
            if is_late || progress.is_slow(now) {
                let reasons = reasons(client, &state.name).await?;
                missing.push(format!("{state}{reasons}"));
                progress.report_reasons(state, reasons);
            }
        }
        if is_late {
            let (namespace, _) = locate(components.first().copied().unwrap_or_default());
            let hint = format!(
                "run the same command again to keep waiting; see `kubectl -n {namespace} get pods` for details"
            );
            return Err(Hint::error(
                format!("timed out waiting for these components:\n  {}", missing.join("\n  ")),
                hint,
            ));
        }
    }
}

/// Waits until no pod of a StatefulSet is waiting for its load balancer, and returns how long this took.
///
/// An update stops the last pod at once, even if that is the only pod that can be reached.
pub(crate) async fn until_safe_to_update(client: &Client, component: &str) -> Result<Duration> {
    let began = Instant::now();
    let mut interval = tokio::time::interval(INTERVAL);
    let mut reported = None;
    while let Some(pod) = waiting_pod(client, component, Duration::ZERO).await? {
        if reported.as_ref() != Some(&pod) {
            note(&format!("{component}: waiting for the load balancer of {pod} before the update"));
            reported = Some(pod);
        }
        interval.tick().await;
    }
    Ok(began.elapsed())
}

/// The name of a pod that waits for its load balancer.
async fn waiting_pod(client: &Client, component: &str, min_ready: Duration) -> Result<Option<String>> {
    let (namespace, component) = locate(component);
    let pods = Api::<Pod>::namespaced(client.clone(), namespace).list(&pods_of(component)).await.map_err(explain)?;
    let now = Timestamp::now();
    Ok(pods.iter().find(|pod| registration::is_waiting(pod, min_ready, now)).map(|pod| pod.name_any()))
}

fn pods_of(component: &str) -> ListParams {
    ListParams::default().labels(&format!("{NAME_LABEL}=isthmus-{component}"))
}

/// Waits for the end of one of our pods.
pub(crate) async fn until_pod_is_gone(client: &Client, name: &str) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let Some(uid) = pods.get_opt(name).await.map_err(explain)?.and_then(|pod| pod.uid()) else { return Ok(()) };
    let gone = Box::pin(await_condition(pods, name, conditions::is_deleted(&uid)));
    tokio::time::timeout(POD_END, gone)
        .await
        .with_context(|| format!("timed out waiting for the pod {name} to terminate"))??;
    Ok(())
}

/// The progress already reported for a component.
#[derive(Debug, Default)]
struct Progress {
    state: String,
    since: Option<Instant>,
    reasons: String,
}

impl Progress {
    /// Reports a state unless it was already reported.
    fn report(&mut self, state: &ComponentState, now: Instant) {
        let text = state.to_string();
        if self.state != text {
            note(&text);
            *self = Self { state: text, since: Some(now), reasons: String::new() };
        }
    }

    /// Every pod needs a moment, in which its reasons change quickly and mean nothing.
    fn is_slow(&self, now: Instant) -> bool {
        self.since.is_some_and(|since| now.duration_since(since) >= SLOW)
    }

    fn report_reasons(&mut self, state: &ComponentState, reasons: String) {
        if !reasons.is_empty() && self.reasons != reasons {
            note(&format!("{state}{reasons}"));
            self.reasons = reasons;
        }
    }
}

/// A component, and how many of its pods are ready.
#[derive(Debug, Clone)]
pub(crate) struct ComponentState {
    pub(crate) name: String,
    pub(crate) ready: bool,
    /// How long a new pod must be ready before an old one stops.
    min_ready: Duration,
    pub(crate) detail: String,
}

impl std::fmt::Display for ComponentState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.name, self.detail)
    }
}

/// The present states of components, in their order.
pub(crate) async fn states(client: &Client, components: &[&str]) -> Result<Vec<ComponentState>> {
    let (mut workloads, everything) = (Vec::new(), ListParams::default());
    let namespaces: BTreeSet<&str> = components.iter().map(|component| locate(component).0).collect_tree();
    for namespace in namespaces {
        let deployments: Api<Deployment> = Api::namespaced(client.clone(), namespace);
        let sets: Api<StatefulSet> = Api::namespaced(client.clone(), namespace);
        let (deployments, sets) = (deployments.list(&everything).await, sets.list(&everything).await);
        let (deployments, sets) = (deployments.map_err(explain)?, sets.map_err(explain)?);
        let daemons =
            Api::<DaemonSet>::namespaced(client.clone(), namespace).list(&everything).await.map_err(explain)?;
        let found = deployments.iter().map(Workload::from).chain(sets.iter().map(Workload::from));
        let found = found.chain(daemons.iter().map(Workload::from));
        workloads.extend(found.map(|workload| (namespace, workload)));
    }

    let state = |component: &&str| {
        let workload =
            workloads.iter().find(|(namespace, workload)| (*namespace, workload.name.as_str()) == locate(component));
        let workload = workload.map(|(_, workload)| workload);
        let detail = match workload {
            None => "is not installed".to_owned(),
            Some(workload) if workload.is_ready() => "ready".to_owned(),
            Some(workload) => format!("{} of {} ready", workload.ready, workload.wanted),
        };
        let min_ready = workload.map(|workload| workload.min_ready).unwrap_or_default();
        ComponentState {
            name: (*component).to_owned(),
            ready: workload.is_some_and(Workload::is_ready),
            min_ready,
            detail,
        }
    };
    Ok(components.iter().map(state).collect())
}

/// `; <pod> <why>` for each pod that is not ready.
pub(crate) async fn reasons(client: &Client, component: &str) -> Result<String> {
    let (namespace, component) = locate(component);
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let events: Api<Event> = Api::namespaced(client.clone(), namespace);
    let warnings = ListParams::default().fields("type=Warning");
    let events = events.list(&warnings).await.map_err(explain)?.items;
    let mut text = String::new();
    for pod in pods.list(&pods_of(component)).await.map_err(explain)? {
        let Some(trouble) = health::trouble(&pod, &events) else { continue };
        text.push_str(&format!("; {} {}", pod.name_any(), trouble.why));
        if let Some(words) = last_words(&pods, &trouble).await {
            text.push_str(&format!(": {words}"));
        }
    }
    if let Some(why) = health::creation_failure(component, &events).filter(|_| text.is_empty()) {
        text = format!("; {why}");
    }
    Ok(text)
}

/// Its namespace and name.
fn locate(component: &str) -> (&str, &str) {
    component.split_once('/').unwrap_or((namespace_of(component), component))
}

/// What the pod's log says about it, if there is one.
async fn last_words(pods: &Api<Pod>, trouble: &Trouble) -> Option<String> {
    let log = trouble.log.as_ref()?;
    let parameters = LogParams {
        container: Some(log.container.clone()),
        previous: log.previous,
        tail_lines: Some(LOG_LINES),
        ..LogParams::default()
    };
    health::last_words(&pods.logs(&trouble.pod, &parameters).await.ok()?)
}
