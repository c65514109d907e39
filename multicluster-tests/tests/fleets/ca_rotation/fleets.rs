//! Rotations of west while east calls it.

use std::time::Duration;

use multicluster_tests::{REVIEWS, SMALL, Scenario, eventually, step};
use playground::load::{Load, RunningLoad, Via};
use rustix::process::Signal;
use serde_json::Value;

use crate::ca_rotation::corporate::{CA, Corporate, P256_SEC1, RSA_PKCS1};

const WITHIN: Duration = Duration::from_secs(120);
const SIDECAR: &str = "west/reviews-1/sidecar";

struct Mesh {
    scenario: Scenario,
    west: String,
}

impl Mesh {
    async fn up() -> Self {
        let scenario = Scenario::up(SMALL).await;
        // A sidecar needs its agent for the first call of a service.
        scenario.get("9080/").await;
        Self { west: scenario.fleet.layout.agent("west").display().to_string(), scenario }
    }

    async fn trust(&self, args: &[&str]) -> Value {
        self.scenario.json(&[&["trust"], args, &["--data", &self.west, "-o", "json"]].concat()).await
    }

    async fn until(&self, what: &str, holds: impl Fn(&Value) -> bool) {
        step(what);
        eventually(what, WITHIN, async || {
            let status = self.trust(&["status"]).await;
            if holds(&status) { Ok(()) } else { Err(format!("{status}\n{}", self.scenario.logs())) }
        })
        .await;
    }

    async fn kill(&self, process: &str) {
        self.scenario.fleet.signal(process, Signal::KILL).await.unwrap();
    }

    async fn start(&self, process: &str) {
        self.scenario.fleet.start(process, WITHIN).await.unwrap();
    }

    async fn join(&self, cluster: &str, data: &str) {
        let line = self.scenario.ok(&["token", "create", "--cluster", cluster]).await.replace("./agent", data);
        self.scenario.ok(&line.split_whitespace().skip(1).collect::<Vec<_>>()).await;
    }

    /// Waits until east's agent knows only this root of west, and rejects nothing.
    async fn until_east_trusts(&self, fingerprint: &Value) {
        let admin = std::net::SocketAddr::from((self.scenario.fleet.cluster("east").unwrap().agent, 15020));
        eventually("east follows", WITHIN, async || {
            let imports: Value = fleet::http::get_json(admin, "/debug/imports", WITHIN).await.unwrap_or_default();
            let follows = imports["clusters"][0]["bundle"]["roots"] == serde_json::json!([fingerprint]);
            if follows && imports["refused"][0].is_null() { Ok(()) } else { Err(imports.to_string()) }
        })
        .await;
    }

    async fn until_reachable(&self) {
        eventually("west answers", WITHIN, async || match self.scenario.call("9080/").send().await {
            Ok(reply) if reply.status.is_some_and(|status| status == 200) => Ok(()),
            _ => Err(self.scenario.logs()),
        })
        .await;
    }

    fn load(&self) -> RunningLoad {
        let url = fleet::call::parse_url(&format!("http://{REVIEWS}:9080/")).unwrap();
        let via = Via::Proxy(self.scenario.proxy("east/web"));
        Load { via, url, rate: 50, duration: None, timeout: Duration::from_secs(30) }.start()
    }

    async fn assert_none_failed(&self, load: RunningLoad) {
        let records = load.stop().await;
        let failed: Vec<_> = records.iter().filter(|record| record.is_failed()).collect();
        println!("{} requests, {} failed", records.len(), failed.len());
        assert!(!records.is_empty() && failed.is_empty(), "{failed:?}\n{}", self.scenario.logs());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_in_a_rotation_with_killed_agents_and_a_cluster_that_is_away() {
    let mesh = Mesh::up().await;
    let (before, load) = (mesh.trust(&["status"]).await, mesh.load());
    mesh.kill("east/agent").await;
    mesh.trust(&["rotate", "--no-wait", "--overlap=1s"]).await;
    mesh.kill("west/agent").await;
    mesh.start("west/agent").await;
    let error = mesh.scenario.fails(&["trust", "rotate", "--data", &mesh.west, "--timeout=2s"]).await;
    assert!(error.contains("1/4") && error.contains("cluster east") && error.contains("--force"), "{error}");
    mesh.start("east/agent").await;
    mesh.until("the new CA issues", |it| it["fingerprint"] != before["fingerprint"]).await;
    mesh.kill("west/agent").await;
    mesh.start("west/agent").await;
    let after = mesh.trust(&["rotate", "--overlap=3s", "--timeout=2m"]).await;
    mesh.until_east_trusts(&after["fingerprint"]).await;
    mesh.scenario.get("9080/").await;
    mesh.assert_none_failed(load).await;

    step("a proxy starts with nothing but its credential, which has the old root");
    mesh.kill(SIDECAR).await;
    std::fs::remove_dir_all(mesh.scenario.fleet.layout.pod("west", "reviews-1").join("cache")).unwrap();
    mesh.start(SIDECAR).await;
    mesh.until_reachable().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_moves_to_an_rsa_intermediate_and_follows_its_renewal_while_another_misses_it() {
    let (corporate, mesh) = (Corporate::new(), Mesh::up().await);
    let rsa = corporate.intermediate("rsa", RSA_PKCS1, CA);
    let load = mesh.load();
    let first = mesh.trust(&["rotate", "--ca", rsa.to_str().unwrap(), "--overlap=3s", "--timeout=2m"]).await;
    assert_eq!(first["provided"], true);
    mesh.until_east_trusts(&first["fingerprint"]).await;
    assert!(mesh.scenario.fails(&["trust", "rotate", "--data", &mesh.west]).await.contains("from cacerts"));
    mesh.assert_none_failed(load).await;

    mesh.kill("east/agent").await;
    corporate.intermediate("renewed", P256_SEC1, CA);
    corporate.rename_for_cert_manager("renewed");
    corporate.sh(&format!("mv {0}/cacerts old; mv renewed {0}/cacerts", mesh.west));
    mesh.until("the renewal is noticed", |it| it["rotation"]["from"] == first["fingerprint"]).await;
    let second = mesh.trust(&["rotate", "--force", "--overlap=1s", "--timeout=2m"]).await;
    step("east is served without the new root, and catches up");
    mesh.until_reachable().await;
    mesh.start("east/agent").await;
    mesh.until_east_trusts(&second["fingerprint"]).await;

    let (east, shared) = (mesh.scenario.fleet.layout.agent("east"), format!("{}/cacerts", mesh.west));
    let error = mesh.scenario.fails(&["trust", "rotate", "--ca", &shared, "--data", east.to_str().unwrap()]).await;
    assert!(error.contains("cluster west lists this CA too"), "{error}");

    step("west joins again with only its CA");
    mesh.kill("west/agent").await;
    corporate.sh(&format!("cd {}; rm -r state hub.json trust-status.json", mesh.west));
    mesh.join("west", &mesh.west).await;
    mesh.start("west/agent").await;
    mesh.until_reachable().await;

    step("north joins with an intermediate");
    let north = corporate.intermediate("north", RSA_PKCS1, CA);
    corporate.sh("cd north; mkdir cacerts; mv *.pem cacerts");
    mesh.join("north", north.to_str().unwrap()).await;
    corporate.sh("cmp north/ca/ca.crt north/cacerts/ca-cert.pem");
}
