//! The hub's root is rotated and its certificates are renewed, with the real programs.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use fleet::plan::{ProcessKind, port};
use hub_client::{Expiry, HubClient, MemberFile, OperatorCredential, RootDirectory};
use identity::ClusterCa;
use mesh::model::SpiffeId;
use multicluster_tests::{Scenario, eventually, step};
use rustix::process::Signal;
use serde_json::Value;

const TEST_TIMEOUT: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);
const FLEET: &str = "
name: roots
mesh: demo
hub: {nodes: 3}
clusters:
  - {name: east, gateways: 1, workloads: []}
";

/// A fleet whose root lies apart from the nodes' directories, so that their `tls/` stays as it is, like a Secret.
struct Hub {
    scenario: Scenario,
    home: PathBuf,
}

impl Hub {
    async fn up() -> Self {
        let scenario = Scenario::up(FLEET).await;
        let home = scenario.path().join("home");
        std::fs::create_dir(&home).unwrap();
        for name in ["ca", "operator.json"] {
            std::fs::rename(scenario.path().join(name), home.join(name)).unwrap();
        }
        std::os::unix::fs::symlink(home.join("operator.json"), scenario.fleet.layout.operator()).unwrap();
        Self { scenario, home }
    }

    fn command<'a>(&'a self, words: &'a str) -> Vec<&'a str> {
        words.split(' ').chain(["--dir", self.home.to_str().unwrap()]).collect()
    }

    fn operator(&self) -> OperatorCredential {
        OperatorCredential::load(&self.home.join("operator.json")).unwrap()
    }

    fn root(&self) -> String {
        RootDirectory::new(&self.home, &self.operator().mesh_id).issuer().unwrap().hash()
    }

    fn agent_data(&self) -> PathBuf {
        self.scenario.fleet.layout.agent("east")
    }

    async fn kill(&self, processes: &[&str]) {
        for process in processes {
            self.scenario.fleet.signal(process, Signal::KILL).await.unwrap();
        }
    }

    fn spawn(&self, processes: &[&str]) {
        for process in processes {
            self.scenario.fleet.spawn(&self.scenario.fleet.process(process).unwrap()).unwrap();
        }
    }

    fn let_credential_end_at(&self, not_after: SystemTime) {
        let (operator, ca) = (self.operator(), ClusterCa::load(&self.home.join("ca")).unwrap());
        let id = SpiffeId::system(operator.hub_trust_domain.clone(), "operator").unwrap();
        let svid = ca.issue_with_validity(&id, not_after - hub_client::NODE_TTL, not_after).unwrap();
        operator.with_svid(&svid).save(&self.home.join("operator.json")).unwrap();
    }

    /// Waits until `hub certificates` sees no problem, and nodes, agent and operator trust only the directory's root.
    async fn settled(&self) {
        eventually("everybody has the root", TEST_TIMEOUT, async || {
            let output = self.scenario.hubctl(&["hub", "certificates", "-o", "json"]).await;
            let rows: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap_or_default();
            let trusting = rows.iter().filter(|row| row["trusts"] == Value::from([self.root()])).count();
            if output.status.success() && trusting == 5 { Ok(()) } else { Err(format!("{output:?}")) }
        })
        .await;
    }

    async fn join(&self, cluster: &str, data: PathBuf) {
        let token = self.scenario.json(&["token", "create", "--cluster", cluster, "-o", "json"]).await;
        let line = token["command"].as_str().unwrap().replace("./agent", data.to_str().unwrap());
        self.scenario.ok(&line.split(' ').skip(1).collect::<Vec<_>>()).await;
    }
}

