//! The Kubernetes objects that a fleet file implies. Pure.

use std::collections::BTreeSet;

use mesh::CollectTree as _;
use serde_json::{Value, json};

use super::options::IMAGE;
use crate::file::PortProtocol;
use crate::handle::PLAYGROUND;
use crate::manifests;
use crate::network_mode::NetworkMode;
use crate::plan::{ClusterPlan, PodPlan};

/// Label of pods: their workload in the fleet file.
pub(super) const WORKLOAD_LABEL: &str = "fleet.isthmus.dev/workload";
/// Label of pods: their Service. The user's labels need not tell Services apart.
const SERVICE_LABEL: &str = "fleet.isthmus.dev/service";
/// Label and taint of a cluster's first node.
pub(super) const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";
/// The container of the application.
pub(super) const APP: &str = "app";

/// The namespaces of all clusters, for a service is imported only where its namespace exists.
pub(super) fn namespaces(clusters: &[ClusterPlan]) -> Vec<Value> {
    let pods = clusters.iter().flat_map(|cluster| &cluster.pods);
    let names: BTreeSet<&str> = pods.map(|pod| pod.namespace.as_str()).chain(["default"]).collect_tree();
    let metadata = |name| json!({"name": name, "labels": {"istio-injection": "enabled"}});
    names.into_iter().map(|name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata(name)})).collect()
}

/// Returns the ServiceAccounts, Services, ServiceExports, Deployments and StatefulSets of a cluster.
pub(super) fn workloads(cluster: &ClusterPlan) -> Vec<Value> {
    let accounts: BTreeSet<_> =
        cluster.pods.iter().map(|pod| (pod.namespace.as_str(), &pod.service_account)).collect_tree();
    let mut objects = Vec::new();
    for (namespace, name) in accounts {
        let metadata = json!({"name": name, "namespace": namespace});
        objects.push(json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}));
    }
    for plan in &cluster.services {
        let mut service = manifests::service(plan);
        service["spec"]["selector"] = json!({SERVICE_LABEL: plan.name});
        objects.push(service);
        objects.extend(manifests::export(plan));
    }
    let workloads = cluster.pods.chunk_by(|one, next| one.workload == next.workload);
    objects.extend(workloads.map(|pods| workload(cluster, &pods[0], pods.len())));
    objects
}

/// A volume in a directory of the first node, for node images without a provisioner.
pub(super) fn volume(name: &str, path: &str) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name},
        "spec": {
            "storageClassName": "standard",
            "capacity": {"storage": "20Gi"},
            "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": path, "type": "Directory"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": CONTROL_PLANE, "operator": "Exists"}]}]}},
        },
    })
}

fn workload(cluster: &ClusterPlan, pod: &PodPlan, replicas: usize) -> Value {
    let mut labels = json!(pod.labels);
    labels[WORKLOAD_LABEL] = json!(pod.workload);
    labels["sidecar.istio.io/inject"] = json!(pod.mesh.to_string());
    let service = cluster.services.iter().find(|service| service.pods.contains(&pod.name));
    if let Some(service) = service {
        labels[SERVICE_LABEL] = json!(service.name);
    }
    if !pod.locality.is_empty() {
        labels["istio-locality"] = json!(pod.locality.replace('/', "."));
    }

    let mut object = json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": pod.workload, "namespace": pod.namespace.as_str()},
        "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": {WORKLOAD_LABEL: pod.workload}},
            "template": {
                "metadata": {"labels": labels, "annotations": pod.annotations},
                "spec": {
                    "serviceAccountName": pod.service_account,
                    "enableServiceLinks": false,
                    // The image's user is that of the sidecar, whose connections are not captured.
                    "securityContext": {"runAsUser": 1000, "runAsGroup": 1000},
                    "containers": [container(cluster, pod)],
                },
            },
        },
    });

    if let Some(service) = service.filter(|service| !service.kind.is_deployment()) {
        object["kind"] = json!("StatefulSet");
        object["spec"]["serviceName"] = json!(service.name);
        object["spec"]["podManagementPolicy"] = json!("Parallel");
        // The pods have the same names as in the other network modes.
        object["spec"]["ordinals"] = json!({"start": 1});
    }
    object
}

