//! The options that every command has.

use std::path::{Path, PathBuf};

use clap::ArgMatches;
use clap::parser::ValueSource;

use crate::output::Format;
use crate::selection::Origin;

/// Environment variable with the path of the operator's credential.
pub(crate) const ENV_OPERATOR: &str = "ISTHMUS_OPERATOR";
/// Environment variable with the directory of a fleet.
pub(crate) const ENV_FLEET: &str = "ISTHMUS_FLEET";
/// Environment variable with contexts of the kubeconfig, separated by commas.
pub(crate) const ENV_CONTEXT: &str = "ISTHMUS_CONTEXT";

/// Where the help lists the options that every command has, apart from its own.
const GLOBAL: &str = "Global options";

/// The options that every command has.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct GlobalOptions {
    /// Operator credential file, or the hub directory to act with its root key [default: the credential of the selected
    /// mesh on this machine]
    #[arg(long, global = true, help_heading = GLOBAL, env = ENV_OPERATOR, value_name = "FILE")]
    pub(crate) operator: Option<PathBuf>,
    /// Fleet directory [default: the running fleet, if this machine knows no other mesh]
    #[arg(long, global = true, help_heading = GLOBAL, env = ENV_FLEET, value_name = "DIR")]
    pub(crate) fleet: Option<PathBuf>,
    /// Kubeconfig contexts, one per cluster [default: the contexts that joined the selected mesh from this machine] [env:
    /// ISTHMUS_CONTEXT]
    // Commands that need exactly one define the same id, with a help of their own.
    #[arg(id = "context", long, global = true, help_heading = GLOBAL, value_name = "NAME", value_delimiter = ',')]
    pub(crate) contexts: Vec<String>,
    /// File that lists the addresses of manually started processes
    #[arg(long = "installation", global = true, help_heading = GLOBAL, value_name = "FILE")]
    pub(crate) installation_file: Option<PathBuf>,
    /// History of the hub to use if its nodes answer with two, as listed by `hub status`
    #[arg(long, global = true, help_heading = GLOBAL, value_name = "ID")]
    pub(crate) history: Option<String>,
    /// Output format
    #[arg(short, long, global = true, help_heading = GLOBAL, value_enum, default_value = "table")]
    pub(crate) output: Format,
    /// The IDs of the options whose values come from the environment.
    #[arg(skip)]
    variables: Vec<&'static str>,
}

impl GlobalOptions {
    /// Notes which values come from the environment, which the derived parser does not tell.
    pub(crate) fn note_origins(&mut self, matches: &ArgMatches) {
        let is_variable = |id: &&str| matches.value_source(id) == Some(ValueSource::EnvVariable);
        self.variables = ["operator", "fleet"].into_iter().filter(is_variable).collect();
    }

    pub(crate) fn operator_origin(&self) -> Origin {
        self.origin("operator")
    }

    pub(crate) fn fleet_origin(&self) -> Origin {
        self.origin("fleet")
    }

    fn origin(&self, id: &str) -> Origin {
        if self.variables.contains(&id) { Origin::Environment } else { Origin::CommandLine }
    }

    /// The directory after `--fleet`.
    pub(crate) fn fleet_option(&self) -> Option<&Path> {
        self.fleet.as_deref().filter(|_| self.fleet_origin() == Origin::CommandLine)
    }

    /// The contexts that were named, as an option or in the environment.
    pub(crate) fn named_contexts(&self) -> Vec<String> {
        if !self.contexts.is_empty() {
            return self.contexts.clone();
        }

        let named = std::env::var(ENV_CONTEXT).unwrap_or_default();
        named.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
    }
}
