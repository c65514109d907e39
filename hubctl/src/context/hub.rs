//! The hub of a command's mesh.

use std::path::{Path, PathBuf};

use anyhow::Result;
use hint::Hint;
use hub_client::{HubClient, OperatorCredential};

use super::Context;
use super::options::ENV_OPERATOR;
use crate::credential;
use crate::hub_nodes::connection::Connection;
use crate::hub_nodes::histories::Histories;
use crate::installation::fleet;
use crate::kubernetes::home::Home;
use crate::output::note;
use crate::selection::{Clusters, Part};

impl Context {
    /// A client of the hub that acts as the operator.
    pub(crate) fn hub(&self) -> Result<HubClient> {
        let credential = self.operator()?;
        self.connection.get().map_or_else(|| Ok(credential.client()?), |it| Ok(it.client.clone()))
    }

    /// Like `hub`, for a command that does not always need the hub. Fails if it may not write there.
    pub(crate) async fn hub_for_changes(&self) -> Result<HubClient> {
        self.check_history(true).await?;
        self.hub()
    }

    /// The histories with which the hub's nodes have answered.
    pub(crate) fn histories(&self) -> Histories {
        self.connection.get().map(|it| it.histories.clone()).unwrap_or_default()
    }

    /// The history that `--history` has chosen.
    pub(crate) fn chosen_history(&self) -> Option<&str> {
        self.options.history.as_deref()
    }

    /// Fails if a change would go to a history that the user has not chosen. A credential that cannot be used is left for
    /// the command to report.
    pub(super) async fn check_history(&self, is_change: bool) -> Result<()> {
        let Ok(Connection { histories, .. }) = self.connect().await else { return Ok(()) };
        match histories.counting(self.chosen_history()) {
            Ok(_) => Ok(()),
            Err(Hint { message, hint }) if !is_change && self.chosen_history().is_none() => {
                note(&format!("warning: {message}\nhint: {hint}"));
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }

    pub(super) async fn connect(&self) -> Result<&Connection> {
        let connect = async || Connection::open(self.read_operator()?.client()?, self.chosen_history()).await;
        self.connection.get_or_try_init(connect).await
    }

    /// The operator's credential.
    pub(crate) fn operator(&self) -> Result<OperatorCredential> {
        if self.hub_directory().is_none() && self.piped_credential.is_none() {
            let path = self.operator_file()?;
            self.used_credential.get_or_init(|| path);
        }
        self.read_operator()
    }

    /// Like `operator`, but the credential is not renewed after the command.
    pub(crate) fn read_operator(&self) -> Result<OperatorCredential> {
        let path = self.operator_file()?;
        match (self.hub_directory(), self.piped_credential.as_ref().filter(|_| self.named_credential().is_some())) {
            (Some(directory), _) => {
                credential::of_root_holder(directory.original()?.path(), &OperatorCredential::load(&path)?)
            }
            (None, Some(piped)) => Ok(piped.clone()),
            (None, None) => credential::load(&path),
        }
    }

    /// The credential file that [`Self::operator`] has read.
    pub(crate) fn used_credential(&self) -> Option<&Path> {
        self.used_credential.get().map(PathBuf::as_path)
    }

    /// The path in `--operator` or its variable, unless that belongs to another mesh.
    pub(crate) fn named_credential(&self) -> Option<&Path> {
        let selected = self.mesh.as_ref().ok()?.credential.as_deref()?;
        self.clues
            .iter()
            .any(|clue| matches!(&clue.part, Part::Credential(path) if path == selected))
            .then_some(selected)
    }

    fn hub_directory(&self) -> Option<Home> {
        self.named_credential().filter(|path| path.is_dir()).map(|path| Home::at(path.to_owned()))
    }

    /// The file of the operator's credential.
    pub(crate) fn operator_file(&self) -> Result<PathBuf> {
        if let Some(directory) = self.hub_directory() {
            return Ok(directory.operator());
        }

        let mesh = self.mesh()?;
        if let Clusters::Fleet(directory) = &mesh.clusters
            && mesh.credential.is_none()
        {
            fleet::open(Some(directory))?;
        }
        mesh.credential.clone().ok_or_else(|| self.no_credential())
    }

    fn no_credential(&self) -> anyhow::Error {
        let hint = format!("pass the operator's credential with --operator or {ENV_OPERATOR}");
        match self.clues.iter().rfind(|clue| !matches!(clue.part, Part::Credential(_))) {
            Some(clue) if clue.identity.is_known() => Hint::error(
                format!("no hub found: this machine has no credential for the mesh of {}", clue.source),
                hint,
            ),
            Some(clue) => Hint::error(
                format!("no hub found: cannot tell which mesh {} belongs to", clue.source),
                format!("check that it is a member and can be read, or {hint}"),
            ),
            None => Hint::error(
                "no hub found: no fleet is running, and no hub was installed from this machine",
                format!("{hint}, start a fleet, or install a hub"),
            ),
        }
    }
}
