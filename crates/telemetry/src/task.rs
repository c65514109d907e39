//! Starts tasks without compiling tokio's task code again for each of them.

use std::pin::Pin;

use tokio::task::JoinHandle;

/// Like [`tokio::spawn`], which compiles about 180 functions for each type of future. This one boxes the future, so that
/// all tasks with the same output share them. It costs one allocation, so use [`tokio::spawn`] for each request or packet.
pub fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(boxed(task))
}

pub(crate) fn boxed<T>(task: impl Future<Output = T> + Send + 'static) -> Pin<Box<dyn Future<Output = T> + Send>> {
    Box::pin(task)
}
