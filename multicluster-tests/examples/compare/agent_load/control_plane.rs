//! The agent or istiod, with its connected proxies.

use std::any::Any;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use multicluster_tests::{ExternalServer, Scenario, eventually};
use serde_json::{Value, json};

use super::cluster::{CALLED, Object};
use super::subscribers::Subscribers;
use super::{TEST_TIMEOUT, ads};
use crate::api_server::{ApiServer, Connection, create};
use crate::usage::{self, Proxy};

pub(super) struct ControlPlane {
    pub(super) process: Proxy,
    /// The time from the start of the process until it reported that it was ready.
    pub(super) start_time: Duration,
    webhook: Connection,
    /// A line for each marker that has reached a proxy.
    arrivals: BufReader<File>,
    _clients: Box<dyn Any>,
    server: ExternalServer,
}

impl ControlPlane {
    pub(super) async fn agent(scenario: &Scenario, api: &ApiServer<'_>, proxies: usize) -> Self {
        let began = Instant::now();
        let server = super::start_agent(scenario, api).await;
        until_ready(&server, super::agent_admin(scenario), "/readyz").await;
        let start_time = began.elapsed();
        let clients = Subscribers::start(scenario, api, proxies, CALLED).await;
        Self {
            process: ("agent".to_owned(), server.pid()),
            start_time,
            webhook: Connection::to_webhook(super::agent_webhook(scenario)),
            arrivals: BufReader::new(File::open(&clients.arrivals).expect("the arrivals")),
            _clients: Box::new(clients),
            server,
        }
    }

    pub(super) async fn istiod(scenario: &Scenario, api: &ApiServer<'_>, proxies: usize, program: &Path) -> Self {
        api.send([create("/api/v1/namespaces", &json!({"metadata": {"name": "istio-system"}}))]);
        let [http, xds, secure_xds, webhook] = [8080, 15010, 15012, 15017].map(|port| scenario.unused_address(2, port));
        let program = program.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", program.display()));
        let command = [
            "env",
            &format!("--chdir={}", scenario.test_file("").display()),
            // Otherwise Istio probes the metadata addresses of cloud providers.
            "CLOUD_PLATFORM=none",
            "POD_NAMESPACE=istio-system",
            "INJECT_ENABLED=false",
            "VALIDATION_WEBHOOK_CONFIG_NAME=",
            &program.display().to_string(),
            "discovery",
            &format!("--kubeconfig={}", api.kubeconfig()),
            &format!("--httpAddr={http}"),
            &format!("--grpcAddr={xds}"),
            &format!("--secureGRPCAddr={secure_xds}"),
            &format!("--httpsAddr={webhook}"),
            &format!("--monitoringAddr={}", scenario.unused_address(2, 15014)),
            "--ctrlz_port=0",
        ];
        let began = Instant::now();
        let server = ExternalServer::spawn(scenario, "istiod", &command);
        until_ready(&server, http, "/ready").await;
        let start_time = began.elapsed();
        let arrivals = scenario.test_file("istiod-arrivals");
        let clients = tokio::time::timeout(TEST_TIMEOUT, ads::subscribe(xds, proxies, &arrivals)).await;
        Self {
            process: ("istiod".to_owned(), server.pid()),
            start_time,
            webhook: Connection::to_webhook(webhook),
            _clients: Box::new(clients.expect("istiod configures its clients")),
            arrivals: BufReader::new(File::open(arrivals).expect("the arrivals")),
            server,
        }
    }

    pub(super) fn cpu_ms(&self) -> f64 {
        usage::cpu_seconds_of_all_threads(&self.process) * 1e3
    }

    /// Waits until this many proxies have seen a marker.
    pub(super) async fn until_arrived(&mut self, marker: &str, proxies: usize) {
        let mut line = String::new();
        let mut arrived = 0;
        eventually(&format!("{} delivers {marker}", self.process.0), TEST_TIMEOUT, async || {
            while self.arrivals.read_line(&mut line).expect("the arrivals") > 0 && line.ends_with('\n') {
                arrived += usize::from(line.split(' ').next() == Some(marker));
                line.clear();
            }
            (arrived >= proxies).then_some(()).ok_or_else(|| format!("{arrived} of {proxies} proxies have it"))
        })
        .await;
    }

    /// Waits for two seconds in which the process uses less than a tenth of a core.
    pub(super) async fn until_idle(&self) {
        eventually(&format!("{} is idle", self.process.0), TEST_TIMEOUT, async || {
            let before = self.cpu_ms();
            tokio::time::sleep(Duration::from_secs(2)).await;
            let used = self.cpu_ms() - before;
            // The first status of thousands of objects is written slowly, at the pace of the API server.
            (used < 50.0).then_some(()).ok_or_else(|| format!("it used {used} ms: {}", self.server.log()))
        })
        .await;
    }

    /// Asks the webhook about an object, which must be allowed. Returns whether the response has a finding.
    pub(super) async fn review(&self, object: &Object, user: &str) -> bool {
        let review: Value = serde_json::from_str(&self.webhook.send(object.review(user)).await).expect("JSON");
        assert_eq!(review["response"]["allowed"], true, "{}: {review}", self.process.0);
        let warnings = review["response"]["warnings"].to_string();
        warnings.contains(" [IST") || warnings.contains(" [ISM")
    }
}

async fn until_ready(server: &ExternalServer, admin: SocketAddr, path: &str) {
    eventually("the control plane is ready", TEST_TIMEOUT, async || {
        let response = fleet::http::get(admin, path, Duration::from_secs(5)).await;
        response.is_ok_and(|(status, _)| status.is_success()).then_some(()).ok_or_else(|| server.log())
    })
    .await;
}
