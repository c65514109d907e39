//! `GET /isthmus/callers`: the clusters that have a connection to this gateway, one name on each line. A new gateway of the same
//! cluster asks for them.

use http::StatusCode;
use mesh::model::SpiffeId;
use proxy::hbone::Incoming;
use tokio::io::AsyncWriteExt;

use crate::flows::context::Context;

/// The URL path at which a gateway lists its callers.
pub(crate) const CALLERS: &str = "/isthmus/callers";

/// Responds with the clusters that have a connection to this gateway. Only the other gateways of this cluster may ask,
/// because workloads need not know who calls their cluster.
pub(super) async fn answer(context: &Context, peer: &SpiffeId, incoming: Incoming) {
    if context.credentials.svid().is_none_or(|own| own.id() != peer) {
        return incoming.refuse(StatusCode::FORBIDDEN, Vec::new());
    }

    let text = context.callers().iter().fold(String::new(), |text, cluster| text + cluster.as_str() + "\n");
    let Ok(mut body) = incoming.accept(Vec::new()) else { return };
    // Both fail only when the peer is gone.
    let _ = body.write_all(text.as_bytes()).await;
    let _ = body.shutdown().await;
}
