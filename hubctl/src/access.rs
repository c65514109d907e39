//! What each command acts on, and what it needs for that. Pure.

use std::path::{Path, PathBuf};

use crate::cli::{
    CertificateCommand, ClusterCommand, Command, CredentialArgs, CredentialCommand, FleetCommand, HubCommand, Install,
    InstallCommand, MeshCommand, OwnCluster, PeerTrustCommand, QuotaCommand, RootOptions, TokenCommand, TrustCommand,
    WanCommand,
};

/// How a command uses a mesh.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Access<'a> {
    pub(crate) subject: Subject<'a>,
    /// Whether it changes its subject.
    pub(crate) is_change: bool,
    /// Whether the operator's credential must lead it to the hub.
    pub(crate) needs_hub: bool,
    pub(crate) clusters: ClusterUse,
}

/// What a command acts on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject<'a> {
    /// The mesh that the global options select.
    Mesh,
    /// That mesh if there is one. The command also has a result without it.
    OptionalMesh,
    /// The cluster of that mesh with this name.
    Member(&'a str),
    /// The agents with these data directories.
    Agents(&'a [PathBuf]),
    /// The hub with this directory.
    HubDirectory(&'a Path),
    /// The Kubernetes cluster of a context; `None` is the global option, or else the kubeconfig's current context.
    Kubernetes(Option<&'a str>),
    /// A fleet: the one in this directory, or else the selected one.
    Fleet(Option<&'a Path>),
    /// The files and processes of this machine.
    Machine,
    /// A fleet that the demo starts.
    Demo,
    /// Its output depends on no target.
    Nothing,
}

/// How a command uses the clusters of its mesh.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClusterUse {
    /// It reads them only in rare cases, and then briefly.
    Rare,
    /// They add to what the hub says, so a silent cluster must not delay the command.
    Brief,
    /// They are what the command is about.
    Patient,
}

impl<'a> Access<'a> {
    /// There are no catch-all arms, so that a new command has to be classified.
    pub(crate) fn of(command: &'a Command) -> Self {
        use Command::*;
        match command {
            Fleet(command) => of_fleet_command(command),
            Hub(command) => of_hub_command(command),
            Trust(command) => of_trust_command(command),
            Cluster(command) => of_cluster_command(command),
            Install(command) => of_install_command(command),

            Token(TokenCommand::Create(options)) => {
                let has_scope = !matches!(options.scope.over(None), Ok(None));
                Self::hub().changing(true).with_clusters_if(has_scope)
            }
            Token(TokenCommand::Revoke { .. })
            | Credential(CredentialCommand::Create(_) | CredentialCommand::Revoke { .. })
            | Quota(QuotaCommand::Set { .. } | QuotaCommand::Reset { .. }) => Self::hub().changing(true),
            Token(TokenCommand::List) | Credential(CredentialCommand::List) | Quota(QuotaCommand::List) => Self::hub(),
            Mesh(MeshCommand::Get { .. } | MeshCommand::Diff(_)) => Self::hub(),
            Mesh(MeshCommand::Apply(options)) => Self::hub().changing(!options.consent.dry_run),
            Audit(_) | Services | Gateways { listeners: false } => Self::hub(),
            Clusters | Exports => Self::hub().with_clusters_if(true),
            Drain(options) => of_credential(&options.credential)
                .changing(!options.dry_run)
                .with_clusters_if(options.all || options.wait || options.dry_run),
            Undrain(options) => of_credential(&options.credential).changing(true),
            Check { .. } | Dashboard(_) => Self { needs_hub: true, ..Self::on(Subject::Mesh) },

            LogLevel(options) => Self::on(Subject::Mesh).changing(options.level.is_some() || options.reset),
            ProxyStatus(_) | Gateways { listeners: true } | Stat(_) | Top(_) | Links(_) | Tap(_) => {
                Self::on(Subject::Mesh)
            }
            Explain(_) | Routes(_) | Policies(_) | PlainText(_) | Endpoints(_) => Self::on(Subject::Mesh),
            Analyze(options) if options.cluster.is_some() || options.all_clusters => Self::on(Subject::Mesh),
            Analyze(_) | Version { .. } => Self::on(Subject::OptionalMesh),

            JoinCluster(options) => {
                let subject = options.context.as_deref().map_or(Subject::Machine, |it| Subject::Kubernetes(Some(it)));
                Self::on(subject).changing(!options.install.dry_run)
            }
            Uninstall(options) => Self::kubernetes(&options.context).changing(!options.consent.dry_run),
            Preflight(options) => Self::kubernetes(&options.context),
            VerifyInstall(options) => Self::kubernetes(&options.context),
            BugReport(options) => Self::kubernetes(&options.context),

            Register(options) => Self::on(Subject::Agents(std::slice::from_ref(&options.data))).changing(true),
            Machine(_) => Self::on(Subject::Machine),
            Demo(_) => Self::on(Subject::Demo),
            Inject(_) | Sample { .. } | Completions { .. } => Self::on(Subject::Nothing),
        }
    }

    /// Whether the command fails unless exactly one mesh is possible.
    pub(crate) fn needs_one_mesh(&self) -> bool {
        use Subject::*;
        matches!(self.subject, Mesh | Member(_) | Agents(_) | HubDirectory(_) | Kubernetes(None))
    }

    fn on(subject: Subject<'a>) -> Self {
        Self { subject, is_change: false, needs_hub: false, clusters: ClusterUse::Patient }
    }

    fn hub() -> Self {
        Self { needs_hub: true, clusters: ClusterUse::Rare, ..Self::on(Subject::Mesh) }
    }

    fn kubernetes(context: &'a str) -> Self {
        Self::on(Subject::Kubernetes(Some(context)))
    }

    fn changing(self, is_change: bool) -> Self {
        Self { is_change, ..self }
    }

    fn with_clusters_if(self, are_read: bool) -> Self {
        Self { clusters: if are_read { ClusterUse::Brief } else { ClusterUse::Rare }, ..self }
    }
}

fn of_credential(credential: &CredentialArgs) -> Access<'_> {
    match credential.data {
        Some(_) => Access { subject: Subject::Agents(credential.data.as_slice()), needs_hub: false, ..Access::hub() },
        None => Access::hub(),
    }
}

fn of_install_command(Install { command, profile }: &Install) -> Access<'_> {
    match command {
        None => Access::on(Subject::Kubernetes(None)).changing(!profile.consent.dry_run && !profile.helm_values),
        Some(InstallCommand::Dns(options)) => Access::kubernetes(&options.context).changing(!options.dry_run),
        Some(InstallCommand::Hub(options)) => Access::kubernetes(&options.context).changing(!options.install.dry_run),
    }
}

fn of_cluster_command(command: &ClusterCommand) -> Access<'_> {
    match command {
        ClusterCommand::Leave(options) => of_credential(&options.credential).changing(true),
        ClusterCommand::Scope(options) => {
            let is_change = options.unrestricted || !matches!(options.scope.over(None), Ok(None));
            Access::hub().changing(is_change && !options.dry_run).with_clusters_if(true)
        }
        ClusterCommand::Backup(options) => Access::kubernetes(&options.context),
        ClusterCommand::Instances { .. } => Access::hub(),
        ClusterCommand::Handover(_) => Access::hub().changing(true),
    }
}

