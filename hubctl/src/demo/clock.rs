//! Progress lines, each with the time since the start of the demo.

use std::time::Instant;

use crate::output;

/// The clock that all progress lines show.
#[derive(Debug, Clone, Copy)]
pub(super) struct Clock(pub(super) Instant);

impl Clock {
    pub(super) fn seconds(self) -> f64 {
        self.0.elapsed().as_secs_f64()
    }

    /// One line of progress.
    pub(super) fn print(self, text: &str) {
        // A closed standard output is ignored.
        let _ = output::text(&format!("[{:5.1} s] {text}\n", self.seconds()));
    }
}
