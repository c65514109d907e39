//! However a transfer ends, its receiver gets all bytes or an error.

use futures_util::future::join_all;
use multicluster_tests::application::{Dial, PATIENCE, read_head, replace_application};
use multicluster_tests::{Scenario, eventually, step};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

const FLEET: &str = "
name: endings
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    ingress: [{ports: [{port: 31400, targetPort: 31400}]}]
    workloads:
      - {name: web}
      - {name: near, ports: &ports [{name: tcp, port: 9000, protocol: tcp}, {name: http, port: 9080, protocol: http}]}
  - name: west
    workloads: [{name: far, export: true, ports: *ports}]
";

const ROUTES: &str = "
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
";

const WEB: &str = "east/web-1/sidecar";
const NEAR: &str = "east/near-1/sidecar";
const FAR: &str = "west/far-1/sidecar";
const INGRESS: &str = "east/istio-ingressgateway";
const EAST: &str = "east/gateway-1";
const WEST: &str = "west/gateway-1";

/// More than the receiver's buffer, so that the last bytes wait in a proxy's socket when the transfer ends.
const REST: usize = 100_000;

/// The transfers whose receivers can tell a failure only by a reset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    TcpDownload,
    TcpDownloadAfterHalfClose,
    TcpUpload,
    WebSocketDownload,
    WebSocketUpload,
    ResponseWithoutLength,
}

const KINDS: [Kind; 6] = [
    Kind::TcpDownload,
    Kind::TcpDownloadAfterHalfClose,
    Kind::TcpUpload,
    Kind::WebSocketDownload,
    Kind::WebSocketUpload,
    Kind::ResponseWithoutLength,
];

/// Each array has the TCP port first, and then the HTTP port.
struct Route<'a> {
    proxies: &'static [&'static str],
    dials: [Dial; 2],
    servers: &'a [TcpListener; 2],
}

/// A transfer whose first byte has arrived.
struct Transfer {
    name: String,
    sender: TcpStream,
    receiver: TcpStream,
}

impl Route<'_> {
    async fn connect_tcp(&self) -> [TcpStream; 2] {
        [self.dials[0].connect().await, self.servers[0].accept().await.unwrap().0]
    }

    async fn connect_http(&self, version: &str, status: u16, headers: &str) -> [TcpStream; 2] {
        let mut client = self.dials[1].connect().await;
        let request = format!("GET / HTTP/{version}\r\nhost: {}\r\n{headers}\r\n", self.dials[1].authority());
        client.write_all(request.as_bytes()).await.unwrap();
        let mut server = self.servers[1].accept().await.unwrap().0;
        read_head(&mut server).await.unwrap();
        server.write_all(format!("HTTP/1.1 {status} OK\r\n{headers}\r\n").as_bytes()).await.unwrap();
        read_head(&mut client).await.unwrap();
        [client, server]
    }

    async fn begin(&self, kind: Kind) -> Transfer {
        let [mut client, mut server] = match kind {
            Kind::TcpDownload | Kind::TcpDownloadAfterHalfClose | Kind::TcpUpload => self.connect_tcp().await,
            Kind::WebSocketDownload | Kind::WebSocketUpload => {
                self.connect_http("1.1", 101, "connection: upgrade\r\nupgrade: websocket\r\n").await
            }
            Kind::ResponseWithoutLength => self.connect_http("1.0", 200, "").await,
        };
        if kind == Kind::TcpDownloadAfterHalfClose {
            client.shutdown().await.unwrap();
            assert_eq!(server.read(&mut [0]).await.unwrap(), 0);
        }
        let name = format!("{kind:?} through {:?}", self.proxies);
        let mut transfer = match kind {
            Kind::TcpUpload | Kind::WebSocketUpload => Transfer { name, sender: client, receiver: server },
            _ => Transfer { name, sender: server, receiver: client },
        };
        transfer.sender.write_u8(1).await.unwrap();
        transfer.receiver.read_u8().await.unwrap();
        transfer
    }
}

