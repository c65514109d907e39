//! The objects that are deployed for a Gateway.

use super::*;

fn with_patches(data: Value) -> Cluster {
    let mut gateway = gateway();
    gateway["spec"]["infrastructure"] = json!({"parametersRef": {"group": "", "kind": "ConfigMap", "name": "patches"}});
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "patches"}, "data": data});
    Cluster::with(&[vec![gateway], Vec::from_iter((!data.is_null()).then_some(map))].concat())
}

#[test]
fn a_gateway_owns_three_objects_that_are_written_once() {
    let mut cluster = Cluster::with(&[gateway()]);
    let objects = cluster.applied();
    assert_eq!(objects.iter().map(|it| &it["kind"]).collect::<Vec<_>>(), ["ServiceAccount", "Deployment", "Service"]);
    for object in &objects {
        assert_eq!(
            [&object["metadata"]["name"], &object["metadata"]["ownerReferences"][0]["uid"]],
            ["web-isthmus", "web"]
        );
        cluster.observe(object);
    }
    assert_eq!(cluster.deploy_writes(), []);
    let mut edited = objects[1].clone();
    edited["spec"]["replicas"] = json!(3);
    cluster.observe(&edited);
    assert_eq!(cluster.deploy_writes(), [], "the number of pods is not ours");
    edited["spec"]["template"]["spec"]["containers"][0]["image"] = json!("other");
    cluster.observe(&edited);
    assert_eq!(cluster.applied(), objects[1..2]);
}

#[test]
fn a_listener_without_its_certificate_changes_only_the_service() {
    let mut changed = gateway();
    let https =
        json!({"name": "https", "port": 443, "protocol": "HTTPS", "tls": {"certificateRefs": [{"name": "tls"}]}});
    changed["spec"]["listeners"].as_array_mut().unwrap().push(https);
    let before = Cluster::with(&[gateway()]).applied();
    let [service] = Cluster::with(&[vec![changed], before].concat()).applied().try_into().unwrap();
    let ports: Vec<_> = service["spec"]["ports"].as_array().unwrap().iter().map(|port| &port["name"]).collect();
    assert_eq!(ports, ["http-80", "https-443"]);
}

#[test]
fn labels_and_annotations_replace_none_of_ours_and_grant_nothing() {
    let mut gateway = gateway();
    gateway["spec"]["infrastructure"] = json!({
        "labels": {"team": "a", "gateway.networking.k8s.io/gateway-name": "other", "sidecar.istio.io/inject": "true"},
        "annotations": {"note": "b", "cloud.example/role": "admin"},
    });
    let cluster = Cluster::with(&[gateway]);
    let [account, deployment, service] = cluster.applied().try_into().unwrap();
    let pod = &deployment["spec"]["template"];
    for (object, has_all) in [(&account, false), (pod, false), (&service, true)] {
        let (labels, annotations) = (&object["metadata"]["labels"], &object["metadata"]["annotations"]);
        assert_eq!(
            [&labels["team"], &labels["gateway.networking.k8s.io/gateway-name"], &annotations["note"]],
            ["a", "web", "b"]
        );
        assert_eq!(annotations["cloud.example/role"] == "admin", has_all);
    }
    assert_eq!(pod["metadata"]["labels"]["sidecar.istio.io/inject"], "false");
    assert!(cluster.status("web")["conditions"][0]["message"].to_string().contains("sidecar.istio.io/inject"));
}

#[test]
fn patches_change_the_listed_fields() {
    let containers = "[{name: istio-proxy, resources: {limits: {cpu: 4}}}]";
    let cluster = with_patches(json!({
        "deployment": format!("spec: {{replicas: 3, template: {{spec: {{containers: {containers}}}}}}}"),
        "service": "spec: {type: NodePort, ports: [{port: 80, nodePort: 30080}, {port: 81, nodePort: 30081}]}",
    }));
    let [_, deployment, service] = cluster.applied().try_into().unwrap();
    assert_eq!(deployment["spec"]["replicas"], 3);
    let container = &deployment["spec"]["template"]["spec"]["containers"][0];
    assert_eq!(container["resources"]["limits"], json!({"cpu": "4", "memory": "1Gi"}));
    let port = json!({"name": "http-80", "port": 80, "targetPort": 80, "protocol": "TCP", "nodePort": 30080});
    assert_eq!((&service["spec"]["type"], &service["spec"]["ports"]), (&json!("NodePort"), &json!([port])));
}

