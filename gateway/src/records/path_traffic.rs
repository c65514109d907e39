//! What the paths carried since the last report to the agent, for `hubctl links`. Pure.

use std::collections::BTreeMap;

use admin_api::gateway::{ConnectionRow, PathRow};
use admin_api::live::{Counts, EdgeCounts, EdgeKey, Observer, Peer, Protocol};

/// The totals of each connection at the last report, by its id.
#[derive(Debug, Default)]
pub(crate) struct PathTraffic(BTreeMap<String, Counts>);

impl PathTraffic {
    /// One edge for each path of this gateway that carried anything since the previous call.
    pub(crate) fn take(&mut self, gateway: &str, paths: &[PathRow]) -> Vec<EdgeCounts> {
        let before = std::mem::take(&mut self.0);
        let mut edges = Vec::new();
        for path in paths {
            let mut counts = Counts::default();
            for (id, total) in path.connections.iter().filter_map(totals) {
                let mut added = total.clone();
                // A connection that replaced another one has its id, and counts from zero.
                if let Some(before) = before.get(id).filter(|before| before.packets <= total.packets) {
                    added.subtract(before);
                }
                counts.add(&added);
                self.0.insert(id.to_owned(), total);
            }
            let peer =
                |cluster: &str, name: &str| Peer { cluster: cluster.into(), workload: name.into(), ..Peer::default() };
            let edge = EdgeKey {
                observer: Observer::Gateway,
                source: peer("", gateway),
                destination: peer(&path.cluster, &path.remote_gateway),
                protocol: Protocol::Udp,
                mtls: true,
                ..EdgeKey::default()
            };
            edges.extend((!counts.is_empty()).then_some(EdgeCounts { edge, counts }));
        }
        edges
    }
}

fn totals(connection: &ConnectionRow) -> Option<(&str, Counts)> {
    let carried = connection.carried?;
    let counts = Counts {
        packets: carried.sent_packets,
        lost_packets: connection.lost_packets?,
        request_bytes: carried.sent_bytes,
        response_bytes: carried.received_bytes,
        ..Counts::default()
    };
    Some((&connection.id, counts))
}

#[cfg(test)]
mod tests {
    use admin_api::gateway::Carried;

    use super::*;

    #[test]
    fn differences_are_reported_across_a_new_connection() {
        let mut traffic = PathTraffic::default();
        let mut take = |sent_packets, lost| {
            let carried = Some(Carried { sent_packets, ..Carried::default() });
            let connection = ConnectionRow { carried, lost_packets: Some(lost), ..ConnectionRow::default() };
            let edges = traffic.take("gateway-1", &[PathRow { connections: vec![connection], ..PathRow::default() }]);
            edges.first().map(|edge| (edge.counts.packets, edge.counts.lost_packets))
        };
        assert_eq!(
            [take(100, 5), take(150, 6), take(150, 6), take(7, 0)],
            [Some((100, 5)), Some((50, 1)), None, Some((7, 0))]
        );
    }
}
