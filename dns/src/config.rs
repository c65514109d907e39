//! `dns.yaml`: deserialized, then validated.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;
use settings::{ConfigError, InvalidField, address};

use crate::forward::CacheConfig;
use crate::serve::ConnectionCap;

/// The entry of `forward` that stands for the name servers of the system.
const RESOLV_CONF: &str = "resolv.conf";
/// The longest time that may be configured, in seconds.
const MAX_SECONDS: u64 = 604_800;

/// The shim's configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// The proxy credential file.
    pub credential: PathBuf,
    /// The directory of the last-good view.
    pub cache_dir: PathBuf,
    /// The DNS listener, UDP and TCP.
    pub listen_dns: SocketAddr,
    /// The admin listener.
    pub listen_admin: SocketAddr,
    /// Upstream servers for names outside the shim's zones. If empty, such queries get REFUSED.
    pub forward: Vec<Upstream>,
    /// The shim is the cluster's only DNS server and answers `cluster.local` and the reverse names of its addresses.
    pub serve_cluster_domain: bool,
    /// The cache of upstream responses.
    pub cache: CacheConfig,
    /// The connection cap of the TCP listener.
    pub tcp: ConnectionCap,
}

/// Where queries are forwarded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Upstream {
    /// The name servers in `/etc/resolv.conf`, as they are when the shim starts.
    ResolvConf,
    /// One server.
    Server(SocketAddr),
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    /// Path of the shim's credential file.
    credential: PathBuf,
    /// Writable directory that caches the last configuration, so that the shim can start while its agent is
    /// unavailable.
    cache_dir: PathBuf,
    /// Listener addresses.
    listen: RawListen,
    /// Upstream name servers for all other names, queried in order. Each entry is `ip`, `ip:port`, or `resolv.conf` for
    /// the servers in `/etc/resolv.conf`. With `[]`, queries for other names get REFUSED.
    #[schemars(extend("default" = [RESOLV_CONF]))]
    forward: Option<Vec<String>>,
    /// Set this if the shim is the cluster's only DNS server. The shim then also answers `cluster.local` names and
    /// reverse lookups.
    #[serde(default)]
    serve_cluster_domain: bool,
    /// Cache settings for forwarded responses.
    #[serde(default)]
    cache: RawCache,
    /// Limits for clients that use TCP.
    #[serde(default)]
    tcp: RawTcp,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawCache {
    /// Maximum number of cached responses. 0 disables the cache.
    #[schemars(extend("default" = CacheConfig::default().entries))]
    max_entries: Option<u64>,
    /// Maximum total size of cached responses, in bytes.
    #[schemars(extend("default" = CacheConfig::default().bytes))]
    max_bytes: Option<u64>,
    /// Minimum time to cache a response, in seconds, regardless of its TTL. Must not exceed `max_ttl_seconds`.
    #[schemars(range(max = MAX_SECONDS), extend("default" = CacheConfig::default().min_ttl.as_secs()))]
    min_ttl_seconds: Option<u64>,
    /// Maximum time to cache a response, in seconds.
    #[schemars(range(max = MAX_SECONDS), extend("default" = CacheConfig::default().max_ttl.as_secs()))]
    max_ttl_seconds: Option<u64>,
    /// Maximum time to cache NXDOMAIN and empty responses, in seconds.
    #[schemars(range(max = MAX_SECONDS), extend("default" = CacheConfig::default().max_negative_ttl.as_secs()))]
    max_negative_ttl_seconds: Option<u64>,
    /// How long to serve an expired response while all name servers fail, in seconds. 0 disables this.
    #[schemars(range(max = MAX_SECONDS), extend("default" = CacheConfig::default().stale.as_secs()))]
    serve_stale_seconds: Option<u64>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawTcp {
    /// Maximum number of concurrent connections.
    #[schemars(range(min = 1), extend("default" = ConnectionCap::default().connections))]
    max_connections: Option<usize>,
    /// Maximum number of concurrent connections from one address.
    #[schemars(range(min = 1), extend("default" = ConnectionCap::default().per_client))]
    max_connections_per_client: Option<usize>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawListen {
    /// `ip:port` for DNS over UDP and TCP.
    dns: String,
    /// `ip:port` of the HTTP admin listener, which serves health checks, metrics and debug pages.
    admin: String,
}

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<RawConfig>()
    }

    /// Reads and checks a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    fn check(raw: RawConfig) -> Result<Self, InvalidField> {
        let listen_dns = address("listen.dns", &raw.listen.dns)?;
        let forward = raw.forward.unwrap_or_else(|| vec![RESOLV_CONF.to_owned()]);
        let forward = forward
            .iter()
            .enumerate()
            .map(|(index, text)| upstream(index, text, listen_dns))
            .collect::<Result<_, _>>()?;
        Ok(Self {
            credential: raw.credential,
            cache_dir: raw.cache_dir,
            listen_dns,
            listen_admin: address("listen.admin", &raw.listen.admin)?,
            forward,
            serve_cluster_domain: raw.serve_cluster_domain,
            cache: cache(&raw.cache)?,
            tcp: tcp(&raw.tcp)?,
        })
    }
}

