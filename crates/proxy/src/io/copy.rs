//! Copies bytes both ways between two streams until both directions have ended.
//!
//! The end of one direction is passed on (`FIN` ↔ `END_STREAM`) while the other flows on. A failure in either direction
//! ends both, after what the failed side had sent is passed on. The caller then resets the two streams ([`CopyOutcome::error`] is set), so that a reset is never turned
//! into a clean end. Dropping an [`crate::hbone::H2Io`] resets it; for TCP there is [`abort_tcp`].

mod chunks;
mod pipe;

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep, sleep_until, timeout_at};

use crate::io::when_woken::when_woken;
use crate::overload::pressure::poll_may_read;
use crate::overload::{self, SHED, Share};

pub use chunks::{ChunkBuffer, ChunkStream};
pub use pipe::Pipe;

/// How often a copy reports its progress; Istio's interval for TCP metrics is 5 to 15 s.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);
/// How long the last bytes of a side that has failed may wait for the other side to take them.
const LAST_BYTES_TIMEOUT: Duration = Duration::from_secs(1);
/// After a read of so many bytes the next one is spliced. Smaller messages are cheaper to copy.
const SPLICE_MIN: usize = 15 << 10;

/// Who ended a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The first stream failed, or ended first.
    A,
    /// The second stream failed, or ended first.
    B,
    /// We did, such as after the idle time.
    Us,
}

/// The progress of a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CopyProgress {
    /// Bytes copied from the first to the second stream.
    pub a_to_b: u64,
    /// Bytes copied from the second to the first stream.
    pub b_to_a: u64,
}

/// Callbacks that report on a copy while it runs.
pub(crate) struct CopyReports<'a, F> {
    /// Gets the [`CopyProgress`] every [`REPORT_INTERVAL`].
    pub(crate) progress: F,
    /// Callback that runs once, when the first bytes of the second stream have been passed on.
    pub(crate) on_answer: Option<&'a mut (dyn FnMut() + Send)>,
}

impl<F: FnMut(CopyProgress)> From<F> for CopyReports<'_, F> {
    fn from(progress: F) -> Self {
        Self { progress, on_answer: None }
    }
}

/// The outcome of a copy.
#[derive(Debug)]
pub struct CopyOutcome {
    /// Bytes copied from the first to the second stream.
    pub a_to_b: u64,
    /// Bytes copied from the second to the first stream.
    pub b_to_a: u64,
    /// Who ended it.
    pub closed_by: Side,
    /// Why it ended before both directions did; the streams must be reset.
    pub error: Option<io::Error>,
}

/// Copies until both directions ended, one failed, or no byte moved for `idle`.
///
/// Cancelling it loses bytes that are in its buffers.
pub async fn copy_bidirectional(
    a: &mut dyn ChunkStream,
    b: &mut dyn ChunkStream,
    idle: Option<Duration>,
) -> CopyOutcome {
    let mut copy = BidirectionalCopy::default();
    loop {
        let moved = copy.progress();
        let error = match idle {
            None => copy.run(a, b).await,
            // The deadline restarts only when it fires and bytes have moved meanwhile: cheaper than on every byte.
            Some(idle) => tokio::select! {
                error = copy.run(a, b) => error,
                () = sleep_until(Instant::now() + idle) => {
                    if copy.progress() != moved {
                        continue;
                    }
                    copy.time_out()
                }
            },
        };
        return copy.outcome(error);
    }
}

/// Copies between a client and a server until both directions ended, one failed, or the flow is shed. Bulk between two
/// sockets is spliced.
pub async fn copy_flow(client: &mut dyn ChunkStream, server: &mut dyn ChunkStream, share: &Share) -> CopyOutcome {
    let mut copy = BidirectionalCopy { share: Some(share), ..BidirectionalCopy::default() };
    (copy.forward.may_splice, copy.backward.may_splice) = (true, true);
    let error = copy.run(client, server).await;
    copy.outcome(error)
}

