//! Floods against the listeners of a live fleet: each process stays within its memory, responds to normal requests
//! during the flood in bounded time, and reports in a metric what it closed to protect itself.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use identity::{Credentials, PeerPolicy, TrustBundles, connect_tls};
use mesh::model::{Namespace, SpiffeId, TrustDomain};
use multicluster_tests::{Scenario, step};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream, UdpSocket};
use tokio::time::{Instant, timeout};

const FLEET: &str = "
name: floods
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web, serviceAccount: web, labels: {app: web, version: v1}}
  - name: west
    gateways: 1
    workloads:
      - name: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v2}
        export: true
        ports: [{name: http, port: 9080, protocol: http}]
";

const INGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: gw, namespace: default}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop, namespace: default}
spec:
  hosts: ['*']
  gateways: [gw]
  http: [{directResponse: {status: 200}}]
";

/// The source of floods, which is not that of the fleet's own processes and of the normal requests.
const FLOODER: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 9, 9, 9));
/// Idle connections of one source.
const STALLED: usize = 400;
/// The requests that a proxy lets one HTTP/2 connection have open.
const OPEN_STREAMS: u32 = 1024;
/// How long a normal request during a flood may take, on a machine that others use too.
const BOUND: Duration = Duration::from_secs(8);
/// How much one flood may raise the peak memory of a process. The open requests of one connection take about 36 MiB.
const FLOOD_GROWTH: u64 = 64 << 20;
/// Like `FLOOD_GROWTH`, but for all floods together. Each worker thread has a heap of its own, so a flood may not reuse
/// what an earlier one has freed.
const TOTAL_GROWTH: u64 = 2 * FLOOD_GROWTH;
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

/// The protocol of a listener.
#[derive(Clone)]
enum ListenerProtocol {
    /// Mutual TLS with HTTP/2 inside, as this identity.
    Mutual(Credentials),
    /// The same between gateways.
    Tunnel(Credentials),
    /// TLS with HTTP/2 inside, without client certificates.
    Open(Credentials),
    /// HTTP in plain text; a normal request.
    Plain(&'static str),
}

struct ListenerCase {
    process: &'static str,
    name: &'static str,
    address: SocketAddr,
    speaks: ListenerProtocol,
}

fn id(trust_domain: &str, account: &str) -> SpiffeId {
    SpiffeId::new(TrustDomain::new(trust_domain).unwrap(), Namespace::new("default").unwrap(), account).unwrap()
}

fn system(trust_domain: &str, account: &str) -> SpiffeId {
    SpiffeId::system(TrustDomain::new(trust_domain).unwrap(), account).unwrap()
}

fn listener_cases(scenario: &Scenario) -> Vec<ListenerCase> {
    let plan = scenario.fleet.plan();
    let (east, west) = (plan.cluster("east").unwrap(), plan.cluster("west").unwrap());
    let pod = |name: &str| plan.clusters.iter().flat_map(|cluster| &cluster.pods).find(|pod| pod.workload == name);
    let (web, reviews) = (pod("web").unwrap().ip, pod("reviews").unwrap().ip);
    let mutual = |id| ListenerProtocol::Mutual(scenario.test_credentials(id).good());
    let open = || {
        let mut bundles = TrustBundles::default();
        for name in ["hub", "east", "west"] {
            bundles.insert(scenario.ca(name).bundle(1).unwrap());
        }
        ListenerProtocol::Open(Credentials::anonymous(bundles))
    };
    let case = |process, name, ip: Ipv4Addr, port, speaks| ListenerCase {
        process,
        name,
        address: SocketAddr::from((ip, port)),
        speaks,
    };
    let gateway = west.gateways[0].ip;
    let explicit = "GET http://reviews.default.svc.clusterset.local:9080/x HTTP/1.1\r\nhost: x\r\n\r\n";
    let plain = "GET /x HTTP/1.1\r\nhost: reviews.default.svc.cluster.local:9080\r\n\r\n";
    let shop = "GET / HTTP/1.1\r\nhost: shop.example\r\n\r\n";
    let health = "GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n";
    vec![
        case("hub-1", "hub api", plan.hub[0].ip, 7443, mutual(system("hub.demo", "operator"))),
        case("hub-1", "hub join", plan.hub[0].ip, 7444, open()),
        case("west/agent", "agent discovery", west.agent, 15010, mutual(id("west.demo", "reviews"))),
        case("west/agent", "agent ca", west.agent, 15012, open()),
        case("west/gateway-1", "gateway hbone", gateway, 15008, mutual(id("west.demo", "reviews"))),
        case(
            "west/gateway-1",
            "gateway tunnel",
            gateway,
            15443,
            ListenerProtocol::Tunnel(scenario.test_credentials(system("east.demo", "gateway")).good()),
        ),
        case("west/gateway-1", "gateway admin", gateway, 15020, ListenerProtocol::Plain(health)),
        case("west/reviews-1/sidecar", "sidecar mtls", reviews, 15008, mutual(id("east.demo", "web"))),
        case("west/reviews-1/sidecar", "sidecar plain", reviews, 9080, ListenerProtocol::Plain(plain)),
        case("east/web-1/sidecar", "sidecar explicit", web, 15001, ListenerProtocol::Plain(explicit)),
        case("east/istio-ingressgateway", "ingress", east.edges[0].ip, 8080, ListenerProtocol::Plain(shop)),
    ]
}

async fn dial(address: SocketAddr, from: Option<IpAddr>) -> std::io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    if let Some(from) = from {
        socket.bind(SocketAddr::new(from, 0))?;
    }
    socket.connect(address).await
}

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

