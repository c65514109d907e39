//! A copy of a request that is made every time and hardly ever used.

use http::{Extensions, HeaderName, HeaderValue, Method, Request, Uri, Version};

use super::body::{Body, Replay};

/// No name or value of a header contains it.
const SEPARATOR: u8 = b'\n';
/// Room for the headers of most requests.
const USUAL_SIZE: usize = 1000;

pub(crate) struct RequestCopy {
    method: Method,
    uri: Uri,
    version: Version,
    extensions: Extensions,
    /// Names and values in turn. Cloning the map would take several allocations.
    headers: Vec<u8>,
    pub(crate) body: Replay,
}

impl RequestCopy {
    /// The request's body then passes through the copy.
    pub(crate) fn of(request: &mut Request<Body>) -> Self {
        let mut headers = Vec::with_capacity(USUAL_SIZE);
        for (name, value) in request.headers() {
            for text in [name.as_ref(), value.as_bytes()] {
                headers.extend_from_slice(text);
                headers.push(SEPARATOR);
            }
        }
        let body = Replay::new(std::mem::take(request.body_mut()));
        *request.body_mut() = body.attempt().unwrap_or_default();
        Self {
            method: request.method().clone(),
            uri: request.uri().clone(),
            version: request.version(),
            extensions: request.extensions().clone(),
            headers,
            body,
        }
    }

    /// `None` if the body cannot be sent again.
    pub(crate) fn restore(&self) -> Option<Request<Body>> {
        let builder = Request::builder().method(&self.method).uri(&self.uri).version(self.version);
        let mut request = builder.body(self.body.attempt()?).ok()?;
        request.extensions_mut().clone_from(&self.extensions);
        let mut texts = self.headers.split(|byte| *byte == SEPARATOR);
        while let Some((name, value)) = texts.next().zip(texts.next()) {
            request.headers_mut().append(HeaderName::from_bytes(name).ok()?, HeaderValue::from_bytes(value).ok()?);
        }
        Some(request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_head_is_restored_with_repeated_empty_and_binary_values() {
        let request = Request::put("http://a/b?c").version(Version::HTTP_2).extension(7_u8);
        let request = request.header("a", "1").header("b", &b"\xff\t:"[..]).header("a", "2").header("c", "");
        let mut request = request.body(Body::default()).unwrap();
        let restored = RequestCopy::of(&mut request).restore().unwrap();
        assert_eq!(format!("{restored:?}"), format!("{request:?}"));
        assert_eq!(restored.extensions().get(), Some(&7_u8));
    }
}
