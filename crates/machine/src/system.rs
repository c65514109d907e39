//! What a machine needs from Linux and systemd.

use std::ffi::OsString;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use hint::Hint;
use rustix::process::{Signal, geteuid, getppid, set_parent_process_death_signal};

use crate::directory::Directory;

/// Tells a child the process ID of its supervisor.
pub(crate) const SUPERVISOR_VARIABLE: &str = "ISTHMUS_SUPERVISOR_PID";
/// The unit of the package `isthmus`.
const UNIT: &str = "isthmus-machine";
/// The package creates it for the unit's user.
const UNIT_DIRECTORY: &str = "/var/lib/isthmus/machine";

/// The directory of the systemd unit.
pub fn unit_directory() -> Result<Directory> {
    if !Path::new(UNIT_DIRECTORY).exists() {
        return Err(Hint::error(
            format!("{UNIT_DIRECTORY} does not exist"),
            "install the package `isthmus`, or omit --systemd",
        ));
    }
    Directory::new(UNIT_DIRECTORY)
}

/// The directory for running in the foreground.
pub fn user_directory() -> Result<Directory> {
    let state = std::env::var_os("XDG_STATE_HOME").filter(|path| !path.is_empty()).map(PathBuf::from);
    let state = state.or_else(|| Some(std::env::home_dir()?.join(".local/state")));
    Directory::new(
        state.ok_or_else(|| Hint::error("there is no home directory", "pass --dir"))?.join("isthmus/machine"),
    )
}

/// The user's directory, unless only the unit's has joined a mesh.
pub fn joined_directory() -> Result<Directory> {
    match (user_directory(), unit_directory()) {
        (own, Ok(of_unit)) if of_unit.has_joined() && !own.as_ref().is_ok_and(Directory::has_joined) => Ok(of_unit),
        (own, _) => own,
    }
}

/// If root works on another user's directory, makes a command for that user, who must be able to read the files that it writes.
pub fn as_owner(directory: &Directory, program: &Path) -> Result<Option<Command>> {
    let owner = directory.path().metadata().ok().filter(|it| it.uid() != geteuid().as_raw());
    let Some(owner) = owner else { return Ok(None) };
    if !geteuid().is_root() {
        let message = format!("{} belongs to another user", directory.path().display());
        return Err(Hint::error(message, "run the command with sudo, or pass --dir"));
    }
    let mut command = Command::new(program);
    command.uid(owner.uid()).gid(owner.gid());
    Ok(Some(command))
}

/// Starts the unit now and at each boot, or stops doing so. It does nothing for other directories.
pub fn set_unit_enabled(directory: &Directory, is_enabled: bool) -> Result<()> {
    if directory.path() != Path::new(UNIT_DIRECTORY) {
        return Ok(());
    }
    let verb = if is_enabled { "enable" } else { "disable" };
    let status =
        Command::new("systemctl").args([verb, "--now", "--quiet", UNIT]).status().context("cannot run systemctl")?;
    match status.success() {
        true => Ok(()),
        false => {
            Err(Hint::error(format!("`systemctl {verb} --now {UNIT}` failed"), format!("see `journalctl -u {UNIT}`")))
        }
    }
}

/// Replaces this process by a program that gets SIGTERM when the thread that started it ends. A killed supervisor would
/// otherwise leave processes that hold its ports.
pub fn exec_child(program: &Path, arguments: &[OsString]) -> Result<std::convert::Infallible> {
    set_parent_process_death_signal(Some(Signal::TERM))?;

    // No signal comes for a parent that has ended before that call.
    if let Ok(supervisor) = std::env::var(SUPERVISOR_VARIABLE) {
        ensure!(getppid().is_some_and(|it| it.as_raw_nonzero().to_string() == supervisor), "the supervisor has ended");
    }

    Err(Command::new(program).args(arguments).exec()).with_context(|| format!("cannot run {}", program.display()))
}
