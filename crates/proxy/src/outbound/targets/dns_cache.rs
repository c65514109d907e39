//! Addresses of hosts outside the mesh, cached briefly.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::error::UpstreamError;
use crate::transport::resolve::Resolve;

/// How long a response is used; the resolver below knows the TTL and responds from its own cache.
const CACHE_TTL: Duration = Duration::from_secs(5);
/// Maximum number of cached hosts.
const HOSTS_MAX: usize = 1024;

/// The cached DNS responses.
#[derive(Debug, Default)]
pub(crate) struct DnsCache(Mutex<CachedAddresses>);

/// By host and port: when DNS was queried, and its response.
type CachedAddresses = HashMap<(String, u16), (Instant, Vec<SocketAddr>)>;

impl DnsCache {
    /// The addresses to try in order, at least one: in each family from a random one on, or with `one` from the first.
    pub(crate) async fn addresses(
        &self,
        resolver: &dyn Resolve,
        host: &str,
        port: u16,
        one: bool,
    ) -> Result<Vec<SocketAddr>, UpstreamError> {
        let host = host.trim_start_matches('[').trim_end_matches(']');
        if let Ok(ip) = host.parse::<IpAddr>() {
            return Ok(vec![SocketAddr::new(ip, port)]);
        }
        let addresses = match self.cached(host, port) {
            Some(addresses) => addresses,
            None => {
                let resolved = resolver.resolve(host, port).await;
                let addresses =
                    resolved.map_err(|error| UpstreamError::connect(format!("{host} cannot be resolved: {error}")))?;
                self.store(host, port, &addresses);
                addresses
            }
        };
        if addresses.is_empty() {
            return Err(UpstreamError::connect(format!("{host} has no address")));
        }
        let rotation = if one { 0 } else { rand::random::<u32>() as usize };
        Ok(mesh::request::order_addresses(&addresses, rotation))
    }

    fn cached(&self, host: &str, port: u16) -> Option<Vec<SocketAddr>> {
        let known = self.0.lock();
        let (resolved_at, addresses) = known.get(&(host.to_owned(), port))?;
        (resolved_at.elapsed() < CACHE_TTL).then(|| addresses.clone())
    }

    fn store(&self, host: &str, port: u16, addresses: &[SocketAddr]) {
        let mut known = self.0.lock();
        if known.len() >= HOSTS_MAX {
            known.retain(|_, (resolved_at, _)| resolved_at.elapsed() < CACHE_TTL);
        }
        if known.len() < HOSTS_MAX {
            known.insert((host.to_owned(), port), (Instant::now(), addresses.to_vec()));
        }
    }

    /// Drops old entries; called every few seconds.
    pub(crate) fn sweep(&self) {
        self.0.lock().retain(|_, (resolved_at, _)| resolved_at.elapsed() < CACHE_TTL);
    }
}