/// Like [`copy_flow`], and reports its progress every [`REPORT_INTERVAL`], if there is any. The copy itself reads no
/// clock: one timer serves the reports and the idle time. If `stop` resolves first, the copy fails, and its value is
/// returned too.
pub(crate) async fn copy_reporting<T>(
    a: &mut dyn ChunkStream,
    b: &mut dyn ChunkStream,
    share: &Share,
    idle: Option<Duration>,
    CopyReports { mut progress, on_answer }: CopyReports<'_, impl FnMut(CopyProgress)>,
    stop: impl Future<Output = T>,
) -> (CopyOutcome, Option<T>) {
    let mut stop = std::pin::pin!(stop);
    let on_answer = on_answer.map(|it| it as &mut (dyn FnMut() + Send));
    let mut copy = BidirectionalCopy { share: Some(share), on_answer, ..BidirectionalCopy::default() };
    let (mut moved, mut quiet_since) = (copy.progress(), Instant::now());

    loop {
        let (report_at, deadline) = (Instant::now() + REPORT_INTERVAL, idle.map(|idle| quiet_since + idle));
        let wake = deadline.map_or(report_at, |deadline| deadline.min(report_at));
        let error = tokio::select! {
            // The copy comes last: a busy one uses up the task's budget, and the other would never be ready.
            biased;
            stopped = when_woken(timeout_at(wake, &mut stop)) => {
                if let Ok(stopped) = stopped {
                    copy.closed_by = Some(Side::Us);
                    return (copy.outcome(Some(io::ErrorKind::ConnectionAborted.into())), Some(stopped));
                }
                if copy.progress() != moved {
                    (moved, quiet_since) = (copy.progress(), Instant::now());
                    progress(moved);
                    continue;
                }
                if deadline.is_none_or(|deadline| deadline > Instant::now()) {
                    continue;
                }
                copy.time_out()
            }
            error = copy.run(a, b) => error,
        };
        return (copy.outcome(error), None);
    }
}

/// Makes the kernel send a reset instead of a clean end when the stream is dropped.
pub fn abort_tcp(stream: &TcpStream) {
    // Only fails on a socket that is gone already.
    let _ = socket2::SockRef::from(stream).set_linger(Some(Duration::ZERO));
}

/// Both directions of one copy.
#[derive(Default)]
struct BidirectionalCopy<'a> {
    share: Option<&'a Share>,
    on_answer: Option<&'a mut (dyn FnMut() + Send)>,
    forward: Direction,
    backward: Direction,
    /// The side that failed, or else the side that ended first.
    closed_by: Option<Side>,
    failure: Option<Failure>,
}

/// A side has failed, and its last bytes are being passed on.
struct Failure {
    is_of_a: bool,
    error: io::Error,
    deadline: Pin<Box<Sleep>>,
}

