//! Finds out why clients without a sidecar are not identified: their addresses belong to no pod, or proxies are too old
//! (ADR 48).

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;

use admin_api::agent::{GetClients, GetExports};
use admin_api::gateway::{GetListeners, ListenerRow, UnidentifiedRow};
use futures_util::future::join_all;
use mesh::CollectTree as _;
use mesh::model::Unidentified;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use crate::installation::{Cluster, Import, Installation};

/// The lowest discovery level at which gateways report a client's pod, and servers read that report.
const IDENTIFYING_LEVEL: u32 = 7;
/// For how long a client that was not identified is reported, in seconds.
const RECENT_SECONDS: u64 = 600;
/// The maximum number of proxies that one message lists.
const NAMED_MAX: usize = 5;

/// Returns warnings about a cluster's unidentified clients, and about its exports that identify clients but involve old
/// proxies. Processes that do not answer are reported by other checks.
pub(super) async fn checks(installation: &Installation, cluster: &Cluster, imports: &[Import]) -> Vec<Check> {
    let warning = |hop: String, detail: String| Check::judged(hop, ready((Verdict::Warn, detail)));

    let asked = cluster.gateways.iter().map(|gateway| gateway.admin.get_document(&GetListeners, PROBE_TIMEOUT));
    let listeners = join_all(asked).await.into_iter().flatten().flatten();
    let mut checks = Vec::from_iter(latest_failures(listeners).into_iter().map(|(service, client)| {
        warning(format!("{}: unmeshed clients of {service}", cluster.name), describe_failure(&client))
    }));

    let exports = cluster.agent.get_document(&GetExports, PROBE_TIMEOUT).await.unwrap_or_default().exports;
    let identifying = exports.into_iter().filter(|it| it.content.as_ref().is_some_and(|it| it.identifies_clients));
    let services = Vec::from_iter(identifying.map(|export| export.service));
    if services.is_empty() {
        return checks;
    }

    let old = old_proxies(installation).await;
    for service in services.iter().filter(|_| !old.is_empty()) {
        let namespace = service.split('/').next().unwrap_or_default();
        let pods = installation.pods_behind(cluster, service).await;
        let importers =
            imports.iter().filter(|it| it.from == cluster.name && format!("{}/{}", it.namespace, it.name) == *service);
        let clusters: BTreeSet<&str> = importers.map(|it| it.to.as_str()).chain([cluster.name.as_str()]).collect_tree();

        let is_involved = |proxy: &&OldProxy| match proxy.node.split_once('~') {
            Some(("gateway", _)) => clusters.contains(proxy.cluster.as_str()),
            Some(("sidecar", pod)) => {
                proxy.cluster == cluster.name && pods.iter().any(|name| pod == format!("{namespace}/{name}"))
            }
            _ => false,
        };
        let detail = describe_old(&Vec::from_iter(old.iter().filter(is_involved)));
        checks.extend(detail.map(|detail| warning(format!("{}: export of {service}", cluster.name), detail)));
    }
    checks
}

/// A proxy that is too old to send or read the claim that identifies an unmeshed client.
struct OldProxy {
    cluster: String,
    /// The proxy's node ID, as `<role>~<namespace>/<name>`.
    node: String,
}

async fn old_proxies(installation: &Installation) -> Vec<OldProxy> {
    let agents = installation.clusters.iter().flat_map(|cluster| cluster.agents.iter().map(move |it| (cluster, it)));
    let asked = agents.map(|(cluster, agent)| async move {
        let clients = agent.admin.get_document(&GetClients, PROBE_TIMEOUT).await.unwrap_or_default().clients;
        let old = clients.into_iter().filter(|client| client.level.is_none_or(|level| level < IDENTIFYING_LEVEL));
        Vec::from_iter(old.map(|client| OldProxy { cluster: cluster.name.clone(), node: client.node }))
    });
    join_all(asked).await.into_iter().flatten().collect()
}

fn describe_old(proxies: &[&OldProxy]) -> Option<String> {
    let name = |proxy: &&OldProxy| format!("{}/{}", proxy.cluster, proxy.node.rsplit('/').next().unwrap_or_default());
    let names = Vec::from_iter(proxies.iter().take(NAMED_MAX).map(name)).join(", ");
    let more = proxies.len().checked_sub(NAMED_MAX).filter(|more| *more > 0).map(|more| format!(" and {more} more"));

    (!proxies.is_empty()).then(|| {
        format!(
            "the export identifies clients, but these proxies are older than 0.6.0, so policies see only the gateway: \
             {names}{}; hint: upgrade or restart them",
            more.unwrap_or_default()
        )
    })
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

    #[test]
    fn some_of_the_old_proxies_are_named() {
        let proxy = |number| OldProxy { cluster: "west".to_owned(), node: format!("sidecar~shop/db-{number}") };
        let proxies = Vec::from_iter((0..7).map(proxy));

        let detail = describe_old(&Vec::from_iter(&proxies)).unwrap();
        assert!(detail.contains("west/db-3, west/db-4 and 2 more; hint:"), "{detail}");
        assert_eq!(describe_old(&[]), None);
    }
}
