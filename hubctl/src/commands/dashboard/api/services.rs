//! The services of all clusters, and the configuration of one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin_api::agent::{ExportedWeights, GetImports, GetSource};
use admin_api::live::{HISTORY_SECONDS, Peer, Problem};
use admin_api::proxy::GetView;
use admin_api::view::View;
use anyhow::Result;
use futures_util::future::join_all;
use mesh::CollectTree as _;
use mesh::model::ServiceName;
use serde::Serialize;
use serde_json::{Value, json};

use super::parts::{PART_TIMEOUT, part, successes};
use crate::commands::proxy::{policies, routes};
use crate::installation::{Cluster, Installation, Sidecar};
use crate::live;

/// A service in one cluster.
#[derive(Default, Serialize)]
struct Presence {
    cluster: String,
    endpoints: usize,
    ready: usize,
    exported: bool,
    /// The weights of its export, as another cluster has received them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    weights: Vec<ExportedWeights>,
}

/// A service in all clusters.
#[derive(Default)]
struct Service {
    /// By cluster.
    presences: BTreeMap<String, Presence>,
    /// `<port>/<protocol>` of each port.
    ports: BTreeSet<String>,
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
    let row = |(service, Service { presences, ports }): (String, Service)| {
        let clusters = Vec::from_iter(presences.into_values());
        json!({"service": service, "clusters": clusters, "ports": ports})
    };
    json!({"services": services.into_iter().map(row).collect::<Vec<_>>(), "problems": problems})
}

/// `name` is `<namespace>/<name>`, or a host outside the mesh.
pub(super) async fn details(installation: &Installation, name: &str) -> Value {
    let traffic = Box::pin(live::traffic(installation, Duration::from_secs(HISTORY_SECONDS))).await;
    let clients: Vec<&Peer> = traffic.edges.iter().filter(|it| it.service == name).map(|it| &it.source).collect();
    let views = installation.clusters.iter().map(|cluster| {
        part(&cluster.name, "a proxy's configuration", async {
            let server = server_of(installation, cluster, name).await;
            let (client, server) = tokio::try_join!(view(client_of(cluster, &clients)), view(server))?;
            Ok((cluster.name.as_str(), client, server))
        })
    });
    let ((mut services, mut problems), views) = tokio::join!(Box::pin(presences(installation)), join_all(views));
    problems.extend(traffic.problems.iter().cloned());
    let (mut ports, mut route_rows, mut policy_rows) = (Vec::new(), Vec::new(), Vec::new());
    for (cluster, client, server) in successes(views, &mut problems) {
        if let Some(view) = client {
            let own = view.destinations().filter(|(host, _)| *host == name);
            ports.extend(own.flat_map(|(_, it)| &it.ports).map(|port| (port.number, port.protocol.clone())));
            let rows = routes::rows(&view).into_iter().filter(|row| row.is_for(name));
            route_rows.extend(rows.map(|row| InCluster { cluster, row }));
        }
        policy_rows.extend(server.iter().flat_map(policies::rows).map(|row| InCluster { cluster, row }));
    }
    route_rows.extend(Box::pin(gateway_routes(installation, name, &mut problems)).await);
    ports.sort();
    ports.dedup();
    json!({
        "service": name,
        "clusters": Vec::from_iter(services.remove(name).unwrap_or_default().presences.into_values()),
        "ports": ports.iter().map(|(number, protocol)| format!("{number}/{protocol}")).collect::<Vec<_>>(),
        "routes": route_rows,
        "policies": policy_rows,
        "problems": problems,
    })
}

/// The rules of ingress and egress gateways that lead to a service, whatever their kind. One pod of each gateway is asked.
async fn gateway_routes<'a>(
    installation: &'a Installation,
    name: &str,
    problems: &mut Vec<Problem>,
) -> Vec<InCluster<'a, routes::RouteRow>> {
    let mut reads = Vec::new();
    for cluster in &installation.clusters {
        let mut asked = BTreeSet::new();
        for edge in cluster.edges.iter().filter(|it| asked.insert((&it.namespace, &it.workload))) {
            reads.push(part(&cluster.name, "a gateway's configuration", async move {
                let view = Box::pin(edge.process.admin.get_document(&GetView, PART_TIMEOUT)).await?.view.read()?;
                let rows = routes::rows(&view).into_iter().filter(|row| row.backends.iter().any(|it| it == name));
                Ok(rows.map(|row| InCluster { cluster: &cluster.name, row }).collect::<Vec<_>>())
            }));
        }
    }
    successes(join_all(reads).await, problems).into_iter().flatten().collect()
}

/// The sidecar of a recent client. Only such a sidecar has the service's routes.
fn client_of<'a>(cluster: &'a Cluster, clients: &[&Peer]) -> Option<&'a Sidecar> {
    let own: BTreeSet<_> =
        clients.iter().filter(|it| it.cluster == cluster.name).map(|it| (&it.namespace, &it.workload)).collect_tree();
    let mut started = cluster.meshed().filter(|(_, sidecar)| !sidecar.is_starting);
    started.find(|(pod, _)| own.contains(&(&pod.namespace, &pod.workload))).map(|(_, sidecar)| sidecar)
}

/// The sidecar of a pod behind the service, which has its policies.
async fn server_of<'a>(installation: &Installation, cluster: &'a Cluster, name: &str) -> Option<&'a Sidecar> {
    let service = name.parse::<ServiceName>().ok()?;
    let behind = installation.pods_behind(cluster, &service.to_string()).await;
    let mut started = cluster.meshed().filter(|(_, sidecar)| !sidecar.is_starting);
    let found = started.find(|(pod, _)| pod.namespace == service.namespace().as_str() && behind.contains(&pod.name));
    found.map(|(_, sidecar)| sidecar)
}

async fn view(sidecar: Option<&Sidecar>) -> Result<Option<View>> {
    let Some(sidecar) = sidecar else { return Ok(None) };
    Ok(Some(Box::pin(sidecar.admin.get_document(&GetView, PART_TIMEOUT)).await?.view.read()?))
}

/// By name. For a cluster whose agent cannot be queried, the exports that others import are used.
async fn presences(installation: &Installation) -> (BTreeMap<String, Service>, Vec<Problem>) {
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
    let mut services: BTreeMap<String, Service> = BTreeMap::new();
    for (cluster, own, imports) in successes(join_all(reads).await, &mut problems) {
        for it in own {
            let service = services.entry(it.service).or_default();
            service.ports.extend(it.ports);

            let presence = service.presences.entry(cluster.clone()).or_default();
            let weights = std::mem::take(&mut presence.weights);
            *presence = Presence {
                cluster: cluster.clone(),
                endpoints: it.endpoints,
                ready: it.ready,
                exported: it.exported,
                weights,
            };
        }
        for from in imports {
            for export in from.exports.into_iter().filter(|export| export.present) {
                let ready = export.groups.iter().map(|group| group.healthy as usize).sum();
                let imported = Presence {
                    cluster: from.cluster.clone(),
                    endpoints: ready,
                    ready,
                    exported: true,
                    weights: Vec::new(),
                };

                let service = services.entry(export.service).or_default();
                service.ports.extend(export.protocols);
                service.presences.entry(from.cluster.clone()).or_insert(imported).weights = export.weights;
            }
        }
    }
    (services, problems)
}
