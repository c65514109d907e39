//! The gateway's configuration file: raw YAML in, a validated [`Config`] out.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use settings::gateway::{EastWestGateway, EdgeGateway, File, RoleName};
use settings::{Component as _, ConfigError, InvalidField};

use crate::tunnel::settings::{LaneSettings, TunnelSettings};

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
    /// The other machines that may read debug pages.
    pub debug_from: Vec<IpAddr>,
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

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<File>()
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

    fn check(raw: File) -> Result<Self, InvalidField> {
        check_name("name", &raw.name)?;
        let role = role(&raw)?;
        for (field, hint) in unused(&raw) {
            tracing::warn!(field, "{field} has no effect on a gateway of this role; hint: {hint}");
        }
        Ok(Self {
            name: raw.name,
            credential: raw.credential,
            cache_dir: raw.cache_dir,
            admin: raw.listen.admin,
            debug_from: settings::debug_clients(&raw.listen.debug_from)?,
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
fn role(raw: &File) -> Result<Role, InvalidField> {
    let needed = |field: &str, hint| InvalidField::new(field, "required for this gateway role", hint);
    let foreign = |field: &str, hint| InvalidField::new(field, "not allowed for this gateway role", hint);
    match raw.role {
        RoleName::EastWest => {
            if raw.listen.mtls.is_some() {
                return Err(foreign("listen.mtls", "remove it, or set role: ingress or role: egress"));
            }
            EastWestGateway::check(raw)?;
            let tunnel = raw.tunnel.clone().unwrap_or_default();
            Ok(Role::EastWest {
                hbone: raw.listen.hbone.ok_or_else(|| needed("listen.hbone", "for example 10.0.0.2:15008"))?,
                quic: raw.listen.quic.ok_or_else(|| needed("listen.quic", "for example 10.0.0.2:15443"))?,
                tunnel: TunnelSettings {
                    segmentation_offload: raw.segmentation_offload.unwrap_or(true),
                    ..(&tunnel).into()
                },
                lanes: LaneSettings { sidecars: tunnel.sidecar_lanes, splice_with: tunnel.spliced_clusters() },
            })
        }
        RoleName::Ingress | RoleName::Egress => {
            if raw.listen.hbone.is_some() || raw.listen.quic.is_some() {
                return Err(foreign("listen", "remove hbone and quic, or set role: east-west"));
            }
            EdgeGateway::check(raw)?;
            let mtls = raw.listen.mtls.ok_or_else(|| needed("listen.mtls", "for example 10.0.0.2:15008"))?;
            Ok(Role::Edge { mtls, bind: raw.bind.unwrap_or(mtls.ip()), dns: raw.dns })
        }
    }
}

/// Keys that the role does not use, with a hint. They are no error, because released files have them.
fn unused(raw: &File) -> impl Iterator<Item = (&'static str, &'static str)> {
    let (keys, hint) = match raw.role {
        RoleName::EastWest => (
            [("bind", raw.bind.is_some()), ("dns", raw.dns.is_some())],
            "remove it, or set role: ingress or role: egress",
        ),
        RoleName::Ingress | RoleName::Egress => (
            [("tunnel", raw.tunnel.is_some()), ("segmentation_offload", raw.segmentation_offload.is_some())],
            "remove it, or set role: east-west",
        ),
    };
    keys.into_iter().filter(|(_, is_there)| *is_there).map(move |(key, _)| (key, hint))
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
        let log = file.reopen().unwrap();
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
            ("tunnel: {splice_with: ['*', 'w*']}\n", "tunnel.splice_with"),
            ("tunnel: {splice_with: [west], fallback: false}\n", "tunnel.splice_with"),
            ("tunnel: null\n", "tunnel"),
        ] {
            let error = load(&format!("{GOOD}{change}")).expect_err(change);
            assert!(error.contains(expected) || error.contains("bool"), "{error}");
        }
        assert!(load(&GOOD.replace("gateway-1", "Gateway_1")).expect_err("name").contains(": name:"));
    }
}
