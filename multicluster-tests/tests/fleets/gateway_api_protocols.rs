//! The Gateway API's listeners for TLS, TCP and UDP, and its certificates of clients and backends, with real traffic.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::Call;
use fleet::echo::EchoAnswer;
use multicluster_tests::{
    Certificates, Scenario, answer, call_once, connected_socket, curl, eventually, require_tool, step,
};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

const WAIT: Duration = Duration::from_secs(30);
const REMOTE_FLEET: &str = "
name: gateway-api-l4
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{ports: [{port: 5300}, {port: 5300, protocol: udp}]}]
  - name: west
    gateways: 1
    workloads:
      - {name: db, export: true, ports: [{name: tcp, port: 3306, protocol: tcp-server-first}, {name: udp, port: 5353, protocol: udp}]}
";
const TCP_AND_UDP: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: tcp, port: 5300, protocol: TCP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: own}
spec:
  parentRef: {name: public, namespace: istio-system}
  listeners: [{name: udp, port: 5300, protocol: UDP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: db}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  rules: [{backendRefs: [{group: multicluster.x-k8s.io, kind: ServiceImport, name: db, port: 3306}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata: {name: db}
spec:
  parentRefs: [{kind: ListenerSet, name: own}]
  rules: [{backendRefs: [{group: multicluster.x-k8s.io, kind: ServiceImport, name: db, port: 5353}]}]
";
const DENY_ALL: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: closed, namespace: istio-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: public}]
  action: DENY
  rules: [{}]
";

async fn is_echoed(socket: &UdpSocket, text: &str) -> bool {
    let mut reply = [0; 64];
    let exchange = async {
        socket.send(text.as_bytes()).await.ok()?;
        loop {
            let length = socket.recv(&mut reply).await.ok()?;
            if reply[..length] == *text.as_bytes() {
                return Some(());
            }
        }
    };
    timeout(Duration::from_secs(1), exchange).await.is_ok_and(|echoed| echoed.is_some())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tcp_and_udp_on_one_port_reach_an_import_until_a_policy_denies_them() {
    let scenario = Scenario::up(REMOTE_FLEET).await;
    let port = SocketAddr::from((scenario.fleet.cluster("east").expect("east").edges[0].ip, 5300));
    scenario.apply("east", TCP_AND_UDP).await;

    step("a server that speaks first");
    let greeting = eventually("the server greets", WAIT, async || {
        let (stream, mut line) = (TcpStream::connect(port).await.map_err(|it| it.to_string())?, String::new());
        BufReader::new(stream).read_line(&mut line).await.map_err(|it| it.to_string())?;
        serde_json::from_str::<EchoAnswer>(&line).map_err(|it| it.to_string())
    })
    .await;
    assert_eq!(greeting.whoami.cluster, "west");

    step("each client gets its own datagrams back");
    let clients = [connected_socket(port).await, connected_socket(port).await];
    for (client, text) in clients.iter().zip(["one", "two"]) {
        eventually("the echo", WAIT, async || is_echoed(client, text).await.then_some(()).ok_or("lost".to_owned()))
            .await;
    }
    let routes = scenario.ok(&["routes", "east/istio-ingressgateway"]).await;
    assert!(routes.contains("UDPRoute default/db spec.rules[0]"), "{routes}");
    let explained = scenario.ok(&["explain", "--from", "east/istio-ingressgateway", "--to", "udp://any:5300"]).await;
    assert!(explained.contains("UDPRoute default/db"), "{explained}");

    step("a policy ends an open flow, and rejects the next");
    scenario.apply("east", DENY_ALL).await;
    eventually("the flow ends", WAIT, async || {
        (!is_echoed(&clients[0], "late").await).then_some(()).ok_or("echoed".to_owned())
    })
    .await;
    assert!(!is_echoed(&connected_socket(port).await, "new").await);
}

/// The second gateway is the TLS server behind the first.
const CHAINED_FLEET: &str = "
name: gateway-api-tls
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{name: outer, labels: {app: outer}}, {name: inner, labels: {app: inner}}]
    workloads: [{name: shop, ports: [{name: http, port: 9080, protocol: http}]}]
";
const INNER: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: inner, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: inner}]
  tls: {frontend: {default: {validation: {mode: AllowValidOnly, caCertificateRefs: [{group: '', kind: ConfigMap, name: roots}]}}}}
  listeners:
    - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: server}]}, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: inner, namespace: istio-system}]
  rules: [{backendRefs: [{name: shop, port: 9080}]}]
