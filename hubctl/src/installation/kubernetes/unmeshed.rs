//! Reads the pods without a sidecar. There can be many, so they are read only when a command refers to one.

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use kube::{Api, Client};

use super::pods::workload;
use crate::installation::model::Pod as MeshPod;

/// Lists the running pods without a sidecar, in one namespace or in all. Only their metadata is read, so
/// `service_account` is empty.
pub(in crate::installation) async fn pods(client: &Client, namespace: Option<&str>) -> Result<Vec<MeshPod>> {
    let api = namespace.map_or_else(|| Api::<Pod>::all(client.clone()), |it| Api::namespaced(client.clone(), it));
    let wanted = ListParams::default().labels("isthmus.dev/meshed!=true").fields("status.phase=Running");
    let listed = api.list_metadata(&wanted).await.context("cannot list the pods without a sidecar")?;

    let staying = listed.into_iter().filter(|pod| pod.metadata.deletion_timestamp.is_none());
    let pods = staying.map(|pod| Pod { metadata: pod.metadata, ..Pod::default() }).map(|pod| MeshPod {
        workload: workload(&pod),
        name: pod.metadata.name.unwrap_or_default(),
        namespace: pod.metadata.namespace.unwrap_or_default(),
        service_account: String::new(),
        labels: pod.metadata.labels.unwrap_or_default(),
        sidecar: None,
    });
    Ok(pods.collect())
}

/// Reads one pod without a sidecar, including its service account and its addresses.
pub(in crate::installation) async fn read(client: &Client, namespace: &str, name: &str) -> Result<config::Pod> {
    let pod = Api::<Pod>::namespaced(client.clone(), namespace).get(name).await;
    let pod = pod.with_context(|| format!("cannot read the pod {namespace}/{name}"))?;
    Ok(config::Pod::of_kubernetes(&pod, false))
}
