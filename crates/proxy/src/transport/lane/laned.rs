//! One hop of a flow as a byte stream, before and after it moves to a lane.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes};
use mesh::transport::{Carrier, LaneSwitch, LaneSwitchError, NextRead, Trailer};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::Instant;

use super::negotiation::{DialLane, Negotiation, Outcome};
use super::offers::LaneOffer;
use super::phase::{LaneState, Phase};
use crate::hbone::H2Io;
use crate::io::copy::{ChunkBuffer, ChunkStream, Pipe};
use crate::overload::SHED;

/// The stream on which a flow begins.
pub trait LaneStream: ChunkStream {
    /// Ready when the stream takes no more bytes, because the peer has reset it or its connection has ended.
    fn poll_broken(&mut self, cx: &mut Context<'_>) -> Poll<io::Error>;
}

impl LaneStream for H2Io {
    fn poll_broken(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        self.poll_write_failure(cx)
    }
}

/// Measures one hop of a flow.
pub trait LaneObserver: Send {
    /// The flow has moved to its lane.
    fn moved(&mut self);
    /// The lane could not be connected, so the flow stays on its stream.
    fn cannot_connect(&mut self);
    /// Bytes of the flow were written.
    fn sent(&mut self, carrier: Carrier, bytes: usize);
    /// Bytes of the flow were read.
    fn received(&mut self, carrier: Carrier, bytes: usize);
}

/// A stream whose bytes may move to a lane. Dropping it before its end resets the flow, as it does for the stream alone.
///
/// **Invariant:** one task reads and writes.
pub struct Laned<S> {
    stream: S,
    switch: LaneSwitch,
    phase: Phase,
    /// What is left to write of the trailer.
    trailer: Bytes,
    /// Whether reads are large, so that reading ahead would only add a copy.
    is_relayed: bool,
    observer: Option<Box<dyn LaneObserver>>,
}

impl<S: LaneStream> Laned<S> {
    /// Wraps a stream. `switch` has counted the bytes of the flow that have already passed.
    pub fn new(stream: S, switch: LaneSwitch) -> Self {
        Self { stream, switch, phase: Phase::OnStream, trailer: Bytes::new(), is_relayed: false, observer: None }
    }

    /// Moves the flow when the peer claims the offer.
    pub fn await_claim(&mut self, offer: LaneOffer) {
        self.phase = Phase::Negotiating(Box::new(Negotiation::Offered(offer)));
    }

    /// Claims the peer's offer when the flow becomes busy.
    pub fn dial_when_busy(&mut self, dial: DialLane) {
        self.phase = Phase::Negotiating(Box::new(Negotiation::watching(dial)));
    }

    /// Reports to `observer` from now on.
    pub fn observe(&mut self, observer: impl LaneObserver + 'static) {
        self.observer = Some(Box::new(observer));
    }

    /// The stream. Only a flow that cannot move may use it for its bytes.
    pub fn stream_mut(&mut self) -> &mut S {
        &mut self.stream
    }

    /// Makes a later drop discard what the kernel has not sent on the lane.
    pub fn abort(&self) {
        self.phase.abort();
    }

    /// Continues the switch and watches the stream. Fails once nothing more can be read.
    fn upkeep(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        self.negotiate(cx);
        if let Some(lane) = self.phase.lane() {
            let is_shed = lane.share.poll_shed(cx).is_ready();
            if let Err(error) = self.watch_stream(cx) {
                self.phase.fail(&error, Instant::now());
            }
            if is_shed {
                self.phase.give_up(&io::Error::new(io::ErrorKind::ConnectionAborted, SHED));
            } else if self.phase.is_overdue(cx) {
                self.phase.give_up(&broken(LaneSwitchError::Truncated));
            }
        }
        if self.phase.lane().is_none() { self.phase.check() } else { Ok(()) }
    }

    fn negotiate(&mut self, cx: &mut Context<'_>) {
        let Phase::Negotiating(negotiation) = &mut self.phase else { return };
        let outcome = match negotiation.poll(cx, &mut self.switch) {
            Poll::Ready(outcome) => outcome,
            Poll::Pending if self.switch.next_write().is_some() => return,
            Poll::Pending => match self.stream.poll_broken(cx) {
                Poll::Ready(error) => Err(error),
                Poll::Pending => return,
            },
        };
        self.phase = Phase::OnStream;
        // The other direction may wait for the answer, or on the stream.
        cx.waker().wake_by_ref();
        match outcome {
            Ok(Outcome::Moved(lane)) => {
                self.phase = Phase::OnLane(lane, LaneState::Open);
                self.observer.iter_mut().for_each(|observer| observer.moved());
            }
            Ok(Outcome::Stayed) => {}
            Ok(Outcome::CannotConnect(error)) => {
                tracing::debug!(%error, "cannot connect a lane; the flow stays on its stream");
                self.observer.iter_mut().for_each(|observer| observer.cannot_connect());
            }
            Err(error) => self.phase.give_up(&io::Error::new(io::ErrorKind::ConnectionReset, format!("lane: {error}"))),
        }
    }

