//! UDP ASSOCIATE of SOCKS5 (RFC 1928, section 7): datagrams of the workload, each with a header that names its
//! destination.
//!
//! The association lives as long as the TCP connection that requested it. There is one flow per destination; responses
//! have the destination as the client named it. Fragments, which hardly any client sends, are dropped, as the RFC allows.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use dial::Dialer;
use parking_lot::Mutex;
use proxy::io::listen::Lifecycle;
use proxy::io::socket::Socket;
use proxy::outbound::{OriginalDestination, Outbound};
use proxy::udp::flow_table::{FlowTable, enlarge_receive_buffer};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UdpSocket;

use crate::socks::{self, Destination};

/// The maximum number of destinations of one association.
const MAX_FLOWS: usize = 256;

/// One association.
pub(crate) struct Association {
    pub(crate) outbound: Outbound,
    pub(crate) life: Lifecycle,
    /// The workload, as others see it.
    pub(crate) source: SocketAddr,
}

/// Shared by the flows of an association.
struct AssociationSocket {
    socket: UdpSocket,
    /// The client's address, once it has sent.
    client: Mutex<Option<SocketAddr>>,
}

impl Association {
    /// Responds to the request on `stream` and relays datagrams until the client ends it.
    pub(crate) async fn run(&self, mut stream: Socket) -> io::Result<()> {
        // The client reached this address, so it can reach a socket there too, and responses are not captured.
        let (own, peer) = (stream.local_addr()?, stream.peer_addr()?);
        let socket = Dialer::unmarked().bind_udp(SocketAddr::new(own.ip(), 0)).await?;
        enlarge_receive_buffer(&socket)?;
        socks::reply_associated(&mut stream, socket.local_addr()?).await?;
        let shared = Arc::new(AssociationSocket { socket, client: Mutex::default() });
        let mut flows = self.outbound.flow_table(MAX_FLOWS);
        let (mut datagram, mut ignored) = (vec![0; 65_536], [0; 64]);
        loop {
            tokio::select! {
                received = shared.socket.recv_from(&mut datagram) => {
                    // Such as an ICMP error caused by an earlier response.
                    let Ok((length, from)) = received else { continue };
                    if shared.is_client(from, peer) {
                        self.send(&datagram[..length], &shared, &mut flows);
                    }
                }
                read = stream.read(&mut ignored) => if matches!(read, Ok(0) | Err(_)) { break },
                Some(()) = flows.ended() => {}
                () = self.life.ended.cancelled() => break,
            }
        }
        flows.end().await;
        stream.shutdown().await
    }

    fn send(&self, datagram: &[u8], shared: &Arc<AssociationSocket>, flows: &mut FlowTable<Destination>) {
        let Some((destination, payload)) = socks::read_datagram(datagram) else { return flows.dropped() };
        flows.send((&destination, self.source.ip()), payload, |from| {
            let (back, answered, outbound) = (Arc::clone(shared), destination.clone(), self.outbound.clone());
            let Destination { host, port } = destination.clone();
            let to = OriginalDestination {
                host,
                port,
                source: Some(self.source),
                transparent: false,
                udp: true,
                claim: None,
            };
            let deliver = Box::new(move |payload: &[u8]| back.deliver(&answered, payload));
            Some(async move { outbound.datagrams(from, deliver, to).await })
        });
    }
}

impl AssociationSocket {
    /// Whether a datagram comes from the client: from its address, and always from the same port.
    fn is_client(&self, from: SocketAddr, peer: SocketAddr) -> bool {
        let mut client = self.client.lock();
        from.ip().to_canonical() == peer.ip().to_canonical() && *client.get_or_insert(from) == from
    }

    fn deliver(&self, from: &Destination, payload: &[u8]) -> bool {
        let client = *self.client.lock();
        let Some(client) = client else { return false };
        let mut datagram = Vec::with_capacity(payload.len() + 262);
        socks::put_datagram(from, payload, &mut datagram);
        self.socket.try_send_to(&datagram, client).is_ok()
    }
}
