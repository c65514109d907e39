//! How often proxies report. Pure.
//!
//! Every report costs the agent CPU time, so an agent with many proxies asks for fewer reports.

use admin_api::live::{REPORT_SECONDS, STEP_SECONDS};

/// With more reporting proxies than this, each reports once in a step.
const MANY: u64 = 400;
/// With fewer, they return to the default. The gap keeps the interval from flapping.
const FEW: u64 = 300;

pub(super) struct Pace {
    seconds: u64,
    /// During the current step.
    reports: u64,
}

impl Pace {
    pub(super) fn new() -> Self {
        Self { seconds: REPORT_SECONDS, reports: 0 }
    }

    /// The time between two reports of a proxy.
    pub(super) fn seconds(&self) -> u64 {
        self.seconds
    }

    pub(super) fn count_report(&mut self) {
        self.reports += 1;
    }

    pub(super) fn end_step(&mut self) {
        let proxies = std::mem::take(&mut self.reports) * self.seconds / STEP_SECONDS;
        if proxies > MANY {
            self.seconds = STEP_SECONDS;
        } else if proxies < FEW {
            self.seconds = REPORT_SECONDS;
        }
    }
}
