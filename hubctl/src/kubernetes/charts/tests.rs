//! What Helm makes of the charts is what `hubctl` applies. These tests need `helm`: `multicluster-tests/charts.sh` runs them.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::{from_value, json};

use super::generate::{directory, for_helm, is_in_chart, plain_member};
use super::*;
use crate::kubernetes::manifests::{Hub, JoinSecret, all_crds, lenient_crd, tests::hub};
use crate::kubernetes::object::Object;
use crate::kubernetes::profile;
use crate::kubernetes::settings::HubSettings;
use crate::kubernetes::values::without_nulls;
use crate::manifests::SourceText;

/// Text that would be something else if a template wrote it as it is.
const AWKWARD: &str = "a: \"b\" # {{ .c }}\n- the-gateway $(d)";

fn workloads() -> Value {
    let affinity =
        json!({"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "preference": {}}]}});
    let pods = json!({"resources": {"requests": {"memory": "1Gi"}, "limits": {"memory": "2Gi"}}, "affinity": affinity,
        "nodeSelector": {"tier": "infra"}, "tolerations": [{"operator": "Exists"}], "priorityClassName": "all",
        "annotations": {"all": AWKWARD, "prometheus.io/scrape": "false"},
        "labels": {"team": "mesh", "app.kubernetes.io/name": "other"}});
    json!({"imagePullSecrets": ["registry"], "openshift": true, "pods": pods})
}

fn service() -> Value {
    json!({"annotations": {"note": "replaced", "all": AWKWARD}, "labels": {"team": "mesh"}, "loadBalancerClass": "a/b",
        "loadBalancerSourceRanges": ["192.0.2.0/24"], "externalTrafficPolicy": "Local", "ipFamilyPolicy": "SingleStack",
        "perPod": [{"loadBalancerIP": "192.0.2.1"}, {"annotations": {"all": "second"}}]})
}

fn helm(arguments: &[&str], chart: &str, values: &str) -> Result<String, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, values).unwrap();
    let namespace = if chart == "isthmus" { "isthmus-system" } else { chart };
    let mut command = Command::new("helm");
    command.args(["--namespace", namespace]).args(arguments).arg(directory(chart)).arg("--values").arg(file.path());
    let output = command.env("KUBECONFIG", "/dev/null").output().expect("helm runs");
    let [printed, error] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    if output.status.success() { Ok(printed) } else { Err(error + &printed) }
}

/// Go and Rust write the same YAML and JSON with other words.
fn normalized(mut object: Value) -> (String, Value) {
    if let Some(mesh) = object["data"]["mesh"].as_str() {
        object["data"]["mesh"] = serde_saphyr::from_str(mesh).unwrap();
    }
    if object["kind"] == "CustomResourceDefinition" {
        object["metadata"]["annotations"]["helm.sh/resource-policy"] = json!("keep");
        object["metadata"]["annotations"]["argocd.argoproj.io/sync-options"] = json!("Prune=false,Delete=false");
    }
    let object = without_nulls(&object).unwrap();
    (format!("{} {} {}", object["kind"], object["metadata"]["namespace"], object["metadata"]["name"]), object)
}

#[track_caller]
fn assert_same(chart: &str, values: &impl Serialize, objects: &[Object]) {
    let values = to_yaml(values).unwrap();
    helm(&["lint", "--strict"], chart, &values).unwrap_or_else(|error| panic!("{error}"));
    let rendered = helm(&["template", "release"], chart, &values).unwrap_or_else(|error| panic!("{error}"));
    let rendered: Vec<Value> = serde_saphyr::from_multiple(&rendered).unwrap();
    let expected: BTreeMap<_, _> = objects.iter().filter(|it| is_in_chart(it)).map(for_helm).map(normalized).collect();
    let mut rendered: Vec<_> = rendered.into_iter().map(normalized).collect();
    rendered.sort_by(|one, other| one.0.cmp(&other.0));
    assert_eq!(rendered.iter().map(|(name, _)| name).collect::<Vec<_>>(), expected.keys().collect::<Vec<_>>());
    for (name, object) in &rendered {
        assert!(*object == expected[name], "{name}\n  helm: {object}\nhubctl: {}", expected[name]);
    }
}

