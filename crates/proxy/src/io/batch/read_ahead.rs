//! Reads what a socket has in one call. rustls asks for 4 KiB at a time.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, ReadBuf};

use super::spare_buffers;
use crate::io::delegate::delegate_async_write;

/// A stream whose reads take up to 64 KiB from `T`, however little the reader asks for.
#[derive(Debug)]
pub struct ReadAhead<T> {
    inner: T,
    buffer: Vec<u8>,
    /// How much of the buffer was read.
    taken: usize,
}

impl<T> ReadAhead<T> {
    /// Wraps a stream.
    pub fn new(inner: T) -> Self {
        Self { inner, buffer: Vec::new(), taken: 0 }
    }

    /// Returns the underlying stream.
    pub fn get_ref(&self) -> &T {
        &self.inner
    }

    /// The underlying stream. It may be read only while [`ReadAhead::is_empty`].
    pub(crate) fn get_mut(&mut self) -> &mut T {
        &mut self.inner
    }

    /// Whether all that was read ahead has been passed on.
    pub(crate) fn is_empty(&self) -> bool {
        self.buffer.is_empty()
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for ReadAhead<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let Self { inner, buffer, taken } = &mut *self;
        let mut read = Poll::Ready(Ok(0));
        if buffer.is_empty() {
            (*buffer, *taken) = (spare_buffers::take(), 0);
            read = tokio_util::io::poll_read_buf(Pin::new(inner), cx, buffer);
        }
        let count = buf.remaining().min(buffer.len() - *taken);
        buf.put_slice(&buffer[*taken..*taken + count]);
        *taken += count;
        if *taken == buffer.len() {
            spare_buffers::give_back(buffer);
        }
        Poll::Ready(ready!(read).map(drop))
    }
}

delegate_async_write!(ReadAhead);

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn small_reads_get_all_bytes_in_order_of_few_large_ones() {
        let sent: Vec<u8> = (0..100_000_u32).map(|number| (number % 251) as u8).collect();
        let (mut writer, reader) = tokio::io::duplex(sent.len());
        writer.write_all(&sent).await.unwrap();
        drop(writer);
        let mut reader = ReadAhead::new(reader);
        let mut received = vec![0; 4096];
        reader.read_exact(&mut received).await.unwrap();
        assert_eq!(reader.buffer.len(), spare_buffers::CAPACITY);
        reader.read_to_end(&mut received).await.unwrap();
        assert!(received == sent);
        assert_eq!(reader.buffer.capacity(), 0);
    }
}
