//! What runs: clusters, the processes of the mesh in them, and how each can be reached from here.
//!
//! Commands read an [`Installation`], whatever it runs on. A fleet's directory describes one (`fleet`), and so do the
//! contexts of a kubeconfig (`kubernetes`) and a file about processes that were started by hand (`hosts`).

mod control;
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
use hint::Hint;

use self::fleet::Fleet;
use crate::manifests;

pub(crate) use control::{Controlled, Role};
pub(crate) use find::{Proxy, UnmeshedPod};
pub(crate) use forward::{ForwardCause, ForwardError};
pub(crate) use kubernetes::{NamedContext, certificates_in_use, host_names, stored_manifests};
pub(crate) use listener::Listener;
pub(crate) use model::{Cluster, Import, Pod, Process, Sidecar};

/// A mesh that runs.
#[derive(Debug, Clone)]
pub(crate) struct Installation {
    pub(crate) clusters: Vec<Cluster>,
    /// The selected clusters that are missing from `clusters`, and why.
    pub(crate) unreadable: Vec<Problem>,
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
    /// A fleet on this machine.
    pub(crate) async fn of_fleet(fleet: Fleet) -> Result<Self> {
        if let Some(contexts) = fleet.kind_contexts() {
            return Self::of_contexts(&contexts).await;
        }
        Ok(Self::new(fleet.clusters(), Backend::Fleet(fleet)))
    }

    /// The clusters behind contexts of the kubeconfig.
    pub(crate) async fn of_contexts(contexts: &[NamedContext]) -> Result<Self> {
        let (clusters, clients) = kubernetes::clusters(contexts).await?;
        Ok(Self::new(clusters, Backend::Kubernetes(clients)))
    }

    /// Like `of_contexts`, but fails only if no cluster can be read. With a namespace it has only the proxies of that
    /// namespace, which needs no permission outside it.
    pub(crate) async fn of_readable_contexts(contexts: &[NamedContext], namespace: Option<&str>) -> Result<Self> {
        let (clusters, clients, unreadable) = kubernetes::readable_clusters(contexts, namespace).await?;
        Ok(Self { clusters, unreadable, backend: Backend::Kubernetes(clients) })
    }

    /// The processes that a file lists.
    pub(crate) async fn of_file(path: &Path) -> Result<Self> {
        let (mut clusters, directories) = hosts::clusters(path).await?;
        for cluster in &mut clusters {
            let identity = kubernetes::identity(cluster).await.unwrap_or_default();
            cluster.mesh_id = identity.mesh_id;
            cluster.trust_domain = identity.trust_domain;
        }
        Ok(Self::new(clusters, Backend::Hosts(directories)))
    }

    fn new(clusters: Vec<Cluster>, backend: Backend) -> Self {
        Self { clusters, unreadable: Vec::new(), backend }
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

    /// Every import that the exports of the clusters imply.
    pub(crate) async fn imports(&self) -> Vec<Import> {
        let mut imports = kubernetes::imports(&self.clusters).await;
        if let Backend::Fleet(fleet) = &self.backend
            && let Some(planned) = fleet.imports()
        {
            // Only the agents know of machines, and of other members that are not in the fleet file.
            imports.retain(|import| self.clusters.iter().all(|cluster| cluster.name != import.from));
            imports.splice(..0, planned);
        }
        imports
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