fn of_fleet_command(command: &FleetCommand) -> Access<'_> {
    use FleetCommand::*;
    let selected = Access::on(Subject::Fleet(None));
    match command {
        // `fleet up` announces its mesh once it has read the fleet file.
        Up(options) => Access::on(Subject::Fleet(options.dir.as_deref())),
        Down { directory } => Access::on(Subject::Fleet(directory.as_deref())).changing(true),
        Kill { .. } | Start { .. } | Apply(_) | Delete(_) => selected.changing(true),
        Wan(WanCommand::Set { .. } | WanCommand::Rebind { .. }) => selected.changing(true),
        List | Status | Logs { .. } | Exec { .. } | Call(_) | Forward { .. } | Wan(WanCommand::Show { .. }) => selected,
        Finish { .. } | KubeProxy { .. } | Echo { .. } => selected,
    }
}

fn of_hub_command(command: &HubCommand) -> Access<'_> {
    use {CertificateCommand::*, HubCommand::*};
    match command {
        Init { .. } => Access::on(Subject::Machine).changing(true),
        Certificate(EnableRenewal { root, .. } | RotateRoot { root, .. } | Reissue { root, .. }) => match root {
            RootOptions { dir: Some(directory) } => {
                Access { subject: Subject::HubDirectory(directory), ..Access::hub() }
            }
            RootOptions { dir: None } => Access::hub(),
        }
        .changing(true),

        Add(options) => Access::hub().changing(!options.consent.dry_run),
        Promote(options) => Access::hub().changing(!options.dry_run),
        Remove(options) => Access::hub().changing(!options.consent.dry_run),
        Replace(options) => Access::hub().changing(!options.consent.dry_run),
        Restore(options) => Access::hub().changing(!options.consent.dry_run),
        Recover(options) => Access::hub().changing(!options.consent.dry_run),
        Issue(_) => Access::hub().changing(true),
        FeatureLevel { raise } => Access::hub().changing(*raise),

        Decisions(options) => Access::hub().changing(options.is_change()),
        Verify(options) if options.file.is_some() => Access::on(Subject::Nothing),
        Verify(_) | Status | Joins | Backup(_) | Certificate(Certificates) => Access::hub(),
    }
}

