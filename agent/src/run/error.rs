//! How the start of an agent fails.

use hub_client::MemberFileError;
use identity::CaError;

use crate::kubernetes::start::ClusterError;
use crate::state::StateError;

/// Why an agent cannot run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// A directory cannot be made.
    #[error("the data directory cannot be used")]
    Directory(#[source] identity::files::FileError),
    /// The agent cannot work in its Kubernetes cluster.
    #[error("the cluster cannot be used")]
    Cluster(#[from] ClusterError),
    /// Neither the configuration names the mesh, nor has the cluster joined one.
    #[error("the mesh is not known: the cluster has not joined one")]
    NoMember(#[source] MemberFileError),
    /// The CA cannot be loaded or made.
    #[error("the cluster's CA cannot be used")]
    Ca(#[source] CaError),
    /// The agent cannot issue its own SVID.
    #[error("the agent cannot issue its own certificate")]
    Own(#[source] identity::IssueError),
    /// The last-good state cannot be used.
    #[error("the last-good state cannot be used")]
    State(#[from] StateError),
    /// It is unknown who is revoked.
    #[error(transparent)]
    Revocations(#[from] crate::revocations::RevocationsError),
    /// A listener cannot be opened.
    #[error("field `listen.{field}`: cannot listen on {address}\nhint: is another agent running there?")]
    Listen {
        /// Which listener.
        field: &'static str,
        /// Its address.
        address: std::net::SocketAddr,
        /// The system's error.
        source: std::io::Error,
    },
    /// TLS cannot be set up.
    #[error("TLS cannot be set up")]
    Tls(#[source] identity::TlsConfigError),
    /// A listener failed.
    #[error("the listener `{0}` failed")]
    Serve(&'static str, #[source] tonic::transport::Error),
    /// The admin listener failed.
    #[error("the listener `admin` failed")]
    Admin(#[source] telemetry::AdminError),
}
