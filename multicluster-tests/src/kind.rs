//! Fleets on real Kubernetes clusters, and a shell of their operator.

use std::ops::Deref;
use std::time::Duration;

use fleet::down::{GRACE, down};
use fleet::kind::{ENV_NODE_IMAGE, KindCluster, KindOptions, run};
use fleet::up::{UpRequest, up};
use fleet::{Fleet, FleetFile, NetworkMode, block};
use hint::Hint;
use tokio::process::Command;
use tokio::sync::{Mutex, MutexGuard};

use crate::{Scenario, binaries, eventually, step};

/// The directory of a fleet that is up. Tests use it instead of making their own, and leave it up.
const ENV_EXISTING: &str = "ISTHMUS_KIND_FLEET";
/// How long Kubernetes and the mesh may take for anything on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(180);
/// Between two attempts of a script, which takes far more CPU than a request.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// All tests have the same directory, so that each clears what a crashed run left.
static DIRECTORY: Mutex<()> = Mutex::const_new(());

/// A fleet on kind. Dropping it deletes the clusters, after a failure not before their logs are exported.
pub struct KindScenario {
    /// `None` only while it is dropped.
    scenario: Option<Scenario>,
    /// How its clusters were made.
    pub options: KindOptions,
    _directory: MutexGuard<'static, ()>,
}

impl KindScenario {
    /// Brings a fleet up. The node image is that of the environment.
    pub async fn up(file: &str, options: KindOptions) -> Self {
        let guard = DIRECTORY.lock().await;
        let options = KindOptions { node_image: std::env::var(ENV_NODE_IMAGE).ok(), ..options };
        let existing = std::env::var_os(ENV_EXISTING);
        let directory = existing.clone().map_or_else(|| block::registry().join("fleets/kind-test"), Into::into);
        let mut outcome = Ok(());
        if existing.is_none() {
            if directory.exists() {
                down(&directory, &block::registry(), GRACE).await.expect("what an earlier run left is removed");
            }
            let file =
                FleetFile { ground: NetworkMode::Kind, ..FleetFile::parse(file).expect("the fleet file is valid") };
            let request = UpRequest::new(file, &directory, binaries());
            outcome = up(UpRequest { kind: options.clone(), keep_on_failure: true, ..request }, &step).await.map(drop);
        }
        let fleet = Fleet::open(&directory).unwrap_or_else(|error| panic!("{error}: {outcome:?}"));
        let scenario = Self { scenario: Some(Scenario { fleet, directory: None }), options, _directory: guard };
        outcome.expect("the fleet comes up");
        scenario
    }

    /// One of its clusters.
    pub fn cluster(&self, name: &str) -> KindCluster {
        KindCluster::of(&self.fleet, name)
    }

    /// A script of bash in the root of the workspace, run as the operator of these clusters, who knows of no fleet. `east`
    /// and `west` are `kubectl` with the context of that cluster.
    pub fn shell(&self, script: &str) -> Command {
        let functions = r#"east() { kubectl --context kind-east "$@"; }; west() { kubectl --context kind-west "$@"; }"#;
        let mut shell = Command::new("bash");
        shell.args(["-euo", "pipefail", "-c", &format!("{functions}\n{script}")]);
        shell.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
        shell.env("PATH", format!("{}:{}", binaries().display(), std::env::var("PATH").expect("a PATH")));
        shell.env("KUBECONFIG", self.fleet.layout.kubeconfig()).env("XDG_CONFIG_HOME", self.path());
        shell.env(block::ENV_REGISTRY, self.path().join("no-fleets"));
        shell.env_remove("ISTHMUS_OPERATOR").env_remove("ISTHMUS_FLEET");
        shell
    }

    /// Runs such a script. Returns what it printed, or why it failed, including the hint.
    pub async fn try_sh(&self, script: &str) -> Result<String, String> {
        let outcome = tokio::time::timeout(TIMEOUT * 4, run(&mut self.shell(script), "")).await;

        outcome.map_err(|_| "it does not end".to_owned())?.map_err(|error| match error.downcast_ref::<Hint>() {
            Some(Hint { message, hint }) => hint::join(message, hint),
            None => format!("{error:#}"),
        })
    }

    /// Runs a script that must succeed, and returns what it printed.
    pub async fn sh(&self, script: &str) -> String {
        self.try_sh(script).await.unwrap_or_else(|error| panic!("{script}\n{error}"))
    }

    /// Waits until a script succeeds and its output contains `expected`; returns the output.
    pub async fn until(&self, script: &str, expected: &str) -> String {
        let probe = async || match self.try_sh(script).await {
            Ok(output) if output.contains(expected) => Ok(output),
            Ok(other) | Err(other) => {
                tokio::time::sleep(POLL_INTERVAL).await;
                Err(other)
            }
        };
        eventually(&format!("`{script}` prints {expected:?}"), TIMEOUT, probe).await
    }

    /// Asserts that a script fails with output that contains one of `expected`.
    ///
    /// A success fails the test at once. After any other error the script runs again until the timeout, because DNS caches
    /// and kube-proxy follow a change with a delay. The script must therefore be safe to repeat.
    pub async fn assert_fails(&self, script: &str, expected: &[&str]) {
        let probe = async || {
            let error = self.try_sh(script).await.expect_err(&format!("`{script}` must fail with one of {expected:?}"));
            if expected.iter().any(|text| error.contains(text)) {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
            Err(error)
        };
        eventually(&format!("`{script}` fails with one of {expected:?}"), TIMEOUT, probe).await;
    }

    /// Applies manifests with `kubectl`.
    pub async fn kubectl_apply(&self, cluster: &str, manifests: &str) {
        run(self.cluster(cluster).kubectl().args(["apply", "-f", "-"]), manifests).await.expect("they are applied");
    }

    fn export_logs(&self) {
        let test = std::thread::current().name().unwrap_or("test").replace("::", "-");
        let logs = binaries().with_file_name("kind-logs").join(test);
        let export = || {
            let runtime = tokio::runtime::Runtime::new().expect("a runtime");
            for cluster in KindCluster::all(&self.fleet) {
                let outcome = runtime.block_on(cluster.export_logs(&logs));
                eprintln!("logs of {} to {}: {outcome:?}", cluster.context, logs.display());
            }
        };
        // A test's runtime cannot be blocked on from inside.
        let _ = std::thread::scope(|scope| scope.spawn(export).join());
    }
}

impl Deref for KindScenario {
    type Target = Scenario;

    fn deref(&self) -> &Scenario {
        self.scenario.as_ref().expect("it is not dropped")
    }
}

impl Drop for KindScenario {
    fn drop(&mut self) {
        if std::env::var_os(ENV_EXISTING).is_some() {
            std::mem::forget(self.scenario.take());
        } else if std::thread::panicking() {
            self.export_logs();
        }
    }
}
