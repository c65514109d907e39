//! `hubctl drain --wait`: watches the live traffic until none reaches the cluster's applications.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use admin_api::agent::GetEvacuation;
use admin_api::live::{Observer, Peer, REPORT_SECONDS};
use anyhow::Result;
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use serde::Serialize;

use super::forecast::is_infrastructure;
use crate::cli::Drain;
use crate::context::Context;
use crate::installation::{Cluster, Installation};
use crate::live::{self, Measured};
use crate::output::{self, Table, note};

/// How long a broken cluster can delay its evacuation, or a dry run wait for the hub.
pub(super) const PATIENCE: Duration = Duration::from_secs(3);
/// The cluster is idle after this long without traffic. Each proxy reports at least once in it.
const WINDOW: Duration = Duration::from_secs(2 * REPORT_SECONDS);
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How many sidecars are asked for their connections at a time.
const SCRAPES_MAX: usize = 16;

/// What still reaches the cluster.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Remains {
    callers: Vec<Caller>,
    /// They are not cut, and an idle one does not count as traffic.
    open_connections: Vec<Caller>,
    /// The cluster's own callers that the policies of other clusters deny.
    denied_elsewhere: Vec<Caller>,
    /// The drill has ended before the cluster was idle.
    #[serde(skip)]
    is_drill_over: bool,
    /// Why the lists may be incomplete.
    problems: Vec<String>,
}

#[derive(Debug, PartialEq, Serialize)]
struct Caller {
    caller: String,
    service: String,
    /// Requests and new connections in the window, or open connections.
    count: u64,
}

/// Numbers by caller and service.
type Counts = BTreeMap<(String, String), u64>;

/// Proxies choose the numbers.
fn add(counts: &mut Counts, key: (String, String), number: u64) {
    let count = counts.entry(key).or_default();
    *count = count.saturating_add(number);
}

fn rows(counts: Counts) -> Vec<Caller> {
    counts.into_iter().map(|((caller, service), count)| Caller { caller, service, count }).collect()
}

impl Remains {
    pub(super) fn is_idle(&self) -> bool {
        self.callers.is_empty() && self.problems.is_empty() && !self.is_drill_over
    }

    pub(super) fn print(&self) -> Result<()> {
        for (rows, column) in [
            (&self.callers, "RECENT CALLS"),
            (&self.denied_elsewhere, "DENIED BY OTHER CLUSTERS"),
            (&self.open_connections, "OPEN CONNECTIONS"),
        ] {
            let mut table = Table::new(&["CALLER", "SERVICE", column]);
            rows.iter().for_each(|it| table.row([it.caller.clone(), it.service.clone(), it.count.to_string()]));
            if !rows.is_empty() {
                output::text(&table.render())?;
            }
        }
        Ok(())
    }

    pub(super) fn conclusion(&self, cluster: &str) -> String {
        if self.is_drill_over {
            format!(
                "error: the drill has ended before {cluster} was idle\nhint: make --for at least 30 s longer than --over"
            )
        } else if !self.problems.is_empty() {
            let problems = self.problems.join("; ");
            format!(
                "error: cannot tell that {cluster} is idle: {problems}\nhint: the drain continues; run `hubctl check`"
            )
        } else if !self.callers.is_empty() {
            format!(
                "error: callers remain in {cluster}\nhint: the drain continues; `hubctl drain {cluster} --dry-run` shows what cannot move"
            )
        } else if !self.denied_elsewhere.is_empty() {
            format!(
                "warning: the traffic has left {cluster}, but other clusters deny some of it\nhint: check their AuthorizationPolicies"
            )
        } else if self.open_connections.is_empty() {
            format!("the traffic has left {cluster}, except for any WebSockets and gRPC streams that are still open")
        } else {
            format!(
                "warning: the traffic has left {cluster}, but idle connections remain, which end when it is switched off"
            )
        }
    }
}

