//! On every path, random conversations end as they do on a direct TCP connection. `ISTHMUS_SEED` repeats a run.

use std::net::SocketAddr;
use std::time::Duration;

use multicluster_tests::{Scenario, eventually, step};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Barrier;
use tokio::time::{sleep, timeout};

use multicluster_tests::application::{Dial, TEST_TIMEOUT, listen, read_head, replace_application};
use multicluster_tests::lanes::exchange_until_on_lanes;

const CONVERSATIONS: u64 = 30;

const FLEET: &str = "
name: byte-streams
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{ports: [{port: 31400, targetPort: 31400}]}]
    egress: [{ports: [{port: 31500, targetPort: 31500}]}]
    workloads:
      - {name: web}
      - {name: near, ports: [{name: tcp, port: 9000, protocol: tcp}, {name: http, port: 9080, protocol: http}]}
  - name: west
    gateways: 1
    workloads:
      - {name: far, export: true, ports: [{name: tcp, port: 9000, protocol: tcp}, {name: http, port: 9080, protocol: http}]}
      - {name: legacy, mesh: false, export: true, ports: [{name: tcp, port: 9000, protocol: tcp}]}
";

const EAST: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: in}
spec:
  selector: {istio: ingressgateway}
  servers:
    - {port: {number: 31400, name: tcp, protocol: TCP}, hosts: ['*']}
    - {port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: in}
spec:
  hosts: ['*']
  gateways: [in]
  tcp: [{match: [{port: 31400}], route: [{destination: {host: near, port: {number: 9000}}}]}]
  http: [{route: [{destination: {host: near, port: {number: 9080}}}]}]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: outside}
spec:
  hosts: [outside.example]
  ports: [{number: 9000, name: tcp, protocol: TCP}]
  resolution: STATIC
  endpoints: [{address: OUTSIDE}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: out}
spec:
  selector: {istio: egressgateway}
  servers: [{port: {number: 31500, name: tcp, protocol: TCP}, hosts: [outside.example]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: out}
spec:
  hosts: [outside.example]
  gateways: [mesh, out]
  tcp:
    - match: [{gateways: [mesh], port: 9000}]
      route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 31500}}}]
    - match: [{gateways: [out], port: 31500}]
      route: [{destination: {host: outside.example, port: {number: 9000}}}]
---
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: far}
spec: {services: [far], unmeshedClients: allow}
";

const WEST: &str = "
apiVersion: multicluster.x-k8s.io/v1alpha1
kind: ServiceExport
metadata: {name: legacy, annotations: {isthmus.dev/unmeshed: allow}}
";

/// What one end does.
#[derive(Debug, Clone)]
struct Script {
    /// A pause, then so many bytes.
    writes: Vec<(Duration, usize)>,
    /// Before it reads.
    read_pause: Duration,
    ending: Ending,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ending {
    /// Closes its sending side after its writes, and reads to the end.
    HalfClose,
    /// The same, but it writes only after the peer has closed its sending side.
    WriteAfterPeersEnd,
    /// Closes as soon as it has written and read everything.
    Close,
    /// When both have read everything, writes [`LAST_WORDS`] and resets.
    Reset,
    /// The peer of [`Ending::Reset`].
    AwaitReset,
    /// When both have read everything, writes [`LAST_WORDS`] and closes while the peer is sending.
    Interrupt,
    /// The peer of [`Ending::Interrupt`]: sends until that fails.
    SendUntilInterrupted,
}

/// Few enough bytes to leave the socket before its reset does.
const LAST_WORDS: usize = 700;

/// What one end saw.
#[derive(Debug, Default, PartialEq, Eq)]
struct Outcome {
    /// Bytes that arrived, all of them right.
    received: usize,
    /// Whether the peer's bytes ended without an error, where TCP determines that.
    is_end_clean: Option<bool>,
    has_write_failed: bool,
}

fn conversation(seed: u64) -> [Script; 2] {
    use Ending::*;
    let mut random = StdRng::seed_from_u64(seed);
    let endings = [
        [HalfClose, HalfClose],
        [HalfClose, WriteAfterPeersEnd],
        [HalfClose, Close],
        [Close, Close],
        [Reset, AwaitReset],
        [Interrupt, SendUntilInterrupted],
    ];
    let mut endings = endings[random.random_range(0..endings.len())];
    if random.random() {
        endings.reverse();
    }
    let pause = |random: &mut StdRng| Duration::from_millis(random.random_range(0..60_u64).saturating_sub(40));
    endings.map(|ending| {
        // A reset before any byte has passed can reach a busy sidecar as the failure of its connect, which is retried.
        let fewest = usize::from(ending == Reset);
        let writes = (0..random.random_range(fewest..4)).map(|_| {
            let most = [10, 20_000, 1_200_000][random.random_range(0..3)];
            (pause(&mut random), random.random_range(1..most))
        });
        Script { writes: writes.collect(), read_pause: pause(&mut random), ending }
    })
}

fn byte_at(offset: usize) -> u8 {
    (offset % 251) as u8
}

impl Script {
    fn length(&self) -> usize {
        self.writes.iter().map(|(_, count)| count).sum()
    }

