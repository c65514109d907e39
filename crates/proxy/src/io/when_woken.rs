//! Futures that wait for something rare beside one that is woken for every request.

use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

/// Polls `future` only after it has woken the task itself. `select!` polls every branch on every wake, and each time a
/// token or a timer takes a lock that all threads share.
pub async fn when_woken<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    let mut relay: Option<Arc<Relay>> = None;
    poll_fn(|cx| {
        relay.take_if(|relay| !relay.task.will_wake(cx.waker()));
        let relay = relay.get_or_insert_with(|| Arc::new(Relay { is_woken: true.into(), task: cx.waker().clone() }));
        if !relay.is_woken.swap(false, Ordering::AcqRel) {
            return Poll::Pending;
        }
        future.as_mut().poll(&mut Context::from_waker(&Waker::from(Arc::clone(relay))))
    })
    .await
}

struct Relay {
    is_woken: AtomicBool,
    task: Waker,
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Release);
        self.task.wake_by_ref();
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn wakes_of_a_neighbour_poll_nothing_and_its_own_are_not_lost() {
        let polls = telemetry::spawn(async {
            let (mut timer, mut polls) = (pin!(tokio::time::sleep(Duration::from_secs(1))), 0);
            let counted = poll_fn(|cx| {
                polls += 1;
                timer.as_mut().poll(cx)
            });
            let busy = async {
                loop {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            };
            tokio::select! {
                () = when_woken(counted) => {}
                () = busy => {}
            }
            polls
        });
        assert_eq!(polls.await.unwrap(), 2);
    }
}
