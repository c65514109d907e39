//! A hub without a fleet: the test starts its nodes, as an operator would on machines.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Output;

use fleet::block::{self, Claim};
use multicluster_tests::{binaries, eventually};
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use crate::hub_operations::support::WITHIN;

/// In command lines `@2` is the address of the second machine. Nodes are named by their directories.
pub(crate) struct HubByHand {
    nodes: BTreeMap<String, Child>,
    directory: TempDir,
    claim: Claim,
}

impl HubByHand {
    /// Runs `hub init` and starts the nodes.
    pub(crate) async fn up(voters: u64) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let instance = format!("{:032x}", rand::random::<u128>());
        let claim = block::claim(&block::registry(), directory.path(), &instance).unwrap();
        let mut hub = Self { nodes: BTreeMap::new(), directory, claim };
        let members: Vec<_> = (1..=voters).map(|id| format!("--member {id}=@{id}:7443,@{id}:7444")).collect();
        let made = hub.run(&format!("hub init --mesh-id demo --dir . {}", members.join(" "))).await;
        assert!(made.status.success(), "{made:?}");
        (1..=voters).for_each(|id| hub.start(&format!("hub-{id}")));
        hub.until_healthy().await;
        hub
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub(crate) fn start(&mut self, node: &str) {
        let log = std::fs::File::options().create(true).append(true).open(self.path("nodes.log")).unwrap();
        let child = self.node(node).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        self.nodes.insert(node.to_owned(), child);
    }

    pub(crate) async fn kill(&mut self, node: &str) {
        self.nodes.remove(node).unwrap().kill().await.unwrap();
    }

    /// The error of a node that must not start.
    pub(crate) async fn refuses_to_start(&self, node: &str) -> String {
        error_of(&tokio::time::timeout(WITHIN, self.node(node).output()).await.unwrap().unwrap())
    }

    /// Waits for a quorum, and for the same state on all members.
    pub(crate) async fn until_healthy(&self) {
        self.until_succeeds("token list").await;
        self.until_succeeds("hub verify").await;
    }

    pub(crate) async fn until_succeeds(&self, line: &str) {
        eventually(line, WITHIN, async || {
            let output = self.run(line).await;
            if output.status.success() { Ok(()) } else { Err(format!("{output:?}")) }
        })
        .await;
    }

    pub(crate) async fn json(&self, line: &str) -> Value {
        let output = self.run(line).await;
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    pub(crate) async fn fails(&self, line: &str) -> String {
        error_of(&self.run(line).await)
    }

    async fn run(&self, line: &str) -> Output {
        let mut hubctl = Command::new(binaries().join("hubctl"));
        hubctl.current_dir(&self.directory).env_clear().env(block::ENV_REGISTRY, self.path("no-fleets"));
        hubctl.args(["--operator", "operator.json", "-o", "json"]).kill_on_drop(true);
        hubctl.args(line.replace('@', &format!("127.{}.0.", self.claim.block)).split(' '));
        tokio::time::timeout(WITHIN, hubctl.output()).await.unwrap().unwrap()
    }

    fn node(&self, node: &str) -> Command {
        let mut command = Command::new(binaries().join("isthmus-hub"));
        command.arg("--config").arg(self.path(node).join("hub.yaml")).kill_on_drop(true);
        command
    }
}

impl Drop for HubByHand {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", fleet::wait::tail(&self.path("nodes.log")));
        }
        self.nodes.clear();
        let _ = block::release(&block::registry(), self.claim.block, &self.claim.instance);
    }
}

fn error_of(output: &Output) -> String {
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}
