//! Lets the last packet of each connection leave when the gateway exits.
//!
//! quinn holds back `CONNECTION_CLOSE` while other frames wait for the congestion window, and a closed connection processes
//! no acknowledgement that would open the window. On a full link the peer would therefore wait for its idle timeout.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether a gateway is closing all its connections; clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Exiting(Arc<AtomicBool>);

impl Exiting {
    /// Turns off congestion control. The caller must close all connections right afterwards.
    pub(crate) fn begin(&self) {
        self.0.store(true, Ordering::Release);
    }

    /// The congestion window from then on. quinn does not pace a window that exceeds 32 bits.
    pub(super) fn window(&self) -> Option<u64> {
        self.0.load(Ordering::Acquire).then_some(1 << 33)
    }
}
