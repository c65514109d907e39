//! Sockets for tests that act as the applications at both ends of a connection.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

use std::net::SocketAddr;
use std::time::Duration;

use fleet::manifests::{MESHED, POD_LABELS, SERVICE_ACCOUNT};

use serde_json::json;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};

use crate::Scenario;

/// How long anything may take that is not stuck, on a busy machine.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Ends the application of a pod, and listens on its ports instead.
pub async fn replace_application<const N: usize>(scenario: &Scenario, pod: &str) -> [TcpListener; N] {
    scenario.ok(&["fleet", "kill", &format!("{pod}/app")]).await;
    let pod = scenario.fleet.pod(pod).unwrap().1;
    std::array::from_fn(|index| listen((pod.ip, pod.ports[index].app).into()))
}

/// Listens with small buffers, so that what is not read waits in the proxies.
pub fn listen(address: SocketAddr) -> TcpListener {
    let socket = small_socket();
    socket.set_reuseaddr(true).unwrap();
    socket.bind(address).unwrap();
    socket.listen(4096).unwrap()
}

/// The kernel sizes the buffers of a proxy's socket by the segments and the rate of its peer. With those of loopback, a thousand
/// stalled flows use up the machine's memory for TCP, and then all of its connections stall.
fn small_socket() -> TcpSocket {
    let socket = TcpSocket::new_v4().unwrap();
    socket2::SockRef::from(&socket).set_tcp_mss(1400).unwrap();
    socket.set_recv_buffer_size(16 << 10).unwrap();
    socket.set_send_buffer_size(16 << 10).unwrap();
    socket.set_nodelay(true).unwrap();
    socket
}

/// How a client reaches a server.
#[derive(Debug, Clone)]
pub enum Dial {
    /// Directly.
    Address(SocketAddr),
    /// Through the explicit proxy of a sidecar.
    Service(SocketAddr, String, u16),
}

impl Dial {
    /// From `east/web`.
    pub fn service(scenario: &Scenario, host: &str, port: u16) -> Self {
        Self::Service(scenario.proxy("east/web"), host.to_owned(), port)
    }

    /// The `host:port` that requests name.
    pub fn authority(&self) -> String {
        match self {
            Self::Address(address) => address.to_string(),
            Self::Service(_, host, port) => format!("{host}:{port}"),
        }
    }

    /// Opens a connection with small buffers.
    pub async fn connect(&self) -> TcpStream {
        let (Self::Address(address) | Self::Service(address, ..)) = self;
        let mut stream = small_socket().connect(*address).await.unwrap();
        if matches!(self, Self::Service(..)) {
            let request = format!("CONNECT {0} HTTP/1.1\r\nhost: {0}\r\n\r\n", self.authority());
            tokio::io::AsyncWriteExt::write_all(&mut stream, request.as_bytes()).await.unwrap();
            let head = read_head(&mut stream).await.unwrap();
            assert!(head.starts_with("HTTP/1.1 200"), "{self:?}: {head}");
        }
        stream
    }
}

/// Reads an HTTP/1 head, and no byte more.
pub async fn read_head(stream: &mut (impl AsyncRead + Unpin)) -> std::io::Result<String> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await?.into());
    }
    Ok(head)
}

/// Replaces the EndpointSlice of a pod that has one port. `None`: it no longer lists the pod.
pub async fn set_readiness(scenario: &Scenario, pod: &str, is_ready: Option<bool>) {
    let (cluster, plan) = scenario.fleet.pod(pod).unwrap();
    let labels: Vec<String> = plan.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let endpoint = |is_ready| {
        let reference = json!({"kind": "Pod", "name": plan.name, "namespace": "default"});
        json!({"addresses": [plan.ip], "conditions": {"ready": is_ready}, "targetRef": reference})
    };
    let slice = json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            "name": format!("{}-{}", plan.workload, plan.name),
            "labels": {"kubernetes.io/service-name": plan.workload},
            "annotations": {SERVICE_ACCOUNT: plan.service_account, MESHED: "true", POD_LABELS: labels.join(",")},
        },
        "addressType": "IPv4",
        "endpoints": Vec::from_iter(is_ready.map(endpoint)),
        "ports": [{"name": plan.ports[0].name, "port": plan.ports[0].number}],
    });
    scenario.apply(cluster.name.as_str(), &slice.to_string()).await;
}
