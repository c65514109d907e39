//! Watches the body of a request, so that a failure of its client is not taken for a failure of the server.

use std::error::Error as _;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use mesh::request::{Upload, UploadFailure};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{Body, BodyError};
use crate::overload::{Direction, Share};

/// A body of up to this many bytes is part of its request's fixed cost.
const SMALL_BODY: u64 = 4 * 1024;

/// Reports the state of one request's body. The default is for a request without a body.
#[derive(Clone, Default)]
pub(crate) struct UploadWatch(Option<Arc<Mutex<State>>>);

#[derive(Default)]
struct State {
    awaited_since: Option<Instant>,
    /// The sum of the client's earlier pauses. A client that trickles its body has only short ones.
    waited: Duration,
    failure: Option<UploadFailure>,
}

impl UploadWatch {
    /// Wraps a body. The watch knows of a failure before the reader of the body does.
    pub(crate) fn wrap(inner: Body, share: Option<&Share>) -> (Body, Self) {
        if inner.is_end_stream() {
            return (inner, Self(None));
        }
        let state = Arc::default();
        let share = share.filter(|_| inner.size_hint().upper().is_none_or(|most| most > SMALL_BODY)).cloned();
        share.as_ref().inspect(|share| share.set_blocked(Direction::ToServer, true));
        (WatchedBody { inner, share, state: Arc::clone(&state) }.boxed_unsync(), Self(Some(state)))
    }

    pub(crate) fn state(&self) -> Upload {
        let Some(state) = self.0.as_deref().map(Mutex::lock) else { return Upload::NotAwaited };
        match (state.failure, state.awaited_since) {
            (Some(why), _) => Upload::Failed(why),
            (None, Some(since)) => Upload::Awaited(state.waited + since.elapsed()),
            (None, None) if state.waited.is_zero() => Upload::NotAwaited,
            (None, None) => Upload::Delayed(state.waited),
        }
    }
}

struct WatchedBody {
    inner: Body,
    /// Blocked from each frame until the server is ready for the next one.
    share: Option<Share>,
    state: Arc<Mutex<State>>,
}

impl Drop for WatchedBody {
    fn drop(&mut self) {
        self.share.as_ref().inspect(|share| share.set_blocked(Direction::ToServer, false));
    }
}

impl HttpBody for WatchedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let polled = Pin::new(&mut self.inner).poll_frame(cx);
        if let Some(share) = &self.share {
            share.set_blocked(Direction::ToServer, false);
            if matches!(polled, Poll::Ready(Some(Ok(_)))) && !self.inner.is_end_stream() {
                share.set_blocked(Direction::ToServer, true);
            }
        }
        let mut state = self.state.lock();
        match &polled {
            Poll::Pending => _ = state.awaited_since.get_or_insert_with(Instant::now),
            Poll::Ready(Some(Err(error))) => state.failure = Some(failure_of(error)),
            Poll::Ready(_) => {
                let pause = state.awaited_since.take().map_or(Duration::ZERO, |since| since.elapsed());
                state.waited += pause;
            }
        }
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

fn failure_of(error: &BodyError) -> UploadFailure {
    let is_bad_chunk = |error: &hyper::Error| {
        let kind = error.source().and_then(|cause| cause.downcast_ref()).map(io::Error::kind);
        matches!(kind, Some(io::ErrorKind::InvalidData | io::ErrorKind::InvalidInput))
    };
    match error {
        BodyError::TooLarge => UploadFailure::TooLarge,
        BodyError::TrailersTooLarge | BodyError::Base64 => UploadFailure::Malformed,
        BodyError::Hyper(error) if is_bad_chunk(error) => UploadFailure::Malformed,
        _ => UploadFailure::Aborted,
    }
}

#[cfg(test)]
mod tests {
    use http_body_util::StreamBody;
    use tokio_stream::StreamExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_pauses_of_a_trickled_body_add_up() {
        let parts = tokio_stream::iter([(); 5]).then(|()| async {
            tokio::time::sleep(Duration::from_millis(300)).await;
            Ok(Frame::data(Bytes::from("x")))
        });
        let (body, watch) = UploadWatch::wrap(StreamBody::new(parts).boxed_unsync(), None);
        body.collect().await.unwrap();
        assert_eq!(watch.state(), Upload::Delayed(Duration::from_millis(1500)));
    }
}