#[track_caller]
fn assert_same_member(member: Member, join: Option<JoinSecret>) {
    let is_installed = |crd: &Object| !(member.beside_istio && crd.name.ends_with(".istio.io"));
    let parts = [member.control_plane(join.as_ref()), member.proxies(), member.profile_objects()];
    let objects = parts.map(Result::unwrap).concat();
    // Without a cluster to look at, Helm spares whatever may be stored.
    for strict_crds in [Some(true), None] {
        let variant = |crd: Object| match lenient_crd(&crd.name).filter(|_| strict_crds.is_none()) {
            Some(lenient) => Object::new(&lenient).unwrap(),
            None => crd,
        };
        let crds = all_crds().into_iter().map(|crd| Object::new(&crd).unwrap()).filter(is_installed).map(variant);
        let mut values = ClusterValues::of(&member).for_helm(&member, join.clone());
        values.strict_crds = strict_crds;
        assert_same("isthmus", &values, &[objects.clone(), crds.collect()].concat());
    }
}

#[test]
#[ignore = "needs helm"]
fn the_chart_of_a_member_has_the_objects_of_hubctl() {
    assert_same_member(plain_member(), None);
    assert_same_member(Member { beside_istio: true, ..plain_member() }, None);
    for memory in ["1G", "1025Mi", "2e9"] {
        let settings = from_value(json!({"gatewayPods": {"resources": {"requests": {"memory": memory}}}})).unwrap();
        assert_same_member(Member { settings, ..plain_member() }, None);
    }

    let pods = json!({"resources": {"requests": {"cpu": 1}, "limits": {"memory": "1Gi"}}, "nodeSelector": {"pool": "7"},
        "tolerations": [{"key": "a", "operator": "Exists"}], "priorityClassName": "high", "podAnnotations": {"note": AWKWARD},
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "zone"}]}}});
    let mut inner = json!({"name": "inner", "namespace": "shop", "label": {"tier": "true"}, "k8s": pods});
    inner["k8s"]["serviceAnnotations"] = json!({"note": AWKWARD});
    inner["k8s"]["hpaSpec"] = json!({"minReplicas": 2, "metrics": [{"type": "Resource"}]});
    inner["k8s"]["service"] = json!({"ports": [{"port": 443, "targetPort": 10443, "hostPort": 443}, {"port": 81}]});
    let mut spec = json!({
        "profile": "demo",
        "meshConfig": {"trustDomainAliases": ["old.example"]},
        "values": {"cni": {"cniBinDir": "/home/kubernetes/bin", "cniConfDir": "/etc/net.d"}},
        "components": {"pilot": {"k8s": pods}, "cni": {"enabled": true, "k8s": pods}, "ingressGateways": [inner]},
    });
    spec["components"]["pilot"]["k8s"]["replicaCount"] = json!(3);
    let text = json!({"apiVersion": "install.istio.io/v1alpha1", "kind": "IstioOperator", "spec": spec}).to_string();
    let gateways = Gateways {
        replicas: 3,
        service_type: ServiceType::LoadBalancer,
        addresses: ["a.example:1", "[fd00::1]:2", "192.0.2.1:3"].map(str::to_owned).into(),
        annotations: [("note".to_owned(), AWKWARD.to_owned())].into(),
        idle_timeout_seconds: Some(20),
        splice_with: vec!["west".to_owned(), "1".to_owned(), "*".to_owned()],
        sidecar_lanes: Some(false),
        port: Some(443),
        outbound_only: false,
    };
    let mut member_settings = workloads();
    member_settings["gatewayService"] = service();
    member_settings["dnsPods"] = json!({"replicas": 3, "labels": {"team": "dns"}, "priorityClassName": "dns"});
    member_settings["gatewayPods"] = json!({"tolerations": [{"key": "edge"}], "resources": {"limits": {"cpu": "2"}}});
    member_settings["managedGateways"] = json!(true);
    member_settings["relayFor"] = json!(["*", "7"]);
    member_settings["webhookPort"] = json!(9443);
    member_settings["hubProxy"] = json!("http://proxy.example:3128");
    member_settings["hubAddresses"] = json!(["[fd00::1]:7443"]);
    let mut member = Member {
        cluster: "east".parse().unwrap(),
        image: "example.org/isthmus:2".to_owned(),
        gateways,
        profile: profile::tests::read_first(&[SourceText { source: "file".to_owned(), text }], &[]).unwrap().profile,
        revisions: ["canary", "3"].map(|name| (name.parse().unwrap(), format!("isthmus:{name}"))).into(),
        settings: from_value(member_settings).unwrap(),
        ..plain_member()
    };
    let mut join = JoinSecret {
        hub: vec!["[fd00::1]:7444".to_owned()],
        token: "id.secret".to_owned(),
        ca_hash: "sha256:00".to_owned(),
        trust_domain: None,
    };
    member.secrets_in = ["shop", "7"].map(|name| name.parse().unwrap()).into();
    assert_same_member(member.clone(), Some(join.clone()));
    (member.beside_istio, member.profile.cni.pods) = (true, Default::default());
    (member.settings.separate_tcp_service, member.settings.hub_proxy_secret) = (Some(true), Some("proxy".to_owned()));
    member.settings.managed_gateways_in = ["shop", "7", "shop"].map(|name| name.parse().unwrap()).into();
    member.settings.config = from_value(json!({
        "agent": {"svid_ttl_seconds": 600, "group_labels": []},
        "gateway": {"drain_seconds": 0, "tunnel": {"socket_buffer_bytes": 8_388_608, "sharing": false, "splice_with": []}},
        "dns": {"tcp": {"max_connections": 9}, "cache": {"max_entries": 0}},
    })).unwrap();
    member.profile.mesh_config["defaultConfig"]["terminationDrainDuration"] = json!("1m30.5s");
    let annotations = &mut member.profile.edge_gateways[0].pods.annotations;
    annotations.insert("proxy.istio.io/config".to_owned(), "terminationDrainDuration: 2h".to_owned());
    member.settings.gateway_policies = Some("isthmus".to_owned());
    member.settings.dns_cluster_ip = "10.96.0.53".parse().ok();
    let service_annotations = &mut member.profile.edge_gateways[0].service_annotations;
    service_annotations
        .insert("service.beta.kubernetes.io/aws-load-balancer-nlb-target-type".to_owned(), "ip".to_owned());
    for gateway in &mut member.profile.edge_gateways[1..] {
        gateway.service_annotations.insert(injection::REGISTRATION_ANNOTATION.to_owned(), "3".to_owned());
    }
    join.trust_domain = "east.example".parse().ok();
    assert_same_member(member.clone(), Some(join));
    for neg in [r#"{"ingress": true}"#, r#"{"exposed_ports": {"80": {}}}"#, r#"{"ingress": false}"#, "{"] {
        member.profile.edge_gateways[0].service_annotations =
            [("cloud.google.com/neg".to_owned(), neg.to_owned())].into();
        assert_same_member(member.clone(), None);
    }
    member.settings.gateway_service.load_balancer_class = Some("eks.amazonaws.com/nlb".to_owned());
    member.profile.edge_gateways.iter_mut().for_each(|gateway| gateway.service_annotations.clear());
    member.gateways = Gateways { outbound_only: true, ..Gateways::default() };
    (member.settings.relays, member.settings.relay_for) = (vec!["7".to_owned()], Vec::new());
    assert_same_member(member, None);
}

