//! The gateway's configuration file: raw YAML in, a validated [`Config`] out.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use mesh::model::ClusterName;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use settings::{ConfigError, InvalidField};

use crate::transport::{Congestion, LaneSettings, PACKET_BYTES_MAX, PACKET_BYTES_MIN, TunnelSettings};

/// The longest drain that a configuration may set, in seconds.
const DRAIN_MAX_SECONDS: u64 = 3600;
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

/// The configuration of a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// The gateway's name, unique in its cluster.
    pub name: String,
    /// The credential file that `identity::bootstrap::register` wrote.
    pub credential: PathBuf,
    /// Directory of the last-good view and of the key of stateless resets.
    pub cache_dir: PathBuf,
    /// TCP: health, metrics and debug pages.
    pub admin: SocketAddr,
    /// How long open flows may continue after SIGTERM.
    pub drain: Duration,
    /// Its role, and the addresses of that role.
    pub role: Role,
}

/// The role of a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Role {
    /// Forwards flows between clusters.
    EastWest {
        /// TCP: HBONE from workloads of the local cluster.
        hbone: SocketAddr,
        /// UDP: QUIC from gateways of other clusters, and to them. TCP: the same tunnel while UDP is blocked.
        quic: SocketAddr,
        /// How tunnels are run.
        tunnel: TunnelSettings,
        /// Where busy flows may move to lanes.
        lanes: LaneSettings,
    },
    /// Serves the Gateway objects of the configuration, as ingress or egress gateway.
    Edge {
        /// TCP: mTLS of the mesh, for all ports.
        mtls: SocketAddr,
        /// The address that ports of Gateways bind, unless a Gateway sets one.
        bind: IpAddr,
        /// The DNS shim that resolves outside hosts; `None`: the system's resolver.
        dns: Option<SocketAddr>,
    },
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Raw {
    /// Name of the gateway, unique in its cluster: 1 to 63 characters from `a-z`, `0-9` and `-`.
    name: String,
    /// Role of the gateway.
    #[serde(default)]
    role: RawRole,
    /// Path of the gateway's credential file.
    credential: PathBuf,
    /// Writable directory that caches the last configuration, so that the gateway can start while its agent is
    /// unavailable. It also holds the key for QUIC stateless resets.
    cache_dir: PathBuf,
    /// Listener addresses.
    listen: RawListen,
    /// Ingress and egress only: the IP address that Gateway ports listen on, unless the Gateway object sets `bind`.
    /// Defaults to the address of `listen.mtls`.
    bind: Option<IpAddr>,
    /// Ingress and egress only: `ip:port` of the DNS shim that resolves hosts outside the mesh. Defaults to the system
    /// resolver.
    dns: Option<SocketAddr>,
    /// How long open flows may continue after SIGTERM, in seconds.
    #[serde(default = "default_drain")]
    #[schemars(range(max = DRAIN_MAX_SECONDS))]
    drain_seconds: u64,
    /// East-west only: whether to use UDP generic segmentation offload (GSO). With `false`, the gateway passes packets
    /// to the kernel one at a time.
    #[serde(default, deserialize_with = "present")]
    #[schemars(extend("default" = TunnelSettings::default().segmentation_offload))]
    segmentation_offload: Option<bool>,
    /// East-west only: settings for the tunnels to gateways in other clusters.
    #[serde(default, deserialize_with = "present")]
    tunnel: Option<RawTunnel>,
}

