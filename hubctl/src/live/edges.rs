//! The figures of each edge. Pure.
//!
//! They are the client's, because those include the network and the requests that reached no server. The server of the
//! same edge says which of them it denied. Its figures stand in where the client has none.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::live::{Counts, EdgeKey, OTHER, Observer, Peer, Protocol};
use mesh::CollectTree as _;

use super::reports::Report;
use super::totals::{Totals, succeeded};

/// An edge, whoever observed it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Flow {
    pub(crate) source: Peer,
    pub(crate) destination: Peer,
    pub(crate) service: String,
    pub(crate) protocol: Protocol,
    pub(crate) reason: Option<String>,
}

impl From<&EdgeKey> for Flow {
    fn from(edge: &EdgeKey) -> Self {
        let EdgeKey { source, destination, service, protocol, reason, .. } = edge.clone();
        Self { source, destination, service, protocol, reason }
    }
}

/// Some traffic, as one end saw it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Figures {
    pub(crate) totals: Totals,
    pub(crate) reported_by: Observer,
    /// The same traffic as the other end saw it.
    pub(crate) other_end: Option<Totals>,
    /// Retried or mirrored traffic on an edge, which the client's other edges to the service count already.
    pub(crate) is_extra: bool,
}

/// Each request counts once among the edges that are not extra.
pub(crate) fn edges(reports: &[Report]) -> BTreeMap<Flow, Figures> {
    let (mut clients, mut servers): (Vec<Report>, Vec<Report>) =
        reports.iter().cloned().partition(Report::is_of_client);
    remove_known_plain_text(&mut servers, &mut clients);

    let called: BTreeSet<(&Peer, &str)> = clients.iter().map(|it| (&it.edge.source, &*it.edge.service)).collect_tree();
    // Beyond its limit of edges, a proxy no longer names the service or the other end.
    let is_counted_by_client = |edge: &EdgeKey| {
        let is_called = |service| called.contains(&(&edge.source, service));
        // The gateway of a client without a sidecar counts connections, so only the server counts its requests.
        let has_unmeshed_client = edge.claimed || (edge.plain_hop && edge.source.namespace.is_empty());
        let is_opaque_to_client = has_unmeshed_client && edge.protocol != Protocol::Tcp;
        edge.mtls
            && (!is_opaque_to_client || edge.service == OTHER)
            && (edge.service == OTHER || is_called(&edge.service) || is_called(OTHER))
    };

    let mut edges: BTreeMap<Flow, Figures> = BTreeMap::new();
    for client in &clients {
        edges.entry(Flow::from(&client.edge)).or_default().totals.add(&client.totals());
    }
    let mut served: BTreeMap<Flow, (Totals, bool)> = BTreeMap::new();
    for server in &servers {
        let (totals, is_extra) = served.entry(Flow::from(&server.edge)).or_default();
        totals.add(&server.totals());
        *is_extra |= is_counted_by_client(&server.edge);
    }

    for (flow, (server, is_extra)) in served {
        // Only the client knows the reason, so the server's edge can be several of the client's.
        let same = edges.range_mut(&flow..).take_while(|(it, _)| Flow { reason: None, ..(*it).clone() } == flow);
        let mut of_client: Vec<&mut Figures> = same.map(|(_, figures)| figures).collect();
        of_client.sort_by_key(|it| std::cmp::Reverse((it.totals.has_traffic(), it.totals.counts.attempts())));
        add_denials(&mut of_client, &server.counts, flow.protocol);
        let mut stand_in = Figures { totals: server, reported_by: Observer::Server, other_end: None, is_extra };
        match of_client.into_iter().next() {
            Some(busiest) if busiest.totals.has_traffic() => busiest.other_end = Some(stand_in.totals),
            Some(retried) => {
                stand_in.totals.add_lost_attempts(&retried.totals);
                *retried = stand_in;
            }
            None => drop(edges.insert(flow, stand_in)),
        }
    }
    edges
}

