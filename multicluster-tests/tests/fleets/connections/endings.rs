//! However a transfer ends, its receiver gets all bytes or an error.

mod ends;

use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use multicluster_tests::application::{Dial, TEST_TIMEOUT, read_head, replace_application};
use multicluster_tests::{Certificates, Scenario, binaries, curl, eventually, step};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use ends::End;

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

const TIMEOUTS: &str = "
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: far}
spec: {host: far.default.svc.clusterset.local, trafficPolicy: {connectionPool: {tcp: {idleTimeout: 5s}}}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: far}
spec:
  hosts: [far.default.svc.clusterset.local]
  http: [{timeout: 5s, route: [{destination: {host: far.default.svc.clusterset.local}}]}]
";

const WEB: &str = "east/web-1/sidecar";
const NEAR: &str = "east/near-1/sidecar";
const FAR: &str = "west/far-1/sidecar";
const INGRESS: &str = "east/istio-ingressgateway";
const EAST: &str = "east/gateway-1";
const WEST: &str = "west/gateway-1";

/// More than the receiver's buffer, so that the last bytes wait in a proxy's socket when the transfer ends.
const REST: usize = 100_000;

/// The transfers whose receivers know no length.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    TcpDownload,
    TcpDownloadAfterHalfClose,
    TcpUpload,
    WebSocketDownload,
    WebSocketUpload,
    ResponseWithoutLength,
    ChunkedResponse,
    ChunkedUpload,
    Http2Response,
    Http2Upload,
}

const KINDS: [Kind; 10] = [
    Kind::TcpDownload,
    Kind::TcpDownloadAfterHalfClose,
    Kind::TcpUpload,
    Kind::WebSocketDownload,
    Kind::WebSocketUpload,
    Kind::ResponseWithoutLength,
    Kind::ChunkedResponse,
    Kind::ChunkedUpload,
    Kind::Http2Response,
    Kind::Http2Upload,
];

/// WebSockets have no timeout, and that of a request begins after its upload.
const KINDS_WITH_TIMEOUTS: [Kind; 6] = [
    Kind::TcpDownload,
    Kind::TcpDownloadAfterHalfClose,
    Kind::TcpUpload,
    Kind::ResponseWithoutLength,
    Kind::ChunkedResponse,
    Kind::Http2Response,
];

const CHUNKED: &str = "transfer-encoding: chunked\r\n";
const UPGRADE: &str = "connection: upgrade\r\nupgrade: websocket\r\n";

/// Each array has the TCP port first, and then the HTTP port.
struct Route<'a> {
    proxies: &'static [&'static str],
    dials: [Dial; 2],
    servers: &'a [TcpListener; 2],
}

/// A transfer whose first byte has arrived.
struct Transfer {
    name: String,
    sender: End,
    receiver: End,
}

