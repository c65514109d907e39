//! Shared code of the tests over whole fleets: a fleet from a few lines of YAML, which is always taken down.
//!
//! Fleets run the real binaries as processes with `ground: loopback`, each in a directory and an address block of its
//! own, so that tests run side by side; or, with [`with_netns_fleet`], in network namespaces; or, with [`KindScenario`],
//! on Kubernetes.

#![expect(clippy::expect_used, clippy::panic, reason = "support of tests: whatever fails here is a failed test")]

use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::{LazyLock, OnceLock};
use std::time::Duration;

use fleet::down::{GRACE, down};
use fleet::up::{UpRequest, up};
use fleet::{Fleet, FleetFile, NetworkMode};
use serde_json::Value;
use tempfile::TempDir;
use tokio::sync::Semaphore;
use tokio::time::Instant;

pub mod application;
mod association;
mod baseline;
mod budget;
mod calls;
mod cases;
mod certificates;
mod configure;
pub mod console;
mod credentials;
mod curl;
mod datagrams;
pub mod every_ground;
mod explain_check;
mod flows;
pub mod incidents;
mod kind;
pub mod lanes;
mod long_flow;
mod machine;
mod memory;
mod mixed;
mod namespace_runtime;
mod netns;
mod page;
mod partition;
mod private_registry;
pub mod quotas;
mod registry;
mod released;
mod rollout;
pub mod routine;
pub mod scopes;
pub mod stalls;
mod tools;
pub use association::Association;
pub use baseline::BaselineLoad;
pub use budget::check_latency;
pub use calls::{
    CallOutcome, assert_at_most, assert_only_in_flight_failed, assert_share, call_many, call_once, count_by,
};
pub use cases::assert_cases;
pub use certificates::Certificates;
pub use configure::metric;
pub use credentials::{BadCredential, TestCredentials};
pub use curl::{answer, curl, s_client};
pub use datagrams::{addresses, connected_socket, echo, exchange};
pub use explain_check::ExplainedRequest;
pub use flows::{FlowReport, Flows};
pub use kind::KindScenario;
pub use long_flow::LongFlow;
pub use machine::Machine;
pub use memory::Memory;
pub use mixed::{Flow, FlowKind, MixedLoad, MixedLoadReport};
pub use namespace_runtime::NamespaceRuntime;
pub use netns::{network_file, require_netns, run_in_namespace, with_netns_fleet};
pub use page::{check_page, check_page_text};
pub use private_registry::PrivateRegistry;
pub use released::Released;
pub use tools::{ExternalServer, cargo_metadata, envoy, python, require_postgresql, require_tool, search_path};

/// Two clusters: `east/web` calls, `west/reviews` serves. One hub voter and one gateway each, to start fast.
pub const SMALL: &str = "
name: small
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web, serviceAccount: web, labels: {app: web, version: v1}}
  - name: west
    gateways: 1
    workloads:
      - name: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v2}
        export: true
        ports:
          - {name: http, port: 9080, protocol: http}
          - {name: grpc, port: 9090, protocol: grpc}
          - {name: h2, port: 9091, protocol: http2}
          - {name: tcp, port: 9000, protocol: tcp}
          - {name: first, port: 9001, protocol: tcp-server-first}
      - name: secret
        serviceAccount: secret
        labels: {app: secret, version: v1}
        ports: [{name: http, port: 9080, protocol: http}]
";

/// Interval between polls.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A fleet needs most of its CPU time to start. Many at once would starve the fleets that are being tested.
static STARTING: LazyLock<Semaphore> =
    LazyLock::new(|| Semaphore::new(std::thread::available_parallelism().map_or(1, usize::from)));

/// A running fleet. Dropping it takes it down.
pub struct Scenario {
    /// The running fleet.
    pub fleet: Fleet,
    directory: Option<TempDir>,
}

impl Scenario {
    /// Brings up the fleet that `file` describes, and waits until every export is usable.
    pub async fn up(file: &str) -> Self {
        Self::up_on(NetworkMode::Loopback, file).await
    }

