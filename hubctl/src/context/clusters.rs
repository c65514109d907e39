//! The clusters of a command's mesh.

use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use mesh::model::{Namespace, SYSTEM_NAMESPACE};

use super::Context;
use crate::access::ClusterUse;
use crate::installation::fleet::{self, Fleet};
use crate::installation::{Installation, NamedContext, Reading};
use crate::selection::Clusters;

/// How long an API server has for its first response, if the cluster only adds to what the hub says. That is enough for
/// TCP, TLS and a request at a round trip of 600 ms.
const BRIEF_PATIENCE: Duration = Duration::from_secs(2);
/// The same, if the command is about the cluster.
const PATIENCE: Duration = Duration::from_secs(5);

impl Context {
    /// The clusters as they were first read. Fails if none is known, or none can be read.
    pub(crate) async fn installation(&self) -> Result<Installation> {
        self.require_clusters()?;
        self.readable_clusters().await?.unless_all_unreadable()
    }

    /// Like `installation`, for a command that has a result without any cluster.
    pub(crate) async fn readable_clusters(&self) -> Result<Installation> {
        let patience = if self.cluster_use == ClusterUse::Patient { PATIENCE } else { BRIEF_PATIENCE };
        let read = || Box::pin(self.read(Reading { patience, namespace: None }));
        self.installation.get_or_try_init(read).await.cloned()
    }

    /// Reads the clusters again, for a command that runs for a while.
    pub(crate) async fn current_installation(&self) -> Result<Installation> {
        self.require_clusters()?;
        self.current_readable_clusters().await?.unless_all_unreadable()
    }

    /// Like `current_installation`, for a command that has a result without any cluster.
    pub(crate) async fn current_readable_clusters(&self) -> Result<Installation> {
        Box::pin(self.read(Reading { patience: PATIENCE, namespace: None })).await
    }

    /// Like `installation`, for a command that needs only the proxies of this namespace. On Kubernetes, nothing else is
    /// read.
    pub(crate) async fn installation_for(&self, namespace: Option<&str>) -> Result<Installation> {
        self.require_clusters()?;
        let namespace = namespace.filter(|it| *it != SYSTEM_NAMESPACE).map(Namespace::new).transpose()?;
        let namespace = namespace.as_ref().filter(|_| matches!(self.selected_fleet(), Ok(None)));

        let reading = Reading { patience: PATIENCE, namespace: namespace.map(Namespace::as_str) };
        Box::pin(self.read(reading)).await?.unless_all_unreadable()
    }

    /// Reads one context by itself. The result has no cluster if the context is in another mesh.
    pub(crate) async fn read_context(&self, named: &NamedContext) -> Result<Installation> {
        let clusters = match self.mesh()?.clusters {
            Clusters::Named(_) => Clusters::Named(vec![named.clone()]),
            _ => Clusters::Recorded(vec![named.clone()]),
        };

        let reading = Reading { patience: PATIENCE, namespace: None };
        Box::pin(Installation::read(&clusters, &self.mesh()?.identity, reading)).await?.unless_all_unreadable()
    }

    /// The clusters of the fleet that a `fleet` command acts on. Such a command selects no mesh.
    #[cfg(fleets)]
    pub(crate) async fn clusters_of(fleet: &::fleet::Fleet) -> Result<Installation> {
        let clusters = Clusters::Fleet(fleet.layout.root().to_owned());
        let reading = Reading { patience: PATIENCE, namespace: None };
        let identity = crate::selection::Identity::default();
        Box::pin(Installation::read(&clusters, &identity, reading)).await?.unless_all_unreadable()
    }

    async fn read(&self, reading: Reading<'_>) -> Result<Installation> {
        let mesh = self.mesh()?;
        Installation::read(&mesh.clusters, &mesh.identity, reading).await
    }

    /// Whether any cluster of the mesh is named or recorded, without contacting it.
    pub(crate) fn has_installation(&self) -> bool {
        self.mesh().is_ok_and(|mesh| mesh.clusters != Clusters::Unknown)
    }

    /// Fails if no cluster of the mesh is named or recorded.
    pub(crate) fn require_clusters(&self) -> Result<()> {
        let mesh = self.mesh()?;
        match (&mesh.clusters, &mesh.identity.mesh_id) {
            (Clusters::Unknown, Some(id)) => Err(Hint::error(
                format!("no cluster of the mesh {id} was joined from this machine"),
                "select its clusters with --context, --installation or --fleet",
            )),
            (Clusters::Unknown, None) => Err(Hint::error(
                "no fleet is running, and no cluster was joined from this machine",
                "select the clusters with --context or --installation, or start a fleet with `hubctl sample two-clusters \
                 | hubctl fleet up -f -`",
            )),
            _ => Ok(()),
        }
    }

    /// The fleet that the mesh runs in, if it is one.
    pub(crate) fn selected_fleet(&self) -> Result<Option<Fleet>> {
        match &self.mesh()?.clusters {
            Clusters::Fleet(directory) => fleet::open(Some(directory)).map(Some),
            _ => Ok(None),
        }
    }

    /// The contexts of the mesh's clusters, if they are on Kubernetes.
    pub(crate) fn kubernetes_contexts(&self) -> Result<Vec<NamedContext>> {
        Ok(match &self.mesh()?.clusters {
            Clusters::Named(contexts) | Clusters::Recorded(contexts) => contexts.clone(),
            Clusters::Fleet(directory) => fleet::open(Some(directory))?.kind_contexts().unwrap_or_default(),
            Clusters::File(_) | Clusters::Unknown => Vec::new(),
        })
    }
}
