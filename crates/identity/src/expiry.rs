//! When an open connection must end.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio::sync::watch;

use crate::bundle::TrustBundles;
use crate::chain::{PeerError, PeerIdentity, PeerUsage, validate};
use crate::credentials::Credentials;

/// In a rotation gateways replace their connections first, so that no new connection runs inside an old one.
const AFTER_GATEWAYS: Duration = Duration::from_secs(1);

/// Why a connection must end.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EndReason {
    /// The peer's certificate, or one above it, has expired.
    #[error("the peer's certificate has expired")]
    CertificateExpired,
    /// The current bundles do not validate the peer: its root was withdrawn or its cluster left.
    #[error("the peer is no longer trusted")]
    NotTrusted(#[source] PeerError),
    /// The peer has no certificate, and its connection had a limited lifetime.
    #[error("the connection was open for longer than {0:?}")]
    LifetimeOver(Duration),
}

impl EndReason {
    /// How long requests in flight may go on: as `usual`, but not at all with a revoked peer.
    pub fn grace_period(&self, usual: Duration) -> Duration {
        if matches!(self, Self::NotTrusted(PeerError::Revoked { .. })) { Duration::ZERO } else { usual }
    }
}

impl Credentials {
    /// Resolves when the connection to `peer` must end, at most a second after the fact: its certificate has expired by
    /// the wall clock, or the bundles no longer validate it. Callers close within 5 s.
    pub async fn wait_for_expiry(&self, peer: &PeerIdentity) -> EndReason {
        let mut bundles = self.watch_bundles();
        loop {
            let mut current = bundles.borrow_and_update().clone();
            let until = match verify_peer(peer, &current, SystemTime::now()) {
                Ok(until) => until,
                Err(reason) => return reason,
            };
            // Only the newest bundles are held, or each connection would keep a version of its own alive.
            let is_same = |next: &Arc<TrustBundles>| {
                let before = std::mem::replace(&mut current, Arc::clone(next));
                next.judges_like(&before, &peer.id)
            };
            wait(until, &mut bundles, is_same).await;
        }
    }

    /// Resolves when a connection to `peer` that was made just now should take no new requests: after three quarters of
    /// what is left of the shorter certificate, the peer's or the local one. Both are replaced at half of their lives,
    /// so that a new connection lives longer, and requests in flight have the last quarter to end by themselves.
    /// A [rotation of a CA](Credentials::wait_for_rotation) ends the wait early.
    pub async fn wait_for_max_age(&self, peer: &PeerIdentity) {
        let rotated = async {
            self.wait_for_rotation(peer).await;
            tokio::time::sleep(AFTER_GATEWAYS).await;
        };
        let _too_old = tokio::time::timeout(self.time_to_max_age(peer), rotated).await;
    }

    /// How long [`Credentials::wait_for_max_age`] would take.
    pub fn time_to_max_age(&self, peer: &PeerIdentity) -> Duration {
        let own = self.svid().map_or(peer.not_after, |svid| svid.not_after());
        max_age(peer.not_after.min(own), SystemTime::now())
    }
}

fn max_age(not_after: SystemTime, now: SystemTime) -> Duration {
    not_after.duration_since(now).unwrap_or_default().mul_f64(0.75)
}

/// Until when the peer is trusted, or why it no longer is.
fn verify_peer(peer: &PeerIdentity, bundles: &TrustBundles, now: SystemTime) -> Result<SystemTime, EndReason> {
    match validate(peer.chain(), bundles, PeerUsage::Any, now) {
        Ok(valid) => Ok(valid.valid_until),
        Err(PeerError::Expired { .. }) => Err(EndReason::CertificateExpired),
        Err(error) => Err(EndReason::NotTrusted(error)),
    }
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
