//! Ingress and egress gateways that profiles install.

use multicluster_tests::{Certificates, KindScenario, step};

use super::{apply, apply_example};

const ISTIO: &str = "east -n istio-system";
const SHOP: &str = "
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop}
spec:
  hosts: [shop.yourdomain.com]
  gateways: [my-gateway]
  http: [{route: [{destination: {host: ratings, port: {number: 9080}}}]}]
";
/// The pod `outside` stands for a server outside the mesh. The entry's address is a free one of the cluster's Services.
const EGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: outside}
spec:
  hosts: [outside.example.com]
  addresses: [10.1.128.99]
  ports: [{number: 80, name: http, protocol: HTTP}]
  resolution: STATIC
  endpoints: [{address: POD, ports: {http: 9080}}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: way-out}
spec:
  selector: {istio: egressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [outside.example.com]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: way-out}
spec:
  hosts: [outside.example.com]
  gateways: [mesh, way-out]
  http:
    - match: [{gateways: [mesh]}]
      route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}]
    - match: [{gateways: [way-out]}]
      route: [{destination: {host: outside.example.com, port: {number: 80}}}]
";

/// A script that calls the shop from outside the cluster, at a port of the node.
fn call_shop(scenario: &KindScenario, port: &str, options: &str) -> String {
    let (node, _) = scenario.cluster("east").node_address_and_pid().expect("it runs");
    format!("curl -sS --fail -m 10 --noproxy '*' --connect-to ::{node}:{port} {options} https://shop.yourdomain.com/")
}

pub(super) async fn ingress(scenario: &KindScenario) {
    let [first, second] = [(); 2].map(|()| Certificates::new(&["shop=*.yourdomain.com"]));
    scenario.kubectl_apply("east", &first.secret("tls-cert", "shop", false)).await;
    apply_example(scenario, "ingress-gateway.yaml").await;
    apply(scenario, SHOP).await;
    let service = format!("{ISTIO} get service istio-ingressgateway");
    assert!(scenario.sh(&service).await.contains("LoadBalancer"));
    let port = scenario.sh(&format!("{service} -o 'jsonpath={{.spec.ports[?(@.port==443)].nodePort}}'")).await;
    let call =
        |certificates: &Certificates| call_shop(scenario, &port, &format!("--cacert {}", certificates.file("ca.crt")));
    scenario.until(&call(&first), "/ns/istio-system/sa/istio-ingressgateway-service-account").await;

    step("a new certificate, without a restart");
    let pods = format!("{ISTIO} get pods -o 'jsonpath={{..metadata.uid}} {{..restartCount}}'");
    let before = scenario.sh(&pods).await;
    scenario.kubectl_apply("east", &second.secret("tls-cert", "shop", false)).await;
    scenario.until(&call(&second), "ratings").await;
    assert_eq!(scenario.sh(&pods).await, before);

    step("a second pod serves too, and installing again leaves it");
    scenario.sh(&format!("{ISTIO} scale deployment istio-ingressgateway --replicas 2")).await;
    scenario.sh(&format!("{ISTIO} rollout status deployment istio-ingressgateway --timeout=180s")).await;
    let served =
        format!("{ISTIO} logs -l istio=ingressgateway --prefix --tail=-1 | grep shop.yourdomain | cut -d' ' -f1");
    scenario.until(&format!("{} >/dev/null; echo by $({served} | sort -u | wc -l)", call(&second)), "by 2").await;
    let again = scenario.sh(&format!("hubctl install -f {}/install-custom.yaml -o json", super::EXAMPLES)).await;
    assert_eq!(again.trim(), "[]");
}

pub(super) async fn other_profiles(scenario: &KindScenario) {
    step("the profile demo, with a port of the node");
    let gateway = "components.ingressGateways[0].k8s";
    let settings = format!("--set '{gateway}.service.type=ClusterIP' --set '{gateway}.service.ports[1].hostPort=8443'");
    let shown = scenario
        .sh(&format!("hubctl install -y --reset-values --set profile=demo --set tag=1.24.0 {settings} 2>&1"))
        .await;
    for expected in [
        "warning: spec.tag has no effect in Isthmus",
        "+ Deployment istio-system/istio-egressgateway",
        r#"spec.type: "LoadBalancer" -> "ClusterIP""#,
        "- HorizontalPodAutoscaler istio-system/istio-ingressgateway",
        "~ ConfigMap istio-system/istio\n",
    ] {
        assert!(shown.contains(expected), "{expected}: {shown}");
    }
    assert!(!shown.contains("StatefulSet"), "only what differs: {shown}");
    scenario.until(&call_shop(scenario, "8443", "--insecure"), "ratings").await;

    step("out through the egress gateway");
    let pod = scenario.sh("east get pods -l fleet.isthmus.dev/workload=outside -o 'jsonpath={..status.podIP}'").await;
    apply(scenario, &EGRESS.replace("POD", &pod)).await;
    let curl = "curl -sS --fail -m 10 --connect-to ::10.1.128.99: http://outside.example.com/way-out";
    scenario.until(&format!("east exec deploy/web -- {curl}"), r#""pod":"outside-"#).await;
    scenario.until(&format!("{ISTIO} logs deploy/istio-egressgateway"), "/way-out").await;
}

pub(super) async fn removal(scenario: &KindScenario) {
    step("an object of others is not taken over, and nothing is half applied");
    scenario.sh(&format!("{ISTIO} delete configmap istio")).await;
    scenario.sh(&format!("{ISTIO} create configmap istio --from-literal=mesh=")).await;
    let refused = scenario.try_sh("hubctl install --set profile=minimal --set meshConfig.enableAutoMtls=true").await;
    assert!(refused.as_ref().is_err_and(|error| error.contains("was not installed by hubctl")), "{refused:?}");
    let demo = scenario.sh("hubctl install --set profile=demo --dry-run 2>&1").await;
    assert!(demo.contains("telemetry providers are not installed"), "{demo}");
    let ours =
        format!("{ISTIO} get deployments,services,serviceaccounts,roles -l app.kubernetes.io/part-of=isthmus -o name");
    assert!(scenario.sh(&ours).await.contains("deployment.apps/istio-egressgateway"));

    step("a smaller profile, and none");
    scenario.assert_fails("hubctl install --reset-values", &["deletes the Deployment"]).await;
    scenario.sh("hubctl install -y --reset-values").await;
    let left = scenario.sh(&ours).await;
    assert!(left.contains("ingressgateway") && !left.contains("egressgateway"), "{left}");
    scenario.sh("hubctl uninstall -y --context kind-east --hub").await;
    assert_eq!(scenario.sh(&format!("{ours}; east get clusterproperties -o name")).await, "");
    scenario.sh(&format!("{ISTIO} get secret/tls-cert configmap/istio")).await;
}
