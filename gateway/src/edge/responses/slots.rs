//! Limits the responses that are compressed at once, in all and for each client.

use std::net::IpAddr;
use std::sync::Arc;

use mesh::request::{SourceConnectionCap, SourceConnectionPermit};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

pub(super) struct EncoderSlots {
    free: Arc<Semaphore>,
    by_client: SourceConnectionCap,
}

/// The right to one encoder, until it is dropped.
pub(super) struct EncoderSlot {
    _of_all: OwnedSemaphorePermit,
    _of_client: SourceConnectionPermit,
}

impl EncoderSlots {
    pub(super) fn new(count: usize) -> Self {
        Self { free: Arc::new(Semaphore::new(count)), by_client: SourceConnectionCap::default() }
    }

    /// A client gets a slot while it holds fewer than are free, so it takes at most half of what the others leave.
    pub(super) fn acquire(&self, client: IpAddr) -> Option<EncoderSlot> {
        let of_all = self.free.clone().try_acquire_owned().ok()?;
        let of_client = self.by_client.try_acquire(client, self.free.available_permits() + 1)?;
        Some(EncoderSlot { _of_all: of_all, _of_client: of_client })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_client_leaves_half_of_the_free_slots() {
        let slots = EncoderSlots::new(8);
        let take_all = |client: u8| Vec::from_iter(std::iter::from_fn(|| slots.acquire([192, 0, 2, client].into())));
        let held = [1, 2, 3, 4, 5].map(take_all);
        assert_eq!(held.each_ref().map(Vec::len), [4, 2, 1, 1, 0]);
        drop(held);
        assert_eq!(take_all(1).len(), 4);
    }
}
