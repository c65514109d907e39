//! `sidecar.yaml`: parsed, then validated.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use capture_options::SidecarNameServer;
use mesh::model::Protocol;
use proxy::inbound::{AppPort, InterceptionMode};
use schemars::JsonSchema;
use serde::Deserialize;
use settings::{ConfigError, InvalidField, address};

use crate::capture::{Options, UDP_MARK};
use crate::forward::{Forward, RawForward};

/// The sidecar's configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// The proxy credential file.
    pub credential: PathBuf,
    /// The host of the agents, instead of the one in that file. Only a flag sets it.
    pub agent_host: Option<String>,
    /// Where the last-good view is cached.
    pub cache_dir: PathBuf,
    /// The explicit proxy for the workload: HTTP and SOCKS5; optional with capture.
    pub listen_outbound: Option<SocketAddr>,
    /// The mTLS port for peers and gateways.
    pub listen_mtls: SocketAddr,
    /// The admin listener.
    pub listen_admin: SocketAddr,
    /// The other machines that may read debug pages.
    pub debug_from: Vec<IpAddr>,
    /// The workload's address; without capture the sidecar listens on its ports there.
    pub bind: IpAddr,
    /// Transparent capture; then the application listens on its ports itself.
    pub capture: Option<CaptureConfig>,
    /// The workload's ports.
    pub ports: Vec<AppPort>,
    /// Whether it listens on those ports for plain text.
    pub plain_text: bool,
    /// Local ports that each lead to one service.
    pub forwards: Vec<Forward>,
    /// How long draining waits for requests in flight.
    pub drain: Duration,
    /// The cluster's DNS shim, which resolves hosts outside the mesh; `None`: the machine's resolver does.
    pub dns: Option<SocketAddr>,
    /// Answers to the application's DNS queries. Only a flag sets it.
    pub dns_capture: Option<DnsCapture>,
}

/// Where captured DNS queries go.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DnsCapture {
    /// `host:port` of the DNS shim, for names of the mesh.
    pub shim: String,
    /// The name servers of the application, for other names.
    pub name_servers: Vec<SidecarNameServer>,
}

