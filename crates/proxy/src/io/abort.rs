//! Resets a stream that has been handed to a library, which would only close it.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, ReadBuf};
use tokio_util::sync::CancellationToken;

use crate::io::delegate::delegate_async_write;
use crate::io::stream::{BoxedIo, BoxedStream};

/// Wraps a stream. Dropping the result resets the stream if `abort` has been cancelled.
pub(crate) fn abortable(stream: BoxedStream, abort: CancellationToken) -> BoxedIo {
    Box::new(Abortable { inner: stream, abort, on_abort: |stream| stream.abort() })
}

struct Abortable<T> {
    inner: T,
    abort: CancellationToken,
    on_abort: fn(&T),
}

impl<T> Drop for Abortable<T> {
    fn drop(&mut self) {
        if self.abort.is_cancelled() {
            (self.on_abort)(&self.inner);
        }
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Abortable<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_read(cx, buffer)
    }
}

delegate_async_write!(Abortable);
