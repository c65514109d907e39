//! Closes the connections of revoked operators, so that they cannot use up those of the node.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use hub_state::{AccessDenied, Operator, Permission};
use identity::{PeerIdentity, now_ms};
use tokio::sync::Semaphore;
use tokio::time::sleep;

use crate::node::Node;

const RECHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Long enough for a client to learn why its request is denied, and for a node that lags to learn of a new credential.
const GRACE: Duration = Duration::from_millis(3_500);
/// Further connections get no grace.
const IN_GRACE_MAX: usize = 64;

pub(super) struct RevokedOperators {
    node: Node,
    in_grace: Semaphore,
}

impl RevokedOperators {
    pub(super) fn new(node: Node) -> Self {
        Self { node, in_grace: Semaphore::new(IN_GRACE_MAX) }
    }

    async fn watch(self: Arc<Self>, client: Arc<PeerIdentity>) {
        let Some(operator) = Operator::of(&client.id, &self.node.inner.mesh) else {
            return std::future::pending().await;
        };
        let key =
            client.chain().first().and_then(|certificate| identity::public_key_hash(certificate)).unwrap_or_default();
        let is_revoked = || {
            let checked =
                self.node.replica().read(|it| it.authorize_operator(&operator, &key, Permission::Inspect, now_ms()));
            matches!(checked, Err(AccessDenied::Revoked(_) | AccessDenied::Unknown(_) | AccessDenied::Expired(_)))
        };
        loop {
            if is_revoked() {
                let Ok(_permit) = self.in_grace.try_acquire() else { return };
                sleep(GRACE).await;
                if is_revoked() {
                    return;
                }
            }
            sleep(RECHECK_INTERVAL).await;
        }
    }
}

impl grpc_listener::Revocations for RevokedOperators {
    fn until_revoked(self: Arc<Self>, client: Arc<PeerIdentity>) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(self.watch(client))
    }
}

impl fmt::Debug for RevokedOperators {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RevokedOperators").finish_non_exhaustive()
    }
}
