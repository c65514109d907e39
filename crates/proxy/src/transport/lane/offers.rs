//! The flows to which a proxy has offered a lane, and the check of each connection that claims one.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use mesh::model::SpiffeId;
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::SwitchOffset;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio_rustls::server::TlsStream;

use super::socket::{CONFIRMED, Lane, LaneToken};
use crate::io::batch::ReadAhead;
use crate::overload::pressure::is_memory_tight;
use crate::overload::{Cost, Share, Shares, Source};

/// The open offers of a proxy; clones share them.
#[derive(Clone, Default)]
pub struct LaneOffers(Arc<Mutex<BTreeMap<LaneToken, Offered>>>);

struct Offered {
    /// The TLS peer of the flow's stream. Nobody else may claim the lane.
    peer: SpiffeId,
    /// The workload that opened the flow.
    client: SpiffeId,
    flow: oneshot::Sender<(Lane, SwitchOffset)>,
}

/// One offer. Dropping it withdraws it.
pub struct LaneOffer {
    token: LaneToken,
    offers: LaneOffers,
    /// Yields the lane with the dialler's offset.
    pub(super) claimed: oneshot::Receiver<(Lane, SwitchOffset)>,
}

impl LaneOffer {
    /// What the peer must present.
    pub fn token(&self) -> LaneToken {
        self.token
    }
}

impl Drop for LaneOffer {
    fn drop(&mut self) {
        self.offers.lock().remove(&self.token);
    }
}

impl LaneOffers {
    /// Offers `peer` a lane for a flow of the workload `client`.
    pub fn offer(&self, peer: &SpiffeId, client: &SpiffeId) -> LaneOffer {
        let (token, (flow, claimed)) = (rand::random(), oneshot::channel());
        self.lock().insert(token, Offered { peer: peer.clone(), client: client.clone(), flow });
        LaneOffer { token, offers: self.clone(), claimed }
    }

    /// Hands a connection from `peer` to the flow that it names. Its `share` then counts for the flow's client.
    pub async fn accept(
        &self,
        mut tls: TlsStream<ReadAhead<TcpStream>>,
        peer: &SpiffeId,
        shares: &Shares,
        share: Share,
    ) -> io::Result<()> {
        let mut token = LaneToken::default();
        tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.read_exact(&mut token)).await??;
        let offered = self.take(&token, peer);
        let Offered { client, mut flow, .. } =
            offered.ok_or_else(|| io::Error::other("no open flow of this peer has the token"))?;
        if is_memory_tight() {
            return Err(io::Error::other("the proxy is short of memory"));
        }
        shares.admit(&share, Source::Workload(client, None), Cost::LANE).map_err(io::Error::other)?;
        tls.write_u8(CONFIRMED).await?;
        tls.flush().await?;
        // No timeout: the dialler's flow would be reset if its offset were under way.
        let claimed = tokio::select! {
            claimed = Lane::new(tls.into_inner().0, share.clone()).receive_offset() => claimed.ok(),
            () = flow.closed() => None,
            () = share.shed() => None,
        };
        // Without an offset, the flow has ended or stays on its stream.
        let _ = claimed.map(|claimed| flow.send(claimed));
        Ok(())
    }

    fn take(&self, token: &LaneToken, peer: &SpiffeId) -> Option<Offered> {
        let mut offers = self.lock();
        offers.get(token).is_some_and(|offered| offered.peer == *peer).then(|| offers.remove(token))?
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<LaneToken, Offered>> {
        self.0.lock()
    }
}
