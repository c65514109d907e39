//! Looks for proof that the gateway behind an ejected QUIC connection has ended. Its flows then need not wait out the idle
//! timeout.
//!
//! **Guarantee:** flows are reset only if the gateway's own address refuses both UDP and TCP. A refusal by a load balancer
//! or a NAT is no proof, because the gateway may be back behind it in a moment.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use mesh::timers::HANDSHAKE_TIMEOUT;
use tokio::io::Interest;
use tokio::net::{TcpStream, UdpSocket};
use tokio::sync::broadcast;
use tokio::time::{sleep, timeout};

use super::connection::Connection;

/// The mean time between two knocks. A kernel refuses one datagram a second, and the connections' probes compete for that.
const KNOCK_INTERVAL: Duration = Duration::from_millis(200);
/// Proofs that wait to be read.
const PROOFS_MAX: usize = 64;

/// One run of a remote gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Process {
    address: SocketAddr,
    instance: u64,
}

/// Passes the proof that one connection has found to the others to the same process.
#[derive(Debug, Clone)]
pub(crate) struct EndedGateways(broadcast::Sender<Process>);

impl Default for EndedGateways {
    fn default() -> Self {
        Self(broadcast::Sender::new(PROOFS_MAX))
    }
}

/// Closes a connection that has just been ejected, if proof appears before it returns.
pub(super) async fn close_on_proof(ended: EndedGateways, connection: Arc<Connection>, tcp_address: String) {
    let process = Process { address: connection.wire.remote_address(), instance: connection.report().instance };
    let mut proofs = ended.0.subscribe();
    let found_by_another = async { while proofs.recv().await != Ok(process) {} };

    let is_proven = tokio::select! {
        () = found_by_another => connection.is_ejected(),
        is_proven = find_proof(&connection, &tcp_address) => is_proven,
        _ = connection.wire.closed() => false,
    };
    if is_proven {
        // Fails if no other connection is looking.
        let _ = ended.0.send(process);
        tracing::warn!(
            connection = connection.id(),
            flows = connection.streams(),
            "flows reset: their remote gateway has ended"
        );
        connection.wire.close(0, "the gateway has ended");
    }
}

/// Returns `false` when the connection is answered again.
async fn find_proof(connection: &Connection, tcp_address: &str) -> bool {
    while connection.is_ejected() {
        let wait = KNOCK_INTERVAL.mul_f64(rand::random_range(0.5..1.5));
        let next_knock = sleep(wait);
        let knock = timeout(wait + connection.rtt().min(HANDSHAKE_TIMEOUT), knock(connection.wire.remote_address()));

        if connection.streams() > 0 && knock.await.is_ok_and(|it| it == Some(ErrorKind::ConnectionRefused)) {
            // A firewall that rejects only UDP leaves the gateway running.
            let dialled = timeout(HANDSHAKE_TIMEOUT, TcpStream::connect(tcp_address)).await;
            if dialled.is_ok_and(|it| it.is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused)) {
                return true;
            }
            sleep(HANDSHAKE_TIMEOUT).await;
        }
        next_knock.await;
    }
    false
}

/// Sends a datagram that QUIC ignores, and resolves with the error that comes back.
async fn knock(address: SocketAddr) -> Option<ErrorKind> {
    let any: IpAddr = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await.ok()?;
    socket.connect(address).await.ok()?;
    socket.send(&[0]).await.ok()?;

    socket.ready(Interest::ERROR).await.ok()?;
    socket.take_error().ok()?.map(|error| error.kind())
}
