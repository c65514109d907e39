//! What a listener does with a request.

use http::{Request, Response};

use crate::http::body::Body;
use crate::io::stream::BoxFuture;

/// Answers the requests of one connection.
pub type Handler = Box<dyn Fn(Request<Body>) -> BoxFuture<'static, Response<Body>> + Send + Sync>;

/// The handler of a function whose futures are not boxed yet.
pub fn handler<F>(handle: impl Fn(Request<Body>) -> F + Send + Sync + 'static) -> Handler
where
    F: Future<Output = Response<Body>> + Send + 'static,
{
    Box::new(move |request| Box::pin(handle(request)))
}
