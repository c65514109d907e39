//! Clients of the agent, which run in the example `subscribers`.

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use multicluster_tests::{Scenario, eventually};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::cluster::{NAMESPACE, Pod};
use crate::api_server::{ApiServer, create};
use crate::setup::{KilledOnDrop, example};

pub(super) struct Subscribers {
    /// The file to which the clients write.
    pub(super) arrivals: PathBuf,
    process: KilledOnDrop,
    _caches: TempDir,
}

impl Subscribers {
    /// Returns when all clients have subscribed, each to 21 of the first `services`.
    pub(super) async fn start(scenario: &Scenario, server: &ApiServer<'_>, clients: usize, services: usize) -> Self {
        // In memory: real sidecars do not share one disk.
        let caches = tempfile::tempdir_in("/dev/shm").expect("a directory");
        let arrivals = scenario.test_file("arrivals");
        let mut command = Command::new(example("subscribers"));
        command.arg(caches.path()).args([clients, services].map(|number| number.to_string()));
        command.args(Pod::callers().take(clients).map(|pod| credential(scenario, server, &pod.name())));
        command.stdin(Stdio::piped()).stdout(std::fs::File::create(&arrivals).expect("a file"));
        let mut process = KilledOnDrop(command.spawn().expect("it starts"));
        eventually("all have subscribed", super::TEST_TIMEOUT, async || {
            assert!(process.0.try_wait().is_ok_and(|ended| ended.is_none()), "the clients ended");
            let printed = std::fs::read_to_string(&arrivals).unwrap_or_default();
            if printed.starts_with("ready") { Ok(()) } else { Err(printed) }
        })
        .await;
        Self { arrivals, process, _caches: caches }
    }

    pub(super) fn report_traffic(&mut self) {
        self.process.0.stdin.as_mut().expect("a pipe").write_all(b"\n").expect("the clients run");
    }
}

/// The path of a credential with the token of a pod.
fn credential(scenario: &Scenario, server: &ApiServer<'_>, pod: &str) -> String {
    let bound = json!({"apiVersion": "v1", "kind": "Pod", "name": pod});
    let wanted = json!({"spec": {"audiences": [identity::bootstrap::TOKEN_AUDIENCE], "boundObjectRef": bound}});
    let issued = server.ask(create(&format!("/api/v1/namespaces/{NAMESPACE}/serviceaccounts/app/token"), &wanted));
    let token = issued["status"]["token"].as_str().expect("a token");
    let of_fleet =
        std::fs::read(scenario.fleet.layout.pod("east", "web-1").join("credential.json")).expect("a credential");
    let mut credential: Value = serde_json::from_slice(&of_fleet).expect("JSON");
    credential["token_file"] = scenario.write_test_file(&format!("{pod}.token"), token).into();
    credential["workload"] = format!("{NAMESPACE}/{pod}").into();
    credential["secret"] = Value::Null;
    scenario.write_test_file(&format!("{pod}.json"), &credential.to_string())
}