impl Route<'_> {
    async fn connect_tcp(&self) -> [TcpStream; 2] {
        [self.dials[0].connect().await, self.servers[0].accept().await.unwrap().0]
    }

    async fn respond(&self, status: u16, headers: &str) -> TcpStream {
        let mut server = self.servers[1].accept().await.unwrap().0;
        read_head(&mut server).await.unwrap();
        server.write_all(format!("HTTP/1.1 {status} OK\r\n{headers}\r\n").as_bytes()).await.unwrap();
        server
    }

    async fn connect_http(&self, line: &str, status: u16, headers: &str) -> [TcpStream; 2] {
        let mut client = self.dials[1].connect().await;
        let request = format!("{line}\r\nhost: {}\r\n{headers}\r\n", self.dials[1].authority());
        client.write_all(request.as_bytes()).await.unwrap();
        let server = self.respond(status, headers).await;
        read_head(&mut client).await.unwrap();
        [client, server]
    }

    async fn connect_http2(&self, is_upload: bool) -> [End; 2] {
        let (mut requests, connection) = h2::client::handshake(self.dials[1].connect().await).await.unwrap();
        tokio::spawn(connection);
        let request = http::Request::post(format!("http://{}/", self.dials[1].authority())).body(()).unwrap();
        let (response, stream) = requests.send_request(request, !is_upload).unwrap();
        let server = self.respond(200, &format!("{CHUNKED}connection: close\r\n")).await;
        [End::Http2(stream, response.await.unwrap().into_body()), End::Chunked(server)]
    }

    async fn begin(&self, kind: Kind) -> Transfer {
        let is_upload =
            matches!(kind, Kind::TcpUpload | Kind::WebSocketUpload | Kind::ChunkedUpload | Kind::Http2Upload);
        let [client, server] = match kind {
            Kind::TcpDownload | Kind::TcpUpload => self.connect_tcp().await.map(End::Raw),
            Kind::TcpDownloadAfterHalfClose => {
                let [mut client, mut server] = self.connect_tcp().await;
                client.shutdown().await.unwrap();
                assert_eq!(server.read(&mut [0]).await.unwrap(), 0);
                [client, server].map(End::Raw)
            }
            Kind::WebSocketDownload | Kind::WebSocketUpload => {
                self.connect_http("GET / HTTP/1.1", 101, UPGRADE).await.map(End::Raw)
            }
            Kind::ResponseWithoutLength => self.connect_http("GET / HTTP/1.0", 200, "").await.map(End::Raw),
            Kind::ChunkedResponse => {
                let [client, server] = self.connect_http("GET / HTTP/1.1", 200, "").await;
                [End::Chunked(client), End::Raw(server)]
            }
            Kind::ChunkedUpload => self.connect_http("POST / HTTP/1.1", 200, CHUNKED).await.map(End::Chunked),
            Kind::Http2Response | Kind::Http2Upload => self.connect_http2(is_upload).await,
        };
        let [mut sender, mut receiver] = if is_upload { [client, server] } else { [server, client] };
        sender.send(1).await;
        receiver.read_first().await;
        Transfer { name: format!("{kind:?} through {:?}", self.proxies), sender, receiver }
    }
}

