//! The directory with the hub's root, locked for one command, and the operator's credential that goes with it.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::{HubClient, OperatorCredential, RootDirectory};
use identity::files;

use crate::cli::RootOptions;
use crate::context::Context;
use crate::credential;
use crate::kubernetes::home::{Home, OPERATOR, RETIRED_ROOTS};

pub(super) struct Authority {
    pub(super) directory: RootDirectory,
    pub(super) operator_file: PathBuf,
    /// Only its mesh and addresses are used, so it may have expired.
    pub(super) operator: OperatorCredential,
    _lock: File,
}

impl Authority {
    pub(super) fn find(context: &Context, options: RootOptions) -> Result<Self> {
        if let Some(directory) = options.dir {
            return Self::open(&directory, context.named_credential().map(Path::to_owned));
        }
        let file = std::path::absolute(context.operator_file()?)?;
        let home = Home::at(file.with_file_name("")).original()?;
        Self::open(home.path(), Some(file))
    }

    /// Without `operator_file`, the credential is that in the directory. So it is for a named one, which these commands
    /// would overwrite with the shared credential.
    pub(super) fn open(path: &Path, operator_file: Option<PathBuf>) -> Result<Self> {
        let is_named = |file: &Path| OperatorCredential::load(file).is_ok_and(|it| credential::name_of(&it).is_some());
        let operator_file = operator_file.filter(|file| !file.is_dir() && !is_named(file));
        let operator_file = operator_file.unwrap_or_else(|| path.join(OPERATOR));
        if !operator_file.exists() && !path.join("ca").exists() {
            let hint = "pass the directory from `hubctl hub init` or `hubctl install hub` with --dir";
            return Err(Hint::error(format!("{} is not a hub directory", path.display()), hint));
        }
        let operator = OperatorCredential::load(&operator_file)?;
        let lock =
            crate::os::open_for_locking(path).with_context(|| format!("--dir: {} cannot be opened", path.display()))?;
        // A file system that has no locks is not an error.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            return Err(Hint::error(
                format!("another hubctl is using {}", path.display()),
                "wait for the other command to finish",
            ));
        }
        Ok(Self { directory: RootDirectory::new(path, &operator.mesh_id), operator_file, operator, _lock: lock })
    }

    /// A new credential from the root that issues now.
    pub(super) fn credential(&self) -> Result<OperatorCredential> {
        Ok(self.directory.issue_operator(&self.operator)?)
    }

    /// A hub client with an operator credential issued by this root.
    pub(super) async fn client(&self) -> Result<HubClient> {
        credential::client_or_root_holder(&self.credential()?, self.directory.path()).await
    }

    /// Stores an operator credential issued by this root.
    pub(super) fn replace_credentials(&self) -> Result<()> {
        self.store_credential(&self.credential()?)
    }

    /// Replaces the credential in use and, if that is another file, the one in the directory.
    pub(super) fn store_credential(&self, issued: &OperatorCredential) -> Result<()> {
        let own = self.directory.path().join(OPERATOR);
        if own != self.operator_file && own.exists() {
            credential::replace(&own, issued)?;
        }
        credential::replace(&self.operator_file, issued)
    }

    /// Hashes of the roots that rotations have ended, oldest first.
    pub(super) fn retired_roots(&self) -> Result<Vec<String>> {
        Home::at(self.directory.path().to_owned()).retired_roots()
    }

    pub(super) fn record_retired(&self, hash: String) -> Result<()> {
        let all = hub_client::distinct(self.retired_roots()?.iter().chain([&hash]));
        Ok(files::write_private(&self.directory.path().join(RETIRED_ROOTS), (all.join("\n") + "\n").as_bytes())?)
    }
}