    async fn write(&self, writer: &mut WriteHalf<'_>) -> std::io::Result<()> {
        let mut offset = 0;
        for (pause, count) in &self.writes {
            sleep(*pause).await;
            writer.write_all(&(offset..offset + count).map(byte_at).collect::<Vec<_>>()).await?;
            offset += count;
        }
        if matches!(self.ending, Ending::HalfClose | Ending::WriteAfterPeersEnd) {
            writer.shutdown().await?;
        }
        Ok(())
    }

    async fn play(&self, mut stream: TcpStream, peer: &Self, both_have_read: &Barrier) -> Outcome {
        let (mut reader, mut writer) = stream.split();
        let mut outcome = Outcome::default();
        let reads_to_end = matches!(self.ending, Ending::HalfClose | Ending::WriteAfterPeersEnd);
        let reading = async {
            sleep(self.read_pause).await;
            read(&mut reader, &mut outcome.received, if reads_to_end { usize::MAX } else { peer.length() }).await
        };
        let (end, written) = match self.ending {
            Ending::WriteAfterPeersEnd => (reading.await, self.write(&mut writer).await),
            _ => tokio::join!(reading, self.write(&mut writer)),
        };
        (outcome.is_end_clean, outcome.has_write_failed) = (end, written.is_err());
        if reads_to_end || self.ending == Ending::Close {
            return outcome;
        }
        both_have_read.wait().await;
        match self.ending {
            Ending::AwaitReset => outcome.is_end_clean = read(&mut reader, &mut outcome.received, usize::MAX).await,
            Ending::SendUntilInterrupted => {
                let sending = async { while writer.write_all(&[0; 4096]).await.is_ok() {} };
                // Which of the two gets the error of the socket is a race, so the kind of the end is not compared.
                tokio::join!(sending, read(&mut reader, &mut outcome.received, usize::MAX));
            }
            _ => {
                if self.ending == Ending::Interrupt {
                    outcome.has_write_failed |= reader.read_u8().await.is_err();
                }
                let words: Vec<u8> = (self.length()..).take(LAST_WORDS).map(byte_at).collect();
                outcome.has_write_failed |= writer.write_all(&words).await.is_err();
                if self.ending == Ending::Reset {
                    stream.set_zero_linger().unwrap();
                }
            }
        }
        outcome
    }
}

/// Reads until `received` is `until`, or the stream ends; then it returns whether the end was clean.
async fn read(reader: &mut ReadHalf<'_>, received: &mut usize, until: usize) -> Option<bool> {
    let mut buffer = vec![0; 64 << 10];
    while *received < until {
        let room = buffer.len().min(until - *received);
        let count = match reader.read(&mut buffer[..room]).await {
            Ok(0) => return Some(true),
            Ok(count) => count,
            Err(_) => return Some(false),
        };
        assert!(buffer[..count].iter().zip(*received..).all(|(byte, at)| *byte == byte_at(at)), "wrong bytes");
        *received += count;
    }
    None
}

struct Path<'a> {
    name: &'static str,
    dial: Dial,
    server: &'a TcpListener,
    is_websocket: bool,
    /// If set, each conversation begins when its flow is on lanes on these hops.
    lanes: Option<(&'a Scenario, &'static [&'static str])>,
}

impl Path<'_> {
    async fn open(&self) -> [TcpStream; 2] {
        const UPGRADE: &str = "connection: upgrade\r\nupgrade: websocket\r\n\r\n";
        let client = async {
            let mut client = self.dial.connect().await;
            if self.is_websocket {
                let request = format!("GET / HTTP/1.1\r\nhost: {}\r\n{UPGRADE}", self.dial.authority());
                client.write_all(request.as_bytes()).await.unwrap();
                let head = read_head(&mut client).await.unwrap();
                assert!(head.starts_with("HTTP/1.1 101"), "{}: {head}", self.name);
            }
            client
        };
        let server = async {
            let mut server = self.server.accept().await.unwrap().0;
            if self.is_websocket {
                read_head(&mut server).await.unwrap();
                server.write_all(format!("HTTP/1.1 101 Switching Protocols\r\n{UPGRADE}").as_bytes()).await.unwrap();
            }
            server
        };
        let mut ends = tokio::join!(client, server).into();
        if let Some((scenario, hops)) = self.lanes {
            exchange_until_on_lanes(scenario, &mut ends, hops).await;
        }
        ends
    }

    /// `None` if the conversation is stuck.
    async fn play(&self, [of_client, of_server]: &[Script; 2]) -> Option<(Outcome, Outcome)> {
        let playing = async {
            let ([client, server], barrier) = (self.open().await, Barrier::new(2));
            tokio::join!(of_client.play(client, of_server, &barrier), of_server.play(server, of_client, &barrier))
        };
        timeout(TEST_TIMEOUT, playing).await.ok()
    }
}

/// Moves the QUIC port of west's gateway away, and relays only TCP from where it was.
async fn block_udp(scenario: &Scenario) {
    let ip = scenario.fleet.cluster("west").unwrap().gateways[0].ip;
    let file = scenario.fleet.layout.component("west", "gateway-1").join("gateway.yaml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap().replace(":15443", ":15444")).unwrap();
    scenario.ok(&["fleet", "kill", "west/gateway-1"]).await;
    let relay = listen((ip, 15443).into());
    tokio::spawn(async move {
        while let Ok((mut near, _)) = relay.accept().await {
            tokio::spawn(async move {
                let mut far = TcpStream::connect((ip, 15444)).await?;
                far.set_nodelay(true)?;
                tokio::io::copy_bidirectional(&mut near, &mut far).await
            });
        }
    });
    scenario.ok(&["fleet", "start", "west/gateway-1"]).await;
    let admin = SocketAddr::from((scenario.fleet.cluster("east").unwrap().gateways[0].ip, 15020));
    eventually("the path uses TCP", TEST_TIMEOUT, async || {
        let paths =
            fleet::http::get_json(admin, "/debug/paths", TEST_TIMEOUT).await.map_err(|error| error.to_string())?;
        (paths[0]["transport"] == "tcp" && paths[0]["usable"] == true).then_some(()).ok_or_else(|| paths.to_string())
    })
    .await;
}

async fn listener_for_unmeshed_clients(scenario: &Scenario) -> SocketAddr {
    eventually("the listener", TEST_TIMEOUT, async || {
        let rows = scenario.json(&["gateways", "--listeners", "-o", "json"]).await;
        let row = rows.as_array().unwrap().iter().find(|row| row["state"] == "open" && row["port"] == 9000);
        row.map(|row| row["listener"].as_str().unwrap().parse().unwrap()).ok_or_else(|| rows.to_string())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conversations_end_on_every_path_as_on_a_direct_connection() {
    let seed: u64 = std::env::var("ISTHMUS_SEED").map_or_else(|_| rand::random(), |seed| seed.parse().unwrap());
    println!("ISTHMUS_SEED={seed}");
    let scenario = Scenario::up(FLEET).await;
    let outside_address = scenario.unused_address(1, 9000);
    scenario.apply("west", WEST).await;
    scenario.apply("east", &EAST.replace("OUTSIDE", &outside_address.ip().to_string())).await;
    let [near, near_http] = replace_application(&scenario, "east/near-1").await;
    let [far, far_http] = replace_application(&scenario, "west/far-1").await;
    let [legacy] = replace_application(&scenario, "west/legacy-1").await;
    let outside = listen(outside_address);
    let ingress = |port| Dial::Address((scenario.fleet.cluster("east").unwrap().edges[0].ip, port).into());
    let remote = |name, port| Dial::service(&scenario, &format!("{name}.default.svc.clusterset.local"), port);
    let tcp = |name, dial, server| Path { name, dial, server, is_websocket: false, lanes: None };
    let websocket = |name, dial, server| Path { name, dial, server, is_websocket: true, lanes: None };

    let direct = tcp("direct", Dial::Address(outside_address), &outside);
    let mut expected = Vec::new();
    for number in 0..CONVERSATIONS {
        let scripts = conversation(seed.wrapping_add(number));
        expected.push((direct.play(&scripts).await.unwrap(), scripts));
    }
    let mut wrong = Vec::new();
    let mut compare = async |path: Path<'_>| {
        step(path.name);
        for (outcome, scripts) in &expected {
            let seen = path.play(scripts).await;
            if seen.as_ref() != Some(outcome) {
                return wrong.push(format!("{}: {scripts:?}\n  direct: {outcome:?}\n  seen: {seen:?}", path.name));
            }
        }
    };
    let near_ip = scenario.fleet.pod("east/near-1").unwrap().1.ip;
    for path in [
        tcp("local", Dial::service(&scenario, "near", 9000), &near),
        tcp("plain text to a sidecar", Dial::Address((near_ip, 9000).into()), &near),
        tcp("QUIC", remote("far", 9000), &far),
        tcp("ingress", ingress(31400), &near),
        tcp("egress", Dial::service(&scenario, "outside.example", 9000), &outside),
        tcp("unmeshed client", Dial::Address(listener_for_unmeshed_clients(&scenario).await), &far),
        websocket("local WebSocket", Dial::service(&scenario, "near", 9080), &near_http),
        websocket("remote WebSocket", remote("far", 9080), &far_http),
        websocket("WebSocket at the ingress", ingress(8080), &near_http),
        tcp("unmeshed server", remote("legacy", 9000), &legacy),
    ] {
        compare(path).await;
    }
    let on_lanes = |name, hops| Path { lanes: Some((&scenario, hops)), ..tcp(name, remote("far", 9000), &far) };
    compare(on_lanes("a lane to the gateway", &["sidecar"])).await;
    // Each flow then has an inner connection, and so lanes, that end with it.
    scenario.set_tunnels("{splice_with: [east, west], sharing: false}").await;
    compare(tcp("handovers during conversations", remote("far", 9000), &far)).await;
    compare(on_lanes("lanes on both hops", &["sidecar", "gateway"])).await;
    scenario.set_tunnels("{}").await;
    block_udp(&scenario).await;
    compare(tcp("TCP between gateways", remote("far", 9000), &far)).await;
    assert!(wrong.is_empty(), "ISTHMUS_SEED={seed}\n{}", wrong.join("\n"));
}
