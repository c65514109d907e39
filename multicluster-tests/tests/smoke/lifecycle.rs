//! `hubctl fleet up` where other fleets run, or ran, and what it can show of a program that does not start.

use std::process::Command;

use multicluster_tests::{PrivateRegistry, binaries};
use tempfile::TempDir;

/// A user with fleets of their own, which end with the test.
struct User(TempDir, PrivateRegistry);

impl User {
    /// Whether it succeeded, and its standard error.
    fn hubctl(&self, line: &str) -> (bool, String) {
        let mut hubctl = Command::new(binaries().join("hubctl"));
        hubctl.args(line.split(' ')).current_dir(&self.0).env("ISTHMUS_FLEETS", self.1.path());
        let output = hubctl.env_remove("ISTHMUS_FLEET").output().expect("hubctl runs");
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    }

    #[track_caller]
    fn check(&self, line: &str, succeeds: bool, expected: &str) {
        let (succeeded, stderr) = self.hubctl(line);
        assert!(succeeded == succeeds && stderr.contains(expected), "hubctl {line}: {stderr}");
    }
}

impl Drop for User {
    fn drop(&mut self) {
        self.hubctl("fleet down one");
        self.hubctl("fleet down two");
    }
}

#[test]
fn a_fleet_that_is_in_the_way_is_named_and_one_that_crashed_is_cleared() {
    let user = User(tempfile::tempdir().expect("a directory"), PrivateRegistry::new(2));
    std::fs::write(user.0.path().join("f.yaml"), "{name: f, hub: {nodes: 1}, clusters: [{name: a}]}").expect("a file");
    user.check("fleet up -f f.yaml --dir one", true, "ready");
    user.check("fleet up -f f.yaml --dir one", false, "the fleet f is already running");
    // As a start leaves it that was killed.
    std::fs::write(user.0.path().join("one/starting"), "").expect("a file");
    user.check("fleet up -f f.yaml --dir one", true, "cleaning up after a previous start");
    user.check("fleet up -f f.yaml --dir two", true, "ready");
    for command in ["clusters", "check", "token list"] {
        user.check(command, false, "this machine knows 2 meshes, and the command names none:\n  --fleet ");
    }
    user.check("fleet status", false, "hint: choose one with --fleet");
}

#[test]
fn a_fleet_starts_in_the_directory_of_the_variable() {
    let user = User(tempfile::tempdir().expect("a directory"), PrivateRegistry::new(1));
    std::fs::write(user.0.path().join("f.yaml"), "{name: f, hub: {nodes: 1}, clusters: [{name: a}]}").expect("a file");

    for line in ["fleet up -f f.yaml", "clusters"] {
        let mut hubctl = Command::new(binaries().join("hubctl"));
        hubctl.args(line.split(' ')).current_dir(&user.0).env("ISTHMUS_FLEETS", user.1.path());
        let output = hubctl.env("ISTHMUS_FLEET", user.0.path().join("one")).output().expect("hubctl runs");
        assert!(output.status.success(), "{line}: {output:?}");
    }
}

#[test]
fn the_reason_why_a_program_ends_is_its_last_output_also_with_backtraces() {
    for program in ["isthmus-hub", "isthmus-agent", "isthmus-gateway", "isthmus-sidecar", "isthmus-dns"] {
        let mut command = Command::new(binaries().join(program));
        command.args(["--config", "/missing/file.yaml"]).env("RUST_BACKTRACE", "1").env("ISTHMUS_LOG", "off");
        let output = command.output().expect("it runs");
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{program}: {stderr}");
        assert!(stderr.starts_with("error: ") && stderr.contains("/missing/file.yaml"), "{program}: {stderr}");
        assert!(stderr.lines().count() <= 2, "the error and its hint; {program}: {stderr}");
    }
}