    /// Reads the peer's trailer, and notices when the stream fails.
    fn watch_stream(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        while self.switch.awaits_trailer() {
            let mut bytes = Trailer::default();
            let mut buffer = ReadBuf::new(&mut bytes);
            if Pin::new(&mut self.stream).poll_read(cx, &mut buffer)?.is_pending() {
                break;
            }
            if !buffer.filled().is_empty() {
                self.switch.read_trailer(buffer.filled()).map_err(broken)?;
                continue;
            }
            self.switch.stream_ended().map_err(broken)?;
            self.phase.trailer_arrived();
            // A read may be waiting on the lane, where nothing more will arrive.
            cx.waker().wake_by_ref();
        }
        // A peer that has received everything may drop the stream, which is no failure.
        if !self.switch.has_finished()
            && let Poll::Ready(error) = self.stream.poll_broken(cx)
        {
            return Err(error);
        }
        Ok(())
    }

    /// Counts the result of a read. Pending at the end of the lane, which says nothing until the trailer has come.
    fn note_read(&mut self, cx: &Context<'_>, carrier: Carrier, read: io::Result<usize>) -> Poll<io::Result<()>> {
        let counted = match (read, carrier) {
            (Ok(0), Carrier::Stream) => self.switch.stream_ended().map_err(broken),
            (Ok(0), Carrier::Lane) => {
                match self.phase.check().and_then(|()| self.switch.lane_ended().map_err(broken)) {
                    Ok(()) => {
                        if self.phase.lane_ended(Instant::now()) {
                            cx.waker().wake_by_ref();
                        }
                        return Poll::Pending;
                    }
                    failed => failed,
                }
            }
            (Ok(count), _) => self.switch.read(count).map_err(broken).map(|()| {
                self.phase.count(count);
                self.observer.iter_mut().for_each(|observer| observer.received(carrier, count));
            }),
            (Err(error), _) => Err(error),
        };
        if let Err(error) = &counted
            && self.phase.lane().is_some()
        {
            self.phase.give_up(error);
        }
        Poll::Ready(counted)
    }

    /// Writes by one of the two functions, which return how many bytes they wrote.
    fn poll_write_by<B>(
        &mut self,
        cx: &mut Context<'_>,
        bytes: B,
        to_stream: impl FnOnce(&mut S, &mut Context<'_>, B) -> Poll<io::Result<usize>>,
        to_lane: impl FnOnce(&mut TcpStream, &mut Context<'_>, B) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        let carrier = ready!(self.poll_writable(cx))?;
        let count = match self.phase.lane_mut() {
            None => ready!(to_stream(&mut self.stream, cx, bytes))?,
            Some(_) if self.switch.has_finished() => return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into())),
            Some(lane) => ready!(to_lane(lane.socket.get_mut(), cx, bytes))
                .inspect_err(|error| self.phase.fail(error, Instant::now()))?,
        };
        self.switch.wrote(count);
        self.phase.count(count);
        self.observer.iter_mut().for_each(|observer| observer.sent(carrier, count));
        Poll::Ready(Ok(count))
    }

