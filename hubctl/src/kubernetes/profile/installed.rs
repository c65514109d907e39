//! An installed profile as the spec of an IstioOperator, so that files and `--set` can be applied over it.

use mesh::model::EdgeRole;
use serde_json::{Map, Value, json};

use super::{Cni, EdgeGateway, PodOptions, Profile, Quantities};

/// Reading the result gives the same profile.
///
/// It lacks the type of each gateway's Service, its replicas and its autoscaling. Several fields of an IstioOperator set
/// these, and one from here would outrank the others. `gateways` takes them from the installed gateway instead.
pub(super) fn spec(profile: &Profile) -> Value {
    let gateways = |role| Vec::from_iter(profile.edge_gateways.iter().filter(|it| it.role == role).map(gateway));
    let mut spec = json!({
        "meshConfig": profile.mesh_config,
        "components": {
            "pilot": {"k8s": k8s(&profile.agent)},
            "ingressGateways": gateways(EdgeRole::Ingress),
            "egressGateways": gateways(EdgeRole::Egress),
        },
    });

    if let Some(resources) = &profile.sidecar_resources {
        spec["values"]["global"]["proxy"]["resources"] = sidecar_resources(resources);
    }

    let Cni { enabled, bin_dir, conf_dir, pods } = &profile.cni;
    if *enabled {
        spec["components"]["cni"] = json!({"enabled": true, "k8s": k8s(pods)});
        spec["values"]["cni"] = json!({"cniBinDir": bin_dir, "cniConfDir": conf_dir});
    }
    spec
}

fn k8s(pods: &PodOptions) -> Value {
    json!({
        "replicaCount": pods.replicas,
        "resources": pods.resources,
        "nodeSelector": pods.node_selector,
        "tolerations": pods.tolerations,
        "affinity": pods.affinity,
        "priorityClassName": pods.priority_class_name,
        "podAnnotations": pods.annotations,
        "podLabels": pods.labels,
    })
}

/// The injector's defaults are merged below them, so each default that was removed needs a `null`.
fn sidecar_resources(resources: &Quantities) -> Value {
    let injection::Resources { requests, limits } = injection::Resources::default();
    let mut all = json!(resources);
    for (kind, defaults) in [("requests", requests), ("limits", limits)] {
        let quantities = all[kind].as_object_mut().into_iter();
        quantities.for_each(|own| defaults.keys().for_each(|name| _ = own.entry(name).or_insert(Value::Null)));
    }
    all
}

fn gateway(gateway: &EdgeGateway) -> Value {
    let mut service = json!(gateway.service);
    service.as_object_mut().and_then(|members: &mut Map<String, Value>| members.shift_remove("type"));
    for port in service["ports"].as_array_mut().into_iter().flatten() {
        let target = port["targetPort"].as_u64().and_then(|number| u16::try_from(number).ok());
        port["hostPort"] = json!(target.and_then(|target| gateway.host_ports.get(&target)));
    }

    let mut k8s = k8s(&PodOptions { replicas: None, ..gateway.pods.clone() });
    k8s["service"] = service;
    k8s["serviceAnnotations"] = json!(gateway.service_annotations);
    json!({"name": gateway.name, "namespace": gateway.namespace, "label": gateway.labels, "k8s": k8s})
}
