//! Which flows are reset when readers are slow.

use std::time::{Duration, Instant};

/// A flow is not reset before its reader has taken nothing for this long,
pub const STALL_MIN: Duration = Duration::from_secs(10);
/// or for this long when the window is about to be used up.
pub const STALL_URGENT: Duration = Duration::from_secs(1);

/// A flow whose reader has not taken what arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StalledFlow<I> {
    /// Names the flow.
    pub id: I,
    /// Since when its reader has taken nothing.
    pub since: Instant,
}

/// The flows to reset. Every stalled flow may hold up to `stream` bytes of its connection's window of `connection`
/// bytes; together they may hold at most half of it, so that they never stall the others. While they fit, readers may
/// be as slow as they like. The longest stalled are reset first, none before [`STALL_MIN`]; beyond three quarters of
/// the window none before [`STALL_URGENT`].
///
/// `last_read` is when the connection last delivered a byte to any flow. While bytes arrive the window is not used up, and
/// a flow that waits briefly may only have a busy sidecar, so only flows stalled for [`STALL_MIN`] count.
pub fn stalled_to_reset<I: Copy>(
    mut flows: Vec<StalledFlow<I>>,
    last_read: Instant,
    now: Instant,
    stream: u64,
    connection: u64,
) -> Vec<I> {
    let age = |since: Instant| now.saturating_duration_since(since);
    if age(last_read) < STALL_URGENT {
        flows.retain(|flow| age(flow.since) >= STALL_MIN);
    }
    let places = usize::try_from(connection / stream.max(1)).unwrap_or(usize::MAX);
    let beyond = |allowed: usize| flows.len().saturating_sub(allowed.max(1));
    let (excess, urgent) = (beyond(places / 2), beyond(places / 4 * 3));
    flows.sort_by_key(|flow| flow.since);
    let due = |(index, flow): &(usize, StalledFlow<I>)| {
        age(flow.since) >= if *index < urgent { STALL_URGENT } else { STALL_MIN }
    };
    flows.into_iter().take(excess).enumerate().filter(due).map(|(_, flow)| flow.id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_does_not_fit_and_has_stalled_for_long_is_reset() {
        // Seconds for which each flow has stalled; the window has room for two (stream 4, connection 16).
        let cases: &[(&[u64], &[u64])] = &[
            (&[], &[]),
            (&[100, 900], &[]),
            (&[100, 900, 20], &[900]),
            (&[11, 12, 13, 14], &[14, 13]),
            // Readers of flows that have only just stalled may merely pause.
            (&[1, 2, 14], &[14]),
            (&[1, 2, 3], &[]),
            // Unless the window is about to be used up.
            (&[1, 2, 3, 9], &[9]),
            (&[0, 1, 2, 3, 14], &[14, 3]),
            (&[0, 0, 0, 0, 0], &[]),
        ];
        for (stalled, expected) in cases {
            assert_eq!(reset(stalled, STALL_URGENT), *expected, "{stalled:?}");
        }
    }

    #[test]
    fn short_stalls_do_not_count_while_the_connection_delivers_bytes() {
        let busy = Duration::from_millis(900);
        assert_eq!(reset(&[1, 2, 3, 9], busy), [0; 0]);
        assert_eq!(reset(&[1, 2, 3, 14], busy), [0; 0]);
        assert_eq!(reset(&[1, 11, 12, 14], busy), [14]);
    }

    /// Names each flow by the seconds for which it has stalled. The connection has delivered nothing for `silence`.
    fn reset(stalled: &[u64], silence: Duration) -> Vec<u64> {
        let now = Instant::now() + Duration::from_secs(3600);
        let flow = |seconds: &u64| StalledFlow { id: *seconds, since: now - Duration::from_secs(*seconds) };
        stalled_to_reset(stalled.iter().map(flow).collect(), now - silence, now, 4, 16)
    }
}
