//! Lets quiet flows write to a QUIC connection whose send buffer is full.
//!
//! Stream priorities only order what is in the buffer. quinn gives freed space to whichever stream writes first, so beside
//! hundreds of downloads a small message can wait for many seconds. A blocked flow may therefore borrow from a reserve
//! above the send window. The less it has borrowed recently, the deeper it may reach.

use std::time::Instant;

use mesh::transport::DecayingByteCount;
use parking_lot::Mutex;

/// A flow that has recently borrowed this much must wait for the send window.
const DEBT_MAX: f64 = (128 << 10) as f64;
/// The most that one write borrows, so that many flows fit into the reserve.
const WRITE_MAX: usize = 8 << 10;

/// The send window of one connection, with a reserve of half its size.
#[derive(Debug)]
pub(crate) struct SendReserve {
    connection: quinn::Connection,
    /// Locked while the connection's window is raised.
    window: Mutex<u64>,
}

/// How far above the send window a flow with this debt may write.
fn headroom(window: u64, debt: f64) -> u64 {
    let credit = (DEBT_MAX - debt).max(0.0) as u64;
    window / 2 * credit / DEBT_MAX as u64
}

impl SendReserve {
    pub(crate) fn new(connection: quinn::Connection, window: u64) -> Self {
        Self { connection, window: Mutex::new(window) }
    }

    /// Repeats a blocked write with the start of `bytes`, and adds what it borrows to `debt`.
    /// `write` returns how much it has written, if anything.
    pub(crate) fn write(
        &self,
        debt: &mut DecayingByteCount,
        bytes: &[u8],
        write: impl FnOnce(&[u8]) -> Option<usize>,
    ) -> Option<usize> {
        let now = Instant::now();
        let window = self.window.lock();
        let headroom = Some(headroom(*window, debt.faded(now))).filter(|bytes| *bytes > 0)?;
        self.connection.set_send_window(*window + headroom);
        let written = write(bytes.get(..WRITE_MAX).unwrap_or(bytes));
        self.connection.set_send_window(*window);
        written.inspect(|count| debt.add(now, *count))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn headroom_shrinks_with_the_debt_and_returns_with_time() {
        let start = Instant::now();
        let mut debt = DecayingByteCount::new(start);
        let after = |debt: &DecayingByteCount, seconds| {
            headroom(16 << 20, debt.faded(start + Duration::from_secs(seconds))) >> 20
        };
        assert_eq!(after(&debt, 0), 8);
        debt.add(start, 256 << 10);
        assert_eq!([0, 1, 2, 3].map(|seconds| after(&debt, seconds)), [0, 0, 4, 6]);
    }
}