fn of_trust_command(command: &TrustCommand) -> Access<'_> {
    use {PeerTrustCommand::*, TrustCommand::*};
    fn of_own(own: &OwnCluster) -> Access<'_> {
        Access::on(match (&own.context, &own.data) {
            (Some(name), _) => Subject::Kubernetes(Some(name)),
            (None, Some(_)) => Subject::Agents(own.data.as_slice()),
            (None, None) => own.cluster.as_deref().map_or(Subject::Mesh, Subject::Member),
        })
    }
    fn of_members(data: &[PathBuf]) -> Access<'_> {
        Access::on(if data.is_empty() { Subject::Mesh } else { Subject::Agents(data) })
    }

    match command {
        Status(own) | Fingerprint(own) => of_own(own),
        Rotate(options) => of_own(&options.own).changing(true),
        Accept(options) => of_own(&options.own).changing(true),
        Peers(Revoke(options)) => of_members(&options.target.directories.data).changing(true),
        Peers(Unrevoke(target)) => of_members(&target.directories.data).changing(true),
        Peers(Revocations(directories)) => of_members(&directories.data),
        Peers(Bundle { .. } | Federation) => Access::on(Subject::Mesh),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn a_command_has_a_subject_and_may_change_it() {
        let directory = [PathBuf::from("d")];
        for (line, subject, is_change) in [
            ("token create --cluster a", Subject::Mesh, true),
            ("token list", Subject::Mesh, false),
            ("mesh diff -f a", Subject::Mesh, false),
            ("mesh apply -f a", Subject::Mesh, true),
            ("mesh apply -f a --dry-run", Subject::Mesh, false),
            ("drain a", Subject::Mesh, true),
            ("drain a --dry-run", Subject::Mesh, false),
            ("drain a --data d", Subject::Agents(&directory), true),
            ("trust revoke west", Subject::Mesh, true),
            ("trust rotate --context c", Subject::Kubernetes(Some("c")), true),
            ("trust rotate --cluster west", Subject::Member("west"), true),
            ("hub feature-level", Subject::Mesh, false),
            ("hub feature-level --raise", Subject::Mesh, true),
            ("hub reissue --dir d", Subject::HubDirectory(&directory[0]), true),
            ("fleet down d", Subject::Fleet(Some(&directory[0])), true),
            ("install", Subject::Kubernetes(None), true),
            ("install --dry-run", Subject::Kubernetes(None), false),
            ("install hub --context c --dry-run", Subject::Kubernetes(Some("c")), false),
        ] {
            let cli = Cli::parse_from(["hubctl"].into_iter().chain(line.split(' ')));
            let access = Access::of(&cli.command);
            assert_eq!((access.subject, access.is_change), (subject, is_change), "{line}");
        }
    }
}
