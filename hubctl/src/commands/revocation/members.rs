//! The clusters that the operator can write to. Each is opened by itself: one that is down, or lies about its name, must
//! not keep a revocation from the others.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::join_all;
use hint::Hint;
use kube::Api;
use mesh::model::SYSTEM_NAMESPACE;

use super::store::Store;
use crate::context::Context;
use crate::installation::fleet::Fleet;
use crate::installation::{Cluster, Installation, NamedContext};

/// How long one step may take in one cluster.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Member {
    pub(super) name: String,
    pub(super) store: Store,
    /// Has its processes, if they are known.
    pub(super) installation: Option<Installation>,
}

/// A cluster that cannot be opened.
pub(super) struct Unreachable {
    pub(super) name: String,
    pub(super) why: String,
}

#[derive(Default)]
pub(super) struct Members {
    pub(super) open: Vec<Member>,
    pub(super) unreachable: Vec<Unreachable>,
    /// Whether the one that was left out exists.
    pub(super) has_left_out: bool,
}

impl Member {
    pub(super) fn processes(&self) -> Option<&Cluster> {
        self.installation.as_ref()?.cluster(&self.name).ok()
    }

    fn of_directory(data_dir: &Path) -> Result<Self> {
        let name = hub_client::MemberFile::load(data_dir).context("--data")?.cluster.to_string();
        Ok(Self { name, store: Store::Directory(data_dir.to_owned()), installation: None })
    }

    /// `None` if the context is in another mesh.
    async fn of_context(context: &Context, named: &NamedContext) -> Result<Option<Self>> {
        let installation = context.read_context(named).await?;
        let Some(cluster) = installation.clusters.first() else { return Ok(None) };

        let client = installation.client(cluster).context("the cluster has no client")?;
        let store = Store::Kubernetes(Box::new(Api::namespaced(client.clone(), SYSTEM_NAMESPACE)));
        Ok(Some(Self { name: cluster.name.clone(), store, installation: Some(installation) }))
    }
}

impl Members {
    /// Finds the clusters given with `--data`, otherwise the installation's clusters, except for `left_out`.
    pub(super) async fn find(context: &Context, data: &[PathBuf], left_out: &str) -> Result<Self> {
        let mut members = Self::default();
        if !data.is_empty() {
            members.open = data.iter().map(|directory| Member::of_directory(directory)).collect::<Result<_>>()?;
        } else if let Some(fleet) = context.selected_fleet()?.filter(|fleet| fleet.kind_contexts().is_none()) {
            members.add_fleet(&fleet);
        } else {
            members.add_contexts(context, left_out).await?;
        }
        members.has_left_out |= members.open.iter().any(|member| member.name == left_out);
        members.open.retain(|member| member.name != left_out);
        Ok(members)
    }

    /// Fails if no cluster was named.
    pub(super) fn require_some(&self) -> Result<()> {
        if self.open.is_empty() && self.unreachable.is_empty() {
            let hint = "pass --context, --fleet or --data; a cluster's revocation is stored in the other clusters, \
                        not in the cluster itself";
            return Err(Hint::error("no cluster was specified that could store the revocation", hint));
        }
        Ok(())
    }

    fn add_fleet(&mut self, fleet: &Fleet) {
        let installation = Some(Installation::of_processes(fleet.clone()));
        for name in fleet.clusters().into_iter().map(|cluster| cluster.name) {
            let store = Store::Directory(fleet.agent_directory(&name));
            self.open.push(Member { name, store, installation: installation.clone() });
        }
    }

    async fn add_contexts(&mut self, context: &Context, left_out: &str) -> Result<()> {
        let mut contexts = context.kubernetes_contexts()?;
        let is_left_out = |named: &NamedContext| named.cluster.as_deref() == Some(left_out);
        self.has_left_out = contexts.iter().any(is_left_out);
        contexts.retain(|named| !is_left_out(named));
        let opened = join_all(contexts.iter().map(|named| in_time(Box::pin(Member::of_context(context, named))))).await;
        for (named, member) in contexts.into_iter().zip(opened) {
            match member {
                Ok(member) => self.open.extend(member),
                Err(why) => self.unreachable.push(Unreachable { name: named.cluster.unwrap_or(named.context), why }),
            }
        }
        Ok(())
    }
}

/// The result of a step in one cluster, or one line on why there is none.
pub(super) async fn in_time<T>(step: impl Future<Output = Result<T>>) -> Result<T, String> {
    let result = tokio::time::timeout(TIMEOUT, step).await.map_err(|_| format!("no answer in {TIMEOUT:?}"))?;
    result.map_err(|error| hint::one_line(&format!("{error:#}")))
}
