//! The QUIC endpoints: transport parameters for a WAN, large socket buffers, and resets that survive a restart.

mod exiting;
pub(crate) mod failure;
mod joined_sends;
pub(super) mod loss_probing;
mod min_rtt;
mod overtaking;
mod path_memories;
pub(crate) mod renewal;
pub(crate) mod send_reserve;
pub(crate) mod side_channel;
mod socket;
mod spill;
mod windows;

use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::hmac;
pub(crate) use exiting::Exiting;
use identity::{Credentials, PeerPolicy, TlsConfigError};
use joined_sends::JoiningRuntime;
use loss_probing::LossProbing;
use mesh::model::TrustDomain;
pub(crate) use min_rtt::SharedMinRtt;
use overtaking::Filtering;
pub(crate) use path_memories::PathMemories;
use quinn::congestion::{BbrConfig, ControllerFactory, CubicConfig, NewRenoConfig};
use quinn::crypto::rustls::HandshakeData;
use quinn::{
    AckFrequencyConfig, ClientConfig, ConnectionId, ConnectionIdGenerator, Endpoint, EndpointConfig, IdleTimeout,
    MtuDiscoveryConfig, Runtime, ServerConfig, TokioRuntime, TransportConfig, VarInt,
};
use settings::gateway::{Congestion, PACKET_BYTES_MAX, PACKET_BYTES_MIN, SOCKET_BUFFER};
use socket::BatchingRuntime;
pub(crate) use socket::FAST_ARRIVALS;
use socket2::{Domain, Protocol, Socket, Type};
use spill::SpillingSocket;
use wan_congestion::WanCongestionConfig;
pub(crate) use windows::Windows;

use super::settings::TunnelSettings;

/// Bytes of one handshake that are buffered until it is accepted.
const INCOMING_BUFFER: u64 = 256 << 10;
/// A smaller receive buffer is extended in memory.
const SMALL_SOCKET_BUFFER: usize = 1 << 20;
/// Bytes of datagrams that wait to be sent on one connection, however fast it is. The oldest are dropped.
pub(crate) const DATAGRAMS_UNSENT: usize = 256 << 10;
/// Bytes of received datagrams that were not read; the oldest are dropped.
const DATAGRAMS_UNREAD: usize = 1 << 20;
/// quinn allocates for every stream that the peer may open, also during handshakes and on connections that accept none.
pub(crate) const FIRST_STREAM_LIMIT: u32 = 256;
/// Handshakes that wait to be accepted.
const MAX_INCOMING: usize = 1024;
/// The file in the cache directory that holds the key of stateless resets.
const RESET_KEY_FILE: &str = "stateless-reset.key";

/// Why the QUIC endpoint cannot be made.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The TLS configuration.
    #[error("cannot create the QUIC TLS configuration")]
    Tls(#[from] TlsConfigError),
    /// A socket could not be set up.
    #[error("cannot open the QUIC socket on {address}; hint: check whether another gateway uses the address")]
    Socket {
        /// The listen address.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// The reset key cannot be kept.
    #[error("{path} cannot be written; hint: cache_dir must be writable", path = path.display())]
    ResetKey {
        /// The path of the key file.
        path: PathBuf,
        /// The underlying file error.
        source: identity::files::FileError,
    },
}

/// What the kernel granted, in bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SocketBuffers {
    pub(crate) receive: usize,
    pub(crate) send: usize,
    requested: usize,
}

impl SocketBuffers {
    /// Linux reports twice the size that it granted; the other half is for its own overhead (socket(7)).
    fn of(socket: &Socket, requested: usize) -> io::Result<Self> {
        Ok(Self { receive: socket.recv_buffer_size()? / 2, send: socket.send_buffer_size()? / 2, requested })
    }

    /// Whether the kernel granted less than requested.
    pub(crate) fn refused(self) -> bool {
        self.receive < self.requested || self.send < self.requested
    }
}

/// Where and how the endpoints are made.
#[derive(Debug, Clone)]
pub(crate) struct TransportOptions {
    /// Where to listen.
    pub(crate) listen: SocketAddr,
    /// How connections are run.
    pub(crate) tunnel: TunnelSettings,
    /// Where the reset key is kept; none: a new one each time.
    pub(crate) state_dir: Option<PathBuf>,
    /// The minimum RTT of all connections of the gateway.
    pub(crate) min_rtt: SharedMinRtt,
    /// Set when the gateway closes its connections.
    pub(crate) exiting: Exiting,
}

