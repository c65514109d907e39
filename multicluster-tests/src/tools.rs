//! External programs: found, run, and ended with the test.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::Value;

use crate::{Scenario, eventually};

/// How long a server may take to listen.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(20);

/// The only thing that installs tools.
const INSTALLER: &str = "multicluster-tests/install-tools.sh";

/// The path of a tool, by its name in `install-tools.sh`. Fails the test if the tool is missing.
pub fn require_tool(name: &str) -> PathBuf {
    find(name, std::env::split_paths(&search_path())).unwrap_or_else(|| fail_missing(name))
}

/// Fails the test unless PostgreSQL's clients and server are installed.
pub fn require_postgresql() {
    // Debian keeps the server's programs off the `PATH`.
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let mut directories: Vec<_> = versions.map(|version| version.path().join("bin")).collect();
    directories.extend(std::env::split_paths(&search_path()));
    if ["initdb", "psql", "pgbench"].iter().any(|name| find(name, &directories).is_none()) {
        fail_missing("postgresql");
    }
}

/// The `PATH` for tools: the user's, with the directories into which `install-tools.sh` installs, as in `tools.sh`.
pub fn search_path() -> String {
    format!("{}:{}", installed().join("bin").display(), fleet::process::path_with_sbin().display())
}

/// The Python that has the packages of `requirements.txt`. Fails the test if they are missing or have changed.
pub fn python() -> PathBuf {
    let python = installed().join("python/bin/python");
    let requirements = std::fs::read_to_string(installed().join("python/requirements.txt"));
    if !python.exists() || !requirements.is_ok_and(|text| text == include_str!("../requirements.txt")) {
        fail_missing("python-packages");
    }
    python
}

/// The path of Envoy, which is one of the packages of [`python`].
pub fn envoy() -> String {
    python().with_file_name("envoy").display().to_string()
}

fn find(name: &str, directories: impl IntoIterator<Item: AsRef<Path>>) -> Option<PathBuf> {
    directories.into_iter().map(|directory| directory.as_ref().join(name)).find(|path| path.is_file())
}

fn fail_missing(name: &str) -> ! {
    panic!("not installed: {name}\nhint: run {INSTALLER} {name}")
}

/// Where `install-tools.sh` puts the tools that are not Debian's packages.
fn installed() -> PathBuf {
    let home = || PathBuf::from(std::env::var_os("HOME").unwrap_or_else(|| "/tmp".into()));
    let caches = || std::env::var_os("XDG_CACHE_HOME").map_or_else(|| home().join(".cache"), PathBuf::from);
    std::env::var_os("ISTHMUS_CI_CACHE").map_or_else(|| caches().join("isthmus-ci"), PathBuf::from).join("tools")
}

/// What `cargo metadata` says of this workspace, with more options.
pub fn cargo_metadata(options: &[&str]) -> Value {
    let manifest = concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml");
    let mut command = fleet::executable::cargo();
    command.args(["metadata", "--format-version", "1", "--manifest-path", manifest]).args(options);
    let output = command.output().expect("cargo metadata runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).expect("cargo metadata prints JSON")
}

/// An external server. Dropping it ends it.
pub struct ExternalServer {
    child: Child,
    log: PathBuf,
}

impl ExternalServer {
    /// Starts a program and waits until it accepts connections; its output goes to a file next to the fleet.
    pub async fn start(scenario: &Scenario, name: &str, command: &[&str], listens: SocketAddr) -> Self {
        let mut server = Self::spawn(scenario, name, command);
        eventually(&format!("{name} listens on {listens}"), LISTEN_TIMEOUT, async || {
            let ended = server.child.try_wait().ok().flatten();
            assert!(ended.is_none(), "{name} ended: {}", server.log());
            let connected = tokio::net::TcpStream::connect(listens).await;
            connected.map(drop).map_err(|error| format!("{error}: {}", server.log()))
        })
        .await;
        server
    }

    /// Starts a program without waiting for it.
    pub fn spawn(scenario: &Scenario, name: &str, command: &[&str]) -> Self {
        let (program, arguments) = command.split_first().expect("a program");
        let log = scenario.test_file(&format!("{name}.log"));
        let file = std::fs::File::create(&log).expect("a log");
        let mut command = Command::new(program);
        command.args(arguments).stdin(Stdio::null()).stderr(file.try_clone().expect("a log")).stdout(file);
        command.env("PATH", search_path());
        for variable in fleet::process::PROXY_VARIABLES {
            command.env_remove(variable);
        }
        let child = command.spawn().unwrap_or_else(|error| panic!("{program}: {error}"));
        Self { child, log }
    }

    /// Its process id.
    pub fn pid(&self) -> i32 {
        self.child.id().cast_signed()
    }

    /// The output of the server.
    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }
}

impl Drop for ExternalServer {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}

impl Scenario {
    /// An address of the fleet's block that the fleet does not use: its ports are free.
    pub fn unused_address(&self, number: u8, port: u16) -> SocketAddr {
        SocketAddr::from(([127, self.fleet.plan().block, 250, number], port))
    }

    /// A path for a file of the test, next to the fleet.
    pub fn test_file(&self, name: &str) -> PathBuf {
        self.path().parent().unwrap_or(Path::new("/tmp")).join(name)
    }

    /// Writes a file of the test, next to the fleet, and returns its path.
    pub fn write_test_file(&self, name: &str, text: &str) -> String {
        let path = self.test_file(name);
        std::fs::write(&path, text).expect("the directory of the test is writable");
        path.display().to_string()
    }
}
