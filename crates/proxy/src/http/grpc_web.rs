//! Translates between gRPC-Web, which browsers speak, and gRPC (grpc/grpc, `doc/PROTOCOL-WEB.md`).
//!
//! The messages are the same. In gRPC-Web the trailers are the last frame of the body, and a body may be in base64.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE, TE, TRAILER};
use http::{HeaderMap, HeaderValue, Request, Response, Version};
use http_body::{Body as HttpBody, Frame};
use http_body_util::BodyExt;

use crate::http::body::{Body, BodyError};

const GRPC: &str = "application/grpc";
const BINARY: &str = "application/grpc-web";
const TEXT: &str = "application/grpc-web-text";
/// The first byte of the frame with the trailers.
const TRAILERS_FLAG: u8 = 0x80;

/// The translation of one call.
#[derive(Debug)]
pub struct GrpcWeb {
    /// The format of the messages, such as `+proto`, or nothing.
    format: String,
    text_request: bool,
    text_response: bool,
}

impl GrpcWeb {
    /// That for a request with these headers; `None` if it is not gRPC-Web.
    pub fn of(headers: &HeaderMap) -> Option<Self> {
        let text = message_format(headers.get(CONTENT_TYPE), TEXT);
        let format = text.or_else(|| message_format(headers.get(CONTENT_TYPE), BINARY))?.to_owned();
        let accepts = |media_type| message_format(headers.get(ACCEPT), media_type).is_some();
        let text_response = accepts(TEXT) || (text.is_some() && !accepts(BINARY));
        Some(Self { format, text_request: text.is_some(), text_response })
    }

    /// The request as gRPC.
    pub fn request(&self, mut request: Request<Body>) -> Request<Body> {
        // For servers that get the client's version.
        *request.version_mut() = Version::HTTP_2;
        set_content(request.headers_mut(), GRPC, &self.format);
        request.headers_mut().insert(TE, HeaderValue::from_static("trailers"));
        if !self.text_request {
            return request;
        }
        request.map(|inner| Base64Body { inner, undecoded: Vec::new() }.boxed_unsync())
    }

    /// The response as gRPC-Web. One that is not gRPC stays as it is: clients go by its status.
    pub fn response(&self, mut response: Response<Body>) -> Response<Body> {
        if message_format(response.headers().get(CONTENT_TYPE), GRPC).is_none() {
            return response;
        }
        let (text, format) = (self.text_response, if self.format.is_empty() { "+proto" } else { &self.format });
        set_content(response.headers_mut(), if text { TEXT } else { BINARY }, format);
        response.headers_mut().remove(TRAILER);
        let translate = move |frame: Frame<Bytes>| {
            let data =
                frame.into_data().unwrap_or_else(|frame| frame.trailers_ref().map(trailers_frame).unwrap_or_default());
            // Each piece has its own padding, so that no message waits for the next.
            Frame::data(if text { STANDARD.encode(data).into() } else { data })
        };
        response.map(|body| body.map_frame(translate).boxed_unsync())
    }
}

/// What follows `media_type` in a value of this type, without parameters.
fn message_format<'a>(value: Option<&'a HeaderValue>, media_type: &str) -> Option<&'a str> {
    let first = value?.as_bytes().split(|byte| b";,".contains(byte)).next()?;
    let (own, format) = str::from_utf8(first.trim_ascii()).ok()?.split_at_checked(media_type.len())?;
    (own.eq_ignore_ascii_case(media_type) && (format.is_empty() || format.starts_with('+'))).then_some(format)
}

fn set_content(headers: &mut HeaderMap, media_type: &str, format: &str) {
    headers.remove(CONTENT_LENGTH);
    if let Ok(value) = HeaderValue::try_from([media_type, format].concat()) {
        headers.insert(CONTENT_TYPE, value);
    }
}

fn trailers_frame(trailers: &HeaderMap) -> Bytes {
    let lines: Vec<&[u8]> =
        trailers.iter().flat_map(|(name, value)| [name.as_str().as_bytes(), b":", value.as_bytes(), b"\r\n"]).collect();
    let block = lines.concat();
    let length = u32::try_from(block.len()).unwrap_or(u32::MAX);
    [&[TRAILERS_FLAG][..], &length.to_be_bytes(), &block].concat().into()
}

