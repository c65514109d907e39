//! The UDP flows at a port of a Gateway. A flow is all datagrams from one address and port.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use proxy::io::listen::Lifecycle;
use proxy::outbound::{PolicyVerdict, REFUSED_FOR};
use proxy::policy::enforcer::{ConnectionAdmission, FlowContent, OpenFlow};
use proxy::udp::flow::Deliver;
use proxy::udp::flow_table::enlarge_receive_buffer;
use tokio::net::UdpSocket;
use tokio::sync::mpsc;

use super::Edge;
use super::connection_info::ConnectionInfo;

/// The most flows of one port. The fair shares of the process usually limit them sooner.
const MAX_FLOWS: usize = 16_384;

/// A bound UDP port.
struct DatagramListener {
    requests: UdpSocket,
    /// The same socket. Flows send without waiting, which tokio refuses until it has seen the socket writable.
    responses: Arc<std::net::UdpSocket>,
    address: SocketAddr,
}

impl DatagramListener {
    fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = std::net::UdpSocket::bind(address)?;
        socket.set_nonblocking(true)?;
        enlarge_receive_buffer(&socket)?;
        let (responses, address) = (Arc::new(socket.try_clone()?), socket.local_addr()?);
        Ok(Self { requests: UdpSocket::from_std(socket)?, responses, address })
    }
}

impl Edge {
    /// Binds a port and serves it in a task. Returns the bound address.
    pub(super) fn listen_for_datagrams(
        self: &Arc<Self>,
        address: SocketAddr,
        port: u16,
        life: Lifecycle,
    ) -> io::Result<SocketAddr> {
        let listener = DatagramListener::bind(address)?;
        let address = listener.address;
        telemetry::spawn(self.clone().serve_datagrams(listener, port, life));
        Ok(address)
    }

    /// Serves a port until it is removed or the process ends. A gateway that drains keeps serving, because a client of UDP
    /// cannot be told to go elsewhere.
    async fn serve_datagrams(self: Arc<Self>, listener: DatagramListener, port: u16, life: Lifecycle) {
        let (mut flows, mut datagram) = (self.outbound.flow_table(MAX_FLOWS), vec![0; 65_536]);
        let destination_ip = Some(listener.address.ip());
        loop {
            tokio::select! {
                received = listener.requests.recv_from(&mut datagram) => match received {
                    Ok((length, client)) => {
                        let source = SocketAddr::new(client.ip().to_canonical(), client.port());
                        flows.send((&client, source.ip()), &datagram[..length], |from| {
                            let socket = Arc::clone(&listener.responses);
                            let to: Deliver = Box::new(move |payload: &[u8]| socket.send_to(payload, client).is_ok());
                            Some(self.clone().serve_flow((from, to), ConnectionInfo::new(port, source, destination_ip)))
                        });
                    }
                    Err(error) => tracing::debug!(%error, port, "a datagram cannot be read"),
                },
                Some(()) = flows.ended() => {}
                () = life.draining.cancelled(), if !self.life.draining.is_cancelled() => {
                    if !self.life.draining.is_cancelled() {
                        break;
                    }
                }
                () = life.ended.cancelled() => break,
            }
        }
        drop(listener);
        flows.end().await;
    }

    async fn serve_flow(self: Arc<Self>, ends: (mpsc::Receiver<Bytes>, Deliver), client: ConnectionInfo) {
        let view = self.view();
        let Some(workload) = &view.workload else { return };
        match self.guard.admit_connection(&workload.config.inbound, &client.facts(None)).await {
            Ok(ConnectionAdmission { reasons, audit }) => {
                let flow = OpenFlow { downstream: client.facts(None), port: None, content: FlowContent::Opaque };
                let denied = self.reauthorizer.until_denied(&view, flow);
                drop(view);
                let context = client.request_context(None, PolicyVerdict { reasons, audit, limits: None });
                self.outbound.gateway_datagrams(ends, context, denied).await;
            }
            Err(refusal) => {
                self.record_refused_connection("udp", &client, &refusal);
                drop(view);
                tokio::time::sleep(REFUSED_FOR).await;
            }
        }
    }
}
