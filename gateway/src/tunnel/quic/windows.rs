//! The flow-control windows of tunnel connections, which follow from the gateway's memory limit.

use mesh::transport::window_share;
use quinn::VarInt;

/// A connection's window is this many times a stream's, so that a slow reader never stalls the others.
const STREAMS_IN_CONNECTION: u64 = 16;
/// So many connections get their whole window. The n-th connection beyond them gets an n-th of their sum.
const WHOLE_CONNECTIONS: u64 = 8;
/// The least send window of a connection with its whole window, in bytes: 1 Gbit/s at 130 ms.
const SEND_WINDOW_MIN: u64 = 16 << 20;

/// The windows of one connection, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Windows {
    /// What the peer may send on one stream beyond what was read.
    pub(crate) stream: u64,
    /// The same for all streams together.
    pub(crate) receive: u64,
    /// What may be sent and not acknowledged, or wait to be sent.
    pub(crate) send: u64,
}

impl Windows {
    /// The kernel's default buffers allow no more in flight. HTTP/2 only uses the first.
    pub(crate) const OVER_TCP: Self = Self { stream: 4 << 20, receive: STREAMS_IN_CONNECTION * (4 << 20), send: 0 };

    /// For a QUIC connection with this stream window, when the gateway has so many `connections`.
    pub(crate) fn over_quic(stream: u64, connections: usize) -> Self {
        let whole = STREAMS_IN_CONNECTION * stream;
        let receive = window_share(WHOLE_CONNECTIONS * whole, connections, stream, whole);
        // Two streams, so that one flow cannot fill it.
        Self { stream, receive, send: receive.min(SEND_WINDOW_MIN.max(2 * stream)) }
    }

    /// The stream window is fixed when a connection begins.
    pub(crate) fn apply(self, connection: &quinn::Connection) {
        connection.set_receive_window(VarInt::from_u64(self.receive).unwrap_or(VarInt::MAX));
        connection.set_send_window(self.send);
    }
}

#[cfg(test)]
mod tests {
    use mesh::transport::quic_stream_window;

    use super::*;

    #[test]
    fn windows_follow_the_memory_limit_and_the_number_of_connections() {
        let mib = |limit: u64, connections| {
            let Windows { stream, receive, send } = Windows::over_quic(quic_stream_window(limit << 20), connections);
            [stream, receive, send].map(|bytes| bytes >> 20)
        };
        assert_eq!([mib(64, 1), mib(256, 8), mib(256, 64)], [[4, 64, 16], [4, 64, 16], [4, 8, 8]]);
        assert_eq!([mib(1024, 1), mib(64_000, 16)], [[16, 256, 32], [16, 128, 32]]);
    }
}
