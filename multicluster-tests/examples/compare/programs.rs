//! Builds the programs that are measured.

use std::path::PathBuf;
use std::process::Command;

use multicluster_tests::step;

use crate::arguments::{Arguments, Part};
use crate::{report, setup};

pub(crate) const PROXIES: [&str; 2] = ["isthmus-sidecar", "isthmus-gateway"];

/// Tells the process that measures a part the name of the build, which is that of the programs' directory.
pub(crate) const BUILD_VARIABLE: &str = "ISTHMUS_COMPARE_BUILD";

/// Builds the programs, and returns their directory.
pub(crate) fn build_for(arguments: &Arguments) -> PathBuf {
    if arguments.quick {
        return build_only(&PROXIES, "quick");
    }
    if arguments.parts == [Part::Unmeshed] && !arguments.published {
        return build_only(&["isthmus-gateway", "isthmus-agent"], "release");
    }
    // These parts measure only the proxies, so the other programs need no optimisation.
    if matches!(
        arguments.parts[..],
        [Part::Instructions | Part::Incidents | Part::Distance | Part::Databases | Part::Stalls]
    ) && !arguments.published
    {
        return build_only(&PROXIES, "release");
    }

    let release = build_release();
    if !arguments.published {
        return release;
    }
    build(&mut Command::new(report::repository().join("deploy/build.sh")));
    target().join("published")
}

/// Builds every program for release, and returns their directory.
fn build_release() -> PathBuf {
    step("programs");
    build(cargo_build().args(["--release", "--bins"]).args(setup::EXAMPLES.map(|name| format!("--example={name}"))));
    target().join("release")
}

/// Builds some programs with a profile, and returns a directory with them and the dev build's other programs.
fn build_only(programs: &[&str], profile: &str) -> PathBuf {
    step("programs");
    build(cargo_build().arg("--bins"));
    build(cargo_build().args(["--profile", profile]).args(programs.iter().map(|name| format!("--bin={name}"))));
    let directory = target().join(profile).join(profile);
    // It is missing in the first run.
    let _removed = std::fs::remove_dir_all(&directory);
    std::fs::create_dir(&directory).expect("a directory");
    for name in fleet::handle::BINARIES.iter().chain(&["hubctl", "isthmus-wan"]) {
        let profile = if programs.contains(name) { profile } else { "debug" };
        // Not a symbolic link: hubctl looks for the other programs next to its real path.
        std::fs::hard_link(target().join(profile).join(name), directory.join(name)).expect("the program is built");
    }
    directory
}

/// Cargo's target directory.
pub(crate) fn target() -> PathBuf {
    // target/<profile>/examples/<this>
    std::env::current_exe().expect("the path of this").ancestors().nth(3).expect("a target directory").to_owned()
}

fn cargo_build() -> Command {
    let mut cargo = fleet::executable::cargo();
    cargo.arg("build").current_dir(report::repository());
    cargo
}

fn build(cargo: &mut Command) {
    assert!(cargo.status().expect("cargo runs").success(), "the programs do not build");
}
