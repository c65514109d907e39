//! The response to a scrape. It is encoded and compressed chunk by chunk as the scraper reads it.

use std::io::{self, Write as _};
use std::pin::Pin;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _, stream};
use http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, VARY};
use http::{HeaderMap, HeaderValue, Response};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::exposition::{Format, joined, quality};

/// Uncompressed metrics, in chunks.
pub type MetricsText = Pin<Box<dyn Stream<Item = Bytes> + Send>>;

/// The body of every response of the admin listener.
pub(crate) type Body = UnsyncBoxBody<Bytes, io::Error>;

/// Limits the memory of compressors, a few hundred KiB each. Additional scrapes are not compressed, so that scrapers
/// that stall cannot keep others out.
static COMPRESSORS: Semaphore = Semaphore::const_new(8);

/// The response to a request with these headers.
pub(crate) fn response(request: &HeaderMap, format: Format, text: MetricsText) -> Response<Body> {
    // A fast scraper never makes the socket wait, and proxied requests share this thread.
    let text = text.then(|chunk| async {
        tokio::task::yield_now().await;
        chunk
    });
    let accepts_gzip = quality(&joined(request, &ACCEPT_ENCODING), "gzip") > 0.0;
    let compressor = accepts_gzip.then(|| COMPRESSORS.try_acquire().ok()).flatten();
    let is_compressed = compressor.is_some();
    let chunks = match compressor {
        Some(permit) => gzip(Box::pin(text), permit).left_stream(),
        None => text.map(Ok).right_stream(),
    };
    let mut response = Response::new(StreamBody::new(chunks.map_ok(Frame::data)).boxed_unsync());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(format.content_type()));
    headers.insert(VARY, HeaderValue::from_static("accept, accept-encoding"));
    if is_compressed {
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    response
}

fn gzip(text: MetricsText, permit: SemaphorePermit<'static>) -> impl Stream<Item = io::Result<Bytes>> {
    let encoder = GzEncoder::new(Vec::new(), Compression::fast());
    stream::try_unfold(Some((text, encoder, permit)), |state| async move {
        let Some((mut text, mut encoder, permit)) = state else { return Ok(None) };
        while let Some(chunk) = text.next().await {
            encoder.write_all(&chunk)?;
            if !encoder.get_ref().is_empty() {
                let compressed = std::mem::take(encoder.get_mut());
                return Ok(Some((compressed.into(), Some((text, encoder, permit)))));
            }
        }
        Ok(Some((encoder.finish()?.into(), None)))
    })
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    fn scrape(accept_encoding: &'static str, text: impl Iterator<Item = String> + Send + 'static) -> Response<Body> {
        let request = HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static(accept_encoding))]);
        response(&request, Format::Prometheus, Box::pin(stream::iter(text.map(Bytes::from))))
    }

    #[tokio::test]
    async fn gzip_is_for_those_who_ask_while_a_compressor_is_free() {
        let lines = || (0..20_000).map(|number| format!("a{{b=\"{number}\"}} 1\n"));
        for (accepted, is_compressed) in [("gzip", true), ("zstd, GZIP;q=0.5", true), ("gzip;q=0", false), ("", false)]
        {
            let response = scrape(accepted, lines());
            assert_eq!(response.headers().contains_key(CONTENT_ENCODING), is_compressed, "{accepted}");
            let (body, mut text) = (response.into_body().collect().await.unwrap().to_bytes(), String::new());
            match is_compressed {
                true => flate2::read::GzDecoder::new(&*body).read_to_string(&mut text).unwrap(),
                false => (&*body).read_to_string(&mut text).unwrap(),
            };
            assert!(text == lines().collect::<String>(), "{accepted}");
        }
        let stalled: Vec<_> = (0..8).map(|_| scrape("gzip", lines())).collect();
        assert!(!scrape("gzip", lines()).headers().contains_key(CONTENT_ENCODING));
        drop(stalled);
        assert!(scrape("gzip", lines()).headers().contains_key(CONTENT_ENCODING));
    }

    #[tokio::test]
    async fn text_is_encoded_only_as_it_is_read() {
        let encoded = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&encoded);
        let endless = std::iter::repeat_with(move || format!("a {}\n", counted.fetch_add(1, Ordering::Relaxed)));
        let mut body = scrape("", endless).into_body();
        assert_eq!(body.frame().await.unwrap().unwrap().into_data().unwrap(), "a 0\n");
        assert_eq!(encoded.load(Ordering::Relaxed), 1);
    }
}