#[derive(Deserialize, JsonSchema, Clone)]
#[serde(deny_unknown_fields, default)]
struct RawTunnel {
    /// Number of connections to each gateway in another cluster.
    #[schemars(range(min = 1, max = CONNECTIONS_MAX))]
    connections: u8,
    /// Congestion controller for QUIC connections.
    congestion: Congestion,
    /// Number of packets after which the peer sends an acknowledgement.
    #[schemars(range(min = ACK_EVERY_MIN, max = ACK_EVERY_MAX))]
    ack_every: u8,
    /// Whether to fall back to TCP while UDP is blocked. With `false`, the gateway neither opens nor accepts TCP
    /// tunnels.
    fallback: bool,
    /// Whether this gateway receives UDP flows as QUIC datagrams. With `false`, it receives them only on streams.
    datagrams: bool,
    /// Whether to receive bulk traffic of 8 to 320 Mbit/s in batches, which uses less CPU.
    batches: bool,
    /// How long a connection may receive no packets before it is closed and its flows are reset, in seconds. Over QUIC,
    /// the lower value of the two gateways applies.
    #[schemars(range(min = IDLE_TIMEOUT_MIN_SECONDS, max = IDLE_TIMEOUT_MAX_SECONDS))]
    idle_timeout_seconds: u64,
    /// Whether the sidecars of this cluster may share inner connections to near clusters.
    sharing: bool,
    /// The largest UDP payload that the gateway tries to send, in bytes. It probes for the largest size that the network
    /// carries.
    #[schemars(range(min = PACKET_BYTES_MIN, max = PACKET_BYTES_MAX))]
    max_packet_bytes: u16,
    /// The size of the kernel's buffers for each UDP socket, in bytes. The kernel grants at most `net.core.rmem_max` and
    /// `net.core.wmem_max`.
    #[schemars(range(min = SOCKET_BUFFER_MIN, max = SOCKET_BUFFER_MAX))]
    socket_buffer_bytes: usize,
    /// Whether busy flows may move to lanes between the proxies of this cluster and this gateway.
    sidecar_lanes: bool,
    /// Clusters with which busy flows may move to lanes between the gateways. The gateways of the other cluster must list
    /// this cluster too. Lanes are faster on short links, but an observer of the link can tell their flows apart.
    splice_with: Vec<String>,
}

impl Default for RawTunnel {
    fn default() -> Self {
        let TunnelSettings {
            connections,
            congestion,
            ack_every,
            fallback,
            datagrams,
            batches,
            idle_timeout,
            sharing,
            max_packet_bytes,
            socket_buffer_bytes,
            ..
        } = TunnelSettings::default();
        let idle_timeout_seconds = idle_timeout.as_secs();
        Self {
            connections,
            congestion,
            ack_every,
            fallback,
            datagrams,
            batches,
            idle_timeout_seconds,
            sharing,
            max_packet_bytes,
            socket_buffer_bytes,
            sidecar_lanes: LaneSettings::default().sidecars,
            splice_with: Vec::new(),
        }
    }
}

#[derive(Deserialize, Serialize, JsonSchema, Default, Clone, Copy)]
#[serde(rename_all = "kebab-case")]
enum RawRole {
    /// Forwards flows between clusters.
    #[default]
    EastWest,
    /// Serves Gateway objects for clients outside the mesh.
    Ingress,
    /// Serves Gateway objects for destinations outside the mesh.
    Egress,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawListen {
    /// Required for east-west gateways: `ip:port` that workloads in this cluster connect to, using HBONE with mutual
    /// TLS.
    hbone: Option<SocketAddr>,
    /// Required for east-west gateways: `ip:port` that gateways in other clusters connect to. QUIC uses the UDP port
    /// and the fallback uses the TCP port.
    quic: Option<SocketAddr>,
    /// Required for ingress and egress gateways: `ip:port` that mesh workloads connect to, using mutual TLS.
    mtls: Option<SocketAddr>,
    /// `ip:port` of the HTTP admin listener, which serves health checks, metrics and debug pages.
    admin: SocketAddr,
}

fn default_drain() -> u64 {
    5
}

/// Tells a key that is there from one that is not. As without it, the key needs a value.
fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(value: D) -> Result<Option<T>, D::Error> {
    T::deserialize(value).map(Some)
}

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<Raw>()
    }

    /// Reads and checks a configuration file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    /// The configuration for a gateway of another name; errors are about the flag `--name`.
    pub fn with_name(self, name: String) -> Result<Self, InvalidField> {
        check_name("--name", &name)?;
        Ok(Self { name, ..self })
    }

    fn check(raw: Raw) -> Result<Self, InvalidField> {
        check_name("name", &raw.name)?;
        if raw.drain_seconds > DRAIN_MAX_SECONDS {
            let why = format!("{} s is too long", raw.drain_seconds);
            return Err(InvalidField::new("drain_seconds", why, "the maximum is 3600"));
        }
        let role = role(&raw)?;
        for (field, hint) in unused(&raw) {
            tracing::warn!(field, "{field} has no effect on a gateway of this role; hint: {hint}");
        }
        Ok(Self {
            name: raw.name,
            credential: raw.credential,
            cache_dir: raw.cache_dir,
            admin: raw.listen.admin,
            drain: Duration::from_secs(raw.drain_seconds),
            role,
        })
    }
}

