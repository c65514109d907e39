//! UDP datagrams, within a cluster and to another one.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use api::tunnel::PathEvent;
use bytes::Bytes;
use mesh::model::*;
use proxy::outbound::OriginalDestination;
use proxy::udp::flow::QUEUE_CAPACITY;
use tokio::io::AsyncReadExt;
use tokio::net::{TcpStream, UdpSocket};
use tokio::sync::mpsc;

use crate::world::{Server, *};

/// A server that echoes every datagram.
async fn echo() -> SocketAddr {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let at = socket.local_addr().unwrap();
    telemetry::spawn(async move {
        let mut datagram = vec![0; 65_536];
        loop {
            let (length, from) = socket.recv_from(&mut datagram).await.unwrap();
            let _ = socket.send_to(&datagram[..length], from).await;
        }
    });
    at
}

/// One flow of the workload.
struct Flow {
    to: mpsc::Sender<Bytes>,
    back: mpsc::Receiver<Bytes>,
    ended: tokio::task::JoinHandle<()>,
}

impl Flow {
    fn open(client: &Client, host: String) -> Self {
        let (to, from) = mpsc::channel(QUEUE_CAPACITY);
        let (deliver, back) = mpsc::channel(QUEUE_CAPACITY);
        let original_destination =
            OriginalDestination { host, port: PORT, source: None, transparent: false, udp: true, claim: None };
        let outbound = client.outbound.clone();
        let deliver = Box::new(move |payload: &[u8]| deliver.try_send(Bytes::copy_from_slice(payload)).is_ok());
        let ended = telemetry::spawn(async move { outbound.datagrams(from, deliver, original_destination).await });
        Self { to, back, ended }
    }

    async fn exchange(&mut self, payload: Vec<u8>) -> Bytes {
        self.to.send(payload.into()).await.unwrap();
        tokio::time::timeout(Duration::from_secs(10), self.back.recv()).await.expect("an answer").expect("no end")
    }

    /// Ends it; its record is written when this returns.
    async fn end(self) {
        drop(self.to);
        self.ended.await.unwrap();
    }
}

/// The first record of one end, once it is written.
async fn first(records: &parking_lot::Mutex<Vec<proxy::records::access::Record>>) -> proxy::records::access::Record {
    let written = async {
        loop {
            if let Some(record) = records.lock().first().cloned() {
                return record;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), written).await.expect("a record")
}

async fn check_echo(client: &Client, host: String) {
    let mut flow = Flow::open(client, host);
    for size in [0, 1, 1200, 9000] {
        let payload: Vec<u8> = (0..size).map(|byte| byte as u8).collect();
        assert_eq!(flow.exchange(payload.clone()).await, payload);
    }
    flow.end().await;
}

#[tokio::test]
async fn datagrams_cross_clusters_under_the_clients_own_identity() {
    let world = World::new();
    let server = Server::start_meshed(&world, "west", "reviews", Protocol::Udp, echo().await).await;
    let gateway = Gateway::start(&world, "gateway-1", Behavior::Pipe((server.ip, MTLS_PORT).into())).await;
    let view = ViewBuilder::cluster("east").import("reviews", Protocol::Udp).gateway("gateway-1", gateway.address);
    let client = Client::start(&world, view);
    check_echo(&client, service("reviews").clusterset_host()).await;
    let record = first(&client.records).await;
    assert_eq!((record.protocol, record.bytes_received, record.bytes_sent), ("udp", 10_201, 10_201));
    assert_eq!(record.gateways.unwrap().path, "gateway-1-to-west");
    assert!(record.mutual_tls);
    let record = first(&server.records).await;
    assert_eq!((record.protocol, record.source.cluster.as_str()), ("udp", "east"));
    assert_eq!(record.source.identity, "spiffe://east.demo/ns/default/sa/web");
    assert_eq!(record.source.workload, "web-1");
}

#[tokio::test]
async fn datagrams_reach_local_sidecars_and_unmeshed_servers() {
    let world = World::new();
    let app = echo().await;
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Udp, app).await;
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Udp, &[server.ip]).endpoints(
        "plain",
        Protocol::Udp,
        &[app.ip()],
        app.port(),
        None,
    );
    let client = Client::start(&world, view);
    check_echo(&client, "reviews".into()).await;
    check_echo(&client, "plain".into()).await;
    let records = client.records.lock().clone();
    let secured: Vec<bool> = records.iter().map(|record| record.mutual_tls).collect();
    assert_eq!(secured, [true, false]);
}

/// A server whose policy allows this account of the local cluster.
async fn allowing(world: &World, account: &str) -> Server {
    let principals = AnyNot { any: vec![StringMatch::Suffix(format!("/sa/{account}"))], not: Vec::new() };
    let object = ObjectRef { kind: "AuthorizationPolicy".into(), namespace: "default".into(), name: "x".into() };
    let origin = Origin { object: Arc::new(object.clone()), path: "spec.rules[0]".into(), name: None };
    let from = vec![SourceMatch { principals, ..SourceMatch::default() }];
    let rules = vec![AuthorizationRule { origin, from, to: Vec::new(), when: Vec::new() }];
    let allow = AuthorizationRules { origin: object, action: AuthorizationAction::Allow, rules, dry_run: false };
    let inbound = InboundPolicy { authorization: vec![Arc::new(allow)], ..InboundPolicy::default() };
    let mut view = ViewBuilder::cluster("east").workload("reviews", Protocol::Udp, MtlsMode::Permissive);
    let mut workload = view.0.workload.take().map(Arc::unwrap_or_clone).unwrap();
    workload.config = Arc::new(WorkloadConfig { inbound, ..WorkloadConfig::default() });
    view.0.workload = Some(Arc::new(workload));
    Server::start(world.credentials("east", &id("east", "reviews")), view, echo().await, address()).await
}

