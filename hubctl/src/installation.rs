//! What runs: clusters, the processes of the mesh in them, and how each can be reached from here.
//!
//! Commands read an [`Installation`], whatever it runs on. A fleet's directory describes one (`fleet`), and so do the
//! contexts of a kubeconfig (`kubernetes`) and a file about processes that were started by hand (`hosts`).

mod contexts;
mod control;
mod expected;
mod find;
pub(crate) mod fleet;
mod forward;
mod hosts;
mod kubernetes;
#[cfg(fleets)]
mod linux_fleet;
mod listener;
mod members;
mod model;
pub(crate) mod recorded;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use ::mesh::model::ClusterName;
use admin_api::live::Problem;
use anyhow::{Context as _, Result};
use config::analyze::ClusterManifests;
use federation_crds::Manifest;
use futures_util::future::join_all;
use hint::Hint;

use self::fleet::Fleet;
use crate::manifests;
use crate::output::note;
use crate::selection::{Clusters, Identity};

pub(crate) use control::{Controlled, Role};
pub(crate) use expected::AgentFacts;
pub(crate) use find::{Proxy, UnmeshedPod};
pub(crate) use forward::{ForwardCause, ForwardError};
pub(crate) use kubernetes::read::Reading;
pub(crate) use kubernetes::{NamedContext, certificates_in_use, host_names, stored_manifests};
pub(crate) use listener::Listener;
pub(crate) use model::{Cluster, Import, Pod, Process, Sidecar};

/// What to do about a cluster that cannot be read.
const UNREADABLE_HINT: &str = "check the context with `kubectl get pods`";

/// A mesh that runs.
#[derive(Debug, Clone)]
pub(crate) struct Installation {
    pub(crate) clusters: Vec<Cluster>,
    /// The selected clusters that are missing from `clusters`, and why.
    pub(crate) unreadable: Vec<Problem>,
    /// What to do about the first of them, if that is known.
    unreadable_hint: Option<String>,
    /// What the cluster behind each readable context says about its mesh.
    identities: BTreeMap<String, Identity>,
    backend: Backend,
}

/// What an installation runs on, and what only that knows.
#[derive(Debug, Clone)]
enum Backend {
    Fleet(Fleet),
    Kubernetes(kubernetes::Clients),
    Hosts(hosts::Directories),
}

/// Where an agent's state is.
pub(crate) enum StateLocation {
    Directory(PathBuf),
    Kubernetes(kube::Client),
}

impl Installation {
    /// Reads the clusters of a mesh. One that cannot be read is listed in `unreadable`.
    pub(crate) async fn read(clusters: &Clusters, mesh: &Identity, reading: Reading<'_>) -> Result<Self> {
        match clusters {
            Clusters::Unknown => Ok(Self::of_reads(Vec::new())),
            Clusters::Named(contexts) => Self::of_named(contexts, reading).await,
            Clusters::Recorded(contexts) => Self::of_recorded(contexts, mesh, reading).await,
            Clusters::File(path) => Self::of_file(path).await,
            Clusters::Fleet(directory) => {
                let fleet = fleet::open(Some(directory))?;
                Ok(match fleet.kind_contexts() {
                    Some(contexts) => Self::of_reads(kubernetes::read::all(&contexts, reading).await),
                    None => Self::of_processes(fleet),
                })
            }
        }
    }

    /// A fleet that runs as processes of this machine.
    pub(crate) fn of_processes(fleet: Fleet) -> Self {
        Self::new(fleet.clusters(), Backend::Fleet(fleet))
    }

    /// The processes that a file lists.
    async fn of_file(path: &Path) -> Result<Self> {
        let (mut clusters, directories) = hosts::clusters(path).await?;
        join_all(clusters.iter_mut().map(hosts::identify)).await;
        Ok(Self::new(clusters, Backend::Hosts(directories)))
    }

    fn new(clusters: Vec<Cluster>, backend: Backend) -> Self {
        Self { clusters, unreadable: Vec::new(), unreadable_hint: None, identities: BTreeMap::new(), backend }
    }

    /// Fails if there are clusters, and none of them can be read.
    pub(crate) fn unless_all_unreadable(self) -> Result<Self> {
        if !self.clusters.is_empty() || self.unreadable.is_empty() {
            return Ok(self);
        }

        let message = Vec::from_iter(self.unreadable.iter().map(|it| it.message.as_str())).join("; ");
        Err(Hint::error(message, self.unreadable_hint.as_deref().unwrap_or(UNREADABLE_HINT)))
    }

    /// Warns about each cluster that cannot be read, or only about the one that is `wanted`. Returns whether it has.
    pub(crate) fn warn_of_unreadable(&self, wanted: Option<&str>) -> bool {
        let problems = Vec::from_iter(self.unreadable.iter().filter(|it| wanted.is_none_or(|name| name == it.cluster)));
        for Problem { cluster, message } in &problems {
            note(&format!("warning: {cluster}: {message}"));
        }
        !problems.is_empty()
    }

    /// What the cluster behind a context says about its mesh; `None` if it was not read.
    pub(crate) fn identity_of_context(&self, context: &str) -> Option<Identity> {
        self.identities.get(context).cloned()
    }

    /// What all clusters together say about their mesh.
    pub(crate) fn identity(&self) -> Identity {
        let mut identity = Identity::default();
        self.clusters.iter().for_each(|cluster| identity.extend(&cluster.mesh()));
        identity
    }

