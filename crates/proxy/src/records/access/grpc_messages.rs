//! Counts the messages of gRPC bodies as they pass: a stream may last for days.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt as _;
use parking_lot::Mutex;

use crate::http::body::{Body, BodyError};
use crate::records::metrics::series::Counter;

/// The messages of one body. Those of a request pass before its server, and so its series, is known.
#[derive(Clone, Default)]
pub(super) struct MessageCount(Arc<Mutex<Arc<Counter>>>);

impl MessageCount {
    /// The same body, counted.
    pub(super) fn wrap(&self, inner: Body) -> Body {
        CountedBody { inner, framing: Framing::default(), count: self.clone() }.boxed_unsync()
    }

    /// Moves what was counted, and all that follows, to a series.
    pub(super) fn report_to(self, series: Arc<Counter>) {
        let mut counter = self.0.lock();
        series.add(counter.get());
        *counter = series;
    }
}

/// The position in a sequence of messages, each a byte of flags, four of length, and the payload.
#[derive(Default)]
struct Framing {
    prefix: [u8; 5],
    prefix_read: usize,
    payload_left: usize,
}

impl Framing {
    /// How many messages begin with the next bytes.
    fn advance(&mut self, mut bytes: &[u8]) -> u64 {
        let mut messages = 0;
        loop {
            let skipped = self.payload_left.min(bytes.len());
            self.payload_left -= skipped;
            let Some((byte, rest)) = bytes[skipped..].split_first() else { return messages };
            bytes = rest;
            self.prefix[self.prefix_read] = *byte;
            self.prefix_read = (self.prefix_read + 1) % self.prefix.len();
            if self.prefix_read == 0 {
                let [flags, length @ ..] = self.prefix;
                self.payload_left = u32::from_be_bytes(length) as usize;
                // Plain or compressed. Anything else is the trailers of gRPC-Web, or no gRPC at all.
                messages += u64::from(flags <= 1);
            }
        }
    }
}

struct CountedBody {
    inner: Body,
    framing: Framing,
    count: MessageCount,
}

impl HttpBody for CountedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let polled = ready!(Pin::new(&mut self.inner).poll_frame(cx));
        if let Some(data) = polled.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref()) {
            let messages = self.framing.advance(data);
            self.count.0.lock().add(messages);
        }
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::body::full;

    /// Three messages (empty, with a payload that looks like one, compressed), and trailers of gRPC-Web.
    const BODY: &[u8] = b"\0\0\0\0\0\0\0\0\0\x05\0\0\0\0\0\x01\0\0\0\x01x\x80\0\0\0\x01y";

    #[test]
    fn messages_are_found_wherever_frames_end() {
        for size in 1..=BODY.len() {
            let mut framing = Framing::default();
            assert_eq!(BODY.chunks(size).map(|chunk| framing.advance(chunk)).sum::<u64>(), 3, "{size}");
        }
        assert_eq!(Framing::default().advance(b"<html>Bad Gateway</html>"), 0);
    }

    #[tokio::test]
    async fn a_series_gets_earlier_and_later_messages() {
        let (count, series) = (MessageCount::default(), Arc::<Counter>::default());
        let (earlier, later) = (count.wrap(full(BODY)), count.wrap(full(BODY)));
        assert_eq!(earlier.collect().await.unwrap().to_bytes(), BODY);
        count.report_to(series.clone());
        assert_eq!(series.get(), 3);
        later.collect().await.unwrap();
        assert_eq!(series.get(), 6);
    }
}
