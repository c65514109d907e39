//! Keeps the tasks that follow every change of a cluster cheap.

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

/// Work of this length has allocated enough for its leftovers to matter.
const LARGE_WORK: Duration = Duration::from_millis(100);

/// How often an idle agent checks what nothing announces, such as the routes of its network.
pub(crate) const IDLE_TICK: Duration = Duration::from_secs(2);
/// How often it checks while time alone changes something, as during a drain.
pub(crate) const BUSY_TICK: Duration = Duration::from_millis(500);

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

/// Makes all threads share two heaps. With a heap for each thread, what one compilation frees is of no use to the next.
pub(crate) fn share_heaps() {
    #[cfg(target_env = "gnu")]
    #[expect(unsafe_code, reason = "no crate wraps this function")]
    // SAFETY: `mallopt` takes no pointer, and this setting only limits the arenas that are created from now on.
    unsafe {
        libc::mallopt(libc::M_ARENA_MAX, 2);
    }
}
