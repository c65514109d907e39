//! The DNS names of services.

use std::time::Duration;

use fleet::dns::{self, DnsAnswer, RecordType};
use multicluster_tests::{REVIEWS, SMALL, Scenario, eventually};

const NXDOMAIN: u8 = 3;
const WAIT: Duration = Duration::from_secs(20);

async fn resolve(scenario: &Scenario, cluster: &str, name: &str) -> DnsAnswer {
    let shim = scenario.fleet.cluster(cluster).unwrap().resolver();
    dns::query(shim, name, RecordType::A, WAIT).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_service_has_one_address_in_every_cluster_while_it_is_exported() {
    let scenario = Scenario::up(SMALL).await;
    let addresses = resolve(&scenario, "east", REVIEWS).await.addresses;
    assert_eq!(addresses.len(), 1, "{addresses:?}");
    eventually("the exporting cluster has the same address", WAIT, async || {
        let own = resolve(&scenario, "west", REVIEWS).await.addresses;
        if own == addresses { Ok(()) } else { Err(format!("{own:?}, not {addresses:?}")) }
    })
    .await;
    assert_eq!(resolve(&scenario, "east", "secret.default.svc.clusterset.local").await.code, NXDOMAIN);

    let export = scenario.fleet.layout.manifests("west").join("serviceexport.default.reviews.yaml");
    scenario.ok(&["fleet", "delete", "west", "-f", export.to_str().unwrap()]).await;
    eventually("the name goes with the export", WAIT, async || match resolve(&scenario, "east", REVIEWS).await {
        answer if answer.code == NXDOMAIN => Ok(()),
        answer => Err(format!("{answer:?}")),
    })
    .await;
}
