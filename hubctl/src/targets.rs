//! Refuses an option that names another target than the one that the command would act on.

use anyhow::Result;
use hint::Hint;
use hub_client::OperatorCredential;

use crate::cli::{ClusterCommand, Command, FleetCommand, HubCommand, MachineCommand};
use crate::context::{Context, ENV_OPERATOR, operator_of};
use crate::installation::{Installation, NamedContext, fleet, recorded};
use crate::kubernetes::home;

/// Where a command finds its target.
enum Scope {
    /// A hub and its clusters, which all options can select.
    Mesh,
    /// The nodes of a hub, which are where its credential says.
    HubNodes,
    Fleet,
    /// One cluster, by its context.
    Kubernetes,
    /// The files and processes of this machine.
    Machine,
    /// It starts a fleet of its own.
    Demo,
    /// Its output depends on no target.
    Nothing,
}

/// There is no catch-all arm, so that a new command has to be classified.
fn scope(command: &Command) -> Scope {
    use Command::*;
    match command {
        Hub(HubCommand::Add(_) | HubCommand::Promote(_) | HubCommand::Remove(_))
        | Hub(HubCommand::Replace(_) | HubCommand::Restore(_) | HubCommand::Recover(_)) => Scope::HubNodes,
        Machine(_) | Register(_) | Hub(HubCommand::Init { .. }) => Scope::Machine,
        JoinCluster(options) if options.context.is_none() => Scope::Machine,
        Install(_) | Uninstall(_) | Preflight(_) | VerifyInstall(_) | BugReport(_) | JoinCluster(_) => {
            Scope::Kubernetes
        }
        Cluster(ClusterCommand::Backup(_)) => Scope::Kubernetes,
        Fleet(_) => Scope::Fleet,
        Demo(_) => Scope::Demo,
        Inject(_) | Sample { .. } | Completions { .. } => Scope::Nothing,
        Hub(_) | Credential(_) | Audit(_) | Quota(_) | Token(_) | Clusters | Cluster(_) | Trust(_) => Scope::Mesh,
        Drain(_) | Undrain(_) | ProxyStatus(_) | Services | Exports | Gateways { .. } | Dashboard(_) => Scope::Mesh,
        Stat(_) | Top(_) | Links(_) | Tap(_) | LogLevel(_) | Check { .. } | Analyze(_) | Explain(_) => Scope::Mesh,
        Routes(_) | Policies(_) | PlainText(_) | Endpoints(_) | Version { .. } => Scope::Mesh,
    }
}

/// Variables of the environment are only defaults, so they conflict only if the command would change the wrong hub.
pub(crate) async fn check(context: &Context, command: &Command) -> Result<()> {
    let contexts = ("--context", !context.contexts.is_empty());
    let installation = ("--installation", context.installation_file.is_some());
    let has_fleet = context.fleet_option().is_some();
    match scope(command) {
        Scope::Nothing => Ok(()),
        Scope::Demo => refuse(&[contexts, installation, ("--fleet", has_fleet)], "a new fleet of its own"),
        Scope::Machine if uses_default_machine(command) => {
            refuse(&[contexts, installation, ("--fleet", has_fleet)], "this machine, or on the one in --dir")
        }
        Scope::Machine => refuse(&[contexts], "this machine"),
        Scope::Kubernetes => {
            let fleet = ("--fleet", has_fleet && !has_contexts_of_fleet(context));
            refuse(&[installation, fleet], "the Kubernetes cluster of --context")
        }
        Scope::Fleet => {
            refuse(&[installation, ("--context", contexts.1 && !has_contexts_of_fleet(context))], "a fleet")?;
            check_directory(context, command)
        }
        Scope::HubNodes | Scope::Mesh if crate::announce::changes_hub(command) => {
            if matches!(scope(command), Scope::HubNodes) {
                check_hub_context(context)?;
            }
            context.fleet_option().map(|directory| fleet::open(Some(directory))).transpose()?;
            check_credential(context)?;
            Box::pin(check_members(context)).await
        }
        // Such a command may not even use the credential in the variable.
        Scope::HubNodes | Scope::Mesh if context.operator == std::env::var_os(ENV_OPERATOR).map(Into::into) => Ok(()),
        Scope::HubNodes | Scope::Mesh => {
            let mut named = context.kubernetes_contexts().unwrap_or_default();
            named.retain(|_| contexts.1 && context.operator_of_contexts().is_none());
            unrecorded(named, "the hub of --operator")?;
            check_credential(context)
        }
    }
}

/// `join` and `leave` also act on a hub, which a fleet can name.
fn uses_default_machine(command: &Command) -> bool {
    let Command::Machine(machine) = command else { return false };
    machine.dir.is_none() && !matches!(machine.command, MachineCommand::Join(_) | MachineCommand::Leave { .. })
}

/// The clusters that were not joined from this machine. It refuses one that the kubeconfig does not have either.
fn unrecorded(mut named: Vec<NamedContext>, target: &str) -> Result<Vec<NamedContext>> {
    let known = recorded::clusters().unwrap_or_default();
    named.retain(|it| !known.contains(it));
    let is_missing = |it: &NamedContext| !crate::kubernetes::client::contexts().contains(&it.context);
    refuse(&[("--context", named.iter().any(is_missing))], target).map(|()| named)
}

