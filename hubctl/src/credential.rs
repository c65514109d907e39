//! The operator's credential file. The shared one is renewed when it is used.

use std::path::Path;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::{Code, Expiry, HubClient, OperatorCredential, RootDirectory, RootError};
use hub_state::{Operator, ROOT_HOLDER};
use mesh::model::CredentialName;

use crate::output::note;

/// The next command tries again, so a hub that is down must not hold this one up for long.
const RENEWAL_DEADLINE: Duration = Duration::from_secs(4);
const REISSUE: &str = "reissue it with `hubctl hub reissue --dir <directory of hub init>`";
const ASK_FOR_NEW: &str =
    "ask an administrator for a new one, or run `hubctl --operator <hub directory> credential create`";
/// How long before the end of a named credential warnings begin.
pub(crate) const WARNING_PERIOD: Duration = Duration::from_secs(7 * 86_400);

/// Reads a credential that has not expired. The hub would only end the handshake.
pub(crate) fn load(path: &Path) -> Result<OperatorCredential> {
    let credential = OperatorCredential::load(path)?;
    if Expiry::of(credential.not_after()?, SystemTime::now()) == Expiry::Passed {
        let hint = if name_of(&credential).is_some() { ASK_FOR_NEW } else { REISSUE };
        return Err(Hint::error(format!("the operator's credential {} has expired", path.display()), hint));
    }
    Ok(credential)
}

/// The name of a named credential.
pub(crate) fn name_of(credential: &OperatorCredential) -> Option<CredentialName> {
    match Operator::of(&credential.id().ok()?, &credential.mesh_id)? {
        Operator::Named(name) => Some(name),
        Operator::Shared | Operator::RootHolder => None,
    }
}

/// A credential from the root's key in a hub directory, with the addresses of `like`. It cannot be revoked, so it must
/// never be stored.
pub(crate) fn of_root_holder(directory: &Path, like: &OperatorCredential) -> Result<OperatorCredential> {
    match RootDirectory::new(directory, &like.mesh_id).issue_as(ROOT_HOLDER, like) {
        Err(RootError::Missing { .. }) => Err(Hint::error(
            format!("{} does not have the hub's root", directory.display()),
            "pass --operator a credential file, or the directory from `hubctl hub init` or `hubctl install hub`",
        )),
        issued => Ok(issued?),
    }
}

/// A client for a command that works on the hub directory, even if its credential is revoked or has expired. The shared
/// identity comes first, because it needs no root key.
pub(crate) async fn client_or_root_holder(credential: &OperatorCredential, directory: &Path) -> Result<HubClient> {
    // The operator may keep the root's key elsewhere.
    let fresh = RootDirectory::new(directory, &credential.mesh_id).issue_operator(credential);
    let hub = fresh.as_ref().unwrap_or(credential).client()?;
    match hub.status().await {
        Err(error) if error.code() == Some(Code::PermissionDenied) => {
            Ok(of_root_holder(directory, credential)?.client()?)
        }
        status => Ok(status.map(|_| hub)?),
    }
}

/// Replaces the file, or what it links to.
pub(crate) fn replace(path: &Path, credential: &OperatorCredential) -> Result<()> {
    let target = path.canonicalize().with_context(|| format!("{} cannot be found", path.display()))?;
    Ok(credential.save(&target)?)
}

/// Renews the credential if that is due, and warns if its end is near all the same. It fails no command.
pub(crate) async fn maintain(path: &Path) {
    let Ok(credential) = load(path) else { return };
    let Ok(not_after) = credential.not_after() else { return };
    let now = SystemTime::now();
    if let Some(name) = name_of(&credential) {
        if not_after < now + WARNING_PERIOD {
            let time = humantime::format_rfc3339_seconds(not_after);
            note(&format!("warning: the credential {name} expires at {time}; {ASK_FOR_NEW}"));
        }
        return;
    }
    let expiry = Expiry::of(not_after, now);
    if expiry == Expiry::Distant {
        return;
    }
    match renew(path, &credential).await {
        Ok(()) => note(&format!("renewed the operator's credential {}", path.display())),
        Err(error) if expiry >= Expiry::Near => {
            let days = not_after.duration_since(now).unwrap_or_default().as_secs() / 86_400;
            note(&format!("warning: the operator's credential expires in {days} d and was not renewed: {error}"));
        }
        Err(_) => {}
    }
}

async fn renew(path: &Path, credential: &OperatorCredential) -> Result<()> {
    // First, so that the hub does not count on a certificate that nobody can keep.
    let unwritable = || {
        format!(
            "{} cannot be replaced\nhint: create a new credential with `hubctl hub reissue --out FILE`",
            path.display()
        )
    };
    replace(path, credential).with_context(unwritable)?;
    let renewed = credential.renewed(&credential.client()?.with_deadline(RENEWAL_DEADLINE)).await?;
    let is_longer = renewed.not_after()? > credential.not_after()?;
    anyhow::ensure!(is_longer, "the hub's root expires at the same time\nhint: run `hubctl hub rotate-root`");
    // A rotation may have replaced the file meanwhile.
    let stored = OperatorCredential::load(path)?;
    if stored.cert_pem == credential.cert_pem {
        let next = OperatorCredential { cert_pem: renewed.cert_pem, key_pem: renewed.key_pem, ..stored };
        replace(path, &next).with_context(unwritable)?;
    }
    Ok(())
}