/// Adds up edges so that each request counts once, with the servers' figures as the other end.
pub(crate) fn sum<'a>(edges: impl IntoIterator<Item = &'a Figures>) -> Figures {
    let mut sum = Figures { reported_by: Observer::Server, ..Figures::default() };
    let mut servers = None;
    for edge in edges {
        if edge.is_extra {
            sum.totals.add_lost_attempts(&edge.totals);
        } else {
            sum.totals.add(&edge.totals);
        }
        let server = if edge.reported_by == Observer::Server { Some(&edge.totals) } else { edge.other_end.as_ref() };
        server.into_iter().for_each(|server| servers.get_or_insert_with(Totals::default).add(server));
        if edge.reported_by == Observer::Client || edge.is_extra {
            sum.reported_by = Observer::Client;
        }
    }
    Figures { other_end: servers.filter(|_| sum.reported_by == Observer::Client), ..sum }
}

/// Marks as many of the client's requests as denied as the server has denied.
fn add_denials(clients: &mut [&mut Figures], server: &Counts, protocol: Protocol) {
    let (mut left, mut other_errors) = (server.denied, server.client_errors);
    for Figures { totals: Totals { counts, .. }, .. } in clients.iter_mut() {
        // The application's own 4xx responses are among the client's too.
        let of_application = other_errors.min(counts.client_errors);
        other_errors -= of_application;
        left -= deny_client_errors(counts, left.min(counts.client_errors - of_application));
    }
    // A denial that the client repeated is not among its requests.
    left = clients.iter().fold(left, |left, it| left.saturating_sub(it.totals.counts.retried));
    // Copies of mirrored requests are not among them either, so what the server confirms stays as it is.
    let [mut successes, mut failures] = [succeeded(server), server.failures];
    for Figures { totals: Totals { counts, .. }, .. } in clients {
        let confirmed = [successes.min(succeeded(counts)), failures.min(counts.failures)];
        (successes, failures) = (successes - confirmed[0], failures - confirmed[1]);
        left -= deny_others(counts, left, confirmed, protocol);
    }
}

/// Most denials look like a 4xx response to the client. Returns how many of `count` it had.
fn deny_client_errors(client: &mut Counts, count: u64) -> u64 {
    let taken = count.min(client.client_errors);
    (client.client_errors, client.denied) = (client.client_errors - taken, client.denied.saturating_add(taken));
    taken
}

/// Other denials look like a success: a redirect to a login page, or the end of an open connection. In gRPC, a rate limit
/// looks like a failure.
fn deny_others(client: &mut Counts, count: u64, [successes, failures]: [u64; 2], protocol: Protocol) -> u64 {
    let of_failures = if protocol == Protocol::Grpc { count.min(client.failures - failures) } else { 0 };
    // A connection that a new policy ends may have been opened before the window.
    let room = if matches!(protocol, Protocol::Tcp | Protocol::Udp) { count } else { succeeded(client) - successes };
    let taken = of_failures + room.min(count - of_failures);
    (client.failures, client.denied) = (client.failures - of_failures, client.denied.saturating_add(taken));
    taken
}

/// A server cannot name its plain-text clients, so this leaves it only the traffic that no client reported.
fn remove_known_plain_text(servers: &mut Vec<Report>, clients: &mut [Report]) {
    let mut senders: BTreeMap<(Peer, Protocol), Vec<&mut Report>> = BTreeMap::new();
    for client in clients.iter_mut().filter(|it| !it.edge.mtls && !it.edge.unconnected) {
        senders.entry((client.edge.destination.clone(), client.edge.protocol)).or_default().push(client);
    }
    servers.retain_mut(|Report { edge, counts, .. }| {
        let senders = senders.get_mut(&(edge.destination.clone(), edge.protocol)).filter(|_| !edge.mtls);
        let is_same = |client: &EdgeKey| {
            client.version == edge.version && [&*client.service, OTHER, ""].contains(&&*edge.service)
        };
        let mut is_left = true;
        for client in senders.into_iter().flatten().filter(|it| is_same(&it.edge)) {
            deny_client_errors(&mut client.counts, counts.denied);
            let retried = client.counts.retried;
            counts.subtract(&client.counts);
            counts.subtract(&Counts {
                requests: retried,
                connections: retried,
                failures: retried,
                ..Counts::default()
            });
            is_left = counts.attempts() > 0;
        }
        is_left
    });
}
