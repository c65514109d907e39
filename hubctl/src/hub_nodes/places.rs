//! Finds where the nodes of a hub run (a fleet, machines or clusters) from the files next to the operator's credential.
//!
//! **Guarantee:** a command needs only the cluster of the node that it creates. It reaches other clusters if it can,
//! and says what is left to do if it cannot.

use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::join_all;
use hint::Hint;

use super::kubernetes::Kubernetes;
#[cfg(fleets)]
use super::local_fleet::LocalFleet;
use super::machines::{self, Machines};
use super::membership::{Membership, Node};
use super::new_cluster::{self, Planned};
use super::platform::{Platform, only_for_machines};
use crate::cli::{NewCluster, NodeDirectories};
use crate::context::Context;
use crate::kubernetes::home::{Home, HubInstallation, other_nodes};
use crate::kubernetes::{client, hub_plan};
use crate::output::note;

/// How long a command waits for a cluster that it does not need.
const OPTIONAL_CLUSTER_TIMEOUT: Duration = Duration::from_secs(8);

/// The places where one hub's nodes run, from which a command chooses a [`Platform`].
pub(crate) struct Places {
    pub(crate) home: Home,
    files: Machines,
    directories: NodeDirectories,
    timeout: Duration,
}

impl Places {
    pub(crate) fn find(context: &Context, directories: NodeDirectories, timeout: Duration) -> Result<Self> {
        let home = home_of(context)?;
        let files = Machines::at(home.path(), context.operator()?.mesh_id);
        Ok(Self { home, files, directories, timeout })
    }

    /// Returns the platform of a hub that is in a single place, whether the hub runs or not. Fails if the hub is in
    /// several clusters.
    pub(crate) async fn only(&self) -> Result<Platform> {
        if self.home.installation()?.is_none() {
            return self.machines();
        }

        let mut clusters = self.home.installations()?;
        clusters.retain(|cluster| !cluster.voters.is_empty());
        match <[_; 1]>::try_from(clusters) {
            Ok([only]) => self.open(only).await,
            Err(none) if none.is_empty() => self.machines(),
            Err(several) => Err(choose_cluster(several.iter().map(|cluster| cluster.context.clone()))),
        }
    }

    /// Returns the platform to which a node is added if the operator specifies no cluster.
    pub(crate) async fn for_new_node(&self, membership: &Membership, has_address: bool) -> Result<Platform> {
        if has_address || self.home.installation()?.is_none() {
            return self.machines();
        }

        let pods = || membership.nodes.values().filter(|node| node.is_pod());
        match pods().next() {
            Some(first) if pods().all(|node| node.location == first.location) => self.of_node(first, membership).await,
            _ => Err(choose_cluster(self.home.installations()?.into_iter().map(|cluster| cluster.context))),
        }
    }

    /// Returns the platform on which a member of the hub runs.
    pub(crate) async fn of_node(&self, node: &Node, membership: &Membership) -> Result<Platform> {
        let platform = match (self.record_of(node)?, &node.location) {
            (Some(record), _) => self.open(record).await?,
            // The node was added by a command that used another copy of the hub directory.
            (None, Some(name)) if node.is_pod() => self.cluster(name, membership, &NewCluster::default()).await?,
            (None, _) => self.machines()?,
        };

        // While nodes run elsewhere, a cluster that has lost the hub's namespace can get it again.
        if let (Platform::Kubernetes(kubernetes), false) = (&platform, membership.is_spread()) {
            kubernetes.check_installed().await?;
        }
        Ok(platform)
    }

    /// Returns the platform for the cluster of the context `name`, which need not have a node yet.
    pub(crate) async fn cluster(&self, name: &str, membership: &Membership, wanted: &NewCluster) -> Result<Platform> {
        self.check_no_directories()?;
        if self.is_fleet() {
            return Err(Hint::error("--on: the hub of this fleet cannot have nodes on Kubernetes", "omit the option"));
        }

        let client = client::connect(name).await?;
        let Planned { installation, risks } = new_cluster::plan(&client, name, &self.files, membership, wanted).await?;

        let mut cluster = Kubernetes::new(client, self.files.clone(), installation, self.timeout);
        cluster.risks = risks;
        Ok(Platform::Kubernetes(Box::new(cluster)))
    }

    /// Returns the platform for nodes outside Kubernetes: the local fleet, or the operator's machines.
    pub(crate) fn machines(&self) -> Result<Platform> {
        #[cfg(fleets)]
        if self.is_fleet() {
            self.check_no_directories()?;
            let fleet = fleet::Fleet::open(self.home.path())?;
            return Ok(Platform::Fleet(Box::new(LocalFleet { fleet, files: self.files.clone() })));
        }

        let is_beside_clusters = self.home.installation()?.is_some();
        let usual =
            if is_beside_clusters { self.home.path().join(machines::LOCATION) } else { self.files.home.clone() };
        Ok(Platform::Machines(Machines {
            parent: self.directories.dir.clone().unwrap_or(usual),
            data_dir: self.directories.data_dir.clone(),
            is_beside_clusters,
            ..self.files.clone()
        }))
    }

