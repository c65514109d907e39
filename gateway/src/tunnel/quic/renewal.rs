//! Renewed certificates on a QUIC connection (ADR 19): each proof is one unidirectional stream.

use std::convert::Infallible;

use identity::{PeerIdentity, RENEWAL_PROOF_MAX, Renewal, RenewalInbox, RenewalOutbox, Side};
use quinn::Connection;

/// The renewals of both ends of one connection.
#[derive(Debug)]
pub(crate) struct QuicRenewals {
    connection: Connection,
    outbox: RenewalOutbox,
    inbox: RenewalInbox,
}

impl QuicRenewals {
    /// Binds renewals to a new connection and its peer.
    pub(crate) fn bind(renewal: Renewal, connection: &Connection, peer: &mut PeerIdentity) -> Result<Self, String> {
        let side = if connection.side().is_client() { Side::Client } else { Side::Server };
        let export = |output: &mut [u8], label: &[u8]| connection.export_keying_material(output, label, &[]);
        let (outbox, inbox) = renewal.bind(side, peer, export).map_err(|_| "TLS exports no keying material")?;
        Ok(Self { connection: connection.clone(), outbox, inbox })
    }

    /// Sends and receives proofs. Drop the future when the connection ends.
    pub(crate) async fn exchange(self) -> Infallible {
        let Self { connection, mut outbox, inbox } = self;
        let send = async {
            loop {
                let proof = outbox.next_proof().await;
                // A gateway that does not know renewals allows no such stream, so this waits until the connection ends.
                let Ok(mut stream) = connection.open_uni().await else { return };
                // Both fail only if the stream or the connection has ended. Dropping the stream finishes it.
                let _ = stream.set_priority(i32::MAX);
                let _ = stream.write_all(&proof).await;
            }
        };
        let receive = async {
            while let Ok(mut stream) = connection.accept_uni().await {
                match stream.read_to_end(RENEWAL_PROOF_MAX).await {
                    Ok(proof) => inbox.receive(&proof),
                    Err(error) => tracing::debug!(%error, "cannot read the renewed certificate of a gateway"),
                }
            }
        };
        tokio::join!(send, receive);
        std::future::pending().await
    }
}
