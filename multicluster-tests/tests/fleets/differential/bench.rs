//! The processes of the test: a fleet with an ingress gateway, an Envoy, and the servers behind both.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;

use multicluster_tests::{Certificates, ExternalServer, Scenario, envoy, python, require_tool};
use serde_json::Value;

use super::table;

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/differential");
const FLEET: &str = "{name: differential, hub: {nodes: 1}, clusters: [{name: east, ingress: [{}]}]}";

pub(super) struct Bench {
    /// The scenarios as `prepare.py` has completed them: `name`, `objects`, `requests`, and the address of `envoy`.
    pub(super) scenarios: Vec<Value>,
    /// The address of the ingress gateway.
    pub(super) gateway: Ipv4Addr,
    /// The directory that is shared with the servers.
    pub(super) files: PathBuf,
    pub(super) certificates: Certificates,
    servers: [ExternalServer; 2],
    fleet: Scenario,
}

impl Bench {
    pub(super) async fn start(scenarios: &[Value]) -> Self {
        require_tool("curl");
        let envoy = envoy();
        let python = python().display().to_string();
        let certificates = Certificates::new(&["shop=shop.test", "client=client.test"]);
        let fleet = Scenario::up(FLEET).await;
        let (files, app) = (fleet.test_file("differential"), fleet.unused_address(1, 8000));
        let (directory, address) = (files.display().to_string(), app.ip().to_string());

        std::fs::create_dir(&files).unwrap();
        std::fs::write(files.join("table.json"), serde_json::to_vec(scenarios).unwrap()).unwrap();
        let mut prepare = Command::new(&python);
        prepare.args(["-B", &format!("{SCRIPTS}/prepare.py"), &address, &directory]).arg(certificates.path());
        let prepared = prepare.output().expect("Python runs");
        assert!(prepared.status.success(), "{}", String::from_utf8_lossy(&prepared.stderr));
        let plan: Value = serde_json::from_slice(&std::fs::read(files.join("plan.json")).unwrap()).unwrap();
        let scenarios = table::list(&plan, "scenarios").to_vec();

        let peers = [&python, "-B", &format!("{SCRIPTS}/peers.py"), &address, &directory, &certificates.file("")];
        let peers = ExternalServer::start(&fleet, "peers", &peers, app).await;
        let config = format!("{directory}/envoy.json");
        let envoy = [&envoy, "--use-dynamic-base-id", "--concurrency", "1", "--log-level", "error", "-c", &config];
        let last: Ipv4Addr = table::text(scenarios.last().expect("a scenario"), "envoy").parse().unwrap();
        let envoy = ExternalServer::start(&fleet, "envoy", &envoy, SocketAddr::from((last, 8443))).await;

        fleet.apply("east", &certificates.secret("shop", "shop", true)).await;
        fleet.apply("east", table::text(&plan, "objects")).await;
        let gateway = fleet.fleet.cluster("east").expect("east").edges[0].ip;
        Self { scenarios, gateway, files, certificates, servers: [peers, envoy], fleet }
    }

    /// Applies the objects of a scenario. `hubctl` returns when the gateway has them.
    pub(super) async fn apply(&self, objects: &str) {
        let file = self.fleet.write_test_file("scenario.yaml", objects);
        self.fleet.ok(&["fleet", "apply", "east", "-f", &file]).await;
    }

    /// The output of Envoy and of the servers.
    pub(super) fn logs(&self) -> String {
        self.servers.iter().map(ExternalServer::log).collect()
    }
}