impl ListenerCase {
    /// A connection that is ready for HTTP.
    async fn open(&self, from: Option<IpAddr>) -> Result<Box<dyn Stream>, String> {
        let tcp = dial(self.address, from).await.map_err(|error| error.to_string())?;
        let (credentials, alpn) = match &self.speaks {
            ListenerProtocol::Plain(_) => return Ok(Box::new(tcp)),
            ListenerProtocol::Tunnel(credentials) => (credentials, api::TUNNEL_TCP_ALPN),
            ListenerProtocol::Mutual(credentials) | ListenerProtocol::Open(credentials) => (credentials, &b"h2"[..]),
        };
        let config = credentials.client_config(PeerPolicy::AnyKnown, &[alpn]).unwrap();
        let (stream, _) = connect_tls(config, tcp, BOUND).await.map_err(|error| format!("{error:?}"))?;
        Ok(Box::new(stream))
    }

    /// A normal request on a connection of its own, and how long it took.
    async fn normal(&self) -> Result<Duration, String> {
        let begun = Instant::now();
        let answered = async {
            let mut stream = self.open(None).await?;
            let request = if let ListenerProtocol::Plain(request) = self.speaks { request.as_bytes() } else { PREFACE };
            stream.write_all(request).await.map_err(|error| error.to_string())?;
            let mut answer = [0; 12];
            stream.read_exact(&mut answer).await.map_err(|error| error.to_string())?;
            if matches!(self.speaks, ListenerProtocol::Plain(_)) && answer != *b"HTTP/1.1 200" {
                return Err(String::from_utf8_lossy(&answer).into_owned());
            }
            Ok(begun.elapsed())
        };
        timeout(BOUND, answered).await.map_err(|_| format!("no response within {BOUND:?}"))?
    }

    /// Sends this until the listener closes the connection, or all of it is sent; whether the listener closed it.
    async fn flood(&self, first: &[u8], again: &[u8], times: usize) -> Result<bool, String> {
        let stream = self.open(Some(FLOODER)).await?;
        let (mut reads, mut writes) = tokio::io::split(stream);
        let sending = async {
            writes.write_all(first).await?;
            for _ in 0..times {
                writes.write_all(again).await?;
            }
            writes.flush().await
        };
        let mut sink = vec![0; 64 * 1024];
        let ended = async { while matches!(reads.read(&mut sink).await, Ok(1..)) {} };
        tokio::pin!(ended);
        let sent = async {
            tokio::select! {
                () = ended.as_mut() => true,
                sent = sending => sent.is_err(),
            }
        };
        let ended_early = timeout(Duration::from_secs(4), sent).await.unwrap_or(false);
        // A listener that reads everything and keeps nothing is fine, too: memory and normal requests are checked.
        Ok(ended_early || timeout(Duration::from_millis(500), ended).await.is_ok())
    }
}

fn frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
}

/// `:method: POST`, `:scheme: http`, `:path: /`, all of the static table, and an authority.
fn head() -> Vec<u8> {
    [&[0x83, 0x86, 0x84, 0x01, 1][..], b"x"].concat()
}

