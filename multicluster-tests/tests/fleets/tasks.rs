//! Runs the pages of the manual that use a local fleet.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use fleet::block;
use multicluster_tests::{PrivateRegistry, binaries, check_page, require_postgresql, require_tool};
use tempfile::TempDir;

/// The time limit for a page, as an argument of `timeout`. It ends `until` loops whose condition never holds.
const TIME_LIMIT: &str = "180s";

/// The directories and the address block for one page. Dropping it takes down any fleet that is still running.
struct Sandbox {
    root: TempDir,
    /// Pages rely on `hubctl` finding exactly one fleet.
    registry: PrivateRegistry,
}

impl Sandbox {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        for name in ["work", "tmp"] {
            fs::create_dir(root.path().join(name)).unwrap();
        }
        // When the tests run as root, PostgreSQL runs as `nobody` and must reach its files in `tmp`.
        for path in [root.path().to_owned(), root.path().join("tmp")] {
            fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
        }
        Self { root, registry: PrivateRegistry::new(1) }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    /// A command that runs a program in the sandbox, with the time limit.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new("timeout");
        command.args(["--kill-after=10s", TIME_LIMIT, program]).current_dir(self.path("work")).stdin(Stdio::null());
        command.env("PATH", search_path());
        command.env(block::ENV_REGISTRY, self.registry.path()).env("TMPDIR", self.path("tmp"));
        command.env_remove("ISTHMUS_FLEET").env_remove("ISTHMUS_OPERATOR").env_remove("ISTHMUS_CONTEXT");
        command
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        // This fails if the page has already taken its fleet down.
        let _ = self.command("hubctl").args(["fleet", "down"]).output();
    }
}

fn search_path() -> String {
    format!("{}:{}", binaries().display(), multicluster_tests::search_path())
}

fn docs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs")
}

/// Runs a page, given by its path in `docs/`.
fn run_page(name: &str) {
    run_page_with(name, &[]);
}

/// Runs a page with a command in front of its shell.
fn run_page_with(name: &str, wrapper: &[&str]) {
    require_tool("curl");
    // Build first, so that a failed build does not panic again while the sandbox is dropped.
    binaries();
    let sandbox = Sandbox::new();
    let mut launcher = sandbox.command("env");
    launcher.args(wrapper);
    check_page(name, launcher).unwrap_or_else(|why| panic!("{why}"));
    let fleets = sandbox.command("hubctl").args(["fleet", "list", "-o", "json"]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&fleets.stdout).trim(), "[]", "{name} leaves a fleet running");
}

#[test]
fn get_started_on_one_machine() {
    run_page("getting-started/one-machine.md");
}

#[test]
#[ignore = "needs oauth2-proxy: run `.ci/full logins`"]
fn login_at_the_ingress() {
    require_tool("openssl");
    require_tool("python3");
    require_tool("oauth2-proxy");
    run_page("tasks/login.md");
}

#[test]
fn a_vendor_with_two_customers() {
    require_tool("python3");
    run_page("tasks/customers.md");
}

#[test]
fn database_across_clusters() {
    require_postgresql();
    run_page("tasks/databases.md");
}

#[test]
fn database_on_a_machine() {
    require_postgresql();
    run_page("tasks/machine.md");
}

#[test]
#[ignore = "needs root: run `.ci/full sites`"]
fn site_behind_a_proxy() {
    multicluster_tests::require_netns();
    for tool in ["squid", "haproxy", "openssl"] {
        require_tool(tool);
    }
    run_page_with("tasks/site-behind-a-proxy.md", &["unshare", "--net", "--mount"]);
}

#[test]
#[ignore = "needs root: run `.ci/full sites`"]
fn managed_database() {
    multicluster_tests::require_netns();
    require_postgresql();
    require_tool("dnsmasq");
    require_tool("openssl");
    run_page("tasks/managed-database.md");
}

#[test]
fn every_task_page_has_a_test() {
    let source = concat!(
        include_str!("tasks.rs"),
        include_str!("../kind/tasks.rs"),
        include_str!("../kind/unattended.rs"),
        include_str!("../kind/unattended/one_directory.rs")
    );
    for entry in fs::read_dir(docs().join("tasks")).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        // Federation needs a SPIFFE deployment outside the mesh.
        if name != "spiffe-federation.md" {
            assert!(source.contains(&format!("tasks/{name}\"")), "docs/tasks/{name} has no test");
        }
    }
}
