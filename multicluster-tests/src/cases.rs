//! The directories of `cases/`: small inputs of users, each with a script that succeeds if the product is right.

use std::process::Command;

use crate::{binaries, require_tool, search_path, texts};

/// Runs every case that needs network namespaces, or every other one, and fails with what the wrong ones saw.
pub fn assert_cases(with_namespaces: bool) {
    for tool in ["curl", "dig", "openssl", "python3"] {
        require_tool(tool);
    }
    let path = format!("{}:{}", binaries().display(), search_path());
    let (mut right, mut wrong) = (0, Vec::new());
    for case in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/cases")).expect("the cases") {
        let case = case.expect("a case").path();
        let fleet = std::fs::read_to_string(case.join("fleet.yaml")).unwrap_or_default();
        if fleet.contains("ground: netns") != with_namespaces {
            continue;
        }
        let output = Command::new("bash").arg(case.join("run.sh")).env("PATH", &path).output().expect("bash runs");
        match output.status.success() {
            true => right += 1,
            false => wrong.push((case, texts(&output))),
        }
    }
    assert!(right > 0 && wrong.is_empty(), "{right} are right, but not {wrong:#?}");
}
