//! Rate limits with `scope: cluster` at sidecars, and the limits of routes.

use std::time::Duration;

use fleet::call::Call;
use multicluster_tests::{Scenario, call_many, call_once, count_by, eventually, step};

const FLEET: &str = "
name: shared-limits
mesh: demo
hub: {nodes: 1}
clusters:
  - {name: east, gateways: 1, workloads: [{name: web}]}
  - name: west
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web}
      - {name: api, replicas: 3, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";
const OBJECTS: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: sidecars}
spec:
  targetRefs: [{kind: Service, name: api}]
  limits: [{match: [{uri: {prefix: /quota}}], by: [path], scope: cluster, timeout: 10s, requests: 10, per: 24h}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: api}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  hostnames: [api.test]
  rules: [{backendRefs: [{name: api, port: 9080}]}]
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: route}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: api}]
  limits: [{scope: cluster, timeout: 10s, requests: 2, per: 24h}]
  maxBodyBytes: 4
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: gateway, namespace: istio-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: public}]
  limits: [{requests: 5, per: 24h}]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_count_the_callers_of_all_clusters_and_a_route_spares_its_gateway() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("west", OBJECTS).await;
    let statuses = async |call: &Call| Vec::from_iter(count_by(&call_many(call, 20, 20).await, |it| it.status));
    for key in ["first", "after-a-restart"] {
        step(key);
        let url = format!("http://api.default.svc.clusterset.local:9080/quota/{key}");
        assert_eq!(statuses(&scenario.call_from("west/web", &url)).await, [(200, 10), (429, 10)]);
        assert_eq!(statuses(&scenario.call_from("east/web", &url)).await, [(429, 20)]);
        let retry_after: u32 = scenario.get_from("east/web", &url, &[]).await.header("retry-after").parse().unwrap();
        assert!((8400..=8640).contains(&retry_after), "{retry_after}");
        if key == "first" {
            scenario.ok(&["fleet", "kill", "west/agent"]).await;
            scenario.ok(&["fleet", "start", "west/agent"]).await;
        }
    }

    step("what a route rejects costs its gateway nothing");
    let gateway = (scenario.fleet.cluster("west").unwrap().edges[0].ip, 8080).into();
    let call = Call::get(gateway, "http://api.test/").unwrap();
    let large = Call { method: http::Method::POST, body: "12345".into(), ..call.clone() };
    let send = async || large.send().await.map_err(|error| error.to_string());
    assert_eq!(eventually("the port is open", Duration::from_secs(30), send).await.status.unwrap(), 413);
    assert_eq!(statuses(&call).await, [(200, 2), (429, 18)]);
    assert_eq!(call_once(&call).await.header("ratelimit-policy"), r#""gateway";q=5;w=86400, "route";q=2;w=86400"#);
    assert_eq!(statuses(&Call::get(gateway, "http://other.test/").unwrap()).await, [(404, 3), (429, 17)]);
}
