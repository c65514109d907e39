//! The paths of the local gateways to other clusters.

use admin_api::gateway::PathRow;
use admin_api::{Answer, OrderedMap, Raw};

use crate::output::Table;

/// The response of each gateway, by `<cluster>/<gateway>`.
pub(in crate::commands::explain) type GatewayPaths = OrderedMap<Raw<Answer<Vec<PathRow>>>>;

/// The paths of the local gateways to the clusters that the decision names.
pub(super) fn paths(gateways: &GatewayPaths, clusters: &[&str]) -> String {
    let mut table = Table::new(&["  FROM", "TO", "ADDRESS", "USABLE", "OVER", "RTT", "STREAMS"]);
    for (gateway, answer) in gateways.iter() {
        let from = format!("  {gateway}");
        let answer = answer.read().map_err(|_| "cannot parse its response".to_owned());
        let rows = match answer.and_then(|answer| answer.into_result().map_err(|failure| failure.error)) {
            Ok(rows) => rows,
            Err(why) => {
                let none = String::new;
                table.row([from, none(), none(), format!("no: {why}"), none(), none(), none()]);
                continue;
            }
        };
        for path in rows.iter().filter(|path| clusters.contains(&path.cluster.as_str())) {
            let usable = match (path.usable, &path.last_error) {
                (true, _) => "yes".to_owned(),
                (false, Some(error)) => format!("no: {error}"),
                (false, None) => "no".to_owned(),
            };
            table.row([
                from.clone(),
                format!("{}/{}", path.cluster, path.remote_gateway),
                path.address.clone(),
                usable,
                transport_summary(path),
                path.rtt_ms.map(|ms| format!("{ms:.1} ms")).unwrap_or_default(),
                path.streams.to_string(),
            ]);
        }
    }
    table.render()
}

/// Such as `quic x3`: the transport, and how many connections take new flows over it.
fn transport_summary(path: &PathRow) -> String {
    let usable = path.connections.iter().filter(|it| it.usable && it.transport == path.transport).count();
    if usable > 0 { format!("{} x{usable}", path.transport) } else { path.transport.to_string() }
}