    /// The platform of a node that is to be removed, or has been. `None` if its cluster cannot be reached.
    pub(crate) async fn of_leaving(
        &self,
        id: u64,
        membership: &Membership,
        is_dry_run: bool,
    ) -> Result<Option<Platform>> {
        let node = membership.nodes.get(&id);
        let record = match node {
            Some(node) => self.record_of(node)?,
            None => self.home.installations()?.into_iter().find(|it| it.node_ids().contains(&id)),
        };
        let name = match (&record, node.filter(|node| node.is_pod()).and_then(|node| node.location.clone())) {
            (Some(record), _) => record.context.clone(),
            (None, Some(location)) => location,
            (None, None) => return self.machines().map(Some),
        };

        let opened = async {
            match record.clone() {
                Some(record) => self.open(record).await,
                None => self.cluster(&name, membership, &NewCluster::default()).await,
            }
        };
        let is_needed = record.as_ref().is_some_and(|it| other_nodes(&membership.nodes, &it.location).is_empty());
        if is_needed {
            return opened.await.map(Some);
        }

        match if_reachable(opened).await {
            Ok(platform) => Ok(Some(platform)),
            Err(_) if node.is_none() && !is_dry_run && !client::contexts().contains(&name) => {
                note(&format!("the kubeconfig has no context {name}, so hubctl forgets that cluster"));
                record.map(|record| self.home.forget(record)).transpose().map(|_| None)
            }
            Err(error) => {
                note(&format!(
                    "warning: the pod and the volume of node {id} stay in {name}: {error}\n\
                     hint: run `hubctl hub remove {id}` again when the cluster is back, or after you have deleted its context"
                ));
                Ok(None)
            }
        }
    }

    /// Writes the hub's members into the configuration in every cluster, because a node that has lost its volume
    /// contacts them before it starts. An unreachable cluster causes only a warning.
    pub(crate) async fn share_members(&self, membership: &Membership) -> Result<()> {
        let is_outdated = |it: &HubInstallation| {
            it.has_members(membership) && it.other_nodes != other_nodes(&membership.nodes, &it.location)
        };
        let share = async |mut record: HubInstallation| {
            let name = record.context.clone();
            let shared = async {
                let client = client::connect(&name).await?;
                hub_plan::share_members(&client, &self.home, &mut record, membership).await
            };
            if let Err(error) = if_reachable(shared).await {
                note(&format!(
                    "warning: the configuration in {name} does not list the current nodes: {error}\n\
                     hint: run `hubctl install hub --context {name} --image {}` when the cluster is back",
                    record.image
                ));
            }
        };

        join_all(self.home.installations()?.into_iter().filter(is_outdated).map(share)).await;
        Ok(())
    }

    fn record_of(&self, node: &Node) -> Result<Option<HubInstallation>> {
        Ok(self.home.installations()?.into_iter().find(|it| node.is_pod() && it.location == node.location))
    }

    async fn open(&self, record: HubInstallation) -> Result<Platform> {
        self.check_no_directories()?;
        Ok(Platform::Kubernetes(Box::new(Kubernetes::open(self.files.clone(), record, self.timeout).await?)))
    }

    fn check_no_directories(&self) -> Result<()> {
        let NodeDirectories { dir, data_dir } = &self.directories;
        if dir.is_some() || data_dir.is_some() { Err(only_for_machines("--dir and --data-dir")) } else { Ok(()) }
    }

    /// Whether the nodes are processes of a fleet on this machine.
    pub(crate) fn is_fleet(&self) -> bool {
        #[cfg(fleets)]
        if fleet::layout::Layout::new(self.home.path()).state().exists() {
            return matches!(self.home.installation(), Ok(None));
        }
        false
    }
}

/// Returns the hub directory, which contains the operator's credential.
pub(crate) fn home_of(context: &Context) -> Result<Home> {
    let credential = std::path::absolute(context.operator_file()?)?;
    Home::at(credential.parent().context("the credential's path has no parent directory")?.to_owned()).original()
}

async fn if_reachable<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::time::timeout(OPTIONAL_CLUSTER_TIMEOUT, Box::pin(work)).await.ok().context("the cluster does not respond")?
}

fn choose_cluster(contexts: impl Iterator<Item = String>) -> anyhow::Error {
    Hint::error(
        "--on is missing: the hub is not in exactly one cluster",
        format!("pass the context of a cluster; the hub has been on {}", Vec::from_iter(contexts).join(", ")),
    )
}
