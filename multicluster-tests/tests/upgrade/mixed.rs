//! A fleet in which each process runs the released build or this one.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use fleet::Fleet;
use fleet::plan::{ProcessKind, port};
use multicluster_tests::{Scenario, binaries, eventually};
use rustix::process::Signal;
use serde_json::Value;

pub(crate) const TEST_TIMEOUT: Duration = Duration::from_secs(90);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Build {
    Released,
    Current,
}

impl Build {
    pub(crate) fn binaries(self) -> PathBuf {
        match self {
            Self::Released => {
                std::env::var_os("ISTHMUS_RELEASED_BIN_DIR").expect("run multicluster-tests/upgrade.sh").into()
            }
            Self::Current => binaries(),
        }
    }
}

pub(crate) struct MixedFleet {
    pub(crate) scenario: Scenario,
}

impl MixedFleet {
    /// The fleet, starting processes from a build.
    pub(crate) fn with(&self, build: Build) -> Fleet {
        let mut fleet = self.scenario.fleet.clone();
        fleet.state.binaries = build.binaries();
        fleet
    }

    pub(crate) fn processes(&self, kinds: &[ProcessKind]) -> Vec<String> {
        let all = self.scenario.fleet.plan().processes().into_iter();
        all.filter(|process| kinds.contains(&process.kind)).map(|process| process.name).collect()
    }

    /// What a process runs, according to the kernel.
    pub(crate) fn build_of(&self, process: &str) -> Build {
        let program = std::fs::read_link(format!("/proc/{}/exe", self.scenario.fleet.record(process).unwrap().pid));
        let is_released = program.unwrap().starts_with(Build::Released.binaries().canonicalize().unwrap());
        if is_released { Build::Released } else { Build::Current }
    }

    /// Ends a process as a service manager does; returns what it ran.
    pub(crate) async fn stop(&self, process: &str) -> Build {
        let build = self.build_of(process);
        let record = self.scenario.fleet.signal(process, Signal::TERM).await.unwrap();
        eventually(process, TEST_TIMEOUT, async || holds(!record.is_alive(), "it does not end")).await;
        build
    }

    pub(crate) async fn start(&self, process: &str, build: Build) {
        self.with(build).start(process, TEST_TIMEOUT).await.unwrap();
        assert_eq!(self.build_of(process), build);
    }

    pub(crate) async fn replace(&self, process: &str, build: Build) {
        self.stop(process).await;
        self.start(process, build).await;
    }

    pub(crate) fn log(&self, process: &str) -> String {
        std::fs::read_to_string(self.scenario.fleet.layout.log(process)).unwrap()
    }

    pub(crate) async fn admin(&self, process: &str, path: &str) -> Result<Value, String> {
        let address = SocketAddr::new(self.scenario.fleet.process(process).unwrap().address.ip(), port::ADMIN);
        fleet::http::get_json(address, path, TEST_TIMEOUT).await.map_err(|error| format!("{process}{path}: {error}"))
    }

    /// Runs the `hubctl` of a build; returns what it printed.
    pub(crate) async fn hubctl(&self, build: Build, args: &[&str]) -> Result<String, String> {
        let mut command = tokio::process::Command::new(build.binaries().join("hubctl"));
        let output = command.arg("--fleet").arg(self.scenario.path()).args(args).output().await.unwrap();
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() { Ok(printed) } else { Err(printed) }
    }

    /// Waits until every hop works, DNS too, as an operator does before the next step.
    pub(crate) async fn check(&self, build: Build) -> String {
        eventually("every proxy is connected", TEST_TIMEOUT, async || self.hubctl(build, &["proxy-status"]).await)
            .await;
        eventually("every hop works", TEST_TIMEOUT, async || self.hubctl(build, &["check"]).await).await
    }

    /// Changes an export in `west`, and waits until `east` has accepted that.
    pub(crate) async fn announce(&self, port: usize) {
        let text = format!(
            "apiVersion: v1\nkind: Service\nmetadata: {{name: news}}\nspec: {{ports: [{{port: {port}}}]}}\n---\n\
             apiVersion: multicluster.x-k8s.io/v1beta1\nkind: ServiceExport\nmetadata: {{name: news}}\n"
        );
        self.scenario.apply("west", &text).await;
        eventually("east imports the new port", TEST_TIMEOUT, async || {
            let imports = self.admin("east/agent", "/debug/imports").await?;
            assert_eq!(imports["refused"], Value::Array(Vec::new()));
            let exports = self.admin("west/agent", "/debug/exports").await?;
            let (sent, got) = (&exports["exports"][0], &imports["clusters"][0]["exports"][0]);
            holds(sent["ports"][0] == port && sent["serial"] == got["serial"], &format!("{sent}, {got}"))
        })
        .await;
    }
}

pub(crate) fn holds(condition: bool, otherwise: &str) -> Result<(), String> {
    if condition { Ok(()) } else { Err(otherwise.to_owned()) }
}
