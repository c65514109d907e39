//! The times that the steps of `hubctl drain` share.

use std::time::Duration;

use admin_api::live::REPORT_SECONDS;

/// How long a broken cluster can delay its evacuation, or a dry run wait for the hub.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);
/// The cluster is idle after this long without traffic. Each proxy reports at least once in it.
pub(super) const WINDOW: Duration = Duration::from_secs(2 * REPORT_SECONDS);
