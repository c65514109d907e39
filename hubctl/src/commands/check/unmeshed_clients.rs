//! Finds out why clients without a sidecar are not identified (ADR 48).

use std::collections::BTreeMap;
use std::future::ready;

use admin_api::gateway::{GetListeners, ListenerRow, UnidentifiedRow};
use futures_util::future::join_all;
use mesh::model::Unidentified;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use crate::installation::Cluster;

/// For how long a client that was not identified is reported, in seconds.
const RECENT_SECONDS: u64 = 600;

/// Returns warnings about a cluster's unidentified clients. Gateways that do not answer are reported by other checks.
pub(super) async fn checks(cluster: &Cluster) -> Vec<Check> {
    let asked = cluster.gateways.iter().map(|gateway| gateway.admin.get_document(&GetListeners, PROBE_TIMEOUT));
    let listeners = join_all(asked).await.into_iter().flatten().flatten();

    let warning = |(service, client)| {
        let hop = format!("{}: unmeshed clients of {service}", cluster.name);
        Check::judged(hop, ready((Verdict::Warn, describe_failure(&client))))
    };
    latest_failures(listeners).into_iter().map(warning).collect()
}

/// Returns, for each service, the most recent client that a gateway could not identify within the last
/// [`RECENT_SECONDS`].
fn latest_failures(listeners: impl Iterator<Item = ListenerRow>) -> BTreeMap<String, UnidentifiedRow> {
    let mut latest: BTreeMap<String, UnidentifiedRow> = BTreeMap::new();
    for ListenerRow { service, unidentified, .. } in listeners {
        let limit = latest.get(&service).map_or(RECENT_SECONDS, |known| known.seconds_ago);
        latest.extend(unidentified.filter(|it| it.seconds_ago <= limit).map(|client| (service, client)));
    }
    latest
}

fn describe_failure(UnidentifiedRow { address, reason, seconds_ago }: &UnidentifiedRow) -> String {
    let seen = format!("a client at {address} was not identified {seconds_ago} s ago");
    let Some(why) = Unidentified::from_name(reason) else { return format!("{seen}: {reason}") };

    let hint = match why {
        Unidentified::UnknownAddress | Unidentified::NodeAddress => {
            "gateways must see the pod's own address; turn off masquerading of calls to Services (kube-proxy's \
             masqueradeAll), and do not call from a pod with hostNetwork"
        }
        Unidentified::StartingPods => {
            "look for a node that is slow to report its pods; if the address is not a pod's, turn off masquerading of \
             calls to Services"
        }
        Unidentified::SharedAddress => "find them with `kubectl get pods -A -o wide`, and delete the outdated one",
        Unidentified::TerminatingPod => "look for a pod on the same node that cannot start",
        Unidentified::MeshedPod => "remove the port or address from the pod's exclusions from traffic capture",
        Unidentified::SystemPod => "run the client in another namespace",
        Unidentified::StalePods | Unidentified::NoAgent => "see the rows and the logs of this cluster's agents",
    };
    format!("{seen}: {why}; hint: {hint}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(service: &str, reason: &str, seconds_ago: u64) -> ListenerRow {
        let unidentified = UnidentifiedRow { address: "10.1.0.1".to_owned(), reason: reason.to_owned(), seconds_ago };
        ListenerRow { service: service.to_owned(), unidentified: Some(unidentified), ..ListenerRow::default() }
    }

    #[test]
    fn each_service_shows_its_latest_recent_failure_with_a_hint() {
        let rows = [
            row("shop/db", "no-agent", 90),
            row("shop/db", "node-address", 3),
            row("shop/db", "stale-pods", 40),
            row("shop/old", "no-agent", RECENT_SECONDS + 1),
            ListenerRow::default(),
        ];
        let latest = latest_failures(rows.into_iter());

        assert_eq!(Vec::from_iter(latest.keys()), ["shop/db"]);
        let detail = describe_failure(&latest["shop/db"]);
        assert!(
            detail.starts_with("a client at 10.1.0.1 was not identified 3 s ago: the client's address is a node's")
        );
        assert!(detail.contains("masqueradeAll"), "{detail}");
    }
}
