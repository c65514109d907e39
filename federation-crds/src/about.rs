//! The About API (KEP-2149): what a cluster says of itself. The agent writes these objects and reads none.

#![expect(unreachable_pub, reason = "the derive of KubeSchema copies every struct into the body of a function")]

use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

/// The property with the cluster's name in its clusterset.
pub const CLUSTER_ID: &str = "cluster.clusterset.k8s.io";
/// The property with the name of the clusterset.
pub const CLUSTERSET_ID: &str = "clusterset.k8s.io";

/// One property of the cluster. The name of the object identifies the property.
#[derive(CustomResource, KubeSchema, Debug, Clone, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "about.k8s.io",
    version = "v1beta1",
    kind = "ClusterProperty",
    plural = "clusterproperties",
    category = "multicluster",
    doc = "ClusterProperty holds one property of this cluster, such as its name in a ClusterSet.",
    printcolumn = r#"{"name": "Value", "type": "string", "jsonPath": ".spec.value"}"#,
    printcolumn = r#"{"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}"#
)]
pub struct ClusterPropertySpec {
    /// Value of the property.
    #[schemars(length(min = 1))]
    pub value: String,
}
