//! Warnings about connections that cannot be accepted.
//!
//! A process without free file descriptors fails to accept on all its listeners, many times a second, for as long as
//! the shortage lasts.

use std::io;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::io::Errno;

/// Minimum time between two warnings of one process.
const INTERVAL: Duration = Duration::from_secs(10);

/// Logs that a listener failed to accept a connection, at most once in 10 seconds for the whole process. The warning
/// counts the failures that were not logged since the previous one.
pub fn warn_accept_failed(listener: &str, error: &io::Error) {
    static THROTTLE: Mutex<Throttle> = Mutex::new(Throttle { last: None, suppressed: 0 });
    let admitted = THROTTLE.lock().admit(Instant::now());
    if let Some(suppressed) = admitted {
        tracing::warn!(listener, %error, suppressed, "cannot accept a connection{}", hint(error));
    }
}

fn hint(error: &io::Error) -> &'static str {
    match Errno::from_io_error(error) {
        Some(Errno::MFILE) => "; hint: raise the hard limit of open files (ulimit -Hn) of this process",
        Some(Errno::NFILE) => "; hint: raise fs.file-max on this node",
        _ => "",
    }
}

struct Throttle {
    /// When the previous warning was logged.
    last: Option<Instant>,
    /// Failures since then.
    suppressed: u64,
}

impl Throttle {
    /// Counts a failure. If it is to be logged, returns the number of failures that were not.
    fn admit(&mut self, now: Instant) -> Option<u64> {
        if self.last.is_some_and(|last| now.saturating_duration_since(last) < INTERVAL) {
            self.suppressed += 1;
            return None;
        }
        self.last = Some(now);
        Some(std::mem::take(&mut self.suppressed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_are_logged_once_in_ten_seconds_with_their_number() {
        let (mut throttle, start) = (Throttle { last: None, suppressed: 0 }, Instant::now());
        let every_20_ms = (0..=1000).map(|step| start + Duration::from_millis(20) * step);
        assert_eq!(every_20_ms.filter_map(|now| throttle.admit(now)).collect::<Vec<_>>(), [0, 499, 499]);
        assert_eq!(throttle.admit(start + Duration::from_secs(3600)), Some(0));
    }

    #[test]
    fn exhausted_descriptors_get_a_hint() {
        assert!(hint(&Errno::MFILE.into()).contains("ulimit"));
        assert_eq!(hint(&Errno::CONNABORTED.into()), "");
    }
}
