//! The running executable, and the cargo that started it.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

/// The path of the running executable. If a build or an upgrade has replaced the file, this is the new file.
pub fn own_path() -> Result<PathBuf> {
    let path = std::env::current_exe().context("the path of the running executable is unknown")?;
    Ok(if path.exists() { path } else { without_deleted_mark(&path).to_owned() })
}

/// The directory of the programs that were built or installed with the running executable.
pub fn own_directory() -> Result<PathBuf> {
    programs_of(&own_path()?).map(Path::to_owned).context("the running executable has no directory")
}

/// Cargo keeps programs in `<profile>`, examples in `<profile>/examples`, and tests in `<profile>/build/<package>/<hash>/out`.
fn programs_of(executable: &Path) -> Option<&Path> {
    let directory = executable.parent()?;
    match directory.ancestors().nth(3) {
        Some(build) if directory.ends_with("out") && build.ends_with("build") => build.parent(),
        _ if directory.ends_with("examples") => directory.parent(),
        _ => Some(directory),
    }
}

/// Linux appends this mark to the path of an executable whose file was replaced.
fn without_deleted_mark(path: &Path) -> &Path {
    path.as_os_str().as_bytes().strip_suffix(b" (deleted)").map_or(path, |bytes| Path::new(OsStr::from_bytes(bytes)))
}

/// Cargo, as if it were started from the user's shell.
///
/// Cargo passes the running package's description to the programs that it runs. Build scripts such as that of `ring`
/// watch these variables, so a cargo that inherited them would compile again everything that depends on TLS.
pub fn cargo() -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(describes_package)) {
        command.env_remove(name);
    }
    command
}

fn describes_package(variable: &str) -> bool {
    variable == "OUT_DIR" || ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|prefix| variable.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_executable_keeps_its_path() {
        for path in ["/t/hubctl (deleted)", "/t/hubctl"] {
            assert_eq!(without_deleted_mark(Path::new(path)), Path::new("/t/hubctl"));
        }
    }

    #[test]
    fn tests_and_examples_find_the_programs_of_their_profile() {
        for executable in ["hubctl", "examples/compare", "build/isthmus-hub/0f/out/hub-0f"] {
            let profile = Path::new("/target/debug");
            assert_eq!(programs_of(&profile.join(executable)), Some(profile), "{executable}");
        }
    }

    #[test]
    fn cargo_inherits_the_settings_of_the_user_but_not_the_running_package() {
        let command = cargo();
        let removed: Vec<_> = command.get_envs().map(|(name, _)| name).collect();
        for name in ["CARGO_MANIFEST_DIR", "CARGO_PKG_NAME", "CARGO_PKG_VERSION_MAJOR"] {
            assert!(removed.contains(&OsStr::new(name)), "{name} is not among {removed:?}");
        }
        assert!(!["CARGO_TARGET_DIR", "CARGO_HOME", "CARGO_INCREMENTAL"].into_iter().any(describes_package));
    }
}
