//! Bursts of datagrams from a new socket, and a new socket for every query, with capture.
//!
//! `cargo netns udp_bursts:: --nocapture`, as root. `ISTHMUS_FLOWS` sets the number of sockets.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use futures_util::{StreamExt, stream};
use multicluster_tests::{Scenario, addresses, connected_socket, echo, metric, run_in_namespace, with_netns_fleet};
use tokio::time::timeout;

const FILE: &str = "
name: netns-udp-bursts
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web}
      - {name: near, command: [sleep, infinity], ports: &ports [{name: datagrams, port: 7, protocol: udp}]}
  - name: west
    gateways: 1
    workloads:
      - {name: far, command: [sleep, infinity], ports: *ports, export: true}
      - {name: echo, ports: *ports, export: true}
";

const TEST_TIMEOUT: Duration = Duration::from_secs(10);

async fn service(scenario: &Scenario, host: &str) -> SocketAddr {
    SocketAddr::new(*addresses(scenario, "east/web", host).await.first().expect("an address"), 7)
}

#[test]
fn a_burst_from_a_new_socket_arrives_whole() {
    const BURST: u16 = 1000;
    with_netns_fleet(FILE, async |scenario| {
        for (pod, host) in
            [("east/near-1", "near.default.svc.cluster.local"), ("west/far-1", "far.default.svc.clusterset.local")]
        {
            let sink = run_in_namespace(&scenario.fleet, pod, async || std::net::UdpSocket::bind("[::]:7").unwrap());
            // The server takes the whole burst, so any loss is the mesh's.
            nix::sys::socket::setsockopt(&sink, nix::sys::socket::sockopt::RcvBufForce, &(4 << 20)).unwrap();
            sink.set_read_timeout(Some(TEST_TIMEOUT)).unwrap();
            let address = service(scenario, host).await;
            run_in_namespace(&scenario.fleet, "east/web-1", async || {
                let socket = connected_socket(address).await;
                for number in 0..BURST {
                    socket.send(&number.to_be_bytes().repeat(100)).await.unwrap();
                }
            });
            let mut datagram = [0; 200];
            let receive = |_| sink.recv(&mut datagram).ok().map(|_| [datagram[0], datagram[1]]);
            assert_eq!((0..BURST).map_while(receive).collect::<BTreeSet<_>>().len(), usize::from(BURST), "{host}");
        }
    });
}

#[test]
fn sockets_with_one_query_are_answered_and_take_few_streams() {
    let sockets: usize = std::env::var("ISTHMUS_FLOWS").map_or(10_000, |flows| flows.parse().unwrap());
    with_netns_fleet(FILE, async |scenario| {
        let address = service(scenario, "echo.default.svc.clusterset.local").await;
        let (answered, elapsed) = run_in_namespace(&scenario.fleet, "east/web-1", async || {
            echo(address, b"first").await.expect("the server answers");
            let query = async |_| {
                let socket = connected_socket(address).await;
                socket.send(&[1; 40]).await.unwrap();
                timeout(TEST_TIMEOUT, socket.recv(&mut [0; 40])).await.is_ok_and(|answer| answer.is_ok())
            };
            let began = Instant::now();
            let answers: Vec<bool> = stream::iter(0..sockets).map(query).buffer_unordered(64).collect().await;
            (answers.into_iter().filter(|is_answered| *is_answered).count(), began.elapsed())
        });
        let gateway = fleet::plan::at(scenario.fleet.cluster("east").unwrap().gateways[0].ip, fleet::plan::port::ADMIN);
        let streams = metric(gateway, "isthmus_flows_open").await;
        println!("{:.0} sockets a second, on {streams} streams", sockets as f64 / elapsed.as_secs_f64());
        assert_eq!(answered, sockets);
        assert!(streams < 600, "{streams}");
    });
}
