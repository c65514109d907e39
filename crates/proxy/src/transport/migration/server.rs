//! The inner connections of a server that can move, and the check of each flow that claims one.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mesh::model::SpiffeId;
use mesh::transport::{ClaimOrder, Framing};
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::claim::{Claim, ConnectionId, ENTER, MoveKey, Verdict};
use super::movable::MoveHandle;
use crate::io::detect::Rewind;
use crate::io::stream::BoxedIo;
use crate::overload::{Cost, Share, Shares, Source};
use crate::udp::capsule::TLS_CAPSULE_FIRST_BYTE;

/// Only clients in other clusters offer the first.
pub(crate) const SERVER_ALPN: &[&[u8]] = &[api::MOVABLE_ALPN, b"h2"];

/// An accepted flow, with bytes that were read from it put back.
type Flow = Rewind<BoxedIo>;

/// What a flow to the mTLS port begins with.
pub(crate) enum Opening {
    Connection(Flow, Framing),
    Move(BoxedIo, Claim),
}

/// `None` if the flow fails, or stays silent for `timeout`.
pub(crate) async fn read_opening(mut flow: BoxedIo, timeout: Duration) -> Option<Opening> {
    let reading = async {
        let first = [flow.read_u8().await.ok()?];
        let framing = match first[0] {
            Claim::FIRST_BYTE => {
                let claim = Claim::read(&mut first.as_slice().chain(&mut flow)).await.ok()?;
                return Some(Opening::Move(flow, claim));
            }
            TLS_CAPSULE_FIRST_BYTE => Framing::Capsules,
            _ => Framing::Tls,
        };
        Some(Opening::Connection(Rewind::new(Bytes::copy_from_slice(&first), flow), framing))
    };
    tokio::time::timeout(timeout, reading).await.ok()?
}

/// The connections of one proxy; clones share them.
#[derive(Clone, Default)]
pub struct MovableConnections(Arc<Mutex<BTreeMap<ConnectionId, Entry>>>);

struct Entry {
    key: MoveKey,
    client: SpiffeId,
    handle: MoveHandle<Flow>,
    order: ClaimOrder,
    /// Ends the flow that waits for [`ENTER`], so that a connection has at most one.
    confirmed: Option<DropGuard>,
}

/// A connection can be claimed until this is dropped.
pub(crate) struct Registration(MovableConnections, ConnectionId);

impl Drop for Registration {
    fn drop(&mut self) {
        self.0.lock().remove(&self.1);
    }
}

impl MovableConnections {
    pub(crate) fn register(&self, key: MoveKey, client: SpiffeId, handle: MoveHandle<Flow>) -> Registration {
        let id = key.id;
        self.lock().insert(id, Entry { key, client, handle, order: ClaimOrder::default(), confirmed: None });
        Registration(self.clone(), id)
    }

    /// Hands a flow to the connection that it claims. Its `share` then counts for the connection's client.
    pub(crate) async fn accept(&self, flow: BoxedIo, claim: &Claim, shares: &Shares, share: &Share) {
        if let Err(error) = self.try_accept(flow, claim, shares, share).await {
            tracing::debug!(%error, "a connection was not moved");
        }
    }

    async fn try_accept(&self, mut flow: BoxedIo, claim: &Claim, shares: &Shares, share: &Share) -> io::Result<()> {
        let given_up = CancellationToken::new();
        let charge =
            |client| shares.admit(share, Source::ProxyOf(client), Cost::CONNECTION).map_err(|_| Verdict::NotNow);
        let verdict = self.check(claim, &given_up).and_then(charge).err().unwrap_or(Verdict::Confirmed);
        flow.write_all(&verdict.to_bytes()).await?;
        if verdict != Verdict::Confirmed {
            return flow.shutdown().await;
        }
        // No timeout: the connection would be lost if `ENTER` were under way.
        let mut first = [0; ENTER.len()];
        given_up.run_until_cancelled(flow.read_exact(&mut first)).await.ok_or(io::ErrorKind::ConnectionAborted)??;
        // A datagram can overtake it between the gateways. It then arrives as a capsule that the reader ignores.
        let unread = if first == ENTER { Bytes::new() } else { Bytes::copy_from_slice(&first) };
        if let Some(entry) = self.lock().get_mut(&claim.connection())
            && entry.order.enter(claim.attempt())
        {
            entry.handle.attach(Rewind::new(unread, flow));
        }
        Ok(())
    }

    /// The client of the claimed connection, if the claim is to be confirmed.
    fn check(&self, claim: &Claim, given_up: &CancellationToken) -> Result<SpiffeId, Verdict> {
        let mut entries = self.lock();
        let entry =
            entries.get_mut(&claim.connection()).filter(|it| it.key.has_signed(claim)).ok_or(Verdict::Unknown)?;
        if !entry.order.admit(claim.attempt(), claim.moves()) {
            return Err(Verdict::NotNow);
        }
        entry.confirmed = Some(given_up.clone().drop_guard());
        Ok(entry.client.clone())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<ConnectionId, Entry>> {
        self.0.lock()
    }
}
