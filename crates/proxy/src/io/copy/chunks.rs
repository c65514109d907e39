//! Reads and writes of owned bytes. HTTP/2 and QUIC queue what they send and receive, so a slice costs them a copy.

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncWrite};

use super::pipe::Pipe;
use crate::io::LOCAL_FRAME;
use crate::overload::pressure::poll_may_read;

/// A buffer's first size in bytes; most flows never need more.
const BUFFER_MIN: usize = LOCAL_FRAME as usize / 4;
/// A buffer's last size in bytes, whole frames; it doubles towards it while reads fill it.
const BUFFER_MAX: usize = LOCAL_FRAME as usize * 4;
/// How many unused buffers of each size a thread keeps. Many flows with small messages wake at once.
const SPARES_MAX: [usize; 5] = [64, 8, 2, 1, 1];

thread_local! {
    /// Unused buffers of each size. A flow holds none while it waits for bytes.
    static SPARE: RefCell<[Vec<BytesMut>; 5]> = const { RefCell::new([const { Vec::new() }; 5]) };
}

/// A stream that can be relayed. The provided methods copy; streams that need not, and their wrappers, override them.
pub trait ChunkStream: AsyncRead + AsyncWrite + Unpin + Send {
    /// The next bytes; none at the end of the stream.
    fn poll_read_chunk(&mut self, cx: &mut Context<'_>, buffer: &mut ChunkBuffer) -> Poll<io::Result<Bytes>> {
        buffer.poll_read(cx, self)
    }

    /// Writes some of the first bytes of `chunk`, and removes them from it.
    fn poll_write_chunk(&mut self, cx: &mut Context<'_>, chunk: &mut Bytes) -> Poll<io::Result<()>> {
        Pin::new(self).poll_write(cx, chunk).map_ok(|count| chunk.advance(count))
    }

    /// Does what must not wait while the relay is blocked on the other stream. An error counts as that of a read.
    fn keep_up(&mut self, _: &mut Context<'_>) -> io::Result<()> {
        Ok(())
    }

    /// Whether the next bytes are in a socket, as they are to be passed on.
    fn can_fill_pipe(&self) -> bool {
        false
    }

    /// Whether bytes go to a socket unchanged, from now on.
    fn can_drain_pipe(&self) -> bool {
        false
    }

    /// Moves the next bytes into an empty pipe. After zero bytes, only a read tells whether the stream has ended.
    fn poll_fill_pipe(&mut self, _: &mut Context<'_>, _: &mut Pipe) -> Poll<io::Result<usize>> {
        Poll::Ready(Ok(0))
    }

    /// Writes some of the bytes in a pipe.
    fn poll_drain_pipe(&mut self, _: &mut Context<'_>, _: &mut Pipe) -> Poll<io::Result<usize>> {
        Poll::Ready(Err(io::ErrorKind::Unsupported.into()))
    }
}

impl ChunkStream for tokio::net::TcpStream {
    fn can_fill_pipe(&self) -> bool {
        true
    }

    fn can_drain_pipe(&self) -> bool {
        true
    }

    fn poll_fill_pipe(&mut self, cx: &mut Context<'_>, pipe: &mut Pipe) -> Poll<io::Result<usize>> {
        pipe.poll_fill(cx, self)
    }

    fn poll_drain_pipe(&mut self, cx: &mut Context<'_>, pipe: &mut Pipe) -> Poll<io::Result<usize>> {
        pipe.poll_drain(cx, self)
    }
}

impl ChunkStream for tokio::io::DuplexStream {}

impl ChunkStream for hyper_util::rt::TokioIo<hyper::upgrade::Upgraded> {}

/// Memory that the chunks of one direction are cut from, one behind the other. So chunks that wait in a queue hold little
/// more than their own bytes.
#[derive(Debug, Default)]
pub struct ChunkBuffer {
    /// `None` while the flow waits for bytes.
    room: Option<BytesMut>,
    /// Chunk size in bytes.
    size: usize,
}

