//! `hubctl stat`: the recent traffic, added up by workload, service, cluster or edge.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::live::{Peer, Problem, Protocol, Rates};
use anyhow::Result;
use serde::Serialize;

use super::text::{self, bytes_per_second, escaped, milliseconds, percent};
use crate::cli::live::{Grouping, Selector, Stat, TrafficFilter};
use crate::context::Context;
use crate::live::{self, Flow, Measured, Totals};
use crate::output::{self, Table, note};

/// The output of `stat`, and one update of `top`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Summary {
    pub(super) window_seconds: u64,
    pub(super) rows: Vec<Row>,
    pub(super) problems: Vec<Problem>,
}

#[derive(Debug, Serialize)]
pub(super) struct Row {
    #[serde(flatten)]
    group: Group,
    pub(super) rates: Rates,
}

/// What a row is about.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(untagged)]
enum Group {
    Workload(Peer),
    Service { service: String },
    Cluster { cluster: String },
    Edge { source: Peer, destination: Peer, service: String, protocol: Protocol, reason: Option<String> },
}

/// Exit code 1 if a part of the mesh did not answer.
pub(crate) async fn run(context: &Context, options: Stat) -> Result<u8> {
    let installation = context.partial_installation().await?;
    let measured = live::measure(&installation, Duration::from_secs(options.window)).await;
    let summary = summarize(measured, options.by, &options.filter);
    output::print(context.output, &table(options.by, &summary.rows), &summary)?;
    if summary.rows.is_empty() && summary.problems.is_empty() {
        note(&format!(
            "no matching traffic in the last {}s\nhint: proxies report every 5s; try again, or use a longer --window",
            summary.window_seconds
        ));
    }
    Ok(text::report(&summary.problems))
}

pub(super) fn summarize(measured: Measured, by: Grouping, filter: &TrafficFilter) -> Summary {
    let mut groups: BTreeMap<Group, Totals> = BTreeMap::new();
    for (flow, totals) in measured.flows.into_iter().filter(|(flow, _)| is_counted(filter, flow)) {
        let Flow { source, destination, service, protocol, reason } = flow;
        let group = match by {
            Grouping::Workload => Group::Workload(destination),
            Grouping::Service => Group::Service { service },
            Grouping::Cluster => Group::Cluster { cluster: destination.cluster },
            Grouping::Edge => Group::Edge { source, destination, service, protocol, reason },
        };
        groups.entry(group).or_default().add(&totals);
    }
    let rows = groups.into_iter().map(|(group, totals)| Row { group, rates: totals.rates() }).collect();
    Summary { window_seconds: measured.window_seconds, rows, problems: measured.problems }
}

fn is_counted(filter: &TrafficFilter, flow: &Flow) -> bool {
    let TrafficFilter { cluster, namespace, service, from, to } = filter;
    let selects = |selector: &Selector, peer: &Peer| selector.matches(&peer.cluster, &peer.namespace, &peer.workload);
    // A request that reached no server still has the namespace of its service.
    let (of_service, name) = flow.service.split_once('/').unwrap_or_default();
    cluster.as_ref().is_none_or(|cluster| *cluster == flow.destination.cluster)
        && namespace
            .as_ref()
            .is_none_or(|namespace| *namespace == flow.destination.namespace || namespace == of_service)
        && service.as_ref().is_none_or(|service| *service == flow.service || service == name)
        && from.as_ref().is_none_or(|from| selects(from, &flow.source))
        && to.as_ref().is_none_or(|to| selects(to, &flow.destination))
}

pub(super) fn table(by: Grouping, rows: &[Row]) -> Table {
    let (before, after): (&[_], &[_]) = match by {
        Grouping::Workload => (&["CLUSTER", "NAMESPACE", "WORKLOAD"], &[]),
        Grouping::Service => (&["SERVICE"], &[]),
        Grouping::Cluster => (&["CLUSTER"], &[]),
        Grouping::Edge => (&["SOURCE", "DESTINATION", "SERVICE"], &["WHY REMOTE"]),
    };
    let figures = ["RPS", "SUCCESS", "P50", "P95", "P99", "DENIED", "CONNS", "IN", "OUT", "MTLS"];
    let mut table = Table::new(&[before, &figures, after].concat());
    for Row { group, rates } in rows {
        let (names, reason) = match group {
            Group::Workload(it) => (vec![it.cluster.clone(), it.namespace.clone(), it.workload.clone()], None),
            Group::Service { service: name } | Group::Cluster { cluster: name } => (vec![name.clone()], None),
            Group::Edge { source, destination, service, reason, .. } => (
                vec![text::peer(source), text::peer(destination), service.clone()],
                Some(reason.clone().unwrap_or_default()),
            ),
        };
        table.row(names.into_iter().chain(cells(rates)).chain(reason).map(|cell| escaped(&cell)));
    }
    table
}

fn cells(rates: &Rates) -> [String; 10] {
    let rate = rates.requests_per_second;
    [
        if rates.requests == 0 { String::new() } else { format!("{rate:.*}", if rate < 0.1 { 3 } else { 1 }) },
        percent(rates.success_rate),
        milliseconds(rates.p50_ms),
        milliseconds(rates.p95_ms),
        milliseconds(rates.p99_ms),
        rates.denied.to_string(),
        rates.connections.to_string(),
        bytes_per_second(rates.request_bytes_per_second),
        bytes_per_second(rates.response_bytes_per_second),
        percent(rates.mtls_share),
    ]
}
