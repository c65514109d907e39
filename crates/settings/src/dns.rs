//! The configuration file of the DNS shim.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::invalid_field::{InvalidField, check_range};
use crate::overrides::Component;

/// The entry of `forward` that stands for the name servers of the system.
const RESOLV_CONF: &str = "resolv.conf";
/// The longest time that may be configured, in seconds.
const MAX_SECONDS: u64 = 604_800;

/// The default of `cache.max_entries`.
pub const CACHE_ENTRIES: u64 = 20_000;
/// The default of `cache.max_bytes`.
pub const CACHE_BYTES: u64 = 16 << 20;
/// The default of `cache.max_ttl_seconds`.
pub const MAX_TTL_SECONDS: u64 = 3600;
/// The default of `cache.max_negative_ttl_seconds`.
pub const MAX_NEGATIVE_TTL_SECONDS: u64 = 300;
/// The default of `cache.serve_stale_seconds`.
pub const SERVE_STALE_SECONDS: u64 = 86_400;
/// The default of `tcp.max_connections`.
pub const TCP_CONNECTIONS: usize = 512;
/// The default of `tcp.max_connections_per_client`.
pub const TCP_CONNECTIONS_PER_CLIENT: usize = 64;

/// The whole file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// Path of the shim's credential file.
    pub credential: PathBuf,
    /// Writable directory that caches the last configuration, so that the shim can start while its agent is
    /// unavailable.
    pub cache_dir: PathBuf,
    /// Listener addresses.
    pub listen: Listen,
    /// Upstream name servers for all other names, queried in order. Each entry is `ip`, `ip:port`, or `resolv.conf` for
    /// the servers in `/etc/resolv.conf`. With `[]`, queries for other names get REFUSED.
    #[schemars(extend("default" = [RESOLV_CONF]))]
    pub forward: Option<Vec<String>>,
    /// Set this if the shim is the cluster's only DNS server. The shim then also answers `cluster.local` names and
    /// reverse lookups.
    #[serde(default)]
    pub serve_cluster_domain: bool,
    /// Cache settings for forwarded responses.
    #[serde(default)]
    pub cache: Cache,
    /// Limits for clients that use TCP.
    #[serde(default)]
    pub tcp: Tcp,
}

/// The section `cache`.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Cache {
    /// Maximum number of cached responses. 0 disables the cache.
    #[schemars(extend("default" = CACHE_ENTRIES))]
    pub max_entries: Option<u64>,
    /// Maximum total size of cached responses, in bytes.
    #[schemars(extend("default" = CACHE_BYTES))]
    pub max_bytes: Option<u64>,
    /// Minimum time to cache a response, in seconds, regardless of its TTL. Must not exceed `max_ttl_seconds`.
    #[schemars(range(max = MAX_SECONDS), extend("default" = 0))]
    pub min_ttl_seconds: Option<u64>,
    /// Maximum time to cache a response, in seconds.
    #[schemars(range(max = MAX_SECONDS), extend("default" = MAX_TTL_SECONDS))]
    pub max_ttl_seconds: Option<u64>,
    /// Maximum time to cache NXDOMAIN and empty responses, in seconds.
    #[schemars(range(max = MAX_SECONDS), extend("default" = MAX_NEGATIVE_TTL_SECONDS))]
    pub max_negative_ttl_seconds: Option<u64>,
    /// How long to serve an expired response while all name servers fail, in seconds. 0 disables this.
    #[schemars(range(max = MAX_SECONDS), extend("default" = SERVE_STALE_SECONDS))]
    pub serve_stale_seconds: Option<u64>,
}

/// The section `tcp`.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Tcp {
    /// Maximum number of concurrent connections.
    #[schemars(range(min = 1), extend("default" = TCP_CONNECTIONS))]
    pub max_connections: Option<usize>,
    /// Maximum number of concurrent connections from one address.
    #[schemars(range(min = 1), extend("default" = TCP_CONNECTIONS_PER_CLIENT))]
    pub max_connections_per_client: Option<usize>,
}

/// The section `listen`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Listen {
    /// `ip:port` for DNS over UDP and TCP.
    pub dns: String,
    /// `ip:port` of the HTTP admin listener, which serves health checks, metrics and debug pages.
    pub admin: String,
    /// IP addresses of other machines that may read the debug pages of `listen.admin`, without TLS. These pages show the
    /// configuration, including any API keys in it.
    #[serde(default)]
    pub debug_from: Vec<String>,
}

/// Where queries are forwarded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Upstream {
    /// The name servers in `/etc/resolv.conf`, as they are when the shim starts.
    ResolvConf,
    /// One server.
    Server(SocketAddr),
}

/// The DNS shim.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Dns;

impl Component for Dns {
    type File = File;

    fn reserved() -> Value {
        json!({
            "credential": "/", "cache_dir": "/", "listen": {"dns": "", "admin": ""},
        })
    }

    fn check(file: &File) -> Result<(), InvalidField> {
        file.upstreams()?;
        file.cache.check().map_err(|it| it.below("cache"))?;
        file.tcp.check().map_err(|it| it.below("tcp"))
    }
}

impl File {
    /// The entries of `forward`.
    pub fn upstreams(&self) -> Result<Vec<Upstream>, InvalidField> {
        let Some(forward) = &self.forward else { return Ok(vec![Upstream::ResolvConf]) };
        forward.iter().enumerate().map(|(index, text)| upstream(index, text, self.listen.dns.parse().ok())).collect()
    }
}

impl Cache {
    fn check(&self) -> Result<(), InvalidField> {
        for (field, seconds) in [
            ("min_ttl_seconds", self.min_ttl_seconds),
            ("max_ttl_seconds", self.max_ttl_seconds),
            ("max_negative_ttl_seconds", self.max_negative_ttl_seconds),
            ("serve_stale_seconds", self.serve_stale_seconds),
        ] {
            check_range(field, seconds.unwrap_or(0), 0..=MAX_SECONDS)?;
        }
        if self.min_ttl_seconds.unwrap_or(0) > self.max_ttl_seconds.unwrap_or(MAX_TTL_SECONDS) {
            let hint = "lower it, or remove it to use the TTL of each record";
            return Err(InvalidField::new("min_ttl_seconds", "must not be greater than cache.max_ttl_seconds", hint));
        }
        Ok(())
    }
}

impl Tcp {
    fn check(&self) -> Result<(), InvalidField> {
        for (field, count) in
            [("max_connections", self.max_connections), ("max_connections_per_client", self.max_connections_per_client)]
        {
            if count == Some(0) {
                let why = "must be at least 1: answers that are too long for UDP need TCP";
                return Err(InvalidField::new(field, why, "remove the key to use the default"));
            }
        }
        Ok(())
    }
}

fn upstream(index: usize, text: &str, own: Option<SocketAddr>) -> Result<Upstream, InvalidField> {
    let wrong = |why: String, hint| InvalidField::new(format!("forward[{index}]"), why, hint);
    if text == RESOLV_CONF {
        return Ok(Upstream::ResolvConf);
    }
    let with_port = || text.parse::<IpAddr>().map(|ip| SocketAddr::new(ip, 53));
    let address = text.parse().or_else(|_| with_port()).map_err(|_| {
        wrong(format!("invalid name server {text:?}"), "use ip, ip:port, or resolv.conf for the system's name servers")
    })?;
    if Some(address) == own {
        return Err(wrong(format!("{address} is the shim itself"), "use the address of the upstream name server"));
    }
    Ok(Upstream::Server(address))
}
