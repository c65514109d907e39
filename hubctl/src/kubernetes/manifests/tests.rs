mod rollouts;
mod settings;

use super::*;
use crate::kubernetes::home::Address;
use crate::kubernetes::object::to_yaml;
use crate::kubernetes::platform::tests::detect;
use crate::kubernetes::profile;

/// Compares with the stored manifests, or writes them again.
fn golden(name: &str, objects: &[Object]) {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/manifests").join(name);
    let actual = to_yaml(objects).unwrap();
    if std::env::var_os("ISTHMUS_WRITE_DOCS").is_some() {
        std::fs::write(&path, &actual).unwrap();
    }
    let expected = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        expected == actual,
        "{} has changed; ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib manifests regenerates it",
        path.display()
    );
}

pub(in crate::kubernetes) fn hub(voters: u64) -> Hub {
    let voter = |id: u64| Voter {
        pod: id,
        id,
        advertised: (&Address {
            api: format!("172.18.0.2:{}", node_port(id)),
            join: format!("172.18.0.2:{}", node_port(id) + 1),
        })
            .into(),
        tls: ["certificate", "key", "roots"].map(|file| format!("{file} of {id}\n")),
    };
    Hub {
        mesh_id: "mesh".parse().unwrap(),
        image: "isthmus:1".to_owned(),
        storage_class: None,
        service_type: ServiceType::NodePort,
        settings: Default::default(),
        voters: (1..=voters).map(voter).collect(),
        location: None,
        other_nodes: [].into(),
    }
}

fn member() -> Vec<Object> {
    member_with(Default::default(), false)
}

fn member_with(settings: MemberSettings, cni: bool) -> Vec<Object> {
    let join = JoinSecret {
        hub: vec!["172.18.0.2:30444".to_owned()],
        token: "id.secret".to_owned(),
        ca_hash: "sha256:00".to_owned(),
        trust_domain: None,
    };
    let secrets_in = vec!["ingress".parse().unwrap()];
    let mut profile = profile::tests::read_first(&[], &[("profile".into(), "default".into())]).unwrap().profile;
    profile.cni.enabled = cni;
    let (cluster, image) = ("east".parse().unwrap(), "isthmus:1".to_owned());
    let member = Member { profile, settings, ..Member::new(cluster, image) };
    let recorded: Member = serde_json::from_str(&serde_json::to_string(&member).unwrap()).unwrap();
    let control_plane = Member { secrets_in, ..recorded.clone() }.control_plane(Some(&join)).unwrap();
    [control_plane, recorded.proxies().unwrap(), recorded.profile_objects().unwrap()].concat()
}

#[test]
fn a_hub_has_the_manifests_that_are_stored() {
    golden("hub.yaml", &hub(3).objects().unwrap());
}

#[test]
fn a_member_has_the_manifests_that_are_stored() {
    golden("member.yaml", &member());
}

#[test]
fn a_load_balancer_of_a_gateway_has_what_the_operator_gave() {
    let gateways = Gateways {
        replicas: 2,
        service_type: ServiceType::LoadBalancer,
        addresses: vec!["a.example:15443".to_owned(), "b.example:15443".to_owned()],
        annotations: [("cloud.example/scheme".to_owned(), "internal".to_owned())].into(),
        ..Gateways::default()
    };
    let objects = gateways.objects("isthmus:1", &Default::default(), &Default::default()).unwrap();
    let service = &objects.iter().find(|object| object.title() == "Service gateway-1").unwrap().content;
    assert_eq!(service["spec"]["type"], "LoadBalancer");
    assert!(service["spec"]["ports"][0]["nodePort"].is_null());
    let annotations = &service["metadata"]["annotations"];
    assert_eq!(annotations["gateway.isthmus.dev/address"], "b.example:15443");
    assert_eq!(annotations["cloud.example/scheme"], "internal");
}

#[test]
fn the_tunnel_settings_reach_the_configuration_of_the_gateways() {
    let objects = Gateways {
        idle_timeout_seconds: Some(20),
        splice_with: vec!["west".to_owned()],
        sidecar_lanes: Some(false),
        ..Gateways::default()
    }
    .objects("isthmus:1", &Default::default(), &Default::default())
    .unwrap();
    let config_map = &objects.iter().find(|object| object.title() == "ConfigMap gateway").unwrap().content;
    let config: serde_json::Value =
        serde_saphyr::from_str(config_map["data"]["gateway.yaml"].as_str().unwrap()).unwrap();
    assert_eq!(
        config["tunnel"],
        serde_json::json!({"idle_timeout_seconds": 20, "sidecar_lanes": false, "splice_with": ["west"]})
    );
}

