//! Dials that continue when their caller has gone elsewhere. Their end settles the doubt about their destination, which
//! each further call would otherwise have to find out again.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

/// Lets one abandoned dial of a destination continue at a time.
pub(super) struct Orphans(Arc<Semaphore>);

impl Orphans {
    pub(super) fn new() -> Self {
        Self(Arc::new(Semaphore::new(1)))
    }

    /// The future is boxed: a handshake is large and rare, and every request would carry room for it.
    pub(super) fn adopt<T: Send + 'static>(&self, dial: impl Future<Output = T> + Send + 'static) -> Outliving<T> {
        Outliving { dial: Some(Box::pin(dial)), turns: Arc::clone(&self.0) }
    }
}

/// A dial that moves to a task of its own if it is dropped before its end.
pub(super) struct Outliving<T: Send + 'static> {
    dial: Option<BoxFuture<'static, T>>,
    turns: Arc<Semaphore>,
}

impl<T: Send> Future for Outliving<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        let Some(dial) = &mut self.dial else { return Poll::Pending };
        let dialled = ready!(dial.as_mut().poll(cx));
        self.dial = None;
        Poll::Ready(dialled)
    }
}

impl<T: Send> Drop for Outliving<T> {
    fn drop(&mut self) {
        if let Some(dial) = self.dial.take()
            && !std::thread::panicking()
            && let Ok(turn) = Arc::clone(&self.turns).try_acquire_owned()
            && let Ok(runtime) = Handle::try_current()
        {
            runtime.spawn(async move { drop((dial.await, turn)) });
        }
    }
}