fn container(cluster: &ClusterPlan, pod: &PodPlan) -> Value {
    let variable = |(name, value): (String, String)| match name.as_str() {
        "HOST" => json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}),
        "POD" => json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}),
        _ => json!({"name": name, "value": value}),
    };
    let command = match &pod.command {
        // Kubernetes expands `$(NAME)`, and `$$` to `$`.
        Some(words) => words.iter().map(|word| pod.expand(&word.replace('$', "$$"), "$(HOST)", "$(POD)")).collect(),
        None => pod.echo_command(PLAYGROUND, NetworkMode::Kind),
    };
    let environment: Value = pod.environment(&cluster.name).into_iter().map(variable).collect();
    let mut container = json!({"name": APP, "image": IMAGE, "command": command, "env": environment});
    // Without a request it would get next to no CPU on a busy node.
    container["resources"] = json!({"requests": {"cpu": "25m"}});
    // Kubernetes sends SIGTERM before clients have learnt that the pod ends.
    container["lifecycle"] = json!({"preStop": {"exec": {"command": ["sleep", "5"]}}});
    if let Some(port) = pod.ports.iter().find(|port| port.protocol != PortProtocol::Udp) {
        container["readinessProbe"] = json!({"tcpSocket": {"port": port.app}, "periodSeconds": 2, "timeoutSeconds": 5});
    }
    container
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::FleetFile;
    use crate::plan::Plan;

    #[test]
    fn a_stateful_set_has_a_headless_service_and_the_pod_names_of_the_fleet() {
        let file = |fields: &str| {
            let workload = format!("{{name: db, ports: [{{name: tcp, port: 7000, protocol: tcp}}], {fields}}}");
            FleetFile::parse(&format!("{{name: f, ground: kind, clusters: [{{name: east, workloads: [{workload}]}}]}}"))
        };
        let valid = file("kind: StatefulSet, export: true, podAddresses: global").unwrap();
        let objects = workloads(&Plan::new(&valid, 16).clusters[0]);

        let [_, service, export, set] = objects.as_slice() else { panic!("{objects:?}") };
        assert_eq!(service["spec"]["clusterIP"], "None");
        assert_eq!(export["metadata"]["annotations"], json!({"isthmus.dev/pod-addresses": "global"}));
        assert_eq!([&set["kind"], &set["spec"]["serviceName"]], ["StatefulSet", "db"]);
        assert_eq!(set["spec"]["ordinals"]["start"], 1);

        for (fields, field) in [
            ("kind: Statefulset", "kind"),
            ("kind: Host, mesh: false", "kind"),
            ("kind: StatefulSet, podAddresses: global", "podAddresses"),
            ("export: true, podAddresses: global", "podAddresses"),
        ] {
            let error = file(fields).unwrap_err().to_string();
            assert!(error.contains(&format!("workloads[0].{field}")), "{error}");
        }
    }

    #[test]
    fn workloads_become_deployments_behind_their_service() {
        let file = "
name: f
ground: kind
clusters:
- name: east
  workloads:
  - {name: v1, service: shop, replicas: 2, export: true, ports: &ports [{name: http, port: 80, protocol: http}]}
  - {name: v2, service: shop, export: true, ports: *ports, mesh: false, command: [sh, '$(PORT) {host}:{port}']}
";
        let objects = workloads(&Plan::new(&FleetFile::parse(file).unwrap(), 16).clusters[0]);
        let [_, _, service, export, v1, v2] = objects.as_slice() else { panic!("{objects:?}") };
        assert_eq!((&export["kind"], &v1["spec"]["replicas"]), (&json!("ServiceExport"), &json!(2)));
        assert_eq!(service["spec"]["selector"], json!({SERVICE_LABEL: "shop"}));
        for (deployment, injected) in [(v1, "true"), (v2, "false")] {
            let labels = &deployment["spec"]["template"]["metadata"]["labels"];
            assert_eq!([&labels[SERVICE_LABEL], &labels["sidecar.istio.io/inject"]], ["shop", injected]);
        }
        assert_eq!(v2["spec"]["template"]["spec"]["containers"][0]["command"], json!(["sh", "$$(PORT) $(HOST):80"]));
    }
}