    /// The same with any network mode. With `netns` only [`Scenario::hubctl`] and similar functions reach the fleet,
    /// unless the caller runs in its management namespace: [`with_netns_fleet`].
    pub async fn up_on(ground: NetworkMode, file: &str) -> Self {
        let directory = tempfile::Builder::new().prefix("isthmus-test-").tempdir().expect("a directory");
        let mut file = FleetFile::parse(file).expect("the fleet file is valid");
        file.ground = ground;
        let mut request = UpRequest::new(file, directory.path().join("fleet"), binaries());
        request.step_timeout = Duration::from_secs(90);
        let _turn = STARTING.acquire().await.expect("the semaphore is never closed");
        let fleet = up(request, &|_| ()).await.expect("the fleet comes up");
        Self { fleet, directory: Some(directory) }
    }

    /// The fleet's directory.
    pub fn path(&self) -> &Path {
        self.fleet.layout.root()
    }

    /// Runs `hubctl --fleet <this>` and returns its output.
    pub async fn hubctl(&self, args: &[&str]) -> Output {
        let mut command = tokio::process::Command::new(binaries().join("hubctl"));
        command.arg("--fleet").arg(self.path()).args(args).stdin(std::process::Stdio::null()).kill_on_drop(true);
        let output = tokio::time::timeout(Duration::from_secs(180), command.output()).await;
        output.unwrap_or_else(|_| panic!("hubctl {args:?} did not end in three minutes")).expect("hubctl runs")
    }

    /// Runs hubctl, which must succeed, and returns its standard output.
    pub async fn ok(&self, args: &[&str]) -> String {
        let output = self.hubctl(args).await;
        let (stdout, stderr) = texts(&output);
        assert!(output.status.success(), "hubctl {args:?}: {}\n{stdout}\n{stderr}\n{}", output.status, self.logs());
        stdout
    }

    /// Runs hubctl, which must succeed and print JSON.
    pub async fn json(&self, args: &[&str]) -> Value {
        let stdout = self.ok(args).await;
        serde_json::from_str(&stdout).unwrap_or_else(|error| panic!("hubctl {args:?}: {error}: {stdout}"))
    }

    /// Runs hubctl, which must report a failure with exit code 1, and returns its standard output.
    pub async fn finds(&self, args: &[&str]) -> String {
        let output = self.hubctl(args).await;
        let (stdout, stderr) = texts(&output);
        assert_eq!(output.status.code(), Some(1), "hubctl {args:?}: {stdout}\n{stderr}");
        stdout
    }

    /// Returns what evacuating a cluster would do. The command must fail if a service would.
    pub async fn forecast(&self, cluster: &str) -> Value {
        let output = self.hubctl(&["drain", cluster, "--all", "--dry-run", "-o", "json"]).await;
        let (stdout, stderr) = texts(&output);
        let forecast: Value = serde_json::from_str(&stdout).unwrap_or_else(|error| panic!("{error}: {stdout}{stderr}"));
        assert!(forecast["failing"] == serde_json::json!([]) || !output.status.success(), "{forecast:#}");
        forecast
    }

    /// Runs hubctl, which must fail, and returns its standard error.
    pub async fn fails(&self, args: &[&str]) -> String {
        let output = self.hubctl(args).await;
        let (stdout, stderr) = texts(&output);
        assert!(!output.status.success(), "hubctl {args:?} succeeded: {stdout}");
        stderr
    }

    /// The last lines of every process' log, for the message of a failing test.
    pub fn logs(&self) -> String {
        let processes = self.fleet.plan().processes();
        let written = processes.iter().filter(|process| self.fleet.layout.log(&process.name).exists());
        let tails = written.map(|process| {
            let tail = fleet::wait::tail(&self.fleet.layout.log(&process.name));
            format!("--- {}\n{tail}\n", process.name)
        });
        tails.collect()
    }
}

