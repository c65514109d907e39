//! What the owner of one namespace can do to a cluster, by mistake or on purpose.

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, step};
use serde_json::{Value, json};

const ONE_CLUSTER: &str = "{name: test, clusters: [{name: east}]}";
const IMAGE: &str = concat!("isthmus:", env!("CARGO_PKG_VERSION"));
const ANALYZE: &str = "hubctl analyze --cluster east";

#[tokio::test]
async fn quick_mistakes_are_rejected_and_a_stored_one_harms_nobody() {
    let scenario = &KindScenario::up(ONE_CLUSTER, KindOptions { no_install: true, ..KindOptions::default() }).await;
    let install =
        "hubctl install --context kind-east -y --set profile=minimal --set values.global.multiCluster.clusterName=east";
    scenario.sh(&format!("{install}; hubctl verify-install --context kind-east")).await;
    scenario.kubectl_apply("east", include_str!("tenants.yaml")).await;
    mistakes_are_rejected_when_they_are_applied(scenario).await;
    the_agent_writes_only_what_is_its_own(scenario).await;
    pods_have_mtls_without_a_service_or_our_label(scenario).await;
    a_route_does_not_reach_the_callers_sidecar(scenario).await;
    mistakes_made_while_the_agents_are_away_harm_nobody(scenario).await;
    an_upgrade_of_the_crds_spares_stored_mistakes(scenario).await;
}

/// An ALLOW policy for the pods `pay`. `field` is `paths`, or a misspelling.
pub(crate) fn policy(field: &str) -> String {
    let spec =
        json!({"selector": {"matchLabels": {"app": "pay"}}, "rules": [{"to": [{"operation": {field: ["/open"]}}]}]});
    object("security.istio.io/v1", "AuthorizationPolicy", &spec)
}

fn route(host: &str, timeout: &str) -> String {
    let spec = json!({"hosts": ["pay"], "http": [{"route": [{"destination": {"host": host}}], "timeout": timeout}]});
    object("networking.istio.io/v1beta1", "VirtualService", &spec)
}

fn rule_with_two_secrets() -> String {
    let tls = json!({"mode": "MUTUAL", "credentialName": "db-client,db-ca"});
    object(
        "networking.istio.io/v1",
        "DestinationRule",
        &json!({"host": "db.example.com", "trafficPolicy": {"tls": tls}}),
    )
}

fn object(api_version: &str, kind: &str, spec: &Value) -> String {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, "spec": spec}).to_string()
}

/// Applies an object with the rights of the role `edit` in `shop`. Warnings are a part of the output.
fn apply(object: &str) -> String {
    format!("east -n shop --as owner apply -f - 2>&1 <<'END'\n{object}\nEND")
}

async fn refusal(scenario: &KindScenario, script: &str) -> String {
    let output = scenario.sh(&format!("if {{ {script}\n}} 2>&1; then echo IT PASSED; fi")).await;
    assert!(!output.contains("IT PASSED"), "{script}\n{output}");
    output
}

async fn start_pods(scenario: &KindScenario, pods: &[(&str, &str)]) {
    for (name, app) in pods {
        let command = ["isthmus-playground", "echo", "--port", "http=http:0.0.0.0:9080"];
        let spec = json!({"securityContext": {"runAsUser": 1000}, "terminationGracePeriodSeconds": 1,
            "containers": [{"name": "app", "image": IMAGE, "command": command}]});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": app}}, "spec": spec});
        scenario.until(&apply(&pod.to_string()), "created").await;
    }
    scenario.sh("east -n shop wait --for=condition=Ready pods --all --timeout=180s").await;
}

fn call(host: &str, path: &str) -> String {
    format!("east -n shop exec client -c app -- curl -sS -m 10 -w ' status %{{http_code}}' http://{host}:9080{path}")
}

fn address(pod: &str) -> String {
    format!("$(east -n shop get pod {pod} -o 'jsonpath={{.status.podIP}}')")
}

