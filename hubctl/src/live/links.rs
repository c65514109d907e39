//! Makes links from the paths that gateways have now, and from the traffic that agents measured. Pure.

use std::collections::BTreeMap;

use admin_api::gateway::PathRow;
use admin_api::live::{Link, LinkService, LinkState, LinkTransport, Path, Splicing};
use mesh::transport::Transport;

use super::edges::{Figures, Flow, edges};
use super::reports::Measured;
use super::totals::{Totals, share};

/// From this many bytes per second, QUIC takes enough CPU for splicing to be worth considering.
const BUSY_BYTES_PER_SECOND: f64 = 50e6;

/// `paths` has each path with the cluster and the name of its gateway.
pub(super) fn of(paths: Vec<(&str, &str, PathRow)>, measured: &Measured) -> Vec<Link> {
    let mut links: BTreeMap<(&str, String), Vec<Path>> = BTreeMap::new();
    for (cluster, gateway, row) in paths {
        let on_path = measured.paths.iter().filter(|((from, to), _)| {
            [&from.cluster, &from.workload, &to.cluster, &to.workload]
                == [cluster, gateway, &row.cluster, &row.remote_gateway]
        });
        let wire = sum(on_path.map(|(_, totals)| totals));
        links.entry((cluster, row.cluster.clone())).or_default().push(path(gateway, row, &wire));
    }
    let edges = edges(&measured.reports);
    links.into_iter().map(|((from, to), paths)| link(from.to_owned(), to, paths, measured, &edges)).collect()
}

fn path(gateway: &str, row: PathRow, wire: &Totals) -> Path {
    let transport = if row.transport == Transport::Tcp { LinkTransport::Tcp } else { LinkTransport::Quic };
    let usable = || row.connections.iter().filter(|connection| connection.usable);
    Path {
        gateway: gateway.to_owned(),
        state: match row.usable {
            true if !row.lossy && row.unreachable_services.is_empty() => LinkState::Up,
            true => LinkState::Degraded,
            false => LinkState::Down,
        },
        transport: row.usable.then_some(transport),
        splicing: splicing(&row, wire),
        rtt_ms: row.rtt_ms.filter(|_| row.usable),
        loss_share: loss(wire),
        mtu: usable().filter_map(|connection| connection.mtu).min(),
        congestion_window_bytes: usable()
            .filter_map(|connection| connection.congestion_window)
            .reduce(u64::saturating_add),
        remote_gateway: row.remote_gateway,
        reverse: row.reverse,
        relays: row.relays,
        last_error: row.last_error.filter(|_| !row.usable),
        lossy: row.lossy,
        unreachable_services: row.unreachable_services,
    }
}

fn link(from: String, to: String, paths: Vec<Path>, measured: &Measured, edges: &BTreeMap<Flow, Figures>) -> Link {
    let on_link = measured.paths.iter().filter(|((source, target), _)| source.cluster == from && target.cluster == to);
    let wire = sum(on_link.map(|(_, totals)| totals));
    let mut services: BTreeMap<&str, Totals> = BTreeMap::new();
    // Retries and mirrors use the link too.
    for (flow, Figures { totals, .. }) in
        edges.iter().filter(|(it, _)| it.source.cluster == from && it.destination.cluster == to)
    {
        services.entry(&flow.service).or_default().add(totals);
    }
    let transport =
        paths.iter().filter_map(|path| path.transport).reduce(|a, b| if a == b { a } else { LinkTransport::Mixed });
    // Gateways count the bytes of QUIC only. For the TCP fallback, the bytes of the flows are the best estimate.
    let is_estimated = matches!(transport, Some(LinkTransport::Tcp | LinkTransport::Mixed));
    let (carried, payload) = (wire.rates(), sum(services.values().filter(|_| is_estimated)).rates());
    let rtts: Vec<f64> = paths.iter().filter_map(|path| path.rtt_ms).collect();
    let service =
        |(service, totals): (&str, Totals)| LinkService { service: service.to_owned(), rates: totals.rates() };
    let mut services: Vec<_> = services.into_iter().map(service).collect();
    services.sort_by_key(|it| std::cmp::Reverse(it.rates.request_bytes.saturating_add(it.rates.response_bytes)));
    Link {
        state: match paths.iter().filter(|path| path.state == LinkState::Up).count() {
            0 if paths.iter().all(|path| path.state == LinkState::Down) => LinkState::Down,
            up if up < paths.len() => LinkState::Degraded,
            _ => LinkState::Up,
        },
        transport,
        splicing: paths.iter().map(|path| path.splicing).max().unwrap_or_default(),
        rtt_ms: (!rtts.is_empty()).then(|| rtts.iter().sum::<f64>() / rtts.len() as f64),
        loss_share: loss(&wire),
        sent_bytes_per_second: carried.request_bytes_per_second.max(payload.request_bytes_per_second),
        received_bytes_per_second: carried.response_bytes_per_second.max(payload.response_bytes_per_second),
        from,
        to,
        paths,
        services,
    }
}