";
const OUTER: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: outer, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: outer}]
  tls: {backend: {clientCertificateRef: {name: client}}}
  listeners:
    - {name: http, port: 80, protocol: HTTP}
    - {name: passed, port: 443, protocol: TLS, hostname: passed.shop.test, tls: {mode: Passthrough}}
    - {name: ended, port: 443, protocol: TLS, hostname: ended.shop.test, tls: {certificateRefs: [{name: server}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: inner, namespace: istio-system}
spec: {parentRefs: [{name: outer}], rules: [{backendRefs: [{name: inner, port: 443}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {name: inner, namespace: istio-system}
spec: {parentRefs: [{name: outer}], hostnames: ['*.shop.test'], rules: [{backendRefs: [{name: inner, port: 443}]}]}
";
const POLICY: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {name: inner, namespace: istio-system}
spec:
  targetRefs: [{group: '', kind: Service, name: inner, sectionName: https}]
  validation: {hostname: inner.shop.test, caCertificateRefs: [{group: '', kind: ConfigMap, name: roots}]}
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn gateways_verify_clients_and_backends() {
    require_tool("curl");
    let scenario = Scenario::up(CHAINED_FLEET).await;
    let edges = &scenario.fleet.cluster("east").expect("east").edges;
    let [outer, inner] = [0, 1].map(|index| SocketAddr::from((edges[index].ip, 8443)));
    let ours = Certificates::new(&["server=*.shop.test", "client=outer.test", "user=user.test"]);
    let foreign = Certificates::new(&["user=user.test"]);
    let roots =
        ours.secret_of("roots", &[("ca.crt", "ca.crt")]).replace("Secret", "ConfigMap").replace("stringData", "data");
    let objects = [
        &ours.secret("server", "server", false),
        &ours.secret("client", "client", false),
        &roots,
        INNER,
        OUTER,
        POLICY,
    ];
    scenario.apply("east", &objects.join("---\n")).await;
    let as_user = async |issuer: &Certificates, host: &str, at: SocketAddr| {
        curl(host, at, "/", &ours, &["--cert", &issuer.file("user.crt"), "--key", &issuer.file("user.key")]).await
    };

    step("the listener requires a certificate of its roots");
    let body = eventually("the port is open", WAIT, async || {
        as_user(&ours, "a.shop.test", inner).await.map_err(|it| it.to_string())
    })
    .await;
    assert!(body.contains("DNS=user.test"), "{body}");
    assert!(as_user(&foreign, "a.shop.test", inner).await.is_err());
    assert!(curl("a.shop.test", inner, "/", &ours, &[]).await.is_err());

    step("the outer gateway presents its own certificate, unless it passes TLS through");
    let plain = Call::get(SocketAddr::new(outer.ip(), 8080), "http://a.shop.test/").expect("a URL");
    assert!(call_once(&plain).await.body.contains("DNS=outer.test"));
    assert!(curl("ended.shop.test", outer, "/", &ours, &[]).await.expect("a response").contains("DNS=outer.test"));
    assert!(!as_user(&ours, "passed.shop.test", outer).await.expect("a response").contains("outer.test"));
    assert!(as_user(&foreign, "passed.shop.test", outer).await.is_err());

    let explained = scenario.ok(&["explain", "--from", "east/outer", "--to", "http://a.shop.test"]).await;
    assert!(explained.contains("with TLS to the application"), "{explained}");

    step("a backend with another name, and an invalid policy");
    for (wrong, right, status) in [("other.test", "inner.shop.test", 503), ("name: gone", "name: roots", 500)] {
        scenario.apply("east", &POLICY.replace(right, wrong)).await;
        assert_eq!(call_once(&plain).await.status, status, "{wrong}");
    }

    step("the fallback admits everyone, and passes on only valid certificates");
    scenario.apply("east", &INNER.replace("AllowValidOnly", "AllowInsecureFallback")).await;
    assert!(as_user(&ours, "a.shop.test", inner).await.expect("a response").contains("DNS=user.test"));
    assert!(!as_user(&foreign, "a.shop.test", inner).await.expect("a response").contains("user.test"));
    assert_eq!(answer(curl("a.shop.test", inner, "/", &ours, &[]).await).whoami.cluster, "east");
}

const ISTIO_OPTION_FLEET: &str = "
name: istio-options
hub: {nodes: 1, config: {lease_ttl_ms: 20000}}
clusters:
  - name: east
    config: {edgeGateway: {drain_seconds: 1}}
    ingress: [{name: inner, labels: {app: inner}}]
    workloads: [{name: shop, ports: [{name: http, port: 9080, protocol: http}]}]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn istios_option_decides_which_clients_are_admitted_and_check_sees_a_typo() {
    require_tool("curl");
    let scenario = Scenario::up(ISTIO_OPTION_FLEET).await;
    let written = std::fs::read_to_string(scenario.fleet.layout.component("east", "inner").join("gateway.yaml"));
    assert!(written.expect("its file").contains("drain_seconds: 1\n"));
    let at = SocketAddr::from((scenario.fleet.cluster("east").expect("east").edges[0].ip, 8443));
    let ours = Certificates::new(&["server=*.shop.test", "user=user.test"]);
    let foreign = Certificates::new(&["user=user.test"]);
    scenario.apply("east", &ours.secret("server", "server", true)).await;
    let is_admitted = async |issuer: Option<&Certificates>| {
        let files = issuer.map(|it| [it.file("user.crt"), it.file("user.key")]);
        let arguments: Vec<&str> = files.iter().flat_map(|[chain, key]| ["--cert", chain, "--key", key]).collect();
        curl("a.shop.test", at, "/", &ours, &arguments).await.is_ok()
    };
    let plain: String = INNER.split_inclusive('\n').filter(|line| !line.contains("frontend")).collect();
    for (mode, expected) in [
        ("MUTUAL", [true, false, false]),
        ("ISTIO_MUTUAL", [false; 3]),
        ("OPTIONAL_MUTUAL", [true, false, true]),
        ("MUTAUL", [false; 3]),
    ] {
        let option = format!("tls: {{options: {{gateway.istio.io/tls-terminate-mode: {mode}}}, ");
        scenario.apply("east", &plain.replace("tls: {", &option)).await;
        eventually(mode, WAIT, async || {
            let seen = [is_admitted(Some(&ours)).await, is_admitted(Some(&foreign)).await, is_admitted(None).await];
            if seen == expected { Ok(()) } else { Err(format!("{seen:?}")) }
        })
        .await;
    }
    let checked = scenario.hubctl(&["check"]).await;
    let rows = String::from_utf8_lossy(&checked.stdout);
    assert!(!checked.status.success() && rows.contains("did you mean MUTUAL?"), "{rows}");

    step("a sidecar passes ISTIO_MUTUAL");
    scenario.apply("east", MESH_LISTENER).await;
    let call = Call::get(scenario.proxy("east/shop"), "http://inner.istio-system.svc.cluster.local/").expect("a URL");
    let response = call_once(&call).await;
    assert_eq!(response.status, 200, "{}", response.body);
}

const MESH_LISTENER: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: inner, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: inner}]
  listeners:
    - {name: mesh, port: 80, protocol: HTTPS, tls: {options: {gateway.istio.io/tls-terminate-mode: ISTIO_MUTUAL}}, allowedRoutes: {namespaces: {from: All}}}
";
