//! The flow-control window of a connection's streams.

use std::time::Duration;

use tokio::sync::watch;

use super::backlog::IS_EXCEEDED;

/// The window of a stream beyond the budget.
const SMALL_WINDOW: u32 = 64 << 10;
/// HTTP/2 changes settings one at a time. A change is tried again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The window of the streams of one connection.
#[derive(Debug)]
pub(crate) struct StreamWindow {
    full: u32,
    current: u32,
    is_exceeded: watch::Receiver<bool>,
    has_failed: bool,
}

impl StreamWindow {
    /// `full` is its size in bytes within the budget.
    pub(crate) fn new(full: u32) -> Self {
        let mut window = Self { full, current: full, is_exceeded: IS_EXCEEDED.subscribe(), has_failed: false };
        window.current = window.wanted();
        window
    }

    pub(super) fn current(&self) -> u32 {
        self.current
    }

    fn wanted(&mut self) -> u32 {
        if *self.is_exceeded.borrow_and_update() { self.full.min(SMALL_WINDOW) } else { self.full }
    }

    /// Resolves when [`StreamWindow::update`] is due.
    pub(crate) fn changed(&self) -> impl Future<Output = ()> + use<> {
        let (mut is_exceeded, has_failed) = (self.is_exceeded.clone(), self.has_failed);
        async move {
            match has_failed {
                true => tokio::time::sleep(RETRY_INTERVAL).await,
                // The sender is never dropped.
                false => drop(is_exceeded.changed().await),
            }
        }
    }

    /// Tells the connection its new window, by `set`.
    pub(crate) fn update(&mut self, set: impl FnOnce(u32) -> Result<(), h2::Error>) {
        let wanted = self.wanted();
        self.has_failed = wanted != self.current && set(wanted).is_err();
        if !self.has_failed {
            self.current = wanted;
        }
    }

    /// Drives a client's connection to its end.
    pub(crate) async fn drive<T>(mut self, connection: &mut h2::client::Connection<T>) -> Result<(), h2::Error>
    where
        T: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin,
    {
        loop {
            tokio::select! {
                result = &mut *connection => return result,
                () = crate::io::when_woken::when_woken(self.changed()) => {}
            }
            self.update(|window| connection.set_initial_window_size(window));
        }
    }
}
