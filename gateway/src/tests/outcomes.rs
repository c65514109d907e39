//! Remote gateways that answer, but cannot reach their pods.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::{TcpSocket, TcpStream};
use tokio::time::{sleep, timeout};

use super::world::*;

const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The gateway of `east`, and two gateways of `west` that find their pods at these addresses.
async fn gateways(trust: &Trust, backends: [SocketAddr; 2]) -> [Gateway; 3] {
    let first = gateway("west.demo", trust.west_gateway(), west_view(), backends[0]).await;
    let second = gateway("west.demo", trust.west_gateway(), west_view(), backends[1]).await;
    let east = gateway("east.demo", trust.east_gateway(), east_view(&[first.quic(), second.quic()]), backends[1]).await;
    super::health::until_usable(&east, 2).await;
    [east, first, second]
}

/// A port that refuses connections until it listens.
pub(super) fn closed_port() -> TcpSocket {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind((own_address(), 0).into()).unwrap();
    socket
}

fn unreachable_services(east: &Gateway) -> Vec<String> {
    east.running.context.paths.rows().iter().map(|row| row.unreachable_services.join(",")).collect()
}

/// Opens flows, all of which must be accepted, until the paths to the two gateways report these services.
async fn open_flows_until(trust: &Trust, east: &Gateway, expected: [&str; 2]) {
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    let opening = async {
        let mut pool = Vec::new();
        while pool.len() < 10 || unreachable_services(east) != expected {
            let flow = open(&hbone, &request("reviews")).await;
            flow.answer.await.unwrap();
            pool.push(flow.io);
            sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(TEST_TIMEOUT, opening).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gateway_whose_connections_are_refused_fails_no_flow_and_is_reported_until_it_recovers() {
    let trust = Trust::new();
    let port = closed_port();
    let [east, _west @ ..] = gateways(&trust, [port.local_addr().unwrap(), echo().await]).await;
    open_flows_until(&trust, &east, ["default/reviews", ""]).await;
    let _listener = port.listen(1024).unwrap();
    open_flows_until(&trust, &east, ["", ""]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gateway_whose_packets_are_dropped_is_avoided_although_no_client_waits_for_its_denial() {
    let trust = Trust::new();
    // The kernel drops SYNs while the accept queue is full.
    let full = closed_port().listen(0).unwrap();
    let _queued = TcpStream::connect(full.local_addr().unwrap()).await.unwrap();
    let [east, _west @ ..] = gateways(&trust, [full.local_addr().unwrap(), echo().await]).await;
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    let impatient = async {
        while unreachable_services(&east) != ["default/reviews", ""] {
            let _ = timeout(Duration::from_millis(1800), ask(&hbone, b"x")).await;
            sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(TEST_TIMEOUT, impatient).await.unwrap();
    open_flows_until(&trust, &east, ["default/reviews", ""]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_pods_are_blamed_on_no_gateway_and_get_flows_as_soon_as_they_are_back() {
    let trust = Trust::new();
    let port = closed_port();
    let [east, _west @ ..] = gateways(&trust, [port.local_addr().unwrap(); 2]).await;
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    for _ in 0..5 {
        assert_eq!(denial(&hbone, &request("reviews")).await.reason, "endpoint-unreachable");
    }
    assert_eq!(unreachable_services(&east), ["", ""]);
    let _listener = port.listen(1024).unwrap();
    open_flows_until(&trust, &east, ["", ""]).await;
}