impl BidirectionalCopy<'_> {
    fn progress(&self) -> CopyProgress {
        CopyProgress { a_to_b: self.forward.written, b_to_a: self.backward.written }
    }

    /// Continues until both directions ended (`None`) or one failed. Cancelling it loses nothing.
    async fn run(&mut self, a: &mut dyn ChunkStream, b: &mut dyn ChunkStream) -> Option<io::Error> {
        poll_fn(|cx| {
            let Some(share) = self.share else { return self.poll(cx, a, b) };
            if share.poll_shed(cx).is_ready() {
                self.closed_by = Some(Side::Us);
                return Poll::Ready(Some(io::Error::new(io::ErrorKind::ConnectionAborted, SHED)));
            }
            let before = self.progress();
            let polled = self.poll(cx, a, b);
            self.forward.report(share, overload::Direction::ToServer, before.a_to_b);
            self.backward.report(share, overload::Direction::ToClient, before.b_to_a);
            if let Some(on_answer) = self.on_answer.take_if(|_| self.backward.written > 0) {
                on_answer();
            }
            polled
        })
        .await
    }

    fn time_out(&mut self) -> Option<io::Error> {
        self.closed_by = Some(Side::Us);
        Some(io::Error::new(io::ErrorKind::TimedOut, "idle timeout: no data was transferred"))
    }

    fn outcome(self, error: Option<io::Error>) -> CopyOutcome {
        let CopyProgress { a_to_b, b_to_a } = self.progress();
        CopyOutcome { a_to_b, b_to_a, closed_by: self.closed_by.unwrap_or(Side::Us), error }
    }

    /// Ready when both directions ended (`None`) or one failed.
    fn poll(
        &mut self,
        cx: &mut Context<'_>,
        a: &mut dyn ChunkStream,
        b: &mut dyn ChunkStream,
    ) -> Poll<Option<io::Error>> {
        if self.failure.is_none() {
            let Some((side, error)) = ready!(self.poll_both(cx, a, b)) else { return Poll::Ready(None) };
            // A side that has only finished sending is not to blame for a later reset by the other side.
            self.closed_by = Some(side);
            let is_of_a = side == Side::A;
            if is_of_a { &mut self.forward } else { &mut self.backward }.note_failure(&error);
            let (CopyError::Read(error) | CopyError::Write(error)) = error;
            self.failure = Some(Failure { is_of_a, error, deadline: Box::pin(sleep(LAST_BYTES_TIMEOUT)) });
        }
        let before = self.progress();
        let last_bytes = match self.failure.as_ref().is_some_and(|failure| failure.is_of_a) {
            true => self.forward.poll_last_bytes(cx, a, b),
            false => self.backward.poll_last_bytes(cx, b, a),
        };
        let has_moved = self.progress() != before;
        if let Some(Failure { deadline, .. }) = self.failure.as_mut().filter(|_| last_bytes.is_pending()) {
            if has_moved {
                deadline.as_mut().reset(Instant::now() + LAST_BYTES_TIMEOUT);
            }
            ready!(deadline.as_mut().poll(cx));
        }
        Poll::Ready(self.failure.take().map(|failure| failure.error))
    }

    /// Ready when both directions ended (`None`) or a side failed.
    fn poll_both(
        &mut self,
        cx: &mut Context<'_>,
        a: &mut dyn ChunkStream,
        b: &mut dyn ChunkStream,
    ) -> Poll<Option<(Side, CopyError)>> {
        for (side, kept_up) in [(Side::A, a.keep_up(cx)), (Side::B, b.keep_up(cx))] {
            if let Err(error) = kept_up {
                return Poll::Ready(Some((side, CopyError::Read(error))));
            }
        }
        let forward = self.forward.poll(cx, a, b);
        if self.forward.ended {
            self.closed_by.get_or_insert(Side::A);
        }
        if let Poll::Ready(Err(error)) = forward {
            return Poll::Ready(Some((error.side(Side::A, Side::B), error)));
        }
        let backward = self.backward.poll(cx, b, a);
        if self.backward.ended {
            self.closed_by.get_or_insert(Side::B);
        }
        match ready!(backward) {
            Err(error) => Poll::Ready(Some((error.side(Side::B, Side::A), error))),
            Ok(()) => forward.map(|_| None),
        }
    }
}

/// Which half of a direction failed, and thereby which side.
enum CopyError {
    Read(io::Error),
    Write(io::Error),
}

impl CopyError {
    fn side(&self, reader: Side, writer: Side) -> Side {
        if matches!(self, Self::Read(_)) { reader } else { writer }
    }
}

/// One direction: a buffer between a reader and a writer.
#[derive(Default)]
struct Direction {
    buffer: ChunkBuffer,
    /// Read, and not written yet.
    chunk: Bytes,
    /// Like `chunk`, but in the kernel.
    piped: Option<Pipe>,
    may_splice: bool,
    /// The last read was large.
    is_bulk: bool,
    /// Bytes passed to the writer.
    written: u64,
    /// The reader ended.
    ended: bool,
    /// The writer has bytes that it may still hold back.
    unflushed: bool,
    /// The end was passed on.
    shut: bool,
    /// The reader has failed, so its end is no clean one.
    is_broken: bool,
    /// The share was last told that no bytes wait.
    is_reported_free: bool,
}

impl Direction {
    /// Tells the share whether bytes wait for the writer. Their time begins again if the writer has taken any.
    fn report(&mut self, share: &Share, direction: overload::Direction, written_before: u64) {
        let is_blocked = !self.shut && (self.unflushed || !self.chunk.is_empty() || self.piped.is_some());
        if std::mem::replace(&mut self.is_reported_free, !is_blocked) && !is_blocked {
            return;
        }
        if is_blocked && self.written != written_before {
            share.set_blocked(direction, false);
        }
        share.set_blocked(direction, is_blocked);
    }

    /// Prepares for the last bytes of a side that has failed.
    fn note_failure(&mut self, failure: &CopyError) {
        match failure {
            CopyError::Read(_) => (self.ended, self.is_broken) = (true, true),
            // A socket reports its error once, and then reads as ended. Only after `BrokenPipe` was that end sent.
            CopyError::Write(error) => self.is_broken = error.kind() != io::ErrorKind::BrokenPipe,
        }
    }

