//! How a client wrote its request target, where HTTP/2 between the proxies cannot say it. In a proxy these are extensions of
//! the request, between proxies headers.

use bytes::Bytes;
use http::uri::Scheme;
use http::{HeaderName, HeaderValue, Request, Version};

const RAW_TARGET_NAME: &str = "x-isthmus-raw-target";
const RAW_TARGET: HeaderName = HeaderName::from_static(RAW_TARGET_NAME);
const ABSOLUTE_FORM_NAME: &str = "x-isthmus-absolute-form";
const ABSOLUTE_FORM: HeaderName = HeaderName::from_static(ABSOLUTE_FORM_NAME);
/// Longer targets go on escaped: twice in one head, they could exceed what the next proxy takes.
const RAW_TARGET_MAX: usize = 8 * 1024;

/// The target was a whole URL of this scheme, as clients write it for a forward proxy (RFC 9112 §3.2.2).
#[derive(Debug, Clone)]
pub(crate) struct AbsoluteForm(pub(crate) Scheme);

/// Keeps the absolute form of a request whose client meant another recipient than this proxy.
pub(crate) fn keep_absolute_form<B>(request: &mut Request<B>) {
    if request.version() < Version::HTTP_2
        && let Some(scheme) = request.uri().scheme().cloned()
    {
        request.extensions_mut().insert(AbsoluteForm(scheme));
    }
}

/// A target before `mesh::request::escape_target`.
#[derive(Debug, Clone)]
pub(crate) struct RawTarget(Bytes);

impl RawTarget {
    pub(crate) fn new(target: &[u8]) -> Self {
        Self(Bytes::copy_from_slice(target))
    }
}

/// Tells the next proxy.
pub(crate) fn write_headers<B>(request: &mut Request<B>) {
    if let Some(scheme) = request.extensions().get().and_then(|AbsoluteForm(scheme)| scheme.as_str().parse().ok()) {
        request.headers_mut().insert(ABSOLUTE_FORM, scheme);
    }
    let raw = restored(request).filter(|raw| raw.len() <= RAW_TARGET_MAX);
    if let Some(raw) = raw.and_then(|raw| HeaderValue::from_bytes(&raw).ok()) {
        request.headers_mut().insert(RAW_TARGET, raw);
    }
}

/// Takes what the previous proxy tells. It needs no trust: it cannot change what the target means.
pub fn read_headers<B>(request: &mut Request<B>) {
    // Few requests have them, and comparing is cheaper than hashing both names.
    if !request.headers().keys().any(|name| matches!(name.as_str(), ABSOLUTE_FORM_NAME | RAW_TARGET_NAME)) {
        return;
    }
    if let Some(scheme) = request.headers_mut().remove(ABSOLUTE_FORM) {
        request.extensions_mut().insert(AbsoluteForm(if scheme == "https" { Scheme::HTTPS } else { Scheme::HTTP }));
    }
    if let Some(raw) = request.headers_mut().remove(RAW_TARGET) {
        request.extensions_mut().insert(RawTarget::new(raw.as_bytes()));
    }
}

/// Whether the target of a request was escaped.
pub(crate) fn is_escaped(extensions: &http::Extensions) -> bool {
    extensions.get::<RawTarget>().is_some()
}

/// The target for the request line of HTTP/1.
pub(crate) fn on_the_wire<B>(request: &Request<B>) -> Vec<u8> {
    let whole = request.uri().to_string();
    let raw = || {
        Some([whole.strip_suffix(request.uri().path_and_query()?.as_str())?.as_bytes(), &restored(request)?].concat())
    };
    raw().unwrap_or_else(|| whole.into_bytes())
}

/// Path and query as they are now, in the client's spelling. What a rule has removed, such as a token, stays out.
fn restored<B>(request: &Request<B>) -> Option<Vec<u8>> {
    let RawTarget(raw) = request.extensions().get()?;
    Some(mesh::request::restore_target(request.uri().path_and_query()?.as_str(), raw))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_proxy_gets_no_removed_parameter_and_no_long_target() {
        let header = |uri: &str, raw: &str| {
            let mut request = Request::get(uri).extension(RawTarget::new(raw.as_bytes())).body(()).unwrap();
            write_headers(&mut request);
            request.headers_mut().remove(RAW_TARGET)
        };
        assert_eq!(header("/?q=%22", "/?q=\"").unwrap(), "/?q=\"");
        let without_token = header("/?q=%22", "/?q=\"&access_token=secret").unwrap();
        assert!(!String::from_utf8_lossy(without_token.as_bytes()).contains("secret"));
        let long = "a".repeat(RAW_TARGET_MAX);
        assert_eq!(header(&format!("/?{long}%22"), &format!("/?{long}\"")), None);
    }
}
