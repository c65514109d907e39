//! What each command changes. Pure.

use std::path::{Path, PathBuf};

use crate::cli::{
    CertificateCommand, ClusterCommand, Command, CredentialArgs, CredentialCommand, FleetCommand, HubCommand, Install,
    InstallCommand, InstallOptions, OwnCluster, PeerTrustCommand, QuotaCommand, RootOptions, TokenCommand,
    TrustCommand, WanCommand,
};

/// How a command finds what it changes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Target<'a> {
    /// The hub that the operator's credential points to.
    Hub,
    /// Every cluster of the installation.
    Clusters,
    /// The cluster of the installation with this name.
    Cluster(&'a str),
    /// A fleet: the one in this directory, else the selected one.
    Fleet(Option<&'a Path>),
    /// The cluster of a context; `None` is the global option, else the current context of the kubeconfig.
    Context(Option<&'a str>),
    /// The data directories of agents.
    Agents(&'a [PathBuf]),
    /// The directory that `hub init` wrote.
    HubFiles(&'a Path),
    /// A description taken from the command line alone.
    Described(String),
}

/// `None` for a command that changes nothing. There is no catch-all arm, so that a new command has to be classified.
pub(super) fn target_of(command: &Command) -> Option<Target<'_>> {
    let applies = |options: &InstallOptions| !options.dry_run;
    match command {
        Command::Fleet(command) => of_fleet_command(command),
        Command::Hub(command) => of_hub_command(command),
        Command::Trust(command) => of_trust_command(command),
        Command::Token(TokenCommand::Create { .. } | TokenCommand::Revoke { .. })
        | Command::Credential(CredentialCommand::Create(_) | CredentialCommand::Revoke { .. })
        | Command::Cluster(ClusterCommand::Handover(_))
        | Command::Quota(QuotaCommand::Set { .. } | QuotaCommand::Reset { .. }) => Some(Target::Hub),
        Command::Cluster(ClusterCommand::Leave(options)) => Some(of_credential(&options.credential)),
        Command::Cluster(ClusterCommand::Scope(options)) => {
            let is_change = options.unrestricted || !matches!(options.scope.over(None), Ok(None));
            (is_change && !options.dry_run).then_some(Target::Hub)
        }
        Command::Drain(options) => (!options.dry_run).then(|| of_credential(&options.credential)),
        Command::Undrain(options) => Some(of_credential(&options.credential)),
        Command::Register(options) => Some(Target::Agents(std::slice::from_ref(&options.data))),
        Command::Uninstall(options) => Some(Target::Context(Some(&options.context))),
        Command::Install(Install { command: None, profile }) => (!profile.dry_run).then_some(Target::Context(None)),
        Command::Install(Install { command: Some(InstallCommand::Dns(options)), .. }) => {
            Some(Target::Context(Some(&options.context)))
        }
        Command::Install(Install { command: Some(InstallCommand::Hub(options)), .. }) => applies(&options.install)
            .then(|| Target::Described(format!("mesh {} (hub on context {})", options.mesh_id, options.context))),
        Command::JoinCluster(options) => applies(&options.install).then(|| {
            let place = options.context.as_ref().map(|name| format!("context {name}"));
            let place = place.or_else(|| Some(options.data.as_ref()?.display().to_string())).unwrap_or_default();
            Target::Described(format!(
                "the mesh of the hub at {} (cluster {}, {place})",
                options.hub.join(","),
                options.name
            ))
        }),
        Command::LogLevel(options) => (options.level.is_some() || options.reset).then_some(Target::Clusters),
        // The demo reports its own fleet, and a machine its own membership.
        Command::Demo(_)
        | Command::Machine(_)
        | Command::Token(TokenCommand::List)
        | Command::Credential(CredentialCommand::List)
        | Command::Quota(QuotaCommand::List)
        | Command::Preflight(_)
        | Command::VerifyInstall(_)
        | Command::BugReport(_)
        | Command::Audit(_)
        | Command::Clusters
        | Command::Cluster(ClusterCommand::Instances { .. } | ClusterCommand::Backup(_))
        | Command::ProxyStatus(_)
        | Command::Services
        | Command::Exports
        | Command::Gateways { .. }
        | Command::Dashboard(_)
        | Command::Stat(_)
        | Command::Top(_)
        | Command::Links(_)
        | Command::Tap(_)
        | Command::Check { .. }
        | Command::Analyze(_)
        | Command::Explain(_)
        | Command::Routes(_)
        | Command::Policies(_)
        | Command::PlainText(_)
        | Command::Endpoints(_)
        | Command::Inject(_)
        | Command::Version { .. }
        | Command::Sample { .. }
        | Command::Completions { .. } => None,
    }
}

fn of_credential(credential: &CredentialArgs) -> Target<'_> {
    if credential.data.is_some() { Target::Agents(credential.data.as_slice()) } else { Target::Hub }
}

fn of_fleet_command(command: &FleetCommand) -> Option<Target<'_>> {
    use FleetCommand::*;
    match command {
        Down { directory } => Some(Target::Fleet(directory.as_deref())),
        Kill { .. } | Start { .. } | Apply(_) | Delete(_) | Wan(WanCommand::Set { .. } | WanCommand::Rebind { .. }) => {
            Some(Target::Fleet(None))
        }
        // `fleet up` prints the line once it has read the fleet file.
        Up(_) | List | Status | Logs { .. } | Exec { .. } | Call(_) | Forward { .. } | Wan(WanCommand::Show { .. }) => {
            None
        }
        Finish { .. } | KubeProxy { .. } | Echo { .. } => None,
    }
}

fn of_hub_command(command: &HubCommand) -> Option<Target<'_>> {
    use {CertificateCommand::*, HubCommand::*};
    match command {
        Init { mesh_id, dir, .. } => Some(Target::Described(format!("mesh {mesh_id} (new hub in {})", dir.display()))),
        Certificate(EnableRenewal { root, .. } | RotateRoot { root, .. } | Reissue { root, .. }) => match root {
            RootOptions { dir: Some(directory) } => Some(Target::HubFiles(directory)),
            RootOptions { dir: None } => Some(Target::Hub),
        },
        Issue(_)
        | Add(_)
        | Promote(_)
        | Remove(_)
        | Replace(_)
        | Restore(_)
        | Recover(_)
        | FeatureLevel { raise: true } => Some(Target::Hub),
        Status | Joins | Backup(_) | Verify(_) | FeatureLevel { raise: false } | Certificate(Certificates) => None,
    }
}