/// The listeners of captured connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CaptureConfig {
    /// Connections of the application.
    pub outbound_port: u16,
    /// Connections to the application.
    pub inbound_port: u16,
    /// `SO_MARK` of the sidecar's own sockets; `None` when it runs as a user or group of its own.
    pub mark: Option<u32>,
    /// Whether datagrams of the application are captured too, to `outbound_port`.
    pub udp: bool,
    /// Which address the application sees for its clients.
    pub mode: InterceptionMode,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    /// Path of the workload's credential file.
    credential: PathBuf,
    /// Writable directory that caches the last configuration, so that the sidecar can start while its agent is
    /// unavailable.
    cache_dir: PathBuf,
    /// Listener addresses.
    listen: RawListen,
    /// IP address of the workload. Without `capture`, the sidecar listens on `ports` at this address.
    bind: String,
    /// The application's ports. Optional with `capture`, because the application then listens on its ports itself.
    #[serde(default)]
    #[schemars(extend("default" = []))]
    ports: Vec<RawPort>,
    /// Without `capture`: whether the sidecar listens on `ports` for clients without a sidecar. With `false`, it accepts only
    /// mutual TLS, and the application can listen on the same ports at all addresses.
    #[serde(default = "default_plain_text")]
    plain_text: bool,
    /// Local ports that each lead to one service, for applications that cannot use the explicit proxy.
    #[serde(default)]
    #[schemars(extend("default" = []))]
    forwards: Vec<RawForward>,
    /// How long open requests and connections may continue after SIGTERM, in seconds.
    #[serde(default = "default_drain")]
    drain_seconds: u64,
    /// `ip:port` of the DNS shim that resolves hosts outside the mesh. Defaults to the system resolver.
    dns: Option<String>,
    /// Enables transparent capture of the application's connections. Without it, the application must use the explicit
    /// proxy at `listen.outbound`.
    capture: Option<RawCapture>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawCapture {
    /// Port to which the kernel redirects the application's outbound connections.
    #[serde(default = "default_outbound")]
    #[schemars(range(min = 1))]
    outbound_port: u16,
    /// Port to which the kernel redirects inbound plain-text connections.
    #[serde(default = "default_inbound")]
    #[schemars(range(min = 1))]
    inbound_port: u16,
    /// `SO_MARK` value that exempts the sidecar's own sockets from capture. 0 sets no mark; the sidecar must then run
    /// as a dedicated user or group. Must not be 1338 with `udp` or `TPROXY`.
    #[serde(default = "default_mark")]
    mark: u32,
    /// Whether to also capture the application's UDP traffic, on `outbound_port`.
    #[serde(default)]
    udp: bool,
    /// The client address that the application sees. `REDIRECT`: 127.0.0.6 or `::6`. `TPROXY`: the real address of a client
    /// in the local cluster.
    #[serde(default = "default_mode")]
    interception_mode: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawListen {
    /// `ip:port` of the explicit proxy for the application: HTTP, CONNECT and SOCKS5. Required without `capture`, unless
    /// `plain_text` is `false`.
    outbound: Option<String>,
    /// `ip:port` that other workloads and gateways connect to, using HBONE with mutual TLS. Other workloads expect port
    /// 15008.
    mtls: String,
    /// `ip:port` of the HTTP admin listener, which serves health checks, metrics and debug pages.
    admin: String,
    /// IP addresses of other machines that may read the debug pages of `listen.admin`, without TLS. These pages show the
    /// configuration, including any API keys in it.
    #[serde(default)]
    debug_from: Vec<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawPort {
    /// The port that clients use.
    #[schemars(range(min = 1))]
    number: u16,
    /// `ip:port` at which the application listens. Required without `capture`.
    app: Option<String>,
    /// `http`, `http2`, `grpc`, `tcp`, `tcp-server-first`, `udp`, or `auto` to detect the protocol from the first
    /// bytes. A TCP port and a UDP port may have the same number.
    #[serde(default = "default_protocol")]
    protocol: String,
}

fn default_plain_text() -> bool {
    true
}

fn default_drain() -> u64 {
    5
}

fn default_outbound() -> u16 {
    15001
}

fn default_inbound() -> u16 {
    15006
}

/// Istio's user id of the proxy, here as a mark.
fn default_mark() -> u32 {
    1337
}

fn default_mode() -> String {
    "REDIRECT".to_owned()
}

fn default_protocol() -> String {
    Protocol::Auto.as_str().to_owned()
}

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<RawConfig>()
    }

    /// Reads and validates a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    fn check(raw: RawConfig) -> Result<Self, InvalidField> {
        let bind = raw.bind.parse().map_err(|_| {
            InvalidField::new(
                "bind",
                format!("{:?} is not an IP address", raw.bind),
                "use the workload's IP address, without a port",
            )
        })?;
        let ports =
            raw.ports.iter().enumerate().map(|(index, port)| check_port(index, port)).collect::<Result<Vec<_>, _>>()?;
        if raw.capture.is_none()
            && let Some(index) = ports.iter().position(|port| port.app.is_none())
        {
            let hint = "set the ip:port that the application listens on, or add a `capture` section so that the \
                 application listens on the port itself";
            return Err(InvalidField::new(
                format!("ports[{index}].app"),
                "required when there is no `capture` section",
                hint,
            ));
        }
        let mut seen = BTreeSet::new();
        if let Some(index) = ports.iter().position(|port| !seen.insert((port.number, port.protocol.is_udp()))) {
            let field = format!("ports[{index}].number");
            return Err(InvalidField::new(field, "duplicate port number", "list each port once"));
        }
        if raw.capture.is_some() && !raw.plain_text {
            let hint = "remove the key, and require mutual TLS with a PeerAuthentication";
            return Err(InvalidField::new("plain_text", "not supported with a `capture` section", hint));
        }
        if raw.capture.is_none() && raw.plain_text && raw.listen.outbound.is_none() {
            let hint = "set the ip:port of the explicit proxy, or add a `capture` section for transparent capture";
            return Err(InvalidField::new("listen.outbound", "required when there is no `capture` section", hint));
        }
        let config = Self {
            credential: raw.credential,
            agent_host: None,
            dns_capture: None,
            cache_dir: raw.cache_dir,
            listen_outbound: raw.listen.outbound.map(|text| address("listen.outbound", &text)).transpose()?,
            listen_mtls: address("listen.mtls", &raw.listen.mtls)?,
            listen_admin: address("listen.admin", &raw.listen.admin)?,
            debug_from: settings::debug_clients(&raw.listen.debug_from)?,
            bind,
            ports,
            plain_text: raw.plain_text,
            forwards: raw.forwards.iter().enumerate().map(|(index, it)| it.check(index)).collect::<Result<_, _>>()?,
            drain: Duration::from_secs(raw.drain_seconds),
            dns: raw.dns.as_deref().map(|text| address("dns", text)).transpose()?,
            capture: raw.capture.map(|raw| check_capture(&raw)).transpose()?,
        };
        config.check_listeners()?;
        Ok(config)
    }

    /// The sidecar's own ports: never the application's.
    pub fn own_ports(&self) -> BTreeSet<u16> {
        let captured = self.capture.iter().flat_map(|capture| [capture.outbound_port, capture.inbound_port]);
        captured.chain([self.listen_mtls.port(), self.listen_admin.port(), telemetry::STATUS_PORT]).collect()
    }

    /// Like `own_ports`, but with the ports of the explicit proxy and the forwards.
    pub(crate) fn reserved_ports(&self) -> BTreeSet<u16> {
        self.own_ports().into_iter().chain(self.outbound_listeners().map(|address| address.port())).collect()
    }

    /// The listeners whose clients get the workload's identity.
    pub(crate) fn outbound_listeners(&self) -> impl Iterator<Item = SocketAddr> {
        self.listen_outbound.into_iter().chain(self.forwards.iter().map(|forward| forward.listen))
    }

    /// The default options of capture; `None` without a section `capture`.
    pub fn capture_options(&self) -> Option<Options> {
        let capture = self.capture?;
        let options = Options::new(capture.outbound_port, capture.inbound_port);
        Some(Options {
            mark: capture.mark,
            own_ports: self.own_ports(),
            udp: capture.udp,
            client_addresses: capture.mode == InterceptionMode::Tproxy,
            resolver: self.dns.map(|shim| shim.ip()),
            ..options
        })
    }

    /// Listeners of capture bind all addresses, so no other listener can use their ports.
    fn check_listeners(&self) -> Result<(), InvalidField> {
        let Some(capture) = self.capture else { return Ok(()) };
        let others = [
            ("listen.outbound", self.listen_outbound.map(|address| address.port())),
            ("listen.mtls", Some(self.listen_mtls.port())),
            ("listen.admin", Some(self.listen_admin.port())),
        ];
        let taken = [Some(capture.outbound_port), Some(capture.inbound_port)];
        if let Some((field, _)) = others.iter().find(|(_, port)| port.is_some() && taken.contains(port)) {
            let hint = "set capture.outbound_port and capture.inbound_port to ports that no other listener uses";
            return Err(InvalidField::new(*field, "the port is also a capture port", hint));
        }
        let own = self.own_ports();
        let is_own = |port: &AppPort| own.contains(&port.number) && !port.protocol.is_udp();
        if let Some(index) = self.ports.iter().position(is_own) {
            let hint = "change the port of the application or the port of the sidecar";
            return Err(InvalidField::new(
                format!("ports[{index}].number"),
                "the port is reserved for the sidecar",
                hint,
            ));
        }
        Ok(())
    }
}

