//! Resolution of hosts outside the mesh; the resolver is passed to the engine.

mod shim;

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;

pub use shim::ShimResolver;

/// Resolves the name of a host; the cluster's DNS shim in sidecars, or a fixed response in tests.
pub trait Resolve: Send + Sync + 'static {
    /// The addresses of `host`, which is no IP address, best first, each with `port`.
    fn resolve<'a>(&'a self, host: &'a str, port: u16) -> ResolveFuture<'a>;

    /// A resolver that never answers with the address of a ServiceEntry; `None` if this one does not either.
    fn without_entries(&self) -> Option<Arc<dyn Resolve>> {
        None
    }
}

/// A pending response.
pub type ResolveFuture<'a> = Pin<Box<dyn Future<Output = io::Result<Vec<SocketAddr>>> + Send + 'a>>;

/// The resolver of the machine, `/etc/hosts` and `/etc/resolv.conf` included.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemResolver;

impl Resolve for SystemResolver {
    fn resolve<'a>(&'a self, host: &'a str, port: u16) -> ResolveFuture<'a> {
        Box::pin(async move { Ok(tokio::net::lookup_host((host, port)).await?.collect()) })
    }
}