/// Every kind of transfer on every route that has one of these proxies.
async fn begin_through(routes: &[Route<'_>], proxies: &[&str]) -> Vec<Transfer> {
    let mut transfers = Vec::new();
    for route in routes.iter().filter(|route| route.proxies.iter().any(|proxy| proxies.contains(proxy))) {
        for kind in KINDS {
            let begun = timeout(TEST_TIMEOUT, route.begin(kind)).await;
            transfers.push(begun.unwrap_or_else(|_| panic!("{kind:?} through {:?} did not begin", route.proxies)));
        }
    }
    transfers
}

/// The number of bytes until a normal end; `None` after an error.
async fn read_rest(receiver: End, name: &str) -> Option<usize> {
    let read = timeout(TEST_TIMEOUT, receiver.read_rest()).await;
    read.unwrap_or_else(|_| panic!("{name} did not end"))
}

async fn assert_completed(transfers: Vec<Transfer>) {
    for Transfer { name, sender, receiver } in transfers {
        let _open = tokio::spawn(sender.complete(REST));
        assert_eq!(read_rest(receiver, &name).await, Some(REST), "{name}");
    }
}

async fn assert_broken(transfers: Vec<Transfer>) {
    for Transfer { name, receiver, sender: _open } in transfers {
        assert_eq!(read_rest(receiver, &name).await, None, "{name} looks complete");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_completed_transfer_ends_without_an_error() {
    let scenario = Scenario::up(FLEET).await;
    // Only silence tells a gateway that its peer was killed.
    scenario.set_tunnels("{idle_timeout_seconds: 15}").await;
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
    assert_completed(begin_through(&routes, &[NEAR, FAR]).await).await;

    step("the sender crashes");
    for Transfer { name, sender, receiver } in begin_through(&routes, &[NEAR, FAR]).await {
        sender.crash();
        assert_eq!(read_rest(receiver, &name).await, None, "{name} looks complete");
    }

    step("the client's proxy times out");
    scenario.apply("east", TIMEOUTS).await;
    let mut transfers = Vec::new();
    for kind in KINDS_WITH_TIMEOUTS {
        transfers.push(timeout(TEST_TIMEOUT, routes[1].begin(kind)).await.unwrap());
    }
    assert_broken(transfers).await;
    scenario.delete("east", TIMEOUTS).await;

    // Proxies that share no route end together, because each drain takes seconds.
    for proxies in [&[WEB, INGRESS][..], &[NEAR, FAR], &[EAST], &[WEST]] {
        let is_east_west = proxies == [EAST] || proxies == [WEST];
        for signal in ["KILL", "TERM"] {
            step(&format!("{signal} to {proxies:?}"));
            let transfers = begin_through(&routes, proxies).await;
            let restart = async |proxy: &&str| {
                scenario.ok(&["fleet", "kill", proxy, "--signal", signal]).await;
                let process = scenario.fleet.record(proxy).unwrap();
                eventually("the proxy exits", TEST_TIMEOUT, async || {
                    (!process.is_alive()).then_some(()).ok_or_else(String::new)
                })
                .await;
                scenario.ok(&["fleet", "start", proxy]).await;
            };
            join_all(proxies.iter().map(restart)).await;
            if is_east_west && signal == "TERM" {
                // They have waited for the replacement.
                assert_completed(transfers).await;
            } else {
                assert_broken(transfers).await;
            }
        }
    }

    step("the client is revoked while its connections to the other cluster are parked");
    let transfers = begin_through(&routes, &[WEB]).await;
    scenario.drain_gateways(&[WEST]).await;
    scenario.ok(&["trust", "revoke", "east/web"]).await;
    scenario.fleet.start_again(&[WEST]).await.unwrap();
    assert_broken(transfers).await;
}

/// Adds transfers that nobody reads until a proxy runs out of memory. How many that takes depends on their windows. Unread
/// data is shed first, so the transfer that is just beginning is safe.
async fn flood_until_shed(route: &Route<'_>, kind: Kind) -> Transfer {
    let mut floods = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            Some(shed) = floods.next() => return shed,
            mut transfer = route.begin(kind) => floods.push(async move {
                transfer.sender.flood().await;
                transfer
            }),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_that_is_shed_ends_with_an_error() {
    let scenario = Scenario::up(FLEET).await;
    let restart_small = async |proxy| {
        scenario.ok(&["fleet", "kill", proxy]).await;
        let mut start = tokio::process::Command::new(binaries().join("hubctl"));
        start.arg("--fleet").arg(scenario.path()).args(["fleet", "start", proxy]);
        assert!(start.env(telemetry::MEMORY_LIMIT_VARIABLE, "24Mi").output().await.unwrap().status.success());
    };
    let route = Route {
        proxies: &[WEB, FAR],
        dials: [9000, 9080].map(|port| Dial::service(&scenario, "far.default.svc.clusterset.local", port)),
        servers: &replace_application(&scenario, "west/far-1").await,
    };
    for kind in KINDS {
        step(&format!("{kind:?}"));
        // A proxy that is still full from the previous kind would shed transfers while they begin.
        join_all([WEB, FAR].map(&restart_small)).await;
        for server in route.servers {
            // The transfer that was about to begin.
            while server.accept().now_or_never().is_some() {}
        }
        let shed = timeout(TEST_TIMEOUT, flood_until_shed(&route, kind)).await.expect("a transfer is shed");
        assert_broken(vec![shed]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broken_response_without_framing_is_an_error_of_tls() {
    let certificates = Certificates::new(&["site=site.test"]);
    let scenario = Scenario::up(FLEET).await;
    let with_tls = ROUTES.replace(
        "80, name: http, protocol: HTTP}",
        "443, name: https, protocol: HTTPS}, tls: {mode: SIMPLE, credentialName: site}",
    );
    scenario.apply("east", &format!("{}---{with_tls}", certificates.secret("site", "site", false))).await;
    let [_, server] = replace_application(&scenario, "east/near-1").await;
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = server.accept().await {
            read_head(&mut stream).await.unwrap();
            stream.write_all(format!("HTTP/1.1 200 OK\r\n{CHUNKED}\r\n1\r\na\r\n").as_bytes()).await.unwrap();
        }
    });
    let ingress = (scenario.fleet.cluster("east").unwrap().edges[0].ip, 8443).into();
    for version in ["1.2", "1.3"] {
        let log = certificates.file("curl.log");
        let options = ["--stderr", &log, "--http1.0", "--no-alpn", "--tls-max", version];
        curl("site.test", ingress, "/", &certificates, &options).await.unwrap_err();
        let error = std::fs::read_to_string(&log).unwrap();
        assert!(error.contains(" routines:") && !error.contains("unexpected eof"), "{error}");
    }
}