#[test]
fn no_container_has_a_privilege() {
    for object in hub(3).objects().unwrap().iter().chain(&member()) {
        let pod = &object.content["spec"]["template"]["spec"];
        for container in pod["containers"].as_array().into_iter().flatten() {
            let security = &container["securityContext"];
            let title = object.title();
            assert_eq!(security["capabilities"], serde_json::json!({"drop": ["ALL"]}), "{title}");
            assert_eq!(security["readOnlyRootFilesystem"], true, "{title}");
            assert_eq!(pod["securityContext"]["runAsNonRoot"], true, "{title}");
            let calls_api_server = pod["serviceAccountName"] == "agent" || pod["serviceAccountName"] == "hub";
            assert_eq!(pod["automountServiceAccountToken"], calls_api_server, "{title}");
        }
    }
}

#[test]
fn the_samples_run_in_the_image_of_this_version_and_not_as_the_sidecars_user() {
    for name in ["web.yaml", "reviews.yaml"] {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/samples").join(name);
        let documents: Vec<serde_json::Value> =
            serde_saphyr::from_multiple(&std::fs::read_to_string(path).unwrap()).unwrap();
        let deployment = documents.iter().find(|document| document["kind"] == "Deployment").unwrap();
        let pod = &deployment["spec"]["template"]["spec"];
        assert_eq!(pod["containers"][0]["image"], format!("isthmus:{}", env!("CARGO_PKG_VERSION")), "{name}");
        assert_ne!(pod["securityContext"]["runAsUser"], 1337, "{name}");
    }
}

#[test]
fn the_agent_reads_secrets_only_where_the_hub_has_none() {
    let grants_secrets = |role: &&Object| role.content["rules"].to_string().contains("\"secrets\"");
    let granted: Vec<_> = member().iter().filter(grants_secrets).map(|role| role.namespace.clone()).collect();
    assert_eq!(granted, ["isthmus-system", "ingress", "istio-system"].map(|name| Some(name.to_owned())));
    assert!(hub(3).objects().unwrap().iter().all(|object| !granted.contains(&object.namespace)));
}

#[test]
fn the_agent_may_list_the_addresses_of_pods_in_slices_on_openshift() {
    let objects = member();
    let role = objects.iter().find(|object| object.title() == "ClusterRole isthmus-agent").unwrap();
    let expected = serde_json::json!({
        "apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices/restricted"], "verbs": ["create"],
    });
    assert!(role.content["rules"].as_array().unwrap().contains(&expected));
}

#[test]
fn only_the_option_lets_the_agent_deploy_gateways() {
    for managed_gateways in [false, true] {
        let objects = member_with(MemberSettings { managed_gateways, ..Default::default() }, false);
        let text = |title: &str| objects.iter().find(|object| object.title() == title).unwrap().content.to_string();
        let (role, policy) = (text("ClusterRole isthmus-agent"), text("ValidatingAdmissionPolicy isthmus-agent"));
        assert!(role.contains("httproutes/status"));
        let granted = ["\"deployments\"", "\"serviceaccounts\"", "\"secrets\""].map(|it| role.contains(it));
        assert_eq!(granted, [managed_gateways; 3]);
        assert_eq!(policy.contains("\"deployments\""), managed_gateways);
        assert_eq!(text("ConfigMap agent").contains("managed_gateways: true"), managed_gateways);
    }
}

#[test]
fn the_load_balancers_of_each_cloud_have_the_manifests_that_are_stored() {
    let internal = [("networking.gke.io/load-balancer-type", "Internal")];
    let private = [("service.beta.kubernetes.io/aws-load-balancer-internal", "true")];
    for (name, version, groups, provider, annotations) in [
        ("eks", "v1.33.0-eks-1", [].as_slice(), "aws", [].as_slice()),
        ("eks-controller", "v1.33.0-eks-1", &["elbv2.k8s.aws"], "aws", &[]),
        ("eks-controller-internal", "v1.33.0-eks-1", &["elbv2.k8s.aws"], "aws", &private),
        ("eks-auto-mode", "v1.33.0-eks-1", &["eks.amazonaws.com"], "aws", &[]),
        ("gke", "v1.34.1-gke.1", &[], "gce", &[]),
        ("gke-1.33", "v1.33.5-gke.1", &[], "gce", &[]),
        ("gke-internal", "v1.34.1-gke.1", &[], "gce", &internal),
        ("aks", "v1.33.0", &[], "azure", &[]),
        ("hetzner", "v1.33.0", &[], "hcloud", &[]),
    ] {
        let defaults = detect(version, groups, provider).defaults();
        let mut member = Member { defaults, ..Member::new("east".parse().unwrap(), "isthmus:1".to_owned()) };
        member.gateways = Gateways { replicas: 1, service_type: ServiceType::LoadBalancer, ..Gateways::default() };
        member.settings.gateway_service.annotations =
            annotations.iter().map(|(key, it)| (key.to_string(), it.to_string())).collect();
        let mut of_hub = crate::kubernetes::settings::HubSettings::default();
        of_hub.service.annotations.clone_from(&member.settings.gateway_service.annotations);
        let of_hub = voter_services(ServiceType::LoadBalancer, &of_hub.with(&member.defaults, true).service, 1);
        let services = [vec![Object::new(&of_hub[0]).unwrap()], member.gateway_services().unwrap()].concat();
        golden(&format!("load-balancers/{name}.yaml"), &services);
    }
}