fn check_capture(raw: &RawCapture) -> Result<CaptureConfig, InvalidField> {
    for (field, port) in [("capture.outbound_port", raw.outbound_port), ("capture.inbound_port", raw.inbound_port)] {
        if port == 0 {
            return Err(InvalidField::new(
                field,
                "0 is not a valid port",
                "remove the key to use the default, or set a port that the application does not use",
            ));
        }
    }
    if raw.outbound_port == raw.inbound_port {
        let hint = "use different ports for inbound and outbound capture";
        return Err(InvalidField::new("capture.inbound_port", "must differ from capture.outbound_port", hint));
    }
    if raw.udp && raw.mark == UDP_MARK {
        let hint = "remove the key to use the default, or choose another mark";
        return Err(InvalidField::new("capture.mark", format!("{UDP_MARK} is reserved for captured datagrams"), hint));
    }
    let mode = raw.interception_mode.parse::<InterceptionMode>().map_err(|error| {
        InvalidField::new(
            "capture.interception_mode",
            error.to_string(),
            "remove the key to use REDIRECT, or set TPROXY",
        )
    })?;
    let (outbound_port, inbound_port) = (raw.outbound_port, raw.inbound_port);
    Ok(CaptureConfig { outbound_port, inbound_port, mark: (raw.mark != 0).then_some(raw.mark), udp: raw.udp, mode })
}

