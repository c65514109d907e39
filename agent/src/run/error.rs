//! How the start of an agent fails.

use hub_client::MemberFileError;
use identity::CaError;

use crate::kubernetes::start::ClusterError;
use crate::state::StateError;

/// Why an agent cannot run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// A directory cannot be made.
    #[error("cannot use the data directory")]
    Directory(#[source] identity::files::FileError),
    /// The agent cannot work in its Kubernetes cluster.
    #[error("cannot use the Kubernetes cluster")]
    Cluster(#[from] ClusterError),
    /// Neither the configuration names the mesh, nor has the cluster joined one.
    #[error("the mesh ID is unknown: the cluster has not joined a mesh")]
    NoMember(#[source] MemberFileError),
    /// The CA cannot be loaded or made.
    #[error("cannot load the cluster's CA")]
    Ca(#[source] CaError),
    /// The agent cannot issue its own SVID.
    #[error("the agent cannot issue its own certificate")]
    Own(#[source] identity::IssueError),
    /// The last-good state cannot be used.
    #[error("cannot load the last known good state")]
    State(#[from] StateError),
    /// It is unknown who is revoked.
    #[error(transparent)]
    Revocations(#[from] crate::trust::revocations::RevocationsError),
    /// A listener cannot be opened.
    #[error("field `listen.{field}`: cannot listen on {address}\nhint: is another agent running there?")]
    Listen {
        /// The configuration field that names the listener.
        field: &'static str,
        /// The listener's address.
        address: std::net::SocketAddr,
        /// The system's error.
        source: std::io::Error,
    },
    /// TLS cannot be set up.
    #[error("cannot set up TLS")]
    Tls(#[source] identity::TlsConfigError),
    /// A listener failed.
    #[error("the listener `{0}` failed")]
    Serve(&'static str, #[source] tonic::transport::Error),
    /// The admin listener failed.
    #[error("the listener `admin` failed")]
    Admin(#[source] telemetry::AdminError),
}
