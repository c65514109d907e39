//! The server of discovery: sends each client what it subscribed to and may see.

mod changes;
mod encoded;
mod incoming;
mod outdated;
mod rate_limits;
mod responses;
mod service;
mod session;
mod shared_limits;
mod snapshot;
mod standby;
mod subscription;

pub use changes::Changes;
pub(crate) use encoded::RESOURCE_BYTES_MAX;
pub use encoded::{EncodedResource, Encoding};
pub use incoming::{accept_anonymous, accept_mtls};
pub use rate_limits::{BucketHolder, RateLimitServer};
pub use service::{ClientState, ConnectedClients, Server, Software};
pub use session::{MAX_NAMES, Session, SyncProgress, Violation};
pub use shared_limits::{Enforcer, SharedLimits};
pub use snapshot::{AdmissionError, Peer, Snapshot};
pub use standby::StandbyServer;

#[cfg(test)]
mod tests;
