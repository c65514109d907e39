//! Connections end with the identity of their peer.

use std::time::Duration;

use identity::{Credentials, PeerIdentity};

use crate::transport::hbone::HboneConnection;

/// How long a connection may continue after its peer's identity expired. This leaves time to close the connection
/// within the 5 s that docs/concepts/open-connections.md#certificate-expiry-and-renewal promises.
pub const END_GRACE: Duration = Duration::from_secs(3);

/// Retires a connection before its peer's identity expires, and ends it when that has expired or is no longer trusted.
pub(crate) fn end_with_identity(hbone: &HboneConnection, credentials: &Credentials, peer: PeerIdentity) {
    let old = {
        let (credentials, peer) = (credentials.clone(), peer.clone());
        async move { credentials.wait_for_max_age(&peer).await }
    };
    let credentials = credentials.clone();
    hbone.limit_lifetime(old, async move {
        let reason = credentials.wait_for_expiry(&peer).await;
        tracing::info!(peer = %peer.id, ?reason, "closing a peer connection");
        tokio::time::sleep(reason.grace_period(END_GRACE)).await;
    });
}
