//! The imports that no analyzed manifest explains: the exports of machines, and of clusters outside the installation.

use std::collections::BTreeSet;
use std::time::Duration;

use admin_api::agent::GetImports;
use config::analyze::{ClusterManifests, imports};
use futures_util::future::join_all;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, ServiceName};

use crate::installation::{Cluster, Installation};

const AGENT_TIMEOUT: Duration = Duration::from_secs(3);

/// Checks the Services of each cluster, or of `only` that one, against the imports that its agents report.
pub(super) async fn check(installation: &Installation, clusters: &mut [ClusterManifests], only: Option<&ClusterName>) {
    let asked = installation.clusters.iter().filter(|it| only.is_none_or(|only| only.as_str() == it.name));
    let answers = join_all(asked.map(async |cluster| (&cluster.name, reported_imports(cluster).await))).await;

    for (name, reported) in answers {
        let Some(index) = clusters.iter().position(|it| it.mesh.cluster.as_str() == name) else { continue };
        let explained = imports(clusters, &clusters[index].mesh.cluster);
        clusters[index].check_imports(reported.iter().filter(|import| !explained.contains_key(import)));
    }
}

/// The imports according to the first agent that answers. Analysis also works without an agent.
async fn reported_imports(cluster: &Cluster) -> BTreeSet<ServiceName> {
    for agent in &cluster.agents {
        if let Ok(imports) = agent.admin.get_document(&GetImports, AGENT_TIMEOUT).await {
            let exports = imports.clusters.iter().flat_map(|it| &it.exports).filter(|it| it.present);
            return exports.filter_map(|it| it.service.parse().ok()).collect_tree();
        }
    }
    BTreeSet::new()
}
