//! Polls a connection in the task of its request, so that an exchange needs no switch to another task.
//!
//! A task of its own polls it at all other times: to notice that an idle connection closes, and to carry long bodies, whose
//! upload must continue while nobody reads the response.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use parking_lot::Mutex;

use crate::io::stream::BoxFuture;

/// A connection that wakes itself more often than this yields to other tasks.
const POLLS_MAX: usize = 4;

/// `None` when it has ended. It is locked before [`Wakeups`].
type Connection = Mutex<Option<BoxFuture<'static, ()>>>;

/// The connection continues after this is dropped.
pub(super) struct Driver(Arc<Shared>);

struct Shared {
    connection: Connection,
    wakeups: Arc<Wakeups>,
    /// Calls `wakeups`. The connection sees no other waker.
    waker: Waker,
}

/// Passes the wake-ups of the connection to the task that polls it.
#[derive(Default)]
struct Wakeups(Mutex<State>);

#[derive(Default)]
struct State {
    needs_poll: bool,
    is_claimed: bool,
    request: Option<Waker>,
    own_task: Option<Waker>,
}

impl Wake for Wakeups {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        let mut state = self.0.lock();
        state.needs_poll = true;
        let waiting = if state.is_claimed { state.request.take() } else { state.own_task.take() };
        drop(state);
        if let Some(waiting) = waiting {
            waiting.wake();
        }
    }
}

impl Shared {
    fn poll(&self, connection: &mut Option<BoxFuture<'static, ()>>) {
        connection.take_if(|it| it.as_mut().poll(&mut Context::from_waker(&self.waker)).is_ready());
    }

    fn poll_in_own_task(&self, cx: &Context<'_>) -> Poll<()> {
        let mut connection = self.connection.lock();
        let mut state = self.wakeups.0.lock();
        state.own_task = Some(cx.waker().clone());
        let may_poll = !state.is_claimed && std::mem::take(&mut state.needs_poll);
        drop(state);
        if may_poll {
            self.poll(&mut connection);
        }
        if connection.is_some() { Poll::Pending } else { Poll::Ready(()) }
    }
}

impl Driver {
    pub(super) fn spawn(connection: BoxFuture<'static, ()>) -> Self {
        let wakeups = Arc::new(Wakeups(Mutex::new(State { needs_poll: true, ..State::default() })));
        let waker = Waker::from(Arc::clone(&wakeups));
        let shared = Arc::new(Shared { connection: Mutex::new(Some(connection)), wakeups, waker });
        let driver = Self(Arc::clone(&shared));
        tokio::spawn(poll_fn(move |cx| shared.poll_in_own_task(cx)));
        driver
    }

    /// Until the result is dropped, the connection makes progress only in [`Claim::drive`].
    pub(super) fn claim(&mut self) -> Claim<'_> {
        self.0.wakeups.0.lock().is_claimed = true;
        Claim { shared: &self.0, has_ended: false }
    }
}

/// The right to poll a connection.
pub(super) struct Claim<'a> {
    shared: &'a Shared,
    has_ended: bool,
}

impl Claim<'_> {
    /// Polls the connection until it waits. `waker` is woken when this must be called again.
    pub(super) fn drive(&mut self, waker: &Waker) {
        let mut connection = self.shared.connection.lock();
        for _ in 0..POLLS_MAX {
            let mut state = self.shared.wakeups.0.lock();
            if !std::mem::take(&mut state.needs_poll) {
                state.request = Some(waker.clone());
                return;
            }
            drop(state);
            self.shared.poll(&mut connection);
            self.has_ended = connection.is_none();
        }
        waker.wake_by_ref();
    }

    /// The request has its response, so its task need not be woken again.
    pub(super) fn stop_waiting(&mut self) {
        self.shared.wakeups.0.lock().request = None;
    }
}

impl Drop for Claim<'_> {
    fn drop(&mut self) {
        let mut state = self.shared.wakeups.0.lock();
        state.is_claimed = false;
        state.request = None;
        let has_work = state.needs_poll || self.has_ended;
        drop(state);
        if has_work {
            self.shared.waker.wake_by_ref();
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc::unbounded_channel;
    use tokio::task::{try_id, yield_now};

    use super::*;

    #[tokio::test]
    async fn the_claimant_polls_and_the_own_task_takes_over_what_is_left() {
        let (input, mut inputs) = unbounded_channel();
        let (output, mut polled_by) = unbounded_channel();
        let mut driver = Driver::spawn(Box::pin(async move {
            while inputs.recv().await.is_some() {
                output.send(try_id()).unwrap();
            }
        }));
        let mut claim = driver.claim();
        input.send(()).unwrap();
        yield_now().await;
        assert!(polled_by.is_empty());
        claim.drive(Waker::noop());
        assert_eq!(polled_by.try_recv(), Ok(try_id()));

        input.send(()).unwrap();
        drop(claim);
        assert_ne!(polled_by.recv().await.unwrap(), try_id());

        drop(input);
        driver.claim().drive(Waker::noop());
        yield_now().await;
        assert_eq!(Arc::strong_count(&driver.0), 1, "the task ends with the connection");
    }
}
