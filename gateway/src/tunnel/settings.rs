//! The settings of tunnels and lanes.

use std::time::Duration;

use mesh::timers::{NAT_KEEP_ALIVE, SITE_KEEP_ALIVE};
use settings::gateway::{Congestion, SplicedClusters, Tunnel};

/// How tunnels are run; see docs/concepts/tunnels.md.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TunnelSettings {
    /// QUIC connections to each remote gateway, 1 to 8; as many over TCP while UDP is blocked.
    pub connections: u8,
    /// Whether the gateway accepts no connections from other gateways, and dials through the HTTP proxy of its environment.
    pub outbound_only: bool,
    /// The congestion controller of QUIC connections.
    pub congestion: Congestion,
    /// How many packets the peer may receive before it acknowledges, 2 to 64; 2 is the default of QUIC.
    pub ack_every: u8,
    /// Whether TCP is used while UDP does not get through, and listened for.
    pub fallback: bool,
    /// Whether datagrams of UDP flows are accepted as QUIC datagrams; if not, peers send none.
    pub datagrams: bool,
    /// Whether bulk from distant peers is received in batches; see [`mesh::transport::Batching`]. Less than half of the CPU.
    pub batches: bool,
    /// Whether the kernel may segment datagrams (GSO). Off helps behind rate limiters that drop bursts.
    pub segmentation_offload: bool,
    /// A flow survives a blackhole shorter than this.
    pub idle_timeout: Duration,
    /// Whether sidecars are told which paths are near, so that they share inner connections there.
    pub sharing: bool,
    /// The largest UDP payload that is probed for.
    pub max_packet_bytes: u16,
    /// The kernel buffer that is requested for each direction of a UDP socket.
    pub socket_buffer_bytes: usize,
    /// Bytes that the peer may send on one QUIC stream beyond what was read.
    pub stream_window: u64,
}

impl TunnelSettings {
    /// The time between packets on an idle connection.
    pub(super) fn keep_alive(&self) -> Duration {
        let longest = if self.outbound_only { SITE_KEEP_ALIVE } else { NAT_KEEP_ALIVE };
        longest.min(self.idle_timeout / 4)
    }
}

impl Default for TunnelSettings {
    fn default() -> Self {
        Self::from(&Tunnel::default())
    }
}

impl From<&Tunnel> for TunnelSettings {
    fn from(tunnel: &Tunnel) -> Self {
        Self {
            connections: tunnel.connections,
            outbound_only: tunnel.outbound_only,
            congestion: tunnel.congestion,
            ack_every: tunnel.ack_every,
            fallback: tunnel.fallback,
            datagrams: tunnel.datagrams,
            batches: tunnel.batches,
            sharing: tunnel.sharing,
            max_packet_bytes: tunnel.max_packet_bytes,
            socket_buffer_bytes: tunnel.socket_buffer_bytes,
            idle_timeout: Duration::from_secs(tunnel.idle_timeout_seconds),
            segmentation_offload: true,
            stream_window: mesh::transport::quic_stream_window(0),
        }
    }
}

/// On which hops busy flows may move to lanes; see docs/concepts/lanes.md.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LaneSettings {
    /// Between the proxies of this cluster and the gateway.
    pub sidecars: bool,
    /// Between the gateway and those of these clusters, if they allow it too.
    pub splice_with: SplicedClusters,
}

impl Default for LaneSettings {
    fn default() -> Self {
        Self { sidecars: true, splice_with: SplicedClusters::default() }
    }
}