    /// Ready when the reader, which has failed, has nothing more to pass on.
    fn poll_last_bytes(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut dyn ChunkStream,
        writer: &mut dyn ChunkStream,
    ) -> Poll<()> {
        while let Err(error @ CopyError::Read(_)) = ready!(self.poll(cx, reader, writer)) {
            self.note_failure(&error);
        }
        Poll::Ready(())
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut dyn ChunkStream,
        writer: &mut dyn ChunkStream,
    ) -> Poll<Result<(), CopyError>> {
        while !self.shut {
            if !self.chunk.is_empty() {
                let before = self.chunk.len();
                ready!(writer.poll_write_chunk(cx, &mut self.chunk)).map_err(CopyError::Write)?;
                if self.chunk.len() == before {
                    return Poll::Ready(Err(CopyError::Write(io::ErrorKind::WriteZero.into())));
                }
                self.written += (before - self.chunk.len()) as u64;
                self.unflushed = true;
            } else if let Some(pipe) = &mut self.piped {
                match ready!(writer.poll_drain_pipe(cx, pipe)).map_err(CopyError::Write)? {
                    0 => return Poll::Ready(Err(CopyError::Write(io::ErrorKind::WriteZero.into()))),
                    count => self.written += count as u64,
                }
                self.piped.take_if(|pipe| pipe.len() == 0).into_iter().for_each(Pipe::give_back);
            } else if self.ended {
                let writer = Pin::new(&mut *writer);
                ready!(if self.is_broken { writer.poll_flush(cx) } else { writer.poll_shutdown(cx) })
                    .map_err(CopyError::Write)?;
                self.shut = true;
            } else {
                // An empty chunk may still hold the buffer.
                self.chunk = Bytes::new();
                match self.poll_read(cx, reader, writer) {
                    Poll::Ready(read) => read.map_err(CopyError::Read)?,
                    Poll::Pending => {
                        if self.unflushed {
                            ready!(Pin::new(&mut *writer).poll_flush(cx)).map_err(CopyError::Write)?;
                            self.unflushed = false;
                        }
                        return Poll::Pending;
                    }
                }
            }
        }
        Poll::Ready(Ok(()))
    }

    /// Takes the next bytes into the chunk or a pipe.
    fn poll_read(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut dyn ChunkStream,
        writer: &dyn ChunkStream,
    ) -> Poll<io::Result<()>> {
        let splices = self.may_splice && self.is_bulk && reader.can_fill_pipe() && writer.can_drain_pipe();
        let Some(mut pipe) = splices.then(Pipe::take).flatten() else {
            self.chunk = ready!(reader.poll_read_chunk(cx, &mut self.buffer))?;
            (self.ended, self.is_bulk) = (self.chunk.is_empty(), self.chunk.len() >= SPLICE_MIN);
            return Poll::Ready(Ok(()));
        };
        self.buffer.release();
        let filled = if poll_may_read(cx).is_ready() { reader.poll_fill_pipe(cx, &mut pipe) } else { Poll::Pending };
        match filled {
            Poll::Ready(Ok(1..)) => self.piped = Some(pipe),
            _ => pipe.give_back(),
        }
        filled.map_ok(|count| self.is_bulk = count >= SPLICE_MIN)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf, duplex};

    use super::*;

    async fn copy(mut a: impl ChunkStream, mut b: impl ChunkStream, idle: Option<Duration>) -> CopyOutcome {
        copy_bidirectional(&mut a, &mut b, idle).await
    }

    #[tokio::test]
    async fn each_direction_ends_on_its_own() {
        let (mut client, a) = duplex(1024);
        let (b, mut server) = duplex(1024);
        let copy = telemetry::spawn(copy(a, b, None));
        client.write_all(b"question").await.unwrap();
        client.shutdown().await.unwrap();
        let mut question = String::new();
        server.read_to_string(&mut question).await.unwrap();
        assert_eq!(question, "question");
        // The end of the request did not end the response.
        server.write_all(b"a longer answer").await.unwrap();
        server.shutdown().await.unwrap();
        let mut answer = String::new();
        client.read_to_string(&mut answer).await.unwrap();
        assert_eq!(answer, "a longer answer");
        let outcome = copy.await.unwrap();
        assert_eq!((outcome.a_to_b, outcome.b_to_a, outcome.closed_by), (8, 15, Side::A));
        assert!(outcome.error.is_none());
    }