pub(super) async fn until_idle(installation: &Installation, name: &str, options: &Drain) -> Remains {
    let Ok(cluster) = installation.cluster(name) else {
        return Remains { problems: vec!["its agents cannot be reached".to_owned()], ..Remains::default() };
    };
    let began = Instant::now();
    let mut last_line = String::new();
    loop {
        let (measured, own_share) =
            tokio::join!(Box::pin(live::measure(installation, WINDOW)), confirmed_share(cluster));
        let problems = measured.problems.iter().filter(|it| it.cluster == name).map(|it| it.message.clone());
        let mut remains = Remains {
            callers: callers(&measured, name, options.all),
            denied_elsewhere: if options.all { denied_elsewhere(&measured, name) } else { Vec::new() },
            problems: problems.collect(),
            ..Remains::default()
        };
        let elapsed = began.elapsed().as_secs();
        if options.drill.is_some_and(|drill| elapsed >= drill) {
            return Remains { is_drill_over: true, ..remains };
        }
        let share = if options.all { own_share } else { Some(mesh::model::drain_share(0, options.over, elapsed)) };
        let state = match share {
            Some(share) => format!("{name} has {share} % of its share"),
            None => format!("the agents of {name} have not confirmed the evacuation"),
        };
        let calls = remains.callers.iter().fold(0, |sum: u64, it| sum.saturating_add(it.count));
        let line = format!("{state}; {calls} calls reached it in the last {} s", WINDOW.as_secs());
        if line != last_line {
            note(&line);
            last_line = line;
        }
        remains.problems.extend((share != Some(0)).then_some(state));
        // A caller that has just begun is in no report yet.
        let is_idle = remains.is_idle() && elapsed > REPORT_SECONDS;
        if is_idle || elapsed >= options.over.saturating_add(options.timeout).max(WINDOW.as_secs()) {
            remains.open_connections = open_connections(cluster, options.all).await;
            return remains;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The highest share that any agent of the cluster gives its proxies. `None` if one does not know of an evacuation.
async fn confirmed_share(cluster: &Cluster) -> Option<u32> {
    let shares = join_all(cluster.agents.iter().map(|agent| agent.admin.get_document(&GetEvacuation, PATIENCE))).await;
    shares.into_iter().map(|share| share.ok().flatten()).collect::<Option<Vec<u32>>>()?.into_iter().max()
}

pub(super) async fn is_confirmed_soon(context: &Context, name: &str) -> bool {
    let confirmed = async {
        let installation = context.partial_installation().await?;
        while confirmed_share(installation.cluster(name)?).await.is_none() {
            tokio::time::sleep(POLL_INTERVAL / 10).await;
        }
        anyhow::Ok(())
    };
    tokio::time::timeout(2 * PATIENCE, Box::pin(confirmed)).await.is_ok_and(|it| it.is_ok())
}

/// Without `all`, only the callers of other clusters are expected to leave.
fn caller_name(peer: &Peer, cluster: &str, all: bool) -> Option<String> {
    let known = |part: &&str| !["", "unknown"].contains(part);
    let parts: Vec<_> =
        [&peer.cluster, &peer.namespace, &peer.workload].map(String::as_str).into_iter().filter(known).collect();
    let is_remote = known(&peer.cluster.as_str()) && peer.cluster != cluster;
    (all || is_remote).then(|| if parts.is_empty() { "(without a sidecar)".to_owned() } else { parts.join("/") })
}

fn callers(measured: &Measured, cluster: &str, all: bool) -> Vec<Caller> {
    let mut of_clients = Counts::new();
    let mut of_servers = Counts::new();
    let mut denied = Counts::new();
    for report in &measured.reports {
        let edge = &report.edge;
        // Plain text at a port of no Service is a probe or a scrape.
        let is_for_application = (edge.mtls || !edge.service.is_empty()) && !is_infrastructure(&edge.service);
        if let Some(caller) = caller_name(&edge.source, cluster, all)
            && edge.destination.cluster == cluster
            && is_for_application
        {
            let counts = if edge.observer == Observer::Client { &mut of_clients } else { &mut of_servers };
            let key = (caller, edge.service.clone());
            add(counts, key.clone(), report.counts.attempts());
            if edge.observer == Observer::Server && report.counts.denied > 0 {
                add(&mut denied, key, report.counts.denied);
            }
        }
    }
    // Both ends report most calls.
    of_clients.extend(of_servers);
    of_clients.retain(|key, count| denied.get(key).is_none_or(|denied| denied < count));
    rows(of_clients)
}

fn denied_elsewhere(measured: &Measured, cluster: &str) -> Vec<Caller> {
    let mut denied = Counts::new();
    for report in measured.reports.iter().filter(|it| it.edge.observer == Observer::Server && it.counts.denied > 0) {
        let edge = &report.edge;
        if let Some(caller) = caller_name(&edge.source, cluster, true)
            && edge.source.cluster == cluster
            && edge.destination.cluster != cluster
        {
            add(&mut denied, (caller, edge.service.clone()), report.counts.denied);
        }
    }
    rows(denied)
}

async fn open_connections(cluster: &Cluster, all: bool) -> Vec<Caller> {
    let sidecars = cluster.pods.iter().filter_map(|pod| pod.sidecar.as_ref());
    let mut pages =
        futures_util::stream::iter(sidecars).map(|it| it.admin.get("/metrics", PATIENCE)).buffer_unordered(SCRAPES_MAX);
    let mut open = Counts::new();
    let mut unanswered = 0;
    while let Some(page) = pages.next().await {
        let Ok((_, page)) = page else {
            unanswered += 1;
            continue;
        };
        for (key, count) in open_in(&String::from_utf8_lossy(&page), &cluster.name, all) {
            add(&mut open, key, count);
        }
    }
    if unanswered > 0 {
        note(&format!("warning: {unanswered} sidecars did not report their open connections"));
    }
    rows(open)
}

/// The TCP connections to a sidecar's application, by its metrics.
fn open_in(metrics: &str, cluster: &str, all: bool) -> Counts {
    let sample = |line: &str| {
        let (labels, value) = line.rsplit_once("} ")?;
        let label = |name: &str| {
            let value = labels.split(',').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
            value.unwrap_or_default().trim_matches('"').to_owned()
        };
        let peer = Peer {
            cluster: label("source_cluster"),
            namespace: label("source_workload_namespace"),
            workload: label("source_workload"),
        };
        let service = format!("{}/{}", label("destination_service_namespace"), label("destination_service_name"));
        let caller = caller_name(&peer, cluster, all).filter(|_| label("reporter") == "destination")?;
        Some(((caller, service), value.parse::<u64>().ok()?))
    };
    let samples = |name: &'static str| metrics.lines().filter_map(move |line| sample(line.strip_prefix(name)?));
    let mut open = Counts::new();
    for (key, opened) in samples("istio_tcp_connections_opened_total{") {
        add(&mut open, key, opened);
    }
    for (key, closed) in samples("istio_tcp_connections_closed_total{") {
        open.entry(key).and_modify(|count| *count = count.saturating_sub(closed));
    }
    open.retain(|_, count| *count > 0);
    open
}
