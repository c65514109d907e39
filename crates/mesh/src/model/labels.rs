//! Kubernetes labels.

use std::collections::BTreeMap;

/// The label with the node's name. The agent adds it to workloads, and to the endpoints of node-local services.
pub const NODE_LABEL: &str = "kubernetes.io/hostname";

/// Labels of a workload, a group or an object.
pub type Labels = BTreeMap<String, String>;
