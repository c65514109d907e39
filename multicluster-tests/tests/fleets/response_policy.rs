//! ResponsePolicy on both kinds of gateway, as curl sees it.

use std::net::SocketAddr;
use std::time::Duration;

use multicluster_tests::{Certificates, Scenario, answer, curl, eventually, require_tool, step};

const FLEET: &str = "
name: response-policy
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: shop, labels: {app: shop}, ports: [{name: http, port: 9080, protocol: http}]}
";
const ISTIO: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 443, name: https, protocol: HTTPS}, hosts: [shop.test], tls: {mode: SIMPLE, credentialName: shop-tls}}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop}
spec:
  hosts: [shop.test]
  gateways: [istio-system/public]
  http: [{match: [{uri: {exact: /}}], route: [{destination: {host: shop, port: {number: 9080}}}]}]
";
const GATEWAY_API: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  listeners: [{name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: shop-tls}]}, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  rules: [{matches: [{path: {type: Exact, value: /}}], backendRefs: [{name: shop, port: 9080}]}]
";
const POLICY: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: ResponsePolicy
metadata: {name: public, namespace: istio-system}
spec:
  targetRefs: [{group: GROUP, kind: Gateway, name: public}]
  headers: {set: {X-Gateway: GROUP}}
  compression: {}
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_kinds_of_gateway_set_headers_and_compress() {
    require_tool("curl");
    let scenario = Scenario::up(FLEET).await;
    let at = SocketAddr::from((scenario.fleet.cluster("east").expect("east").edges[0].ip, 8443));
    let certificates = Certificates::new(&["shop=shop.test"]);
    scenario.apply("east", &certificates.secret("shop-tls", "shop", false)).await;
    let get = async |path: &str, options: &[&str]| curl("shop.test", at, path, &certificates, options).await;
    for (group, gateway) in [("networking.istio.io", ISTIO), ("gateway.networking.k8s.io", GATEWAY_API)] {
        step(group);
        let objects = format!("{gateway}---{}", POLICY.replace("GROUP", group));
        scenario.apply("east", &objects).await;
        let own_header = format!("x-gateway: {group}\r\n");
        let missing = eventually("the port is open", Duration::from_secs(30), async || {
            get("/missing", &["-i"]).await.map_err(|code| format!("curl exited with {code}"))
        })
        .await;
        assert!(missing.starts_with("HTTP/2 404") && missing.contains(&own_header), "{missing}");
        for (version, encoding) in
            ["--http1.1", "--http2"].into_iter().flat_map(|it| ["gzip", "br", "zstd"].map(|name| (it, name)))
        {
            let accepted = format!("accept-encoding: {encoding}");
            let printed = get("/", &["-i", "--compressed", version, "-H", &accepted]).await.expect("a response");
            let (head, body) = printed.split_at(printed.find("\r\n\r\n").expect("a head") + 4);
            assert!(
                head.contains(&format!("content-encoding: {encoding}\r\n")) && head.contains(&own_header),
                "{head}"
            );
            assert_eq!(answer(Ok(body.to_owned())).whoami.cluster, "east");
        }
        assert_eq!(answer(get("/", &[]).await).whoami.cluster, "east");
        scenario.delete("east", &objects).await;
    }
}
