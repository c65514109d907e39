//! The last-good cache on disk: the responses that restore the state of the client.
//!
//! **Guarantee:** a change is written within a second. Only changes of pods, and the new services of an east-west gateway
//! or a DNS shim, wait for up to 30 seconds, and only while the agent is connected.
//!
//! A file of length-delimited `DeltaDiscoveryResponse`s. The first one is a header: its `nonce` is the time of writing
//! (Unix milliseconds), its `type_url` names the node, so that another workload's cache is not used.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use api::discovery::Mesh;
use api::xds::DeltaDiscoveryResponse;
use prost::Message;
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::buffer;
use super::reports::CurrentChannel;
use super::session::{ExportedState, Session};
use crate::kind::Kind;
use crate::types::NodeId;
use crate::write_delay;

/// Minimum time between two writes of the cache.
const MIN_WRITE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a change that removes no access waits at most to be written.
const DELAY_MAX: Duration = Duration::from_secs(30);
const FILE: &str = "discovery.cache";

/// What the session exports for the cache.
pub(super) type CachedResponses = Arc<ExportedState>;

/// The cache of one client.
#[derive(Debug)]
pub(super) struct Cache {
    path: PathBuf,
    node: String,
}

impl Cache {
    pub(super) fn new(directory: &Path, node: &NodeId) -> Self {
        Self { path: directory.join(FILE), node: node.to_string() }
    }

    /// Fills a new session from the cache, if there is a usable one; returns the cache's age.
    pub(super) fn restore(&self, session: &mut Session) -> Duration {
        let Ok(bytes) = std::fs::read(&self.path) else { return Duration::ZERO };
        let Some((header, mut responses)) = decode(&bytes).filter(|(header, _)| header.type_url == self.node) else {
            tracing::warn!(path = %self.path.display(), "the discovery cache is not usable and is ignored");
            return Duration::ZERO;
        };
        forget_holder_epoch(&mut responses);
        for rejected in session.import(&responses) {
            tracing::warn!(%rejected, "a cached resource is ignored");
        }
        let written = UNIX_EPOCH + Duration::from_millis(header.nonce.parse().unwrap_or_default());
        SystemTime::now().duration_since(written).unwrap_or_default()
    }

    /// Writes what is published, coalesced; once more at the end.
    pub(super) async fn run(
        self,
        saved: watch::Receiver<CachedResponses>,
        channel: CurrentChannel,
        shutdown: CancellationToken,
    ) {
        let Self { path, node } = self;
        let encode = move |state: &ExportedState| encode(&node, &state.responses(), SystemTime::now());
        let later = saved.clone();
        let pause = move |written| pause_after(written, later.clone(), channel.clone());
        save_changes(path, saved, encode, pause, shutdown).await;
    }
}

/// Resolves when the next write is due, given the state that was `written` last.
async fn pause_after(
    written: Option<CachedResponses>,
    mut states: watch::Receiver<CachedResponses>,
    mut channel: CurrentChannel,
) {
    let Some(written) = written else { return sleep(MIN_WRITE_INTERVAL).await };
    let delay = sleep(write_delay(written.count()).min(DELAY_MAX));
    sleep(MIN_WRITE_INTERVAL).await;

    tokio::select! {
        () = delay => {}
        _ = states.wait_for(|state| !state.may_wait_after(&written)) => {}
        // Without the agent, a proxy that restarts has only the cache.
        _ = channel.wait_for(Option::is_none) => {}
    }
}

/// The cache may be on a cloned disk, so only the agent can say that this instance holds the cluster's name.
fn forget_holder_epoch(responses: &mut [DeltaDiscoveryResponse]) {
    let of_mesh = responses.iter_mut().filter(|response| response.type_url == Kind::Mesh.type_url());
    for resource in of_mesh.flat_map(|response| &mut response.resources) {
        if let Some(any) = &mut resource.resource
            && let Ok(mesh @ Mesh { tenure: Some(_), .. }) = Mesh::decode(&any.value[..])
        {
            any.value = Mesh { tenure: Some(0), ..mesh }.encode_to_vec();
            "unconfirmed".clone_into(&mut resource.version);
        }
    }
}

/// Writes each new value to a file, and once more at shutdown.
///
/// After each write it awaits `pause`, which gets the value if the write has succeeded.
pub(super) async fn save_changes<T: Send + Sync + 'static, P: Future<Output = ()>>(
    path: PathBuf,
    mut values: watch::Receiver<Arc<T>>,
    encode: impl Fn(&T) -> Vec<u8> + Clone + Send + 'static,
    pause: impl Fn(Option<Arc<T>>) -> P,
    shutdown: CancellationToken,
) {
    loop {
        // An unsaved value wins over the shutdown, and over a sender that is gone.
        tokio::select! {
            biased;
            changed = values.changed() => if changed.is_err() { return },
            () = shutdown.cancelled() => return,
        }
        let value = Arc::clone(&values.borrow_and_update());
        let mut written = Some(Arc::clone(&value));
        let (to, encode) = (path.clone(), encode.clone());
        match tokio::task::spawn_blocking(move || identity::files::write_private(&to, &encode(&value))).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => {
                written = None;
                tracing::warn!(path = %path.display(), error = &error as &dyn std::error::Error, "cannot write the discovery cache")
            }
            Err(_) => return,
        }
        shutdown.run_until_cancelled(pause(written)).await;
    }
}

fn encode(node: &str, responses: &[DeltaDiscoveryResponse], now: SystemTime) -> Vec<u8> {
    let millis = now.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let header = DeltaDiscoveryResponse {
        type_url: node.to_owned(),
        nonce: millis.to_string(),
        ..DeltaDiscoveryResponse::default()
    };
    let all = || std::iter::once(&header).chain(responses);
    let mut bytes = buffer::for_length(all().map(Message::encoded_len).sum());
    for response in all() {
        let _a_vector_has_room = response.encode_length_delimited(&mut bytes);
    }
    bytes
}

fn decode(mut bytes: &[u8]) -> Option<(DeltaDiscoveryResponse, Vec<DeltaDiscoveryResponse>)> {
    let header = DeltaDiscoveryResponse::decode_length_delimited(&mut bytes).ok()?;
    let mut responses = Vec::new();
    while !bytes.is_empty() {
        responses.push(DeltaDiscoveryResponse::decode_length_delimited(&mut bytes).ok()?);
    }
    Some((header, responses))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kind::Kind;

    #[test]
    fn a_truncated_or_foreign_cache_is_ignored() {
        let directory = tempfile::tempdir().expect("directory");
        let node: NodeId = "dns~isthmus-system/dns".parse().expect("valid");
        let cache = Cache::new(directory.path(), &node);
        let response = DeltaDiscoveryResponse { type_url: Kind::Mesh.type_url().into(), ..Default::default() };
        let bytes = encode(&node.to_string(), &[response], SystemTime::now());
        for (content, complete) in [(&bytes[..], 1), (&bytes[..bytes.len() - 1], 0), (&b"\xff\xff\xff"[..], 0)] {
            std::fs::write(&cache.path, content).expect("written");
            let mut session = Session::new(node.clone());
            cache.restore(&mut session);
            assert_eq!(session.state().complete.len(), complete);
        }
        std::fs::write(&cache.path, &bytes).expect("written");
        let other: NodeId = "dns~isthmus-system/other".parse().expect("valid");
        let mut session = Session::new(other.clone());
        Cache::new(directory.path(), &other).restore(&mut session);
        assert!(session.state().complete.is_empty());
    }
}