#[test]
#[ignore = "needs helm"]
fn the_chart_of_the_hub_has_the_objects_of_hubctl() {
    let mut large = Hub { service_type: ServiceType::LoadBalancer, storage_class: Some("fast".to_owned()), ..hub(5) };
    (large.voters[1].id, large.voters[1].advertised.api) = (12, "[fd00::1]:7443".to_owned());
    large.settings = HubSettings {
        workloads: from_value(workloads()).unwrap(),
        service: from_value(service()).unwrap(),
        config: from_value(json!({"snapshot_every": 10_000_000})).unwrap(),
    };
    let listed = ["1=pod:1,pod:2,lb:1,lb:2", "9=[fd00::2]:1,[fd00::2]:2"].map(|member| member.parse().unwrap());
    let other_nodes = crate::hub_nodes::membership::voters(listed.into());
    let mut further = Hub { location: Some(AWKWARD.to_owned()), other_nodes, ..hub(2) };
    further.other_nodes.get_mut(&9).unwrap().location = Some("7".to_owned());
    further.voters[0].id = 4;
    for hub in [hub(1), hub(3), large, further] {
        assert_same("isthmus-hub", &HubValues::for_helm(&hub, None), &hub.objects().unwrap());
    }
}

/// Whether a PodMonitor selects the pods of a workload.
fn selects(monitor: &Value, workload: &Value) -> bool {
    let (spec, labels) = (&monitor["spec"], &workload["spec"]["template"]["metadata"]["labels"]);
    let namespaces = spec["namespaceSelector"]["matchNames"].as_array();
    let matches = |rule: &Value| {
        let value = &labels[rule["key"].as_str().unwrap()];
        match rule["operator"].as_str().unwrap() {
            "In" => rule["values"].as_array().unwrap().contains(value),
            "DoesNotExist" => value.is_null(),
            other => panic!("{other}"),
        }
    };
    let in_namespace = namespaces.is_some_and(|names| names.contains(&workload["metadata"]["namespace"]));
    (in_namespace || spec["namespaceSelector"]["any"] == true)
        && spec["selector"]["matchExpressions"].as_array().unwrap().iter().all(matches)
}

