//! Keeps a proxy's standby copy up to date, and saves it in the cache directory for the next start.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use api::standby::standby_client::StandbyClient;
use api::standby::{Update, WatchRequest};
use prost::Message;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Status;
use tonic::transport::Channel;

use super::cache;
use super::metrics::Metrics;
use super::shared::Shared;
use crate::standby::StandbyCopy;
use crate::types::NodeId;

/// An encoded [`Update`] with every shard.
const FILE: &str = "standby.cache";
/// The file is large and is needed only after a restart without an agent, so it is written rarely while the agent answers.
const MIN_WRITE_INTERVAL: Duration = Duration::from_secs(300);
/// The largest update accepted, in bytes.
const MAX_MESSAGE: usize = 16 * 1024 * 1024;

/// The current copy.
pub(super) type SharedCopy = watch::Sender<Arc<StandbyCopy>>;

/// Restores the saved copy, and saves every later one until `shutdown`.
pub(super) fn start(
    directory: &Path,
    shared: Arc<Shared>,
    metrics: Metrics,
    shutdown: CancellationToken,
) -> SharedCopy {
    let path = directory.join(FILE);
    let (copy, copies) = watch::channel(Arc::new(restore(&path)));
    let encode = |copy: &StandbyCopy| copy.export().encode_to_vec();
    let pause = move |_| {
        let shared = Arc::clone(&shared);
        async move {
            let _elapsed = tokio::time::timeout(MIN_WRITE_INTERVAL, shared.agent_unavailable.notified()).await;
        }
    };
    telemetry::spawn(cache::save_changes(path, copies, encode, pause, shutdown));
    telemetry::spawn(report(copy.subscribe(), metrics));
    copy
}

async fn report(mut copies: watch::Receiver<Arc<StandbyCopy>>, metrics: Metrics) {
    loop {
        metrics.standby(copies.borrow_and_update().status());
        if copies.changed().await.is_err() {
            return;
        }
    }
}

fn restore(path: &Path) -> StandbyCopy {
    let Ok(bytes) = std::fs::read(path) else { return StandbyCopy::default() };
    let mut copy = StandbyCopy::default();
    // The revision is the last field, so a truncated file has none.
    let saved = Update::decode(&bytes[..]).ok().filter(|saved| saved.revision != 0 || saved.layers.is_empty());
    if saved.is_none_or(|saved| copy.apply(saved).is_err()) {
        tracing::warn!(path = %path.display(), "the saved standby copy is incomplete and is ignored");
        return StandbyCopy::default();
    }
    copy
}

/// Applies the agent's updates. Returns when they fail: the copy must not fall behind while discovery continues.
pub(super) async fn follow(channel: Channel, node: NodeId, copy: SharedCopy) -> Status {
    if !node.role.is_workload() {
        return std::future::pending().await;
    }
    match receive(channel, &node, &copy).await {
        Ok(()) => Status::unavailable("the agent closed the stream of the standby copy"),
        Err(status) => status,
    }
}

async fn receive(channel: Channel, node: &NodeId, copy: &SharedCopy) -> Result<(), Status> {
    let request = WatchRequest { node: node.to_string(), versions: copy.borrow().versions() };
    let mut client = StandbyClient::new(channel).max_decoding_message_size(MAX_MESSAGE);
    let mut updates = client.watch(request).await?.into_inner();
    while let Some(update) = updates.message().await? {
        let (is_last, mut applied) = (update.revision != 0, Ok(()));
        // Only complete updates are worth saving.
        copy.send_if_modified(|copy| {
            applied = Arc::make_mut(copy).apply(update);
            is_last
        });
        applied.map_err(|mismatch| Status::internal(mismatch.to_string()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::standby::Generation;

    #[test]
    fn only_a_complete_file_is_restored() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(FILE);
        let bytes = Generation::new(Arc::default()).update_for(&mut Vec::new()).encode_to_vec();
        for (content, complete) in [(&bytes[..], true), (&bytes[..bytes.len() - 2], false), (b"\xff\xff", false)] {
            std::fs::write(&path, content).unwrap();
            assert_eq!(restore(&path).status().complete, complete);
        }
    }
}
