//! Lists what is open in a cluster and would be closed if it were switched off: TCP connections, streams and relayed
//! tunnels.

use std::collections::BTreeSet;

use admin_api::Route;
use admin_api::gateway::{GetPaths, GetRelayedTunnels, RelayedRow};
use admin_api::live::{Observer, Peer};
use admin_api::proxy::{GetStreams, StreamRow};
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use serde::Serialize;

use super::callers::{Caller, Counts, add, caller_name, is_for_application, rows};
use super::times::{ANSWER_TIMEOUT, WINDOW};
use crate::installation::{Cluster, Installation, Listener};

/// How many proxies are asked at a time.
const SCRAPES_MAX: usize = 16;

/// The result of asking many proxies. `gap` is a message about the proxies that did not answer, if there are any.
#[derive(Debug, Default)]
pub(super) struct Survey<T> {
    pub(super) found: T,
    pub(super) gap: Option<String>,
}

/// The WebSockets, gRPC streams and streamed responses that a cluster's applications serve.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Streams {
    pub(super) open: Counts,
    /// The caller and service of each stream that has carried data within [`WINDOW`], and of other requests that are in
    /// progress.
    pub(super) busy: BTreeSet<(String, String)>,
}

/// An open tunnel between two other clusters.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RelayedTunnel {
    pub(super) from: String,
    pub(super) to: String,
    /// Whether the two clusters can use another relay. `None` if the gateways of `from` cannot be asked.
    pub(super) has_other_relay: Option<bool>,
}

/// Requests `route` from each proxy, and returns the documents of the proxies that answer. `subject` describes the
/// documents in the message about missing answers.
async fn ask_all<R: Route>(proxies: Vec<&Listener>, route: &R, subject: &str) -> Survey<Vec<R::Document>> {
    let total = proxies.len();
    let asked = futures_util::stream::iter(proxies).map(|it| it.get_document(route, ANSWER_TIMEOUT));
    let answers: Vec<_> = asked.buffer_unordered(SCRAPES_MAX).collect().await;
    let found: Vec<_> = answers.into_iter().flatten().collect();

    let lacking = total - found.len();
    let gap = (lacking > 0)
        .then(|| format!("the list of {subject} is incomplete: {lacking} of {total} proxies are unreachable"));
    Survey { found, gap }
}

/// Collects the open streams from the cluster's sidecars, and from its ingress and egress gateways.
pub(super) async fn streams(cluster: &Cluster, all: bool) -> Survey<Streams> {
    let sidecars = cluster.meshed().filter(|(_, it)| !it.is_starting).map(|(_, it)| &it.admin);
    let proxies = sidecars.chain(cluster.edges.iter().map(|it| &it.process.admin)).collect();

    let Survey { found, gap } = ask_all(proxies, &GetStreams, "WebSockets and streams").await;
    Survey { found: Streams::of(&found.concat(), &cluster.name, all), gap }
}

impl Streams {
    fn of(rows: &[StreamRow], cluster: &str, all: bool) -> Self {
        let mut streams = Self::default();
        let mut of_servers = Counts::new();
        for row in
            rows.iter().filter(|it| it.destination.cluster == cluster && is_for_application(&it.service, it.mtls))
        {
            let Some(caller) = caller_name(&row.source, cluster, all) else { continue };
            let key = (caller, row.service.clone());
            if row.idle_seconds <= WINDOW.as_secs() {
                streams.busy.insert(key.clone());
            }
            if row.open > 0 {
                add(if row.observer == Observer::Client { &mut streams.open } else { &mut of_servers }, key, row.open);
            }
        }

        // Both ends report most streams. Only the client reports a stream to a server without a sidecar.
        streams.open.extend(of_servers);
        streams
    }
}

/// Lists the tunnels that the east-west gateways of `relay` carry, and asks the clusters that use them whether they
/// have another relay.
pub(super) async fn relayed_tunnels(installation: &Installation, relay: &Cluster) -> Survey<Vec<RelayedTunnel>> {
    let gateways = relay.gateways.iter().map(|it| &it.admin).collect();
    let Survey { found, gap } = ask_all(gateways, &GetRelayedTunnels, "relayed tunnels").await;

    let describe = async |RelayedRow { from, to }| {
        let gateways = installation.cluster(&from).iter().flat_map(|it| &it.gateways).map(|it| &it.admin).collect();
        let paths = ask_all(gateways, &GetPaths::default(), "paths").await.found.concat();
        let has_other =
            paths.iter().filter(|it| it.cluster == to).map(|it| it.relays.iter().any(|it| *it != relay.name));
        RelayedTunnel { has_other_relay: has_other.max(), from, to }
    };
    let pairs = BTreeSet::from_iter(found.concat());
    Survey { found: join_all(pairs.into_iter().map(describe)).await, gap }
}

/// Asks the cluster's sidecars for the TCP connections to their applications.
pub(super) async fn connections(cluster: &Cluster, all: bool) -> Survey<Vec<Caller>> {
    let sidecars = cluster.pods.iter().filter_map(|pod| pod.sidecar.as_ref());
    let mut pages = futures_util::stream::iter(sidecars)
        .map(|it| it.admin.get("/metrics", ANSWER_TIMEOUT))
        .buffer_unordered(SCRAPES_MAX);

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

    let gap = (unanswered > 0).then(|| format!("{unanswered} sidecars did not report their open connections"));
    Survey { found: rows(open), gap }
}

/// Counts the open TCP connections to a sidecar's application, from the sidecar's metrics.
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

#[cfg(test)]
mod tests {
    use super::*;

    fn row(observer: Observer, from: &str, to: &str, idle_seconds: u64) -> StreamRow {
        let peer = |cluster: &str| Peer { cluster: cluster.to_owned(), ..Peer::default() };
        let service = "shop/api".to_owned();
        StreamRow {
            observer,
            source: peer(from),
            destination: peer(to),
            service,
            mtls: true,
            open: 2,
            requests: 0,
            idle_seconds,
        }
    }

    #[test]
    fn a_stream_counts_once_and_is_busy_if_it_has_carried_data_in_the_window() {
        let rows = [
            row(Observer::Client, "east", "east", 11),
            row(Observer::Server, "east", "east", 11),
            row(Observer::Server, "west", "east", 10),
            row(Observer::Client, "east", "west", 0),
        ];
        let key = |caller: &str| (caller.to_owned(), "shop/api".to_owned());

        let expected = Streams { open: [(key("east"), 2), (key("west"), 2)].into(), busy: [key("west")].into() };
        assert_eq!(Streams::of(&rows, "east", true), expected);
        assert_eq!(Streams::of(&rows, "east", false).open, [(key("west"), 2)].into());
    }
}
