//! What one peer may make an HTTP/2 connection hold: one set of limits for every listener of the mesh.

use std::time::{Duration, Instant};

/// Bounds of one HTTP/2 connection. Each listener sets its own number of streams and windows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Http2Bounds {
    /// Maximum size of a request's header list in bytes, with 32 more for each field (RFC 9113 §6.5.2); it also bounds
    /// the CONTINUATION frames.
    pub header_list: u32,
    /// At the hub and agents: streams that the peer may open and reset before they are accepted (CVE-2023-44487); one more
    /// ends the connection.
    pub pending_accept_resets: usize,
    /// Limit on streams that this proxy has to reset because of the peer's protocol errors.
    pub local_error_resets: usize,
    /// Bytes of responses that wait for one stream's window.
    pub send_buffer: usize,
    /// Time without a frame after which a ping is sent.
    pub keep_alive: Duration,
    /// How long the response to a ping may take.
    pub keep_alive_timeout: Duration,
}

/// The bounds of every listener of the mesh.
pub const HTTP2_BOUNDS: Http2Bounds = Http2Bounds {
    header_list: 64 * 1024,
    pending_accept_resets: 20,
    local_error_resets: 256,
    send_buffer: 256 * 1024,
    keep_alive: Duration::from_secs(60),
    // A peer may be unreachable for a minute and a half, as between clusters.
    keep_alive_timeout: Duration::from_secs(90),
};

/// Requests that a client outside the mesh may cancel at once (CVE-2023-44487): four times all that it may have open.
pub const RESET_BURST_MAX: usize = 4096;

/// The time between resets at the rate that a client may keep up: 2,000 a second.
const RESET_INTERVAL: Duration = Duration::from_micros(500);

/// A request that is reset later than this does not count: its response took too long (Envoy's default).
const PREMATURE_RESET_WINDOW: Duration = Duration::from_secs(1);

/// The requests of one connection that its client resets soon, before their responses begin.
#[derive(Debug, Default)]
pub struct PrematureResets {
    requests: u64,
    resets: u64,
    /// When the resets so far would have ended at the allowed rate.
    paid_until: Option<Instant>,
}

impl PrematureResets {
    /// Counts a request that begins.
    pub fn count_request(&mut self) {
        self.requests += 1;
    }

    /// Counts a request that ends without a response. Returns whether the connection is a flood: its client resets more than
    /// half of its requests, and is more than [`RESET_BURST_MAX`] ahead of the allowed rate.
    pub fn count_reset(&mut self, begun: Instant, now: Instant) -> bool {
        if now.saturating_duration_since(begun) >= PREMATURE_RESET_WINDOW {
            return false;
        }
        self.resets += 1;
        let paid_until = self.paid_until.map_or(now, |until| until.max(now)) + RESET_INTERVAL;
        self.paid_until = Some(paid_until);
        self.resets > self.requests / 2 && paid_until - now > RESET_INTERVAL * RESET_BURST_MAX as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_is_fast_long_and_most_of_the_requests() {
        // Resets, microseconds between them, their age in milliseconds, other requests for each.
        for (count, interval, age, others, expected) in [
            (4096, 0, 0, 0, false),
            (4097, 0, 0, 0, true),
            (100_000, 500, 10, 0, false),
            (100_000, 250, 10, 0, true),
            (100_000, 0, 1000, 0, false),
            (100_000, 0, 0, 1, false),
        ] {
            let (mut resets, start) = (PrematureResets::default(), Instant::now());
            let is_flood = (0..count).any(|number| {
                (0..=others).for_each(|_| resets.count_request());
                let begun = start + Duration::from_micros(number * interval);
                resets.count_reset(begun, begun + Duration::from_millis(age))
            });
            assert_eq!(is_flood, expected, "{count} resets, one in {interval} µs");
        }
    }
}