fn of_trust_command(command: &TrustCommand) -> Option<Target<'_>> {
    use {PeerTrustCommand::*, TrustCommand::*};
    fn of_own(own: &OwnCluster) -> Target<'_> {
        match (&own.context, &own.data) {
            (Some(name), _) => Target::Context(Some(name)),
            (None, Some(_)) => Target::Agents(own.data.as_slice()),
            (None, None) => own.cluster.as_deref().map_or(Target::Clusters, Target::Cluster),
        }
    }
    fn of_members(data: &[PathBuf]) -> Target<'_> {
        if data.is_empty() { Target::Clusters } else { Target::Agents(data) }
    }
    match command {
        Rotate(options) => Some(of_own(&options.own)),
        Accept { own, .. } => Some(of_own(own)),
        Peers(Revoke(options)) => Some(of_members(&options.target.directories.data)),
        Peers(Unrevoke(target)) => Some(of_members(&target.directories.data)),
        Status(_) | Fingerprint(_) | Peers(Revocations(_) | Bundle { .. } | Federation) => None,
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn a_command_is_announced_if_it_changes_something() {
        let directory = [PathBuf::from("d")];
        for (line, expected) in [
            ("token create --cluster a", Some(Target::Hub)),
            ("token list", None),
            ("drain a", Some(Target::Hub)),
            ("drain a --data d", Some(Target::Agents(&directory))),
            ("trust revoke west", Some(Target::Clusters)),
            ("trust rotate --context c", Some(Target::Context(Some("c")))),
            ("trust rotate --cluster west", Some(Target::Cluster("west"))),
            ("hub feature-level", None),
            ("hub feature-level --raise", Some(Target::Hub)),
            ("hub reissue --dir d", Some(Target::HubFiles(&directory[0]))),
            ("fleet down d", Some(Target::Fleet(Some(&directory[0])))),
            ("install", Some(Target::Context(None))),
            ("install --dry-run", None),
            ("install hub --context c --dry-run", None),
        ] {
            let cli = Cli::parse_from(["hubctl"].into_iter().chain(line.split(' ')));
            assert_eq!(target_of(&cli.command), expected, "{line}");
        }
    }
}
