//! The context of a command: the operator's credential, and the installation that it is about. Both are named, from the
//! environment, or the only ones that there are.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use anyhow::Result;
use hint::Hint;
use hub_client::{HubClient, OperatorCredential};
use mesh::model::{Namespace, SYSTEM_NAMESPACE};

use crate::credential;
use crate::installation::fleet::{self, Fleet};
use crate::installation::{Installation, NamedContext, recorded};
use crate::kubernetes::home;
use crate::output::Format;

/// Environment variable with the path of the operator's credential.
pub(crate) const ENV_OPERATOR: &str = "ISTHMUS_OPERATOR";
/// Environment variable with the directory of a fleet.
pub(crate) const ENV_FLEET: &str = "ISTHMUS_FLEET";
/// Set when hubctl restarts itself with [`ENV_FLEET`] although the user named no fleet.
pub(crate) const ENV_FLEET_IS_DEFAULT: &str = "ISTHMUS_FLEET_IS_DEFAULT";
/// Environment variable with contexts of the kubeconfig, separated by commas.
const ENV_CONTEXT: &str = "ISTHMUS_CONTEXT";

/// Where the help lists the options that every command has, apart from its own.
const GLOBAL: &str = "Global options";

/// The options that every command has.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Context {
    /// Operator credential file, or the hub directory to act with its root key [default: the fleet's credential,
    /// otherwise the credential from `install hub`]
    #[arg(long, global = true, help_heading = GLOBAL, env = ENV_OPERATOR, value_name = "FILE")]
    pub(crate) operator: Option<PathBuf>,
    /// Fleet directory [default: the only running fleet]
    #[arg(long, global = true, help_heading = GLOBAL, env = ENV_FLEET, value_name = "DIR")]
    pub(crate) fleet: Option<PathBuf>,
    /// Kubeconfig contexts, one per cluster [default: without a fleet, the contexts joined from this machine] [env:
    /// ISTHMUS_CONTEXT]
    // Commands that need exactly one define the same id, with a help of their own.
    #[arg(id = "context", long, global = true, help_heading = GLOBAL, value_name = "NAME", value_delimiter = ',')]
    pub(crate) contexts: Vec<String>,
    /// File that lists the addresses of manually started processes
    #[arg(long = "installation", global = true, help_heading = GLOBAL, value_name = "FILE")]
    pub(crate) installation_file: Option<PathBuf>,
    /// Output format
    #[arg(short, long, global = true, help_heading = GLOBAL, value_enum, default_value = "table")]
    pub(crate) output: Format,
    /// The file that [`Context::operator`] has read.
    #[arg(skip)]
    pub(crate) used_credential: Arc<OnceLock<PathBuf>>,
    /// Whether `fleet` is from the command line, and not from the environment.
    #[arg(skip)]
    pub(crate) is_fleet_option: bool,
}

impl Context {
    /// The directory after `--fleet`.
    pub(crate) fn fleet_option(&self) -> Option<&Path> {
        self.fleet.as_deref().filter(|_| self.is_fleet_option)
    }

    /// The credential of the one hub that was installed from here on a context after `--context`.
    pub(crate) fn operator_of_contexts(&self) -> Option<PathBuf> {
        let files = self.contexts.iter().filter_map(|name| Some(home::Home::of_context(name).ok()?.operator()));
        let [only] = <[_; 1]>::try_from(Vec::from_iter(files.filter(|file| file.exists()))).ok()?;
        Some(only)
    }

    /// The fleet that was named, or the only one that runs.
    #[cfg(fleets)]
    pub(crate) fn fleet(&self) -> Result<::fleet::Fleet> {
        self.fleet.as_deref().map_or_else(::fleet::Fleet::only, ::fleet::Fleet::open)
    }

    /// The installation that was named; else a fleet that runs; else the clusters that were joined from here.
    pub(crate) async fn installation(&self) -> Result<Installation> {
        self.find_installation().await?.ok_or_else(|| {
            let hint = "select the clusters with --context or --installation, or start a fleet with `hubctl sample \
                        two-clusters | hubctl fleet up -f -`";
            Hint::error("no fleet is running, and no cluster was joined from this machine", hint)
        })
    }