impl Drop for Scenario {
    fn drop(&mut self) {
        let (root, registry) = (self.path().to_owned(), self.fleet.state.registry.clone());
        if std::thread::panicking() && std::env::var_os("ISTHMUS_KEEP").is_some() {
            let kept = self.directory.take().map(TempDir::keep);
            eprintln!("kept for inspection: {kept:?}; end it with `hubctl fleet down --fleet {}`", root.display());
            return;
        }
        if std::thread::panicking() {
            eprintln!("{}", self.logs());
        }
        // A runtime of its own: a test's runtime cannot be blocked on from inside.
        let downed = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(down(&root, &registry, GRACE))
        });
        match downed.join() {
            Ok(Ok(_)) => {}
            problem => eprintln!("the fleet was not taken down cleanly: {problem:?}"),
        }
    }
}

/// The standard output and standard error of a program.
pub fn texts(output: &Output) -> (String, String) {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr))
}

/// The environment variable that names a directory of programs to use instead of building them.
pub const PROGRAMS_VARIABLE: &str = "ISTHMUS_TEST_PROGRAMS";

/// The directory of the workspace's binaries, built once per test process so that they are never older than the test.
pub fn binaries() -> PathBuf {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    let built = BUILT.get_or_init(|| {
        registry::reserve_released_blocks();
        // Those that somebody else has built.
        if let Some(directory) = std::env::var_os(PROGRAMS_VARIABLE) {
            return directory.into();
        }
        let directory = fleet::executable::own_directory().expect("a target directory");
        let mut build = fleet::executable::cargo();
        build.args(["build", "--quiet", "--bins", "--manifest-path"]);
        build.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml"));
        if directory.ends_with("release") {
            build.arg("--release");
        }
        assert!(build.status().expect("cargo runs").success(), "the binaries do not build");
        directory
    });
    built.clone()
}

/// Polls until the result is `Ok`; fails the test with the last error at the deadline.
pub async fn eventually<T>(what: &str, within: Duration, mut probe: impl AsyncFnMut() -> Result<T, String>) -> T {
    let deadline = Instant::now() + within;
    loop {
        let why = match probe().await {
            Ok(value) => return value,
            Err(why) => why,
        };
        assert!(Instant::now() < deadline, "not within {} s: {what}: {why}", within.as_secs());
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Names the part of a test that begins, with the time since the start of the process.
pub fn step(name: &str) {
    static STARTED: OnceLock<Instant> = OnceLock::new();
    println!("[{:5.1} s] {name}", STARTED.get_or_init(Instant::now).elapsed().as_secs_f64());
}

/// A service of the local cluster, for [`BaselineLoad`].
pub const LOCAL_SERVICE: &str = "near.default.svc.cluster.local";
/// A workload that serves it, as an element of a fleet file's list.
pub const LOCAL_WORKLOAD: &str =
    "{name: near, labels: {app: near, version: v1}, ports: [{name: http, port: 9080, protocol: http}]}";

/// The exported service of [`SMALL`], by its clusterset name.
pub const REVIEWS: &str = "reviews.default.svc.clusterset.local";

impl Scenario {
    /// The explicit proxy of a workload, `east/web`.
    pub fn proxy(&self, workload: &str) -> std::net::SocketAddr {
        self.fleet.pod(workload).expect("the workload exists").1.proxy()
    }

    /// A call of `east/web` to [`REVIEWS`]; `path` begins with the port: `9080/hello`.
    pub fn call(&self, path: &str) -> fleet::call::Call {
        fleet::call::Call::get(self.proxy("east/web"), &format!("http://{REVIEWS}:{path}")).expect("a URL")
    }

    /// GETs from [`REVIEWS`] and returns the echo server's response; anything but 200 fails the test.
    pub async fn get(&self, path: &str) -> Value {
        let reply = self.call(path).send().await;
        let reply = reply.unwrap_or_else(|error| panic!("{path}: {error:#}\n{}", self.logs()));
        let body = String::from_utf8_lossy(&reply.body);
        assert_eq!(reply.status, Some(http::StatusCode::OK), "{path}: {body}\n{}", self.logs());
        serde_json::from_str(&body).unwrap_or_else(|error| panic!("{path}: {error}: {body}"))
    }
}
