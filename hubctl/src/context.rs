//! The context of a command: its one mesh, and the only way to that mesh's hub and clusters.

mod clusters;
mod hub;
pub(crate) mod options;

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use anyhow::Result;
use hint::Hint;
use hub_client::OperatorCredential;
use tokio::sync::OnceCell;

use self::options::GlobalOptions;
use crate::access::{Access, ClusterUse, Subject};
use crate::cli::Command;
use crate::hub_nodes::connection::Connection;
use crate::installation::{Installation, fleet};
use crate::output::Format;
use crate::selection::{self, Clue, Clusters, Identity, Mesh, Origin, Part, clues, known};

/// What a command works with. Clones share what has been read.
#[derive(Clone)]
pub(crate) struct Context {
    pub(crate) output: Format,
    options: GlobalOptions,
    cluster_use: ClusterUse,
    clues: Vec<Clue>,
    known: Vec<Mesh>,
    /// The error is kept for later, because some commands have a result without a mesh.
    mesh: Result<Mesh, Hint>,
    /// The credential that came through a pipe, which can be read only once.
    piped_credential: Option<OperatorCredential>,
    /// The credential file that the command has used.
    used_credential: Arc<OnceLock<PathBuf>>,
    connection: Arc<OnceCell<Connection>>,
    installation: Arc<OnceCell<Installation>>,
}

impl Context {
    /// Selects the mesh of a command from local files alone. [`Self::confirm`] completes it.
    pub(crate) fn select(options: GlobalOptions, command: &Command) -> Result<Self> {
        let access = Access::of(command);
        let mut known = Vec::new();
        let mut clues = Vec::new();
        if !matches!(access.subject, Subject::Nothing | Subject::Demo | Subject::Fleet(_)) {
            known =
                known::meshes().or_else(|error| options.named_contexts().first().map(|_| Vec::new()).ok_or(error))?;
            clues = clues::of(&options, command, &mut known);
        }

        Ok(Self {
            output: options.output,
            options,
            cluster_use: access.clusters,
            mesh: selection::select(&clues, &known),
            clues,
            known,
            piped_credential: None,
            used_credential: Arc::default(),
            connection: Arc::default(),
            installation: Arc::default(),
        })
    }

    /// Asks the named clusters for their mesh and the hub's nodes for their history, at the same time. Fails unless the
    /// command has what it needs to act on exactly one of each.
    pub(crate) async fn confirm(&mut self, access: Access<'_>) -> Result<()> {
        self.read_piped_credential()?;
        if access.needs_one_mesh() {
            self.mesh()?;
            self.check_named_fleet()?;
        }
        if !access.needs_hub {
            return Ok(());
        }

        let are_named = matches!(self.mesh()?.clusters, Clusters::Named(_) | Clusters::File(_));
        let read = async {
            let is_wanted = are_named || access.clusters != ClusterUse::Rare;
            if is_wanted { self.readable_clusters().await.map(Some) } else { Ok(None) }
        };
        let (installation, _) = tokio::join!(Box::pin(read), Box::pin(self.connect()));

        if let Some(installation) = installation?.filter(|_| are_named) {
            self.learn_identities(&installation);
            self.mesh()?;
        }
        self.check_history(access.is_change).await
    }

    /// The selected mesh.
    pub(crate) fn mesh(&self) -> Result<&Mesh> {
        self.mesh.as_ref().map_err(|error| error.clone().into())
    }

    /// The context for the mesh of a cluster, a token or a hub that the command has found by itself.
    pub(crate) fn of_mesh(&self, source: &str, identity: Identity) -> Self {
        let mut context = Self { installation: Arc::default(), ..self.clone() };
        context.clues.retain(|clue| matches!(clue.part, Part::Credential(_)));
        context.clues.push(clues::of_identity(source, identity));
        context.select_again();
        context
    }

    /// The meshes that this machine knows.
    pub(crate) fn known_meshes(&self) -> &[Mesh] {
        &self.known
    }

    /// The global options, for a command whose subject is a fleet or one cluster.
    pub(crate) fn options(&self) -> &GlobalOptions {
        &self.options
    }

    /// The fleet that a `fleet` command is about: the one that was named, or the only one that runs.
    #[cfg(fleets)]
    pub(crate) fn fleet(&self) -> Result<::fleet::Fleet> {
        self.options.fleet.as_deref().map_or_else(::fleet::Fleet::only, ::fleet::Fleet::open)
    }

    /// A fleet that is not there has no root to disagree with, so the command would go to the mesh of a variable.
    fn check_named_fleet(&self) -> Result<()> {
        match self.options.fleet.as_deref().filter(|_| self.options.fleet_origin() == Origin::CommandLine) {
            Some(directory) => fleet::open(Some(directory)).map(drop),
            None => Ok(()),
        }
    }

    fn read_piped_credential(&mut self) -> Result<()> {
        for clue in &mut self.clues {
            if let Part::Credential(path) = &clue.part
                && path.metadata().is_ok_and(|it| !it.is_file() && !it.is_dir())
            {
                let credential = crate::credential::load(path)?;
                clue.identity = Identity::of_credential(&credential);
                self.piped_credential = Some(credential);
            }
        }
        self.select_again();
        Ok(())
    }

    /// What a cluster says about itself replaces what was recorded about its context.
    fn learn_identities(&mut self, installation: &Installation) {
        for clue in &mut self.clues {
            let found = match &clue.part {
                Part::Context(named) => installation.identity_of_context(&named.context),
                Part::File(_) => Some(installation.identity()),
                Part::Credential(_) | Part::Fleet(_) | Part::Nothing => None,
            };
            if let Some(found) = found.filter(|it| it.is_known() || !clue.identity.is_known()) {
                clue.identity = found;
            }
        }
        self.select_again();
    }

    fn select_again(&mut self) {
        let credential = |mesh: &Result<Mesh, Hint>| mesh.as_ref().ok().and_then(|mesh| mesh.credential.clone());
        let before = credential(&self.mesh);

        self.mesh = selection::select(&self.clues, &self.known);
        if credential(&self.mesh) != before {
            self.connection = Arc::default();
        }
    }
}
