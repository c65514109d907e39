//! What of a shared gateway takes real processes. The rules themselves are tested in `crates/config`.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use fleet::call::Call;
use multicluster_tests::{Scenario, call_once, eventually, step};

const FLEET: &str = "
name: shared-gateway
hub: {nodes: 1}
clusters:
  - name: east
    ingress: [{}]
    workloads:
      - {name: shop, namespace: shop, ports: [{name: http, port: 9080, protocol: http}]}
";
const INNER_SERVICE: &str = "
apiVersion: v1
kind: Service
metadata: {name: inner, namespace: istio-system}
spec: {selector: {istio: ingressgateway}, ports: [{name: http, port: 80, targetPort: 8081}]}
";

fn gateway(service: &str) -> String {
    format!(
        "---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {{name: {service}, namespace: istio-system}}
spec:
  gatewayClassName: isthmus
  addresses: [{{type: Hostname, value: {service}}}]
  listeners: [{{name: http, port: 80, protocol: HTTP, allowedRoutes: {{namespaces: {{from: All}}}}}}]
"
    )
}

/// A team's route on the inner Gateway, to a DNS name of the team that has the address of a server.
fn route_to(team: &str, server: Ipv4Addr) -> String {
    format!(
        "---
apiVersion: v1
kind: Service
metadata: {{name: pods, namespace: {team}}}
spec: {{clusterIP: None, ports: [{{name: http, port: 9080}}]}}
---
apiVersion: multicluster.x-k8s.io/v1alpha1
kind: ServiceExport
metadata: {{name: pods, namespace: {team}}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: pods, namespace: {team}, labels: {{kubernetes.io/service-name: pods}}}}
addressType: IPv4
ports: [{{name: http, port: 9080}}]
endpoints: [{{addresses: [{server}]}}]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {{name: api, namespace: {team}}}
spec: {{hosts: [api.test], ports: [{{name: http, number: 9080, protocol: HTTP}}], resolution: DNS, endpoints: [{{address: pods.{team}.svc.clusterset.local}}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{name: api, namespace: {team}}}
spec:
  parentRefs: [{{name: inner, namespace: istio-system}}]
  hostnames: [{team}.test]
  rules: [{{backendRefs: [{{group: networking.istio.io, kind: Hostname, name: api.test, port: 9080}}]}}]
"
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_services_keep_their_ports_and_dns_leads_into_no_other_namespace() {
    let scenario = Scenario::up(FLEET).await;
    let east = scenario.fleet.cluster("east").expect("east");
    let pod = east.pods[0].ip;
    let objects = [gateway("istio-ingressgateway"), gateway("inner"), route_to("shop", pod), route_to("blog", pod)];
    scenario.apply("east", &format!("{INNER_SERVICE}{}", objects.concat())).await;
    let call = |port, url| Call::get(SocketAddr::from((east.edges[0].ip, port)), url).expect("a URL");
    for port in [8080, 8081] {
        let probe = call(port, "http://none.test/");
        eventually("the port is open", Duration::from_secs(30), async || {
            probe.send().await.map_err(|it| it.to_string())
        })
        .await;
    }

    step("the route is only on the port of its Service");
    assert_eq!(call_once(&call(8081, "http://shop.test/")).await.status, 200);
    assert_eq!(call_once(&call(8080, "http://shop.test/")).await.status, 404);

    step("DNS does not lead another team to the pod");
    assert_eq!(call_once(&call(8081, "http://blog.test/")).await.status, 503);
}
