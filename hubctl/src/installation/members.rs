//! The members of the mesh, for the analysis of the names in objects.

use std::time::Duration;

use admin_api::agent::GetImports;
use config::analyze::{ClusterManifests, names_unknown_members};
use futures_util::future::join_all;

use super::model::Cluster;

/// How long an agent has to answer. Without its answer, analysis may report a member as unknown.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Adds the members that only the agents know, such as machines and clusters without a context. The agents are asked only
/// if an object names a member that is not among `manifests`.
pub(super) async fn complete(manifests: &mut [ClusterManifests], clusters: &[Cluster]) {
    manifests.iter_mut().for_each(|it| it.members.is_complete = true);
    if !names_unknown_members(manifests) {
        return;
    }

    let answers = join_all(clusters.iter().map(|it| it.agent.get_document(&GetImports, TIMEOUT))).await;
    for member in answers.into_iter().flatten().flat_map(|imports| imports.clusters) {
        let Some(known) = member.cluster.parse().ok().zip(member.trust_domain.parse().ok()) else { continue };
        manifests.iter_mut().for_each(|it| it.members.trust_domains.extend([Clone::clone(&known)]));
    }
}
