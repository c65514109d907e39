//! Presents renewed certificates on an open connection (ADR 19). The caller transports the proofs.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::chain::PeerIdentity;
use crate::credentials::Credentials;
use crate::renewal_inbox::{Binding, RenewalInbox, Side};
use crate::renewal_proof;
use crate::svid::Svid;

/// The label for the TLS exporter. Its first 32 bytes bind the client's proofs, and the next 32 the server's.
const EXPORTER_LABEL: &[u8] = b"EXPORTER-isthmus-renewal";
/// The longest time over which the connections of a process spread their proofs.
const SPREAD_MAX: Duration = Duration::from_secs(10);

/// Remembers the local certificate from before a handshake, so that a renewal during the handshake is not missed.
#[derive(Debug)]
pub struct Renewal {
    credentials: Credentials,
    presented: Option<Arc<Svid>>,
}

impl Renewal {
    /// Call it before the handshake begins.
    pub fn prepare(credentials: &Credentials) -> Self {
        Self { credentials: credentials.clone(), presented: credentials.svid() }
    }

    /// Binds renewals to the connection whose TLS exporter is `export` (output, label), as its end `side`. From then on
    /// [`Credentials::wait_for_expiry`] accepts for `peer` what arrives in the inbox.
    pub fn bind<E>(
        self,
        side: Side,
        peer: &mut PeerIdentity,
        export: impl FnOnce(&mut [u8], &[u8]) -> Result<(), E>,
    ) -> Result<(RenewalOutbox, RenewalInbox), E> {
        let mut bindings = [Binding::default(); 2];
        export(bindings.as_flattened_mut(), EXPORTER_LABEL)?;
        let [client, server] = bindings;
        let (binding, inbox) = match side {
            Side::Client => (client, RenewalInbox::new(Side::Server, server)),
            Side::Server => (server, RenewalInbox::new(Side::Client, client)),
        };
        peer.renewals = Some(inbox.clone());
        Ok((RenewalOutbox { renewal: self, binding, inbox: inbox.clone(), has_sent: false }, inbox))
    }
}

/// Makes the proofs that one end of a connection sends.
pub struct RenewalOutbox {
    renewal: Renewal,
    binding: Binding,
    inbox: RenewalInbox,
    has_sent: bool,
}

impl RenewalOutbox {
    /// Waits until a proof is due: after each renewal, and in response to the peer's first proof, which tells the peer
    /// that its renewals are understood.
    pub async fn next_proof(&mut self) -> Vec<u8> {
        loop {
            tokio::select! {
                () = self.wait_for_renewal() => {}
                _ = self.inbox.next_proof(None), if !self.has_sent => {}
            }
            self.has_sent = true;
            self.renewal.presented = self.renewal.credentials.svid();
            let Some(svid) = &self.renewal.presented else { continue };
            match renewal_proof::sign(svid, &self.binding) {
                Ok(proof) => return proof,
                Err(error) => tracing::warn!(%error, "cannot present the renewed certificate on an open connection"),
            }
        }
    }

    async fn wait_for_renewal(&self) {
        let Renewal { credentials, presented } = &self.renewal;
        let is_new = |svid: &Option<Arc<Svid>>| svid.as_ref().map(Arc::as_ptr) != presented.as_ref().map(Arc::as_ptr);
        if credentials.watch_svid().wait_for(is_new).await.is_err() {
            std::future::pending::<()>().await;
        }
        let left = presented.as_ref().and_then(|svid| svid.not_after().duration_since(SystemTime::now()).ok());
        let mut bundles = credentials.watch_bundles();
        bundles.mark_unchanged();
        tokio::select! {
            () = tokio::time::sleep(delay(left.unwrap_or_default(), self.binding[0])) => {}
            // The root of the old certificate may be about to be withdrawn.
            Ok(()) = bundles.changed() => {}
        }
    }
}

impl fmt::Debug for RenewalOutbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RenewalOutbox").field("has_sent", &self.has_sent).finish_non_exhaustive()
    }
}

/// How long a connection delays its proof while the old certificate has `left` to live. Thousands of signatures at once
/// would delay requests.
fn delay(left: Duration, random: u8) -> Duration {
    (left / 8).min(SPREAD_MAX) * u32::from(random) / 256
}

#[cfg(test)]
mod tests;