fn refuse(options: &[(&str, bool)], target: &str) -> Result<()> {
    options.iter().find(|(_, is_given)| *is_given).map_or(Ok(()), |(option, _)| {
        Err(Hint::error(
            format!("{option} names another target: this command acts on {target}"),
            format!("omit {option}"),
        ))
    })
}

/// Whether the fleet runs on kind, and has all named contexts.
fn has_contexts_of_fleet(context: &Context) -> bool {
    let own = fleet::open(context.fleet.as_deref()).ok().and_then(|fleet| fleet.kind_contexts());
    own.is_some_and(|own| context.contexts.iter().all(|name| own.iter().any(|it| it.context == *name)))
}

fn check_directory(context: &Context, command: &Command) -> Result<()> {
    let own = match command {
        Command::Fleet(FleetCommand::Up(options)) => options.dir.as_deref(),
        Command::Fleet(FleetCommand::Down { directory }) => directory.as_deref(),
        _ => None,
    };
    let Some((own, named)) = own.zip(context.fleet_option()) else { return Ok(()) };
    let [one, other] = [own, named].map(|path| path.canonicalize().or_else(|_| std::path::absolute(path)).ok());
    refuse(&[("--fleet", one != other)], &format!("the fleet in {}", own.display()))
}

fn check_hub_context(context: &Context) -> Result<()> {
    let clusters = context.operator_file().map(|file| home::installations_of(&file)).unwrap_or_default();
    let names = Vec::from_iter(clusters.into_iter().map(|cluster| cluster.context));
    // The context of the hub's first cluster still identifies the hub's directory, even if that cluster has no nodes.
    if names.is_empty() || context.contexts.is_empty() || context.operator_of_contexts() == context.operator_file().ok()
    {
        return Ok(());
    }

    let is_other = !names.iter().any(|name| context.contexts.contains(name));
    refuse(&[("--context", is_other)], &format!("the hub on context {}", names.join(", ")))
}

/// A pipe can be read only once, and the command needs it.
fn peek_credential(context: &Context) -> Option<OperatorCredential> {
    OperatorCredential::load(&context.operator_file().ok().filter(|path| path.is_file())?).ok()
}

/// A hub keeps its roots when it moves, and its addresses when it rotates its root.
fn check_credential(context: &Context) -> Result<()> {
    let load = |file: std::path::PathBuf| OperatorCredential::load(&file).ok();
    let Some(own) = context.operator.as_ref().and_then(|_| peek_credential(context)) else { return Ok(()) };
    let is_other = |named: OperatorCredential| {
        named.hub_roots_pem != own.hub_roots_pem && named.api_addresses.iter().all(|it| !own.api_addresses.contains(it))
    };
    let of_fleet = context.fleet_option().and_then(|directory| load(operator_of(&fleet::open(Some(directory)).ok()?)));
    let of_context = context.operator_of_contexts().and_then(load);
    let options = [("--fleet", of_fleet.is_some_and(is_other)), ("--context", of_context.is_some_and(is_other))];
    refuse(&options, &format!("the hub at {}, which --operator or its variable selects", own.api_addresses.join(",")))
}

/// The only hub of this machine need not be that of a cluster that was joined from elsewhere. A cluster that does not answer
/// passes, because commands such as `cluster leave` are for dead clusters.
async fn check_members(context: &Context) -> Result<()> {
    let has_members = !context.contexts.is_empty() && context.operator_of_contexts().is_none();
    if !has_members && context.installation_file.is_none() {
        return Ok(());
    }
    let Some(operator) = peek_credential(context) else { return Ok(()) };
    let target = &format!("the hub of mesh {}", operator.mesh_id);
    let is_other = |found: Installation| {
        found.clusters.iter().any(|it| !["", operator.mesh_id.as_str()].contains(&it.mesh_id.as_str()))
    };
    if let Some(file) = &context.installation_file {
        return refuse(&[("--installation", Installation::of_file(file).await.is_ok_and(is_other))], target);
    }
    let unknown = unrecorded(context.kubernetes_contexts().unwrap_or_default(), target)?;
    refuse(&[("--context", Installation::of_readable_contexts(&unknown, None).await.is_ok_and(is_other))], target)
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::cli::{Cli, EXAMPLES};

    #[tokio::test]
    async fn a_target_that_would_be_ignored_is_refused() {
        for line in
            ["machine status --fleet /nonexistent", "clusters --operator /nonexistent --context no-such-context"]
        {
            let Cli { mut context, command } = Cli::parse_from(["hubctl"].into_iter().chain(line.split(' ')));
            context.is_fleet_option = line.contains("--fleet");
            assert!(check(&context, &command).await.expect_err(line).to_string().contains("names another target"));
        }
    }

    /// Every command has an example.
    #[tokio::test]
    async fn only_commands_for_a_mesh_take_every_kind_of_target() {
        for example in EXAMPLES {
            let words = example.split(' ').map(|word| word.trim_matches('\''));
            let Cli { mut context, command } = Cli::parse_from(["hubctl"].into_iter().chain(words));
            if matches!(scope(&command), Scope::Mesh | Scope::HubNodes | Scope::Nothing) {
                continue;
            }
            context.contexts = vec!["elsewhere".to_owned()];
            context.fleet = Some("/nonexistent".into());
            context.is_fleet_option = true;
            let error = check(&context, &command).await.expect_err(example).to_string();
            assert!(error.contains("names another target"), "{example}: {error}");
        }
    }
}
