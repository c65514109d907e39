//! Timers for periodic checks and optional deadlines.

use std::sync::LazyLock;
use std::time::Duration;

use tokio::time::Instant;

/// Resolves at the next multiple of `period`. The checks of hundreds of tasks then share one wake-up of the process.
pub async fn next_tick(period: Duration) {
    static EPOCH: LazyLock<Instant> = LazyLock::new(Instant::now);
    let into_period = EPOCH.elapsed().as_nanos() % period.as_nanos();
    tokio::time::sleep(period - Duration::from_nanos(into_period.try_into().unwrap_or(0))).await;
}

/// Resolves at a deadline, or never without one.
pub async fn until(deadline: Option<std::time::Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline.into()).await,
        None => std::future::pending().await,
    }
}
