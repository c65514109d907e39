//! Checks the hop from each east-west gateway to each host that its cluster exports.

use admin_api::gateway::{GetExportedHosts, HostRow};
use futures_util::future::join_all;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use crate::installation::{Cluster, Process};

const HINT: &str =
    "hint: allow this egress in the gateways' NetworkPolicy, and allow the gateways in the host's firewall";

/// Returns one check for each gateway and each address and port of an exported host. A gateway that does not answer is
/// skipped, because the gateway's own check reports that.
pub(super) async fn checks(clusters: &[Cluster]) -> Vec<Check> {
    let mut gateways = Vec::new();
    for cluster in clusters {
        gateways.extend(cluster.gateways.iter().map(|gateway| of_gateway(cluster, gateway)));
    }
    join_all(gateways).await.into_iter().flatten().collect()
}

async fn of_gateway(cluster: &Cluster, gateway: &Process) -> Vec<Check> {
    let check = |HostRow { service, address, error }| {
        let seen = match error {
            Some(error) => (Verdict::Fail, format!("{error}; {HINT}")),
            None => (Verdict::Ok, "connected".to_owned()),
        };
        let hop = format!("{}: {} -> host of {service} at {address}", cluster.name, gateway.name);
        Check::judged(hop, std::future::ready(seen))
    };

    let rows = gateway.admin.get_document(&GetExportedHosts, PROBE_TIMEOUT).await;
    rows.unwrap_or_default().into_iter().map(check).collect()
}
