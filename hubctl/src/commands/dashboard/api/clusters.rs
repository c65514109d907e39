//! The clusters of the mesh, and the pods that have a proxy.

use std::collections::BTreeSet;
use std::time::Duration;

use ::mesh::model::ClusterState;
use mesh::CollectTree as _;
use serde_json::{Value, json};

use super::parts::part_within;
use crate::commands::mesh::reachability::{self, Observations};
use crate::commands::mesh::{member_rows, read};
use crate::context::Context;
use crate::installation::{Cluster, Installation};

/// Every screen needs this document, so it does not wait long for a hub that is down.
const HUB_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) async fn mesh(context: &Context, installation: &Installation) -> Value {
    let (resources, observations) = tokio::join!(
        part_within(HUB_TIMEOUT, "", "the members of the mesh", read(context)),
        Box::pin(reachability::observe(&installation.clusters))
    );
    let mut problems = installation.unreadable.clone();
    let members = resources.and_then(|resources| {
        let rows = member_rows(&resources, observations.clone());
        rows.map_err(|error| admin_api::live::Problem { cluster: String::new(), message: format!("{error:#}") })
    });
    let members = members.map_err(|problem| problems.push(problem)).ok();
    let known = |name: &str| installation.clusters.iter().find(|cluster| cluster.name == name);
    let mut others: BTreeSet<&str> = installation.clusters.iter().map(|cluster| cluster.name.as_str()).collect_tree();
    if members.is_none() {
        others.extend(observations.values().flat_map(|observed| observed.reachable.keys().map(String::as_str)));
        others.extend(installation.unreadable.iter().map(|problem| problem.cluster.as_str()));
    }
    let mut clusters = Vec::new();
    for member in members.iter().flatten() {
        others.remove(member.cluster.as_str());
        let mut row = json!(member);
        row["connected"] = known(&member.cluster).is_some().into();
        clusters.push(row);
    }
    clusters.extend(others.into_iter().map(|name| without_hub(name, known(name), &observations)));
    json!({
        "meshId": installation.clusters.iter().map(|it| it.mesh_id.as_str()).find(|id| !id.is_empty()).unwrap_or_default(),
        "version": env!("CARGO_PKG_VERSION"),
        "hubAvailable": members.is_some(),
        "clusters": clusters,
        "problems": problems,
    })
}

/// Without its lease, a cluster's state is known only if no gateway reaches it.
fn without_hub(name: &str, cluster: Option<&Cluster>, observations: &Observations) -> Value {
    let reachability = reachability::evaluate(name, true, observations);
    let is_unreachable = reachability.state == ClusterState::Unreachable;
    json!({
        "cluster": name,
        "trustDomain": cluster.map(|cluster| cluster.trust_domain.as_str()).unwrap_or_default(),
        "state": if is_unreachable { "unreachable" } else { "unknown" },
        "unreachableFrom": reachability.unreachable_from,
        "revokedBy": reachability.revoked_by,
        "gateways": cluster.map(|cluster| cluster.gateways.len()),
        "connected": cluster.is_some(),
    })
}

pub(super) fn pods(installation: &Installation) -> Value {
    let mut pods = Vec::new();
    for cluster in &installation.clusters {
        let pod = |[namespace, name, workload, kind]: [&str; 4]| json!({"cluster": cluster.name, "namespace": namespace, "name": name, "workload": workload, "kind": kind});
        pods.extend(cluster.meshed().map(|(it, _)| pod([&it.namespace, &it.name, &it.workload, "sidecar"])));
        pods.extend(cluster.edges.iter().map(|it| pod([&it.namespace, &it.process.name, &it.workload, it.role])));
    }
    json!({"pods": pods, "problems": installation.unreadable})
}
