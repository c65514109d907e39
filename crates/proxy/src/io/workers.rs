//! Worker threads as Envoy has them: a connection, its requests and the connections that they use stay on one thread.
//!
//! A runtime whose threads steal tasks moves each request between them, and they contend for the lock of every shared
//! HTTP/2 connection. It also runs a task that was just woken first, so that no frames gather for one write.

use std::cell::Cell;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Builder, Handle};
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

thread_local! {
    static CURRENT: Cell<usize> = const { Cell::new(0) };
}

/// The number of this thread among the [`Workers`], from 1; 0 for any other thread.
pub(crate) fn current() -> usize {
    CURRENT.get()
}

/// Threads with a runtime each. They end, and drop their tasks, with this value.
#[derive(Debug)]
pub struct Workers {
    handles: WorkerHandles,
    stop: DropGuard,
    /// Closed when all threads have dropped their tasks.
    running: mpsc::Receiver<Infallible>,
}

/// Where tasks are spawned; clones share the counts of connections.
#[derive(Debug, Clone, Default)]
pub(crate) struct WorkerHandles(Arc<[Arc<Handle>]>);

impl Workers {
    /// Starts so many threads. An error says that the system has no thread or descriptor left.
    pub fn start(count: usize) -> io::Result<Self> {
        let stop = CancellationToken::new();
        let (guard, (is_running, running), mut handles) = (stop.clone().drop_guard(), mpsc::channel(1), Vec::new());
        for number in 1..=count {
            let (started, handle) = std::sync::mpsc::channel();
            let (stop, is_running) = (stop.clone(), is_running.clone());
            // A runtime must not be dropped inside another one, so the thread builds its own.
            std::thread::Builder::new().name(format!("worker-{number}")).spawn(move || {
                CURRENT.set(number);
                match Builder::new_current_thread().enable_all().build() {
                    Ok(runtime) => {
                        let _ = started.send(Ok(runtime.handle().clone()));
                        runtime.block_on(stop.cancelled());
                    }
                    Err(error) => drop(started.send(Err(error))),
                }
                drop(is_running);
            })?;
            handles.push(Arc::new(handle.recv().map_err(io::Error::other)??));
        }
        Ok(Self { handles: WorkerHandles(handles.into()), stop: guard, running })
    }

    pub(crate) fn handles(&self) -> WorkerHandles {
        self.handles.clone()
    }

    /// Drops all tasks, which writes the records of requests in flight, and waits for that, at most for `limit`.
    pub async fn stop(mut self, limit: Duration) {
        drop(self.stop);
        let _late = tokio::time::timeout(limit, self.running.recv()).await;
    }
}

impl WorkerHandles {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The worker with the fewest connections. One counts as long as the result is held.
    pub(crate) fn least_busy(&self) -> Option<Arc<Handle>> {
        self.0.iter().min_by_key(|worker| Arc::strong_count(worker)).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stopping_returns_when_all_tasks_are_dropped() {
        let (workers, held) = (Workers::start(2).unwrap(), Arc::new(()));
        for (worker, held) in workers.handles.0.iter().zip(std::iter::repeat(Arc::clone(&held))) {
            worker.spawn(async move {
                std::future::pending::<()>().await;
                drop(held);
            });
        }
        workers.stop(Duration::from_secs(60)).await;
        assert_eq!(Arc::strong_count(&held), 1);
    }
}
