//! The options for the scopes, backups and instances of members.

use clap::Args;
use hint::Hint;
use hub_state::{OwnNamespace, SiteLimits};
use mesh::model::{ClusterName, Scope, ScopeList};

#[derive(Debug, Default, PartialEq, Args)]
#[command(
    next_help_heading = "Scope (lists with commas, or * for all; in a new scope, an omitted --may list is empty)"
)]
pub(crate) struct ScopeArgs {
    /// Namespaces, or services such as shop/api, that the member may export
    #[arg(long, value_name = "LIST")]
    may_export: Vec<RightsOption>,
    /// Namespaces or services that it may call
    #[arg(long, value_name = "LIST")]
    may_import: Vec<RightsOption>,
    /// Namespaces, or service accounts such as shop/web, that its callers may have
    #[arg(long, value_name = "LIST")]
    may_call_as: Vec<RightsOption>,
    /// The only members that it can see or exchange traffic with [default: all]
    #[arg(long, value_name = "LIST")]
    peers: Vec<ScopeList>,
}

/// The value of an option such as `--may-export`.
#[derive(Debug, Clone, PartialEq)]
struct RightsOption {
    list: ScopeList,
    /// Whether the option contains `{cluster}`, the placeholder for a site's name.
    has_placeholder: bool,
}

impl std::str::FromStr for RightsOption {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let entries = text.split(',').map(str::trim).filter(|entry| !entry.is_empty());
        let (placeholders, others): (Vec<_>, Vec<_>) = entries.partition(|entry| *entry == SiteLimits::PLACEHOLDER);

        if others.iter().any(|entry| entry.contains(['{', '}'])) {
            return Err("invalid placeholder\nhint: the only one is {cluster}, and it must be a whole entry".to_owned());
        }
        Ok(Self { list: ScopeList::new(others)?, has_placeholder: !placeholders.is_empty() })
    }
}

impl ScopeArgs {
    /// Whether some lists are given, but not all.
    pub(crate) fn is_partial(&self) -> bool {
        *self != Self::default()
            && (self.peers.is_empty()
                || [&self.may_export, &self.may_import, &self.may_call_as].into_iter().any(Vec::is_empty))
    }

    /// Returns which lists contain the placeholder for a site's name.
    pub(crate) fn own_namespace(&self) -> OwnNamespace {
        let has = |given: &[RightsOption]| given.iter().any(|option| option.has_placeholder);
        OwnNamespace {
            may_export: has(&self.may_export),
            may_import: has(&self.may_import),
            may_call_as: has(&self.may_call_as),
        }
    }

    /// A scope with the given lists in place of the current ones; `None` if no list is given.
    pub(crate) fn over(&self, current: Option<Scope>) -> anyhow::Result<Option<Scope>> {
        if self.own_namespace() != OwnNamespace::default() {
            let hint = "write the name itself, or pass --names to `hubctl credential create`";
            return Err(Hint::error("{cluster} is only for the scope of sites", hint));
        }
        self.without_placeholders(current)
    }

    /// Returns `current` with the given lists in place of its own, or `None` if no list is given. Unlike
    /// [`Self::over`], this accepts the placeholder for a site's name, and leaves it out of the result.
    pub(crate) fn without_placeholders(&self, current: Option<Scope>) -> anyhow::Result<Option<Scope>> {
        if *self == Self::default() {
            return Ok(None);
        }
        let mut scope = api::trust::Scope::from(
            &current.unwrap_or_else(|| Scope { peers: ScopeList::everything(), ..Scope::default() }),
        );
        let lists = |given: &[RightsOption]| Vec::from_iter(given.iter().map(|option| option.list.clone()));
        for (list, given) in [
            (&mut scope.may_export, lists(&self.may_export)),
            (&mut scope.may_import, lists(&self.may_import)),
            (&mut scope.may_call_as, lists(&self.may_call_as)),
            (&mut scope.peers, self.peers.clone()),
        ] {
            if !given.is_empty() {
                *list = given.iter().flat_map(ScopeList::entries).map(str::to_owned).collect();
            }
        }
        Ok(Some(Scope::try_from(&scope)?))
    }
}

#[derive(Debug, Args)]
pub(crate) struct SetScope {
    /// Cluster name
    pub(crate) name: ClusterName,
    /// Give the member all rights
    #[arg(long, conflicts_with = "ScopeArgs")]
    pub(crate) unrestricted: bool,
    /// Change nothing, and show the exports and the calls of the last 15 minutes that the scope would stop
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) scope: ScopeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct BackUpCluster {
    /// File to write; anyone who has it can impersonate the cluster
    #[arg(value_parser = super::output_file)]
    pub(crate) file: std::path::PathBuf,
    /// Kubeconfig context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
}

#[derive(Debug, Args)]
pub(crate) struct Handover {
    /// Cluster name
    pub(crate) name: ClusterName,
    /// ID of the instance, as shown by `cluster instances` [default: the only running copy]
    #[arg(long, value_name = "INSTANCE")]
    pub(crate) to: Option<String>,
    /// Hand over even if the instance is not running, has not accepted a member, or lacks services that the current one exports
    #[arg(long)]
    pub(crate) force: bool,
}