fn check_name(field: &str, name: &str) -> Result<(), InvalidField> {
    let valid = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if name.is_empty() || name.len() > 63 || !name.bytes().all(valid) {
        let why = format!("{name:?} is not a valid name");
        return Err(InvalidField::new(field, why, "use 1 to 63 of a-z, 0-9 and '-'"));
    }
    Ok(())
}

/// The listeners of the role; those of another role are an error.
fn role(raw: &Raw) -> Result<Role, InvalidField> {
    let needed = |field: &str, hint| InvalidField::new(field, "required for this gateway role", hint);
    let foreign = |field: &str, hint| InvalidField::new(field, "not allowed for this gateway role", hint);
    match raw.role {
        RawRole::EastWest => {
            if raw.listen.mtls.is_some() {
                return Err(foreign("listen.mtls", "remove it, or set role: ingress or role: egress"));
            }
            Ok(Role::EastWest {
                hbone: raw.listen.hbone.ok_or_else(|| needed("listen.hbone", "for example 10.0.0.2:15008"))?,
                quic: raw.listen.quic.ok_or_else(|| needed("listen.quic", "for example 10.0.0.2:15443"))?,
                tunnel: tunnel(raw)?,
                lanes: lanes(raw)?,
            })
        }
        RawRole::Ingress | RawRole::Egress => {
            if raw.listen.hbone.is_some() || raw.listen.quic.is_some() {
                return Err(foreign("listen", "remove hbone and quic, or set role: east-west"));
            }
            let mtls = raw.listen.mtls.ok_or_else(|| needed("listen.mtls", "for example 10.0.0.2:15008"))?;
            Ok(Role::Edge { mtls, bind: raw.bind.unwrap_or(mtls.ip()), dns: raw.dns })
        }
    }
}

/// Keys that the role does not use, with a hint. They are no error, because released files have them.
fn unused(raw: &Raw) -> impl Iterator<Item = (&'static str, &'static str)> {
    let (keys, hint) = match raw.role {
        RawRole::EastWest => (
            [("bind", raw.bind.is_some()), ("dns", raw.dns.is_some())],
            "remove it, or set role: ingress or role: egress",
        ),
        RawRole::Ingress | RawRole::Egress => (
            [("tunnel", raw.tunnel.is_some()), ("segmentation_offload", raw.segmentation_offload.is_some())],
            "remove it, or set role: east-west",
        ),
    };
    keys.into_iter().filter(|(_, is_there)| *is_there).map(move |(key, _)| (key, hint))
}

fn lanes(raw: &Raw) -> Result<LaneSettings, InvalidField> {
    let RawTunnel { sidecar_lanes, splice_with, fallback, .. } = raw.tunnel.clone().unwrap_or_default();
    let invalid = |why: String, hint| InvalidField::new("tunnel.splice_with", why, hint);
    if !fallback && !splice_with.is_empty() {
        let why = "lanes need the TCP port, which tunnel.fallback: false closes".to_owned();
        return Err(invalid(why, "remove one of the two settings"));
    }
    let name = |text| ClusterName::new(text).map_err(|error| invalid(error.to_string(), "list the names of clusters"));
    Ok(LaneSettings {
        sidecars: sidecar_lanes,
        splice_with: splice_with.into_iter().map(name).collect::<Result<_, _>>()?,
    })
}