#[test]
#[ignore = "needs helm"]
fn every_pod_is_annotated_and_selected_by_exactly_one_pod_monitor() {
    let monitor = json!({"enabled": true, "labels": {"release": "true"}, "interval": "15s"});
    let gateway = |namespace: &str| {
        let service = json!({"ports": [{"port": 80, "targetPort": 8080}]});
        json!({"name": "edge", "namespace": namespace, "role": "ingress", "labels": {}, "service": service})
    };
    let member = json!({"cluster": "a", "crds": false, "cni": {"enabled": true}, "revisions": {"canary": "b"},
        "edgeGateways": [gateway("shop"), gateway("isthmus-system")], "podMonitor": monitor});
    let hub = json!({"meshId": "a", "nodes": [{"id": 1, "api": "a:1", "join": "a:2"}], "podMonitor": monitor});
    let mut objects: Vec<Value> = Vec::new();
    for (chart, values) in [("isthmus", member), ("isthmus-hub", hub)] {
        let rendered = helm(&["template", "release"], chart, &values.to_string()).unwrap();
        objects.extend(serde_saphyr::from_multiple::<Value>(&rendered).unwrap());
    }
    let monitors: Vec<_> = objects.iter().filter(|object| object["kind"] == "PodMonitor").collect();
    let workloads: Vec<_> = objects.iter().filter(|object| object["spec"]["template"].is_object()).collect();
    assert_eq!((monitors.len(), workloads.len()), (3, 8));
    for workload in workloads {
        let (name, template) = (&workload["metadata"]["name"], &workload["spec"]["template"]);
        assert_eq!(template["metadata"]["annotations"]["prometheus.io/port"], "15020", "{name}");
        let selecting: Vec<_> = monitors.iter().filter(|monitor| selects(monitor, workload)).collect();
        let [monitor] = selecting[..] else { panic!("{name}: {selecting:?}") };
        let (endpoint, container) = (&monitor["spec"]["podMetricsEndpoints"][0], &template["spec"]["containers"][0]);
        assert_eq!([&monitor["metadata"]["labels"]["release"], &endpoint["interval"]], ["true", "15s"]);
        let by_port = container["ports"].as_array().unwrap().iter().any(|port| port["name"] == endpoint["port"]);
        let kept = endpoint["relabelings"][0]["regex"].as_str().unwrap_or_default();
        assert!(by_port || kept.split('|').any(|kept| container["name"] == kept), "{name}");
    }
}

