//! Compresses a body while it streams. It reads from the server only when its client asks for more.

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body::{Body as HttpBody, Frame};
use mesh::request::remove_digests;
use proxy::http::body::{Body, BodyError};

use super::encoder::Encoder;

/// Bytes that are compressed before other tasks of the worker thread get their turn.
const TURN_BYTES: usize = 32 * 1024;

type Piece = Option<Result<Frame<Bytes>, BodyError>>;

pub(super) struct CompressedBody {
    inner: Body,
    /// `None` once the inner body has ended or failed.
    encoder: Option<Encoder>,
    /// Received, and not yet given to the encoder.
    input: Bytes,
    /// Whether the encoder may hold input that the client cannot decode yet.
    needs_flush: bool,
    /// What is left of [`TURN_BYTES`].
    budget: usize,
    /// The trailers or the error that follow the last output.
    ending: Piece,
}

impl CompressedBody {
    pub(super) fn wrap(inner: Body, encoder: Encoder) -> Body {
        let input = Bytes::new();
        Body::new(Self { inner, encoder: Some(encoder), input, needs_flush: false, budget: TURN_BYTES, ending: None })
    }

    /// Takes one step, and returns its output, which may be empty.
    fn poll_output(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Bytes>> {
        if !self.input.is_empty() {
            return self.poll_compress(cx);
        }
        let piece =
            if self.inner.is_end_stream() { Poll::Ready(None) } else { Pin::new(&mut self.inner).poll_frame(cx) };
        Poll::Ready(match piece {
            Poll::Pending if self.needs_flush => self.flush(),
            Poll::Pending => return Poll::Pending,
            Poll::Ready(None) => self.finish(),
            Poll::Ready(Some(Ok(frame))) => self.receive(frame),
            Poll::Ready(Some(Err(error))) => {
                // The stream stays unfinished, so that no client takes a part of the body for all of it.
                let output = self.flush();
                (self.encoder, self.ending) = (None, Some(Err(error)));
                output
            }
        })
    }

    fn receive(&mut self, mut frame: Frame<Bytes>) -> io::Result<Bytes> {
        if let Some(trailers) = frame.trailers_mut() {
            remove_digests(trailers);
            self.ending = Some(Ok(frame));
            return self.finish();
        }
        self.input = frame.into_data().unwrap_or_default();
        Ok(Bytes::new())
    }

    fn poll_compress(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Bytes>> {
        if self.budget == 0 {
            self.budget = TURN_BYTES;
            // Unlike a plain wake, this lets the runtime poll its sockets before the task runs again.
            ready!(pin!(tokio::task::yield_now()).poll(cx));
        }
        let part = self.input.split_to(self.input.len().min(self.budget));
        self.budget -= part.len();
        self.needs_flush = true;
        Poll::Ready(self.encoder.as_mut().map_or(Ok(Bytes::new()), |encoder| encoder.write(&part)))
    }

    fn flush(&mut self) -> io::Result<Bytes> {
        let needs_flush = std::mem::take(&mut self.needs_flush);
        self.encoder.as_mut().filter(|_| needs_flush).map_or(Ok(Bytes::new()), Encoder::flush)
    }

    fn finish(&mut self) -> io::Result<Bytes> {
        self.encoder.take().map_or(Ok(Bytes::new()), Encoder::finish)
    }
}

impl HttpBody for CompressedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Piece> {
        while self.encoder.is_some() {
            match ready!(self.poll_output(cx)) {
                Ok(output) if output.is_empty() => {}
                Ok(output) => return Poll::Ready(Some(Ok(Frame::data(output)))),
                Err(error) => (self.encoder, self.ending) = (None, Some(Err(BodyError::Compression(error)))),
            }
        }
        Poll::Ready(self.ending.take())
    }

    fn is_end_stream(&self) -> bool {
        self.encoder.is_none() && self.ending.is_none()
    }
}

#[cfg(test)]
mod tests {
    use std::net::{IpAddr, Ipv4Addr};
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::task::Waker;

    use mesh::model::ContentEncoding;

    use super::*;
    use crate::edge::responses::slots::EncoderSlots;

    const CLIENT: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    /// Endless bytes that do not compress, and how many were read.
    struct Noise(Arc<AtomicUsize>);

    impl HttpBody for Noise {
        type Data = Bytes;
        type Error = BodyError;

        fn poll_frame(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Piece> {
            self.0.fetch_add(4096, Ordering::Relaxed);
            Poll::Ready(Some(Ok(Frame::data((0..4096).map(|_| rand::random::<u8>()).collect()))))
        }
    }

    #[test]
    fn the_server_is_read_only_a_little_ahead_of_the_client() {
        for encoding in ContentEncoding::ALL {
            let slot = EncoderSlots::new(1).acquire(CLIENT).unwrap();
            let read = Arc::<AtomicUsize>::default();
            let mut body = CompressedBody::wrap(Body::new(Noise(read.clone())), Encoder::new(encoding, slot).unwrap());
            let mut sent = 0;
            while sent < 1 << 20 {
                if let Poll::Ready(piece) = Pin::new(&mut body).poll_frame(&mut Context::from_waker(Waker::noop())) {
                    sent += piece.unwrap().unwrap().into_data().unwrap().len();
                }
                assert!(read.load(Ordering::Relaxed) <= sent + (256 << 10), "{encoding:?}");
            }
        }
    }

    #[test]
    fn a_large_piece_is_compressed_in_turns_and_the_end_frees_the_encoder() {
        for encoding in ContentEncoding::ALL {
            let slots = EncoderSlots::new(1);
            let encoder = Encoder::new(encoding, slots.acquire(CLIENT).unwrap()).unwrap();
            let mut body = CompressedBody::wrap(proxy::http::body::full(vec![b'a'; 10 * TURN_BYTES]), encoder);
            let mut yields = 0;
            while !body.is_end_stream() {
                yields +=
                    usize::from(Pin::new(&mut body).poll_frame(&mut Context::from_waker(Waker::noop())).is_pending());
            }
            assert_eq!((yields, slots.acquire(CLIENT).is_some()), (9, true), "{encoding:?}");
        }
    }
}
