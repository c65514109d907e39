//! The services of all clusters, and the configuration of one.

use std::collections::BTreeMap;

use admin_api::agent::{GetImports, GetSource};
use admin_api::live::Problem;
use admin_api::proxy::GetView;
use admin_api::view::View;
use anyhow::Result;
use futures_util::future::join_all;
use mesh::model::ServiceName;
use serde::Serialize;
use serde_json::{Value, json};

use super::parts::{PART_TIMEOUT, part, successes};
use crate::commands::proxy::{policies, routes};
use crate::installation::{Cluster, Installation};

/// A service in one cluster.
#[derive(Serialize)]
struct Presence {
    cluster: String,
    endpoints: usize,
    ready: usize,
    exported: bool,
}

/// A row of a command, with the cluster that it is about.
#[derive(Serialize)]
struct InCluster<'a, Row> {
    cluster: &'a str,
    #[serde(flatten)]
    row: Row,
}

pub(super) async fn list(installation: &Installation) -> Value {
    let (services, problems) = presences(installation).await;
    let row = |(service, clusters): (String, BTreeMap<String, Presence>)| json!({"service": service, "clusters": Vec::from_iter(clusters.into_values())});
    json!({"services": services.into_iter().map(row).collect::<Vec<_>>(), "problems": problems})
}

/// `name` is `<namespace>/<name>`, or a host outside the mesh.
pub(super) async fn details(installation: &Installation, name: &str) -> Value {
    let service = name.parse::<ServiceName>().ok();
    let views = installation.clusters.iter().map(|cluster| async {
        let view =
            part(&cluster.name, "a proxy's configuration", view(installation, cluster, service.as_ref())).await?;
        Ok(view.map(|(view, is_server)| (cluster.name.as_str(), view, is_server)))
    });
    let ((mut services, mut problems), views) = tokio::join!(Box::pin(presences(installation)), join_all(views));
    let (mut ports, mut route_rows, mut policy_rows) = (Vec::new(), Vec::new(), Vec::new());
    let hosts = [name.to_owned(), format!("{name} (clusterset)")];
    for (cluster, view, is_server) in successes(views, &mut problems).into_iter().flatten() {
        let own = view.destinations().filter(|(host, _)| *host == name);
        ports.extend(own.flat_map(|(_, service)| &service.ports).map(|port| (port.number, port.protocol.clone())));
        let rows = routes::rows(&view).into_iter().filter(|row| hosts.contains(&row.host));
        route_rows.extend(rows.map(|row| InCluster { cluster, row }));
        if is_server {
            policy_rows.extend(policies::rows(&view).into_iter().map(|row| InCluster { cluster, row }));
        }
    }
    ports.sort();
    ports.dedup();
    json!({
        "service": name,
        "clusters": Vec::from_iter(services.remove(name).unwrap_or_default().into_values()),
        "ports": ports.iter().map(|(number, protocol)| format!("{number}/{protocol}")).collect::<Vec<_>>(),
        "routes": route_rows,
        "policies": policy_rows,
        "problems": problems,
    })
}

/// The view of one sidecar, and whether its pod is behind the service. Such a pod is preferred, because it has the
/// service's policies, and then a pod of the same namespace, because routes can be limited to it.
async fn view(
    installation: &Installation,
    cluster: &Cluster,
    service: Option<&ServiceName>,
) -> Result<Option<(View, bool)>> {
    let behind = match service {
        Some(service) => installation.pods_behind(cluster, &service.to_string()).await,
        None => Vec::new(),
    };
    let candidates = cluster.meshed().filter(|(_, sidecar)| !sidecar.is_starting).map(|(pod, sidecar)| {
        let is_neighbor = service.is_some_and(|service| service.namespace().as_str() == pod.namespace);
        ((is_neighbor && behind.contains(&pod.name), is_neighbor), sidecar)
    });
    let Some(((is_server, _), sidecar)) = candidates.max_by_key(|(rank, _)| *rank) else { return Ok(None) };
    Ok(Some((sidecar.admin.get_document(&GetView, PART_TIMEOUT).await?.view.read()?, is_server)))
}

/// By service and cluster. For a cluster whose agent cannot be queried, the exports that others import are used.
async fn presences(installation: &Installation) -> (BTreeMap<String, BTreeMap<String, Presence>>, Vec<Problem>) {
    let reads = installation.clusters.iter().map(|cluster| {
        part(&cluster.name, "its services", async {
            let agent = &cluster.agent;
            let (source, imports) = tokio::try_join!(
                agent.get_document(&GetSource, PART_TIMEOUT),
                agent.get_document(&GetImports, PART_TIMEOUT)
            )?;
            Ok((&cluster.name, source.services, imports.clusters))
        })
    });
    let mut problems = installation.unreadable.clone();
    let mut services: BTreeMap<String, BTreeMap<String, Presence>> = BTreeMap::new();
    for (cluster, own, imports) in successes(join_all(reads).await, &mut problems) {
        for it in own {
            let presence =
                Presence { cluster: cluster.clone(), endpoints: it.endpoints, ready: it.ready, exported: it.exported };
            services.entry(it.service).or_default().insert(cluster.clone(), presence);
        }
        for from in imports {
            for export in from.exports.into_iter().filter(|export| export.present) {
                let ready = export.groups.iter().map(|group| group.healthy as usize).sum();
                let presence = Presence { cluster: from.cluster.clone(), endpoints: ready, ready, exported: true };
                services.entry(export.service).or_default().entry(from.cluster.clone()).or_insert(presence);
            }
        }
    }
    (services, problems)
}
