//! Live traffic of all clusters, for the commands and the console (ADR 22). It prints nothing and never asks the hub.
//!
//! A part that does not answer becomes a [`Problem`], and the rest is still returned.

mod edges;
mod links;
mod reports;
pub(crate) mod tap;
mod totals;
mod workloads;

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::Route;
use admin_api::gateway::{GetClusters, GetPaths, PathRow};
use admin_api::live::{
    Edge, GetHistory, GetTraffic, HISTORY_SECONDS, History, Links, Point, Problem, REPORT_SECONDS, STEP_SECONDS,
    Traffic,
};
use futures_util::future::join_all;
use http::StatusCode;
use mesh::CollectTree as _;

use crate::installation::{Cluster, Installation, Listener};

pub(crate) use edges::{Figures, Flow, edges, sum};
pub(crate) use reports::Measured;
#[cfg(test)]
pub(crate) use reports::Report;
pub(crate) use tap::tap;
pub(crate) use totals::{Totals, share};
pub(crate) use workloads::{clusters, workloads};

/// How long an agent or a gateway may take to answer.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The edges of all clusters during the last `window`.
pub(crate) async fn traffic(installation: &Installation, window: Duration) -> Traffic {
    let Measured { window_seconds, reports, problems, .. } = measure(installation, window).await;
    let edge = |(flow, figures): (Flow, Figures)| {
        let Flow { source, destination, service, protocol, reason } = flow;
        let Figures { totals, reported_by, other_end, is_extra: extra } = figures;
        let (rates, server) = (totals.rates_with_histogram(), other_end.as_ref().map(Totals::rates_with_histogram));
        Edge { source, destination, service, protocol, reason, rates, reported_by, server, extra }
    };
    let (edges, workloads) = (edges(&reports).into_iter().map(edge).collect(), workloads::by_version(&reports));
    Traffic { window_seconds, edges, workloads, problems }
}

/// What the proxies of all clusters reported during the last `window`.
pub(crate) async fn measure(installation: &Installation, window: Duration) -> Measured {
    let window = window.as_secs().clamp(1, HISTORY_SECONDS).next_multiple_of(REPORT_SECONDS);
    let (clusters, mut problems) = ask_agents(installation, &GetTraffic { window }).await;
    for (cluster, agents) in &clusters {
        problems.extend(truncation(cluster, agents.iter().flat_map(|agent| &agent.truncated)));
    }
    reports::measure(clusters.into_iter().map(|(_, agents)| agents), window, problems)
}

/// The last 15 minutes of one service, or of all traffic.
pub(crate) async fn history(installation: &Installation, service: Option<&str>) -> History {
    let (clusters, mut problems) = ask_agents(installation, &GetHistory { service: service.map(str::to_owned) }).await;
    let mut steps: BTreeMap<u64, Totals> = BTreeMap::new();
    let mut denied_by_servers: BTreeMap<u64, u64> = BTreeMap::new();
    for (cluster, agents) in &clusters {
        problems.extend(truncation(cluster, agents.iter().flat_map(|agent| &agent.truncated)));
        for step in agents.iter().flat_map(|agent| &agent.steps) {
            let denied = denied_by_servers.entry(step.time).or_default();
            *denied = denied.saturating_add(step.mtls.denied);

            let totals = steps.entry(step.time).or_default();
            totals.add(&Totals::of(&step.mtls, STEP_SECONDS));
            totals.add(&Totals::of(&step.plain, STEP_SECONDS));
            totals.mtls = totals.mtls.saturating_add(step.mtls.attempts());
            totals.plaintext = totals.plaintext.saturating_add(step.plain.attempts().saturating_sub(step.unconnected));
        }
    }
    // Clients count what their servers denied as client errors.
    for (Totals { counts, .. }, denied) in steps.values_mut().zip(denied_by_servers.into_values()) {
        counts.client_errors = counts.client_errors.saturating_sub(denied);
    }
    // An agent that answered just before a step ended lacks that step, which would look like a drop in traffic.
    let agents = clusters.iter().flat_map(|(_, agents)| agents);
    let last = agents.filter_map(|agent| Some(agent.steps.last()?.time)).min().unwrap_or_default();
    let point =
        |(time, totals): (&u64, &Totals)| Point { time: time.saturating_add(STEP_SECONDS), rates: totals.rates() };
    History { step_seconds: STEP_SECONDS, points: steps.range(..=last).map(point).collect(), problems }
}

