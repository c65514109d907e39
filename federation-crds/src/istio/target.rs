//! What a policy is for: workloads by their labels, or objects by their names.

use std::collections::BTreeMap;

use crate::message::message;

message! {
    /// Selects workloads by their labels.
    struct WorkloadSelector {
        /// Labels that a workload must all have. If empty, selects every workload in the namespace.
        match_labels: BTreeMap<String, String>,
    }

    /// An object in the policy's namespace that the policy applies to.
    #[derive(Eq)]
    struct PolicyTargetReference {
        /// API group of the target. Empty for the core group.
        group: String,
        /// Kind of the target.
        required kind: String,
        /// Name of the target.
        required name: String,
        /// Must not be set: targets must be in the policy's namespace.
        namespace: Option<String>,
    }
}