fn cache(raw: &RawCache) -> Result<CacheConfig, InvalidField> {
    let default = CacheConfig::default();
    let seconds = |field: &str, value: Option<u64>, default: Duration| match value {
        Some(value) if value > MAX_SECONDS => Err(InvalidField::new(
            format!("cache.{field}"),
            format!("{value} s is too long"),
            "the maximum is 604800 (one week)",
        )),
        Some(value) => Ok(Duration::from_secs(value)),
        None => Ok(default),
    };
    let limits = CacheConfig {
        entries: raw.max_entries.unwrap_or(default.entries),
        bytes: raw.max_bytes.unwrap_or(default.bytes),
        min_ttl: seconds("min_ttl_seconds", raw.min_ttl_seconds, default.min_ttl)?,
        max_ttl: seconds("max_ttl_seconds", raw.max_ttl_seconds, default.max_ttl)?,
        max_negative_ttl: seconds("max_negative_ttl_seconds", raw.max_negative_ttl_seconds, default.max_negative_ttl)?,
        stale: seconds("serve_stale_seconds", raw.serve_stale_seconds, default.stale)?,
    };
    if limits.min_ttl > limits.max_ttl {
        let hint = "lower it, or remove it to use the TTL of each record";
        return Err(InvalidField::new("cache.min_ttl_seconds", "must not be greater than cache.max_ttl_seconds", hint));
    }
    Ok(limits)
}

fn tcp(raw: &RawTcp) -> Result<ConnectionCap, InvalidField> {
    let default = ConnectionCap::default();
    let count = |field: &str, value: Option<usize>, default: usize| match value {
        Some(0) => Err(InvalidField::new(
            format!("tcp.{field}"),
            "must be at least 1: answers that are too long for UDP need TCP",
            "remove the key to use the default",
        )),
        value => Ok(value.unwrap_or(default)),
    };
    Ok(ConnectionCap {
        connections: count("max_connections", raw.max_connections, default.connections)?,
        per_client: count("max_connections_per_client", raw.max_connections_per_client, default.per_client)?,
    })
}

fn upstream(index: usize, text: &str, own: SocketAddr) -> Result<Upstream, InvalidField> {
    let wrong = |why: String, hint| InvalidField::new(format!("forward[{index}]"), why, hint);
    if text == RESOLV_CONF {
        return Ok(Upstream::ResolvConf);
    }
    let with_port = || text.parse::<IpAddr>().map(|ip| SocketAddr::new(ip, 53));
    let address = text.parse().or_else(|_| with_port()).map_err(|_| {
        wrong(format!("invalid name server {text:?}"), "use ip, ip:port, or resolv.conf for the system's name servers")
    })?;
    if address == own {
        return Err(wrong(format!("{address} is the shim itself"), "use the address of the upstream name server"));
    }
    Ok(Upstream::Server(address))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(listen: &str, rest: &str) -> Result<Config, ConfigError> {
        let text = format!("credential: /c\ncache_dir: /d\nlisten: {listen}\n{rest}");
        settings::parse(&text, Path::new("dns.yaml"), Config::check)
    }

    #[test]
    fn a_configuration_is_read_or_its_field_is_named() {
        let good = "{dns: 127.1.0.2:15053, admin: 127.1.0.2:15020}";
        let upstreams = |rest| parse(good, rest).unwrap().forward;
        assert_eq!(upstreams(""), [Upstream::ResolvConf]);
        assert_eq!(upstreams("forward: []"), []);
        assert_eq!(
            upstreams("forward: [9.9.9.9, \"[::1]:54\"]"),
            [Upstream::Server("9.9.9.9:53".parse().unwrap()), Upstream::Server("[::1]:54".parse().unwrap())]
        );
        assert!(!parse(good, "").unwrap().serve_cluster_domain);
        assert!(parse(good, "serve_cluster_domain: true").unwrap().serve_cluster_domain);
        let cases = [
            (good, "forward: [127.1.0.2:15053]", "forward[0]: 127.1.0.2:15053 is the shim itself"),
            (good, "forward: [dns.example]", "forward[0]: invalid name server \"dns.example\""),
            (good, "forwards: []", "forwards"),
            (good, "cache: {min_ttl_seconds: 9, max_ttl_seconds: 8}", "cache.min_ttl_seconds: must not be greater"),
            (good, "cache: {serve_stale_seconds: 99999999}", "cache.serve_stale_seconds: 99999999 s is too long"),
            (good, "tcp: {max_connections: 0}", "tcp.max_connections: must be at least 1"),
            ("{dns: localhost, admin: 127.0.0.1:1}", "", "listen.dns: \"localhost\" is not an address"),
        ];
        for (listen, rest, expected) in cases {
            let error = parse(listen, rest).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
