//! Unmeshed servers and clients: the gateway serves them where policy allows it and nowhere else.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use identity::{Credentials, PeerPolicy};
use mesh::model::{
    AnyNot, AuthorizationAction, AuthorizationRule, AuthorizationRules, ExportPolicy, InboundPolicy, LocalGateway,
    MtlsMode, Namespace, ObjectRef, Origin, Protocol, SourceMatch, StringMatch, UnmeshedWorkload, View, Workload,
    WorkloadConfig, WorkloadPort,
};
use mesh::transport::{TunnelMode, TunnelRequest};
use proxy::hbone::{H2Client, Settings};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::health::until_usable;
use super::refusals::{ask_quic, reason};
use super::world::*;

/// The identity under which the gateway of `west` serves reviews.
const OLD: &str = "spiffe://west.demo/ns/default/sa/old";
const WEB: &str = "east.demo/ns/default/sa/web";
const EAST_GATEWAY: &str = "east.demo/ns/isthmus-system/sa/gateway";

/// `west`, where reviews is unmeshed and listens at `pod`; only `allowed` may call it, everyone if it is `None`.
fn unmeshed_west(pod: SocketAddr, allowed: Option<&str>) -> View {
    let mut view = west_view();
    for name in ["reviews", "secret"] {
        let service = Arc::make_mut(view.services.get_mut(&service(name)).unwrap());
        service.ports[0].protocol = Protocol::Tcp;
        let endpoint = &mut service.endpoints[0];
        endpoint.identity = None;
        endpoint.unmeshed_identity = Some(id(OLD));
        endpoint.address = pod.ip();
        endpoint.ports = BTreeMap::from([(9080, pod.port())]);
    }
    let port = WorkloadPort {
        identifies_clients: None,
        number: pod.port(),
        name: "tcp".into(),
        protocol: Protocol::Tcp,
        service_ports: BTreeSet::from([9080]),
        exports: BTreeMap::from([(9080, ExportPolicy::Everyone)]),
        services: BTreeSet::new(),
    };
    let authorization = allowed.map(only).into_iter().map(Arc::new).collect();
    let inbound = InboundPolicy { authorization, ..InboundPolicy::default() };
    let workload = Workload {
        namespace: Namespace::new("default").unwrap(),
        name: "reviews-1".into(),
        service_account: "old".into(),
        labels: Default::default(),
        ports: vec![port],
        mtls: MtlsMode::Permissive,
        global_number: None,
        locality: String::new(),
        config: Arc::new(WorkloadConfig { inbound, ..WorkloadConfig::default() }),
    };
    view.unmeshed_workloads
        .insert("default/reviews-1".into(), Arc::new(UnmeshedWorkload { address: pod.ip(), workload }));
    view
}

/// An AuthorizationPolicy that allows one principal.
fn only(principal: &str) -> AuthorizationRules {
    let object = ObjectRef { kind: "AuthorizationPolicy".into(), namespace: "default".into(), name: "x".into() };
    let principals = AnyNot { any: vec![StringMatch::Exact(principal.into())], not: Vec::new() };
    let from = vec![SourceMatch { principals, ..SourceMatch::default() }];
    let origin = Origin { object: Arc::new(object.clone()), path: "spec.rules[0]".into(), name: None };
    let rule = AuthorizationRule { origin, from, to: Vec::new(), when: Vec::new() };
    AuthorizationRules { origin: object, action: AuthorizationAction::Allow, rules: vec![rule], dry_run: false }
}

/// Both clusters; the gateway of `west` has a certificate of [`OLD`].
async fn world(west: View) -> World {
    let trust = Trust::new();
    let identities = FixedIdentities(BTreeMap::from([(id(OLD), trust.credentials(&trust.west, OLD))]));
    let nobody = "127.0.0.1:9".parse().unwrap();
    let with_identities = |parts: &mut crate::GatewayComponents, _: &mut crate::flows::quota::PeerQuotas| {
        parts.identities = Arc::new(identities)
    };
    let west = gateway_with("west.demo", trust.west_gateway(), west, nobody, with_identities).await;
    let east = gateway("east.demo", trust.east_gateway(), east_view(&[west.quic()]), nobody).await;
    until_usable(&east, 1).await;
    World { trust, east, west }
}

fn unmeshed_request(name: &str) -> TunnelRequest {
    TunnelRequest { mode: TunnelMode::Unmeshed, ..request(name) }
}

/// Sends a word to reviews through `hbone`, as `credentials` inside, expecting `server`; returns the response.
async fn say(hbone: &H2Client, credentials: &Credentials, server: &str) -> Result<Vec<u8>, String> {
    let flow = open(hbone, &unmeshed_request("reviews")).await;
    say_in(flow.io, credentials, server).await
}

async fn say_in(
    flow: impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin + Send + 'static,
    credentials: &Credentials,
    server: &str,
) -> Result<Vec<u8>, String> {
    say_with(flow, credentials, server, Vec::new()).await
}