#[test]
fn any_other_patch_makes_the_parameters_invalid() {
    let pod = |spec: &str| json!({"deployment": format!("spec: {{template: {{spec: {{{spec}}}}}}}")});
    for (data, expected) in [
        (Value::Null, "ConfigMap shop/patches not found"),
        (pod("serviceAccountName: admin"), "serviceAccountName cannot be changed"),
        (pod("hostNetwork: true"), "hostNetwork cannot be changed"),
        (pod("volumes: [{name: a, secret: {secretName: b}}]"), "volumes cannot be changed"),
        (pod("containers: [{name: isthmus-gateway, image: other}]"), "image cannot be changed"),
        (pod("containers: [{name: second}]"), "no entry has the name"),
        (pod("containers: {resources: {}}"), "expected a list"),
        (json!({"deployment": "spec.replicas: 2"}), "cannot be changed"),
        (json!({"deployment": "spec: {replicas: many}"}), "invalid type"),
        (json!({"deployment": "metadata: {name: other}"}), "name cannot be changed"),
        (json!({"deployment": "spec: ["}), "YAML"),
        (json!({"service": "spec: {externalIPs: [192.0.2.1]}"}), "externalIPs cannot be changed"),
        (json!({"service": "spec: {type: ExternalName}"}), "invalid Service type"),
        (json!({"service": "spec: {ports: [{port: 80, targetPort: 15020}]}"}), "targetPort cannot be changed"),
        (json!({"service": "metadata: {labels: {isthmus.dev/meshed: 'false'}}"}), "cannot be set here"),
        (json!({"serviceAccount": "metadata: {annotations: {cloud.example/role: admin}}"}), "cannot be set here"),
        (json!({"horizontalPodAutoscaler": "spec: {}"}), "is not supported"),
    ] {
        let cluster = with_patches(data);
        let status = cluster.status("web");
        assert_eq!(
            conditions(&status),
            ["Accepted=False InvalidParameters", "Programmed=False Invalid", "ResolvedRefs=True ResolvedRefs"],
            "{expected}"
        );
        let message = status["conditions"][0]["message"].as_str().unwrap();
        assert!(message.contains(expected) && message.contains("hint: "), "{expected}: {message}");
        assert_eq!(cluster.deploy_writes(), []);
    }
}

#[test]
fn nothing_is_deployed_without_the_option_in_our_namespace_or_over_a_foreign_service() {
    let mut ours = gateway();
    ours["metadata"]["namespace"] = json!("isthmus-system");
    let foreign =
        json!({"apiVersion": "v1", "kind": "Service", "metadata": {"namespace": "shop", "name": "web-isthmus"}});
    for (cluster, expected) in [
        (Cluster { pods: None, ..Cluster::with(&[gateway()]) }, "--managed-gateways"),
        (Cluster::with(&[ours]), "use another namespace"),
        (Cluster::with(&[gateway(), foreign]), "does not belong to this Gateway"),
    ] {
        let status = cluster.status("web");
        assert_eq!(
            conditions(&status),
            ["Accepted=True Accepted", "Programmed=False NoResources", "ResolvedRefs=True ResolvedRefs"]
        );
        assert!(status["conditions"][1]["message"].to_string().contains(expected), "{status}");
        assert_eq!(cluster.deploy_writes(), []);
    }
}

#[test]
fn objects_are_deleted_when_the_class_changes_and_not_for_a_mistake() {
    let deployed = Cluster::with(&[gateway()]).applied();
    let actions = |gateway: Value| -> Vec<Action> {
        let writes = Cluster::with(&[vec![gateway], deployed.clone()].concat()).deploy_writes();
        writes.into_iter().map(|write| write.action).collect()
    };
    let (mut moved, mut invalid) = (gateway(), gateway());
    moved["spec"]["gatewayClassName"] = json!("other");
    invalid["spec"]["listeners"][0]["protocol"] = json!("SMTP");
    assert_eq!(actions(moved), [Action::Delete, Action::Delete, Action::Delete]);
    assert_eq!(actions(invalid), []);
}
