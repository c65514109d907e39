//! One thread that owns one store, so that blocking calls never sit on the runtime.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use super::store::StoreError;
use super::volume::Volume;

/// Jobs that may wait; then their senders do.
const QUEUE: usize = 64;

/// A handle to the thread; clones share it. The thread ends with the last handle.
pub(super) struct Worker<T> {
    /// Locked by the thread alone. `None` once it is closed.
    store: Arc<Mutex<Option<T>>>,
    jobs: mpsc::Sender<Box<dyn FnOnce() + Send>>,
}

impl<T> Clone for Worker<T> {
    fn clone(&self) -> Self {
        Self { store: Arc::clone(&self.store), jobs: self.jobs.clone() }
    }
}

impl<T: Send + 'static> Worker<T> {
    /// Moves the store to a new thread.
    pub(super) fn start(volume: &dyn Volume, name: &str, store: T) -> Result<Self, StoreError> {
        let (jobs, queue) = mpsc::channel(QUEUE);
        volume.spawn_worker(name, queue)?;
        Ok(Self { store: Arc::new(Mutex::new(Some(store))), jobs })
    }

    /// Runs a job on the thread, after all jobs that were sent before.
    pub(super) async fn run<R: Send + 'static>(
        &self,
        job: impl FnOnce(&mut T) -> Result<R, StoreError> + Send + 'static,
    ) -> Result<R, StoreError> {
        let (done, answer) = oneshot::channel();
        self.enqueue(move |store| drop(done.send(store.as_mut().map_or(Err(StoreError::Closed), job)))).await?;
        answer.await.map_err(|_| StoreError::Closed)?
    }

    /// Queues a job without waiting for it. If it fails the store is closed, so that nothing is written behind the gap,
    /// and the next job that somebody waits for fails.
    pub(super) async fn submit(
        &self,
        job: impl FnOnce(&mut T) -> Result<(), StoreError> + Send + 'static,
    ) -> Result<(), StoreError> {
        if self.store.try_lock().is_some_and(|store| store.is_none()) {
            return Err(StoreError::Closed);
        }
        let work = move |store: &mut Option<T>| {
            if let Some(Err(error)) = store.as_mut().map(job) {
                tracing::error!(error = &error as &dyn std::error::Error, "a write to the disk failed");
                *store = None;
            }
        };
        self.enqueue(work).await
    }

    /// Drops the store, which releases its files; later jobs fail with [`StoreError::Closed`].
    pub(super) async fn close(&self) {
        let (done, closed) = oneshot::channel::<()>();
        let _ = self.enqueue(move |store| drop((store.take(), done))).await;
        let _ = closed.await;
    }

    async fn enqueue(&self, job: impl FnOnce(&mut Option<T>) + Send + 'static) -> Result<(), StoreError> {
        let store = Arc::clone(&self.store);
        let work = move || {
            // The store is taken out for the job, so that a panic closes it and no later job writes behind the gap.
            let mut slot = store.lock();
            let mut store = slot.take();
            job(&mut store);
            *slot = store;
        };
        self.jobs.send(Box::new(work)).await.map_err(|_| StoreError::Closed)
    }
}