async fn mistakes_are_rejected_when_they_are_applied(scenario: &KindScenario) {
    step("admission");
    scenario.until(&apply(&policy("paths")), "created").await;
    assert!(refusal(scenario, &apply(&policy("path"))).await.contains("spec.rules[0].to[0].operation.path"));
    for (object, field) in
        [(route("pay", "banana"), "spec.http[0].timeout"), (rule_with_two_secrets(), "credentialName")]
    {
        let why = refusal(scenario, &apply(&object)).await;
        assert!(why.contains(field) && why.contains("hint: "), "{why}");
    }
    assert!(refusal(scenario, "east -n shop label service pay isthmus.dev/globl=true").await.contains("hint: "));
    let warned = scenario.sh(&apply(&route("pya", "1s"))).await;
    assert!(warned.contains("Warning: VirtualService shop/a [IST0101]") && warned.contains("created"), "{warned}");
    let findings = r#"-o 'jsonpath={.status.conditions[?(@.type=="Findings")].reason}'"#;
    scenario.until(&format!("east -n shop get vs a {findings}"), "IST0101").await;
    scenario.sh("east -n shop --as owner delete vs a").await;
    let idle = json!({"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": {"name": "idle"},
        "spec": {"selector": {"matchLabels": {"app": "pya"}}}});
    scenario.sh(&apply(&idle.to_string())).await;
    scenario.until(&format!("east -n shop get ap idle {findings}"), "IST0127").await;
    scenario.sh("east -n shop delete ap idle").await;

    step("no warning about an object of the same file");
    let pair = |number| {
        let name = format!("pair-{number}");
        let version = "networking.istio.io/v1";
        let host = format!("{name}.example.com");
        let object =
            |kind, spec| json!({"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec});
        let port = json!({"number": 80, "name": "http", "protocol": "HTTP"});
        let route = json!([{"route": [{"destination": {"host": host, "subset": "all"}}]}]);
        [
            object("ServiceEntry", json!({"hosts": [host], "ports": [port], "resolution": "DNS"})),
            object("DestinationRule", json!({"host": host, "subsets": [{"name": "all"}]})),
            object("VirtualService", json!({"hosts": [host], "http": route})),
        ]
    };
    let file = json!({"apiVersion": "v1", "kind": "List", "items": Vec::from_iter((0..10).flat_map(pair))}).to_string();
    let applied = scenario.sh(&apply(&file)).await;
    assert!(applied.contains("created") && !applied.contains("Warning"), "{applied}");
    scenario.sh(&format!("echo '{file}' | east -n shop delete -f -")).await;

    step("CRDs and roles");
    assert!(scenario.sh("east explain authorizationpolicy.spec.rules.to.operation").await.contains("notPaths"));
    let table = scenario.until("east -n shop --as owner get ap", "True").await;
    assert!(table.contains("PROGRAMMED") && table.contains("FINDINGS"), "{table}");
    for forbidden in ["-n default create vs", "-n shop create serviceimports", "-n shop patch ap --subresource status"]
    {
        refusal(scenario, &format!("east --as owner auth can-i {forbidden}")).await;
    }
    scenario.sh(ANALYZE).await;
    let export =
        json!({"apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceExport", "metadata": {"name": "pya"}});
    scenario.sh(&apply(&export.to_string())).await;
    scenario.until("east -n shop get svcex pya", "False").await;
    assert!(refusal(scenario, ANALYZE).await.contains("[ISM0012] (ServiceExport shop/pya)"));
    scenario.sh("east -n shop delete svcex pya").await;
}

async fn only_a_global_service_gets_endpoints_from(scenario: &KindScenario, agent: &str, mut slice: Value) {
    let create = |slice: &Value| format!("{agent} -n shop create --dry-run=server -f - <<'END'\n{slice}\nEND");
    slice["metadata"]["name"] = json!("pay.isthmus-failover-ipv4-0");
    let why = refusal(scenario, &create(&slice)).await;
    assert!(why.contains("only to a Service with the label isthmus.dev/global=true"), "{why}");

    scenario.sh("east -n shop label service pay isthmus.dev/global=true").await;
    scenario.until(&create(&slice), "created").await;

    // With the label, only one admission policy denies the name. Of two, the API server would report either.
    let mut renamed = slice.clone();
    for name in ["a", "pay-x2x4q", "other.isthmus-failover-ipv4-0"] {
        renamed["metadata"]["name"] = json!(name);
        let why = refusal(scenario, &create(&renamed)).await;
        assert!(why.contains("that it derives from imports"), "{name}: {why}");
    }

    // An agent of 0.6.0 names the slice after the derived Service.
    renamed["metadata"]["name"] = json!("derived-a-global.failover-ipv4-0");
    scenario.sh(&create(&renamed)).await;
    scenario.sh("east -n shop label service pay isthmus.dev/global-").await;

    for mut slice in [slice, renamed] {
        slice["metadata"]["labels"]["multicluster.kubernetes.io/source-cluster"] = json!("west");
        let why = refusal(scenario, &create(&slice)).await;
        assert!(why.contains("that it derives from imports"), "{why}");
    }
}

async fn the_agent_writes_only_what_is_its_own(scenario: &KindScenario) {
    step("the agent's rights");
    let agent = "east --as system:serviceaccount:isthmus-system:agent";
    let own = "app.kubernetes.io/managed-by";
    let slice = json!({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4", "endpoints": [],
        "metadata": {"name": "a", "labels": {own: "isthmus-agent", "kubernetes.io/service-name": "pay"}}});
    for command in [
        format!("-n shop label service pay {own}=isthmus-agent"),
        "-n shop delete service pay".to_owned(),
        "-n default delete endpointslice kubernetes".to_owned(),
        "-n shop create service clusterip derived-a --tcp 80".to_owned(),
    ] {
        let why = refusal(scenario, &format!("{agent} {command}")).await;
        assert!(why.contains("that it derives from imports"), "{why}");
    }
    only_a_global_service_gets_endpoints_from(scenario, agent, slice).await;
    for verb in ["create", "update", "patch", "delete"] {
        refusal(scenario, &format!("{agent} -n istio-system auth can-i {verb} configmap/istio")).await;
    }
    assert!(refusal(scenario, &format!("{agent} -n istio-system create configmap istio")).await.contains("forbidden"));
}

async fn pods_have_mtls_without_a_service_or_our_label(scenario: &KindScenario) {
    step("pods under STRICT");
    start_pods(scenario, &[("client", "client"), ("worker", "worker"), ("original", "pay")]).await;
    scenario.until(&call(&address("worker"), "/"), "/ns/shop/sa/default").await;
    scenario
        .sh(&format!("east -n shop debug original --copy-to=copy --container=app --image={IMAGE} --profile=baseline"))
        .await;
    scenario.sh("east -n shop wait --for=condition=Ready pod/copy --timeout=180s").await;
    scenario.sh("east -n shop label pod copy app=pay; east -n shop delete pod original").await;
    scenario.until(&call("pay", "/open"), "/ns/shop/sa/default").await;
}

async fn a_route_does_not_reach_the_callers_sidecar(scenario: &KindScenario) {
    step("a route to the caller's own sidecar");
    let entry = json!({"hosts": ["local.test"], "resolution": "STATIC", "endpoints": [{"address": "127.0.0.1"}],
        "ports": [{"number": 80, "name": "http", "protocol": "HTTP", "targetPort": 15020}]});
    let route = json!({"hosts": ["pay"],
        "http": [{"rewrite": {"uri": "/quitquitquit"}, "route": [{"destination": {"host": "local.test"}}]}]});
    for (kind, spec) in [("ServiceEntry", entry), ("VirtualService", route)] {
        scenario.sh(&apply(&object("networking.istio.io/v1", kind, &spec))).await;
    }
    scenario.until(&format!("{} -d order=1", call("pay", "/open")), "status 503").await;
    let log = scenario.sh("east -n shop logs client -c isthmus-sidecar").await;
    assert!(!log.contains("draining"), "{log}");
    scenario.sh("east -n shop delete vs,serviceentry a").await;
    scenario.until(&call("pay", "/open"), "status 200").await;
}

async fn mistakes_made_while_the_agents_are_away_harm_nobody(scenario: &KindScenario) {
    step("the agents are away");
    let lax_crd = "multicluster-tests/tests/kind/lax_crd.yaml";
    scenario.sh(&format!("east apply --server-side --field-manager hubctl -f {lax_crd}")).await;
    let agents = "east -n isthmus-system scale deployment agent --replicas";
    scenario.sh(&format!("{agents}=0")).await;
    scenario
        .until("east -n isthmus-system get pods -l app.kubernetes.io/name=isthmus-agent 2>&1", "No resources")
        .await;
    let first_call = scenario.sh(&call("reports", "/open")).await;
    assert!(first_call.contains("/ns/shop/sa/default") && first_call.ends_with("status 200"), "{first_call}");
    scenario.until(&apply(&policy("path")), "configured").await;
    scenario.sh(&apply(&rule_with_two_secrets())).await;
    let deep = (0..200).fold(json!({}), |inner, _| json!({"f:a": inner}));
    let entry = json!({"manager": "a", "operation": "Update", "apiVersion": "v1", "time": "9999-12-31T23:59:59Z",
        "fieldsType": "FieldsV1", "fieldsV1": deep});
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "deep", "managedFields": [entry]},
        "spec": {"ports": [{"name": "http", "port": 80}]}});
    scenario
        .sh(&format!("east --as owner create --raw /api/v1/namespaces/shop/services -f - <<'END'\n{service}\nEND"))
        .await;

    step("new agents");
    scenario.sh(&format!("{agents}=2; east -n isthmus-system rollout status deployment/agent --timeout=120s")).await;
    start_pods(scenario, &[("selected", "pay"), ("other", "other")]).await;
    assert_last_valid_version_is_in_force(scenario).await;
    let found = refusal(scenario, ANALYZE).await;
    assert!(found.contains("[ISM0011] (AuthorizationPolicy shop/a) spec.rules[0].to[0].operation.path"), "{found}");
    let labelled = scenario.sh("east -n shop --as owner label ap a team=shop 2>&1").await;
    assert!(labelled.contains("Warning: ") && labelled.contains("labeled"), "{labelled}");

    step("without a stored version");
    scenario.sh(&format!("{agents}=0")).await;
    scenario
        .until("east -n isthmus-system get pods -l app.kubernetes.io/name=isthmus-agent 2>&1", "No resources")
        .await;
    scenario.sh("east -n isthmus-system delete $(east -n isthmus-system get secrets -o name | grep last-valid)").await;
    scenario.sh(&format!("{agents}=2; east -n isthmus-system rollout status deployment/agent --timeout=120s")).await;
    start_pods(scenario, &[("closed", "pay"), ("unaffected", "other")]).await;
    scenario.until(&call(&address("unaffected"), "/"), "status 200").await;
    scenario.until(&call(&address("closed"), "/open"), "status 403").await;
    assert_last_valid_version_is_in_force(scenario).await;
}