/// Opens the endpoint that listens, and that the first connection to every gateway is dialled from.
pub(crate) fn endpoint(
    options: &TransportOptions,
    credentials: &Credentials,
) -> Result<(Endpoint, SocketBuffers), TransportError> {
    let peers = PeerPolicy::System { account: "gateway", trust_domain: None };
    let crypto = credentials.quic_server_config(peers, &[api::TUNNEL_ALPN, api::REVERSE_ALPN])?;
    let mut server = ServerConfig::with_crypto(Arc::new(Filtering(crypto)));
    server
        .transport_config(transport(&options.tunnel, &options.min_rtt, &options.exiting))
        .max_incoming(MAX_INCOMING)
        .incoming_buffer_size(INCOMING_BUFFER)
        .incoming_buffer_size_total(INCOMING_BUFFER * 64)
        // A NAT between the gateways may give a connection another port or address at any time.
        .migration(true);
    let server = (!options.tunnel.outbound_only).then_some(server);
    open(options.listen, server, options.state_dir.as_deref(), &options.tunnel, &options.min_rtt)
}

/// Opens one more endpoint that only dials, so that its connections have a UDP port of their own: equal-cost paths,
/// connection tracking and NATs between the gateways see several flows.
pub(crate) fn client_endpoint(
    ip: IpAddr,
    tunnel: &TunnelSettings,
    min_rtt: &SharedMinRtt,
) -> Result<Endpoint, TransportError> {
    open(SocketAddr::new(ip, 0), None, None, tunnel, min_rtt).map(|(endpoint, _)| endpoint)
}

fn open(
    listen: SocketAddr,
    server: Option<ServerConfig>,
    state_dir: Option<&Path>,
    tunnel: &TunnelSettings,
    min_rtt: &SharedMinRtt,
) -> Result<(Endpoint, SocketBuffers), TransportError> {
    let listen = telemetry::bind_address(listen);
    let failed = |source| TransportError::Socket { address: listen, source };
    let (socket, buffers) = socket(listen, tunnel.socket_buffer_bytes).map_err(failed)?;
    if buffers.refused() {
        tracing::warn!(
            receive = buffers.receive,
            send = buffers.send,
            wanted = buffers.requested,
            "the kernel granted smaller UDP socket buffers than requested, so bursts will lose packets; hint: \
             raise net.core.rmem_max and net.core.wmem_max"
        );
    }
    let config = endpoint_config(state_dir)?;
    let runtime: Arc<dyn Runtime> =
        if tunnel.batches { Arc::new(BatchingRuntime(min_rtt.clone())) } else { Arc::new(TokioRuntime) };
    let runtime = Arc::new(JoiningRuntime(runtime));
    let mut wrapped = socket.try_clone().and_then(|it| runtime.wrap_udp_socket(it)).map_err(failed)?;
    if buffers.receive < SMALL_SOCKET_BUFFER {
        wrapped = SpillingSocket::new(wrapped, socket, SOCKET_BUFFER - buffers.receive).map_err(failed)?;
    }
    Ok((Endpoint::new_with_abstract_socket(config, server, wrapped, runtime).map_err(failed)?, buffers))
}

/// The configuration for dialling the gateways of one trust domain.
pub(crate) fn client_config(
    credentials: &Credentials,
    trust_domain: &TrustDomain,
    alpn: &[u8],
    tunnel: &TunnelSettings,
    min_rtt: &SharedMinRtt,
    exiting: &Exiting,
) -> Result<ClientConfig, TlsConfigError> {
    let peers = PeerPolicy::System { account: "gateway", trust_domain: Some(trust_domain.clone()) };
    let crypto = credentials.quic_client_config(peers, &[alpn])?;
    let mut config = ClientConfig::new(Arc::new(Filtering(crypto)));
    config.transport_config(transport(tunnel, min_rtt, exiting));
    Ok(config)
}

/// Whether the end that was dialled is to open the streams.
pub(crate) fn is_reverse(connection: &quinn::Connection) -> bool {
    let data = connection.handshake_data().and_then(|data| data.downcast::<HandshakeData>().ok());
    data.is_some_and(|data| data.protocol.as_deref() == Some(api::REVERSE_ALPN))
}

/// Bytes that may be in flight. quinn's statistics have what the controller shows to the pacer, which may be a multiple.
pub(crate) fn congestion_window(connection: &quinn::Connection) -> u64 {
    connection.congestion_state().metrics().congestion_window
}