fn check_port(index: usize, raw: &RawPort) -> Result<AppPort, InvalidField> {
    let field = |name: &str| format!("ports[{index}].{name}");
    if raw.number == 0 {
        return Err(InvalidField::new(
            field("number"),
            "0 is not a valid port",
            "use the port that clients connect to",
        ));
    }
    let protocol = Protocol::from_wire(&raw.protocol).ok_or_else(|| {
        let why = format!("unknown protocol {:?}", raw.protocol);
        InvalidField::new(field("protocol"), why, "use http, http2, grpc, tcp, tcp-server-first, udp or auto")
    })?;
    let app = raw.app.as_deref().map(|text| address(field("app"), text)).transpose()?;
    Ok(AppPort { number: raw.number, app, protocol })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(ports: &str, rest: &str) -> Result<Config, ConfigError> {
        let text = format!(
            "credential: /c\ncache_dir: /d\nlisten: {{outbound: 127.0.0.9:15001, mtls: 127.0.0.9:15008, admin: 127.0.0.9:15020}}\nbind: 127.0.0.9\nports: {ports}\n{rest}"
        );
        settings::parse(&text, Path::new("sidecar.yaml"), Config::check)
    }

    #[test]
    fn a_configuration_is_read_or_its_field_is_named() {
        let config = parse("[{number: 9080, app: 127.0.0.9:39080, protocol: grpc}]", "drain_seconds: 1").unwrap();
        let port = AppPort { number: 9080, app: "127.0.0.9:39080".parse().ok(), protocol: Protocol::Grpc };
        assert_eq!((config.ports, config.drain), (vec![port], Duration::from_secs(1)));
        let both = "[{number: 53, app: 127.0.0.9:1, protocol: udp}, {number: 53, app: 127.0.0.9:1, protocol: tcp}]";
        assert_eq!(parse(both, "").unwrap().ports.len(), 2);
        let cases = [
            ("[{number: 1, app: 127.0.0.9:1, protocol: quic}]", "", "ports[0].protocol: unknown protocol \"quic\""),
            ("[{number: 1, app: here}]", "", "ports[0].app: \"here\" is not an address"),
            ("[{number: 0, app: 127.0.0.9:1}]", "", "ports[0].number: 0 is not a valid port"),
            ("[{number: 1, app: 127.0.0.9:1}, {number: 1, app: 127.0.0.9:2}]", "", "ports[1].number"),
            (
                "[{number: 1, app: 127.0.0.9:1, protocol: udp}, {number: 1, app: 127.0.0.9:2, protocol: udp}]",
                "",
                "ports[1]",
            ),
            ("[]", "drain: 1", "drain"),
            ("[]", "dns: shim", "dns: \"shim\" is not an address"),
            ("[{number: 1}]", "", "ports[0].app: required when"),
            ("[]", "capture: {inbound_port: 0, outbound_port: 16001}", "capture.inbound_port: 0 is not a valid port"),
            ("[]", "capture: {inbound_port: 9, outbound_port: 9}", "capture.inbound_port: must differ"),
            ("[]", "capture: {}", "listen.outbound: the port is also a capture port"),
            ("[{number: 15008}]", "capture: {outbound_port: 16001}", "ports[0].number: the port is reserved"),
            ("[]", "capture: {ports: 1}", "ports"),
            ("[]", "capture: {interception_mode: NONE}", "capture.interception_mode: invalid value \"NONE\""),
            ("[]", "capture: {outbound_port: 16001, udp: true, mark: 1338}", "capture.mark: 1338 is reserved for"),
        ];
        for (ports, rest, expected) in cases {
            let error = parse(ports, rest).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn with_capture_the_application_listens_on_its_ports() {
        let text = "credential: /c\ncache_dir: /d\nlisten: {mtls: '[::]:15008', admin: '[::]:15020'}\nbind: 10.0.0.9\n\
                    ports: [{number: 9080}]\ncapture: {}\n";
        let config = settings::parse(text, Path::new("sidecar.yaml"), Config::check).unwrap();
        let capture = CaptureConfig {
            outbound_port: 15001,
            inbound_port: 15006,
            mark: Some(1337),
            udp: false,
            mode: InterceptionMode::Redirect,
        };
        assert_eq!((config.capture, config.listen_outbound, config.ports[0].app), (Some(capture), None, None));
        let options = config.capture_options().unwrap();
        assert_eq!(options.own_ports, [15001, 15006, 15008, 15020, 15021].into());
        let unmarked =
            settings::parse(&text.replace("{}\n", "{mark: 0}\n"), Path::new("sidecar.yaml"), Config::check).unwrap();
        assert_eq!(unmarked.capture_options().unwrap().mark, None);
    }
}
