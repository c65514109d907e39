//! The end of a reverse connection that was dialled, and that opens its streams (ADR 36).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use identity::PeerIdentity;
use mesh::timers::{HANDSHAKE_TIMEOUT, TICK};
use mesh::transport::Transport;
use telemetry::next_tick;
use tokio::time::{sleep, timeout};

use super::Paths;
use super::arrivals::{ArrivalKey, Arrivals};
use super::connection::{EstablishedConnection, Origin, RemoteDialler};
use super::holders::Candidate;
use crate::tunnel::heartbeat::{self, Heartbeats};
use crate::tunnel::opener::Opener;
use crate::tunnel::stream::TunnelIo;

/// How long a TCP connection stays in reserve while QUIC works.
const SPARE_TIME: Duration = Duration::from_secs(10);

/// Closes a reverse connection when its task ends, also if the task is dropped.
struct Offer<'a> {
    arrivals: &'a Arrivals,
    key: ArrivalKey,
    dialler: Arc<RemoteDialler>,
    wire: &'a Opener,
}

impl Offer<'_> {
    /// Answers heartbeats until they end. The connection waits while another process has its name.
    async fn while_heard(&self, candidate: Candidate<'_>, connection: EstablishedConnection, io: TunnelIo) {
        let is_offered = AtomicBool::new(false);
        let offer = async {
            while !candidate.try_choose() {
                next_tick(TICK).await;
            }
            is_offered.store(true, Ordering::Relaxed);
            self.arrivals.put(self.key.clone(), connection);
            std::future::pending().await
        };

        let is_passed_over = || {
            let is_passed_over = candidate.is_passed_over();
            if is_passed_over && is_offered.load(Ordering::Relaxed) {
                self.dialler.is_displaced.store(true, Ordering::Relaxed);
                if self.arrivals.withdraw(&self.key, &self.dialler) {
                    self.wire.close(0, "another process has its name");
                }
            }
            is_passed_over
        };

        tokio::select! {
            biased;
            () = offer => {}
            _ = heartbeat::echo(io, &self.dialler.heartbeats, is_passed_over) => {}
        }
    }
}

impl Drop for Offer<'_> {
    fn drop(&mut self) {
        self.arrivals.withdraw(&self.key, &self.dialler);
        self.wire.close(0, "the reverse connection has ended");
    }
}

impl Paths {
    /// Offers a connection to the path of its dialler, and answers heartbeats until the connection ends. Returns the reason.
    ///
    /// If there is no such path, the connection waits. The two clusters learn of an export or a gateway at different times.
    pub(crate) async fn serve_reverse(&self, wire: Opener, peer: PeerIdentity) -> String {
        let flows = self.context.flows_of(&wire, &peer);
        let greeting = async {
            let mut io = wire.open(&flows).await?;
            heartbeat::read_hello(&mut io).await.map(|hello| (io, hello)).map_err(|error| error.to_string())
        };
        let (io, hello) = match timeout(HANDSHAKE_TIMEOUT, greeting).await {
            Ok(Ok(greeted)) => greeted,
            Ok(Err(error)) => return error,
            Err(_) => return "the gateway did not send its name".to_owned(),
        };

        let candidate = self.context.holders.arrive(peer.id.trust_domain(), &hello);
        let offer = Offer {
            arrivals: &self.context.arrivals,
            key: (peer.id.trust_domain().clone(), hello.gateway, wire.transport()),
            dialler: Arc::new(RemoteDialler {
                is_proxied: hello.is_proxied,
                holder_epoch: hello.tenure.into(),
                instance: hello.instance,
                heartbeats: Heartbeats::default(),
                is_displaced: false.into(),
            }),
            wire: &wire,
        };
        let origin = Origin::Reverse(Arc::clone(&offer.dialler));
        let connection = EstablishedConnection { wire: wire.clone(), flows, origin, peer, renewals: None };

        let serve = async {
            offer.while_heard(candidate, connection, io).await;
            // A dialler that drains ends its heartbeats before its flows.
            wire.closed().await
        };
        tokio::select! {
            reason = serve => reason,
            () = self.until_spare(&offer), if wire.transport() == Transport::Tcp => "QUIC works".to_owned(),
        }
    }

    async fn until_spare(&self, offer: &Offer<'_>) {
        let (trust_domain, gateway, _) = &offer.key;
        loop {
            sleep(SPARE_TIME).await;
            let peers = self.peers.matching(|it| it.trust_domain == *trust_domain && it.gateway.name == *gateway);
            if peers.iter().any(|peer| peer.uses_quic()) && offer.arrivals.withdraw(&offer.key, &offer.dialler) {
                return;
            }
        }
    }
}
