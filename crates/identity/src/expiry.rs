//! When an open connection must end.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio::sync::watch;

use crate::bundle::TrustBundles;
use crate::chain::PeerIdentity;
use crate::credentials::Credentials;
use crate::peer_certificates::PeerCertificates;
use crate::peer_error::PeerError;
use crate::renewal_inbox::RenewalInbox;
use crate::renewal_proof::RenewalError;

/// Gateways of 0.6.0 replace their connections in a rotation. They go first, so that no new connection runs inside an old one.
const AFTER_GATEWAYS: Duration = Duration::from_secs(1);
/// The pause before a proof of a renewal is verified. It bounds the work that a peer can cause with proofs.
const PROOF_PAUSE: Duration = Duration::from_millis(100);

/// Why a connection must end.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EndReason {
    /// The peer's certificate, or one above it, has expired.
    #[error("the peer's certificate has expired")]
    CertificateExpired,
    /// The current bundles do not validate the peer: its root was withdrawn or its cluster left.
    #[error("the peer is no longer trusted")]
    NotTrusted(#[source] PeerError),
    /// The server no longer accepts the peer's credential, although its certificate is valid.
    #[error("the peer's credential is revoked or unknown")]
    CredentialRevoked,
    /// The peer presented a certificate that cannot replace its previous one.
    #[error("the peer's renewed certificate was rejected: {0}")]
    InvalidRenewal(RenewalError),
    /// The peer has no certificate, and its connection had a limited lifetime.
    #[error("the connection was open for longer than {0:?}")]
    LifetimeOver(Duration),
}

impl EndReason {
    /// How long requests in flight may continue: as `usual`, but not at all with a revoked peer.
    pub fn grace_period(&self, usual: Duration) -> Duration {
        if matches!(self, Self::NotTrusted(PeerError::Revoked { .. })) { Duration::ZERO } else { usual }
    }
}

impl Credentials {
    /// Resolves when the connection to `peer` must end, at most a second after the fact: its certificate has expired by
    /// the wall clock without a [renewal](crate::Renewal), or the bundles no longer validate it. Callers close within 5 s.
    pub async fn wait_for_expiry(&self, peer: &PeerIdentity) -> EndReason {
        let mut bundles = self.watch_bundles();
        let (mut certificates, mut last_proof) = (PeerCertificates::new(peer), None);
        loop {
            let mut current = bundles.borrow_and_update().clone();
            let until = match certificates.validate(&current, SystemTime::now()) {
                Ok(until) => until,
                Err(PeerError::Expired { .. }) => return EndReason::CertificateExpired,
                Err(error) => return EndReason::NotTrusted(error),
            };
            if let Some((inbox, not_after)) = peer.renewals.as_ref().zip(certificates.renewed_until()) {
                inbox.set_renewed_until(not_after);
            }
            // Only the newest bundles are held, or each connection would keep a version of its own alive.
            let is_same = |next: &Arc<TrustBundles>| {
                let before = std::mem::replace(&mut current, Arc::clone(next));
                next.judges_like(&before, &peer.id)
            };
            let (proof, inbox) = tokio::select! {
                biased;
                received = next_proof(peer, last_proof.as_deref()) => received,
                () = wait(until, &mut bundles, is_same) => continue,
            };
            drop(current);
            tokio::time::sleep(PROOF_PAUSE).await;
            if let Err(error) = certificates.offer(&proof, inbox) {
                return EndReason::InvalidRenewal(error);
            }
            last_proof = Some(proof);
        }
    }

    /// Resolves when a connection to `peer` that was made just now should take no new requests: after three quarters of
    /// what is left of the shorter certificate, the peer's or the local one. Both are replaced at half of their lives,
    /// so that a new connection lives longer, and requests in flight have the last quarter to end by themselves.
    /// [Renewals](Credentials::follow_max_age) extend the wait, and a [rotation of a CA](Credentials::wait_for_rotation)
    /// ends it early.
    pub async fn wait_for_max_age(&self, peer: &PeerIdentity) {
        let rotated = async {
            self.wait_for_rotation(peer).await;
            tokio::time::sleep(AFTER_GATEWAYS).await;
        };
        tokio::select! {
            () = rotated => {}
            () = self.follow_max_age(peer, |_| {}) => {}
        }
    }

    /// Resolves at the maximum age of a connection. Once the peer has shown that it understands renewals, each renewal of
    /// the shorter certificate makes the connection as good as a new one, and `extended` gets the time that is left.
    /// Otherwise every long flow would keep a retired connection open. [`Credentials::wait_for_expiry`] must run
    /// meanwhile, because it verifies the renewals.
    pub async fn follow_max_age(&self, peer: &PeerIdentity, mut extended: impl FnMut(Duration)) {
        let (mut svid, mut renewed_until) = (self.watch_svid(), None);
        svid.mark_unchanged();
        let mut expiry = self.first_expiry(peer.not_after);
        let mut deadline = tokio::time::Instant::now() + max_age(expiry, SystemTime::now());
        let Some(inbox) = &peer.renewals else { return tokio::time::sleep_until(deadline).await };
        loop {
            tokio::select! {
                () = tokio::time::sleep_until(deadline) => return,
                until = inbox.next_renewed_until(renewed_until) => renewed_until = Some(until),
                Ok(()) = svid.changed() => {}
            }
            if let Some(next) = renewed_until.map(|until| self.first_expiry(until)).filter(|next| *next != expiry) {
                let left = max_age(next, SystemTime::now());
                (expiry, deadline) = (next, tokio::time::Instant::now() + left);
                extended(left);
            }
        }
    }

    /// How long [`Credentials::wait_for_max_age`] would take without renewals.
    pub fn time_to_max_age(&self, peer: &PeerIdentity) -> Duration {
        max_age(self.first_expiry(peer.not_after), SystemTime::now())
    }

    /// The earlier of the peer's expiry and the local one.
    fn first_expiry(&self, of_peer: SystemTime) -> SystemTime {
        self.svid().map_or(of_peer, |svid| svid.not_after().min(of_peer))
    }
}

fn max_age(not_after: SystemTime, now: SystemTime) -> Duration {
    not_after.duration_since(now).unwrap_or_default().mul_f64(0.75)
}

/// The peer's next proof of a renewal; never on a connection without renewals.
async fn next_proof<'a>(peer: &'a PeerIdentity, known: Option<&[u8]>) -> (Arc<[u8]>, &'a RenewalInbox) {
    let Some(inbox) = &peer.renewals else { return std::future::pending().await };
    (inbox.next_proof(known).await, inbox)
}

/// Waits until the clock has passed `until` or the bundles have changed for this peer. The chain is validated again
/// only then.
async fn wait(
    until: SystemTime,
    bundles: &mut watch::Receiver<Arc<TrustBundles>>,
    mut is_same: impl FnMut(&Arc<TrustBundles>) -> bool,
) {
    let mut watching = true;
    loop {
        tokio::select! {
            changed = bundles.changed(), if watching => match changed {
                Ok(()) if is_same(&bundles.borrow()) && SystemTime::now() <= until => {}
                Ok(()) => return,
                Err(_) => watching = false,
            },
            // `not_after` is the last valid second.
            () = crate::clock::wait_until_after(until) => return,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_reaches_its_maximum_age_after_three_quarters_of_what_is_left() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000);
        for (left, expected) in [(3600, 2700), (12, 9), (0, 0)] {
            assert_eq!(max_age(now + Duration::from_secs(left), now), Duration::from_secs(expected));
        }
        assert_eq!(max_age(now, now + Duration::from_secs(1)), Duration::ZERO, "it is over already");
    }
}
