//! A workaround for futures that the compiler cannot prove to be `Send`.

use std::pin::Pin;

/// Hides a future's type, whose lifetimes keep the compiler from seeing that it may be sent.
pub(super) fn sendable<'a, T>(
    future: impl Future<Output = T> + Send + 'a,
) -> Pin<Box<dyn Future<Output = T> + Send + 'a>> {
    Box::pin(future)
}