/// Decodes a body of base64 texts in a row, each with its padding.
struct Base64Body {
    inner: Body,
    /// Less than a group of four between two frames.
    undecoded: Vec<u8>,
}

impl Base64Body {
    fn decode(&mut self, text: &[u8]) -> Result<Bytes, BodyError> {
        self.undecoded.extend(text.iter().filter(|byte| !byte.is_ascii_whitespace()));
        let whole = self.undecoded.len() / 4 * 4;
        let (mut rest, mut decoded) = (&self.undecoded[..whole], Vec::new());
        while !rest.is_empty() {
            let end = rest.iter().position(|byte| *byte == b'=').map_or(rest.len(), |padding| padding / 4 * 4 + 4);
            STANDARD.decode_vec(&rest[..end], &mut decoded).map_err(|_| BodyError::Base64)?;
            rest = &rest[end..];
        }
        self.undecoded.drain(..whole);
        Ok(decoded.into())
    }
}

impl HttpBody for Base64Body {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        while let Some(frame) = ready!(Pin::new(&mut self.inner).poll_frame(cx)) {
            let decoded = self.decode(&frame?.into_data().unwrap_or_default())?;
            if !decoded.is_empty() {
                return Poll::Ready(Some(Ok(Frame::data(decoded))));
            }
        }
        Poll::Ready((!self.undecoded.is_empty()).then_some(Err(BodyError::Base64)))
    }
}

#[cfg(test)]
mod tests {
    use http_body_util::StreamBody;

    use super::*;
    use crate::http::body;

    fn translate(content_type: &str, body: &'static [u8], piece: usize) -> Option<(GrpcWeb, Request<Body>)> {
        let frames = tokio_stream::iter(
            body.chunks(piece).map(|piece| Ok(Frame::data(Bytes::from_static(piece)))).collect::<Vec<_>>(),
        );
        let request = Request::post("/").header(CONTENT_TYPE, content_type).header(CONTENT_LENGTH, body.len());
        let request = request.body(StreamBody::new(frames).boxed_unsync()).unwrap();
        let web = GrpcWeb::of(request.headers())?;
        let request = web.request(request);
        Some((web, request))
    }

    #[tokio::test]
    async fn text_is_decoded_wherever_it_is_cut() {
        for piece in 1..=12 {
            let (_, request) =
                translate("application/grpc-web-text+json; charset=utf-8", b"AAAAAAE=eA==", piece).unwrap();
            assert_eq!(request.headers()[CONTENT_TYPE], "application/grpc+json");
            assert!(request.headers()[TE] == "trailers" && !request.headers().contains_key(CONTENT_LENGTH));
            assert_eq!(request.collect().await.unwrap().to_bytes(), "\0\0\0\0\x01x");
        }
        for broken in [&b"AAAAA"[..], b"A!AA"] {
            assert!(translate(TEXT, broken, 2).unwrap().1.collect().await.is_err());
        }
        for other in [GRPC, "application/grpc-website", "text/plain"] {
            assert!(translate(other, b"", 1).is_none(), "{other}");
        }
    }

    #[tokio::test]
    async fn trailers_become_the_last_frame() {
        let cases: [(&str, &[u8]); 2] =
            [(BINARY, b"\0\0\0\0\0\x80\0\0\0\x0fgrpc-status:0\r\n"), (TEXT, b"AAAAAAA=gAAAAA9ncnBjLXN0YXR1czowDQo=")];
        for (media_type, expected) in cases {
            let trailers = HeaderMap::from_iter([(http::HeaderName::from_static("grpc-status"), HeaderValue::from(0))]);
            let body = body::full("\0\0\0\0\0").with_trailers(std::future::ready(Some(Ok(trailers)))).boxed_unsync();
            let response = Response::builder().header(CONTENT_TYPE, GRPC).body(body).unwrap();
            let response = translate(media_type, b"", 1).unwrap().0.response(response);
            assert_eq!(response.headers()[CONTENT_TYPE], format!("{media_type}+proto"));
            assert_eq!(response.size_hint().exact(), None, "the length has changed");
            assert_eq!(response.collect().await.unwrap().to_bytes(), expected);
        }
    }
}