/// Floods of frames: what comes first, what again and again, and how often.
fn frames() -> Vec<(&'static str, Vec<u8>, Vec<u8>, usize)> {
    let preface = PREFACE.to_vec();
    let open = |stream: u32| frame(1, 4, stream, &head());
    let reset = |stream: u32| frame(3, 0, stream, &8_u32.to_be_bytes());
    let pairs: Vec<u8> = (0..4000).flat_map(|n| [open(2 * n + 1), reset(2 * n + 1)].concat()).collect();
    let streams = |count: u32| (0..count).flat_map(|n| open(2 * n + 1)).collect();
    let begun = [preface.clone(), frame(1, 0, 1, &head())].concat();
    let body = [preface.clone(), open(1)].concat();
    let bomb = [0x40, 1, b'a', 0x7f, 0xbd, 0x1d];
    vec![
        ("rapid reset", preface.clone(), pairs, 1),
        // The listener has no reason to close this connection, so every request reaches the application.
        ("open streams", preface.clone(), streams(OPEN_STREAMS), 1),
        ("too many streams", preface.clone(), streams(20_000), 1),
        ("CONTINUATION", begun, frame(9, 0, 1, &[0; 8192]), 4000),
        ("PING", preface.clone(), frame(6, 0, 0, &[0; 8]).repeat(1000), 200),
        ("SETTINGS", preface.clone(), frame(4, 0, 0, &[]).repeat(1000), 200),
        ("empty DATA", body, frame(0, 0, 1, &[]).repeat(1000), 200),
        // One field of 3,900 bytes goes into the table, and is named 10,000 times by a byte each.
        ("HPACK", preface, frame(1, 5, 1, &[&head()[..], &bomb, &[b'x'; 3900], &[0xbe; 10_000]].concat()), 1),
    ]
}

