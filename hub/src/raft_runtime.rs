//! tokio as openraft's runtime, but for its timeouts and its tick.
//!
//! openraft 0.9 gives up on an append after one heartbeat interval, and on a vote after the shortest election timeout.
//! A follower that is further away, has a slow disk or gets a large entry would never acknowledge anything. So its
//! timeouts are extended here, and `peer::network` sets the deadlines.
//!
//! Its tick cannot be stopped either: a disabled one still wakes. So the sleep between two ticks is extended here.

use std::pin::Pin;
use std::time::Duration;

use openraft::{AsyncRuntime, OptionalSend, TokioRuntime as Tokio};
use tokio::sync::watch;

/// No deadline of `peer::network` is longer.
const TIMEOUT_MIN: Duration = Duration::from_secs(120);

tokio::task_local! {
    /// Whether the tick rests. The functions of a runtime have no argument that could tell the nodes of a test apart.
    static IS_RESTING: watch::Receiver<bool>;
}

/// Runs `Raft::new` so that the tick which it starts stands still while the flag is set. The tick sends heartbeats, and
/// makes a removed leader step down.
pub(crate) async fn resting_while<T>(is_resting: watch::Receiver<bool>, start: impl Future<Output = T>) -> T {
    IS_RESTING.scope(is_resting, start).await
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Runtime;

impl AsyncRuntime for Runtime {
    type JoinError = <Tokio as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <Tokio as AsyncRuntime>::JoinHandle<T>;
    type Sleep = Pin<Box<dyn Future<Output = ()> + Send + Sync>>;
    type Instant = <Tokio as AsyncRuntime>::Instant;
    type TimeoutError = <Tokio as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = <Tokio as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = <Tokio as AsyncRuntime>::ThreadLocalRng;
    type OneshotSender<T: OptionalSend> = <Tokio as AsyncRuntime>::OneshotSender<T>;
    type OneshotReceiverError = <Tokio as AsyncRuntime>::OneshotReceiverError;
    type OneshotReceiver<T: OptionalSend> = <Tokio as AsyncRuntime>::OneshotReceiver<T>;

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Self::Timeout<R, F> {
        Tokio::timeout(duration.max(TIMEOUT_MIN), future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Self::Instant, future: F) -> Self::Timeout<R, F> {
        Tokio::timeout_at(deadline, future)
    }

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        match IS_RESTING.try_with(Clone::clone) {
            Ok(is_resting) => Tokio::spawn(IS_RESTING.scope(is_resting, future)),
            Err(_) => Tokio::spawn(future),
        }
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        Box::pin(Tokio::sleep(duration))
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        let is_resting = IS_RESTING.try_with(Clone::clone);
        Box::pin(async move {
            Tokio::sleep_until(deadline).await;
            if let Ok(mut is_resting) = is_resting {
                let _ = is_resting.wait_for(|is_resting| !is_resting).await;
            }
        })
    }

    fn is_panic(join_error: &Self::JoinError) -> bool {
        Tokio::is_panic(join_error)
    }

    fn thread_rng() -> Self::ThreadLocalRng {
        Tokio::thread_rng()
    }

    fn oneshot<T: OptionalSend>() -> (Self::OneshotSender<T>, Self::OneshotReceiver<T>) {
        Tokio::oneshot()
    }
}
