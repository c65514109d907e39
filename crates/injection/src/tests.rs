//! Pods as Istio's users write them.

use serde_json::{Value, json};

use crate::{Capture, NamespacePolicy, ObjectOutcome, Options, SkipReason, inject_object};

/// A pod with the container `app`, and more of its metadata and specification.
fn pod(metadata: &str, spec: &str) -> Value {
    let mut pod: Value = serde_saphyr::from_str(&format!("{{kind: Pod, metadata: {metadata}, spec: {spec}}}")).unwrap();
    crate::containers::list(&mut pod["spec"], "containers").insert(0, json!({"name": "app", "image": "app"}));
    pod
}

fn annotated(annotations: &[(&str, &str)]) -> Value {
    let mut pod = pod("{}", "{volumes: [{name: data, emptyDir: {}}]}");
    for (name, value) in annotations {
        pod["metadata"]["annotations"][name] = json!(value);
    }
    pod
}

fn outcome(pod: &mut Value, image: &str) -> ObjectOutcome {
    inject_object(pod, NamespacePolicy::Enabled, &Options::new(image)).remove(0)
}

/// Injects a pod, and checks that a second injection changes nothing. Returns the pod and the warnings.
fn injected(mut pod: Value) -> (Value, Vec<String>) {
    let first = outcome(&mut pod, "isthmus:1");
    let ObjectOutcome::Injected { warnings, .. } = first else { panic!("{first:?}") };
    let second = outcome(&mut pod.clone(), "isthmus:1");
    assert!(matches!(second, ObjectOutcome::Skipped { reason: SkipReason::AlreadyInjected, .. }), "{second:?}");
    (pod, warnings)
}

fn sidecar(pod: &Value) -> &Value {
    &pod["spec"]["initContainers"][1]
}

fn names(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|element| element["name"].as_str().unwrap()).collect()
}

#[track_caller]
fn assert_warns(warnings: &[String], expected: &[&str]) {
    let all_match = warnings.iter().zip(expected).all(|(warning, part)| warning.contains(part));
    assert!(all_match && warnings.len() == expected.len(), "{warnings:#?}");
}

#[test]
fn only_a_clear_no_in_the_inject_label_keeps_a_pod_out_of_the_mesh() {
    let labelled = |value: &str| pod(&format!("{{labels: {{sidecar.istio.io/inject: '{value}'}}}}"), "{}");
    for value in ["True", "TRUE", "1", "enabled", "flase"] {
        assert_warns(&injected(labelled(value)).1, &[&format!("ignored invalid value \"{value}\"")]);
    }
    for (value, warns) in [("false", false), ("False", true), ("no", true), ("disabled", true)] {
        let ObjectOutcome::Skipped { reason, .. } = outcome(&mut labelled(value), "isthmus:1") else {
            panic!("{value}")
        };
        assert_eq!(reason.warning().is_some(), warns, "{value}");
    }
}

#[test]
fn capture_annotations_that_would_crash_the_init_container_are_rejected() {
    for (name, value) in [
        ("traffic.sidecar.istio.io/includeOutbondPorts", "80"),
        ("traffic.sidecar.istio.io/excludeOutboundPorts", "22,ssh"),
        ("traffic.sidecar.istio.io/excludeOutboundIPRanges", "10.0.0.1"),
        ("istio.io/reroute-virtual-interfaces", "a b"),
    ] {
        let ObjectOutcome::Refused { why, .. } = outcome(&mut annotated(&[(name, value)]), "isthmus:1") else {
            panic!("{name}")
        };
        assert!(why.contains(name) && why.contains("\nhint: "), "{why}");
    }
}

