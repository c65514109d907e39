//! The environment variables that log formats and custom tags read.

use mesh::model::MeshInfo;

use super::workload_metadata::workload_of;

/// A variable of the process, or else one that Istio's injector would have set for this pod.
pub(crate) fn variable(name: &str, mesh: Option<&MeshInfo>, pod: &str) -> Option<String> {
    std::env::var(name).ok().or_else(|| match name {
        "ISTIO_META_CLUSTER_ID" => Some(mesh?.cluster.to_string()),
        "ISTIO_META_MESH_ID" => Some(mesh?.mesh_id.to_string()),
        "ISTIO_META_WORKLOAD_NAME" => Some(workload_of(pod).to_owned()),
        _ => None,
    })
}
