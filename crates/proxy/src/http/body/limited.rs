//! A size limit for request bodies.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use http::Extensions;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use tokio_util::sync::CancellationToken;

use super::{Body, BodyError};

/// In the extensions of a request whose body is limited: signalled when the body is too large, so that nobody waits for the
/// response any longer.
#[derive(Debug, Clone, Default)]
pub struct Oversize(CancellationToken);

impl Oversize {
    /// Resolves when the body of the request with these extensions turns out to be too large; never if it has no limit.
    pub fn of(extensions: &Extensions) -> impl Future<Output = ()> + use<> {
        let signal = extensions.get().map(|Self(token)| Box::pin(token.clone().cancelled_owned()));
        async move {
            match signal {
                Some(signal) => signal.await,
                None => std::future::pending().await,
            }
        }
    }
}

/// Breaks a body off that exceeds its size limit.
pub struct LimitedBody {
    inner: Body,
    left: u64,
    oversize: Oversize,
}

impl LimitedBody {
    /// Wraps `inner`, which ends with [`BodyError::TooLarge`] in the place of the byte after `most`. All limits
    /// of a request signal the one [`Oversize`] in its extensions.
    pub fn wrap(inner: Body, most: u64, extensions: &mut Extensions) -> Body {
        let oversize = extensions.get_or_insert_default::<Oversize>().clone();
        Self { inner, left: most, oversize }.boxed_unsync()
    }
}

impl HttpBody for LimitedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let polled = std::task::ready!(Pin::new(&mut self.inner).poll_frame(cx));
        let came = polled.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref()).map_or(0, Bytes::len);
        match self.left.checked_sub(came as u64) {
            Some(left) => {
                self.left = left;
                Poll::Ready(polled)
            }
            None => {
                self.oversize.0.cancel();
                Poll::Ready(Some(Err(BodyError::TooLarge)))
            }
        }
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
    use http_body_util::{Full, StreamBody};

    use super::*;

    fn body(chunks: &[&'static str]) -> Body {
        let frames = chunks.iter().map(|chunk| Ok::<_, BodyError>(Frame::data(Bytes::from_static(chunk.as_bytes()))));
        StreamBody::new(tokio_stream::iter(frames.collect::<Vec<_>>())).boxed_unsync()
    }

    async fn is_signalled(extensions: &Extensions) -> bool {
        tokio::select! {
            biased;
            () = Oversize::of(extensions) => true,
            () = std::future::ready(()) => false,
        }
    }

    #[tokio::test]
    async fn a_body_within_the_limit_passes_and_the_byte_after_it_is_signalled() {
        let whole = LimitedBody::wrap(body(&["abc", "", "de"]), 5, &mut Extensions::new());
        assert_eq!(whole.collect().await.unwrap().to_bytes(), "abcde");
        let mut extensions = Extensions::new();
        let broken = LimitedBody::wrap(body(&["abc", "def"]), 5, &mut extensions);
        let broken = LimitedBody::wrap(broken, 100, &mut extensions);
        assert!(!is_signalled(&extensions).await);
        assert!(matches!(broken.collect().await, Err(BodyError::TooLarge)));
        assert!(is_signalled(&extensions).await);
        assert!(!is_signalled(&Extensions::new()).await);
    }

    #[tokio::test]
    async fn the_length_stays_known() {
        let limited = LimitedBody::wrap(
            Full::from("abc").map_err(|never| match never {}).boxed_unsync(),
            5,
            &mut Extensions::new(),
        );
        assert_eq!(limited.size_hint().exact(), Some(3));
    }
}
