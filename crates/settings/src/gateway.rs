//! The configuration file of a gateway.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use mesh::model::{ClusterName, EVERY_CLUSTER, NameError};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use crate::invalid_field::{InvalidField, check_range};
use crate::overrides::Component;

/// The longest drain that a configuration may set, in seconds.
pub const DRAIN_MAX_SECONDS: u64 = 3600;
/// The most connections to one remote gateway; each costs sockets, probes and memory on both sides.
const CONNECTIONS_MAX: u8 = 8;
/// The least and the most packets that a peer may leave unacknowledged.
const ACK_EVERY_MIN: u8 = 2;
const ACK_EVERY_MAX: u8 = 64;
const SOCKET_BUFFER_MIN: usize = 64 << 10;
const SOCKET_BUFFER_MAX: usize = 64 << 20;
/// The shortest and the longest idle timeout of tunnels, in seconds. After a longer silence sidecars end their flows themselves.
const IDLE_TIMEOUT_MIN_SECONDS: u64 = 5;
const IDLE_TIMEOUT_MAX_SECONDS: u64 = 120;
/// The largest UDP payload that is probed for, in bytes. quinn sends ten packets in one call, which holds 64 KiB.
pub const PACKET_BYTES_MAX: u16 = 6_500;
/// The payload that every path must carry (RFC 9000, section 14).
pub const PACKET_BYTES_MIN: u16 = 1_200;
/// The default kernel buffer for each direction of the UDP socket, in bytes.
pub const SOCKET_BUFFER: usize = 4 << 20;

/// The whole file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// Name of the gateway, unique in its cluster: 1 to 63 characters from `a-z`, `0-9` and `-`.
    pub name: String,
    /// Role of the gateway.
    #[serde(default)]
    pub role: RoleName,
    /// Path of the gateway's credential file.
    pub credential: PathBuf,
    /// Writable directory that caches the last configuration, so that the gateway can start while its agent is
    /// unavailable. It also holds the key for QUIC stateless resets.
    pub cache_dir: PathBuf,
    /// Listener addresses.
    pub listen: Listen,
    /// Ingress and egress only: the IP address that Gateway ports listen on, unless the Gateway object sets `bind`.
    /// Defaults to the address of `listen.mtls`.
    pub bind: Option<IpAddr>,
    /// Ingress and egress only: `ip:port` of the DNS shim that resolves hosts outside the mesh. Defaults to the system
    /// resolver.
    pub dns: Option<SocketAddr>,
    /// How long open flows may continue after SIGTERM, in seconds.
    #[serde(default = "default_drain")]
    #[schemars(range(max = DRAIN_MAX_SECONDS))]
    pub drain_seconds: u64,
    /// East-west only: whether to use UDP generic segmentation offload (GSO). With `false`, the gateway passes packets
    /// to the kernel one at a time.
    #[serde(default, deserialize_with = "present")]
    #[schemars(extend("default" = true))]
    pub segmentation_offload: Option<bool>,
    /// East-west only: settings for the tunnels to gateways in other clusters.
    #[serde(default, deserialize_with = "present")]
    pub tunnel: Option<Tunnel>,
}