#[test]
fn every_other_annotation_of_istio_is_applied_or_causes_a_warning() {
    let (pod, warnings) = injected(annotated(&[
        ("example.com/logLevel", "loud"),
        ("readiness.status.sidecar.istio.io/periodSeconds", "30"),
        ("sidecar.istio.io/logLevel", "warning"),
        ("sidecar.istio.io/proxyCPU", "1"),
        ("traffic.sidecar.istio.io/excludeOutboundPorts", "22"),
    ]));
    assert_warns(&warnings, &[]);
    assert!(sidecar(&pod)["env"].as_array().unwrap().contains(&json!({"name": "ISTHMUS_LOG", "value": "warn"})));
    assert_eq!(sidecar(&pod)["readinessProbe"]["periodSeconds"], 30);

    let plain = injected(annotated(&[])).0;
    for (name, value) in [
        ("inject.istio.io/templates", "sidecar,custom"),
        ("prometheus.istio.io/merge-metrics", "no"),
        ("readiness.status.sidecar.istio.io/periodSeconds", "0"),
        ("sidecar.istio.io/logLevel", "loud"),
        ("sidecar.istio.io/loglevel", "debug"),
        ("sidecar.istio.io/proxyImage", "proxyv2"),
        ("sidecar.istio.io/userVolume", "{"),
        ("sidecar.istio.io/userVolume", r#"[{"secret": {}}]"#),
        ("sidecar.istio.io/userVolume", r#"{"a": {"secret": 1}}"#),
        ("sidecar.istio.io/userVolume", r#"{"isthmus-token": {"emptyDir": {}}}"#),
        ("sidecar.istio.io/userVolumeMount", "3"),
        ("status.sidecar.istio.io/port", "0"),
    ] {
        let (pod, warnings) = injected(annotated(&[(name, value)]));
        assert_warns(&warnings, &[&format!("metadata.annotations[{name}]: ")]);
        assert_eq!(pod["spec"], plain["spec"], "{name}: {value}");
    }
}

#[test]
fn user_volumes_are_mounted_in_the_sidecar() {
    for (volumes, mounts) in [
        (r#"{"certs": {"secret": {"secretName": "db"}}}"#, r#"{"certs": {"mountPath": "/etc/db"}}"#),
        (r#"[{"name": "certs", "secret": {"secretName": "db"}}]"#, r#"[{"name": "certs", "mountPath": "/etc/db"}]"#),
    ] {
        let annotations = [("sidecar.istio.io/userVolume", volumes), ("sidecar.istio.io/userVolumeMount", mounts)];
        let (pod, warnings) = injected(annotated(&annotations));
        assert_warns(&warnings, &[]);
        assert_eq!(pod["spec"]["volumes"][4], json!({"name": "certs", "secret": {"secretName": "db"}}));
        assert_eq!(sidecar(&pod)["volumeMounts"][3], json!({"name": "certs", "mountPath": "/etc/db"}));
    }
    let mounts = r#"[{"name": "none", "mountPath": "/a"}, {"name": "data", "mountPath": "/etc/isthmus/"},
        {"name": "data"}, {"name": "data", "mountPath": "/data"}]"#;
    let (pod, warnings) = injected(annotated(&[("sidecar.istio.io/userVolumeMount", mounts)]));
    assert_warns(&warnings, &["no volume with this name", "another volume is mounted there", "mountPath must be"]);
    assert_eq!(names(&sidecar(&pod)["volumeMounts"])[3..], ["data"]);
}

#[test]
fn a_container_with_the_image_auto_overrides_settings_of_the_sidecar() {
    let spec = "{
        volumes: [{name: certs, emptyDir: {}}],
        initContainers: [{name: istio-init, image: auto}],
        containers: [
          {name: istio-proxy, image: auto, resources: {requests: {cpu: 4}, limits: {memory: 32Mi}},
           env: [{name: ISTHMUS_LOG, value: debug}, {name: ISTIO_META_X, value: x}],
           volumeMounts: [{name: certs, mountPath: /certs}], securityContext: {runAsUser: 1337}},
          {name: second, image: app, readinessProbe: {tcpSocket: {port: 80}}}]}";
    let (pod, warnings) = injected(pod("{}", spec));
    assert_warns(&warnings, &["istio-init", "env[ISTIO_META_X] of", "securityContext of"]);
    assert_eq!(names(&pod["spec"]["initContainers"]), ["isthmus-capture", "isthmus-sidecar"]);
    assert_eq!(names(&pod["spec"]["containers"]), ["app", "second"]);
    assert_eq!(pod["spec"]["containers"][1]["readinessProbe"]["httpGet"]["path"], "/app-health/second/readyz");
    let sidecar = sidecar(&pod);
    assert_eq!(sidecar["resources"], json!({"requests": {"cpu": "4"}, "limits": {"memory": "32Mi"}}));
    assert!(names(&sidecar["env"]).contains(&"ISTHMUS_LOG") && names(&sidecar["volumeMounts"]).contains(&"certs"));
}

#[test]
fn a_pod_of_istios_gateway_chart_becomes_a_gateway() {
    let placeholder =
        "{name: istio-proxy, image: auto, ports: [{containerPort: 15090}], resources: {limits: {cpu: 3}}}";
    let metadata = "{annotations: {inject.istio.io/templates: gateway}}";
    let (pod, warnings) = injected(pod(metadata, &format!("{{containers: [{placeholder}]}}")));
    assert_warns(&warnings, &[]);
    assert_eq!(names(&pod["spec"]["containers"]), ["app", "isthmus-gateway"]);
    let gateway = &pod["spec"]["containers"][1];
    assert_eq!((&gateway["image"], &gateway["command"]), (&json!("isthmus:1"), &json!(["isthmus-gateway"])));
    assert_eq!(
        (&gateway["ports"][0]["containerPort"], &gateway["resources"]["limits"]["cpu"]),
        (&json!(15090), &json!("3"))
    );
    assert!(pod["spec"]["initContainers"].is_null(), "nothing is captured");
    assert_eq!(pod["metadata"]["labels"]["isthmus.dev/meshed"], "true");
    assert_eq!(pod["metadata"]["annotations"][PORT], "15020");
}

#[test]
fn dns_is_captured_unless_the_pod_declines_or_its_name_servers_are_unknown() {
    let captures = |mut pod: Value, capture| {
        inject_object(&mut pod, NamespacePolicy::Enabled, &Options { capture, ..Options::new("isthmus:1") });
        pod.to_string().matches(crate::CAPTURE_DNS_VARIABLE).count()
    };
    let as_in_istio = "proxyMetadata: {ISTIO_META_DNS_CAPTURE: 'false'}";
    assert_eq!(captures(annotated(&[]), Capture::Cni), 2);
    assert_eq!(captures(annotated(&[("isthmus.dev/capture-dns", "false")]), Capture::InitContainer), 0);
    assert_eq!(captures(annotated(&[("proxy.istio.io/config", as_in_istio)]), Capture::InitContainer), 0);
    assert_eq!(captures(pod("{}", "{dnsPolicy: Default}"), Capture::InitContainer), 2);
    assert_eq!(captures(pod("{}", "{dnsPolicy: Default}"), Capture::Cni), 0);
}

#[test]
fn the_probe_of_a_port_that_is_not_captured_is_left_alone() {
    let mut pod = annotated(&[("traffic.sidecar.istio.io/excludeInboundPorts", "8443")]);
    pod["spec"]["containers"][0]["livenessProbe"] = json!({"httpGet": {"port": 8443, "scheme": "HTTPS"}});
    pod["spec"]["containers"][0]["readinessProbe"] = json!({"httpGet": {"port": 8080}});
    let app = &injected(pod).0["spec"]["containers"][0];
    assert_eq!([&app["livenessProbe"]["httpGet"]["port"], &app["readinessProbe"]["httpGet"]["port"]], [8443, 15020]);
}

#[test]
fn on_openshift_the_sidecar_has_the_last_user_of_the_namespace() {
    let user =
        |range: &str| crate::assigned_proxy_user(&[("openshift.io/sa.scc.uid-range".into(), range.into())].into());
    assert_eq!([user("1000650000/10000"), user("5000-5009")], [Some(1_000_659_999), Some(5009)]);
    assert_eq!([user("7/1"), user("0/0"), user("many"), user("2147483647/2")], [None; 4]);

    let mut pod = pod("{}", "{imagePullSecrets: [{name: own}]}");
    let image_pull_secrets = vec!["own".to_owned(), "mesh".to_owned()];
    inject_object(
        &mut pod,
        NamespacePolicy::Enabled,
        &Options { proxy_user: 5009, image_pull_secrets, ..Options::new("a") },
    );
    assert_eq!(sidecar(&pod)["securityContext"]["runAsUser"], 5009);
    assert!(!pod.to_string().contains("1337"), "{pod}");
    assert_eq!(names(&pod["spec"]["imagePullSecrets"]), ["own", "mesh"]);
}

#[test]
fn injecting_again_warns_if_it_changes_the_revision() {
    let mut pod = annotated(&[]);
    inject_object(
        &mut pod,
        NamespacePolicy::Enabled,
        &Options { revision: "canary".parse().ok(), ..Options::new("a") },
    );
    assert_warns(&injected(pod).1, &["revision canary"]);
}

#[test]
fn the_added_containers_share_the_resources_that_a_pod_sets_as_a_whole() {
    for (of_pod, expected) in [
        ("{requests: {memory: 128Mi}}", json!({"requests": {"cpu": "50m"}, "limits": {"cpu": "2"}})),
        ("{limits: {cpu: 1}}", json!({"requests": {"memory": "40Mi"}, "limits": {"memory": "1Gi"}})),
    ] {
        let pod = injected(pod("{}", &format!("{{resources: {of_pod}}}"))).0;
        assert_eq!([&pod["spec"]["initContainers"][0]["resources"], &sidecar(&pod)["resources"]], [&expected; 2]);
    }
}

#[test]
fn a_sidecar_leaves_most_of_the_memory_of_its_pod_to_the_application() {
    let part = |metadata: &str, limit: &str| {
        let pod = injected(pod(metadata, &format!("{{resources: {{limits: {{memory: {limit}}}}}}}"))).0;
        let variables = sidecar(&pod)["env"].as_array().unwrap().clone();
        variables.iter().find(|it| it["name"] == "ISTHMUS_POD_MEMORY_SHARE").map(|it| it["value"].clone())
    };
    assert_eq!([part("{}", "1.5Gi"), part("{}", "100M")], [Some(json!("384Mi")), Some(json!("32Mi"))]);
    assert_eq!(part("{annotations: {sidecar.istio.io/proxyMemoryLimit: 200Mi}}", "1Gi"), None);
}

#[test]
fn injecting_again_gives_the_same_result_as_injecting_the_original() {
    let spec = "{containers: [
        {name: istio-proxy, image: auto, resources: {limits: {memory: 256Mi}}},
        {name: web, image: web, livenessProbe: {grpc: {port: 90}, timeoutSeconds: 2},
         lifecycle: {preStop: {httpGet: {path: '/a$$b$(c)', port: 80}}}}]}";
    let added = json!({"name": "new", "image": "new", "readinessProbe": {"tcpSocket": {"port": 81}}});
    for native in ["true", "false"] {
        let mut original = pod(&format!("{{annotations: {{sidecar.istio.io/nativeSidecar: '{native}'}}}}"), spec);
        let mut again = injected(original.clone()).0;
        for pod in [&mut original, &mut again] {
            crate::containers::list(&mut pod["spec"], "containers").push(added.clone());
            assert!(matches!(outcome(pod, "isthmus:2"), ObjectOutcome::Injected { .. }));
        }
        assert_eq!(again, original);
        assert!(!again.to_string().contains("isthmus:1"), "{again}");
    }
}

const SCRAPE: &str = "prometheus.io/scrape";
const PORT: &str = "prometheus.io/port";
const PATH: &str = "prometheus.io/path";
const MERGE: &str = "prometheus.istio.io/merge-metrics";

/// Where the annotations send Prometheus, and what the sidecar is told to scrape.
fn scraping(pod: &Value) -> (Value, Option<&str>) {
    let annotations = &pod["metadata"]["annotations"];
    let variable = sidecar(pod)["env"].as_array().unwrap().iter().find(|it| it["name"] == "ISTHMUS_APP_METRICS");
    (json!([annotations[SCRAPE], annotations[PORT], annotations[PATH]]), variable.and_then(|it| it["value"].as_str()))
}

fn to_sidecar() -> Value {
    json!(["true", "15020", "/stats/prometheus"])
}

#[test]
fn prometheus_is_sent_to_the_sidecar_which_scrapes_the_application() {
    for (annotations, target) in [
        (&[][..], None),
        (&[(SCRAPE, "true"), (PORT, "9102")], Some(r#"{"port":9102,"path":"/metrics"}"#)),
        (&[(SCRAPE, "true")], Some(r#"{"port":80,"path":"/metrics"}"#)),
        (&[(PORT, "81"), (PATH, "a$(B)?c=d")], Some(r#"{"port":81,"path":"/a$$(B)?c=d"}"#)),
        (&[("prometheus_io_port", "81")], Some(r#"{"port":81,"path":"/metrics"}"#)),
    ] {
        let (pod, warnings) = injected(annotated(annotations));
        assert_warns(&warnings, &[]);
        assert_eq!(scraping(&pod), (to_sidecar(), target));
        assert!(pod["metadata"]["annotations"]["prometheus_io_port"].is_null());
    }
    for port in ["15020", "15008", "15090"] {
        let (pod, warnings) = injected(annotated(&[(PORT, port), (PATH, "/debug/view")]));
        assert_warns(&warnings, &["is reserved for the sidecar"]);
        assert_eq!(scraping(&pod), (to_sidecar(), None));
    }
}

#[test]
fn scrape_annotations_stay_if_the_pod_declines_or_they_cannot_be_followed() {
    for (annotation, warning) in [
        ((SCRAPE, "false"), None),
        ((MERGE, "false"), None),
        ((PORT, "15020"), None),
        ((PORT, "http"), Some("expected a port")),
        ((PORT, "0"), Some("expected a port")),
        ((PORT, "80,81"), Some("expected a port")),
        ((PATH, "/a b"), Some("expected a URL path")),
        ((PATH, "http://other.example/"), Some("expected a URL path")),
        (("prometheus.io/scheme", "https"), Some("is not supported")),
    ] {
        let original = annotated(&[(SCRAPE, "true"), (PORT, "9102"), annotation]);
        let (pod, warnings) = injected(original.clone());
        assert_warns(&warnings, warning.as_slice());
        let written = &original["metadata"]["annotations"];
        assert_eq!(scraping(&pod), (json!([written[SCRAPE], written[PORT], written[PATH]]), None), "{annotation:?}");
    }
    for (annotations, is_merged) in [(&[(PORT, "81")][..], false), (&[(PORT, "81"), (MERGE, "true")], true)] {
        let mut pod = annotated(annotations);
        inject_object(&mut pod, NamespacePolicy::Enabled, &Options { merge_metrics: false, ..Options::new("a") });
        assert_eq!((scraping(&pod).0 == to_sidecar(), scraping(&pod).1.is_some()), (is_merged, is_merged));
    }
}

#[test]
fn without_a_port_annotation_the_only_port_of_the_pod_is_scraped() {
    let with_ports = |ports: Value| {
        let mut pod = annotated(&[(SCRAPE, "true")]);
        pod["spec"]["containers"][0]["ports"] = ports;
        injected(pod)
    };
    let (pod, _) = with_ports(json!([{"containerPort": 81}, {"containerPort": 53, "protocol": "UDP"}]));
    assert_eq!(scraping(&pod).1, Some(r#"{"port":81,"path":"/metrics"}"#));
    let (pod, warnings) = with_ports(json!([{"containerPort": 81}, {"containerPort": 82}]));
    assert_warns(&warnings, &["several ports"]);
    assert_eq!(scraping(&pod), (json!(["true", null, null]), None));
}

#[test]
fn injecting_again_keeps_the_scrape_target_and_follows_edits() {
    let mut pod = injected(annotated(&[(PORT, "81"), (PATH, "/own")])).0;
    outcome(&mut pod, "isthmus:2");
    assert_eq!(scraping(&pod), (to_sidecar(), Some(r#"{"port":81,"path":"/own"}"#)));
    pod["metadata"]["annotations"][PORT] = json!("82");
    outcome(&mut pod, "isthmus:2");
    assert_eq!(scraping(&pod), (to_sidecar(), Some(r#"{"port":82,"path":"/own"}"#)));
    pod["metadata"]["annotations"][MERGE] = json!("false");
    outcome(&mut pod, "isthmus:2");
    assert_eq!(scraping(&pod), (json!([null, "82", "/own"]), None));
}

/// Builds a pod whose only container has one additional field, such as a probe.
fn with_member(container: &str, member: &str) -> Value {
    serde_saphyr::from_str(&format!("{{kind: Pod, metadata: {{}}, spec: {{containers: [{{{container}, {member}}}]}}}}"))
        .unwrap()
}

#[test]
fn the_sidecar_gets_the_tls_mode_and_the_protocol_of_probes() {
    for (member, expected) in [
        ("livenessProbe: {grpc: {port: 8443, mode: TLS}}", r#""mode":"TLS""#),
        ("readinessProbe: {httpGet: {port: 80, protocol: HTTP2}, periodSeconds: 1}", r#""protocol":"HTTP2""#),
        ("lifecycle: {preStop: {httpGet: {port: 80, protocol: HTTP2}}}", r#""protocol":"HTTP2""#),
    ] {
        let (pod, warnings) = injected(with_member("name: app, image: app", member));
        assert_warns(&warnings, &[]);
        let pod = serde_json::from_value(pod).unwrap();
        let probes = crate::sidecar_variable(&pod, crate::names::PROBES_VARIABLE).unwrap();
        assert!(probes.contains(expected), "{member}: {probes}");
    }
}

#[test]
fn a_probe_that_is_not_fully_understood_stays_as_it_is_with_a_warning() {
    for (member, field) in [
        ("livenessProbe: {grpc: {port: 1, mode: Mutual}}", "livenessProbe.grpc.mode"),
        ("livenessProbe: {grpc: {port: 1, authority: a}}", "livenessProbe.grpc.authority"),
        ("startupProbe: {tcpSocket: {port: 1, send: ping}}", "startupProbe.tcpSocket.send"),
        ("readinessProbe: {httpGet: {port: 1, protocol: HTTP3}}", "readinessProbe.httpGet.protocol"),
        ("readinessProbe: {httpGet: {port: 1, protocol: HTTP2, scheme: HTTPS}}", "readinessProbe.httpGet.protocol"),
        ("readinessProbe: {httpGet: {port: 1, httpHeaders: [{name: a, value: '', from: b}]}}", "httpGet.httpHeaders"),
        ("readinessProbe: {httpGet: {port: 1}, expectedStatus: 401}", "readinessProbe.expectedStatus"),
        ("lifecycle: {preStop: {httpGet: {port: 1, method: POST}}}", "lifecycle.preStop.httpGet.method"),
    ] {
        let written = with_member("name: app, image: app", member);
        let (pod, warnings) = injected(written.clone());
        assert_eq!(pod["spec"]["containers"], written["spec"]["containers"]);
        assert_warns(&warnings, &[field]);
    }
}

#[test]
fn a_gateway_keeps_all_fields_of_its_probes() {
    let mut pod = with_member("name: istio-proxy, image: auto", "livenessProbe: {httpGet: {port: 1, method: HEAD}}");
    let written = pod["spec"]["containers"][0]["livenessProbe"].clone();
    assert!(matches!(outcome(&mut pod, "isthmus:1"), ObjectOutcome::Injected { .. }));
    assert_eq!(pod["spec"]["containers"][0]["livenessProbe"], written);
}
