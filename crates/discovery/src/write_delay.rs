//! How long the agent and the proxies put off rewriting a large file.

use std::time::Duration;

const PER_OBJECT: Duration = Duration::from_millis(10);

/// How long a file with so many objects may wait to be rewritten for a change that is not urgent. The delay grows with the
/// file, so that such changes cost a large cluster no more in each second than a small one.
pub fn write_delay(objects: usize) -> Duration {
    PER_OBJECT.saturating_mul(objects.try_into().unwrap_or(u32::MAX))
}
