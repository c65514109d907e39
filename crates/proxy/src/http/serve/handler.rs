//! What a listener does with a request.

use std::sync::Arc;

use http::{HeaderMap, Request, Response};

use crate::http::body::Body;
use crate::io::stream::BoxFuture;
use crate::overload::{Cost, Share, Shares, Source};

/// Answers the requests of one connection. The listener ends a request whose [`Share`] is shed.
pub type Handler = Box<dyn Fn(Request<Body>, Share) -> BoxFuture<'static, Response<Body>> + Send + Sync>;

/// Edits the headers of the error responses that a listener sends by itself, which no [`Handler`] sees.
pub type ErrorHeaders = Arc<dyn Fn(&mut HeaderMap) + Send + Sync>;

/// The handler of a function whose futures are not boxed yet, and which admits every request.
pub fn handler<F>(handle: impl Fn(Request<Body>) -> F + Send + Sync + 'static) -> Handler
where
    F: Future<Output = Response<Body>> + Send + 'static,
{
    Box::new(move |request, share| {
        let _is_unlimited = Shares::default().admit(&share, Source::Own, Cost::FLOW);
        Box::pin(handle(request))
    })
}

/// A response extension that makes the listener give the client a network error instead of the response.
///
/// An HTTP/1 listener closes the connection. An HTTP/2 listener resets the stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Reset {
    /// No application has seen the request, so an HTTP/2 client may send it elsewhere by itself.
    #[error("the request was refused")]
    Unprocessed,
    /// An application may have seen the request.
    #[error("the request was broken off")]
    MayBeProcessed,
}