/// The links between clusters: their current state from the gateways, and their traffic during the last `window`.
pub(crate) async fn links(installation: &Installation, window: Duration) -> Links {
    let gateways = installation.clusters.iter().flat_map(|it| it.gateways.iter().map(move |gateway| (it, gateway)));
    let gateways: Vec<_> = gateways.collect();
    let asked: Vec<_> = gateways.iter().map(|(_, gateway)| paths_of(&gateway.admin)).collect();
    let (mut measured, answers) = tokio::join!(Box::pin(measure(installation, window)), join_all(asked));
    let mut paths = Vec::new();
    for ((cluster, gateway), answer) in gateways.into_iter().zip(answers) {
        match answer {
            Ok(rows) => paths.extend(rows.into_iter().map(|row| (cluster.name.as_str(), gateway.name.as_str(), row))),
            Err(why) => {
                measured.problems.push(problem(cluster, format!("the paths of {} are missing: {why}", gateway.name)))
            }
        }
    }
    Links { links: links::of(paths, &measured), problems: measured.problems }
}

/// A gateway's paths, and a broken one for each cluster that it imports from but has no way to reach.
async fn paths_of(gateway: &Listener) -> Result<Vec<PathRow>, String> {
    let (paths, clusters) = tokio::join!(ask(gateway, &GetPaths { probe: true }), ask(gateway, &GetClusters));
    let mut paths = paths?;
    for row in clusters.unwrap_or_default().into_iter().filter(|it| it.lacks_relay && it.reachable.is_some()) {
        let last_error = Some("both clusters are outbound-only, and they have no common relay".to_owned());
        paths.push(PathRow { cluster: row.cluster, last_error, ..PathRow::default() });
    }
    Ok(paths)
}

/// The answers of each cluster's agents. Each agent has only what its own proxies reported.
async fn ask_agents<'a, R: Route + Sync>(
    installation: &'a Installation,
    route: &R,
) -> (Vec<(&'a Cluster, Vec<R::Document>)>, Vec<Problem>) {
    let mut asked = Vec::new();
    for cluster in &installation.clusters {
        asked.push(join_all(cluster.agents.iter().map(|agent| ask(&agent.admin, route))));
    }
    let (mut clusters, mut problems) = (Vec::new(), installation.unreadable.clone());
    for (cluster, answers) in installation.clusters.iter().zip(join_all(asked).await) {
        let mut documents = Vec::new();
        for (agent, answer) in cluster.agents.iter().zip(answers) {
            match answer {
                Ok(document) => documents.push(document),
                Err(why) => problems.push(problem(cluster, format!("the traffic at {} is missing: {why}", agent.name))),
            }
        }
        if cluster.agents.is_empty() {
            problems.push(problem(cluster, "no agent is running, so the cluster's traffic is missing".to_owned()));
        }
        clusters.push((cluster, documents));
    }
    (clusters, problems)
}

/// Parses the body directly, because a large document would take many times its size as a tree of JSON values.
async fn ask<R: Route + Sync>(admin: &Listener, route: &R) -> Result<R::Document, String> {
    match Box::pin(admin.get(&route.target(), TIMEOUT)).await.map_err(|error| format!("{error:#}"))? {
        (StatusCode::OK, body) => serde_json::from_slice(&body).map_err(|error| format!("invalid answer: {error}")),
        (StatusCode::NOT_FOUND, _) => Err("it is still starting, or its version keeps no traffic".to_owned()),
        (status, _) => Err(format!("it answered {status}")),
    }
}

fn truncation<'a>(cluster: &Cluster, namespaces: impl Iterator<Item = &'a String>) -> Option<Problem> {
    let namespaces: std::collections::BTreeSet<&str> = namespaces.map(String::as_str).collect_tree();
    let list = Vec::from_iter(namespaces).join(", ");
    let message =
        format!("figures of {list} are too low: the agent dropped older reports to save memory; use a shorter window");
    (!list.is_empty()).then(|| problem(cluster, message))
}

fn problem(cluster: &Cluster, message: String) -> Problem {
    Problem { cluster: cluster.name.clone(), message }
}

#[cfg(test)]
mod tests;