async fn say_with(
    flow: impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin + Send + 'static,
    credentials: &Credentials,
    server: &str,
    headers: Vec<(http::HeaderName, http::HeaderValue)>,
) -> Result<Vec<u8>, String> {
    let config = credentials.client_config(PeerPolicy::only(id(server)), &[b"h2"]).unwrap();
    let connecting = identity::connect_tls(config, flow, std::time::Duration::from_secs(10));
    let (stream, _) = connecting.await.map_err(|error| format!("{error:?}"))?;
    let inner = H2Client::handshake(stream, &Settings::default()).await.map_err(|error| error.to_string())?;
    let authority = "reviews.default.svc.clusterset.local:9080";
    let mut inside = inner.connect(authority, headers).await.map_err(|error| error.to_string())?;
    inside.answer.await.map_err(|error| error.to_string())?;
    inside.io.write_all(b"word").await.map_err(|error| error.to_string())?;
    let mut received = vec![0; 4];
    inside.io.read_exact(&mut received).await.map_err(|error| error.to_string())?;
    Ok(received)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_gateway_serves_an_unmeshed_pod_as_the_export_says() {
    let world = world(unmeshed_west(echo().await, None)).await;
    let hbone = world.web().await;
    let web = world.trust.web();
    assert_eq!(say(&hbone, &web, OLD).await.unwrap(), b"word");
    // The client's sidecar expects the identity that was announced, and no other.
    assert!(say(&hbone, &web, "spiffe://west.demo/ns/default/sa/reviews").await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sidecar_that_forges_a_claim_gains_nothing() {
    let mut west = unmeshed_west(echo().await, Some("east.demo/ns/bank/sa/teller"));
    let pod = Arc::make_mut(west.unmeshed_workloads.get_mut("default/reviews-1").unwrap());
    pod.workload.ports[0].identifies_clients = Some(ExportPolicy::Everyone);
    let world = world(west).await;
    let hbone = world.web().await;
    let claim_as = async |credentials: Credentials| {
        let claim = ("x-isthmus-client-pod".parse().unwrap(), "namespace=bank,account=teller".parse().unwrap());
        say_with(open(&hbone, &unmeshed_request("reviews")).await.io, &credentials, OLD, vec![claim]).await
    };

    assert_eq!(claim_as(world.trust.east_gateway()).await.unwrap(), b"word");
    assert!(claim_as(world.trust.web()).await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_permission_by_the_export_nothing_ends_at_the_gateway() {
    let mut west = unmeshed_west(echo().await, None);
    Arc::make_mut(west.services.get_mut(&service("reviews")).unwrap()).endpoints[0].unmeshed_identity = None;
    let world = world(west).await;
    let denied = denial(&world.web().await, &unmeshed_request("reviews")).await;
    assert_eq!((denied.reason.as_str(), denied.by.as_str()), ("policy", "west/gateway-1"));
    let denied = denial(&world.web().await, &request("reviews")).await;
    assert_eq!(denied.reason, "no-endpoint", "mesh mode does not fall back to plain text");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn policies_of_the_pod_apply_to_the_workload_that_the_inner_tls_authenticates() {
    let backend = echo().await;
    let world = world(unmeshed_west(backend, Some(WEB))).await;
    let hbone = world.web().await;
    let web = world.trust.web();
    assert_eq!(say(&hbone, &web, OLD).await.unwrap(), b"word");
    world.west.view.send(Arc::new(unmeshed_west(backend, Some("east.demo/ns/default/sa/admin")))).unwrap();
    assert!(say(&hbone, &web, OLD).await.is_err(), "the policy lets only admin in");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_compromised_gateway_reaches_only_what_is_exported_to_its_cluster_and_cannot_forge_a_source() {
    let world = world(unmeshed_west(echo().await, Some("east.demo/ns/default/sa/admin"))).await;
    let gateway = world.trust.east_gateway();
    let cases = [
        ("not exported", unmeshed_request("secret"), "not-exported"),
        ("unknown", unmeshed_request("nothing"), "not-exported"),
        ("another port", TunnelRequest { port: 22, ..unmeshed_request("reviews") }, "unknown-port"),
        (
            "another cluster",
            TunnelRequest { cluster: cluster("north"), ..unmeshed_request("reviews") },
            "cluster-unknown",
        ),
        ("a source elsewhere", TunnelRequest { source: id(OLD), ..unmeshed_request("reviews") }, "source-mismatch"),
    ];
    for (name, request, expected) in cases {
        assert_eq!(reason(ask_quic(&world, &gateway, &request).await), expected, "{name}");
    }
    // A forged source that the trust domain allows: the header names admin, whom the policy allows. Only the inner TLS
    // counts.
    let admin = "spiffe://east.demo/ns/default/sa/admin";
    let forged = TunnelRequest { source: id(admin), ..unmeshed_request("reviews") };
    for (name, inside, let_in) in [
        ("the gateway itself", gateway.clone(), false),
        ("web", world.trust.web(), false),
        ("admin", world.trust.credentials(&world.trust.east, admin), true),
    ] {
        let flow = super::refusals::flow_quic(&world, &gateway, &forged).await;
        assert_eq!(say_in(flow, &inside, OLD).await.is_ok(), let_in, "{name}");
    }
}

/// A port of the gateway's address that nothing listens on.
async fn free_port(gateway: SocketAddr) -> SocketAddr {
    TcpListener::bind((gateway.ip(), 0)).await.unwrap().local_addr().unwrap()
}

/// `east`, whose gateway takes unmeshed clients of reviews at `port`.
fn open_east(world: &World, port: Option<u16>) -> View {
    let mut view = east_view(&[world.west.quic()]);
    let own = LocalGateway {
        name: "gateway-1".into(),
        hbone_address: world.east.hbone(),
        identity: id(&format!("spiffe://{EAST_GATEWAY}")),
    };
    view.gateways.insert("gateway-1".into(), Arc::new(own));
    let reviews = Arc::make_mut(view.services.get_mut(&service("reviews")).unwrap());
    reviews.listeners = port.map(|port| (9080, port)).into_iter().collect();
    let group = &mut reviews.imports.get_mut(&cluster("west")).unwrap().groups[0];
    group.meshed = false;
    Arc::make_mut(&mut group.key).service_account = "old".into();
    view
}

/// Sends a word to a port of the gateway in plain text.
async fn send_plaintext(port: SocketAddr) -> Result<Vec<u8>, String> {
    let mut stream = TcpStream::connect(port).await.map_err(|error| error.to_string())?;
    stream.write_all(b"word").await.map_err(|error| error.to_string())?;
    let mut received = vec![0; 4];
    stream.read_exact(&mut received).await.map_err(|error| error.to_string())?;
    Ok(received)
}

async fn until_rows(world: &World, count: usize) {
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(20);
    loop {
        let rows = world.east.running.listeners.rows();
        if rows.iter().filter(|row| row.state == "open").count() == count {
            return;
        }
        assert!(std::time::Instant::now() < deadline, "{rows:?}");
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unmeshed_client_appears_as_the_gateway_and_only_while_policy_allows_it() {
    let backend = echo().await;
    let world = world(unmeshed_west(backend, Some(EAST_GATEWAY))).await;
    let port = free_port(world.east.hbone()).await;
    assert!(send_plaintext(port).await.is_err(), "nothing listens before policy says so");
    world.east.view.send(Arc::new(open_east(&world, Some(port.port())))).unwrap();
    until_rows(&world, 1).await;
    assert_eq!(send_plaintext(port).await.unwrap(), b"word");
    // The server's policies see the gateway and nobody else.
    world.west.view.send(Arc::new(unmeshed_west(backend, Some(WEB)))).unwrap();
    assert!(send_plaintext(port).await.is_err(), "the policy lets only web in");
    world.west.view.send(Arc::new(unmeshed_west(backend, None))).unwrap();
    // A connection that is open stays; new ones are refused.
    let mut kept = TcpStream::connect(port).await.unwrap();
    kept.write_all(b"once").await.unwrap();
    let mut received = [0; 4];
    kept.read_exact(&mut received).await.unwrap();
    world.east.view.send(Arc::new(open_east(&world, None))).unwrap();
    until_rows(&world, 0).await;
    kept.write_all(b"more").await.unwrap();
    kept.read_exact(&mut received).await.unwrap();
    assert_eq!(&received, b"more");
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(20);
    while TcpStream::connect(port).await.is_ok() {
        assert!(std::time::Instant::now() < deadline, "the port is still open");
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gateway_reaches_its_own_tunnels_without_a_socket() {
    let world = world(unmeshed_west(echo().await, Some(EAST_GATEWAY))).await;
    let port = free_port(world.east.hbone()).await;
    let dialled = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut view = open_east(&world, Some(port.port()));
    Arc::make_mut(view.gateways.get_mut("gateway-1").unwrap()).hbone_address = dialled.local_addr().unwrap();
    world.east.view.send(Arc::new(view)).unwrap();
    until_rows(&world, 1).await;

    assert_eq!(send_plaintext(port).await.unwrap(), b"word");
    assert!(dialled.into_std().unwrap().accept().is_err(), "the gateway has dialled its own address");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_failure_flows_to_a_tcp_port_are_denied_so_that_another_gateway_is_tried() {
    let closed = super::outcomes::closed_port();
    let world = world(unmeshed_west(closed.local_addr().unwrap(), None)).await;
    let hbone = world.web().await;
    say(&hbone, &world.trust.web(), OLD).await.unwrap_err();
    assert_eq!(denial(&hbone, &unmeshed_request("reviews")).await.reason, "endpoint-unreachable");
}
