//! SPIFFE federation. The foreign trust domain is the cluster of another mesh, whose agent has a bundle endpoint.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http_body_util::{BodyExt as _, Empty};
use hyper_util::rt::{TokioExecutor, TokioIo};
use identity::{Credentials, PeerPolicy, connect_tls};
use multicluster_tests::{Certificates, Scenario, curl, step};
use serde_json::{Value, json};
use tokio::net::TcpStream;

use crate::security::support::{TEST_TIMEOUT, gets_in, restart, sidecar, until};

const OURS: &str = "
name: ours
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads: [{name: near, labels: {app: near}, ports: [{name: http, port: 9080, protocol: http}]}]
";
const THEIRS: &str =
    "{name: theirs, mesh: org, hub: {nodes: 1}, clusters: [{name: example, gateways: 1, workloads: []}]}";
const CLIENT: &str = "example.org/ns/default/sa/client";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_federated_workload_gets_in_only_where_a_policy_names_it() {
    let (ours, theirs) = tokio::join!(Box::pin(Scenario::up(OURS)), Box::pin(Scenario::up(THEIRS)));
    let foreign = |id: &str| {
        let id = format!("spiffe://{id}").parse().unwrap();
        let svid = theirs.ca("example").issue_with_new_key(&id, Duration::from_secs(3600), SystemTime::now()).unwrap();
        Credentials::fixed(svid, ours.ca("east").bundle(1).unwrap().into())
    };
    let (client, near) = (foreign(CLIENT), sidecar(&ours, "east/near"));
    let is_trusted = async || gets_in(near, b"h2", &client).await;
    assert!(!is_trusted().await);

    step("a static bundle");
    let pem = theirs.ca("example").bundle(1).unwrap().to_pem();
    configure(&ours, json!({"caCertificates": [{"pem": pem, "trustDomains": ["example.org", "hub.demo"]}]})).await;
    until("it is trusted", is_trusted).await;
    assert!(imported(&ours).await[1]["error"].as_str().unwrap().contains("belongs to this mesh"));
    assert_eq!(get(near, &client).await.0, 403, "without a policy");
    allow(&ours, json!({"namespaces": ["default"]})).await;
    assert_eq!(get(near, &client).await.0, 403, "its namespace is not ours");
    allow(&ours, json!({"principals": [CLIENT]})).await;
    let (status, echoed) = get(near, &client).await;
    assert!(status == 200 && echoed.contains(&format!("URI=spiffe://{CLIENT}")), "{status} {echoed}");
    assert_eq!(get(near, &foreign("example.org/ns/default/sa/other")).await.0, 403);
    let tunnel = (ours.fleet.cluster("east").unwrap().gateways[0].ip, 15443).into();
    assert!(!gets_in(tunnel, api::TUNNEL_TCP_ALPN, &foreign("example.org/ns/isthmus-system/sa/gateway")).await);
    configure(&ours, json!({})).await;
    until("it is no longer trusted", async || !is_trusted().await).await;

    Box::pin(fetch_by_both_profiles(&ours, &theirs)).await;

    step("the last good bundle outlives the endpoint and a restart");
    configure(&theirs, json!({})).await;
    let endpoint = endpoint(&theirs);
    until("the endpoint is closed", async || TcpStream::connect(endpoint).await.is_err()).await;
    restart(&ours, "east/agent").await;
    until("the fetch fails", async || imported(&ours).await[0]["error"].is_string()).await;
    assert_eq!(imported(&ours).await[0]["roots"].as_array().unwrap().len(), 1);
    until("it is trusted", is_trusted).await;
    ours.ok(&["trust", "revoke", &format!("spiffe://{CLIENT}")]).await;
    until("it is revoked", async || !is_trusted().await).await;
}