    #[tokio::test]
    async fn a_failing_writer_is_the_one_who_closed() {
        let (mut client, a) = duplex(1024);
        let (b, server) = duplex(1024);
        drop(server);
        client.write_all(b"lost").await.unwrap();
        let outcome = copy(a, tokio_test_reader(b), None).await;
        assert_eq!(outcome.closed_by, Side::B);
        assert!(outcome.error.is_some());
    }

    /// A stream whose reads never end, so that only its writes can fail.
    fn tokio_test_reader<W: AsyncWrite + Unpin + Send>(writer: W) -> impl ChunkStream {
        struct Endless<W>(W);
        impl<W: AsyncWrite + Unpin + Send> ChunkStream for Endless<W> {}
        impl<W: Unpin> AsyncRead for Endless<W> {
            fn poll_read(self: Pin<&mut Self>, _: &mut Context<'_>, _: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
                Poll::Pending
            }
        }
        impl<W: AsyncWrite + Unpin> AsyncWrite for Endless<W> {
            fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
                Pin::new(&mut self.0).poll_write(cx, bytes)
            }
            fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
                Pin::new(&mut self.0).poll_flush(cx)
            }
            fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
                Pin::new(&mut self.0).poll_shutdown(cx)
            }
        }
        Endless(writer)
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_copy_ends_and_a_moving_one_does_not() {
        let (mut client, a) = duplex(1024);
        let (b, mut server) = duplex(1024);
        let copy = telemetry::spawn(copy(a, b, Some(Duration::from_secs(10))));
        for _ in 0..5 {
            tokio::time::sleep(Duration::from_secs(8)).await;
            client.write_all(b"x").await.unwrap();
            server.read_u8().await.unwrap();
        }
        assert!(!copy.is_finished());
        let outcome = copy.await.unwrap();
        assert_eq!(outcome.closed_by, Side::Us);
        assert_eq!(outcome.error.unwrap().kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_copy_reports_its_progress_and_still_ends_when_idle() {
        let (mut client, mut a) = duplex(1024);
        let (mut b, mut server) = duplex(1024);
        let (tx, mut rx) = tokio::sync::mpsc::unbounded_channel();
        let idle = Duration::from_secs(35);
        let started = Instant::now();
        let copy = telemetry::spawn(async move {
            let report = |moved| tx.send((Instant::now(), moved)).unwrap();
            copy_reporting(&mut a, &mut b, &Share::default(), Some(idle), report.into(), std::future::pending::<()>())
                .await
                .0
        });
        for _ in 0..2 {
            client.write_all(b"xyz").await.unwrap();
            server.read_exact(&mut [0; 3]).await.unwrap();
            server.write_all(b"y").await.unwrap();
            client.read_u8().await.unwrap();
            tokio::time::sleep(Duration::from_secs(12)).await;
        }
        let outcome = copy.await.unwrap();
        assert_eq!((outcome.a_to_b, outcome.b_to_a, outcome.closed_by), (6, 2, Side::Us));
        let reports: Vec<_> = std::iter::from_fn(|| rx.try_recv().ok()).collect();
        let expected = [CopyProgress { a_to_b: 3, b_to_a: 1 }, CopyProgress { a_to_b: 6, b_to_a: 2 }];
        assert_eq!(reports.iter().map(|(_, moved)| *moved).collect::<Vec<_>>(), expected);
        assert_eq!((reports[0].0 - started).as_secs(), 10);
        assert!(started.elapsed() >= idle + Duration::from_secs(12), "{:?}", started.elapsed());
    }

    #[tokio::test]
    async fn bulk_arrives_whole_through_growing_buffers() {
        let sent: Vec<u8> = (0..3_000_000u32).map(|i| (i % 251) as u8).collect();
        let (mut client, a) = duplex(1 << 20);
        let (b, mut server) = duplex(1 << 20);
        telemetry::spawn(copy(a, b, None));
        let expected = sent.clone();
        telemetry::spawn(async move {
            client.write_all(&sent).await.unwrap();
            client.shutdown().await.unwrap();
            // Kept open for the other direction.
            let _ = client.read_u8().await;
        });
        let mut received = Vec::new();
        server.read_to_end(&mut received).await.unwrap();
        assert!(received == expected);
    }
}
