use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::compile::compiled::Compiled;
use crate::compile::istio::security::tests::mesh_info;
use crate::resolve::input::Input;
use crate::resolve::local;

const PROVIDERS: &str = "extensionProviders: [\
    {name: otel, opentelemetry: {service: otel.tools.svc.clusterset.local, port: 4317}},\
    {name: zipkin, zipkin: {service: zipkin.tools, port: 9411}},\
    {name: file, envoyFileAccessLog: {path: /var/log/access}},\
    {name: dog, datadog: {service: dog.tools, port: 8126}}]";
const WEB: &str = "selector: {matchLabels: {app: web}}";

/// The pods `shop/web`, `shop/db` and `bank/web`, MeshConfig with [`PROVIDERS`] and `mesh`, and Telemetry objects given
/// as `namespace/name` and fields of the spec.
fn compile(mesh: &str, objects: &[(&str, &str)]) -> Compiled {
    let mut documents = vec![json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "istio", "namespace": "istio-system"}, "data": {"mesh": format!("{PROVIDERS}\n{mesh}")}})];
    for (namespace, app) in [("shop", "web"), ("shop", "db"), ("bank", "web")] {
        documents
            .push(json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": app, "namespace": namespace},
            "spec": {"ports": [{"name": "http", "port": 80}]}}));
        documents.push(json!({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
            "metadata": {"name": app, "namespace": namespace, "labels": {"kubernetes.io/service-name": app},
                "annotations": {"isthmus.dev/meshed": "true", "isthmus.dev/pod-labels": format!("app={app}")}},
            "endpoints": [{"addresses": [format!("127.1.1.{}", documents.len())], "targetRef": {"kind": "Pod", "name": app}}],
            "ports": [{"name": "http", "port": 8080}]}));
    }
    for (key, spec) in objects {
        let (namespace, name) = key.split_once('/').unwrap();
        let spec: Value = serde_saphyr::from_str(&format!("{{{spec}}}")).unwrap();
        documents.push(json!({"apiVersion": "telemetry.istio.io/v1alpha1", "kind": "Telemetry",
            "metadata": {"name": name, "namespace": namespace}, "spec": spec}));
    }
    let text: String = documents.iter().map(|document| format!("---\n{document}\n")).collect();
    let mut manifests = federation_crds::parse_manifests(&text, "test").unwrap_or_else(|errors| panic!("{errors}"));
    let mesh = mesh_info();
    let local = local::build(&crate::Inventory::from_manifests(manifests.clone()), &mesh.trust_domain);
    assert_eq!(local.workloads.len(), 3);
    let run =
        |manifests: &[_]| crate::compile(&Input { manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() });
    let compiled = run(&manifests);
    manifests.reverse();
    assert_eq!(run(&manifests), compiled, "the order matters");
    compiled
}

/// The telemetry of a pod as its proxy receives it.
fn of(compiled: &Compiled, pod: &str) -> Value {
    json!(compiled.workloads.get(pod))["telemetry"].take()
}

fn findings(compiled: &Compiled) -> Vec<String> {
    let own = compiled.findings.iter().filter(|finding| finding.object.kind == "Telemetry");
    own.map(|it| format!("{} {} {}", it.code, it.object.name, it.path).trim_end().to_owned()).collect()
}

#[test]
fn settings_that_change_nothing_leave_the_document_unchanged() {
    let mesh = "accessLogFile: /dev/stdout\naccessLogEncoding: JSON\nenableTracing: true\n\
        defaultProviders: {metrics: [prometheus]}\ndefaultConfig: {tracing: {sampling: 100}}";
    let root = ("istio-system/a", "accessLogging: [{providers: [{name: envoy}]}], metrics: [{}], tracing: [{}]");
    assert_eq!(compile("", &[]).workloads, BTreeMap::new());
    assert_eq!(compile(mesh, &[root]).workloads, BTreeMap::new());
}

#[test]
fn tracing_inherits_each_field_from_the_mesh_and_the_namespace() {
    let mesh = "defaultProviders: {tracing: [otel]}\n\
        defaultConfig: {tracing: {sampling: 5, custom_tags: {zone: {literal: {value: a}}}}}";
    let web = format!(
        "{WEB}, tracing: [{{match: {{mode: SERVER}}, providers: [{{name: zipkin}}], disableSpanReporting: false}}]"
    );
    let compiled = compile(
        mesh,
        &[
            ("istio-system/a", "tracing: [{disableSpanReporting: true, enableIstioTags: false}]"),
            ("shop/a", "tracing: [{randomSamplingPercentage: 0.01, customTags: {user: {header: {name: X-User}}}}]"),
            ("shop/b", &web),
        ],
    );
    let check = |pod, mode: &str, expected: Value| {
        let it = &of(&compiled, pod)[mode]["tracing"];
        let fields = ["sampled_per_million", "disable_span_reporting", "custom_tags"].map(|field| &it[field]);
        assert_eq!(json!([it["provider"]["name"], fields]), expected, "{pod} {mode}");
        assert_eq!(it["disable_istio_tags"], true);
    };
    let user = json!({"user": {"header": {"name": "x-user"}}});
    check("bank/web", "server", json!(["otel", [50_000, true, {"zone": {"literal": "a"}}]]));
    check("shop/db", "server", json!(["otel", [100, true, user]]));
    check("shop/web", "client", json!(["otel", [100, true, user]]));
    check("shop/web", "server", json!(["zipkin", [100, null, user]]));
    assert_eq!(findings(&compiled), [""; 0]);
}