#[test]
fn every_gateway_has_a_memory_limit_that_its_request_fits_into() {
    use serde_json::json;

    for (resources, expected) in [
        (json!(null), "1Gi"),
        (json!({"requests": {"memory": "1G"}, "limits": {"cpu": "2"}}), "1Gi"),
        (json!({"requests": {"memory": "1025Mi"}}), "1025Mi"),
        (json!({"limits": {"memory": "256Mi"}}), "256Mi"),
    ] {
        let objects = member_with(serde_json::from_value(json!({"pods": {"resources": resources}})).unwrap(), false);

        for title in ["StatefulSet gateway", "Deployment istio-ingressgateway"] {
            let pod = &objects.iter().find(|it| it.title() == title).unwrap().content["spec"]["template"]["spec"];
            assert_eq!(pod["containers"][0]["resources"]["limits"]["memory"], expected, "{title} with {resources}");
        }
    }
}

#[test]
fn every_workload_takes_the_common_settings() {
    let pods = serde_json::json!({"labels": {"team": "mesh", NAME_LABEL: "other"}, "annotations": {"note": "a"},
        "nodeSelector": {"pool": "infra"}, "tolerations": [{"key": "infra"}], "priorityClassName": "high",
        "resources": {"limits": {"memory": "1Gi"}}, "affinity": {"nodeAffinity": {}}});
    let settings = serde_json::json!({"imagePullSecrets": ["registry"], "openshift": true, "pods": pods});
    let hub = Hub { settings: serde_json::from_value(settings.clone()).unwrap(), ..hub(3) };
    let mut workloads = [hub.objects().unwrap(), member_with(serde_json::from_value(settings).unwrap(), true)].concat();
    workloads.retain(|object| object.content["spec"]["template"].is_object());
    assert_eq!(workloads.len(), 6);
    for Object { name, content, .. } in &workloads {
        let (metadata, pod) = (&content["spec"]["template"]["metadata"], &content["spec"]["template"]["spec"]);
        assert_eq!([&metadata["labels"]["team"], &metadata["annotations"]["note"]], ["mesh", "a"], "{name}");
        assert_eq!(metadata["labels"][NAME_LABEL], format!("isthmus-{name}"));
        assert_eq!(
            [&pod["imagePullSecrets"][0]["name"], &pod["nodeSelector"]["kubernetes.io/os"]],
            ["registry", "linux"],
            "{name}"
        );
        assert_eq!(pod["containers"][0]["resources"]["limits"]["memory"], "1Gi", "{name}");
        assert!(!pod.to_string().contains("1337"), "{name} has a user of its own");
        let is_placed = pod["nodeSelector"]["pool"] == "infra"
            && pod["tolerations"][0]["key"] == "infra"
            && pod["priorityClassName"] == "high"
            && pod["affinity"].as_object().is_some_and(|kinds| kinds.len() == 2);
        assert_eq!(is_placed, name != "cni", "{name}: {pod}");
    }
}

#[test]
fn listed_namespaces_get_roles_before_the_cluster_role_loses_its_rules() {
    let settings = serde_json::json!({"managedGateways": true, "managedGatewaysIn": ["shop"]});
    let objects = member_with(serde_json::from_value(settings).unwrap(), false);
    let place = |name: &str| objects.iter().position(|object| object.full_name() == name).expect(name);
    let text = |name: &str| objects[place(name)].content.to_string();
    for resource in ["\"deployments\"", "\"serviceaccounts\"", "\"secrets\""] {
        assert!(text("Role shop/isthmus-gateway-manager").contains(resource));
        assert!(!text("ClusterRole isthmus-agent").contains(resource));
    }
    assert!(place("RoleBinding shop/isthmus-gateway-manager") < place("ClusterRole isthmus-agent"));
}