    /// Like `installation`, but a Kubernetes cluster that cannot be read is only listed in
    /// [`Installation::unreadable`]. Live views use this, because they matter most during an outage.
    pub(crate) async fn partial_installation(&self) -> Result<Installation> {
        let contexts = match self.selected_fleet()? {
            Some(fleet) => fleet.kind_contexts().unwrap_or_default(),
            None if self.installation_file.is_none() => self.kubernetes_contexts()?,
            None => Vec::new(),
        };
        if contexts.is_empty() {
            Box::pin(self.installation()).await
        } else {
            Box::pin(Installation::of_readable_contexts(&contexts, None)).await
        }
    }

    /// Like `installation`, for a command that needs only the proxies of this namespace. On Kubernetes, nothing else is
    /// read.
    pub(crate) async fn installation_for(&self, namespace: Option<&str>) -> Result<Installation> {
        if let Some(namespace) = namespace.filter(|namespace| *namespace != SYSTEM_NAMESPACE)
            && self.selected_fleet()?.is_none()
            && self.installation_file.is_none()
            && let contexts @ [_, ..] = self.kubernetes_contexts()?.as_slice()
        {
            return Installation::of_readable_contexts(contexts, Some(Namespace::new(namespace)?.as_str())).await;
        }
        self.partial_installation().await
    }

    /// Like `installation`, but returns `None` if no installation is named or found.
    pub(crate) async fn find_installation(&self) -> Result<Option<Installation>> {
        if let Some(fleet) = self.selected_fleet()? {
            return Installation::of_fleet(fleet).await.map(Some);
        }
        if let Some(path) = &self.installation_file {
            return Installation::of_file(path).await.map(Some);
        }
        let contexts = self.kubernetes_contexts()?;
        if contexts.is_empty() { Ok(None) } else { Installation::of_contexts(&contexts).await.map(Some) }
    }

    /// The contexts that were named, else those that were joined from here.
    pub(crate) fn kubernetes_contexts(&self) -> Result<Vec<NamedContext>> {
        Ok(name_clusters(self.named_contexts(), recorded::clusters()?))
    }

    /// Whether an installation is named or found, without contacting it.
    pub(crate) fn has_installation(&self) -> bool {
        let recorded = || recorded::clusters().is_ok_and(|clusters| !clusters.is_empty());
        matches!(self.selected_fleet(), Ok(Some(_)))
            || !self.named_contexts().is_empty()
            || self.installation_file.is_some()
            || recorded()
    }

    /// The fleet that the command is about, if it is about one.
    pub(crate) fn selected_fleet(&self) -> Result<Option<Fleet>> {
        let from_environment = std::env::var_os(ENV_FLEET);
        if self.installation_file.is_some() {
            if self.contexts.is_empty() && self.fleet.clone().map(OsString::from) == from_environment {
                return Ok(None);
            }
            return Err(Hint::error(
                "--installation cannot be combined with --context or --fleet",
                "omit one of the options",
            ));
        }
        match select(&self.contexts, self.fleet.as_ref().map(|path| path.clone().into()), from_environment)? {
            Selected::Fleet => fleet::open(self.fleet.as_deref()).map(Some),
            Selected::Contexts => Ok(None),
            // Several are an error, even if clusters were joined from here.
            Selected::Nothing if self.named_contexts().is_empty() && fleet::is_any_running() => {
                fleet::open(self.fleet.as_deref()).map(Some)
            }
            Selected::Nothing => Ok(None),
        }
    }

    /// The fleet that the command is about only because it is running and nothing was named.
    pub(crate) fn default_fleet(&self) -> Option<Fleet> {
        let is_default = self.fleet.is_none() || std::env::var_os(ENV_FLEET_IS_DEFAULT).is_some();
        self.selected_fleet().ok().flatten().filter(|_| is_default)
    }

    /// The contexts that were named, as an option or in the environment.
    pub(crate) fn named_contexts(&self) -> Vec<String> {
        if !self.contexts.is_empty() {
            return self.contexts.clone();
        }
        let named = std::env::var(ENV_CONTEXT).unwrap_or_default();
        named.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
    }

    /// The operator's credential.
    pub(crate) fn operator(&self) -> Result<OperatorCredential> {
        if self.hub_directory().is_none() {
            let path = self.operator_file()?;
            self.used_credential.get_or_init(|| path);
        }
        self.read_operator()
    }

    /// Like `operator`, but the credential is not renewed after the command.
    pub(crate) fn read_operator(&self) -> Result<OperatorCredential> {
        let path = self.operator_file()?;
        match self.hub_directory() {
            Some(directory) => {
                credential::of_root_holder(directory.original()?.path(), &OperatorCredential::load(&path)?)
            }
            None => credential::load(&path),
        }
    }

