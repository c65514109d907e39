//! One module per group of commands. Each returns the exit code.

mod analyze;
mod audit;
mod bug_report;
mod certificates;
mod check;
mod cluster;
mod cluster_backup;
mod completions;
mod configure;
mod credentials;
mod dashboard;
mod drain;
mod explain;
#[cfg(fleets)]
mod fleet;
mod hub;
mod inject;
mod install;
mod install_profile;
mod instances;
mod join;
mod live;
#[cfg(fleets)]
mod machine;
mod mesh;
mod mesh_file;
mod peer_trust;
mod plain_text;
mod preflight;
mod proxy;
mod proxy_status;
mod quota;
#[cfg(fleets)]
mod register;
mod revision;
mod revocation;
mod sample;
mod scope;
mod token;
mod trust;
mod uninstall;
mod verify_install;
mod version;

use anyhow::Result;

use crate::access::Access;
use crate::cli::{Cli, ClusterCommand, Command, Install, InstallCommand};
use crate::context::Context;
use crate::{announce, credential, os, targets};

/// Resolves the mesh of a command, runs the command, and then sees to the operator's credential if the command used it.
pub(crate) async fn run(Cli { options, command }: Cli) -> Result<u8> {
    os::clean_no_proxy()?;
    targets::check(&options, &command)?;

    let mut context = Context::select(options, &command)?;
    #[cfg(fleets)]
    crate::reexec::enter_fleet_network(&context, &command)?;
    Box::pin(context.confirm(Access::of(&command))).await?;
    announce::mesh(&context, &command);

    let outcome = Box::pin(dispatch(&context, command)).await;
    if let Some(path) = context.used_credential() {
        credential::maintain(path).await;
    }
    outcome
}

async fn dispatch(context: &Context, command: Command) -> Result<u8> {
    match command {
        #[cfg(not(fleets))]
        Command::Demo(_) | Command::Fleet(_) | Command::Machine(_) | Command::Register(_) => {
            Err(os::needs_linux("this command"))
        }
        #[cfg(fleets)]
        Command::Demo(options) => crate::demo::run(options).await,
        #[cfg(fleets)]
        Command::Fleet(command) => fleet::run(context, command).await,
        Command::Install(Install { command: Some(InstallCommand::Hub(options)), .. }) => {
            Box::pin(install::hub(context, *options, Vec::new())).await
        }
        Command::Install(Install { command: Some(InstallCommand::Dns(options)), .. }) => {
            join::dns(context, options).await
        }
        Command::Install(Install { command: None, profile }) => Box::pin(install_profile::run(context, profile)).await,
        Command::Uninstall(options) => uninstall::run(context, options).await,
        Command::Preflight(options) => Box::pin(preflight::run(context, options)).await,
        Command::VerifyInstall(options) => verify_install::run(context, options).await,
        Command::BugReport(options) => bug_report::run(options).await,
        Command::Hub(command) => hub::run(context, command).await,
        Command::Mesh(command) => Box::pin(mesh_file::run(context, command)).await,
        Command::Credential(command) => credentials::run(context, command).await,
        Command::Audit(options) => audit::run(context, &options).await,
        Command::Quota(command) => quota::run(context, command).await,
        Command::Token(command) => token::run(context, command).await,
        Command::JoinCluster(options) => join::run(context, options).await,
        #[cfg(fleets)]
        Command::Machine(options) => Box::pin(machine::run(context, options)).await,
        #[cfg(fleets)]
        Command::Register(options) => register::run(options),
        Command::Clusters => mesh::clusters(context).await,
        Command::Cluster(ClusterCommand::Scope(options)) => Box::pin(scope::run(context, options)).await,
        Command::Cluster(ClusterCommand::Backup(options)) => Box::pin(cluster_backup::run(context, options)).await,
        Command::Cluster(ClusterCommand::Instances { name }) => instances::list(context, &name).await,
        Command::Cluster(ClusterCommand::Handover(options)) => instances::hand_over(context, options).await,
        Command::Cluster(ClusterCommand::Leave(options)) => cluster::leave(context, options).await,
        Command::Trust(command) => trust::run(context, command).await,
        Command::Drain(options) => Box::pin(drain::run(context, options)).await,
        Command::Undrain(options) => cluster::undrain(context, options).await,
        Command::ProxyStatus(options) => proxy_status::run(context, options.cluster.as_deref()).await,
        Command::Services => mesh::services(context).await,
        Command::Exports => mesh::exports(context).await,
        Command::Gateways { listeners: false } => mesh::gateways(context).await,
        Command::Gateways { listeners: true } => mesh::listeners(context).await,
        Command::Dashboard(options) => Box::pin(dashboard::run(context, options)).await,
        Command::Stat(options) => Box::pin(live::stat::run(context, options)).await,
        Command::Top(options) => Box::pin(live::top::run(context, options)).await,
        Command::Links(options) => Box::pin(live::links::run(context, options)).await,
        Command::Tap(options) => Box::pin(live::tap::run(context, options)).await,
        Command::LogLevel(options) => Box::pin(live::log_level::run(context, options)).await,
        Command::Check { production } => check::run(context, production).await,
        Command::Analyze(options) => analyze::run(context, &options).await,
        Command::Explain(options) => explain::run(context, options).await,
        Command::Routes(options) => proxy::routes(context, &options.workload).await,
        Command::Policies(options) => proxy::policies(context, &options.workload).await,
        Command::PlainText(options) => plain_text::run(context, options).await,
        Command::Endpoints(options) => proxy::endpoints(context, &options.workload).await,
        Command::Inject(options) => inject::run(options),
        Command::Version { client } => version::run(context, client).await,
        Command::Sample { name } => sample::run(context, name.as_deref()),
        Command::Completions { shell } => completions::run(shell),
    }
}
