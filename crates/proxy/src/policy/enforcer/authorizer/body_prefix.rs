//! The prefix of a request's body, read before the rest is forwarded.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use mesh::model::ExternalAuthorizerBody;

use crate::http::body::{self, Body, BodyError};

/// Tells an authorizer whether it gets only a part of the body.
pub(super) const PARTIAL_BODY: &str = "x-envoy-auth-partial-body";

/// The part of a body that an authorizer gets.
#[derive(Debug, Clone, Default)]
pub(in crate::policy::enforcer) struct BodyPrefix {
    /// The start of the body, up to the configured size.
    pub(super) bytes: Bytes,
    /// The body is longer.
    pub(super) partial: bool,
    /// The request has a body, and the authorizer gets it.
    pub(super) requested: bool,
    /// The request has no body.
    pub(super) absent: bool,
}

/// Why a body was not read.
#[derive(Debug)]
pub(in crate::policy::enforcer) enum BodyPrefixError {
    /// It is longer than the authorizer accepts, and a part is not allowed.
    TooLarge,
    /// The client aborted it.
    Broken(String),
}

impl BodyPrefix {
    /// Reads the prefix of a body; the returned body is complete again.
    pub(in crate::policy::enforcer) async fn read(
        mut from: Body,
        wanted: Option<ExternalAuthorizerBody>,
    ) -> Result<(Self, Body), BodyPrefixError> {
        let absent = from.is_end_stream();
        let Some(wanted) = wanted.filter(|_| !absent) else { return Ok((Self { absent, ..Self::default() }, from)) };
        crate::http::interim::request_body();
        let max = usize::try_from(wanted.max_bytes).unwrap_or(usize::MAX);
        let (mut read, mut trailers) = (BytesMut::new(), None);
        // One byte more than the maximum tells a body that is too long from one that just fits. Frames are merged: a
        // client can make them as small and as many as it likes.
        while read.len() <= max {
            let Some(frame) = from.frame().await else { break };
            match frame.map_err(|error| BodyPrefixError::Broken(body::chain(&error)))?.into_data() {
                Ok(data) => read.extend_from_slice(&data),
                Err(frame) => {
                    trailers = Some(frame);
                    break;
                }
            }
        }
        let partial = read.len() > max;
        if partial && !wanted.allow_partial {
            return Err(BodyPrefixError::TooLarge);
        }
        let read = read.freeze();
        let bytes = read.slice(..read.len().min(max));
        let data = (!read.is_empty()).then(|| Frame::data(read));
        let first: VecDeque<Frame<Bytes>> = data.into_iter().chain(trailers).collect();
        let whole = PrefixedBody { first, rest: from }.boxed_unsync();
        Ok((Self { bytes, partial, requested: true, absent }, whole))
    }
}

/// A body whose first frames were read already.
struct PrefixedBody {
    first: VecDeque<Frame<Bytes>>,
    rest: Body,
}

impl HttpBody for PrefixedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        match self.first.pop_front() {
            Some(frame) => Poll::Ready(Some(Ok(frame))),
            None => Pin::new(&mut self.rest).poll_frame(cx),
        }
    }

    fn is_end_stream(&self) -> bool {
        self.first.is_empty() && self.rest.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let read: u64 = self.first.iter().filter_map(Frame::data_ref).map(|data| data.len() as u64).sum();
        let rest = self.rest.size_hint();
        let mut hint = SizeHint::new();
        hint.set_lower(rest.lower().saturating_add(read));
        if let Some(upper) = rest.upper().and_then(|upper| upper.checked_add(read)) {
            hint.set_upper(upper);
        }
        hint
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use http_body_util::StreamBody;

    use super::*;

    /// The prefix that an authorizer gets of frames of these lengths, how many frames come before the rest, and the
    /// whole length.
    async fn peek(lengths: &[usize], max_bytes: u32) -> Option<(usize, bool, usize, usize)> {
        let data = lengths.iter().map(|length| Ok::<_, BodyError>(Frame::data(Bytes::from(vec![b'x'; *length]))));
        let frames: Vec<_> = data.chain([Ok(Frame::trailers(HeaderMap::new()))]).collect();
        let body = StreamBody::new(tokio_stream::iter(frames)).boxed_unsync();
        let (prefix, mut whole) =
            BodyPrefix::read(body, Some(ExternalAuthorizerBody { max_bytes, allow_partial: true })).await.ok()?;
        let (mut frames, mut length) = (0, 0);
        while let Some(frame) = whole.frame().await {
            frames += 1;
            length += frame.ok()?.data_ref().map_or(0, Bytes::len);
        }
        Some((prefix.bytes.len(), prefix.partial, frames, length))
    }

    #[tokio::test]
    async fn many_small_frames_cost_no_more_than_their_bytes() {
        assert_eq!(peek(&[1; 1000], 2000).await, Some((1000, false, 2, 1000)));
        assert_eq!(peek(&[0; 1000], 10).await, Some((0, false, 1, 0)));
        assert_eq!(peek(&[4, 4, 4], 6).await, Some((6, true, 3, 12)));
        assert_eq!(peek(&[4, 2], 6).await, Some((6, false, 2, 6)));
    }
}
