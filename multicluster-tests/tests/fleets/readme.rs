//! The commands of the README's "Go on playing", typed in order as they stand there.

use std::path::Path;
use std::process::{Command, Stdio};

use multicluster_tests::binaries;

/// The first shell block below a heading.
fn block<'a>(page: &'a str, heading: &str) -> &'a str {
    let section = page.split(heading).nth(1).expect("the heading is there");
    section.split("```sh\n").nth(1).and_then(|rest| rest.split("```").next()).expect("a shell block")
}

#[test]
fn the_commands_to_play_with_work_in_order_and_end_as_they_began() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace");
    let page = std::fs::read_to_string(root.join("README.md")).expect("the README");
    let registry = tempfile::tempdir().expect("a directory");
    // The build is that of this test; everything else is typed as it stands.
    let typed = block(&page, "\n## Go on playing\n").lines().filter(|line| !line.starts_with("cargo build"));
    let script = typed.collect::<Vec<_>>().join("\n");
    assert!(script.contains("fleet up") && script.ends_with("hubctl fleet down"), "{script}");
    let path = format!("{}:{}", binaries().display(), std::env::var("PATH").expect("a PATH"));
    let run = |script: &str| {
        let mut shell = Command::new("bash");
        shell.args(["-euxc", script]).current_dir(root).env("PATH", &path).env("ISTHMUS_FLEETS", registry.path());
        // The trace says when each command began.
        shell
            .env("PS4", "+ $SECONDS s: ")
            .env_remove("ISTHMUS_FLEET")
            .env_remove("ISTHMUS_OPERATOR")
            .stdin(Stdio::null());
        shell.output().expect("bash runs")
    };
    let output = run(&script);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (stdout, stderr) = (text(&output.stdout), text(&output.stderr));
    if !output.status.success() {
        run("hubctl fleet down");
    }
    assert!(output.status.success(), "{}\n{stdout}\n{stderr}", output.status);
    assert_eq!(stdout.matches("\"cluster\":\"west\"").count(), 3, "three calls are answered by west:\n{stdout}");
    assert!(stderr.contains("no findings"), "{stderr}");
    let left = run("hubctl fleet list -o json");
    assert_eq!(text(&left.stdout).trim(), "[]", "nothing is left behind");
}