#[test]
#[ignore = "needs helm"]
fn mistakes_in_values_are_refused_with_their_key() {
    let gateway = "{name: a, namespace: b, role: ingress, labels: {}, service: {ports: [{port: 80}]}}";
    for (chart, values, expected) in [
        ("isthmus", "{}", "cluster"),
        ("isthmus", "{cluster: East}", "/cluster"),
        ("isthmus", "{cluster: a, gateways: {replica: 3}}", "replica"),
        ("isthmus", "{cluster: a, gateways: {addresses: ['a:1']}}", "gateways.addresses: 2 gateways need"),
        ("isthmus", "{cluster: a, revisions: {default: b}}", "default"),
        ("isthmus", &format!("{{cluster: a, edgeGateways: [{gateway}]}}"), "edgeGateways[0].service.ports[0]"),
        ("isthmus", "{cluster: a, pods: {replicas: 3}}", "pods.replicas"),
        ("isthmus", "{cluster: a, gatewayService: {loadBalancerKlass: b}}", "loadBalancerKlass"),
        ("isthmus", "{cluster: a, podMonitor: {interval: often}}", "/podMonitor/interval"),
        ("isthmus", "{cluster: a, managedGatewaysIn: [isthmus-hub]}", "managedGatewaysIn"),
        (
            "isthmus",
            "{cluster: a, config: {gateway: {tunnel: {connections: 9}}}}",
            "/config/gateway/tunnel/connections",
        ),
        ("isthmus", "{cluster: a, config: {gateway: {tunnel: {ackEvery: 4}}}}", "ackEvery"),
        ("isthmus", "{cluster: a, config: {agent: {data_dir: /}}}", "data_dir"),
        ("isthmus-hub", "{meshId: a}", "nodes"),
        ("isthmus-hub", "{meshId: a, nodes: [{id: 1, api: \"a':1\", join: 'a:2'}]}", "/nodes/0/api"),
    ] {
        let error = helm(&["template", "release"], chart, values).expect_err(values);
        assert!(error.contains(expected), "{values}: {error}");
    }
    let error = helm(&["template", "release", "--namespace", "default"], "isthmus", "{cluster: a}").unwrap_err();
    assert!(error.contains("hint: --namespace isthmus-system"), "{error}");
}

#[test]
#[ignore = "needs helm"]
fn a_service_port_for_15020_leads_to_the_health_check() {
    let values = "{cluster: a, crds: false, edgeGateways: [{name: edge, namespace: b, role: ingress, labels: {}, \
        service: {ports: [{port: 15020, targetPort: 15020}]}}]}";
    let rendered = helm(&["template", "release"], "isthmus", values).unwrap();
    let objects: Vec<Value> = serde_saphyr::from_multiple(&rendered).unwrap();
    let service = objects.iter().find(|it| it["kind"] == "Service" && it["metadata"]["name"] == "edge").unwrap();
    assert_eq!(service["spec"]["ports"], json!([{"port": 15020, "targetPort": 15021}]));
}

#[test]
#[ignore = "needs helm"]
fn an_ingress_service_gets_the_health_port_once() {
    for (ports, expected) in [
        ("{port: 80, targetPort: 8080}", json!([["port-80", 80], ["status-port", 15021]])),
        ("{name: status-port, port: 80, targetPort: 8080}", json!([["status-port", 80], ["port-15021", 15021]])),
        ("{name: own, port: 15021, targetPort: 8080}", json!([["own", 15021]])),
    ] {
        let gateway =
            format!("{{name: edge, namespace: b, role: ingress, labels: {{}}, service: {{ports: [{ports}]}}}}");
        let values = format!("{{cluster: a, crds: false, edgeGateways: [{gateway}]}}");
        let rendered = helm(&["template", "release"], "isthmus", &values).unwrap();

        let objects: Vec<Value> = serde_saphyr::from_multiple(&rendered).unwrap();
        let service = objects.iter().find(|it| it["kind"] == "Service" && it["metadata"]["name"] == "edge").unwrap();
        let found = service["spec"]["ports"].as_array().unwrap().iter().map(|it| json!([it["name"], it["port"]]));
        assert_eq!(Value::from_iter(found), expected, "{ports}");
    }
}