async fn fetch_by_both_profiles(ours: &Scenario, theirs: &Scenario) {
    let (endpoint, bundle) = (endpoint(theirs), theirs.json(&["trust", "bundle", "example"]).await);
    let federate = async |profile: Value, bundle: Option<String>, error: &str| {
        let domain = json!({
            "trustDomain": "example.org", "trustDomainBundle": bundle,
            "bundleEndpointURL": format!("https://{endpoint}"), "bundleEndpointProfile": profile,
        });
        configure(ours, json!({"isthmus": {"federatedTrustDomains": [domain]}})).await;
        let ended_so = |status: &Value| match error {
            "" => status["fetched_at_ms"].is_u64(),
            _ => status["error"].to_string().contains(error),
        };
        until(&format!("the fetch ends with {error:?}"), async || ended_so(&imported(ours).await[0])).await;
    };

    step("https_spiffe");
    configure(theirs, json!({"isthmus": {"bundleEndpoint": {"port": endpoint.port()}}})).await;
    for (server, error) in [("spire/server", "NotValidForName"), ("ns/isthmus-system/sa/agent", "")] {
        let profile = json!({"type": "https_spiffe", "endpointSPIFFEID": format!("spiffe://example.org/{server}")});
        federate(profile, Some(bundle.to_string()), error).await;
    }

    step("https_web");
    let certificates = Certificates::new(&["web=bundle.test"]);
    certificates.shell(&format!(
        "openssl req -x509 -key web.key -CA ca.crt -CAkey ca.key -subj /CN=web -out web.crt \
         -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:bundle.test,IP:{}",
        endpoint.ip()
    ));
    theirs.apply("example", &certificates.secret("web", "web", false)).await;
    configure(theirs, json!({"isthmus": {"bundleEndpoint": {"port": endpoint.port(), "credentialName": "web"}}})).await;
    let served = async || {
        serde_json::from_str::<Value>(&curl("bundle.test", endpoint, "/", &certificates, &[]).await.ok()?).ok()
    };
    until("curl gets the bundle", async || served().await.as_ref() == Some(&bundle)).await;
    federate(json!({"type": "https_web"}), None, "UnknownIssuer").await;
    federate(json!({"type": "https_web", "caBundle": certificates.shell("cat ca.crt")}), None, "").await;
    print!("{}{}", ours.ok(&["trust", "federation"]).await, theirs.ok(&["trust", "federation"]).await);
}

/// On an address that is the fleet's own.
fn endpoint(theirs: &Scenario) -> SocketAddr {
    (theirs.fleet.plan().clusters[0].agent, 8443).into()
}

async fn configure(scenario: &Scenario, mesh: Value) {
    let metadata = json!({"name": "istio", "namespace": "istio-system"});
    let map =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mesh": mesh.to_string()}});
    scenario.apply(scenario.fleet.plan().clusters[0].name.as_str(), &map.to_string()).await;
}

async fn allow(scenario: &Scenario, source: Value) {
    let policy = json!({
        "apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy",
        "metadata": {"name": "near", "namespace": "default"}, "spec": {"rules": [{"from": [{"source": source}]}]},
    });
    scenario.apply("east", &policy.to_string()).await;
}

async fn imported(scenario: &Scenario) -> Value {
    let printed = scenario.hubctl(&["trust", "federation", "-o", "json"]).await.stdout;
    serde_json::from_slice::<Value>(&printed).unwrap()[0]["trust_domains"].take()
}

/// A request as a workload without a sidecar makes it.
async fn get(sidecar: SocketAddr, credentials: &Credentials) -> (u16, String) {
    let config = credentials.client_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
    let (tls, _) = connect_tls(config, TcpStream::connect(sidecar).await.unwrap(), TEST_TIMEOUT).await.unwrap();
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(tls)).await.unwrap();
    tokio::spawn(connection);
    let request = http::Request::get("https://near:9080/").body(Empty::<Bytes>::new()).unwrap();
    let (head, body) = sender.send_request(request).await.unwrap().into_parts();
    (head.status.as_u16(), String::from_utf8_lossy(&body.collect().await.unwrap().to_bytes()).into_owned())
}
