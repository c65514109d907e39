//! WorkloadEntry (`networking.istio.io`): one workload outside of Kubernetes.

#![expect(
    missing_docs,
    reason = "the fields are those of https://istio.io/latest/docs/reference/config/networking/workload-entry/"
)]

use std::collections::BTreeMap;

use crate::message::message;

message! {
    /// The specification of a WorkloadEntry; also one endpoint of a ServiceEntry.
    kube(group = "networking.istio.io", version = "v1", kind = "WorkloadEntry", shortname = "we")
    struct WorkloadEntrySpec {
        address: String,
        ports: BTreeMap<String, i64>,
        labels: BTreeMap<String, String>,
        network: String,
        locality: String,
        weight: i64,
        service_account: String,
    }
}
