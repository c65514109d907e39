//! When the stored profile of the proxies counts as stale, in a workspace with two empty proxies.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::sources::root;

const WORKSPACE: &str = "\
[workspace]
resolver = '3'
members = ['gateway', 'hub', 'sidecar']

[workspace.package]
version = '1.0.0'

[profile.release]
codegen-units = 1
";

/// Runs shell commands with the functions of `deploy/profile/common.sh`.
fn run(workspace: &Path, commands: &str) -> String {
    let script = format!("cargo generate-lockfile --quiet --offline; . \"$0\"; {commands}");
    let mut bash = Command::new("bash");
    bash.args(["-euo", "pipefail", "-c", &script]).arg(root().join("deploy/profile/common.sh"));

    let output = bash.current_dir(workspace).output().expect("bash runs");
    assert!(output.status.success(), "{commands}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

fn create_workspace(directory: &Path) {
    for name in ["gateway", "hub", "sidecar"] {
        let manifest = format!("[package]\nname = 'isthmus-{name}'\nversion.workspace = true\nedition = '2024'\n");
        fs::create_dir_all(directory.join(name).join("src")).expect("a directory");
        fs::write(directory.join(name).join("Cargo.toml"), manifest).expect("a file");
        fs::write(directory.join(name).join("src/main.rs"), "fn main() {}\n").expect("a file");
    }
    fs::write(directory.join("Cargo.toml"), WORKSPACE).expect("a file");
}

#[test]
fn a_profile_fits_any_checkout_until_the_proxies_change() {
    let temporary = tempfile::tempdir().unwrap();
    let recorded = temporary.path().join("recorded");
    create_workspace(&recorded);
    assert_eq!(run(&recorded, "profile_state"), "missing");
    run(&recorded, r#"mkdir -p deploy/profile; touch "$profile"; digests >"$recorded_from""#);

    let checkout = temporary.path().join("another checkout (2)");
    fs::rename(&recorded, &checkout).unwrap();
    let state_after = |change| {
        run(&checkout, change);
        run(&checkout, "profile_state")
    };
    assert_eq!(state_after("echo 'fn new() {}' >>hub/src/main.rs"), "current");
    assert_eq!(state_after("echo 'fn new() {}' >>sidecar/src/main.rs"), "older");
    assert_eq!(state_after("sed -i 's/1.0.0/1.0.1/' Cargo.toml"), "unusable");
    assert_eq!(state_after("sed -i 's/1.0.1/1.0.0/' Cargo.toml"), "older");
    assert_eq!(state_after("echo 'opt-level = 2' >>Cargo.toml"), "unusable");
}