impl ChunkBuffer {
    /// Reads what there is into a chunk.
    pub fn poll_read<R>(&mut self, cx: &mut Context<'_>, reader: &mut R) -> Poll<io::Result<Bytes>>
    where
        R: AsyncRead + Unpin + ?Sized,
    {
        ready!(poll_may_read(cx));
        self.size = self.size.max(BUFFER_MIN);
        let size = self.size;
        let mut is_whole = self.room.as_mut().is_some_and(|room| room.try_reclaim(size));
        let room = match &mut self.room {
            Some(room) if room.capacity() >= size / 4 => room,
            used_up => {
                is_whole = true;
                used_up.insert(take_spare(size))
            }
        };
        if tokio_util::io::poll_read_buf(Pin::new(reader), cx, room)?.is_pending() {
            // A buffer that queued chunks still point into stays until the next poll, or other flows would keep it filled.
            if let Some(room) = self.room.take_if(|_| is_whole) {
                keep_spare(room, size);
            }
            return Poll::Pending;
        }
        if room.len() >= size {
            self.size = (size * 2).min(BUFFER_MAX);
        }
        Poll::Ready(Ok(room.split().freeze()))
    }

    /// Releases the buffer's memory while the flow waits for bytes, unless queued chunks still point into that memory.
    pub(crate) fn release_if_unshared(&mut self) {
        let size = self.size;
        if let Some(room) = self.room.take_if(|room| room.try_reclaim(size)) {
            keep_spare(room, size);
        }
    }

    /// Gives up its memory, while the flow does not need it.
    pub(super) fn release(&mut self) {
        if let Some(mut room) = self.room.take()
            && room.try_reclaim(self.size)
        {
            keep_spare(room, self.size);
        }
    }
}

fn size_class(size: usize) -> usize {
    ((size / BUFFER_MIN).ilog2() as usize).min(SPARES_MAX.len() - 1)
}

fn take_spare(size: usize) -> BytesMut {
    SPARE.with_borrow_mut(|spare| spare[size_class(size)].pop()).unwrap_or_else(|| BytesMut::with_capacity(size))
}

fn keep_spare(room: BytesMut, size: usize) {
    let class = size_class(size);
    SPARE.with_borrow_mut(|spare| {
        if spare[class].len() < SPARES_MAX[class] {
            spare[class].push(room);
        }
    });
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    fn read(buffer: &mut ChunkBuffer, mut source: &[u8]) -> Bytes {
        let Poll::Ready(chunk) = buffer.poll_read(&mut Context::from_waker(Waker::noop()), &mut source) else {
            panic!("a slice is ready")
        };
        chunk.unwrap()
    }

    #[tokio::test]
    async fn a_flow_that_waits_holds_no_buffer() {
        let (mut buffer, (mut quiet, _peer)) = (ChunkBuffer::default(), tokio::io::duplex(1));
        let first = read(&mut buffer, b"hello").as_ptr();
        assert!(buffer.poll_read(&mut Context::from_waker(Waker::noop()), &mut quiet).is_pending());
        assert_eq!(buffer.room, None);
        assert_eq!(read(&mut ChunkBuffer::default(), b"another flow").as_ptr(), first);
    }

    #[test]
    fn chunks_grow_while_reads_fill_them() {
        let (mut buffer, source) = (ChunkBuffer::default(), vec![0; 1 << 20]);
        let lengths: Vec<usize> = (0..6).map(|_| read(&mut buffer, &source).len() / BUFFER_MIN).collect();
        assert_eq!(lengths, [1, 2, 4, 8, 16, 16]);
    }

    #[test]
    fn small_chunks_that_wait_share_their_memory_and_it_is_used_again_afterwards() {
        let mut buffer = ChunkBuffer::default();
        let waiting: Vec<Bytes> = (0..100).map(|number| read(&mut buffer, &[number; 10])).collect();
        let first = waiting[0].as_ptr();
        for (number, chunk) in (0..).zip(&waiting) {
            assert_eq!((&chunk[..], chunk.as_ptr()), (&[number; 10][..], first.wrapping_add(10 * usize::from(number))));
        }
        drop(waiting);
        assert_eq!(read(&mut buffer, b"again").as_ptr(), first);
    }
}