    /// The client of a cluster's API server, on Kubernetes.
    pub(crate) fn client(&self, cluster: &Cluster) -> Option<&kube::Client> {
        match &self.backend {
            Backend::Kubernetes(clients) => clients.get(&cluster.name),
            Backend::Fleet(_) | Backend::Hosts(_) => None,
        }
    }

    /// Where the state of a cluster's agent is, if it can be read from here.
    pub(crate) fn agent_state(&self, cluster: &Cluster) -> Option<StateLocation> {
        match &self.backend {
            Backend::Fleet(fleet) => Some(StateLocation::Directory(fleet.agent_directory(&cluster.name))),
            Backend::Kubernetes(_) | Backend::Hosts(_) => self.client(cluster).cloned().map(StateLocation::Kubernetes),
        }
    }

    /// Why a member of the mesh is not among these clusters.
    pub(crate) fn why_unknown(&self) -> &'static str {
        match &self.backend {
            Backend::Fleet(_) => "not in the fleet file",
            Backend::Kubernetes(_) => "no --context refers to it",
            Backend::Hosts(_) => "not in the --installation file",
        }
    }

    /// The command that shows what an agent wrote.
    pub(crate) fn agent_logs(&self) -> &'static str {
        match &self.backend {
            Backend::Fleet(_) => "`hubctl fleet logs <cluster>/agent`",
            Backend::Kubernetes(_) => {
                "`kubectl -n isthmus-system logs --prefix -l app.kubernetes.io/name=isthmus-agent`"
            }
            Backend::Hosts(_) => "the standard error of the agent",
        }
    }

    /// False if it is certain without parsing any object that the cluster has none of this kind.
    pub(crate) fn may_have_kind(&self, cluster: &Cluster, kind: &str) -> bool {
        match &self.backend {
            Backend::Fleet(fleet) => manifests::mentions(&fleet.manifest_directory(&cluster.name), kind),
            Backend::Kubernetes(_) | Backend::Hosts(_) => true,
        }
    }

    /// Every import that the exports of the clusters imply.
    pub(crate) async fn imports(&self, facts: &[AgentFacts<'_>]) -> Vec<Import> {
        match &self.backend {
            Backend::Fleet(fleet) => expected::in_fleet(fleet, facts).await,
            Backend::Kubernetes(_) | Backend::Hosts(_) => expected::by_agents(facts),
        }
    }

    /// What the agents of all clusters read, with `newer` on top of what one of them has, or each.
    pub(crate) async fn manifests(
        &self,
        newer: &[Manifest],
        of: Option<&ClusterName>,
    ) -> Result<Vec<ClusterManifests>> {
        let mut all = self.read_manifests(newer, of).await?;
        members::complete(&mut all, &self.clusters).await;
        Ok(all)
    }

    async fn read_manifests(&self, newer: &[Manifest], of: Option<&ClusterName>) -> Result<Vec<ClusterManifests>> {
        match &self.backend {
            Backend::Fleet(fleet) => Ok(fleet.manifests(newer, of)),
            Backend::Kubernetes(clients) => kubernetes::manifests(&self.clusters, clients, newer, of).await,
            Backend::Hosts(directories) => {
                let read = |cluster: &Cluster| {
                    let directory = directories.get(&cluster.name).filter(|path| path.is_dir()).ok_or_else(|| {
                        let hint =
                            "in the --installation file, set `manifests` to the directory that the cluster's agent \
                             reads, or to a copy";
                        Hint::error(format!("`manifests` of {} is not set to a directory", cluster.name), hint)
                    })?;
                    let mesh = kubernetes::mesh_info(cluster)?;
                    let on_top = if of.is_none_or(|name| *name == mesh.cluster) { newer } else { &[] };
                    Ok(manifests::of_directory(mesh, directory, on_top))
                };
                self.clusters.iter().map(read).collect()
            }
        }
    }

    /// What the agent of one cluster reads.
    pub(crate) async fn manifests_of(&self, cluster: &Cluster) -> Result<ClusterManifests> {
        let alone = Self::new(vec![cluster.clone()], self.backend.clone());
        let read = Box::pin(alone.manifests(&[], None)).await?;
        read.into_iter().find(|it| it.mesh.cluster.as_str() == cluster.name).context("the cluster is unknown")
    }

    /// Who has which address in a cluster: `<namespace>/<pod>`, or `node <name>`.
    pub(crate) async fn names_of_addresses(&self, cluster: &Cluster) -> Result<BTreeMap<IpAddr, String>> {
        match &self.backend {
            Backend::Fleet(fleet) => Ok(fleet.names_of_addresses(&cluster.name)),
            Backend::Kubernetes(clients) => kubernetes::names_of_addresses(clients, &cluster.name).await,
            Backend::Hosts(_) => Ok(BTreeMap::new()),
        }
    }

    /// The names of the pods behind a service, `<namespace>/<name>`, of a cluster.
    pub(crate) async fn pods_behind(&self, cluster: &Cluster, service: &str) -> Vec<String> {
        match &self.backend {
            Backend::Fleet(fleet) => fleet.pods_behind(&cluster.name, service),
            Backend::Kubernetes(clients) => kubernetes::pods_behind(clients, &cluster.name, service).await,
            Backend::Hosts(_) => hosts::pods_behind(cluster, service).await,
        }
    }
}
