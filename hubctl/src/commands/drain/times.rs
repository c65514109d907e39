//! The durations that the steps of `hubctl drain` share.

use std::time::Duration;

use admin_api::live::REPORT_SECONDS;

/// The timeout for an answer. It limits how long a broken cluster can delay its evacuation, and how long a dry run
/// waits for the hub.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);
/// The time without traffic after which a cluster counts as idle. Each proxy reports at least once in this time.
pub(super) const WINDOW: Duration = Duration::from_secs(2 * REPORT_SECONDS);
