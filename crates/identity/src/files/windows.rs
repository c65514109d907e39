//! Private files on Windows. The system's own tools set the access list, because its API needs unsafe code.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Opens a file, and replaces its inherited permissions by access for the current user alone.
pub fn open_private(path: &Path, options: &mut OpenOptions) -> io::Result<File> {
    // Without sharing, nobody can open it for reading before its access list has changed.
    let file = options.share_mode(0).open(path)?;
    let grant = format!("*{}:F", user_sid()?);
    run(system_tool("icacls.exe")?.arg(std::path::absolute(path)?).args(["/inheritance:r", "/grant:r", &grant]))?;
    Ok(file)
}

/// Does nothing: the standard library cannot sync a directory on Windows.
pub fn sync_directory(_path: &Path) -> io::Result<()> {
    Ok(())
}

fn user_sid() -> io::Result<String> {
    // The output is `"domain\user","S-1-5-..."`.
    let line = run(system_tool("whoami.exe")?.args(["/user", "/fo", "csv", "/nh"]))?;
    let sid = line.rsplit('"').nth(1).filter(|sid| sid.starts_with("S-1-"));
    sid.map(str::to_owned).ok_or_else(|| io::Error::other(format!("whoami printed no SID: {line}")))
}

/// By its full path, because Git for Windows puts another `whoami` on the PATH.
fn system_tool(name: &str) -> io::Result<Command> {
    let root = std::env::var_os("SystemRoot").ok_or_else(|| io::Error::other("SystemRoot is not set"))?;
    Ok(Command::new(PathBuf::from(root).join("System32").join(name)))
}

fn run(command: &mut Command) -> io::Result<String> {
    let output = command.output()?;
    if !output.status.success() {
        let why = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(format!("cannot protect the file: {}\nhint: use an NTFS volume", why.trim())));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