#[test]
fn a_zipkin_address_enables_tracing_at_one_percent_unless_tracing_is_disabled() {
    let address = "defaultConfig: {tracing: {zipkin: {address: 'zipkin.istio-system:9411'}}}";
    let tracing = of(&compile(address, &[]), "shop/web")["client"]["tracing"].take();
    assert_eq!(json!([tracing["sampled_per_million"], tracing["provider"]["context"]]), json!([10_000, "b3"]));
    assert_eq!(of(&compile(&format!("{address}\nenableTracing: false"), &[]), "shop/web"), Value::Null);
}

#[test]
fn access_logs_follow_providers_modes_and_filters() {
    let default = Value::Null;
    let off = json!([]);
    let errors = json!([{"output": "stdout", "format": "default", "filter": "response.code >= 400"}]);
    let file = json!([{"output": {"file": "/var/log/access"}, "format": "default"}]);
    let text = json!([{"output": "stderr", "format": {"text": "%DURATION%"}}]);
    let filter = "{filter: {expression: 'response.code >= 400'}}";
    // MeshConfig, the rules of the mesh and of the namespace, and the logs of the client and of the server.
    let cases = [
        ("accessLogFile: ''", "", "", [&off, &off]),
        ("accessLogFile: /dev/stderr\naccessLogFormat: \"%DURATION%\\n\"", "", "", [&text, &text]),
        ("defaultProviders: {accessLogging: [file]}", "", "{match: {mode: CLIENT}, disabled: true}", [&off, &file]),
        ("accessLogFile: ''", "", "{providers: [{name: envoy}]}", [&default, &default]),
        ("", "{disabled: true}", "", [&off, &off]),
        ("", "{disabled: true}", "{match: {mode: SERVER}, disabled: false}", [&off, &default]),
        ("", filter, "{disabled: false}", [&errors, &errors]),
        ("", filter, "{match: {mode: CLIENT}, providers: [{name: file}]}", [&file, &errors]),
        ("", "{match: {mode: SERVER}, providers: [{name: envoy}]}", "", [&off, &default]),
        ("", "{match: {mode: SERVER}, providers: [{name: envoy}], disabled: true}", "", [&default, &off]),
        ("accessLogFile: /dev/stdout", "{match: {mode: SERVER}, providers: [{name: file}]}", "", [&default, &file]),
        ("", filter, "{providers: [{name: stackdriver}]}", [&errors, &errors]),
        ("", filter, "{filter: {expression: 'moon.full'}}", [&default, &default]),
    ];
    for (mesh, root, namespace, expected) in cases {
        let root = format!("accessLogging: [{root}]");
        let namespace = format!("accessLogging: [{namespace}]");
        let telemetry = of(&compile(mesh, &[("istio-system/a", &root), ("shop/a", &namespace)]), "shop/web");
        let found = ["client", "server"].map(|mode| &telemetry[mode]["access_logs"]);
        assert_eq!(found, expected, "{mesh}; {root}; {namespace}");
    }
}

#[test]
fn later_metric_overrides_win() {
    let root = "metrics: [{providers: [{name: prometheus}], overrides: [{disabled: true}, {match: {metric: REQUEST_COUNT}, \
        tagOverrides: {a: {value: request.host}, b: {value: request.host}, source_app: {operation: REMOVE}}}]}]";
    let namespace = "metrics: [{overrides: [{match: {metric: REQUEST_COUNT, mode: SERVER}, disabled: false, \
        tagOverrides: {a: {operation: REMOVE}, http.method: {value: request.method}}}]}]";
    let telemetry = of(&compile("", &[("istio-system/a", root), ("shop/a", namespace)]), "shop/db");
    let upsert = json!([{"name": "b", "value": "request.host"}, {"name": "http_method", "value": "request.method"}]);
    let expected = json!({"metric": "request-count", "remove": ["a", "source_app"], "upsert": upsert});
    assert_eq!(telemetry["server"]["metrics"][0], expected);
    assert_eq!(telemetry["client"]["metrics"][0], json!({"metric": "request-count", "disabled": true}));
    assert_eq!(telemetry["server"]["metrics"][9], json!({"metric": "grpc-response-messages", "disabled": true}));
}

#[test]
fn selectors_and_targets_stay_in_their_namespace() {
    let off = "accessLogging: [{disabled: true}]";
    let configured = |key, target: &str| {
        compile("", &[(key, &format!("{target}, {off}"))]).workloads.into_keys().collect::<Vec<_>>()
    };
    assert_eq!(configured("shop/a", WEB), ["shop/web"]);
    assert_eq!(configured("shop/a", "targetRefs: [{kind: Service, name: db}]"), ["shop/db"]);
    assert_eq!(configured("istio-system/a", WEB), [""; 0]);
}

