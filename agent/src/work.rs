//! Keeps the tasks that follow every change of a cluster cheap.

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

/// Work of this length has allocated enough for its leftovers to matter.
const LARGE_WORK: Duration = Duration::from_millis(100);

/// Waits for the end of a pause. Call it once there is work, so that a single change sets no timer.
pub(crate) async fn pause_until(end: Instant) {
    if Instant::now() < end {
        sleep_until(end).await;
    }
}

/// Does blocking work. If that was large, it returns the freed memory to the kernel.
pub(crate) fn and_free_memory<T>(work: impl FnOnce() -> T) -> T {
    let began = std::time::Instant::now();
    let result = work();
    if began.elapsed() > LARGE_WORK {
        telemetry::return_free_memory();
    }
    result
}
