//! One namespace of a cluster, for users who have no permissions outside it.

use std::time::Duration;

use admin_api::proxy::GetView;
use anyhow::Result;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use kube::{Api, Client};

use super::{NamedContext, pods};
use crate::installation::forward::Forwarder;
use crate::installation::model::Cluster;
use crate::kubernetes::client;

/// How many proxies are asked for the name of their cluster.
const PROXIES_ASKED: usize = 3;
/// How long each may take. Together they stay within the time in which a cluster must be read.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// The cluster behind a context, with only the proxies of one namespace. Agents and east-west gateways are absent.
pub(super) async fn cluster(client: &Client, named: &NamedContext, namespace: &str) -> Result<Cluster> {
    let listed = Api::<Pod>::namespaced(client.clone(), namespace);
    let meshed = listed.list(&ListParams::default().labels(pods::MESHED)).await.map_err(|error| match error {
        kube::Error::Api(status) if status.code == 403 => {
            hint::Hint::error(status.message, "you need permission to list pods in the namespace")
        }
        other => client::explain(other),
    })?;
    let pods = pods::Pods { system: Vec::new(), meshed: meshed.items };
    let mut cluster = pods::cluster(&pods, &Forwarder::new(client.clone()), k8s_openapi::jiff::Timestamp::now());
    cluster.name = match &named.cluster {
        Some(name) => name.clone(),
        None => name_from_proxies(&cluster).await.unwrap_or_else(|| named.context.clone()),
    };
    Ok(cluster)
}

async fn name_from_proxies(cluster: &Cluster) -> Option<String> {
    let sidecars = cluster.meshed().map(|(_, sidecar)| &sidecar.admin);
    for admin in sidecars.chain(cluster.edges.iter().map(|edge| &edge.process.admin)).take(PROXIES_ASKED) {
        let document = admin.get_document(&GetView, REQUEST_TIMEOUT).await.ok();
        if let Some(mesh) = document.and_then(|document| document.view.read().ok()?.mesh) {
            return Some(mesh.cluster);
        }
    }
    None
}