#[test]
fn only_the_root_namespace_reads_private_environment_variables() {
    let spec = "tracing: [{providers: [{name: otel}], customTags: {a: {environment: {name: POD_NAME}}, \
        b: {environment: {name: TOKEN, defaultValue: none}}, c: {formatter: {value: 'x%ENVIRONMENT(TOKEN)%'}}}}]";
    let tags = |compiled: &Compiled| of(compiled, "shop/web")["client"]["tracing"]["custom_tags"].take();
    let compiled = compile("", &[("shop/a", spec)]);
    assert_eq!(tags(&compiled), json!({"a": {"environment": {"name": "POD_NAME"}}, "b": {"literal": "none"}}));
    assert_eq!(findings(&compiled).len(), 2);
    let compiled = compile("", &[("istio-system/a", spec)]);
    assert_eq!(tags(&compiled)["b"], json!({"environment": {"name": "TOKEN", "default": "none"}}));
}

#[test]
fn of_conflicting_objects_the_first_applies() {
    let off = "accessLogging: [{disabled: true}]";
    let on = "accessLogging: [{}]";
    let web_on = format!("{WEB}, {on}");
    let web_off = format!("{WEB}, {off}");
    let compiled = compile("", &[("shop/a", off), ("shop/b", on), ("shop/c", &web_on), ("shop/d", &web_off)]);
    assert_eq!(findings(&compiled), ["IST0160 b", "IST0159 d"]);
    assert_eq!(compiled.workloads.into_keys().collect::<Vec<_>>(), ["shop/db"]);
}

#[test]
fn whatever_has_no_effect_is_a_finding() {
    let label = |tag: &str| format!("metrics: [{{overrides: [{{tagOverrides: {{{tag}}}}}]}}]");
    let cases = [
        ("tracing: [{providers: [{name: missing}]}]", "IST0101 a spec.tracing[0].providers[0].name"),
        ("tracing: [{providers: [{name: dog}]}]", "ISM0013 a spec.tracing[0].providers[0].name"),
        ("tracing: [{useRequestIdForTraceSampling: true}]", "ISM0001 a spec.tracing[0].useRequestIdForTraceSampling"),
        ("accessLogging: [{providers: [{name: otel}]}]", "ISM0013 a spec.accessLogging[0].providers[0].name"),
        ("accessLogging: [{filter: {expression: response.code}}]", "ISM0014 a spec.accessLogging[0].filter.expression"),
        ("metrics: [{reportingInterval: 5s}]", "ISM0001 a spec.metrics[0].reportingInterval"),
        (
            "metrics: [{providers: [{name: stackdriver}], overrides: [{disabled: true}]}]",
            "ISM0013 a spec.metrics[0].providers[0].name",
        ),
        (
            "metrics: [{overrides: [{match: {customMetric: a}, disabled: true}]}]",
            "ISM0001 a spec.metrics[0].overrides[0].match.customMetric",
        ),
        (&label("le: {value: '1'}"), "ISM0001 a spec.metrics[0].overrides[0].tagOverrides[\"le\"]"),
        (&label("a: {value: request.headers.cookie}"), "ISM0001 a spec.metrics[0].overrides[0].tagOverrides[\"a\"]"),
        (
            "tracing: [{customTags: {a: {formatter: {value: '%REQ(Authorization)%'}}}}]",
            "ISM0001 a spec.tracing[0].customTags[\"a\"]",
        ),
        (&label("a: {value: production}"), "ISM0014 a spec.metrics[0].overrides[0].tagOverrides[\"a\"].value"),
    ];
    for (spec, expected) in cases {
        let compiled = compile("", &[("shop/a", spec)]);
        assert_eq!(findings(&compiled), [expected]);
        assert_eq!(compiled.workloads, BTreeMap::new(), "{spec}");
    }
}

#[test]
fn the_regular_expressions_of_a_namespace_are_limited_without_affecting_others() {
    let eight = ["request.id.matches ('a')"; 8].join(" || ");
    let tags: Vec<_> = (1..=9).map(|at| format!("t{at}: {{formatter: {{value: \"%CEL({eight})%\"}}}}")).collect();
    let greedy = format!("tracing: [{{providers: [{{name: otel}}], customTags: {{{}}}}}]", tags.join(", "));
    let filter = |expression| format!("{WEB}, accessLogging: [{{filter: {{expression: \"{expression}\"}}}}]");
    let with_pattern = filter("request.id.matches('b')");
    let without = filter("request.id == 'matches'");
    let objects = [("shop/a", &greedy), ("shop/b", &with_pattern), ("bank/c", &with_pattern)];
    let compiled = compile("", &objects.map(|(key, spec)| (key, spec.as_str())));
    let expected =
        ["ISM0014 a spec.tracing[0].customTags[\"t9\"]", "ISM0014 b spec.accessLogging[0].filter.expression"];
    assert_eq!(findings(&compiled), expected);
    assert!(of(&compiled, "bank/web").to_string().contains("matches('b')"));
    assert_eq!(findings(&compile("", &[("shop/a", &greedy), ("shop/b", &without)])), expected[..1]);
}