/// The section `tunnel`.
#[derive(Debug, Deserialize, JsonSchema, Clone)]
#[serde(deny_unknown_fields, default)]
pub struct Tunnel {
    /// Number of connections to each gateway in another cluster.
    #[schemars(range(min = 1, max = CONNECTIONS_MAX))]
    pub connections: u8,
    /// Whether the gateway only dials, for an outbound-only cluster. It then accepts nothing at `listen.quic`, and uses the
    /// HTTP proxy in `HTTPS_PROXY`, except for the hosts in `NO_PROXY`.
    pub outbound_only: bool,
    /// Congestion controller for QUIC connections.
    pub congestion: Congestion,
    /// Number of packets after which the peer sends an acknowledgement.
    #[schemars(range(min = ACK_EVERY_MIN, max = ACK_EVERY_MAX))]
    pub ack_every: u8,
    /// Whether to fall back to TCP while UDP is blocked. With `false`, the gateway neither opens nor accepts TCP
    /// tunnels.
    pub fallback: bool,
    /// Whether this gateway receives UDP flows as QUIC datagrams. With `false`, it receives them only on streams.
    pub datagrams: bool,
    /// Whether to receive bulk traffic of 8 to 320 Mbit/s in batches, which uses less CPU.
    pub batches: bool,
    /// How long a connection may receive no packets before it is closed and its flows are reset, in seconds. Over QUIC,
    /// the lower value of the two gateways applies.
    #[schemars(range(min = IDLE_TIMEOUT_MIN_SECONDS, max = IDLE_TIMEOUT_MAX_SECONDS))]
    pub idle_timeout_seconds: u64,
    /// Whether the sidecars of this cluster may carry several requests or TCP connections on one inner connection.
    pub sharing: bool,
    /// The largest UDP payload that the gateway tries to send, in bytes. It probes for the largest size that the network
    /// carries.
    #[schemars(range(min = PACKET_BYTES_MIN, max = PACKET_BYTES_MAX))]
    pub max_packet_bytes: u16,
    /// The size of the kernel's buffers for each UDP socket, in bytes. The kernel grants at most `net.core.rmem_max` and
    /// `net.core.wmem_max`.
    #[schemars(range(min = SOCKET_BUFFER_MIN, max = SOCKET_BUFFER_MAX))]
    pub socket_buffer_bytes: usize,
    /// Whether busy flows may move to lanes between the proxies of this cluster and this gateway.
    pub sidecar_lanes: bool,
    /// Clusters with which busy flows may move to lanes between the gateways, or `*` for all near clusters. The gateways of the
    /// other cluster must allow it too. Lanes are faster on short links, but an observer of the link can tell their flows apart.
    #[schemars(inner(pattern(r"^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$")))]
    pub splice_with: Vec<String>,
}

impl Default for Tunnel {
    fn default() -> Self {
        Self {
            connections: 3,
            outbound_only: false,
            congestion: Congestion::Wan,
            ack_every: 2,
            fallback: true,
            datagrams: true,
            batches: true,
            idle_timeout_seconds: 90,
            sharing: true,
            max_packet_bytes: PACKET_BYTES_MAX,
            socket_buffer_bytes: SOCKET_BUFFER,
            sidecar_lanes: true,
            splice_with: Vec::new(),
        }
    }
}

/// The value of `role`.
#[derive(Debug, Deserialize, Serialize, JsonSchema, Default, Clone, Copy)]
#[serde(rename_all = "kebab-case")]
pub enum RoleName {
    /// Forwards flows between clusters.
    #[default]
    EastWest,
    /// Serves Gateway objects for clients outside the mesh.
    Ingress,
    /// Serves Gateway objects for destinations outside the mesh.
    Egress,
}

/// The section `listen`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Listen {
    /// Required for east-west gateways: `ip:port` that workloads in this cluster connect to, using HBONE with mutual
    /// TLS.
    pub hbone: Option<SocketAddr>,
    /// Required for east-west gateways: `ip:port` that gateways in other clusters connect to. QUIC uses the UDP port
    /// and the fallback uses the TCP port.
    pub quic: Option<SocketAddr>,
    /// Required for ingress and egress gateways: `ip:port` that mesh workloads connect to, using mutual TLS.
    pub mtls: Option<SocketAddr>,
    /// `ip:port` of the HTTP admin listener, which serves health checks, metrics and debug pages.
    pub admin: SocketAddr,
    /// IP addresses of other machines that may read the debug pages of `listen.admin`, without TLS. These pages show the
    /// configuration, including any API keys in it.
    #[serde(default)]
    pub debug_from: Vec<String>,
}

fn default_drain() -> u64 {
    5
}

/// Tells a key that is there from one that is not. As without it, the key needs a value.
fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(value: D) -> Result<Option<T>, D::Error> {
    T::deserialize(value).map(Some)
}

