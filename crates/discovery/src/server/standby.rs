//! The gRPC service that keeps the standby copies of proxies up to date.

use std::sync::Arc;
use std::time::Duration;

use api::standby::standby_server::{self, Standby};
use api::standby::{Update, WatchRequest};
use grpc_listener::ClientIdentity;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use super::responses::{self, Responses};
use super::snapshot::{Peer, Snapshot};
use crate::standby::Generation;

/// The agent sends at most this many updates per second, over all proxies.
const UPDATES_PER_SECOND: f64 = 400.0;
/// The agent sends at most this many bytes of changes per second, over all proxies.
const BYTES_PER_SECOND: f64 = 16e6;
/// Upper limit of the pause, and so of the age of a copy.
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// The largest request accepted, in bytes.
const MAX_MESSAGE: usize = 16 * 1024;

type Generations = watch::Receiver<Option<Arc<Generation>>>;

/// Serves standby copies.
#[derive(Debug)]
pub struct StandbyServer {
    generations: Generations,
}

impl StandbyServer {
    /// Starts to follow the snapshots and returns the tonic service, which needs connections from
    /// [`super::accept_mtls`]. Once `draining` is cancelled, changes are sent without a pause.
    pub(super) fn start(
        snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
        draining: CancellationToken,
    ) -> standby_server::StandbyServer<Self> {
        let (sender, generations) = watch::channel(None);
        telemetry::spawn(publish(snapshots, sender, draining));
        standby_server::StandbyServer::new(Self { generations }).max_decoding_message_size(MAX_MESSAGE)
    }
}

#[tonic::async_trait]
impl Standby for StandbyServer {
    type WatchStream = Responses<Update>;

    async fn watch(&self, request: Request<WatchRequest>) -> Result<Response<Self::WatchStream>, Status> {
        let client = request.extensions().get::<ClientIdentity>().and_then(|client| client.0.clone());
        let client = client.ok_or_else(|| Status::unauthenticated("a client certificate is required"))?;
        let WatchRequest { node, versions } = request.into_inner();
        let node = node.parse().map_err(|error| Status::invalid_argument(format!("{error}")))?;
        let peer =
            Peer::admit(client.id.clone(), node).map_err(|error| Status::permission_denied(error.to_string()))?;
        if !peer.node.role.is_workload() {
            return Err(Status::permission_denied("only sidecars and ingress and egress gateways have a standby copy"));
        }
        let (updates, stream) = responses::channel(1);
        telemetry::spawn(send_updates(self.generations.clone(), versions, updates));
        Ok(Response::new(stream))
    }
}

/// Makes a generation as soon as a snapshot differs, then pauses. Changes during the pause are sent together.
async fn publish(
    mut snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    generations: watch::Sender<Option<Arc<Generation>>>,
    draining: CancellationToken,
) {
    loop {
        let (snapshot, previous) = (snapshots.borrow_and_update().clone(), generations.borrow().clone());
        let next = tokio::task::spawn_blocking(move || match previous {
            Some(previous) => previous.next(snapshot?),
            None => snapshot.map(Generation::new),
        });
        if let Ok(Some(next)) = next.await {
            // The server holds one receiver itself.
            let pause = pause(generations.receiver_count().saturating_sub(1), next.changed_bytes);
            generations.send_replace(Some(Arc::new(next)));
            draining.run_until_cancelled(tokio::time::sleep(pause)).await;
        }
        if snapshots.changed().await.is_err() {
            return;
        }
    }
}

/// The pause after sending `bytes` to each proxy. It keeps the agent's cost constant however often endpoints change.
fn pause(proxies: usize, bytes: usize) -> Duration {
    let seconds_for_each = (1.0 / UPDATES_PER_SECOND).max(bytes as f64 / BYTES_PER_SECOND);
    Duration::from_secs_f64(proxies as f64 * seconds_for_each).min(PAUSE_MAX)
}

/// Serves one proxy until it disconnects. A slow proxy skips generations.
async fn send_updates(mut generations: Generations, mut versions: Vec<u64>, updates: responses::Sender<Update>) {
    while let Ok(permit) = updates.reserve().await {
        let generation = generations.borrow_and_update().clone();
        if let Some(update) = generation.map(|generation| generation.update_for(&mut versions)) {
            let is_last = update.revision != 0;
            permit.send(Box::new(Ok(update)));
            if !is_last {
                // Let the connection write this part first. It keeps room for the most frames that it ever queued.
                tokio::task::yield_now().await;
                continue;
            }
        }
        tokio::select! {
            changed = generations.changed() => if changed.is_err() { return },
            () = updates.closed() => return,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kind::Kind;

    #[test]
    fn the_pause_grows_with_proxies_and_bytes() {
        let millis = |proxies, bytes| pause(proxies, bytes).as_millis();
        assert_eq!([millis(0, 500), millis(10, 500), millis(1000, 500)], [0, 25, 2500]);
        assert_eq!([millis(1000, 160_000), millis(4000, 1 << 20)], [10_000, 30_000]);
    }

    #[tokio::test(start_paused = true)]
    async fn changes_wait_for_the_pause_unless_the_agent_shuts_down() {
        let (snapshots, draining) = (watch::Sender::new(None), CancellationToken::new());
        let (sender, mut generations) = watch::channel(None);
        let _proxies = vec![generations.clone(); 1000];
        telemetry::spawn(publish(snapshots.subscribe(), sender, draining.clone()));
        let mut delay_of = async |name: &str| {
            let (mut snapshot, began) = (Snapshot::default(), tokio::time::Instant::now());
            snapshot.insert(Kind::Service, name.into(), &api::discovery::Service::default());
            snapshots.send_replace(Some(Arc::new(snapshot)));
            generations.changed().await.unwrap();
            began.elapsed().as_millis()
        };
        assert_eq!([delay_of("a/a").await, delay_of("a/b").await], [0, 2500]);
        draining.cancel();
        assert_eq!(delay_of("a/c").await, 0);
    }
}
