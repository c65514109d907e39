//! Bounds the unused connections that a burst of requests leaves behind.

use std::sync::LazyLock;

use tokio::sync::{Semaphore, SemaphorePermit};

use crate::overload::pressure;

/// What an unused HTTP/1 connection holds: its buffers, its task and its socket.
const CONNECTION_BYTES: u64 = 32 << 10;
/// They may take one part in so many of the memory, and of the file descriptors.
const PARTS: u64 = 8;
const CONNECTIONS_MAX: u64 = 8192;

static BUDGET: LazyLock<Semaphore> = LazyLock::new(|| {
    Semaphore::new(size(pressure::memory_limit(), telemetry::raise_descriptor_limit().unwrap_or(u64::MAX)))
});

/// Room for one more unused connection in the process.
pub(super) fn reserve() -> Option<SemaphorePermit<'static>> {
    BUDGET.try_acquire().ok().filter(|_| !pressure::is_memory_tight())
}

fn size(memory: u64, descriptors: u64) -> usize {
    ((memory / CONNECTION_BYTES).min(descriptors) / PARTS).min(CONNECTIONS_MAX) as usize
}

#[cfg(test)]
mod tests {
    use super::size;

    #[test]
    fn the_scarcer_resource_sets_the_budget() {
        assert_eq!([size(128 << 20, 1 << 20), size(1 << 30, 1024), size(u64::MAX, u64::MAX)], [512, 128, 8192]);
    }
}
