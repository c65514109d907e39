//! What the peer of one connection has sent about its renewed certificates.

use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use tokio::sync::watch;

/// The largest proof of a renewal in bytes: what one HTTP/2 frame can always hold.
pub const RENEWAL_PROOF_MAX: usize = 16 * 1024;

/// A secret of one direction of one TLS connection, from its exporter. A proof signs it, and so is valid nowhere else.
pub(crate) type Binding = [u8; 32];

/// One end of a TLS connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// This side opened the connection.
    Client,
    /// This side accepted the connection.
    Server,
}

/// Takes the proofs that arrive on one connection; clones share it. Only the newest proof is kept, and
/// `Credentials::wait_for_expiry` verifies it.
#[derive(Clone)]
pub struct RenewalInbox {
    pub(crate) peer_side: Side,
    pub(crate) peer_binding: Binding,
    received: watch::Sender<Received>,
}

#[derive(Default)]
struct Received {
    proof: Option<Arc<[u8]>>,
    /// When the last certificate expires that was accepted from a proof.
    renewed_until: Option<SystemTime>,
}

impl RenewalInbox {
    pub(crate) fn new(peer_side: Side, peer_binding: Binding) -> Self {
        Self { peer_side, peer_binding, received: watch::Sender::default() }
    }

    /// Stores a proof, unless it is larger than [`RENEWAL_PROOF_MAX`].
    pub fn receive(&self, proof: &[u8]) {
        if proof.len() <= RENEWAL_PROOF_MAX {
            self.received.send_modify(|received| received.proof = Some(proof.into()));
        }
    }

    /// The newest proof, as soon as it is another one than `known`.
    pub(crate) async fn next_proof(&self, known: Option<&[u8]>) -> Arc<[u8]> {
        self.wait_for(|received| received.proof.clone().filter(|proof| Some(&**proof) != known)).await
    }

    /// Notes when the certificate of an accepted proof expires.
    pub(crate) fn set_renewed_until(&self, not_after: SystemTime) {
        self.received.send_if_modified(|received| received.renewed_until.replace(not_after) != Some(not_after));
    }

    /// The value of [`RenewalInbox::set_renewed_until`], as soon as it is another one than `known`.
    pub(crate) async fn next_renewed_until(&self, known: Option<SystemTime>) -> SystemTime {
        self.wait_for(|received| received.renewed_until.filter(|until| Some(*until) != known)).await
    }

    async fn wait_for<T>(&self, select: impl Fn(&Received) -> Option<T>) -> T {
        let mut received = self.received.subscribe();
        loop {
            if let Some(found) = select(&received.borrow_and_update()) {
                return found;
            }
            // It cannot fail, because `self` has a sender.
            let _ = received.changed().await;
        }
    }
}

/// Inboxes are equal if they belong to the same end of the same connection.
impl PartialEq for RenewalInbox {
    fn eq(&self, other: &Self) -> bool {
        self.received.same_channel(&other.received)
    }
}

impl Eq for RenewalInbox {}

impl fmt::Debug for RenewalInbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RenewalInbox").field("peer_side", &self.peer_side).finish_non_exhaustive()
    }
}