async fn assert_last_valid_version_is_in_force(scenario: &KindScenario) {
    scenario.until(&call(&address("other"), "/"), "status 200").await;
    scenario.until(&call(&address("selected"), "/open"), "status 200").await;
    assert!(scenario.sh(&call(&address("selected"), "/closed")).await.ends_with("status 403"));
}

async fn an_upgrade_of_the_crds_spares_stored_mistakes(scenario: &KindScenario) {
    step("an upgrade");
    let upgrade = format!("hubctl install --context kind-east -y --image {IMAGE} 2>&1");
    let output = scenario.sh(&upgrade).await;
    assert!(output.contains("shop/a: spec.rules[0].to[0].operation.path"), "{output}");
    assert!(scenario.sh("east -n shop get ap a -o 'jsonpath={.spec}'").await.contains(r#""path":["/open"]"#));
    scenario.until("east explain authorizationpolicy.spec.rules.to.operation", "notPaths").await;
    scenario.sh(&apply(&policy("paths"))).await;
    assert!(refusal(scenario, &apply(&policy("path"))).await.contains("hint: "), "the webhook rejects it");
    scenario.sh("east -n shop --as owner delete dr a").await;
    scenario.until(&call(&address("closed"), "/open"), "status 200").await;
    scenario.sh(&upgrade).await;
    scenario.until(&format!("{{ {}\n}} || true", apply(&policy("path"))), "strict decoding error").await;
    scenario.sh(ANALYZE).await;
}
