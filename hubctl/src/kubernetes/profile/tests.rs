use serde_json::json;

use super::*;
use crate::manifests::SourceText;

/// Reads files and settings for a cluster that has no profile yet.
pub(in crate::kubernetes) fn read_first(
    files: &[SourceText],
    settings: &[(String, String)],
) -> anyhow::Result<Request> {
    read(Base { profile: &Profile::default(), is_first: true }, files, settings)
}

/// Reads the spec of one file, and settings separated by spaces.
fn request(spec: &str, settings: &str) -> Result<Request, String> {
    let text = format!("{{apiVersion: install.istio.io/v1alpha1, kind: IstioOperator, spec: {spec}}}");
    let settings = settings.split_whitespace().filter_map(|setting| setting.split_once('='));
    let settings: Vec<_> = settings.map(|(path, value)| (path.to_owned(), value.to_owned())).collect();
    read_first(&[SourceText { source: "file".to_owned(), text }], &settings)
        .map_err(|error| crate::failure::describe(&error))
}

fn gateways(spec: &str, settings: &str) -> Vec<EdgeGateway> {
    request(spec, settings).unwrap().profile.edge_gateways
}

#[test]
fn the_example_of_istios_guide_is_in_force_whole() {
    let text = include_str!("../../../../multicluster-tests/acceptance/install-custom.yaml").to_owned();
    let Request { profile, without_effect, .. } =
        read_first(&[SourceText { source: "-".to_owned(), text }], &[]).unwrap();
    assert_eq!(without_effect, []);
    assert_eq!(json!(profile.mesh_config), json!({"accessLogFile": "/dev/stdout"}));
    let resources = json!({"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"cpu": "2", "memory": "1Gi"}});
    assert_eq!(json!(profile.sidecar_resources), resources);
    assert_eq!(profile.edge_gateways.len(), 1);
}

#[test]
fn profiles_files_and_settings_choose_the_gateways() {
    let second = "{components: {ingressGateways: [{name: inner, namespace: shop}]}}";
    for (spec, settings, expected) in [
        ("{}", "", "istio-system/istio-ingressgateway"),
        ("{profile: minimal}", "", ""),
        ("{profile: minimal}", "profile=demo", "istio-system/istio-ingressgateway istio-system/istio-egressgateway"),
        ("{profile: minimal}", "components.egressGateways[0].enabled=true", "istio-system/istio-egressgateway"),
        (second, "", "istio-system/istio-ingressgateway shop/inner"),
        (second, "components.ingressGateways.[name:istio-ingressgateway].enabled=false", "shop/inner"),
    ] {
        let names: Vec<_> = gateways(spec, settings).iter().map(|it| format!("{}/{}", it.namespace, it.name)).collect();
        assert_eq!(names.join(" "), expected, "{spec} {settings}");
    }
    assert_eq!(request("{profile: minimal}", "").unwrap().profile, Profile::default());
}

#[test]
fn a_gateway_scales_by_itself_unless_it_is_given_a_number() {
    for (settings, expected) in [
        ("", Some((1, 5))),
        ("values.gateways.istio-ingressgateway.autoscaleMin=2", Some((2, 5))),
        ("values.gateways.istio-ingressgateway.autoscaleEnabled=false", None),
        ("components.ingressGateways[0].k8s.replicaCount=3", None),
        ("profile=demo components.ingressGateways[0].k8s.hpaSpec.minReplicas=7", Some((7, 7))),
    ] {
        let autoscaling = gateways("{}", settings).remove(0).autoscaling;
        assert_eq!(autoscaling.map(|it| (it.min_replicas, it.max_replicas)), expected, "{settings}");
    }
}

#[test]
fn values_stay_what_they_were_written_as() {
    let annotations = r"components.ingressGateways[0].k8s.serviceAnnotations";
    let gateway = gateways("{}", &format!(r#"{annotations}.a\.io/b=1.50 {annotations}.c="true""#)).remove(0);
    assert_eq!(json!(gateway.service_annotations), json!({"a.io/b": "1.50", "c": "true"}));
    let resources = request("{values: {global: {proxy: {resources: {requests: {cpu: 4}, limits: null}}}}}", "");
    let expected = json!({"requests": {"cpu": "4", "memory": "40Mi"}, "limits": {}});
    assert_eq!(json!(resources.unwrap().profile.sidecar_resources), expected);
}

#[test]
fn the_demo_profile_defines_the_providers_of_istios_tasks() {
    let demo = request("{profile: demo}", "").unwrap();
    let providers = demo.profile.mesh_config["extensionProviders"].as_array().unwrap();
    assert_eq!(providers.iter().map(|it| &it["name"]).collect::<Vec<_>>(), ["otel", "otel-tracing", "jaeger"]);
    assert!(demo.without_effect.is_empty() && demo.has_built_in_mesh_config());
    assert!(!request("{profile: demo}", "meshConfig.enableAutoMtls=false").unwrap().has_built_in_mesh_config());
}

#[test]
fn what_means_nothing_here_is_named() {
    let spec = "{tag: 1.24.0, meshConfig: {enableEnvoyAccessLogService: true}, values: {pilot: {traceSampling: 1}}, components: {
        pilot: {k8s: {env: [{name: A}]}},
        ingressGateways: [{k8s: {service: {ports: [{port: 80, targetPort: 8080, hostPort: 81}]}}}]}}";
    let request = request(&spec.replace('\n', " "), "").unwrap();
    let paths: Vec<_> = request.without_effect.iter().map(|(path, _)| path.as_str()).collect();
    let expected = [
        "spec.meshConfig.enableEnvoyAccessLogService",
        "spec.components.pilot.k8s.env[0].name",
        "spec.tag",
        "spec.values.pilot.traceSampling",
    ];
    assert_eq!(paths, expected);
    assert_eq!(request.profile.edge_gateways[0].host_ports, [(8080, 81)].into());
}

#[test]
fn a_service_port_for_15020_leads_to_the_health_check_and_not_to_the_debug_pages() {
    for (port, number) in [("{port: 15020}", 15020), ("{port: 81, targetPort: 15020}", 81)] {
        let spec = "{components: {ingressGateways: [{k8s: {service: {ports: [PORT, {port: 15021}]}}}]}}";
        let Request { profile, without_effect, .. } = request(&spec.replace("PORT", port), "").unwrap();
        let ports = json!(profile.edge_gateways[0].service.ports);
        assert_eq!(json!([ports[0]["port"], ports[0]["targetPort"]]), json!([number, 15021]));
        let path = "spec.components.ingressGateways[0].k8s.service.ports[0].targetPort";
        assert_eq!(without_effect, [(path.to_owned(), gateways::TARGET_PORT_HINT.to_owned())]);
    }
}

#[test]
fn mistakes_are_refused_with_their_field_and_a_hint() {
    let gateway = "components.ingressGateways[0]";
    for (spec, settings, expected) in [
        ("{profile: ambient}", String::new(), "profile: there is no profile \"ambient\""),
        ("{meshconfig: {}}", String::new(), "spec.meshconfig: unknown field\nhint: did you mean meshConfig?"),
        ("{meshConfig: {rootNamespac: a}}", String::new(), "spec.meshConfig.rootNamespac: unknown field"),
        ("[]", String::new(), "file: spec: expected an object"),
        (
            "{}",
            "components.pilot.enabled=false".into(),
            "spec.components.pilot.enabled: this component cannot be disabled",
        ),
        ("{}", "components.ingressGateways[9].enabled=true".into(), "a list of length 1 has no element [9]"),
        ("{}", "values.global.proxy.resources.requests.cpu=3".into(), "resources: the cpu request exceeds"),
        (
            "{}",
            "components.cni.enabled=true values.cni.cniBinDir=bin".into(),
            "spec.values.cni.cniBinDir: invalid directory",
        ),
        ("{}", "values.global.meshID=A_B".into(), "spec.values.global.meshID: "),
        ("{}", format!("{gateway}.name=A"), "[0].name: the value is missing or invalid"),
        ("{}", format!("{gateway}.namespace=isthmus-hub"), "[0].namespace: isthmus-hub is reserved for Isthmus"),
        ("{}", format!("{gateway}.k8s.service.typ=NodePort"), "[0].k8s.service.typ: unknown field"),
        ("{}", format!("{gateway}.k8s.service.ports[0].port=15008"), "ports[0]: the gateway itself listens on 15008"),
        ("{}", format!("{gateway}.k8s.replicaCount=many"), "[0].k8s.replicaCount: invalid type"),
        ("{components: {pilot: {k8s: {tolerations: [{key: 1}]}}}}", String::new(), "tolerations[0].key: invalid type"),
    ] {
        let error = request(spec, &settings).unwrap_err();
        assert!(error.contains(expected) && error.contains("\nhint: "), "{spec} {settings}: {error}");
    }
}

/// Applies settings, separated by spaces, to what earlier ones have installed.
fn over(installed: &Profile, settings: &str) -> Profile {
    let settings = settings.split_whitespace().filter_map(|setting| setting.split_once('='));
    let settings = Vec::from_iter(settings.map(|(path, value)| (path.to_owned(), value.to_owned())));

    let request = read(Base { profile: installed, is_first: false }, &[], &settings).unwrap();
    assert_eq!(request.without_effect, []);
    request.profile
}

const EVERYTHING: &str = "{profile: demo, meshConfig: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}, \
    values: {global: {network: flat, proxy: {resources: {limits: {memory: null}}}}, cni: {cniBinDir: /opt/bin}}, \
    components: {cni: {enabled: true, k8s: {podLabels: {a: b}}}, pilot: {k8s: {replicaCount: 3, resources: {limits: {cpu: 2}}}}, \
    ingressGateways: [{name: inner, namespace: shop, label: {a: b}, k8s: {hpaSpec: {maxReplicas: 9}, serviceAnnotations: {a: b}, \
    service: {type: NodePort, externalTrafficPolicy: Local, ports: [{port: 443, targetPort: 8443, hostPort: 443}]}}}]}}";

#[test]
fn what_is_omitted_stays_as_installed() {
    for spec in ["{}", "{profile: minimal}", EVERYTHING] {
        let mut installed = request(spec, "").unwrap().profile;
        assert_eq!(over(&installed, ""), installed, "{spec}");

        let changed = over(&installed, "values.meshConfig.accessLogFile=/dev/stdout");
        installed.mesh_config.insert("accessLogFile".to_owned(), json!("/dev/stdout"));
        assert_eq!(changed, installed, "{spec}");
    }
}

#[test]
fn every_way_to_set_a_field_overrides_the_installed_value() {
    let installed = request("{}", "values.global.network=a").unwrap().profile;
    for settings in [
        "values.global.network=b",
        "values.gateways.istio-ingressgateway.type=ClusterIP",
        "values.gateways.istio-ingressgateway.autoscaleEnabled=false",
        "values.gateways.istio-ingressgateway.autoscaleMin=7",
        "components.ingressGateways[0].k8s.replicaCount=3",
        "components.ingressGateways[0].enabled=false",
        "components.egressGateways[0].enabled=true",
        "profile=minimal",
    ] {
        let expected = request("{}", &format!("values.global.network=a {settings}")).unwrap().profile;
        assert_eq!(over(&installed, settings), expected, "{settings}");
    }
}

#[test]
fn null_removes_an_installed_field_and_a_setting_adds_the_gateway_that_it_names() {
    let installed =
        request("{profile: minimal}", "meshConfig.isthmus.network=a components.cni.enabled=true").unwrap().profile;
    assert_eq!(over(&installed, "meshConfig.isthmus.network=null components.cni.enabled=false"), Profile::default());

    let node_ports = "components.ingressGateways[0].k8s.service.type=NodePort";
    assert_eq!(over(&Profile::default(), node_ports), request("{}", node_ports).unwrap().profile);
}
