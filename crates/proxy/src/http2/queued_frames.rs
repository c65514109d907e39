//! Tells when `h2` has written the frames of a stream, which it does not report itself.

use bytes::Bytes;
use tokio_util::task::TaskTracker;
use tokio_util::task::task_tracker::TaskTrackerToken;

/// The frames of one stream that wait in `h2`, where a reset would discard them. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct QueuedFrames(TaskTracker);

struct QueuedFrame {
    bytes: Bytes,
    _token: TaskTrackerToken,
}

impl AsRef<[u8]> for QueuedFrame {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl QueuedFrames {
    /// The same bytes, which count as queued until `h2` drops them.
    pub(crate) fn track(&self, bytes: Bytes) -> Bytes {
        Bytes::from_owner(QueuedFrame { bytes, _token: self.0.token() })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Resolves when all frames are written or discarded.
    pub(crate) async fn written(self) {
        self.0.close();
        self.0.wait().await;
    }
}
