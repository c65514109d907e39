//! The TCP connection of a lane, and the mutual TLS that precedes its bytes.
//!
//! The two sides take turns: the token, its confirmation, and then one offset each. So neither side reads bytes of the lane
//! while it still uses TLS.

use std::io;
use std::net::SocketAddr;

use dial::Dialer;
use identity::{Credentials, PeerPolicy};
use mesh::timers::{HANDSHAKE_TIMEOUT, LONG_SILENCE, NAT_KEEP_ALIVE};
use mesh::transport::SwitchOffset;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::io::batch::ReadAhead;
use crate::overload::Share;

/// Names a flow to the proxy that offered it a lane. It is random, and valid once.
pub type LaneToken = [u8; 16];

/// The acceptor's reply to a valid token.
pub(super) const CONFIRMED: u8 = 1;

/// A connection that is ready to carry a flow.
#[derive(Debug)]
pub struct Lane {
    pub(super) socket: ReadAhead<TcpStream>,
    /// Charges the socket to the flow's source.
    pub(super) share: Share,
}

impl Lane {
    pub(super) fn new(socket: ReadAhead<TcpStream>, share: Share) -> Self {
        let options = SockRef::from(socket.get_ref());
        // A kernel without these options still carries the flow.
        let _ = options.set_tcp_nodelay(true);
        let _ = options.set_tcp_keepalive(&TcpKeepalive::new().with_time(NAT_KEEP_ALIVE).with_interval(NAT_KEEP_ALIVE));
        let _ = options.set_tcp_user_timeout(Some(LONG_SILENCE));
        Self { socket, share }
    }

    /// Never waits, because nothing else is in the socket's buffer.
    pub(super) fn send_offset(&self, offset: SwitchOffset) -> io::Result<()> {
        let sent = SockRef::from(self.socket.get_ref()).send(&offset)?;
        if sent == offset.len() { Ok(()) } else { Err(io::ErrorKind::WriteZero.into()) }
    }

    /// Reads no byte beyond the offset.
    pub(super) async fn receive_offset(mut self) -> io::Result<(Self, SwitchOffset)> {
        let mut offset = SwitchOffset::default();
        self.socket.get_mut().read_exact(&mut offset).await?;
        Ok((self, offset))
    }
}

/// Connects to the proxy that offered `token`, which must be one of `peers`.
pub async fn connect(
    dialer: Dialer,
    address: SocketAddr,
    credentials: Credentials,
    peers: PeerPolicy,
    token: LaneToken,
    share: Share,
) -> io::Result<Lane> {
    let connecting = async {
        let config = credentials.client_config(peers, &[api::LANE_ALPN]).map_err(io::Error::other)?;
        let socket = dialer.connect(address).await?;
        let _ = socket.set_nodelay(true);
        let connected = identity::connect_tls(config, ReadAhead::new(socket), HANDSHAKE_TIMEOUT).await;
        let (mut tls, _) = connected.map_err(io::Error::other)?;
        tls.write_all(&token).await?;
        tls.flush().await?;
        match tls.read_u8().await? {
            CONFIRMED => Ok(Lane::new(tls.into_inner().0, share)),
            _ => Err(io::Error::other("the peer rejected the lane")),
        }
    };
    tokio::time::timeout(HANDSHAKE_TIMEOUT, Box::pin(connecting)).await?
}
