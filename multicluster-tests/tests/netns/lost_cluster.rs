//! Clients that choose the pods of a headless export themselves, while a cluster is lost.
//!
//! `cargo netns lost_cluster:: --nocapture`, as root.

mod network_errors;
mod real_clients;

use multicluster_tests::Scenario;
use serde_json::json;

const BETWEEN_CLUSTERS: [&str; 2] = ["iifname \"wan*\"", "oifname \"wan*\""];
/// The clusters that have the pod `db-1`.
const CLUSTERS: [&str; 3] = ["east", "west", "north"];
const SERVICE: &str = "peers.default.svc.clusterset.local";

/// Exports `db-1` of each cluster in the headless Service `peers`, as a StatefulSet would.
async fn export_peers(scenario: &Scenario, ports: &[(&str, u16)]) {
    let ports = Vec::from_iter(ports.iter().map(|(name, port)| json!({"name": name, "port": port})));
    for cluster in CLUSTERS {
        let address = scenario.fleet.pod(&format!("{cluster}/db-1")).unwrap().1.ip;
        let metadata = json!({"name": "peers"});
        let spec = json!({"clusterIP": "None", "publishNotReadyAddresses": true, "ports": ports});
        let slice = json!({
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {
                "name": "peers",
                "labels": {"kubernetes.io/service-name": "peers"},
                "annotations": {"isthmus.dev/meshed": "true", "isthmus.dev/service-account": "db"},
            },
            "addressType": "IPv4",
            "ports": ports,
            "endpoints": [{"addresses": [address], "hostname": "db-1", "targetRef": {"kind": "Pod", "name": "db-1"}}],
        });
        let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec});
        let export =
            json!({"apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceExport", "metadata": metadata});

        scenario.apply(cluster, &format!("{service}\n---\n{slice}\n---\n{export}\n")).await;
    }
}

fn pod_name(cluster: &str) -> String {
    format!("db-1.{cluster}.{SERVICE}")
}
