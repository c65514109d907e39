//! A command acts on the target that its options name, or refuses them.

use std::path::Path;
use std::process::Command;

use serde_json::json;

/// Runs a command that must fail, in a home directory of its own, and returns its standard error.
fn fails(home: &Path, line: &str) -> String {
    let (is_success, stderr) = run(home, line);
    assert!(!is_success, "{line}");
    stderr
}

fn run(home: &Path, line: &str) -> (bool, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hubctl"));
    command.args(line.split(' ')).current_dir(home).env_clear().env("HOME", home).env("XDG_CONFIG_HOME", home);
    let output = command.output().expect("hubctl runs");
    (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
}

/// Writes the files that `install hub --context NAME --mesh-id NAME` leaves.
fn install_hub(home: &Path, name: &str, port: u16) {
    let member = format!("1=127.0.0.1:{port},127.0.0.1:{}", port + 1);
    let (is_success, stderr) = run(home, &format!("hub init --mesh-id {name} --dir isthmus/{name} --member {member}"));
    assert!(is_success, "{stderr}");
    let record = json!({
        "context": name, "clusterUid": "1", "meshId": name, "image": "a", "serviceType": "node-port", "voters": [],
    });
    std::fs::write(home.join("isthmus").join(name).join("installation.json"), record.to_string()).expect("written");
}

#[test]
fn a_context_selects_its_hub_and_no_other() {
    let home = tempfile::tempdir().unwrap();
    let home = home.path();
    install_hub(home, "live", 1);
    for line in ["hub backup b", "hub remove 2", "hub add", "drain east", "token create --cluster a"] {
        let stderr = fails(home, &format!("{line} --context drill"));
        assert!(
            stderr.contains("which mesh --context drill belongs to") && !stderr.contains("acting on"),
            "{line}: {stderr}"
        );
    }
    install_hub(home, "drill", 3);
    assert!(fails(home, "hub restore missing --context drill").contains("acting on mesh drill"));
    let stderr = fails(home, "clusters --context drill --operator isthmus/live/operator.json");
    assert!(stderr.contains("--operator and --context drill belong to different meshes"), "{stderr}");
}

#[cfg(fleets)]
#[test]
fn two_directories_for_one_fleet_are_refused() {
    let home = tempfile::tempdir().unwrap();
    for line in ["--fleet a fleet up -f none --dir b", "fleet down b --fleet a"] {
        assert!(fails(home.path(), line).contains("--fleet names another target"), "{line}");
    }
}

#[test]
fn a_dash_is_never_the_name_of_a_new_file() {
    let home = tempfile::tempdir().unwrap();
    for line in ["hub backup -", "hub reissue --out -", "bug-report --context a --file -", "demo --json -"] {
        assert!(fails(home.path(), line).contains("standard output"), "{line}");
    }
}