/// Every kind of transfer on every route that has one of these proxies.
async fn begin_through(routes: &[Route<'_>], proxies: &[&str]) -> Vec<Transfer> {
    let mut transfers = Vec::new();
    for route in routes.iter().filter(|route| route.proxies.iter().any(|proxy| proxies.contains(proxy))) {
        for kind in KINDS {
            let begun = timeout(PATIENCE, route.begin(kind)).await;
            transfers.push(begun.unwrap_or_else(|_| panic!("{kind:?} through {:?} did not begin", route.proxies)));
        }
    }
    transfers
}

/// The number of bytes until a normal end; `None` after an error.
async fn read_rest(mut receiver: TcpStream, name: &str) -> Option<usize> {
    let read = timeout(PATIENCE, receiver.read_to_end(&mut Vec::new())).await;
    read.unwrap_or_else(|_| panic!("{name} did not end")).ok()
}

async fn assert_broken(transfers: Vec<Transfer>) {
    for Transfer { name, receiver, sender: _open } in transfers {
        assert_eq!(read_rest(receiver, &name).await, None, "{name} looks complete");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_completed_transfer_ends_without_an_error() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("east", ROUTES).await;
    let near = replace_application(&scenario, "east/near-1").await;
    let far = replace_application(&scenario, "west/far-1").await;
    let service = |host| [9000, 9080].map(|port| Dial::service(&scenario, host, port));
    let ingress_ip = scenario.fleet.cluster("east").unwrap().edges[0].ip;
    let near_ip = scenario.fleet.pod("east/near-1").unwrap().1.ip;
    let routes = [
        Route { proxies: &[WEB, NEAR], dials: service("near"), servers: &near },
        Route { proxies: &[WEB, EAST, WEST, FAR], dials: service("far.default.svc.clusterset.local"), servers: &far },
        Route {
            proxies: &[INGRESS, NEAR],
            dials: [31400, 8080].map(|port| Dial::Address((ingress_ip, port).into())),
            servers: &near,
        },
        Route {
            proxies: &[NEAR],
            dials: [9000, 9080].map(|port| Dial::Address((near_ip, port).into())),
            servers: &near,
        },
    ];

    step("the sender completes");
    for Transfer { name, mut sender, receiver } in begin_through(&routes, &[NEAR, FAR]).await {
        tokio::spawn(async move { sender.write_all(&vec![0; REST]).await });
        assert_eq!(read_rest(receiver, &name).await, Some(REST), "{name}");
    }

    step("the sender crashes");
    for Transfer { name, sender, receiver } in begin_through(&routes, &[NEAR, FAR]).await {
        sender.set_zero_linger().unwrap();
        drop(sender);
        assert_eq!(read_rest(receiver, &name).await, None, "{name} looks complete");
    }

    // Proxies that share no route end together, because each drain takes seconds.
    for proxies in [&[WEB, INGRESS][..], &[NEAR, FAR], &[WEST]] {
        for signal in ["KILL", "TERM"] {
            step(&format!("{signal} to {proxies:?}"));
            let transfers = begin_through(&routes, proxies).await;
            let restart = async |proxy: &&str| {
                scenario.ok(&["fleet", "kill", proxy, "--signal", signal]).await;
                let process = scenario.fleet.record(proxy).unwrap();
                eventually("the proxy exits", PATIENCE, async || {
                    (!process.is_alive()).then_some(()).ok_or_else(String::new)
                })
                .await;
                scenario.ok(&["fleet", "start", proxy]).await;
            };
            join_all(proxies.iter().map(restart)).await;
            assert_broken(transfers).await;
        }
    }

    step("the client is revoked");
    let transfers = begin_through(&routes, &[WEB]).await;
    scenario.ok(&["trust", "revoke", "east/web"]).await;
    assert_broken(transfers).await;
}