    fn hub_directory(&self) -> Option<home::Home> {
        self.operator.clone().filter(|path| path.is_dir()).map(home::Home::at)
    }

    /// The file of the operator's credential.
    pub(crate) fn operator_file(&self) -> Result<PathBuf> {
        if let Some(directory) = self.hub_directory() {
            return Ok(directory.operator());
        }
        if let Some(path) = &self.operator {
            return Ok(path.clone());
        }
        if let Some(fleet) = self.selected_fleet()? {
            return Ok(operator_of(&fleet));
        }
        if let Some(path) = self.operator_of_contexts() {
            return Ok(path);
        }
        home::operator()?.ok_or_else(|| {
            let hint = format!(
                "pass the operator's credential with --operator or {ENV_OPERATOR}, start a fleet, or install a hub"
            );
            Hint::error("no hub found: no fleet is running, and no hub was installed from this machine", hint)
        })
    }

    /// A client of the hub that acts as the operator.
    pub(crate) fn hub(&self) -> Result<HubClient> {
        Ok(self.operator()?.client()?)
    }
}

/// The file of the operator's credential for a fleet's hub.
pub(crate) fn operator_of(fleet: &Fleet) -> PathBuf {
    let own = fleet.directory().join(home::OPERATOR);
    // After `fleet up --no-install` the operator installs the hub, on any of the clusters.
    let by_hand = fleet.kind_contexts().into_iter().flatten().filter(|_| !own.exists());
    let homes = by_hand.filter_map(|cluster| home::Home::of_context(&cluster.context).ok());
    let installed = homes.map(|home| home.operator()).find(|operator| operator.exists());
    installed.unwrap_or(own)
}

/// The installation that the options select.
#[derive(Debug, PartialEq, Eq)]
enum Selected {
    Fleet,
    Contexts,
    Nothing,
}

/// An option takes precedence over the environment. `fleet` is the option or, without it, the variable.
fn select(contexts: &[String], fleet: Option<OsString>, from_environment: Option<OsString>) -> Result<Selected> {
    match (contexts, fleet) {
        ([], None) => Ok(Selected::Nothing),
        ([], Some(_)) => Ok(Selected::Fleet),
        (_, fleet) if fleet.is_none() || fleet == from_environment => Ok(Selected::Contexts),
        _ => Err(Hint::error("--context and --fleet select different installations", "omit one of the options")),
    }
}

/// Adds to each context what its cluster was joined as. Without named contexts, all recorded ones count.
fn name_clusters(named: Vec<String>, recorded: Vec<NamedContext>) -> Vec<NamedContext> {
    if named.is_empty() {
        return recorded;
    }
    let known = |context: &str| recorded.iter().find(|known| known.context == context)?.cluster.clone();
    named.into_iter().map(|context| NamedContext { cluster: known(&context), context }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_count_more_than_the_environment() {
        let select = |contexts: &[&str], fleet: Option<&str>, environment: Option<&str>| {
            let contexts: Vec<String> = contexts.iter().map(|name| (*name).to_owned()).collect();
            select(&contexts, fleet.or(environment).map(Into::into), environment.map(Into::into)).ok()
        };
        let cases = [
            (&[][..], None, None, Some(Selected::Nothing)),
            (&[], None, Some("/a"), Some(Selected::Fleet)),
            (&["kind-east"], None, None, Some(Selected::Contexts)),
            (&["kind-east"], None, Some("/a"), Some(Selected::Contexts)),
            (&["kind-east"], Some("/b"), None, None),
            (&["kind-east"], Some("/b"), Some("/a"), None),
        ];
        for (contexts, fleet, environment, expected) in cases {
            assert_eq!(select(contexts, fleet, environment), expected, "{contexts:?} {fleet:?} {environment:?}");
        }
    }

    #[test]
    fn recorded_clusters_are_the_default_and_name_the_contexts() {
        let of = |context: &str, cluster: Option<&str>| NamedContext {
            context: context.to_owned(),
            cluster: cluster.map(str::to_owned),
        };
        let recorded = vec![of("kind-a", Some("east")), of("kind-b", Some("west"))];
        assert_eq!(name_clusters(Vec::new(), recorded.clone()), recorded);
        let named = name_clusters(vec!["kind-b".to_owned(), "kind-c".to_owned()], recorded);
        assert_eq!(named, [of("kind-b", Some("west")), of("kind-c", None)]);
    }
}
