//! Watches: each is a cursor in the projections that the node keeps for all of them.
//!
//! Revisions that pass while a watch waits for its reader are merged, so a slow reader never costs a queue; one that
//! reads nothing for a minute is dropped and may resume from its last revision.

mod cursor;
mod feed;
mod pages;

use std::convert::Infallible;
use std::time::Duration;

use api::hub as pb;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::access::Caller;
use crate::node::Node;
pub(crate) use cursor::read;
use cursor::{Cursor, Occasion};
pub(crate) use feed::Feed;
pub(crate) use pages::{PAGE_BYTES, Pages};

pub(crate) type WatchStream = ReceiverStream<Result<pb::WatchResponse, Status>>;
type Sender = mpsc::Sender<Result<pb::WatchResponse, Status>>;

/// A reader that reads nothing for this long is dropped.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// How often a client learns of revisions that do not concern it. An agent waits for the revision of its own write,
/// which may have changed nothing, and only a recent revision resumes at a node that has restarted.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

struct Watcher {
    node: Node,
    feed: Feed,
    cursor: Cursor,
    news: watch::Receiver<()>,
}

/// Starts a watch. The first message comes even if nothing changed: it has the addresses and the current revision.
pub(crate) async fn start(
    node: &Node,
    feed: &Feed,
    caller: Caller,
    request: pb::WatchRequest,
    draining: CancellationToken,
) -> Result<WatchStream, Status> {
    // Rejected as a call, the client tries the next node at once.
    tokio::select! {
        biased;
        () = node.quorum_lost() => return Err(no_quorum()),
        () = std::future::ready(()) => {}
    }
    let viewer = caller.viewer()?;
    let cursor = Cursor::new(viewer.clone(), request);
    feed.catch_up();
    if feed.read(|published| cursor.is_beyond(published)) {
        // Either this node lags, or the hub was restored. Only the latter may take a client back, by a snapshot.
        node.barrier().await?;
        feed.catch_up();
    }
    let (sender, receiver) = mpsc::channel(2);
    let watcher = Watcher { node: node.clone(), feed: feed.clone(), cursor, news: feed.subscribe(viewer) };
    telemetry::spawn(watcher.run(caller, sender, draining));
    Ok(ReceiverStream::new(receiver))
}

impl Watcher {
    async fn run(self, caller: Caller, sender: Sender, draining: CancellationToken) {
        // One permit of the channel is reserved for the final message.
        let Ok(final_permit) = sender.reserve().await else { return };
        let node = self.node.clone();
        node.inner.metrics.watches.inc();
        let status = tokio::select! {
            biased;
            () = draining.cancelled() => {
                Status::unavailable("this node is stopping; hint: resume the watch on another node")
            }
            () = node.quorum_lost() => no_quorum(),
            status = node.access_lost(&caller) => status,
            () = sender.closed() => client_gone(),
            Err(status) = self.deliver(&sender) => status,
        };
        final_permit.send(Err(status));
        node.inner.metrics.watches.dec();
    }

    async fn deliver(mut self, sender: &Sender) -> Result<Infallible, Status> {
        let mut occasion = Occasion::Progress;
        let mut progress_due = Instant::now();
        loop {
            // Waiting first merges what happens meanwhile into this message.
            drop(room(sender).await?);
            let addresses = self.node.api_addresses();
            if let Some(pages) = self.feed.read(|published| self.cursor.advance(published, addresses, occasion))? {
                for page in pages {
                    room(sender).await?.send(Ok(page));
                }
                progress_due = Instant::now() + PROGRESS_INTERVAL;
            }
            occasion = self.next_occasion(progress_due).await;
        }
    }

    async fn next_occasion(&mut self, progress_due: Instant) -> Occasion {
        let progress = async {
            tokio::time::sleep_until(progress_due).await;
            // Neither this nor the news can end: this watcher keeps their senders alive.
            let _ = self.node.replica().position().wait_for(|position| position.revision > self.cursor.announced).await;
            self.feed.catch_up();
        };
        tokio::select! {
            biased;
            () = progress => Occasion::Progress,
            _ = self.news.changed() => Occasion::News,
        }
    }
}

async fn room(sender: &Sender) -> Result<mpsc::Permit<'_, Result<pb::WatchResponse, Status>>, Status> {
    match tokio::time::timeout(STALL_TIMEOUT, sender.reserve()).await {
        Ok(permit) => permit.map_err(|_| client_gone()),
        Err(_) => {
            Err(Status::resource_exhausted("the watch was not read for a minute; hint: resume from the last revision"))
        }
    }
}

fn client_gone() -> Status {
    Status::cancelled("the client ended the watch")
}

fn no_quorum() -> Status {
    Status::unavailable("this node has no quorum; hint: resume the watch on another node")
}
