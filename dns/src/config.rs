//! `dns.yaml`: deserialized, then validated.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use settings::dns::Upstream;
use settings::dns::{Cache, Dns, File, Tcp};
use settings::{Component as _, ConfigError, InvalidField, address};

use crate::forward::CacheConfig;
use crate::serve::ConnectionCap;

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
    /// The other machines that may read debug pages.
    pub debug_from: Vec<IpAddr>,
    /// Upstream servers for names outside the shim's zones. If empty, such queries get REFUSED.
    pub forward: Vec<Upstream>,
    /// The shim is the cluster's only DNS server and answers `cluster.local` and the reverse names of its addresses.
    pub serve_cluster_domain: bool,
    /// The cache of upstream responses.
    pub cache: CacheConfig,
    /// The connection cap of the TCP listener.
    pub tcp: ConnectionCap,
}

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<File>()
    }

    /// Reads and checks a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    fn check(raw: File) -> Result<Self, InvalidField> {
        let listen_dns = address("listen.dns", &raw.listen.dns)?;
        Dns::check(&raw)?;
        let forward = raw.upstreams()?;
        Ok(Self {
            credential: raw.credential,
            cache_dir: raw.cache_dir,
            listen_dns,
            listen_admin: address("listen.admin", &raw.listen.admin)?,
            debug_from: settings::debug_clients(&raw.listen.debug_from)?,
            forward,
            serve_cluster_domain: raw.serve_cluster_domain,
            cache: cache(&raw.cache),
            tcp: tcp(&raw.tcp),
        })
    }
}

fn cache(raw: &Cache) -> CacheConfig {
    let default = CacheConfig::default();
    CacheConfig {
        entries: raw.max_entries.unwrap_or(default.entries),
        bytes: raw.max_bytes.unwrap_or(default.bytes),
        min_ttl: raw.min_ttl_seconds.map_or(default.min_ttl, Duration::from_secs),
        max_ttl: raw.max_ttl_seconds.map_or(default.max_ttl, Duration::from_secs),
        max_negative_ttl: raw.max_negative_ttl_seconds.map_or(default.max_negative_ttl, Duration::from_secs),
        stale: raw.serve_stale_seconds.map_or(default.stale, Duration::from_secs),
    }
}

fn tcp(raw: &Tcp) -> ConnectionCap {
    let default = ConnectionCap::default();
    ConnectionCap {
        connections: raw.max_connections.unwrap_or(default.connections),
        per_client: raw.max_connections_per_client.unwrap_or(default.per_client),
    }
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
            (good, "cache: {serve_stale_seconds: 99999999}", "cache.serve_stale_seconds: 99999999 is out of range"),
            (good, "tcp: {max_connections: 0}", "tcp.max_connections: must be at least 1"),
            ("{dns: localhost, admin: 127.0.0.1:1}", "", "listen.dns: \"localhost\" is not an address"),
        ];
        for (listen, rest, expected) in cases {
            let error = parse(listen, rest).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