fn transport(tunnel: &TunnelSettings, min_rtt: &SharedMinRtt, exiting: &Exiting) -> Arc<TransportConfig> {
    let var = |value: u64| VarInt::from_u64(value).unwrap_or(VarInt::MAX);
    let congestion: Arc<dyn ControllerFactory + Send + Sync> = match tunnel.congestion {
        Congestion::Cubic => Arc::new(CubicConfig::default()),
        Congestion::Bbr => Arc::new(BbrConfig::default()),
        Congestion::NewReno => Arc::new(NewRenoConfig::default()),
        Congestion::Wan => Arc::new(WanCongestionConfig),
    };
    // Only sockets that receive in batches read it, and each acknowledgement would take its lock.
    let min_rtt = tunnel.batches.then(|| min_rtt.clone());
    let windows = Windows::over_quic(tunnel.stream_window, 1);
    let mut discovery = MtuDiscoveryConfig::default();
    discovery.upper_bound(tunnel.max_packet_bytes);
    let mut transport = TransportConfig::default();
    transport
        .max_concurrent_bidi_streams(VarInt::from_u32(FIRST_STREAM_LIMIT))
        // For renewed certificates, one after the other.
        .max_concurrent_uni_streams(VarInt::from_u32(1))
        .stream_receive_window(var(windows.stream))
        // The first connections' share; `Windows::apply` gives later ones less.
        .receive_window(var(windows.receive))
        .send_window(windows.send)
        .send_fairness(true)
        .packet_threshold(wan_congestion::PACKET_THRESHOLD)
        .datagram_send_buffer_size(DATAGRAMS_UNSENT)
        .datagram_receive_buffer_size(tunnel.datagrams.then_some(DATAGRAMS_UNREAD))
        .keep_alive_interval(Some(tunnel.keep_alive()))
        .max_idle_timeout(IdleTimeout::try_from(tunnel.idle_timeout).ok())
        .initial_mtu(PACKET_BYTES_MIN)
        .mtu_discovery_config(Some(discovery))
        .congestion_controller_factory(Arc::new(LossProbing { inner: congestion, min_rtt, exiting: exiting.clone() }))
        .enable_segmentation_offload(tunnel.segmentation_offload);
    if tunnel.ack_every > 2 {
        let mut acks = AckFrequencyConfig::default();
        // The threshold is the number of packets that need no acknowledgement yet.
        acks.ack_eliciting_threshold(VarInt::from_u32(u32::from(tunnel.ack_every) - 1));
        transport.ack_frequency_config(Some(acks));
    }
    Arc::new(transport)
}

fn socket(address: SocketAddr, buffer_bytes: usize) -> io::Result<(UdpSocket, SocketBuffers)> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
    // The kernel caps both at net.core.{r,w}mem_max without an error; what it granted is read back.
    socket.set_recv_buffer_size(buffer_bytes)?;
    socket.set_send_buffer_size(buffer_bytes)?;
    socket.bind(&address.into())?;
    let buffers = SocketBuffers::of(&socket, buffer_bytes)?;
    Ok((socket.into(), buffers))
}

/// With the same reset key after a restart, the first packet of an old connection is answered with a reset that its
/// peer accepts, so it reconnects at once instead of after the idle timeout.
fn endpoint_config(state_dir: Option<&Path>) -> Result<EndpointConfig, TransportError> {
    let key = match state_dir {
        Some(directory) => reset_key(&directory.join(RESET_KEY_FILE))?,
        None => rand::random(),
    };
    let mut config = EndpointConfig::new(Arc::new(hmac::Key::new(hmac::HMAC_SHA256, &key)));
    config.cid_generator(|| Box::new(RandomIds));
    // Fails only outside of 1,200 to 65,527 bytes.
    let _ = config.max_udp_payload_size(PACKET_BYTES_MAX);
    Ok(config)
}

fn reset_key(path: &Path) -> Result<[u8; 32], TransportError> {
    if let Ok(bytes) = std::fs::read(path)
        && let Ok(key) = bytes.try_into()
    {
        return Ok(key);
    }
    let key: [u8; 32] = rand::random();
    identity::files::write_private(path, &key)
        .map_err(|source| TransportError::ResetKey { path: path.to_owned(), source })?;
    Ok(key)
}

/// Connection ids without structure. quinn's default ids contain a mark of the process, and packets without it are
/// dropped silently: no reset would ever be sent after a restart.
#[derive(Debug)]
struct RandomIds;

impl ConnectionIdGenerator for RandomIds {
    fn generate_cid(&mut self) -> ConnectionId {
        ConnectionId::new(&rand::random::<[u8; 8]>())
    }

    fn cid_len(&self) -> usize {
        8
    }

    fn cid_lifetime(&self) -> Option<Duration> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffer_sizes_are_reported_as_they_were_requested() {
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
        socket.set_recv_buffer_size(64 << 10).unwrap();
        socket.set_send_buffer_size(32 << 10).unwrap();
        let granted = SocketBuffers::of(&socket, SOCKET_BUFFER).unwrap();
        assert_eq!([granted.receive, granted.send], [64 << 10, 32 << 10]);
    }
}
