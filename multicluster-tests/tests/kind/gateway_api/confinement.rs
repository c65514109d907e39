//! What the agent may not do while it deploys the Gateway `shop/web`.

use multicluster_tests::{KindScenario, step};
use serde_json::{Value, json};

use super::operations::assert_tools_fail_with;

const AGENT: &str = "east --as system:serviceaccount:isthmus-system:agent";
const DENIED: &str = "unprivileged objects of Gateways";

pub(super) async fn assert_only_gateways_can_be_written(scenario: &KindScenario) {
    step("the agent has no rights in other namespaces, and can write only what a gateway needs");
    for request in ["-n isthmus-hub get secrets", "-n default delete deployment web --dry-run=server"] {
        scenario.assert_fails(&format!("{AGENT} {request}"), &["cannot list", "cannot delete"]).await;
    }

    let pod = |fields: Value| json!({"spec": {"template": {"spec": fields}}});
    let container = |field: &str, value: Value| pod(json!({"containers": [{"name": "isthmus-gateway", field: value}]}));
    let volume =
        |source: Value| pod(json!({"volumes": [{"name": "isthmus-token", "projected": {"sources": [source]}}]}));
    let role = json!({"metadata": {"annotations": {"cloud.example/role": "admin"}}});
    let patched =
        |kind: &str, patch: &Value| format!("{AGENT} -n shop patch {kind} web-isthmus --dry-run=server -p '{patch}'");

    scenario.sh(&patched("deployment", &container("resources", json!({"limits": {"cpu": "3"}})))).await;
    let longer_hook = container("lifecycle", json!({"preStop": {"exec": {"command": ["sleep", "180"]}}}));
    scenario.sh(&patched("deployment", &longer_hook)).await;

    for patch in [
        pod(json!({"hostPID": true})),
        pod(json!({"automountServiceAccountToken": true})),
        pod(json!({"automountServiceAccountToken": null})),
        pod(json!({"serviceAccountName": "default"})),
        pod(json!({"securityContext": {"supplementalGroups": [0]}})),
        pod(json!({"initContainers": [{"name": "other", "image": "other"}]})),
        container("image", json!("other")),
        container("command", json!(["sh"])),
        container("command", Value::Null),
        container("livenessProbe", json!({"exec": {"command": ["sh"]}})),
        container("env", json!([{"name": "LD_PRELOAD", "value": "/etc/isthmus/a"}])),
        container("lifecycle", json!({"preStop": {"exec": {"command": ["sh", "5"]}}})),
        container("lifecycle", json!({"preStop": {"exec": {"command": ["sleep", "5", "6"]}}})),
        container("lifecycle", json!({"postStart": {"exec": {"command": ["sh"]}}})),
        container("envFrom", json!([{"secretRef": {"name": "web"}}])),
        container("securityContext", json!({"runAsUser": 0})),
        container("volumeMounts", json!([{"name": "isthmus-proxy", "mountPath": "/usr/local/bin"}])),
        volume(json!({"serviceAccountToken": {"path": "token"}})),
        volume(json!({"secret": {"name": "web"}})),
        json!({"spec": {"template": role}}),
    ] {
        scenario.assert_fails(&patched("deployment", &patch), &[DENIED]).await;
    }
    scenario.assert_fails(&patched("serviceaccount", &role), &[DENIED]).await;
    scenario.assert_fails(&patched("service", &json!({"spec": {"externalIPs": ["192.0.2.1"]}})), &[DENIED]).await;
}

const FOREIGN_CERTIFICATE: &str = "
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: shop, namespace: default}
spec:
  from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: shop}]
  to: [{group: '', kind: Secret}]
";

pub(super) async fn grant_a_forbidden_secret(scenario: &KindScenario) {
    step("a Secret of another namespace is forbidden, and the command in the status grants it");
    scenario.sh("cd $XDG_CONFIG_HOME; east create secret tls shared --cert tls.crt --key tls.key").await;
    scenario.kubectl_apply("east", FOREIGN_CERTIFICATE).await;
    let tls = json!({"certificateRefs": [{"name": "shared", "namespace": "default"}]});
    let listener = json!({"name": "https", "port": 443, "protocol": "HTTPS", "tls": tls});
    let patch = json!([{"op": "add", "path": "/spec/listeners/-", "value": listener}]);
    scenario.sh(&format!("east -n shop patch gtw web --type json -p '{patch}'")).await;
    let status = "east -n shop get gtw web -o 'jsonpath={range .status.listeners[1].conditions[*]}{.type}={.status} {.message};{end}'";
    let forbidden = "forbidden to read Secret default/shared";
    let message = scenario.until(status, forbidden).await;
    assert_tools_fail_with(scenario, forbidden).await;
    scenario.sh(message.split('`').nth(1).expect("a command")).await;
    scenario.until(status, "Programmed=True").await;
    scenario.until("hubctl verify-install --context kind-east", "Gateway shop/web").await;
    let findings = scenario.sh("hubctl analyze --cluster east").await;
    assert!(!findings.contains("shop/web"), "{findings}");
}
