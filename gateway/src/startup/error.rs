//! Why a gateway cannot run.

use std::io;
use std::net::SocketAddr;

use tokio::net::TcpListener;

use crate::tunnel::quic::TransportError;

/// Why a gateway cannot run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The system has no thread left.
    #[error("the thread that watches the memory limit cannot start")]
    MemoryGuard(#[source] std::io::Error),
    /// The system has no thread or descriptor left.
    #[error("the worker threads cannot start")]
    Workers(#[source] std::io::Error),
    /// The credential file.
    #[error("cannot load the credential")]
    Credential(#[from] identity::bootstrap::BootstrapError),
    /// The client of discovery.
    #[error("discovery cannot start")]
    Discovery(#[from] discovery::StartError),
    /// A TCP listener.
    #[error("cannot listen on {address}; hint: check whether another process uses the address")]
    Listen {
        /// The listen address.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// The HBONE listener has no address.
    #[error("the address of the HBONE listener cannot be read")]
    HboneAddress(#[source] io::Error),
    /// The QUIC endpoint.
    #[error("the tunnel's endpoint cannot be opened")]
    Transport(#[from] TransportError),
    /// The access log's thread.
    #[error("the access log cannot be started")]
    AccessLog(#[source] io::Error),
    /// The credential names no workload.
    #[error("invalid workload in the credential file: expected <namespace>/<name>")]
    Workload(#[from] mesh::model::NameError),
    /// The DNS shim cannot be queried.
    #[error("the resolver for `dns` cannot start")]
    Resolver(#[source] io::Error),
    /// The admin listener broke.
    #[error("the admin listener failed")]
    Admin(#[from] telemetry::AdminError),
}

/// Listens, and waits a while for a previous process to release the port.
pub(crate) async fn bind(address: SocketAddr) -> Result<TcpListener, RunError> {
    let bound = telemetry::listen(address).await;
    bound.map_err(|source| RunError::Listen { address, source })
}
