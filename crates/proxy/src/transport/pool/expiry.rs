//! Connections end with the identity of their peer.

use std::time::Duration;

use identity::{Credentials, PeerIdentity};

use crate::http2::ClientState;

/// How long a connection may continue after its peer's identity expired. This leaves time to close the connection
/// within the 5 s that docs/concepts/open-connections.md#certificate-expiry-and-renewal promises.
pub(crate) const END_GRACE: Duration = Duration::from_secs(3);

/// Retires a connection before its peer's identity expires, and ends it when that has expired or is no longer trusted.
pub(super) async fn end_with_identity(connection: &ClientState, credentials: &Credentials, peer: &PeerIdentity) {
    let retire = async {
        credentials.wait_for_max_age(peer).await;
        connection.retire();
    };
    let abort = async {
        let reason = credentials.wait_for_expiry(peer).await;
        connection.retire();
        tracing::info!(peer = %peer.id, ?reason, "closing a peer connection");
        tokio::time::sleep(reason.grace_period(END_GRACE)).await;
        connection.abort(reason.to_string());
    };
    tokio::join!(retire, abort);
}
