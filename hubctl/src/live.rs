//! Live traffic of all clusters, for the commands and the console (ADR 22). It prints nothing and never asks the hub.
//!
//! A part that does not answer becomes a [`Problem`], and the rest is still returned.

mod edges;
mod links;
mod tap;
mod totals;

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::Route;
use admin_api::gateway::GetPaths;
use admin_api::live::{
    Edge, GetHistory, GetTraffic, HISTORY_SECONDS, History, Links, Point, Problem, REPORT_SECONDS, STEP_SECONDS,
    Traffic,
};
use futures_util::future::join_all;
use http::StatusCode;

use crate::installation::{Cluster, Installation, Listener};

pub(crate) use edges::{Flow, Measured};
pub(crate) use tap::tap;
pub(crate) use totals::Totals;

/// How long an agent or a gateway may take to answer.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The edges of all clusters during the last `window`.
pub(crate) async fn traffic(installation: &Installation, window: Duration) -> Traffic {
    let Measured { window_seconds, flows, problems, .. } = measure(installation, window).await;
    let edge = |(flow, totals): (Flow, Totals)| {
        let Flow { source, destination, service, protocol, reason } = flow;
        Edge { source, destination, service, protocol, reason, rates: totals.rates() }
    };
    Traffic { window_seconds, edges: flows.into_iter().map(edge).collect(), problems }
}

/// Like `traffic`, but with totals that can be added up.
pub(crate) async fn measure(installation: &Installation, window: Duration) -> Measured {
    let window = window.as_secs().clamp(1, HISTORY_SECONDS).next_multiple_of(REPORT_SECONDS);
    let (clusters, mut problems) = ask_agents(installation, &GetTraffic { window }).await;
    for (cluster, agents) in &clusters {
        problems.extend(truncation(cluster, agents.iter().flat_map(|agent| &agent.truncated)));
    }
    edges::measure(clusters.into_iter().map(|(_, agents)| agents), window, problems)
}

/// The last 15 minutes of one service, or of all traffic.
pub(crate) async fn history(installation: &Installation, service: Option<&str>) -> History {
    let (clusters, mut problems) = ask_agents(installation, &GetHistory { service: service.map(str::to_owned) }).await;
    let mut steps: BTreeMap<u64, Totals> = BTreeMap::new();
    for (cluster, agents) in &clusters {
        problems.extend(truncation(cluster, agents.iter().flat_map(|agent| &agent.truncated)));
        for step in agents.iter().flat_map(|agent| &agent.steps) {
            let totals = steps.entry(step.time).or_default();
            totals.add(&Totals::of(&step.mtls, STEP_SECONDS).with_mtls());
            totals.add(&Totals::of(&step.plain, STEP_SECONDS));
        }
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
    let asked: Vec<_> = gateways.iter().map(|(_, gateway)| ask(&gateway.admin, &GetPaths)).collect();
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
    let namespaces: std::collections::BTreeSet<&str> = namespaces.map(String::as_str).collect();
    let list = Vec::from_iter(namespaces).join(", ");
    let message =
        format!("figures of {list} are too low: the agent dropped older reports to save memory; use a shorter window");
    (!list.is_empty()).then(|| problem(cluster, message))
}

fn problem(cluster: &Cluster, message: String) -> Problem {
    Problem { cluster: cluster.name.clone(), message }
}