/// A congestion controller: ours, or one of quinn's (docs/concepts/tunnels.md, ADR 8).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Congestion {
    /// CUBIC (RFC 9438). At 1% packet loss and 80 ms, its throughput drops to a few Mbit/s.
    Cubic,
    /// BBR version 1. It tolerates packet loss but overfills queues.
    Bbr,
    /// NewReno (RFC 9002).
    NewReno,
    /// The Isthmus controller, based on BBRv3. It tolerates random packet loss and keeps queues short.
    #[default]
    Wan,
}

/// A gateway between clusters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EastWestGateway;

impl Component for EastWestGateway {
    type File = File;

    fn reserved() -> Value {
        json!({
            "name": "gateway", "credential": "/", "cache_dir": "/", "listen": {"admin": "[::]:0"},
            "role": "east-west", "bind": null, "dns": null,
        })
    }

    fn check(file: &File) -> Result<(), InvalidField> {
        check_drain(file)?;
        file.tunnel.iter().try_for_each(Tunnel::check).map_err(|it| it.below("tunnel"))
    }
}

/// An ingress or egress gateway.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EdgeGateway;

impl Component for EdgeGateway {
    type File = File;

    fn reserved() -> Value {
        json!({
            "name": "gateway", "credential": "/", "cache_dir": "/", "listen": {"admin": "[::]:0"},
            "role": "ingress", "segmentation_offload": true, "tunnel": {},
        })
    }

    fn check(file: &File) -> Result<(), InvalidField> {
        check_drain(file)
    }
}

fn check_drain(file: &File) -> Result<(), InvalidField> {
    check_range("drain_seconds", file.drain_seconds, 0..=DRAIN_MAX_SECONDS)
}

/// What to do about an invalid entry of [`Tunnel::splice_with`].
pub const SPLICE_HINT: &str = "list the names of clusters, or '*' for all near clusters";

/// The clusters that [`Tunnel::splice_with`] allows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SplicedClusters {
    /// The list has [`EVERY_CLUSTER`].
    pub has_every_cluster: bool,
    /// Its other entries.
    pub named: BTreeSet<ClusterName>,
}

impl SplicedClusters {
    /// Reads the entries of the list.
    pub fn parse(entries: &[impl AsRef<str>]) -> Result<Self, NameError> {
        let entries = || entries.iter().map(AsRef::as_ref);
        Ok(Self {
            has_every_cluster: entries().any(|entry| entry == EVERY_CLUSTER),
            named: entries().filter(|entry| *entry != EVERY_CLUSTER).map(ClusterName::new).collect::<Result<_, _>>()?,
        })
    }

    /// Whether the list allows a cluster.
    pub fn contains(&self, cluster: &ClusterName) -> bool {
        self.has_every_cluster || self.named.contains(cluster)
    }
}

impl Tunnel {
    /// The clusters in `splice_with`; none if the list is invalid.
    pub fn spliced_clusters(&self) -> SplicedClusters {
        SplicedClusters::parse(&self.splice_with).unwrap_or_default()
    }

    fn check(&self) -> Result<(), InvalidField> {
        check_range("connections", self.connections, 1..=CONNECTIONS_MAX)?;
        check_range("ack_every", self.ack_every, ACK_EVERY_MIN..=ACK_EVERY_MAX)?;
        check_range(
            "idle_timeout_seconds",
            self.idle_timeout_seconds,
            IDLE_TIMEOUT_MIN_SECONDS..=IDLE_TIMEOUT_MAX_SECONDS,
        )?;
        check_range("max_packet_bytes", self.max_packet_bytes, PACKET_BYTES_MIN..=PACKET_BYTES_MAX)?;
        check_range("socket_buffer_bytes", self.socket_buffer_bytes, SOCKET_BUFFER_MIN..=SOCKET_BUFFER_MAX)?;
        if !self.fallback && !self.splice_with.is_empty() {
            let why = "lanes need the TCP port, which tunnel.fallback: false closes";
            return Err(InvalidField::new("splice_with", why, "remove one of the two settings"));
        }
        match SplicedClusters::parse(&self.splice_with) {
            Ok(_) => Ok(()),
            Err(error) => Err(InvalidField::new("splice_with", error.to_string(), SPLICE_HINT)),
        }
    }
}