#[tokio::test]
async fn policies_match_the_client_of_datagrams() {
    let world = World::new();
    let open = allowing(&world, "web").await;
    let closed = allowing(&world, "other").await;
    let view = |server: &Server| ViewBuilder::cluster("east").local("reviews", Protocol::Udp, &[server.ip]);
    check_echo(&Client::start(&world, view(&open)), "reviews".into()).await;
    let client = Client::start(&world, view(&closed));
    let flow = Flow::open(&client, "reviews".into());
    flow.to.send(Bytes::from_static(b"x")).await.unwrap();
    flow.ended.await.unwrap();
    assert!(first(&client.records).await.error.is_some());
    let record = first(&closed.records).await;
    assert_eq!((record.protocol, record.error.is_some(), record.bytes_received), ("udp", true, 0));
}

#[tokio::test]
async fn a_port_is_either_tcp_or_udp() {
    let world = World::new();
    for (offered, udp) in [(Protocol::Udp, false), (Protocol::Tcp, true)] {
        let server = Server::start_meshed(&world, "east", "reviews", offered, echo().await).await;
        let client = Client::start(&world, ViewBuilder::cluster("east").local("reviews", offered, &[server.ip]));
        if udp {
            let flow = Flow::open(&client, "reviews".into());
            flow.to.send(Bytes::from_static(b"x")).await.unwrap();
            flow.ended.await.unwrap();
        } else {
            let mut stream = TcpStream::connect(client.capture_to("reviews".into()).await).await.unwrap();
            let read = stream.read(&mut [0]).await;
            assert!(matches!(read, Ok(0) | Err(_)), "{read:?}");
        }
        let record = first(&client.records).await;
        assert!(record.reasons.contains(&Reason::UnknownPort { port: PORT }), "{offered:?}: {record:?}");
    }
}

impl Flow {
    /// Waits until the proxy ends the flow, while `cause` is repeated.
    async fn until_ended(&mut self, cause: impl Fn(&mpsc::Sender<Bytes>)) {
        for _ in 0..400 {
            cause(&self.to);
            if tokio::time::timeout(Duration::from_millis(50), &mut self.ended).await.is_ok() {
                return;
            }
        }
        panic!("the flow stays open");
    }
}

#[tokio::test]
async fn a_flow_ends_when_its_pod_leaves_the_service() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Udp, echo().await).await;
    let view = |ip| ViewBuilder::cluster("east").local("reviews", Protocol::Udp, &[ip]);
    let client = Client::start(&world, view(server.ip));
    let mut flow = Flow::open(&client, "reviews".into());
    flow.exchange(vec![1]).await;
    client.view.send_replace(Arc::new(view(address()).0));
    flow.until_ended(|_| {}).await;
    assert_eq!(first(&client.records).await.error, None, "a change is not a failure");
}

#[tokio::test]
async fn a_remote_flow_ends_when_a_gateway_reports_its_pod_or_its_path() {
    let [cluster, namespace, service_name, name] = ["west", "default", "reviews", "reviews-west-1"].map(str::to_owned);
    let withdrawn = Some(api::tunnel::Pod { cluster, namespace, service: service_name, name, departure: None });
    let events = [
        PathEvent { withdrawn, usable: true, ..PathEvent::default() },
        PathEvent { path: "gateway-1-to-west".into(), ..PathEvent::default() },
    ];
    for event in events {
        let world = World::new();
        let (_server, gateway, view) = crate::remote::west(&world, Protocol::Udp, echo().await).await;
        let client = Client::start(&world, view);
        let mut flow = Flow::open(&client, service("reviews").clusterset_host());
        flow.exchange(vec![1]).await;
        flow.until_ended(|_| drop(gateway.events.send(event.clone()))).await;
    }
}

#[tokio::test]
async fn new_flows_avoid_a_ready_pod_in_which_nothing_listens() {
    let world = World::new();
    let dead = Server::start_meshed(&world, "east", "reviews", Protocol::Udp, (address(), PORT).into()).await;
    let alive = Server::start_meshed(&world, "east", "reviews", Protocol::Udp, echo().await).await;
    let view = |ips: &[_]| ViewBuilder::cluster("east").local("reviews", Protocol::Udp, ips);
    let client = Client::start(&world, view(&[dead.ip]));
    Flow::open(&client, "reviews".into()).until_ended(|to| drop(to.try_send(Bytes::new()))).await;
    client.view.send_replace(Arc::new(view(&[dead.ip, alive.ip]).0));
    for _ in 0..8 {
        check_echo(&client, "reviews".into()).await;
    }
}