    fn poll_writable(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Carrier>> {
        self.upkeep(cx).and_then(|()| self.phase.check())?;
        self.switch.next_write().map_or(Poll::Pending, |carrier| Poll::Ready(Ok(carrier)))
    }

    /// Where to read. A direction that is complete ends cleanly, whatever has happened since.
    fn source(&mut self, cx: &mut Context<'_>) -> io::Result<NextRead> {
        let has_read_ahead = self.phase.lane().is_some_and(|lane| !lane.socket.is_empty());
        let upkeep = if has_read_ahead { Ok(()) } else { self.upkeep(cx) };
        match self.switch.next_read() {
            NextRead::End => Ok(NextRead::End),
            source => upkeep.map(|()| source),
        }
    }
}

fn broken(error: LaneSwitchError) -> io::Error {
    io::Error::new(io::ErrorKind::ConnectionReset, error)
}

impl<S: LaneStream> AsyncRead for Laned<S> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let before = buffer.filled().len();
        if buffer.remaining() == 0 {
            return Poll::Ready(Ok(()));
        }
        let (carrier, read) = match (this.source(cx)?, this.phase.lane_mut()) {
            (NextRead::End, _) => return Poll::Ready(Ok(())),
            (NextRead::Wait, _) | (NextRead::Lane, None) => return Poll::Pending,
            (NextRead::Stream, _) => (Carrier::Stream, ready!(Pin::new(&mut this.stream).poll_read(cx, buffer))),
            (NextRead::RestOfStream(rest), _) => {
                let room = usize::try_from(rest).unwrap_or(usize::MAX).min(buffer.remaining());
                let mut part = ReadBuf::new(buffer.initialize_unfilled_to(room));
                let read = ready!(Pin::new(&mut this.stream).poll_read(cx, &mut part));
                let count = part.filled().len();
                buffer.advance(count);
                (Carrier::Stream, read)
            }
            (NextRead::Lane, Some(lane)) if this.is_relayed && lane.socket.is_empty() => {
                (Carrier::Lane, ready!(Pin::new(lane.socket.get_mut()).poll_read(cx, buffer)))
            }
            (NextRead::Lane, Some(lane)) => (Carrier::Lane, ready!(Pin::new(&mut lane.socket).poll_read(cx, buffer))),
        };
        let noted = ready!(this.note_read(cx, carrier, read.map(|()| buffer.filled().len() - before)));
        Poll::Ready(noted.inspect_err(|_| buffer.set_filled(before)))
    }
}

impl<S: LaneStream> AsyncWrite for Laned<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_by(
            cx,
            bytes,
            |stream, cx, bytes| Pin::new(stream).poll_write(cx, bytes),
            |lane, cx, bytes| Pin::new(lane).poll_write(cx, bytes),
        )
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_by(
            cx,
            slices,
            |stream, cx, slices| Pin::new(stream).poll_write_vectored(cx, slices),
            |lane, cx, slices| Pin::new(lane).poll_write_vectored(cx, slices),
        )
    }

    fn is_write_vectored(&self) -> bool {
        self.phase.lane().is_some() || self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        ready!(this.poll_writable(cx))?;
        if let Some(trailer) = this.switch.finish() {
            this.trailer = Bytes::copy_from_slice(&trailer);
        }
        while !this.trailer.is_empty() {
            ready!(this.stream.poll_write_chunk(cx, &mut this.trailer))?;
        }
        Pin::new(&mut this.stream).poll_shutdown(cx)
    }
}

impl<S: LaneStream> ChunkStream for Laned<S> {
    fn poll_read_chunk(&mut self, cx: &mut Context<'_>, buffer: &mut ChunkBuffer) -> Poll<io::Result<Bytes>> {
        self.is_relayed = true;
        if self.phase.lane().is_some() || self.source(cx)? != NextRead::Stream {
            return buffer.poll_read(cx, self);
        }
        let chunk = ready!(self.stream.poll_read_chunk(cx, buffer))?;
        self.note_read(cx, Carrier::Stream, Ok(chunk.len())).map_ok(|()| chunk)
    }

    fn poll_write_chunk(&mut self, cx: &mut Context<'_>, chunk: &mut Bytes) -> Poll<io::Result<()>> {
        let before = chunk.len();
        let written = self.poll_write_by(
            cx,
            chunk,
            |stream, cx, chunk| stream.poll_write_chunk(cx, chunk).map_ok(|()| before - chunk.len()),
            |lane, cx, chunk| {
                let count = ready!(Pin::new(lane).poll_write(cx, chunk))?;
                chunk.advance(count);
                Poll::Ready(Ok(count))
            },
        );
        written.map_ok(drop)
    }

    fn keep_up(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        self.upkeep(cx)
    }

    fn can_fill_pipe(&self) -> bool {
        self.switch.next_read() == NextRead::Lane && self.phase.lane().is_some_and(|lane| lane.socket.is_empty())
    }

    fn can_drain_pipe(&self) -> bool {
        self.phase.lane().is_some()
    }

    fn poll_fill_pipe(&mut self, cx: &mut Context<'_>, pipe: &mut Pipe) -> Poll<io::Result<usize>> {
        let (NextRead::Lane, Some(lane)) = (self.source(cx)?, self.phase.lane()) else { return Poll::Ready(Ok(0)) };
        match ready!(pipe.poll_fill(cx, lane.socket.get_ref())) {
            Ok(0) => Poll::Ready(Ok(0)),
            read => self.note_read(cx, Carrier::Lane, read).map_ok(|()| pipe.len()),
        }
    }

    fn poll_drain_pipe(&mut self, cx: &mut Context<'_>, pipe: &mut Pipe) -> Poll<io::Result<usize>> {
        self.poll_write_by(cx, pipe, S::poll_drain_pipe, |lane, cx, pipe| pipe.poll_drain(cx, lane))
    }
}

#[cfg(test)]
mod tests;
