//! Makes one installation of the clusters behind contexts, without those of another mesh.

use admin_api::live::Problem;
use anyhow::Result;
use hint::Hint;

use super::kubernetes::read::{self, ReadContext, Reading};
use super::kubernetes::{Clients, NamedContext};
use super::recorded::{self, RecordedMember};
use super::{Backend, Cluster, Installation};
use crate::failure;
use crate::selection::Identity;

impl Installation {
    /// Reads contexts that must all be in one mesh.
    pub(super) async fn of_named(contexts: &[NamedContext], reading: Reading<'_>) -> Result<Self> {
        let reads = read::all(contexts, reading).await;
        let members = Vec::from_iter(reads.iter().filter_map(|it| Some((&it.named.context, it.cluster()?.mesh()))));

        for (context, identity) in &members {
            if let Some((other, _)) = members.iter().find(|(_, it)| it.is_other(identity)) {
                let message = format!("the contexts {context} and {other} belong to different meshes");
                return Err(Hint::error(message, "name the contexts of one mesh with --context"));
            }
        }
        Ok(Self::of_reads(reads))
    }

    /// Reads the contexts that were recorded for a mesh, or for no known one. It records the roots that it finds, so that
    /// later commands need not ask a cluster of another mesh.
    pub(super) async fn of_recorded(contexts: &[NamedContext], mesh: &Identity, reading: Reading<'_>) -> Result<Self> {
        if !mesh.is_known() {
            return Self::of_named(contexts, reading).await;
        }

        let mut reads = read::all(contexts, reading).await;
        update_record(&reads);
        reads.retain(|read| read.cluster().is_none_or(|cluster| !cluster.mesh().is_other(mesh)));
        Ok(Self::of_reads(reads))
    }

    /// Several contexts can lead to clusters of one name. The first counts.
    pub(super) fn of_reads(reads: Vec<ReadContext>) -> Self {
        let mut installation = Self::new(Vec::new(), Backend::Kubernetes(Clients::default()));
        let mut clients = Clients::default();

        for ReadContext { named, outcome } in reads {
            match outcome {
                Ok((cluster, client)) => {
                    installation.identities.insert(named.context, cluster.mesh());
                    installation.clusters.extend(clients.insert_new(&cluster.name, client).then_some(cluster));
                }
                Err(error) => {
                    let failure = failure::of(&error);
                    installation.unreadable_hint = installation.unreadable_hint.take().or(failure.hint);
                    installation
                        .unreadable
                        .push(Problem { cluster: named.cluster.unwrap_or(named.context), message: failure.error });
                }
            }
        }
        Self { backend: Backend::Kubernetes(clients), ..installation }
    }
}

impl ReadContext {
    fn cluster(&self) -> Option<&Cluster> {
        self.outcome.as_ref().ok().map(|(cluster, _)| cluster)
    }
}

/// The record only saves time, so a failure to write it fails no command.
fn update_record(reads: &[ReadContext]) {
    let members = recorded::members().unwrap_or_default();
    for read in reads {
        let Some(cluster) = read.cluster().filter(|it| !it.hub_roots.is_empty()) else { continue };
        let is_outdated = |it: &RecordedMember| it.context == read.named.context && it.hub_roots != cluster.hub_roots;
        if members.iter().any(is_outdated) {
            let context = read.named.context.clone();
            let _unwritable = recorded::add(RecordedMember {
                cluster: cluster.name.clone(),
                context,
                hub_roots: cluster.hub_roots.clone(),
            });
        }
    }
}
