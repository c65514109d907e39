//! Private files on Windows. `icacls` sets the access list, because the system's API needs unsafe code.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::Path;
use std::process::Command;

use winsafe::{ConvertSidToStringSid, HPROCESS, SysResult, TokenInfo, co};

/// Opens a file, and replaces its inherited permissions by access for the current user alone.
pub fn open_private(path: &Path, options: &mut OpenOptions) -> io::Result<File> {
    // Without sharing, nobody can open it for reading before its access list has changed.
    let file = options.share_mode(0).open(path)?;
    let sid = own_sid().map_err(|error| io::Error::other(format!("cannot identify the current user: {error}")))?;
    let grant = format!("*{sid}:F");
    let mut icacls = Command::new(format!(r"{}\System32\icacls.exe", variable("SystemRoot")?));
    let output = icacls.arg(std::path::absolute(path)?).args(["/inheritance:r", "/grant:r", &grant]).output()?;
    if !output.status.success() {
        let why = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(format!("cannot protect the file: {}\nhint: use an NTFS volume", why.trim())));
    }
    Ok(file)
}

/// Does nothing: the standard library cannot sync a directory on Windows.
pub fn sync_directory(_path: &Path) -> io::Result<()> {
    Ok(())
}

/// The account of this process. `USERDOMAIN` and `USERNAME` can name another account, or none.
fn own_sid() -> SysResult<String> {
    let token = HPROCESS::GetCurrentProcess().OpenProcessToken(co::TOKEN::QUERY)?;
    let TokenInfo::User(user) = token.GetTokenInformation(co::TOKEN_INFORMATION_CLASS::User)? else {
        return Err(co::ERROR::INVALID_SID);
    };
    ConvertSidToStringSid(user.User.Sid().ok_or(co::ERROR::INVALID_SID)?)
}

fn variable(name: &str) -> io::Result<String> {
    std::env::var(name).map_err(|error| io::Error::other(format!("cannot protect the file: {name}: {error}")))
}