fn splicing(row: &PathRow, wire: &Totals) -> Splicing {
    let usable = || row.connections.iter().filter(|connection| connection.usable);
    let rates = wire.rates();
    let is_busy = rates.request_bytes_per_second + rates.response_bytes_per_second >= BUSY_BYTES_PER_SECOND;
    match (usable().any(|connection| connection.splicing), usable().any(|connection| connection.near)) {
        (true, true) => Splicing::On,
        (true, false) => Splicing::Paused,
        (false, true) if is_busy && !row.reverse => Splicing::Suggested,
        (false, _) => Splicing::Off,
    }
}

fn loss(wire: &Totals) -> Option<f64> {
    share(wire.counts.lost_packets, wire.counts.packets)
}

fn sum<'a>(all: impl Iterator<Item = &'a Totals>) -> Totals {
    let mut sum = Totals::default();
    all.for_each(|totals| sum.add(totals));
    sum
}

#[cfg(test)]
mod tests {
    use admin_api::gateway::ConnectionRow;
    use admin_api::live::{Counts, Peer};

    use super::*;

    #[test]
    fn splicing_is_suggested_only_where_a_path_is_near_and_busy() {
        for (is_allowed, near, megabytes_per_second, expected) in [
            (false, true, 60, Splicing::Suggested),
            (false, true, 1, Splicing::Off),
            (false, false, 60, Splicing::Off),
            (true, true, 0, Splicing::On),
            (true, false, 60, Splicing::Paused),
        ] {
            let connection = ConnectionRow { usable: true, near, splicing: is_allowed, ..ConnectionRow::default() };
            let row = PathRow { connections: vec![connection], ..PathRow::default() };
            let wire = Counts { response_bytes: megabytes_per_second * 10_000_000, ..Counts::default() };
            assert_eq!(splicing(&row, &Totals::of(&wire, 10)), expected);
        }
    }

    #[test]
    fn a_link_sums_its_paths_and_is_degraded_while_one_is_down() {
        let row = |name: &str, usable, transport: Transport, rtt| PathRow {
            cluster: "west".to_owned(),
            remote_gateway: name.to_owned(),
            usable,
            transport: transport.into(),
            rtt_ms: Some(rtt),
            ..PathRow::default()
        };
        let peer =
            |cluster: &str, name: &str| Peer { cluster: cluster.into(), workload: name.into(), ..Peer::default() };
        let wire = Counts { packets: 200, lost_packets: 10, request_bytes: 5000, ..Counts::default() };
        let paths = [((peer("east", "a"), peer("west", "x")), Totals::of(&wire, 10))].into();
        let rows = [
            row("x", true, Transport::Quic, 10.0),
            row("y", true, Transport::Tcp, 30.0),
            row("z", false, Transport::Quic, 999.0),
        ];
        let links = of(rows.map(|row| ("east", "a", row)).into(), &Measured { paths, ..Measured::default() });
        let [link] = &links[..] else { panic!("{links:?}") };
        assert_eq!(
            (link.state, link.transport, link.rtt_ms),
            (LinkState::Degraded, Some(LinkTransport::Mixed), Some(20.0))
        );
        assert_eq!((link.loss_share, link.sent_bytes_per_second), (Some(0.05), 500.0));
        assert_eq!(link.paths.iter().map(|path| path.loss_share).collect::<Vec<_>>(), [Some(0.05), None, None]);
    }

    #[test]
    fn a_gateway_that_cannot_reach_some_pods_degrades_its_path_and_its_link() {
        let row = PathRow { usable: true, unreachable_services: vec!["shop/store".to_owned()], ..PathRow::default() };
        let links = of(vec![("east", "a", row)], &Measured::default());
        assert_eq!([links[0].state, links[0].paths[0].state], [LinkState::Degraded; 2]);
    }
}