/// The connections that a process closed to protect itself: reasons by listener.
async fn shed(scenario: &Scenario, process: &str) -> String {
    let admin = SocketAddr::new(scenario.fleet.process(process).unwrap().address.ip(), 15020);
    let (_, metrics) = fleet::http::get(admin, "/metrics", BOUND).await.unwrap();
    let text = String::from_utf8_lossy(&metrics).into_owned();
    text.lines()
        .filter(|line| line.starts_with("isthmus_listener_shed_total{"))
        .map(|line| format!("{line}\n"))
        .collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn floods_cost_bounded_memory_and_block_no_normal_requests() {
    let _alone = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("east", INGRESS).await;
    let cases = listener_cases(&scenario);
    for case in &cases {
        let took = case.normal().await.unwrap_or_else(|why| panic!("{}: {why}\n{}", case.name, scenario.logs()));
        println!("{}: {took:?} without a flood", case.name);
    }
    let processes: BTreeMap<_, _> =
        cases.iter().map(|case| (case.process, scenario.memory(case.process).resident)).collect();
    let mut wrong = Vec::new();
    step("dns");
    dns(&scenario, &mut wrong).await;
    for case in &cases {
        step(case.name);
        stalled(case, &mut wrong).await;
        if let ListenerProtocol::Plain(_) = case.speaks {
            slow(case, &mut wrong).await;
        }
        // The admin listener supports HTTP/1 only.
        if case.address.port() != 15020 && case.address.port() != 15001 {
            for (name, first, again, times) in frames() {
                let before = scenario.memory(case.process).peak;
                let (ended, problem) = tokio::join!(case.flood(&first, &again, times), normal(case, name));
                wrong.extend(problem);
                let growth = scenario.memory(case.process).peak.saturating_sub(before);
                println!("  {name}: ended by the listener: {ended:?}; {} MiB more", growth >> 20);
                if growth > FLOOD_GROWTH {
                    wrong.push(format!("{} grew by {growth} bytes during the flood of {name}", case.name));
                }
            }
        }
    }
    for (process, before) in processes {
        let peak = scenario.memory(process).peak;
        println!("{process}: {} MiB before, {} MiB at most", before >> 20, peak >> 20);
        if peak.saturating_sub(before) > TOTAL_GROWTH {
            wrong.push(format!("{process} grew from {before} to {peak} bytes"));
        }
        let shed = shed(&scenario, process).await;
        print!("{shed}");
        if shed.is_empty() {
            wrong.push(format!("{process} does not report any load shedding"));
        }
    }
    assert!(wrong.is_empty(), "{}\n{}", wrong.join("\n"), scenario.logs());
}

/// A normal request; what is wrong with it.
async fn normal(case: &ListenerCase, flood: &str) -> Option<String> {
    case.normal().await.err().map(|why| format!("{} during the flood of {flood}: {why}", case.name))
}

/// Connections that stall in the handshake, or before their first byte.
async fn stalled(case: &ListenerCase, wrong: &mut Vec<String>) {
    let mut held = Vec::new();
    for _ in 0..STALLED {
        held.extend(dial(case.address, Some(FLOODER)).await.ok());
    }
    let took = case.normal().await;
    println!("  {STALLED} stalled connections: {took:?}");
    wrong.extend(took.err().map(|why| format!("{} with stalled connections: {why}", case.name)));
}

/// Heads that come a byte at a time, and one that does not end.
async fn slow(case: &ListenerCase, wrong: &mut Vec<String>) {
    let drip = async {
        let mut held = Vec::new();
        for _ in 0..50 {
            held.extend(dial(case.address, Some(FLOODER)).await.ok());
        }
        loop {
            for stream in &mut held {
                let _ = stream.write_all(b"G").await;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let looks = async {
        let mut wrong = Vec::new();
        for _ in 0..3 {
            wrong.extend(normal(case, "slow heads").await);
        }
        let endless = case.flood(b"GET / HTTP/1.1\r\nx-a: ", &[b'x'; 16 * 1024], 256).await;
        if endless != Ok(true) {
            wrong.push(format!("{}: a head without an end is not refused: {endless:?}", case.name));
        }
        let many = case.flood(b"GET / HTTP/1.1\r\n", &b"x-a: 1\r\n".repeat(100), 100).await;
        if many != Ok(true) {
            wrong.push(format!("{}: a head of 10,000 fields is not refused: {many:?}", case.name));
        }
        wrong
    };
    tokio::select! {
        () = drip => {}
        found = looks => wrong.extend(found),
    }
}

/// A query for the address of `reviews` (RFC 1035 §4.1).
fn question() -> Vec<u8> {
    let mut message = b"\x12\x34\x01\0\0\x01\0\0\0\0\0\0".to_vec();
    for label in "reviews.default.svc.clusterset.local".split('.') {
        message.push(u8::try_from(label.len()).unwrap());
        message.extend(label.as_bytes());
    }
    message.extend(b"\0\0\x01\0\x01");
    message
}

/// A flood of UDP queries and stalled TCP connections, and a normal query meanwhile.
async fn dns(scenario: &Scenario, wrong: &mut Vec<String>) {
    let (process, east) = ("east/dns", scenario.fleet.cluster("east").unwrap());
    let (address, before) = (SocketAddr::from((east.dns, east.dns_port)), scenario.memory("east/dns").resident);
    let mut held = Vec::new();
    for _ in 0..STALLED {
        held.extend(dial(address, Some(FLOODER)).await.ok());
    }
    let flooder = UdpSocket::bind((FLOODER, 0)).await.unwrap();
    for _ in 0..20_000 {
        let _ = flooder.send_to(&question(), address).await;
    }
    let asker = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let begun = Instant::now();
    let answered = async {
        let mut answer = [0; 512];
        loop {
            // As resolvers do: a datagram may be lost, above all in a flood.
            asker.send_to(&question(), address).await.unwrap();
            if let Ok(received) = timeout(Duration::from_secs(1), asker.recv(&mut answer)).await {
                return answer[..received.unwrap()].to_vec();
            }
        }
    };
    match timeout(BOUND, answered).await {
        Ok(answer) if answer[3] & 15 == 0 => println!("  by UDP during the flood: {:?}", begun.elapsed()),
        other => wrong.push(format!("dns during a flood: {other:?}")),
    }
    let by_tcp = async {
        let mut stream = dial(address, None).await?;
        let message = question();
        stream.write_all(&u16::try_from(message.len()).unwrap().to_be_bytes()).await?;
        stream.write_all(&message).await?;
        stream.read_u16().await
    };
    let by_tcp = timeout(BOUND, by_tcp).await;
    println!("  by TCP with stalled connections: {by_tcp:?}");
    if !matches!(by_tcp, Ok(Ok(1..))) {
        wrong.push(format!("dns by TCP with stalled connections: {by_tcp:?}"));
    }
    let peak = scenario.memory(process).peak;
    if peak.saturating_sub(before) > FLOOD_GROWTH {
        wrong.push(format!("{process} grew from {before} to {peak} bytes"));
    }
}