/// Writes as the cluster until `done`; a write that fails ends the test. Returns how many there were.
async fn keep_writing(client: HubClient, done: &AtomicBool) -> u64 {
    let (mut writes, mut pace) = (0, tokio::time::interval(Duration::from_millis(20)));
    while !done.load(Ordering::Relaxed) {
        pace.tick().await;
        let drain = api::hub::DrainClusterRequest { cluster: "east".to_owned(), ..Default::default() };
        client.drain_cluster(drain).await.unwrap();
        client.undrain_cluster("east").await.unwrap();
        writes += 2;
    }
    writes
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_root_is_rotated_while_the_hub_takes_writes() {
    let hub = Hub::up().await;
    let (scenario, old_root, old_credential) = (&hub.scenario, hub.root(), hub.operator());

    step("an unused token holds the rotation up");
    let token = scenario.json(&["token", "create", "--cluster", "west", "-o", "json"]).await;
    let id = token["id"].as_str().unwrap();
    let error = scenario.fails(&hub.command("hub rotate-root --timeout 1s")).await;
    assert!(error.contains(&format!("join token {id}")), "{error}");
    scenario.ok(&["token", "revoke", id]).await;
    eventually("the agent has stored both roots", TEST_TIMEOUT, async || {
        let roots = MemberFile::load(&hub.agent_data()).unwrap().hub_bundle().unwrap().roots().len();
        if roots == 2 { Ok(()) } else { Err(format!("it has {roots}")) }
    })
    .await;

    step("it is resumed under load");
    let (client, done) = (hub_client::member_client(&hub.agent_data()).unwrap(), AtomicBool::new(false));
    let rotating = async {
        scenario.ok(&hub.command("hub rotate-root")).await;
        // It trusts the new root, so the rejection comes from the hub.
        let old = OperatorCredential { hub_roots_pem: hub.operator().hub_roots_pem, ..old_credential };
        old.client().unwrap().with_deadline(Duration::from_secs(2)).status().await.unwrap_err();
        done.store(true, Ordering::Relaxed);
    };
    let (writes, ()) = tokio::join!(keep_writing(client, &done), rotating);
    step(&format!("{writes} writes, none failed; all is there after a crash"));
    assert_ne!(hub.root(), old_root);
    assert_eq!(std::fs::read_to_string(hub.home.join("retired-roots")).unwrap().trim(), old_root);
    let all = ["hub-1", "hub-2", "hub-3", "east/agent"];
    hub.kill(&all).await;
    hub.spawn(&all);
    hub.settled().await;
    hub.join("west", scenario.path().join("west")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn those_who_missed_a_forced_rotation_are_named_and_come_back() {
    let hub = Hub::up().await;
    let (scenario, old_root, absent) = (&hub.scenario, hub.root(), ["hub-3", "east/agent"]);
    hub.kill(&absent).await;
    let error = scenario.fails(&hub.command("hub rotate-root --timeout 1s")).await;
    assert!(error.contains("node 3: unreachable") && error.contains("cluster east"), "{error}");
    assert_eq!(hub.root(), old_root);
    scenario.ok(&hub.command("hub rotate-root --timeout 10s --force")).await;
    assert_ne!(hub.root(), old_root);

    hub.spawn(&absent);
    scenario.ok(&hub.command("hub reissue --node 3")).await;
    hub.join("east", hub.agent_data()).await;
    let admin = std::net::SocketAddr::new(scenario.fleet.process("hub-3").unwrap().address.ip(), port::ADMIN);
    eventually("node 3 has read its old files", TEST_TIMEOUT, async || {
        fleet::http::get(admin, "/healthz", TEST_TIMEOUT).await.map_err(|error| error.to_string())
    })
    .await;
    std::fs::remove_dir_all(scenario.path().join("hub-3/tls")).unwrap();
    std::fs::rename(hub.home.join("hub-3/tls"), scenario.path().join("hub-3/tls")).unwrap();
    hub.settled().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hub_without_the_key_warns_and_renews_after_one_command() {
    let hub = Hub::up().await;
    let (scenario, nodes) = (&hub.scenario, ["hub-1", "hub-2", "hub-3"]);
    hub.kill(&nodes).await;
    for node in nodes {
        std::fs::remove_file(scenario.path().join(node).join("tls/hub-ca.key")).unwrap();
    }
    scenario.start(&[ProcessKind::Hub]).await;

    hub.let_credential_end_at(SystemTime::now() + 10 * DAY);
    let output = scenario.hubctl(&["clusters"]).await;
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && told.contains("expires in 9 d") && told.contains("enable-renewal"), "{told}");
    scenario.ok(&hub.command("hub enable-renewal")).await;
    scenario.ok(&["clusters"]).await;
    assert_eq!(Expiry::of(hub.operator().not_after().unwrap(), SystemTime::now()), Expiry::Distant);
    hub.settled().await;

    hub.let_credential_end_at(SystemTime::now() - DAY);
    assert!(scenario.fails(&["clusters"]).await.contains("hubctl hub reissue"));
    scenario.ok(&hub.command("hub reissue")).await;
    scenario.ok(&["clusters"]).await;
}
