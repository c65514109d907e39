//! What differs between Linux, macOS and Windows. `identity::files` protects private files.

use std::fs::File;
use std::io;
use std::net::IpAddr;
#[cfg(unix)]
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::Result;

/// The error for what a build without fleets cannot do.
#[cfg(not(fleets))]
pub(crate) fn needs_linux(what: &str) -> anyhow::Error {
    let hint =
        "use the Linux build of hubctl, for example in a virtual machine; to manage real clusters, pass --context";
    hint::Hint::error(format!("{what} needs Linux"), hint)
}

/// The directory for the user's configuration on `os`, a value of [`std::env::consts::OS`].
pub(crate) fn configuration_directory(os: &str, variable: impl Fn(&str) -> Option<PathBuf>) -> Option<PathBuf> {
    variable("XDG_CONFIG_HOME").or_else(|| match os {
        // Not APPDATA, which Windows may copy to a server, and with it the hub's root key.
        "windows" => variable("LOCALAPPDATA"),
        "macos" => Some(variable("HOME")?.join("Library/Application Support")),
        _ => Some(variable("HOME")?.join(".config")),
    })
}

/// Opens an address in `$BROWSER`, or else in the default browser.
pub(crate) fn open_browser(url: &str) -> io::Result<()> {
    let chosen = std::env::var_os("BROWSER").filter(|name| !name.is_empty());
    let mut command = chosen.map_or_else(default_browser, Command::new);
    // Its own process group keeps the browser open after Ctrl-C.
    #[cfg(unix)]
    command.process_group(0);
    command.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(drop)
}

fn default_browser() -> Command {
    match std::env::consts::OS {
        "macos" => Command::new("open"),
        // Unlike `cmd /c start`, no shell reads the address.
        "windows" => {
            let mut command = Command::new("rundll32");
            command.arg("url.dll,FileProtocolHandler");
            command
        }
        _ => Command::new("xdg-open"),
    }
}

/// Listens from now on for Ctrl-C, and for SIGTERM or Ctrl-Break.
pub(crate) fn interruption() -> io::Result<impl Future<Output = ()>> {
    cfg_select! {
        windows => {
            let mut interrupt = tokio::signal::windows::ctrl_c()?;
            let mut terminate = tokio::signal::windows::ctrl_break()?;
        }
        _ => {
            use tokio::signal::unix::{SignalKind, signal};
            let mut interrupt = signal(SignalKind::interrupt())?;
            let mut terminate = signal(SignalKind::terminate())?;
        }
    }
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}

/// The file whose lock stands for a directory. Windows cannot lock the directory itself.
pub(crate) fn open_for_locking(directory: &Path) -> io::Result<File> {
    if cfg!(windows) {
        File::options().write(true).create(true).truncate(false).open(directory.join(".lock"))
    } else {
        File::open(directory)
    }
}

/// If root has written `file`, gives it and its `parent` to the owner of `directory`.
#[cfg(unix)]
pub(crate) fn give_from_root_to_owner(directory: &Path, [file, parent]: [&Path; 2]) -> io::Result<()> {
    use std::os::unix::fs::{MetadataExt as _, lchown};
    if file.metadata()?.uid() != 0 {
        return Ok(());
    }
    let owner = directory.metadata()?.uid();
    [file, parent].into_iter().try_for_each(|path| lchown(path, Some(owner), None))
}

/// Replaces this process by the same command without the entries of `NO_PROXY` that the Kubernetes client would fail on.
/// Other tools skip them, and empty ones are common: `NO_PROXY=$NO_PROXY,example.com`.
pub(crate) fn clean_no_proxy() -> Result<()> {
    let is_usable = |entry: &&str| {
        let address = entry.split('/').next().unwrap_or_default();
        address.parse::<IpAddr>().is_ok() || entry.parse::<http::Uri>().is_ok_and(|uri| uri.host().is_some())
    };
    for name in ["NO_PROXY", "no_proxy"] {
        let list = std::env::var(name).unwrap_or_default();
        let usable: Vec<&str> = list.split(',').map(str::trim).filter(is_usable).collect();
        if !list.is_empty() && list.trim() != "*" && usable.len() < list.split(',').count() {
            let cleaned =
                if list.split(',').any(|entry| entry.trim() == "*") { "*".to_owned() } else { usable.join(",") };
            let mut command = Command::new(std::env::current_exe()?);
            return Err(exec(command.args(std::env::args_os().skip(1)).env(name, cleaned)).into());
        }
    }
    Ok(())
}

#[cfg(unix)]
fn exec(command: &mut Command) -> io::Error {
    command.exec()
}

/// Windows cannot replace a process, so this one waits and ends with the same code.
#[cfg(windows)]
fn exec(command: &mut Command) -> io::Error {
    match command.status() {
        Ok(status) => std::process::exit(status.code().unwrap_or(1)),
        Err(error) => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_platform_has_its_configuration_directory_unless_one_is_chosen() {
        for (os, usual) in
            [("linux", "HOME/.config"), ("macos", "HOME/Library/Application Support"), ("windows", "LOCALAPPDATA")]
        {
            let unchosen = |name: &str| (name != "XDG_CONFIG_HOME").then(|| name.into());
            assert_eq!(configuration_directory(os, unchosen), Some(usual.into()));
            assert_eq!(configuration_directory(os, |name| Some(name.into())), Some("XDG_CONFIG_HOME".into()));
            assert_eq!(configuration_directory(os, |_| None), None);
        }
    }
}
