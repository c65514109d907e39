//! The credential that `machine join` uses in place of a token.

use std::fs::File;
use std::io::{ErrorKind, Read as _};
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::OperatorCredential;

use crate::cli::JoinMachine;
use crate::output::note;

/// The environment variable that tells `hubctl` to read the credential from standard input. Root sets it when it
/// repeats the command as the directory's owner, who may not be allowed to open the file.
const ON_STDIN_VARIABLE: &str = "ISTHMUS_MACHINE_CREDENTIAL_ON_STDIN";
const FILE_MAX: u64 = 1024 * 1024;

pub(super) fn read(path: &Path) -> Result<OperatorCredential> {
    let mut bytes = Vec::new();
    let read = match is_on_stdin() {
        true => std::io::stdin().take(FILE_MAX).read_to_end(&mut bytes),
        false => File::open(path).and_then(|file| file.take(FILE_MAX).read_to_end(&mut bytes)),
    };

    let hint = "use the file that `hubctl credential create --names` wrote";
    read.map_err(|error| Hint::error(format!("--credential: cannot read {}: {error}", path.display()), hint))?;

    let text = text_file::decode(&bytes).with_context(|| format!("--credential: cannot read {}", path.display()))?;
    identity::versioned::decode(text.as_bytes())
        .map_err(|_| Hint::error(format!("--credential: {} is not a credential", path.display()), hint))
}

/// Passes the credential file as standard input to a command that runs as another user. If the file cannot be opened,
/// that command reports the error when it needs the file.
pub(super) fn hand_to(as_owner: &mut Command, options: &JoinMachine) {
    if let Some(file) = options.credential.as_ref().and_then(|path| File::open(path).ok()) {
        as_owner.stdin(file).env(ON_STDIN_VARIABLE, "1");
    }
}

/// Deletes the credential file if `--delete-credential` is given. The machine has joined by now, so a failure is only a
/// warning.
///
/// The file is kept if the machine `was_member` before this command, because nothing has then shown that the file is a
/// credential for sites.
pub(super) fn delete_if_asked(options: &JoinMachine, was_member: bool) {
    let Some(path) = options.credential.as_ref().filter(|_| options.delete_credential && !is_on_stdin()) else {
        return;
    };

    if was_member {
        if path.exists() {
            note(&format!("warning: {} is not deleted, because the machine had joined already", path.display()));
        }
    } else if let Some(error) = std::fs::remove_file(path).err().filter(|error| error.kind() != ErrorKind::NotFound) {
        note(&format!(
            "warning: cannot delete {}: {error}\nhint: it can admit other sites, so delete it",
            path.display()
        ));
    }
}

fn is_on_stdin() -> bool {
    std::env::var_os(ON_STDIN_VARIABLE).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::describe;

    #[test]
    fn a_credential_is_read_however_it_was_saved() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let credential = serde_json::json!({
            "mesh_id": "demo", "hub_trust_domain": "hub.demo", "hub_roots_pem": "", "cert_pem": "", "key_pem": "a\nb",
            "api_addresses": [], "join_addresses": [],
        });
        for bytes in text_file::testing::saved_forms(&format!("{credential:#}")) {
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(read(file.path()).unwrap().key_pem, "a\nb");
        }

        std::fs::write(&file, b"{\n\xfc").unwrap();
        let expected = format!("{}: line 2 is not UTF-8\nhint: save the file as UTF-8", file.path().display());
        assert!(describe(&read(file.path()).unwrap_err()).ends_with(&expected));
    }
}