fn tunnel(raw: &Raw) -> Result<TunnelSettings, InvalidField> {
    let RawTunnel {
        connections,
        congestion,
        ack_every,
        fallback,
        datagrams,
        batches,
        idle_timeout_seconds,
        sharing,
        max_packet_bytes,
        socket_buffer_bytes,
        ..
    } = raw.tunnel.clone().unwrap_or_default();
    if !(1..=CONNECTIONS_MAX).contains(&connections) {
        let why = format!("{connections} is out of range");
        return Err(InvalidField::new(
            "tunnel.connections",
            why,
            "use 1 to 8 connections to each gateway; the default is 3",
        ));
    }
    if !(ACK_EVERY_MIN..=ACK_EVERY_MAX).contains(&ack_every) {
        let why = format!("{ack_every} is out of range");
        return Err(InvalidField::new("tunnel.ack_every", why, "use 2 to 64 packets; the default is 2"));
    }
    if !(IDLE_TIMEOUT_MIN_SECONDS..=IDLE_TIMEOUT_MAX_SECONDS).contains(&idle_timeout_seconds) {
        let why = format!("{idle_timeout_seconds} is out of range");
        return Err(InvalidField::new("tunnel.idle_timeout_seconds", why, "use 5 to 120 seconds; the default is 90"));
    }
    if !(PACKET_BYTES_MIN..=PACKET_BYTES_MAX).contains(&max_packet_bytes) {
        let why = format!("{max_packet_bytes} is out of range");
        return Err(InvalidField::new("tunnel.max_packet_bytes", why, "use 1200 to 6500 bytes; the default is 6500"));
    }
    if !(SOCKET_BUFFER_MIN..=SOCKET_BUFFER_MAX).contains(&socket_buffer_bytes) {
        let why = format!("{socket_buffer_bytes} is out of range");
        return Err(InvalidField::new(
            "tunnel.socket_buffer_bytes",
            why,
            "use 65536 to 67108864 bytes; the default is 4194304",
        ));
    }
    let idle_timeout = Duration::from_secs(idle_timeout_seconds);
    let segmentation_offload = raw.segmentation_offload.unwrap_or(TunnelSettings::default().segmentation_offload);
    Ok(TunnelSettings {
        connections,
        congestion,
        ack_every,
        fallback,
        datagrams,
        batches,
        segmentation_offload,
        idle_timeout,
        sharing,
        max_packet_bytes,
        socket_buffer_bytes,
        ..TunnelSettings::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "name: gateway-1\ncredential: /c.json\ncache_dir: /cache\nlisten: {hbone: '127.0.0.1:1', quic: \
                        '127.0.0.1:2', admin: '127.0.0.1:3'}\n";

    fn load(text: &str) -> Result<Config, String> {
        settings::parse(text, Path::new("gateway.yaml"), Config::check).map_err(|error| error.to_string())
    }

    #[test]
    fn a_name_of_the_command_line_replaces_that_of_the_file() {
        let config = load(GOOD).unwrap();
        assert_eq!(config.clone().with_name("gateway-7d9f-x2x9z".to_owned()).unwrap().name, "gateway-7d9f-x2x9z");
        let error = config.with_name("Gateway 1".to_owned()).unwrap_err().to_string();
        assert!(error.starts_with("--name: ") && error.contains("\nhint: "), "{error}");
    }

    #[test]
    fn a_file_needs_no_more_than_names_and_addresses() {
        let config = load(GOOD).unwrap();
        assert_eq!(config.drain, Duration::from_secs(5));
        assert!(
            matches!(config.role, Role::EastWest { tunnel, .. } if tunnel == TunnelSettings::default()),
            "{:?}",
            config.role
        );
    }

    #[test]
    fn an_edge_gateway_needs_one_address() {
        let text = "name: istio-ingressgateway\nrole: ingress\ncredential: /c.json\ncache_dir: /cache\n\
                    listen: {mtls: '127.0.0.1:15008', admin: '127.0.0.1:3'}\n";
        let edge =
            Role::Edge { mtls: "127.0.0.1:15008".parse().unwrap(), bind: "127.0.0.1".parse().unwrap(), dns: None };
        assert_eq!(load(text).unwrap().role, edge);
        let cases = [
            (text.replace("mtls: '127.0.0.1:15008', ", ""), "listen.mtls:"),
            (text.replace("mtls:", "hbone:"), "listen:"),
            (text.replace("role: ingress\n", ""), "listen.mtls:"),
            (GOOD.replace("hbone: '127.0.0.1:1', ", ""), "listen.hbone:"),
        ];
        for (text, field) in cases {
            let error = load(&text).expect_err(field);
            assert!(error.contains(field), "{error}");
        }
    }

    /// What is logged while a file is read.
    fn log_of(text: &str) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let log = std::sync::Mutex::new(file.reopen().unwrap());
        let subscriber = tracing_subscriber::fmt().with_writer(log).with_ansi(false).finish();
        tracing::subscriber::with_default(subscriber, || load(text).unwrap());
        std::fs::read_to_string(file.path()).unwrap()
    }

    #[test]
    fn keys_of_another_role_are_reported_and_ignored() {
        let edge = "name: a\nrole: egress\ncredential: /c\ncache_dir: /d\nlisten: {mtls: '127.0.0.1:1', admin: '127.0.0.1:3'}\n";
        assert_eq!(log_of(&format!("{GOOD}segmentation_offload: true\ntunnel: {{connections: 2}}\n")), "");
        assert_eq!(log_of(&format!("{edge}bind: 127.0.0.1\ndns: '127.0.0.1:53'\n")), "");
        for (text, keys, role) in [
            (format!("{GOOD}bind: 127.0.0.1\ndns: '127.0.0.1:53'\n"), ["bind", "dns"], "ingress"),
            (
                format!("{edge}tunnel: {{}}\nsegmentation_offload: true\n"),
                ["tunnel", "segmentation_offload"],
                "east-west",
            ),
        ] {
            let log = log_of(&text);
            for (line, key) in log.lines().zip(keys) {
                assert!(line.contains("WARN") && line.contains(&format!("{key} has no effect")), "{log}");
                assert!(line.contains(&format!("hint: remove it, or set role: {role}")), "{log}");
            }
            assert_eq!(log.lines().count(), 2, "{log}");
        }
    }

    #[test]
    fn errors_name_the_field() {
        for (change, expected) in [
            ("drain_secs: 4\n", "drain_secs"),
            ("drain_seconds: 4000\n", "drain_seconds"),
            ("segmentation_offload: maybe\n", "segmentation_offload"),
            ("tunnel: {connections: 9}\n", "tunnel.connections"),
            ("tunnel: {connections: 0}\n", "tunnel.connections"),
            ("tunnel: {ack_every: 1}\n", "tunnel.ack_every"),
            ("tunnel: {socket_buffer_bytes: 4}\n", "tunnel.socket_buffer_bytes"),
            ("tunnel: {max_packet_bytes: 9000}\n", "tunnel.max_packet_bytes"),
            ("tunnel: {congestion: vegas}\n", "vegas"),
            ("tunnel: {batches: sometimes}\n", "batches"),
            ("tunnel: {conections: 2}\n", "conections"),
            ("tunnel: {splice_with: [West]}\n", "tunnel.splice_with"),
            ("tunnel: {splice_with: [west], fallback: false}\n", "tunnel.splice_with"),
            ("tunnel: null\n", "tunnel"),
        ] {
            let error = load(&format!("{GOOD}{change}")).expect_err(change);
            assert!(error.contains(expected) || error.contains("bool"), "{error}");
        }
        assert!(load(&GOOD.replace("gateway-1", "Gateway_1")).expect_err("name").contains(": name:"));
    }
}
