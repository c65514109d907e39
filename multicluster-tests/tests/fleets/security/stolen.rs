//! What the valid credential of one part opens of the others.

use discovery::Kind;
use discovery::server::{Peer, Snapshot};
use identity::bootstrap::Credential;
use multicluster_tests::Scenario;

use crate::security::support::{FLEET, credential, gets_in, issue, sidecar};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stolen_credential_opens_only_what_its_owner_needs() {
    let scenario = Scenario::up(FLEET).await;
    let west = scenario.fleet.cluster("west").unwrap();
    let listeners = [
        ("sidecar", sidecar(&scenario, "west/far"), &b"h2"[..]),
        ("agent", (west.agent, 15010).into(), &b"h2"[..]),
        ("hbone", (west.gateways[0].ip, 15008).into(), &b"h2"[..]),
        ("tunnel", (west.gateways[0].ip, 15443).into(), api::TUNNEL_TCP_ALPN),
    ];
    for (id, opens) in [
        ("hub.demo/ns/isthmus-system/sa/hub", ""),
        ("hub.demo/ns/isthmus-system/sa/operator", ""),
        ("hub.demo/ns/isthmus-system/sa/gateway", ""),
        ("east.demo/ns/default/sa/web", "sidecar"),
        ("east.demo/ns/isthmus-system/sa/dns", "sidecar"),
        ("east.demo/ns/isthmus-system/sa/agent", "sidecar"),
        ("east.demo/ns/isthmus-system/sa/gateway", "sidecar tunnel"),
        ("west.demo/ns/isthmus-system/sa/dns", "sidecar agent hbone"),
    ] {
        let stolen = scenario.test_credentials(format!("spiffe://{id}").parse().unwrap()).good();
        for (name, address, alpn) in listeners {
            assert_eq!(gets_in(address, alpn, &stolen).await, opens.contains(name), "{id} at {name}");
        }
    }

    let web = credential(&scenario, "east/web");
    assert_eq!(issue(&web, "").await.unwrap(), "spiffe://east.demo/ns/default/sa/web");
    assert!(issue(&web, "spiffe://east.demo/ns/default/sa/near").await.unwrap_err().contains("to this workload"));
    let as_another = Credential { workload: credential(&scenario, "east/near").workload, ..web };
    assert!(issue(&as_another, "").await.unwrap_err().contains("secret is wrong"));
}

#[test]
fn a_secret_goes_only_to_the_account_of_its_readers() {
    let id = |account: &str| format!("spiffe://east.demo/ns/default/sa/{account}").parse().unwrap();
    let mut snapshot = Snapshot::default();
    snapshot.set_owner("default/db-1", Some(id("db")));
    snapshot.set_owner("default/web-1", Some(id("web")));
    snapshot.secret_readers.insert("default/key".into(), ["default/db-1".to_owned()].into());
    let sees = |account, node: &str| {
        Peer::admit(id(account), node.parse().unwrap()).unwrap().may_see(&snapshot, Kind::Secret, "default/key")
    };
    assert!(sees("db", "sidecar~default/db-1"));
    for node in ["sidecar~default/web-1", "sidecar~default/db-1", "edge~default/db-1"] {
        assert!(!sees("web", node), "{node}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_has_no_key_and_no_token() {
    let scenario = Scenario::up(
        "{name: saved, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, gateways: 1, workloads: []}]}",
    )
    .await;
    let created = scenario.json(&["token", "create", "--cluster", "north", "-o", "json"]).await;
    let (id, secret) = created["token"].as_str().unwrap().split_once('.').unwrap();
    let file = scenario.path().join("hub.backup");
    scenario.ok(&["hub", "backup", file.to_str().unwrap()]).await;
    let backup = std::fs::read(file).unwrap();
    let has = |wanted: &[u8]| backup.windows(wanted.len()).any(|part| part == wanted);
    assert!(has(id.as_bytes()) && has(scenario.ca("east").root_der()), "the search finds what is public");
    assert!(!has(secret.as_bytes()) && !identity::hex(&backup).contains(secret) && !has(b"PRIVATE KEY"));
    for owner in [scenario.path().to_owned(), scenario.fleet.layout.agent("east")] {
        let key = identity::files::key_from_pem(&std::fs::read_to_string(owner.join("ca/ca.key")).unwrap()).unwrap();
        assert!(!has(key.secret_der()), "{}", owner.display());
    }
}
